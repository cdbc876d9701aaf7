//! Runs the commands of a step, once its preconditions, the leases and the decision allow them.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::Context as _;

use super::{Halt, Stepper, guard, step_failure};
use crate::procedure::call::Expect;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::step::{Phase, RecoveryStep, StepAction, plan_again};
use crate::procedure::{apply, gitops};
use crate::recover::journal::{JournalEntry, JournalEvent};
use crate::recover::live::executor::CheckResult;
use crate::recover::live::git;
use crate::recover::live::lease::{self, Denied};
use crate::recover::report::RecoveryReport;
use crate::recover::saved::overlay_paths;

/// The seconds after which alerts stop mentioning a drill that nobody ended.
const DRILL: u64 = 4 * 3600;
/// The age at which the last look no longer allows a command.
const STALE: Duration = Duration::from_secs(10);
/// The name of the value which says that the commands of a step were accepted.
const SENT: &str = "sent";

impl Stepper<'_> {
    /// All checks before must hold. They get three tries, because an API may fail once.
    pub(super) fn check_preconditions(&self, step: &RecoveryStep) -> Result<(), Halt> {
        let mut tries = 0;
        loop {
            let mut checks = step
                .before
                .iter()
                .filter(|check| !self.is_decided(step, check))
                .collect();
            let faults = self.failing_checks(step, &mut checks);
            tries += 1;
            if faults.0.is_empty() {
                return Ok(());
            } else if tries == 3 {
                return Err(Halt::Failed(
                    format!("refused; {}", faults.text()),
                    faults.overrulable_checks(),
                ));
            }
            self.store.host().sleep(Duration::from_secs(1));
        }
    }

    pub(super) fn publish_stage(&self, stage: RecoveryStage) -> anyhow::Result<String> {
        let saved = self.store.saved;
        let gitops = saved
            .procedure
            .gitops
            .as_ref()
            .context("the blueprint has no operations.gitops")?;
        git::publish_stage(
            &self.store.executor,
            gitops,
            stage,
            &overlay_paths(stage, &saved.corrections),
            saved.procedure.epoch,
        )
    }

    /// Acts, unless a killed run has sent a command that cannot be undone and whose result is still to come.
    pub(super) fn act_once(&self, step: &RecoveryStep) -> Result<(), Halt> {
        let journal = self.store.read_journal();
        let is_awaited = step.irreversible && !step.after.is_empty();
        let since_failure = journal
            .step_entries(&step.id)
            .rev()
            .take_while(|it| it.event != JournalEvent::Failed);
        let earlier: Vec<&JournalEntry> = since_failure.filter(|_| is_awaited).collect();
        if earlier.iter().any(|entry| entry.values.contains_key(SENT)) {
            return Ok(());
        }
        self.guard_preparation(step)?;
        match self.check_preconditions(step).and_then(|()| self.run_actions(step)) {
            Ok(()) if is_awaited => {
                let values = [(SENT.to_owned(), String::new())].into();
                Ok(self.store.write(&JournalEntry {
                    values,
                    ..self.store.new_entry(&step.id, JournalEvent::Noted, "")
                })?)
            }
            Err(Halt::Failed(why, checks))
                if checks.is_empty() && earlier.iter().any(|entry| entry.event == JournalEvent::Acts) =>
            {
                let text = format!("{why}\nAn earlier run may have sent the command, so hagen waits for its result.");
                self.print_status(step, "tried", &text);
                Ok(())
            }
            result => result,
        }
    }

    /// The leases take time, so the last look at the witnesses follows them.
    pub(super) fn clear_to_act(&self, step: &RecoveryStep) -> Result<(), Halt> {
        for _ in 0..guard::TRIES {
            self.guard_preparation(step)?;
            lease::confirm_lease(self.store, step).map_err(|denied| match denied {
                Denied::Held(why) => Halt::Refused(why),
                Denied::Unreachable(why) => {
                    step_failure(format!("the lease cannot be renewed, so nothing was changed: {why}"))
                }
            })?;
            if self.is_allowed_now(step)? {
                return Ok(());
            }
        }
        Err(Halt::Objected(
            "the checks of the lost region keep changing their results; run again".to_owned(),
            Vec::new(),
        ))
    }

    pub(super) fn run_actions(&self, step: &RecoveryStep) -> Result<(), Halt> {
        let store = self.store;
        let executor = &self.store.executor;
        self.clear_to_act(step)?;
        if !store.read_journal().has_event(&step.id, JournalEvent::Acts) {
            let values = self.proposal(step).map(|_| self.evidence_values()).unwrap_or_default();
            store.write(&JournalEntry {
                values,
                ..store.new_entry(&step.id, JournalEvent::Acts, "")
            })?;
        }
        let looked = store.host().monotonic_time();
        // Whoever goes on from another computer needs the decisions. The heartbeat tries again.
        let _ = store.sync();
        if store.host().elapsed(looked) >= STALE {
            self.guard_step(step)?;
        }
        let gitops = store
            .saved
            .procedure
            .gitops
            .as_ref()
            .filter(|_| self.by_git.unwrap_or(step.phase > Phase::Failover));
        let run = |call| match executor.output(call) {
            Err(_) if step.blocks && !step.is_own() => {
                self.guard_step(step)?;
                executor.output(call).map(drop).map_err(step_failure)
            }
            result => result.map(drop).map_err(step_failure),
        };
        let mut values = BTreeMap::new();
        for action in &step.actions {
            match (action, gitops) {
                (
                    StepAction::Apply {
                        stage,
                        prepare,
                        resume: Some(resume),
                        ..
                    },
                    Some(gitops),
                ) => {
                    if gitops::check_merged(gitops, *stage)
                        .iter()
                        .any(|check| executor.run_check(check) != CheckResult::Yes)
                    {
                        return Err(Halt::Waits(
                            self.publish_stage(*stage).map_err(step_failure)?,
                            Vec::new(),
                        ));
                    }
                    if let Some(Err(why)) = prepare.as_ref().map(|call| executor.output(call)) {
                        self.print_status(step, "tried", &why.to_string());
                    }
                    run(resume)?;
                }
                (StepAction::Apply { call, .. }, _) if apply::is_difference(call) => {
                    let warnings = executor
                        .output(call)
                        .or_else(|_| executor.output(call))
                        .map_err(step_failure)?;
                    self.record_warnings(step, Ok(warnings))?;
                }
                (StepAction::Run(call) | StepAction::Apply { call, .. }, _) => run(call)?,
                (StepAction::Restore(call), _) => self.run_restore_script(step, call)?,
                (StepAction::Try(call), _) => executor
                    .output(call)
                    .err()
                    .into_iter()
                    .for_each(|why| self.print_status(step, "tried", &why.to_string())),
                (StepAction::Warn(call), _) => self.record_warnings(step, executor.output(call))?,
                (StepAction::Note(name, call), _) => {
                    values.extend(executor.output(call).map(|text| (name.clone(), text)))
                }
                (StepAction::Publish(stage), _) => {
                    self.print_status(step, "pushed", &self.publish_stage(*stage).map_err(step_failure)?)
                }
                (StepAction::Push(call), _) => {
                    let outage = RecoveryReport::new(&store.saved.procedure, &store.read_journal()).duration();
                    let outage = outage.map_or_else(|| "NaN".to_owned(), |millis| millis.div_ceil(1000).to_string());
                    let text = call.input.clone().unwrap_or_default().replace("{outage}", &outage);
                    let now = store.host().now_millis() / 1000;
                    let text = text
                        .replace("{now}", &now.to_string())
                        .replace("{later}", &(now + DRILL).to_string());
                    executor.output(&call.clone().with_stdin(text)).map_err(step_failure)?;
                }
                (StepAction::NameBalancer(command), _) => {
                    let has_name = command
                        .clone()
                        .into_check(Expect::PrintsSomething, "the load balancer has a name");
                    self.await_result(step, vec![&has_name])?;
                    executor
                        .output(command)
                        .and_then(|name| executor.output(&plan_again().with_args(&[name])))
                        .map_err(step_failure)?;
                    return Err(Halt::Replanned);
                }
            }
        }
        if !values.is_empty() && !store.read_journal().has_event(&step.id, JournalEvent::Noted) {
            store.write(&JournalEntry {
                values,
                ..store.new_entry(&step.id, JournalEvent::Noted, "")
            })?;
        }
        Ok(())
    }

    /// Prints what a command warns of, and keeps it for the report. Several pods may print the same line.
    fn record_warnings(&self, step: &RecoveryStep, output: anyhow::Result<String>) -> anyhow::Result<()> {
        let text = output.unwrap_or_else(|why| format!("a command failed, so the result is unknown: {why}"));
        let mut lines: Vec<&str> = text.lines().collect();
        lines.dedup();
        if lines.is_empty() {
            return Ok(());
        }
        self.print_status(step, "WARNING", &lines.join("\n"));
        self.store.log(&step.id, JournalEvent::Noted, &lines.join(" "))
    }
}
