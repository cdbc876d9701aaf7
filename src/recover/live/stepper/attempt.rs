//! Decides what a step still needs: nothing, the on-call engineer, its commands, or only more time.

use super::checks::FailingChecks;
use super::{Halt, Stepper, step_failure};
use crate::procedure::call::StepCheck;
use crate::procedure::site::SiteRole;
use crate::procedure::step::{RecoveryStep, RepeatPolicy, StepAction};
use crate::procedure::step_id::StepKind;
use crate::recover::journal::{JournalEvent, NOT_NEEDED, RecoveryJournal};
use crate::recover::live::decision::Proposal;
use crate::recover::live::executor::CheckResult;
use crate::recover::live::witnesses::is_superseded_in_journal;

impl Stepper<'_> {
    /// Completes a step, or returns the reason why it cannot be completed now.
    ///
    /// A run can be killed at any moment, and the next run goes through the steps from the first one again. The
    /// on-call engineer may also have done a step by hand. So this function first looks for reasons to do nothing:
    ///
    /// 1. The journal shows that the attempt has ended, that a later step has replaced this step, or that the step is
    ///    done and has nothing left to check.
    /// 2. The step is manual, so hagen waits for it.
    /// 3. The step declares the region lost or fences a database there, so the witnesses decide whether it is complete.
    ///
    /// Every other step, including a promotion, continues in [`Self::attempt_automated_step`]. A step ends as `Done` if
    /// it did its work, and as `Found` if there was no work for it to do.
    pub(super) fn attempt_step(&self, step: &RecoveryStep) -> Result<(), Halt> {
        // Approvals and evidence end with their attempt. A run that continued would act without them. Events of the
        // whole attempt have an empty step id.
        let journal = self.store.read_journal();
        if !journal.has_event("", JournalEvent::Started) || journal.closing_reason().is_some() {
            return Err(Halt::Refused(
                "this attempt was aborted or has been idle for too long; run again to start over".to_owned(),
            ));
        }

        // A result that another plan has produced must not count as this step's.
        self.check_no_other_plan()?;

        // This comes before any check of the live system. The later step has changed what this step did, so the checks
        // would fail, and repeating the commands would undo the later step.
        if is_superseded_in_journal(step, &self.store.saved.procedure, &journal) {
            return self.finish_step(step, JournalEvent::Found);
        }

        let was_completed = journal.completion_entry(&step.id).is_some();
        let postconditions = remaining_postconditions(step, &journal);
        if was_completed && postconditions.is_empty() {
            return self.finish_step(step, JournalEvent::Done);
        }

        if step.is_manual() {
            return self.await_manual_step(step, &postconditions);
        }

        // A step that an earlier run left running or waiting continues; it does not begin again.
        let latest_entry = journal.latest_entry(&step.id);
        let is_new_try = latest_entry.is_none_or(|entry| entry.event == JournalEvent::Failed);
        if !was_completed && is_new_try {
            self.store.log(&step.id, JournalEvent::Began, "")?;
        }

        match self.proposal(step) {
            Some(Proposal::DeclareLost) => self.await_region_loss(step),
            Some(Proposal::Fence(Some(database_index))) => self.fence_database(step, database_index),
            // This is the fence of the services and jobs. Requests to an unreachable region would only time out and
            // prolong the outage. If the region returns during the run, the watcher sets the fence or warns that it may
            // not.
            Some(Proposal::Fence(None))
                if step.repeat_policy == RepeatPolicy::Always && self.was_just_unreachable() =>
            {
                self.finish_step(step, JournalEvent::Found)
            }
            Some(Proposal::Fence(None) | Proposal::TrustFence(_) | Proposal::Promote(_)) | None => {
                self.attempt_automated_step(step, &journal, postconditions)
            }
        }
    }

    /// Runs the commands of a step unless its result is already there, and then waits for that result.
    ///
    /// The postconditions are checked before the commands as well as after them. Otherwise the step would repeat work
    /// that an earlier run or the on-call engineer has already done.
    fn attempt_automated_step(
        &self,
        step: &RecoveryStep,
        journal: &RecoveryJournal,
        postconditions: Vec<&StepCheck>,
    ) -> Result<(), Halt> {
        // A check that reads the wrong cluster could pass by mistake. The lost cluster usually does not answer, so it
        // is identified only when it is about to get a command.
        if let Some(site) = self.step_site(step)
            && site.role != SiteRole::Lost
        {
            self.identify_once(site)?;
        }

        if self.is_not_needed(step)? {
            self.store.log(&step.id, JournalEvent::Found, NOT_NEEDED)?;
            return Ok(());
        }

        // A step without postconditions has no evidence that it is done. If the postconditions must stay true for a
        // hold time, one successful check is not enough either, unless the step has already waited for that time.
        let failing = self.failing_checks(step, &mut postconditions.clone());
        let has_result = !postconditions.is_empty() && failing.is_empty();
        let needs_hold_time = step.hold > 0 && journal.completion_entry(&step.id).is_none();
        if has_result && !needs_hold_time {
            return self.finish_step(step, completion_event(step, journal));
        }
        if self.is_superseded_in_system(step) {
            return self.finish_step(step, JournalEvent::Found);
        }

        // A strict step fails at the first wrong answer, unless it has commands that could change that answer.
        let cannot_succeed = step.strict && step.actions.is_empty() && failing.has_definite_failure();
        // hagen does not stop a workload whose state it cannot read.
        if cannot_succeed || failing.has_unreadable_fence() {
            return Err(Halt::Failed(failing.text(), failing.overrulable_checks()));
        }

        self.print_start(step);
        if should_run_commands(step, journal) {
            self.identify_and_act(step, &failing)?;
        }
        self.await_result(step, postconditions)?;
        self.finish_step(step, JournalEvent::Done)
    }

    /// Runs the commands of a step on the right cluster.
    ///
    /// After some failures, the on-call engineer can do the work by hand and confirm it with an approval. Those
    /// failures offer the `failing` postconditions to be overruled; otherwise the recovery could never pass the step.
    fn identify_and_act(&self, step: &RecoveryStep, failing: &FailingChecks<'_>) -> Result<(), Halt> {
        // A lost cluster that cannot be identified gets no command, but it can still be fenced by hand.
        match self.identify_step_cluster(step) {
            Err(Halt::Failed(reason, _)) => return Err(Halt::Failed(reason, failing.overrulable_checks())),
            result => result?,
        }

        // For these steps, hagen may be unable both to produce the result and to see it.
        let may_be_confirmed = step.id.kind() == Some(StepKind::GitopsHold) || step.runs_script();
        match self.act_once(step) {
            Err(Halt::Failed(reason, overrulable)) if overrulable.is_empty() && may_be_confirmed => {
                Err(Halt::Failed(reason, failing.overrulable_checks()))
            }
            result => result,
        }
    }

    /// Whether the step's `unless` condition says that this recovery does not need the step.
    fn is_not_needed(&self, step: &RecoveryStep) -> Result<bool, Halt> {
        let Some(condition) = &step.unless else {
            return Ok(false);
        };

        // Once the step has acted, its own unfinished work may be the reason why the condition is true.
        if self.store.read_journal().has_event(&step.id, JournalEvent::Acts) {
            return Ok(false);
        }

        match self.store.executor.run_check(condition) {
            CheckResult::Yes => Ok(true),
            CheckResult::No(_) => Ok(false),
            CheckResult::Unknown(reason) => Err(step_failure(reason)),
        }
    }

    /// Completes a manual step if its postconditions pass and it has the approval that it needs. Otherwise returns
    /// what the on-call engineer must do.
    fn await_manual_step(&self, step: &RecoveryStep, postconditions: &[&StepCheck]) -> Result<(), Halt> {
        // The manual step may be what creates the cluster, so a cluster that does not answer is not a failure.
        match self.identify_step_cluster(step) {
            Err(Halt::Failed(reason, overrulable)) => return Err(Halt::Waits(reason, overrulable)),
            result => result?,
        }

        // To merge a stage, the engineer needs its branch.
        let failing = self.failing_checks(step, &mut postconditions.to_vec());
        if let Some(StepAction::Publish(stage)) = step.actions.first()
            && !failing.is_empty()
        {
            let advice = self.publish_stage(*stage).unwrap_or_else(|error| error.to_string());
            return Err(Halt::Waits(advice, failing.overrulable_checks()));
        }

        if failing.is_empty() && !self.lacks_approval(step) {
            return self.finish_step(step, JournalEvent::Done);
        }

        // A decision is shown together with its consequences.
        if let Some(question) = self.restore_question(step) {
            return Err(question);
        }
        if step.id.kind() == Some(StepKind::DecideMigrate) {
            return Err(self.migration_question());
        }
        if step.id.kind() == Some(StepKind::DecideRollback) {
            return Err(self.rollback_question());
        }
        if step.id.kind() == Some(StepKind::DecideLost) {
            let (objections, overrulable) = self.upcoming_objections();
            return Err(Halt::Waits(objections, overrulable));
        }

        // A manual promotion can cause a split brain just as an automated one can. So the engineer is asked to promote
        // or to fence only when hagen would be allowed to do it. For a step that the team has defined, that includes
        // its preconditions.
        if step.irreversible || self.proposal(step).is_some() {
            if step.is_own() {
                self.check_preconditions(step)?;
            }
            self.clear_to_act(step)?;
        }
        Err(Halt::Waits(failing.text(), failing.overrulable_checks()))
    }

    fn lacks_approval(&self, step: &RecoveryStep) -> bool {
        step.approval && !self.store.read_journal().has_event(&step.id, JournalEvent::Approved)
    }
}

