//! Runs one step: tests whether it is done, checks its preconditions, acts, and waits for the result.

pub(super) mod guard;

mod actions;
mod restore;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use self::guard::WitnessState;
use super::decision::Proposal;
use super::executor::CheckResult;
use super::identity;
use super::journal_store::JournalStore;
use super::own_output::without_output;
use super::witnesses::is_past;
use crate::env::clock;
use crate::plan::address::shell_word;
use crate::procedure::call::{Expect, StepCheck};
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::procedure::step::{Phase, RecoveryStep, RepeatPolicy, StepAction};
use crate::procedure::step_id::StepKind;
use crate::recover::journal::{JournalEntry, JournalEvent, NOT_NEEDED};
use crate::recover::report::format_millis;
use crate::recover::status::approve_command;

/// The seconds between two lines about what a step waits for.
const PROGRESS: u64 = 15;
/// Separates a check from its changing result in the text of a journal entry. Stored journals contain it.
const OBSERVED: &str = "; seen:";

/// The reason why a step did not complete.
pub(crate) enum Halt {
    /// People must do something. The list has the checks that they may overrule.
    Waits(String, Vec<String>),
    Failed(String, Vec<String>),
    /// The decision is against the step. The text has its own advice, so the step's causes do not apply.
    Objected(String, Vec<String>),
    /// The plan on the disk has changed, and must be read again.
    Replanned,
    /// The run may not go on.
    Refused(String),
    /// The run cannot go on.
    Broken(anyhow::Error),
}

impl Halt {
    fn into_failure(self) -> Self {
        match self {
            Self::Objected(text, checks) => Self::Failed(text, checks),
            other => other,
        }
    }
}

impl From<anyhow::Error> for Halt {
    fn from(why: anyhow::Error) -> Self {
        Self::Broken(why)
    }
}

fn step_failure(why: impl ToString) -> Halt {
    Halt::Failed(why.to_string(), Vec::new())
}

/// A fence is not set on what is not understood.
fn is_unreadable_fence((check, seen): &(&StepCheck, CheckResult)) -> bool {
    matches!((&check.expect, seen), (Expect::Fenced(_), CheckResult::Unknown(_)))
}

/// The checks that do not hold.
struct FailingChecks<'a>(Vec<(&'a StepCheck, CheckResult)>);

impl FailingChecks<'_> {
    fn text(&self) -> String {
        let line = |(check, seen): &(&StepCheck, CheckResult)| {
            format!(
                "wanted: {}{OBSERVED} {}",
                check.description,
                seen.failure_message().unwrap_or_default()
            )
        };
        self.0.iter().map(line).collect::<Vec<_>>().join("\n")
    }

    fn overrulable_checks(&self) -> Vec<String> {
        self.0
            .iter()
            .filter(|(check, _)| check.overrulable)
            .map(|(check, _)| check.description.clone())
            .collect()
    }

    fn is_certain(&self) -> bool {
        self.0.iter().any(|(_, seen)| matches!(seen, CheckResult::No(_)))
    }
}

/// The state shared by the run and its heartbeat.
#[derive(Default)]
pub(crate) struct StepperState<'a> {
    pub seen: String,
    /// Why this run has lost a lease.
    pub lease_loss: Option<String>,
    witnesses: WitnessState<'a>,
    /// The fences of which the watcher has warned.
    endangered: BTreeSet<String>,
    identified: BTreeSet<String>,
    /// The last printed line, by step id.
    last_printed: BTreeMap<String, String>,
}

pub(crate) struct Stepper<'a> {
    pub store: &'a JournalStore<'a>,
    /// The directory as the user named it.
    pub display_path: &'a str,
    /// Whether stages go through git. By default they do after the failover, if there is a GitOps tool.
    pub by_git: Option<bool>,
    pub print: &'a (dyn Fn(&str) + Sync),
    pub shared: Mutex<StepperState<'a>>,
}

