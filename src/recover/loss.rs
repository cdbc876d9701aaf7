//! The data that a recovery has lost, as far as it was observed.

use serde::Serialize;

use super::answers::{self, MemberStatus};
use super::journal::{JournalEntry, JournalEvent, RecoveryJournal};
use super::observed::{Observations, SKEW};
use crate::procedure::Procedure;
use crate::procedure::call::{Expect, Members};
use crate::procedure::step::RecoveryStep;
use crate::procedure::step_id::StepKind;

/// Times are milliseconds. `None` was not observed.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct DatabaseLoss {
    pub step: String,
    /// From the last commit that arrived until the old primary was seen stopped.
    pub at_most: Option<u64>,
    /// From that commit until the silence began. This is no bound: a region that is only cut off goes on writing.
    pub at_most_if_down: Option<u64>,
    /// The WAL that the global Prometheus saw written and that never arrived.
    pub bytes_at_least: Option<u64>,
}

/// The entries that noted a standby's position.
pub(super) fn position_entries(journal: &RecoveryJournal) -> impl Iterator<Item = &JournalEntry> {
    journal.0.iter().filter(|entry| entry.values.contains_key("members"))
}

fn recorded_members(entry: &JournalEntry) -> Vec<MemberStatus> {
    answers::parse_members(entry.values.get("members").map_or("", String::as_str))
}

pub(super) fn last_commit(entry: &JournalEntry) -> Option<u64> {
    recorded_members(entry)
        .iter()
        .filter_map(|member| member.committed.map(answers::to_millis))
        .max()
}

pub(super) fn database_losses(procedure: &Procedure, journal: &RecoveryJournal) -> Vec<DatabaseLoss> {
    if procedure.intent.lost.is_none() {
        let is_promoted = |step: &&RecoveryStep| {
            step.id.kind() == Some(StepKind::PgPromote) && journal.has_event(&step.id, JournalEvent::Acts)
        };
        return procedure.steps.iter().filter(is_promoted).map(planned_loss).collect();
    }
    let observed = Observations::from_journal(journal);
    let silent = silence_start(procedure, journal, &observed);
    let loss = |entry: &JournalEntry| {
        let is_noted = |step: &RecoveryStep| *step.id == *entry.step;
        let database = procedure
            .databases
            .iter()
            .find(|it| it.step(procedure, StepKind::PgFar).is_some_and(is_noted));
        let history = database.and_then(|database| observed.databases.get(&database.name));
        // The last poll before the promotion is later than the note.
        let standby = history.and_then(|history| history.standbys.get(procedure.intent.to.as_ref()?));
        let commit = standby.map_or_else(|| last_commit(entry), |standby| standby.last_commit());
        let noted = recorded_members(entry).iter().map(|member| member.position).max();
        let arrived = noted.max(standby.map(|standby| standby.position));
        let written = entry
            .values
            .get("written")
            .and_then(|text| answers::parse_instant_value(text));
        let written = written
            .map(|bytes| bytes as u64)
            .max(history.and_then(|history| Some(history.written?.0)));
        // A commit well after the end shows that the clocks disagree.
        let until = |end: Option<u64>| {
            let (end, commit) = end.zip(commit)?;
            (commit.saturating_sub(end) <= SKEW).then_some(end.abs_diff(commit))
        };
        DatabaseLoss {
            step: entry.step.clone(),
            at_most: until(history.and_then(|history| history.stopped)),
            at_most_if_down: until(silent),
            bytes_at_least: written
                .zip(arrived)
                .map(|(written, arrived)| written.saturating_sub(arrived)),
        }
    };
    position_entries(journal).map(loss).collect()
}

/// Only a promotion that compared the positions is known to have lost nothing.
fn planned_loss(step: &RecoveryStep) -> DatabaseLoss {
    let compares = step
        .before
        .iter()
        .any(|check| matches!(check.expect, Expect::Members(Members::CaughtUp(_))));
    let nothing = compares.then_some(0);
    DatabaseLoss {
        step: step.id.to_string(),
        at_most: nothing,
        at_most_if_down: None,
        bytes_at_least: nothing,
    }
}

/// The start of the silence, unless the region has shown life.
fn silence_start(procedure: &Procedure, journal: &RecoveryJournal, observed: &Observations) -> Option<u64> {
    if observed.first_look.is_some() {
        return observed.silent_since.filter(|_| observed.sightings.is_empty());
    }
    // Journals of 0.2.0 have only the end of the step.
    let step = procedure
        .witness_step()
        .filter(|step| !journal.has_event(&step.id, JournalEvent::Approved))?;
    Some(
        journal
            .first_entry(&step.id, &[JournalEvent::Done])?
            .at
            .saturating_sub(step.hold * 1000),
    )
}
