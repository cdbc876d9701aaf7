//! Evaluates the preconditions and postconditions of a step, and waits until the postconditions pass.

use super::{Halt, OBSERVED, PROGRESS_SECONDS, Stepper, poll_interval};
use crate::procedure::call::{Expect, StepCheck};
use crate::procedure::step::RecoveryStep;
use crate::procedure::step_id::StepKind;
use crate::recover::approved::ApprovalItem;
use crate::recover::journal::{JournalEntry, JournalEvent, RecoveryJournal};
use crate::recover::live::executor::CheckResult;
use crate::recover::live::own_output::without_output;
use crate::recover::report::format_millis;

/// The longest pause between two evaluations of a step's postconditions.
const MAX_PAUSE_SECONDS: u64 = 10;

/// The checks that did not pass, each with its result. An unknown result does not pass.
pub(super) struct FailingChecks<'a>(Vec<(&'a StepCheck, CheckResult)>);

impl FailingChecks<'_> {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// One line for each check, with what was wanted and what was seen.
    pub(super) fn text(&self) -> String {
        let mut lines = Vec::new();
        for (check, result) in &self.0 {
            let seen = result.failure_message().unwrap_or_default();
            lines.push(format!("wanted: {}{OBSERVED} {seen}", check.description));
        }
        lines.join("\n")
    }

    /// The checks that an approval may overrule.
    pub(super) fn overrulable_checks(&self) -> Vec<ApprovalItem> {
        self.0
            .iter()
            .filter(|(check, _)| check.overrulable)
            .map(|(check, _)| approval_item(check))
            .collect()
    }

    /// Whether a check got an answer that was wrong, as opposed to no answer.
    pub(super) fn has_definite_failure(&self) -> bool {
        self.0.iter().any(|(_, result)| matches!(result, CheckResult::No(_)))
    }

    /// Whether a check could not tell if the target of a fence is running.
    pub(super) fn has_unreadable_fence(&self) -> bool {
        self.0
            .iter()
            .any(|(check, result)| matches!((&check.expect, result), (Expect::Fenced(_), CheckResult::Unknown(_))))
    }
}

