//! An on-call engineer who runs plans, approves their decisions, and follows hagen's advice.

use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use super::super::random::SeededRandom;
use super::super::scheduler::Killed;
use super::computer::{SequenceProcess, SharedSequence};
use super::plans::SimulatedPlan;
use super::scripts::RestoreConsent;
use super::system::FileVersion;
use crate::procedure::step_id::StepKind;
use crate::recover::journal::JournalEvent;
use crate::recover::live::abort::{self, AttemptEnd};
use crate::recover::live::approval;
use crate::recover::live::executor::CommandExecutor;
use crate::recover::live::journal_store::JournalStore;
use crate::recover::live::lease::Denied;
use crate::recover::live::run::{self, RecoveryOutcome, RecoveryRunOptions};

/// The seconds after which the Lease of a killed run is free.
const LEASE_EXPIRY: u64 = 70;

/// How the engineer has left a plan.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum PlanEnd {
    Finished,
    Interrupted,
    Refused,
    Failed,
}

pub(super) struct Engineer {
    pub shared: SharedSequence,
    pub random: SeededRandom,
    /// Every version that the user's files have had, the current one last.
    pub versions: Vec<FileVersion>,
    /// Whether the plans and their scripts are those of an earlier release.
    pub has_stored_plans: bool,
}

impl Engineer {
    pub(super) fn count(&self, outcome: &'static str) {
        let system = &mut self.shared.lock().system;
        system.note(outcome);
        system.outcomes.insert(outcome);
    }

    pub(super) fn wait(&self, seconds: u64) {
        self.shared.lock().system.advance(seconds);
    }

    /// Runs a process. There is no result if it is killed.
    fn start<R>(
        &self,
        plan: &Arc<SimulatedPlan>,
        lifetime: u64,
        work: impl FnOnce(&JournalStore<'_>) -> R,
    ) -> Option<R> {
        let executor = CommandExecutor {
            directory: PathBuf::from(&plan.directory),
            home: PathBuf::new(),
            host: Arc::new(SequenceProcess {
                shared: self.shared.clone(),
                plan: Arc::clone(plan),
                is_stored: self.has_stored_plans,
                lifetime: lifetime.into(),
            }),
        };
        let store = JournalStore::with_executor(&plan.saved, executor, "on-call".to_owned());
        match catch_unwind(AssertUnwindSafe(|| work(&store))) {
            Ok(result) => Some(result),
            Err(panic) if panic.is::<Killed>() => {
                self.wait(LEASE_EXPIRY);
                None
            }
            Err(panic) => resume_unwind(panic),
        }
    }

    /// Runs a plan and approves each decision, until the plan ends. With `may_stop`, any run may be the last.
    pub(super) fn pursue(&mut self, plan: &Arc<SimulatedPlan>, may_stop: bool) -> PlanEnd {
        let end = loop {
            let is_killed = may_stop && self.random.one_in(2);
            let lifetime = if is_killed { 1 + self.random.below(6) } else { u64::MAX };
            let (outcome, messages) = self.run_once(plan, lifetime);
            match outcome {
                None => break PlanEnd::Interrupted,
                Some(Ok(RecoveryOutcome::Done)) => break PlanEnd::Finished,
                Some(Ok(RecoveryOutcome::Refused(_))) => break PlanEnd::Refused,
                Some(_) if may_stop && self.random.one_in(8) => break PlanEnd::Interrupted,
                Some(_) => {}
            }

            // The engineer never overrules a failed check.
            let offer = messages
                .last()
                .and_then(|text| text.split_once("Next: hagen recover approve dr "));
            let Some((_, command)) = offer else {
                break PlanEnd::Failed;
            };
            self.approve(plan, command.split(' ').next().unwrap());
        };
        self.shared.lock().system.note(&format!("{}: {end:?}", plan.directory));
        end
    }

    fn run_once(
        &self,
        plan: &Arc<SimulatedPlan>,
        lifetime: u64,
    ) -> (Option<anyhow::Result<RecoveryOutcome>>, Vec<String>) {
        let messages = Mutex::new(Vec::new());
        let print = |text: &str| messages.lock().unwrap().push(text.to_owned());
        let options = RecoveryRunOptions {
            display_path: "dr",
            until: None,
            phase: None,
            is_drill: false,
            take_over: false,
            wait: false,
            by_git: None,
        };
        let outcome = self.start(plan, lifetime, |store| run::run(store, &options, &print));
        let messages = messages.into_inner().unwrap();
        let last_words = match &outcome {
            Some(Ok(RecoveryOutcome::Refused(why))) => why.clone(),
            Some(Err(why)) => why.to_string(),
            _ => messages.last().cloned().unwrap_or_default(),
        };
        self.shared
            .lock()
            .system
            .note(&format!("{}: {last_words}", plan.directory));
        (outcome, messages)
    }

    fn approve(&mut self, plan: &Arc<SimulatedPlan>, step_id: &str) {
        let step = plan.saved.procedure.step(step_id).unwrap();
        if step.id.kind() == Some(StepKind::GitMerge) {
            self.commit(plan.after);
        }
        if step.id.kind() == Some(StepKind::DecideReplace) {
            let state = &mut *self.shared.lock();
            let uid = state.system.cluster.as_ref().map(|cluster| cluster.uid);
            state.consents.insert(plan.saved.run_id(), RestoreConsent { uid });
        }
        self.start(plan, u64::MAX, |store| {
            let entry = approval::prepare_answer(store, step, JournalEvent::Approved, "sure", None).unwrap();
            store.write(&entry).and_then(|()| store.sync()).unwrap();
        });
    }

    /// Like `hagen recover commit`, it never lowers the epoch.
    pub(super) fn commit(&mut self, files: FileVersion) {
        if self.versions.iter().all(|earlier| earlier.epoch < files.epoch) {
            self.versions.push(files);
        }
    }

    /// Aborts a plan, and does what hagen then says.
    pub(super) fn abort(&mut self, plan: &Arc<SimulatedPlan>) {
        self.shared.lock().system.note(&format!("{}: abort", plan.directory));
        let abort = |store: &JournalStore<'_>| match abort::end_attempt(store, &mut |_| {}) {
            Ok(AttemptEnd::Closed { .. }) => Ok("closed an overtaken plan"),
            Ok(AttemptEnd::Aborted { changes, .. }) => {
                // The abort of a migration has run the commands itself.
                let steps = changes
                    .steps
                    .iter()
                    .rev()
                    .filter(|_| store.saved.procedure.migration.is_none());
                for command in steps.flat_map(|step| step.undo_commands()) {
                    let _ = store.executor.output(command);
                }
                Ok("aborted")
            }
            Err(Denied::Held(why)) => Err(why),
            Err(Denied::Unreachable(why)) => Err(why.to_string()),
        };
        match self.start(plan, u64::MAX, abort).unwrap() {
            Ok(outcome) => self.count(outcome),
            Err(advice) if advice.contains("finish the") => {
                self.count("was told to finish");
                let end = self.pursue(plan, false);
                let system = &mut self.shared.lock().system;
                system.require(end != PlanEnd::Refused, "abort advises a run that hagen refuses");
            }
            Err(why) => self.shared.lock().system.note(&why),
        }
    }
}
