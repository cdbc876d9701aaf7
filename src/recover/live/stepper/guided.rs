//! Runs the steps of a restore's or a migration's script, and shows what they have found.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use super::{Halt, Stepper, step_failure};
use crate::diff::Masks;
use crate::procedure::call::CommandCall;
use crate::procedure::guided::GuidedScript;
use crate::procedure::step::RecoveryStep;
use crate::procedure::step_id::StepKind;
use crate::recover::approved::ApprovalItem;
use crate::recover::journal::{DORMANT, JournalEvent};
use crate::recover::live::referrers::SourceReferrers;
use crate::recover::migrated::MigrationFacts;
use crate::recover::report::format_millis;
use crate::recover::restored::RestoreFacts;
use crate::recover::rolled_back::RollbackFacts;

fn evidence_items(lines: Vec<String>) -> Vec<ApprovalItem> {
    lines.into_iter().map(ApprovalItem::of_evidence).collect()
}

impl Stepper<'_> {
    const fn script(&self) -> GuidedScript {
        if self.store.saved.procedure.migration.is_some() {
            GuidedScript::Migrate
        } else if self.store.saved.procedure.intent.rollback.is_some() {
            GuidedScript::Rollback
        } else {
            GuidedScript::Restore
        }
    }

    pub(super) fn run_script(&self, step: &RecoveryStep, call: &CommandCall) -> Result<(), Halt> {
        let shown = AtomicUsize::new(self.read_log().len());
        let follow = || self.print_log(step, &shown);
        let mut result = Ok(String::new());
        let mut run = || result = self.call_script(call);
        self.store
            .host()
            .run_with_watchers(Duration::from_secs(2), &[&follow], &mut run);
        follow();

        // If a step of a migration fails, only the record tells whether the outage or the cutover has begun.
        if self.store.read_journal().has_stopped_clients() {
            let _ = self.journal_record(step);
        }
        // The script of a restore refuses another database than the approved one. Running again would not help.
        if result.is_err() && self.store.saved.procedure.intent.restore.is_some() {
            let _ = self.journal_record(step);
            if let Err(refusal @ Halt::Refused(_)) = self.check_not_overtaken() {
                return Err(refusal);
            }
        }
        result.map(drop).map_err(step_failure)
    }

    fn call_script(&self, call: &CommandCall) -> anyhow::Result<String> {
        match self.script() {
            GuidedScript::Restore => self.store.executor.output(call),
            GuidedScript::Migrate | GuidedScript::Rollback => self.store.executor.script_output(call),
        }
    }

    /// The script adds its progress to this file.
    fn read_log(&self) -> Vec<u8> {
        self.store
            .host()
            .read_file(
                &self
                    .store
                    .executor
                    .directory
                    .join(format!("{}.log", self.script().name())),
            )
            .unwrap_or_default()
    }

    fn print_log(&self, step: &RecoveryStep, shown: &AtomicUsize) {
        let log = self.read_log();
        let added = log.get(shown.swap(log.len(), Ordering::Relaxed)..).unwrap_or_default();
        if !added.is_empty() {
            let text = Masks::default().text(&String::from_utf8_lossy(added));
            self.print_status(step, "says", &text);
            self.lock_state().seen = text;
        }
        // A copy that takes hours must not look like an abandoned attempt.
        let last = self.store.read_journal().0.last().map(|entry| entry.at);
        if last.is_some_and(|at| self.store.host().now_millis().saturating_sub(at) > DORMANT / 4) {
            let _ = self.store.log(&step.id, JournalEvent::Waits, "it still runs");
        }
    }

    /// Copies the script's record into the journal. A step is not done before that.
    pub(super) fn journal_record(&self, step: &RecoveryStep) -> Result<(), Halt> {
        let record = self
            .store
            .executor
            .output(&self.script().command(&["facts"]))
            .map_err(step_failure)?;
        Ok(self.store.note_script_record(self.script(), &step.id, record)?)
    }

    /// `None` for other plans.
    pub(super) fn migration_facts(&self) -> Option<MigrationFacts> {
        MigrationFacts::new(&self.store.saved.procedure, &self.store.read_journal(), None)
    }

    /// The evidence that people see at the decision to migrate.
    pub(super) fn migration_question(&self) -> Halt {
        let Some(mut evidence) = self.migration_facts().and_then(|facts| facts.evidence()) else {
            return step_failure("no rehearsal has measured the outage; abort, and run again");
        };
        // The search reads the whole cluster, so a run that waits does not repeat it.
        let known = self.lock_state().source_referrers.clone();
        let referrers = known.or_else(|| SourceReferrers::find_evidence(self.store));
        self.lock_state().source_referrers.clone_from(&referrers);

        evidence.extend(referrers.unwrap_or_default());
        Halt::Waits(evidence.join("\n"), evidence_items(evidence))
    }

    /// The loss that people see at the decision to roll a migration back.
    pub(super) fn rollback_question(&self) -> Halt {
        let facts = RollbackFacts::new(&self.store.saved.procedure, &self.store.read_journal(), None);
        match facts.and_then(|facts| facts.evidence()) {
            Some(evidence) => Halt::Waits(evidence.join("\n"), evidence_items(evidence)),
            None => step_failure("the rows that would stay behind are not counted; abort, and run again"),
        }
    }

    /// The evidence that people see at a decision of a restore.
    pub(super) fn restore_question(&self, step: &RecoveryStep) -> Option<Halt> {
        let target = self.store.saved.procedure.intent.restore.as_ref()?;
        let journal = self.store.read_journal();
        let facts = RestoreFacts::new(target, &journal);
        match step.id.kind()? {
            StepKind::DecideReplace => {
                let evidence = facts.evidence();
                let mut text = evidence.join("\n");
                // The span grows, and a text that changed with it would be printed in every round.
                let copied = journal
                    .0
                    .iter()
                    .rfind(|entry| entry.values.contains_key(self.script().name()));
                if let Some((moment, copied)) = target.at.as_ref().zip(copied) {
                    let span = format_millis(copied.at.saturating_sub(moment.seconds * 1000));
                    text =
                        format!("{text}\nWhen the restored copy was ready, the writes to be discarded spanned {span}.");
                }
                Some(Halt::Waits(text, evidence_items(evidence)))
            }
            StepKind::DecideOpen | StepKind::RestoreRead => {
                Some(Halt::Waits(facts.describe_source().join("\n"), Vec::new()))
            }
            _ => None,
        }
    }
}
