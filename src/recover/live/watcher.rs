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
const TIMEOUT_SECONDS: u64 = 15;

/// The fences that were set and must still be kept.
pub(super) fn active_fences<'a>(store: &JournalStore<'a>) -> Vec<&'a RecoveryStep> {
    let journal = store.read_journal();
    let is_kept = |step: &&RecoveryStep| {
        journal.completion_entry(&step.id).is_some()
            && step
                .superseded_by
                .iter()
                .all(|later| journal.completion_entry(later).is_none())
    };
    store
        .saved
        .procedure
        .steps
        .iter()
        .filter(|step| step.repeat_policy == RepeatPolicy::Always)
        .filter(is_kept)
        .collect()
}

pub(super) fn keep_fenced(stepper: &Stepper<'_>) {
    let fences = active_fences(stepper.store);
    let Some(first) = fences.first() else { return };
    let poll = match stepper.poll_witnesses(TIMEOUT_SECONDS) {
        Ok(poll) => poll,
        Err(why) => return stepper.print_danger(first, &format!("hagen cannot watch the lost region: {why}")),
    };
    for step in fences {
        if let Err(why) = keep_fence(stepper, step, &poll) {
            stepper.print_danger(step, &why);
        }
    }
}

/// Sets a fence again if its target runs in the lost region. An error is a warning for the on-call engineer.
///
/// A region that returns starts its old primary, which would take writes beside the new one. But stopping it is wrong
/// if it is the only primary, or if another recovery has chosen that region. So the function asks, in this order,
/// whether the target runs, whether the evidence allows a fence, and whether this run still holds the lease.
fn keep_fence(stepper: &Stepper<'_>, step: &RecoveryStep, poll: &WitnessPoll<'_>) -> Result<(), String> {
    let store = stepper.store;
    let Some(proposal @ Proposal::Fence(database_index)) = stepper.proposal(step) else {
        return Ok(());
    };

    let state = match database_index {
        Some(index) => poll.databases[index].old.clone(),
        None => workload_state(store, step, poll),
    };
    if !needs_fence(state, poll)? {
        stepper.withdraw_danger(step);
        return Ok(());
    }

    if let Decision::Wait(mut objections) | Decision::Stop(mut objections) = stepper.decide_on(proposal, poll) {
        // The step shows the other objections. A growing lag among them would repeat this warning with every poll.
        objections.truncate(1);
        return Err(format!(
            "the lost region is back, but hagen is not allowed to fence it\n{}",
            describe_objections(&objections)
        ));
    }

    // The run that has taken the lease over is now responsible for the fence.
    if stepper.lock_state().lease_loss.is_some() {
        return Ok(());
    }
    // During a partition, another engineer may have failed over in the opposite direction. A lease that cannot be read
    // is no evidence of that, and does not delay the fence.
    if let Err(Denied::Held(why)) = lease::confirm_lease(store, step) {
        return Err(format!(
            "the lost region is back, but hagen is not allowed to fence it: {why}"
        ));
    }

    let target = if database_index.is_some() {
        "its PostgreSQL"
    } else {
        "its services and jobs"
    };
    run_fence_commands(stepper, step, target)
}

/// Whether the target of a fence is running. Fails if it may be running where hagen cannot stop it.
fn needs_fence(state: LostRegionState, poll: &WitnessPoll<'_>) -> Result<bool, String> {
    let region_answers = poll.probes.iter().any(|(_, reach)| *reach == Reach::Answers);
    match state {
        // For example, the load balancer serves clients while the API server is down.
        LostRegionState::Unreachable if region_answers => Err(
            "the lost region answers requests, but hagen cannot reach it to stop it; fence it at the provider"
                .to_owned(),
        ),
        LostRegionState::Unknown(why) => Err(format!(
            "hagen cannot read the state of the lost region, so it cannot fence it: {why}"
        )),
        LostRegionState::Unreachable | LostRegionState::Stopped => Ok(false),
        LostRegionState::Runs | LostRegionState::Writes | LostRegionState::UnexpectedPrimary => Ok(true),
    }
}

/// Records the fence and runs its commands. `target` says in words what they stop.
fn run_fence_commands(stepper: &Stepper<'_>, step: &RecoveryStep, target: &str) -> Result<(), String> {
    let store = stepper.store;
    let text = format!("the lost region answers, so hagen is stopping {target}");

    // The entry comes first, so that `abort` can name the rollback even if this run is killed during the commands.
    // A journal that cannot be written must not prevent the fence.
    let is_recorded = store
        .read_journal()
        .step_entries(&step.id)
        .next_back()
        .is_some_and(|entry| entry.event == JournalEvent::Fenced);
    if !is_recorded {
        let _ = store.log(&step.id, JournalEvent::Fenced, &text);
    }

    // Every command runs, even after a failure, and the last one decides what is printed. The next poll shows whether
    // the target has really stopped.
    let mut last_error = None;
    for call in step.actions.iter().filter_map(StepAction::call) {
        last_error = store.executor.output(call).err();
    }
    if let Some(why) = last_error {
        return Err(format!(
            "the lost region answers, and {target} cannot be stopped: {why}"
        ));
    }

    stepper.print_status(step, "FENCED", &text);
    Ok(())
}

/// The state of what a fence stops, where that is no database.
fn workload_state(store: &JournalStore<'_>, step: &RecoveryStep, poll: &WitnessPoll<'_>) -> LostRegionState {
    if poll.probes.iter().all(|(_, reach)| *reach != Reach::Answers) {
        let doubt = poll.probes.iter().find_map(|(_, reach)| match reach {
            Reach::Unknown(why) => Some(why.clone()),
            Reach::Unreachable | Reach::Answers => None,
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
