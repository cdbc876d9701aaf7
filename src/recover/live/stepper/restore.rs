//! Runs the steps of the restore script, and shows what they have found.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use super::{Halt, Stepper, step_failure};
use crate::diff::Masks;
use crate::procedure::call::CommandCall;
use crate::procedure::guided::script_command;
use crate::procedure::step::RecoveryStep;
use crate::procedure::step_id::StepKind;
use crate::recover::journal::{DORMANT, JournalEntry, JournalEvent};
use crate::recover::report::format_millis;
use crate::recover::restored::{RECORD, RestoreFacts};

/// The file in the plan's directory to which the script adds its progress.
const LOG: &str = "restore.log";

impl Stepper<'_> {
    pub(super) fn run_restore_script(&self, step: &RecoveryStep, call: &CommandCall) -> Result<(), Halt> {
        let shown = AtomicUsize::new(self.read_log().len());
        let follow = || self.print_log(step, &shown);
        let mut result = Ok(String::new());
        let mut run = || result = self.store.executor.output(call);
        self.store
            .host()
            .run_with_watchers(Duration::from_secs(2), &[&follow], &mut run);
        follow();
        result.map(drop).map_err(step_failure)
    }

    fn read_log(&self) -> Vec<u8> {
        self.store
            .host()
            .read_file(&self.store.executor.directory.join(LOG))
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
    pub(super) fn journal_restore(&self, step: &RecoveryStep) -> Result<(), Halt> {
        let record = self
            .store
            .executor
            .output(&script_command(&["facts"]))
            .map_err(step_failure)?;
        let journal = self.store.read_journal();
        if record.is_empty() || journal.0.iter().rev().find_map(|entry| entry.values.get(RECORD)) == Some(&record) {
            return Ok(());
        }
        let values = [(RECORD.to_owned(), record)].into();
        Ok(self.store.write(&JournalEntry {
            values,
            ..self.store.new_entry(&step.id, JournalEvent::Noted, "")
        })?)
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
                let copied = journal.0.iter().rfind(|entry| entry.values.contains_key(RECORD));
                if let Some((moment, copied)) = target.at.as_ref().zip(copied) {
                    let span = format_millis(copied.at.saturating_sub(moment.seconds * 1000));
                    text =
                        format!("{text}\nWhen the restored copy was ready, the writes to be discarded spanned {span}.");
                }
                Some(Halt::Waits(text, evidence))
            }
            StepKind::DecideOpen | StepKind::RestoreRead => {
                Some(Halt::Waits(facts.describe_source().join("\n"), Vec::new()))
            }
            _ => None,
        }
    }
}
