//! Records an approval or a skip, bound to what the run has shown.

use super::journal_store::JournalStore;
use crate::procedure::step::RecoveryStep;
use crate::procedure::step_id::{StepId, StepKind};
use crate::recover::journal::{JournalEntry, JournalEvent};
use crate::recover::status::evidence_id;

/// Why an answer is not recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AnswerRefusal {
    NotSkippable,
    NothingToApprove,
    NotReached,
    Closed,
    EvidenceChanged,
}

/// The entry for a person's answer, which the caller writes. `evidence` is the id in the command that the run printed.
pub(crate) fn prepare_answer(
    store: &JournalStore<'_>,
    step: &RecoveryStep,
    event: JournalEvent,
    because: &str,
    evidence: Option<&str>,
) -> Result<JournalEntry, AnswerRefusal> {
    let journal = store.read_journal();
    if journal.closing_reason().is_some() {
        return Err(AnswerRefusal::Closed);
    }
    if event == JournalEvent::Skipped {
        let entry = store.new_entry(&step.id, event, because);
        return if step.approval {
            Err(AnswerRefusal::NotSkippable)
        } else {
            Ok(entry)
        };
    }
    let latest = journal.latest_entry(&step.id);
    let checks = latest.map(|entry| entry.checks.clone()).unwrap_or_default();
    // A step of people fails only by the decision. Overruling that does not say that they have done the step.
    let is_objected = step.approval && latest.is_some_and(|entry| entry.event == JournalEvent::Failed);
    if checks.is_empty() && (is_objected || !step.approval) {
        return Err(AnswerRefusal::NothingToApprove);
    }
    if evidence.is_some_and(|id| id != evidence_id(&checks)) {
        return Err(AnswerRefusal::EvidenceChanged);
    }
    // A decision may be made ahead. That a database is promoted or filled cannot be known ahead.
    if step.approval && step.mark.is_some() && !is_objected && !journal.has_event(&step.id, JournalEvent::Waits) {
        return Err(AnswerRefusal::NotReached);
    }
    // Nobody decides on a restore before seeing what it discards.
    let is_restore = matches!(step.id.kind(), Some(StepKind::DecideReplace | StepKind::DecideOpen));
    if is_restore && !journal.has_event(&StepId::from(StepKind::DecideReplace), JournalEvent::Waits) {
        return Err(AnswerRefusal::NotReached);
    }
    // The evidence of these decisions is the measured rehearsal, or the counted loss.
    if matches!(step.id.kind(), Some(StepKind::DecideMigrate | StepKind::DecideRollback)) && checks.is_empty() {
        return Err(AnswerRefusal::NotReached);
    }
    let id = if is_objected {
        StepId::from(StepKind::SeeLost)
    } else {
        step.id.clone()
    };
    let items = latest.map(JournalEntry::items).unwrap_or_default();
    Ok(store.new_entry(&id, event, because).with_items(&items))
}