impl<'a> Stepper<'a> {
    pub(crate) fn lock_state(&self) -> MutexGuard<'_, StepperState<'a>> {
        self.shared.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Prints something about a step, unless it is the same as last time.
    pub(crate) fn print_status(&self, step: &RecoveryStep, word: &str, text: &str) {
        let line = format!(
            "{word:7} {}  {}",
            step.id,
            text.trim_end().replace('\n', "\n                  ")
        );
        if self
            .lock_state()
            .last_printed
            .insert(step.id.to_string(), line.clone())
            .as_ref()
            != Some(&line)
        {
            (self.print)(&format!(
                "{} {line}",
                &clock::format_timestamp(self.store.host().now_millis())[11..]
            ));
        }
    }

    pub(crate) fn print_danger(&self, step: &RecoveryStep, text: &str) {
        self.lock_state().endangered.insert(step.id.to_string());
        self.print_status(step, "DANGER", text);
    }

    pub(crate) fn withdraw_danger(&self, step: &RecoveryStep) {
        if self.lock_state().endangered.remove(step.id.as_str()) {
            self.print_status(step, "watch", &step.title);
        }
    }

    pub(crate) fn check_lease_held(&self) -> Result<(), Halt> {
        self.lock_state()
            .lease_loss
            .clone()
            .map_or(Ok(()), |why| Err(Halt::Refused(why)))
    }

    /// Writes the state of a step into the journal, if it has changed.
    fn record_state(
        &self,
        step: &RecoveryStep,
        event: JournalEvent,
        text: &str,
        checks: &[String],
    ) -> anyhow::Result<()> {
        let wanted = |text: &str| text.split(OBSERVED).next().map(without_output);
        let journal = self.store.read_journal();
        if journal
            .latest_entry(&step.id)
            .is_some_and(|last| last.event == event && last.checks == checks && wanted(&last.text) == wanted(text))
        {
            return Ok(());
        }
        self.store.write(&JournalEntry {
            checks: checks.to_vec(),
            ..self.store.new_entry(&step.id, event, text)
        })
    }

    /// Takes a step, and records and prints how it ended.
    pub(crate) fn run_step(&self, step: &RecoveryStep) -> Result<(), Halt> {
        let result = self.attempt_step(step);
        let (event, word, text, checks) = match &result {
            Err(Halt::Waits(text, checks)) => (JournalEvent::Waits, "WAITS", text, checks),
            Err(Halt::Failed(text, checks) | Halt::Objected(text, checks)) => {
                (JournalEvent::Failed, "FAILED", text, checks)
            }
            _ => return result,
        };
        self.record_state(step, event, text, checks)?;
        let mut lines = vec![
            step.people
                .as_ref()
                .map_or_else(|| step.title.clone(), |who| format!("{who}: {}", step.title)),
        ];
        lines.extend(text.lines().map(str::to_owned));
        if event == JournalEvent::Waits {
            lines.extend(step.instructions());
            if step.approval {
                lines.extend(self.store.executor.progress_lines(&step.progress));
            }
        } else if !matches!(result, Err(Halt::Objected(..))) {
            for cause in &step.causes {
                lines.push(cause.description.clone());
                lines.extend(cause.look.iter().map(|call| format!("  {}", call.shell_line())));
            }
        }
        if event == JournalEvent::Failed {
            lines.extend(self.describe_rollback(step));
        }
        let is_next = step.approval && event == JournalEvent::Waits;
        if is_next || !checks.is_empty() {
            let why = if is_next {
                "Next"
            } else {
                "To overrule this and continue"
            };
            lines.push(format!("{why}: {}", approve_command(self.display_path, step, checks)));
        }
        self.print_status(step, word, &lines.join("\n"));
        result.map_err(Halt::into_failure)
    }

    /// After a promotion, a failover has no way back: undoing a fence would start a second primary.
    fn describe_rollback(&self, step: &RecoveryStep) -> Vec<String> {
        let mut lines = Vec::new();
        if step.phase > Phase::Failover {
            lines.extend(
                step.undo_commands()
                    .map(|call| format!("To go back, run in {}: {}", self.display_path, call.shell_line())),
            );
        } else if (step.undo.is_some() || self.proposal(step).is_some())
            && !self.store.read_journal().is_final(self.store.saved)
        {
            let directory = shell_word(self.display_path);
            lines.push(format!(
                "To go back, stop this run and end the attempt: hagen recover abort {directory}"
            ));
        }
        lines
    }

    fn attempt_step(&self, step: &RecoveryStep) -> Result<(), Halt> {
        let journal = self.store.read_journal();
        if !journal.has_event("", JournalEvent::Started) {
            return Err(Halt::Refused(
                "this attempt was aborted or has been idle for too long; run again to start over".to_owned(),
            ));
        }
        let was_done = journal.completion_entry(&step.id).is_some();
        if is_past(step, &journal) {
            return self.finish_step(step, JournalEvent::Found);
        }
        let after: Vec<&StepCheck> = step
            .after
            .iter()
            .filter(|check| !(was_done && check.check_once))
            .collect();
        if was_done && after.is_empty() {
            return self.finish_step(step, JournalEvent::Done);
        }
        if step.people.is_some() {
            return self.await_manual_step(step, &after);
        }
        if !was_done
            && journal
                .latest_entry(&step.id)
                .is_none_or(|last| last.event == JournalEvent::Failed)
        {
            self.store.log(&step.id, JournalEvent::Began, "")?;
        }
        match self.proposal(step) {
            Some(Proposal::DeclareLost) => return self.await_silence(step),
            Some(Proposal::Fence(Some(index))) => return self.fence_database(step, index),
            Some(Proposal::Fence(None)) if step.again == RepeatPolicy::Always && self.was_just_silent() => {
                return self.finish_step(step, JournalEvent::Found);
            }
            Some(Proposal::Fence(None) | Proposal::TrustFence(_) | Proposal::Promote(_)) | None => {}
        }
        let site = self.step_site(step);
        site.filter(|site| site.part != SiteRole::Lost)
            .map_or(Ok(()), |site| self.identify_once(site))?;
        if self.is_needless(step)? {
            return Ok(self.store.log(&step.id, JournalEvent::Found, NOT_NEEDED)?);
        }
        let mut open = after.clone();
        let faults = self.failing_checks(step, &mut open);
        let holds = !after.is_empty() && faults.0.is_empty() && (step.hold == 0 || was_done);
        if holds || self.is_superseded(step) {
            let was_executed = holds && (step.actions.is_empty() || journal.has_event(&step.id, JournalEvent::Acts));
            return self.finish_step(
                step,
                if was_executed {
                    JournalEvent::Done
                } else {
                    JournalEvent::Found
                },
            );
        }
        if step.strict && step.actions.is_empty() && faults.is_certain() {
            return Err(Halt::Failed(faults.text(), faults.overrulable_checks()));
        }
        if faults.0.iter().any(is_unreadable_fence) {
            return Err(Halt::Failed(faults.text(), faults.overrulable_checks()));
        }
        self.print_status(step, "runs", &format!("{} (expected: {})", step.title, step.expected));
        // Applying a stage again would undo what people have changed since.
        let applies = step
            .actions
            .iter()
            .any(|action| matches!(action, StepAction::Apply { .. }));
        let is_spent = was_done && (applies || step.again == RepeatPolicy::Once)
            || journal.has_event(&step.id, JournalEvent::Skipped);
        if !is_spent && !step.actions.is_empty() {
            // A lost cluster that cannot be identified gets no command. People may still vouch for the fence.
            site.map_or(Ok(()), |site| self.identify_once(site))
                .map_err(|halt| match halt {
                    Halt::Failed(why, _) => Halt::Failed(why, faults.overrulable_checks()),
                    other => other,
                })?;
            // People may vouch for a result that hagen can neither bring about nor see.
            let may_vouch = step.id.kind() == Some(StepKind::GitopsHold) || step.runs_restore_script();
            self.act_once(step).map_err(|halt| match halt {
                Halt::Failed(why, checks) if checks.is_empty() && may_vouch => {
                    Halt::Failed(why, faults.overrulable_checks())
                }
                other => other,
            })?;
        }
        self.await_result(step, after)?;
        self.finish_step(step, JournalEvent::Done)
    }

    /// Once a step has acted, its own work may be why the condition holds.
    fn is_needless(&self, step: &RecoveryStep) -> Result<bool, Halt> {
        let check = step
            .unless
            .as_ref()
            .filter(|_| !self.store.read_journal().has_event(&step.id, JournalEvent::Acts));
        match check.map(|check| self.store.executor.run_check(check)) {
            Some(CheckResult::Unknown(why)) => Err(step_failure(why)),
            seen => Ok(seen == Some(CheckResult::Yes)),
        }
    }

    fn finish_step(&self, step: &RecoveryStep, event: JournalEvent) -> Result<(), Halt> {
        if self
            .store
            .read_journal()
            .latest_entry(&step.id)
            .is_none_or(|last| !matches!(last.event, JournalEvent::Done | JournalEvent::Found))
        {
            if step.runs_restore_script() {
                self.journal_restore(step)?;
            }
            self.store.log(&step.id, event, "")?;
            self.print_status(
                step,
                if event == JournalEvent::Done { "done" } else { "found" },
                &step.title,
            );
        }
        self.lock_state().seen.clear();
        Ok(())
    }

    pub(crate) fn step_site(&self, step: &RecoveryStep) -> Option<&RecoverySite> {
        self.store
            .saved
            .procedure
            .sites
            .iter()
            .find(|site| Some(site.key()) == step.site)
    }

    /// Identifies a cluster once in a run, and notes it for later runs.
    pub(crate) fn identify_once(&self, site: &RecoverySite) -> Result<(), Halt> {
        if self.lock_state().identified.contains(&site.key()) {
            return Ok(());
        }
        let uid = identity::identify_cluster(self.store, site).map_err(|seen| match seen {
            CheckResult::No(why) => Halt::Refused(why),
            other => step_failure(other.failure_message().unwrap_or_default().to_owned()),
        })?;
        if identity::known_uid(site, &self.store.read_journal()).is_none() {
            self.store.write(&JournalEntry {
                values: [(identity::journal_key(site), uid)].into(),
                ..self.store.new_entry("", JournalEvent::Noted, "")
            })?;
        }
        self.lock_state().identified.insert(site.key());
        Ok(())
    }

    /// Whether somebody has done a later step by hand that replaces this one.
    fn is_superseded(&self, step: &RecoveryStep) -> bool {
        let mut later = step.until.iter().filter_map(|id| self.store.saved.procedure.step(id));
        later.any(|later| {
            !later.after.is_empty()
                && later
                    .after
                    .iter()
                    .all(|check| self.store.executor.run_check(check) == CheckResult::Yes)
        })
    }

    /// Evaluates the checks that are not overruled. An automated step without a hold time stops at the first failure
    /// and removes the passed checks.
    fn failing_checks<'c>(&self, step: &RecoveryStep, checks: &mut Vec<&'c StepCheck>) -> FailingChecks<'c> {
        let journal = self.store.read_journal();
        let is_guard = |it: &&RecoveryStep| it.id.kind() == Some(StepKind::GitopsHold) || it.is_own_stop();
        let guards = self
            .store
            .saved
            .procedure
            .steps
            .iter()
            .filter(|it| step.irreversible && is_guard(it));
        let overruled: Vec<&String> = journal
            .step_entries(&step.id)
            // Whoever has vouched for a hold or a fence is not asked again at the promotion.
            .chain(guards.flat_map(|guard| journal.step_entries(&guard.id)))
            .filter(|e| e.event == JournalEvent::Approved)
            .flat_map(|e| &e.checks)
            .collect();
        // Stored approvals name a check by its text in the saved plan.
        checks.retain(|check| !(check.overrulable && overruled.contains(&&check.description)));
        if step.hold > 0 || step.people.is_some() && step.actions.is_empty() {
            let all = self
                .store
                .executor
                .parallel_map(checks, |check| (*check, self.store.executor.run_check(check)));
            return FailingChecks(all.into_iter().filter(|(_, seen)| *seen != CheckResult::Yes).collect());
        }
        while let Some(&check) = checks.first() {
            match self.store.executor.run_check(check) {
                CheckResult::Yes => drop(checks.remove(0)),
                seen => return FailingChecks(vec![(check, seen)]),
            }
        }
        FailingChecks(Vec::new())
    }

    fn await_manual_step(&self, step: &RecoveryStep, after: &[&StepCheck]) -> Result<(), Halt> {
        self.step_site(step)
            .map_or(Ok(()), |site| self.identify_once(site))
            .map_err(|halt| match halt {
                Halt::Failed(why, checks) => Halt::Waits(why, checks),
                other => other,
            })?;
        let faults = self.failing_checks(step, &mut after.to_vec());
        if let Some(StepAction::Publish(stage)) = step.actions.first()
            && !faults.0.is_empty()
        {
            let advice = self.publish_stage(*stage).unwrap_or_else(|why| why.to_string());
            return Err(Halt::Waits(advice, faults.overrulable_checks()));
        }
        if !faults.0.is_empty()
            || step.approval && !self.store.read_journal().has_event(&step.id, JournalEvent::Approved)
        {
            if let Some(question) = self.restore_question(step) {
                return Err(question);
            }
            if step.id.kind() == Some(StepKind::DecideLost) {
                let (costs, claims) = self.known_costs();
                return Err(Halt::Waits(costs, claims));
            }
            // People are asked to promote or fence only when hagen itself would.
            if step.irreversible || self.proposal(step).is_some() {
                if step.is_own() {
                    self.check_preconditions(step)?;
                }
                self.clear_to_act(step)?;
            }
            return Err(Halt::Waits(faults.text(), faults.overrulable_checks()));
        }
        self.finish_step(step, JournalEvent::Done)
    }

    /// Waits until the checks hold, and says what it waits for.
    fn await_result(&self, step: &RecoveryStep, mut checks: Vec<&StepCheck>) -> Result<(), Halt> {
        let host = self.store.host();
        let began = host.monotonic_time();
        let mut last_report = host.monotonic_time();
        let mut since = None;
        // The hold time does not extend the deadline by which the checks must first pass.
        let limit = step.limit.saturating_sub(2 * step.hold);
        loop {
            let polled_at = host.monotonic_time();
            let faults = self.failing_checks(step, &mut checks);
            since = faults.0.is_empty().then(|| since.unwrap_or(polled_at));
            let held = since.map(|since| host.elapsed(since).as_secs());
            if held.is_some_and(|held| held >= step.hold || checks.is_empty()) {
                return Ok(());
            }
            self.check_lease_held()?;
            let is_over =
                held.is_none() && (step.strict && faults.is_certain() || host.elapsed(began).as_secs() >= limit);
            if is_over || host.elapsed(last_report).as_secs() >= PROGRESS {
                let first = held.map_or_else(
                    || faults.text(),
                    |held| {
                        format!(
                            "the checks have passed for {} of the required {}",
                            format_millis(held * 1000),
                            format_millis(step.hold * 1000)
                        )
                    },
                );
                let text = [vec![first], self.store.executor.progress_lines(&step.progress)]
                    .concat()
                    .join("\n");
                if is_over {
                    return Err(Halt::Failed(text, faults.overrulable_checks()));
                }
                self.record_state(step, JournalEvent::Waits, &faults.text(), &faults.overrulable_checks())?;
                self.print_status(step, "waits", &text);
                self.lock_state().seen = without_output(&text);
                last_report = host.monotonic_time();
            }
            host.sleep(Duration::from_secs((host.elapsed(began).as_secs() / 20).clamp(1, 10)));
        }
    }
}
