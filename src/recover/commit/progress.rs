//! Finds the stage that runs, according to the journal.

use std::collections::BTreeSet;

use crate::procedure::intent::RecoveryStage;
use crate::procedure::step::{Phase, RecoveryStep, StepAction};
use crate::procedure::step_id::{StepId, StepKind};
use crate::recover::journal::{JournalEntry, JournalEvent, RecoveryJournal};
use crate::recover::saved::SavedPlan;

/// Why no stage of a plan describes the running system.
pub(crate) enum NoRunningStage {
    /// The providers run the system, and the plan changes nothing that the blueprint says.
    NoStages,
    NeverRan,
    /// The attempt was aborted, or another recovery has overtaken it.
    Ended,
    /// A drill of a restore or a migration leaves production as it is. A drill of a region does not.
    OnlyDrill,
    /// The attempt can still be aborted.
    Reversible,
    /// The system is between two stages until this step is done.
    Unfinished(StepId),
}

/// Whether the run has come to the step that waits for the commit. No later step deploys a stage.
pub(crate) fn has_reached_commit(journal: &RecoveryJournal) -> bool {
    journal.latest_entry(&StepId::from(StepKind::GitMerge)).is_some()
}

/// The stage that runs. `stages` are those of the plan, in their order.
pub(crate) fn find_running_stage(
    saved: &SavedPlan,
    entries: BTreeSet<JournalEntry>,
    stages: &[RecoveryStage],
) -> Result<RecoveryStage, NoRunningStage> {
    let (first, last) = stages.first().zip(stages.last()).ok_or(NoRunningStage::NoStages)?;

    let run = saved.run_id();
    let has_started = entries
        .iter()
        .any(|entry| entry.run == run && entry.event == JournalEvent::Started);
    let journal = RecoveryJournal::for_plan(entries, saved, None);
    if (journal.0.is_empty() && has_started) || journal.closing_reason().is_some() {
        return Err(NoRunningStage::Ended);
    }
    if has_reached_commit(&journal) {
        return Ok(*last);
    }
    if !journal.is_final(saved) {
        return Err(if !has_started {
            NoRunningStage::NeverRan
        } else if journal.is_drill() && saved.procedure.intent.is_guided() {
            NoRunningStage::OnlyDrill
        } else {
            NoRunningStage::Reversible
        });
    }

    let run = RunPosition::new(saved, &journal);
    // Files that are deployed before a promotion or a replacement is complete would do that work without its checks.
    run.require_passed(|step| step.phase != Phase::Rebuild && step.phase != Phase::Traffic && moves_data(step))?;

    // The first stage needs no more than that. A later stage runs once all its steps are done.
    let current = run.latest_begun_stage(*last).unwrap_or(*first);
    if current == *first && current != RecoveryStage::Joining {
        return Ok(current);
    }
    run.require_passed(|step| completes_stage(step, current, *last))?;
    Ok(current)
}

/// Whether the step makes another server the one that has the data.
fn moves_data(step: &RecoveryStep) -> bool {
    step.irreversible || matches!(step.id.kind(), Some(StepKind::RestoreReplace | StepKind::MigrateSwitch))
}

/// The stage towards which a step changes the system. The partial shares of the traffic count as the way to the last
/// stage, because the plan deploys only their DNS records.
fn target_stage(step: &RecoveryStep, last: RecoveryStage) -> Option<RecoveryStage> {
    if matches!(
        step.id.kind(),
        Some(StepKind::DnsShare | StepKind::DnsApply | StepKind::PgForget)
    ) {
        return Some(last);
    }
    step.actions.iter().find_map(|action| match action {
        StepAction::Apply { stage, .. } => Some(*stage),
        _ => None,
    })
}

/// Whether a stage is incomplete without the step. The phase `traffic` leads to the last stage, and only repeats the
/// stage before it. But its step that names the load balancer plans again, and so changes the overlays.
fn completes_stage(step: &RecoveryStep, stage: RecoveryStage, last: RecoveryStage) -> bool {
    let is_repetition = step.phase == Phase::Traffic && stage != last;
    let mut actions = step.actions.iter();
    let plans_again = actions.any(|action| matches!(action, StepAction::NameBalancer(_)));
    plans_again || target_stage(step, last) == Some(stage) && !is_repetition
}

/// The steps of a run, and how far it has come.
struct RunPosition<'a> {
    steps: Vec<&'a RecoveryStep>,
    journal: &'a RecoveryJournal,
}

impl<'a> RunPosition<'a> {
    fn new(saved: &'a SavedPlan, journal: &'a RecoveryJournal) -> Self {
        Self {
            steps: saved.procedure.steps_of(journal.is_drill()).collect(),
            journal,
        }
    }

    /// The latest stage for which a step has changed something, or was found done.
    fn latest_begun_stage(&self, last: RecoveryStage) -> Option<RecoveryStage> {
        let events = [JournalEvent::Acts, JournalEvent::Done, JournalEvent::Found];
        self.steps
            .iter()
            .filter(|step| self.journal.first_entry(&step.id, &events).is_some())
            .filter_map(|step| target_stage(step, last))
            .max()
    }

    /// Fails with the first of the selected steps that is not done. A run goes on without a non-blocking step, so such
    /// a step counts only until a later step has begun.
    fn require_passed(&self, is_selected: impl Fn(&RecoveryStep) -> bool) -> Result<(), NoRunningStage> {
        let has_begun = |step: &&RecoveryStep| self.journal.latest_entry(&step.id).is_some();
        let reached = self.steps.iter().rposition(has_begun).unwrap_or(0);
        let open = self.steps[reached..]
            .iter()
            .find(|step| is_selected(step) && self.journal.completion_entry(&step.id).is_none());
        open.map_or(Ok(()), |step| Err(NoRunningStage::Unfinished(step.id.clone())))
    }
}