/// The postconditions that must be true now. A completed step drops those that later steps are allowed to change.
fn remaining_postconditions<'s>(step: &'s RecoveryStep, journal: &RecoveryJournal) -> Vec<&'s StepCheck> {
    let was_completed = journal.completion_entry(&step.id).is_some();
    step.after
        .iter()
        .filter(|check| !(was_completed && check.check_once))
        .collect()
}

/// How the journal records a result that is already there: `Found` if it came about without the step's commands.
fn completion_event(step: &RecoveryStep, journal: &RecoveryJournal) -> JournalEvent {
    if step.actions.is_empty() || journal.has_event(&step.id, JournalEvent::Acts) {
        JournalEvent::Done
    } else {
        JournalEvent::Found
    }
}

/// Whether a step whose result is missing should run its commands. If not, it only waits for the result.
fn should_run_commands(step: &RecoveryStep, journal: &RecoveryJournal) -> bool {
    if step.actions.is_empty() || journal.has_event(&step.id, JournalEvent::Skipped) {
        return false;
    }
    if journal.completion_entry(&step.id).is_none() {
        return true;
    }

    // The step was complete once, and its result has disappeared. Applying a stage again would undo whatever the
    // engineer has changed since then.
    let applies_stage = step
        .actions
        .iter()
        .any(|action| matches!(action, StepAction::Apply { .. }));
    !applies_stage && step.repeat_policy != RepeatPolicy::Once
}