impl Stepper<'_> {
    /// Whether the live system shows the result of a later step that replaces this step. The journal does not know
    /// about such a step if it was done by hand.
    pub(super) fn is_superseded_in_system(&self, step: &RecoveryStep) -> bool {
        step.superseded_by
            .iter()
            .filter_map(|id| self.store.saved.procedure.step(id))
            .any(|later_step| self.has_visible_result(later_step))
    }

    fn has_visible_result(&self, step: &RecoveryStep) -> bool {
        let passes = |check| self.store.executor.run_check(check) == CheckResult::Yes;
        !step.after.is_empty() && step.after.iter().all(passes)
    }

    /// Evaluates `checks`, and removes from the list those that need no further evaluation.
    ///
    /// Overruled checks are always removed. Most steps then run the other checks in order, remove each one that
    /// passes, and stop at the first failure.
    pub(super) fn failing_checks<'c>(&self, step: &RecoveryStep, checks: &mut Vec<&'c StepCheck>) -> FailingChecks<'c> {
        let executor = &self.store.executor;

        let journal = self.store.read_journal();
        let overruled = self.overruled_checks(step, &journal);
        let is_overruled = |check| overruled.iter().any(|item| item.covers(&approval_item(check)));
        checks.retain(|check| !(check.overrulable && is_overruled(*check)));

        // During a hold time, a check that has passed may fail again. For a manual step, the engineer needs the whole
        // list of what is missing. So both evaluate every check each time.
        let is_purely_manual = step.is_manual() && step.actions.is_empty();
        if step.hold > 0 || is_purely_manual {
            let mut results = executor.parallel_map(checks, |check| (*check, executor.run_check(check)));
            results.retain(|(_, result)| *result != CheckResult::Yes);
            return FailingChecks(results);
        }

        while let Some(&check) = checks.first() {
            let result = executor.run_check(check);
            if result != CheckResult::Yes {
                return FailingChecks(vec![(check, result)]);
            }
            checks.remove(0);
        }
        FailingChecks(Vec::new())
    }

    /// The checks that approvals have overruled for this step.
    fn overruled_checks(&self, step: &RecoveryStep, journal: &RecoveryJournal) -> Vec<ApprovalItem> {
        let mut approved_steps = vec![step];

        // A promotion checks the GitOps hold and the team's own fences again. An engineer who has confirmed them at
        // their own steps is not asked a second time.
        if step.irreversible {
            let all_steps = self.store.saved.procedure.steps.iter();
            approved_steps
                .extend(all_steps.filter(|other| other.id.kind() == Some(StepKind::GitopsHold) || other.is_own_stop()));
        }

        approved_steps
            .into_iter()
            .flat_map(|approved_step| journal.step_entries(&approved_step.id))
            .filter(|entry| entry.event == JournalEvent::Approved)
            .flat_map(JournalEntry::items)
            .collect()
    }

    /// Waits until `checks` have passed without a break for the step's hold time, and reports the progress.
    ///
    /// The step fails if a check is failing at or after the deadline. A strict step also fails at the first wrong
    /// answer. Checks that are passing may finish their hold time after the deadline.
    pub(super) fn await_result(&self, step: &RecoveryStep, mut checks: Vec<&StepCheck>) -> Result<(), Halt> {
        let host = self.store.host();
        let began = host.monotonic_time();
        let mut last_report = host.monotonic_time();
        let mut passing_since = None;

        // A step's limit counts its expected time twice, and that time includes the hold. The hold must not extend the
        // deadline by which the checks first pass: a limit of 900 s with a hold of 300 s leaves 300 s.
        let deadline_seconds = step.limit.saturating_sub(2 * step.hold);

        loop {
            let polled_at = host.monotonic_time();
            let failing = self.failing_checks(step, &mut checks);

            let status = if failing.is_empty() {
                let since = *passing_since.get_or_insert(polled_at);
                let passed_seconds = host.elapsed(since).as_secs();
                // If every check is overruled, there is nothing to observe during the hold time.
                if passed_seconds >= step.hold || checks.is_empty() {
                    return Ok(());
                }
                describe_hold_progress(passed_seconds, step.hold)
            } else {
                passing_since = None;
                failing.text()
            };

            self.check_lease_held()?;
            if !failing.is_empty() {
                let fails_at_once = step.strict && failing.has_definite_failure();
                if fails_at_once || host.elapsed(began).as_secs() >= deadline_seconds {
                    let text = self.with_progress_lines(step, status);
                    return Err(Halt::Failed(text, failing.overrulable_checks()));
                }
            }

            if host.elapsed(last_report).as_secs() >= PROGRESS_SECONDS {
                let text = self.with_progress_lines(step, status);
                self.record_state(
                    step,
                    JournalEvent::Waits,
                    &failing.text(),
                    &failing.overrulable_checks(),
                )?;
                self.print_status(step, "waits", &text);
                self.lock_state().seen = without_output(&text);
                last_report = host.monotonic_time();
            }
            host.sleep(poll_interval(host.elapsed(began), MAX_PAUSE_SECONDS));
        }
    }

    /// Appends the output of the step's progress commands to `status`.
    fn with_progress_lines(&self, step: &RecoveryStep, status: String) -> String {
        let mut lines = vec![status];
        lines.extend(self.store.executor.progress_lines(&step.progress));
        lines.join("\n")
    }
}

fn approval_item(check: &StepCheck) -> ApprovalItem {
    ApprovalItem::new(check.id(), check.description.clone())
}

fn describe_hold_progress(passed_seconds: u64, required_seconds: u64) -> String {
    format!(
        "the checks have passed for {} of the required {}",
        format_millis(passed_seconds * 1000),
        format_millis(required_seconds * 1000)
    )
}
