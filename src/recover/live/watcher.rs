//! Watches the lost region beside the steps, and fences it when it returns and the decision allows that.

use super::decision::evidence::{LostRegionState, Reach, WitnessPoll};
use super::decision::{Decision, Proposal};
use super::executor::CheckResult;
use super::identity;
use super::journal_store::JournalStore;
use super::lease::{self, Denied};
use super::stepper::Stepper;
use super::stepper::guard::describe_objections;
use crate::procedure::step::{RecoveryStep, RepeatPolicy, StepAction};
use crate::recover::journal::JournalEvent;

/// The seconds that the lost region has to answer. No step waits for the watcher, so a slow login gets more time.
const PATIENCE: u64 = 15;

/// The fences that were set and must still be kept.
pub(super) fn active_fences<'a>(store: &JournalStore<'a>) -> Vec<&'a RecoveryStep> {
    let journal = store.read_journal();
    let is_kept = |step: &&RecoveryStep| {
        journal.completion_entry(&step.id).is_some()
            && step.until.iter().all(|later| journal.completion_entry(later).is_none())
    };
    store
        .saved
        .procedure
        .steps
        .iter()
        .filter(|step| step.again == RepeatPolicy::Always)
        .filter(is_kept)
        .collect()
}

pub(super) fn keep_fenced(stepper: &Stepper<'_>) {
    let fences = active_fences(stepper.store);
    let Some(first) = fences.first() else { return };
    let poll = match stepper.poll_witnesses(PATIENCE) {
        Ok(poll) => poll,
        Err(why) => return stepper.print_danger(first, &format!("hagen cannot watch the lost region: {why}")),
    };
    for step in fences {
        if let Err(why) = keep_fence(stepper, step, &poll) {
            stepper.print_danger(step, &why);
        }
    }
}

/// Fails with what people must know.
fn keep_fence(stepper: &Stepper<'_>, step: &RecoveryStep, poll: &WitnessPoll<'_>) -> Result<(), String> {
    let store = stepper.store;
    let Some(proposal @ Proposal::Fence(index)) = stepper.proposal(step) else {
        return Ok(());
    };
    let answers = poll.probes.iter().any(|(_, reach)| *reach == Reach::Answers);
    match index.map_or_else(
        || workload_state(store, step, poll),
        |index| poll.databases[index].old.clone(),
    ) {
        LostRegionState::Unreachable if answers => {
            return Err(
                "the lost region answers requests, but hagen cannot reach it to stop it; fence it at the provider"
                    .to_owned(),
            );
        }
        LostRegionState::Unknown(why) => {
            return Err(format!(
                "hagen cannot read the state of the lost region, so it cannot fence it: {why}"
            ));
        }
        LostRegionState::Unreachable | LostRegionState::Stopped => {
            stepper.withdraw_danger(step);
            return Ok(());
        }
        LostRegionState::Runs | LostRegionState::Writes | LostRegionState::Rival => {}
    }
    if let Decision::Wait(mut objections) | Decision::Stop(mut objections) = stepper.decide_on(proposal, poll) {
        // The step shows the rest. A growing lag would repeat this line with every look.
        objections.truncate(1);
        return Err(format!(
            "the lost region is back, and hagen may not stop it\n{}",
            describe_objections(&objections)
        ));
    }
    if stepper.lock_state().lease_loss.is_some() {
        return Ok(());
    }
    // Somebody on the other side may have given this side up. A lease that cannot be read does not delay a fence.
    if let Err(Denied::Held(why)) = lease::confirm_lease(store, step) {
        return Err(format!("the lost region is back, and hagen may not stop it: {why}"));
    }
    let what = if index.is_some() {
        "its PostgreSQL"
    } else {
        "its services and jobs"
    };
    let text = format!("the lost region answers, so hagen is stopping {what}");
    // The entry comes first, so that `abort` names the way back even after a kill.
    if store
        .read_journal()
        .step_entries(&step.id)
        .next_back()
        .is_none_or(|last| last.event != JournalEvent::Fenced)
    {
        let _ = store.log(&step.id, JournalEvent::Fenced, &text);
    }
    let results: Vec<_> = step
        .actions
        .iter()
        .filter_map(StepAction::call)
        .map(|call| store.executor.output(call))
        .collect();
    if let Some(Err(why)) = results.last() {
        return Err(format!("the lost region answers, and {what} cannot be stopped: {why}"));
    }
    stepper.print_status(step, "FENCED", &text);
    Ok(())
}

/// The state of what a fence stops, where that is no database.
fn workload_state(store: &JournalStore<'_>, step: &RecoveryStep, poll: &WitnessPoll<'_>) -> LostRegionState {
    if poll.probes.iter().all(|(_, reach)| *reach != Reach::Answers) {
        let doubt = poll.probes.iter().find_map(|(_, reach)| match reach {
            Reach::Unknown(why) => Some(why.clone()),
            Reach::Silent | Reach::Answers => None,
        });
        return doubt.map_or(LostRegionState::Unreachable, LostRegionState::Unknown);
    }
    let site = store
        .saved
        .procedure
        .sites
        .iter()
        .find(|site| Some(site.key()) == step.site);
    if let Some(Err(seen)) = site.map(|site| identity::identify_cluster(store, site)) {
        return LostRegionState::Unknown(seen.failure_message().unwrap_or_default().to_owned());
    }
    match step
        .after
        .iter()
        .map(|check| store.executor.run_check(check))
        .find(|seen| *seen != CheckResult::Yes)
    {
        None | Some(CheckResult::Yes) => LostRegionState::Stopped,
        Some(CheckResult::No(_)) => LostRegionState::Runs,
        Some(CheckResult::Unknown(why)) => LostRegionState::Unknown(why),
    }
}
