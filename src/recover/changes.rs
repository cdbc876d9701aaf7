//! The changes that the attempts at a recovery have made, and that `abort` can still undo.
//!
//! An idle attempt ends, and its decisions end with it. What it has stopped or suspended stays as it is, so these
//! changes are read from the whole journal, whatever their age.

use std::collections::BTreeSet;

use super::journal::{JournalEntry, JournalEvent, RecoveryJournal};
use super::saved::SavedPlan;
use crate::procedure::step::{Phase, RecoveryStep};

pub(crate) struct ReversibleChanges<'a> {
    /// The steps that have acted, in the order of the plan.
    pub steps: Vec<&'a RecoveryStep>,
    /// Whether `abort` has printed the commands that undo them. hagen does not know whether somebody ran those.
    pub was_aborted: bool,
}

impl<'a> ReversibleChanges<'a> {
    /// Replays the entries of all attempts, oldest first.
    pub(crate) fn new(entries: &BTreeSet<JournalEntry>, saved: &'a SavedPlan) -> Self {
        let procedure = &saved.procedure;
        let run = saved.run_id();
        let mut acted = BTreeSet::new();
        let mut was_aborted = false;
        let mut is_drill = false;

        for entry in entries {
            let is_own = entry.run == run;
            match entry.event {
                JournalEvent::Acts | JournalEvent::Fenced if is_own || is_inherited(entry, saved) => {
                    acted.insert(entry.step.as_str());
                }
                // A run also ends a finished drill with this event, but then it gives a reason and prints no commands.
                JournalEvent::Aborted if entry.text.is_empty() && is_own => was_aborted = true,
                JournalEvent::Aborted if entry.text.is_empty() => acted.clear(),
                JournalEvent::Started => {
                    // Whoever starts over after an abort has dealt with the commands that it printed.
                    if std::mem::take(&mut was_aborted) {
                        acted.clear();
                    }
                    is_drill = entry.text == "drill";
                }
                // A drill cleans up only after its own steps, so what an earlier attempt has stopped stays listed.
                JournalEvent::Finished => {
                    for step in procedure.steps_of(is_drill) {
                        acted.remove(step.id.as_str());
                    }
                }
                _ => {}
            }
        }

        // After a promotion or a replacement, these commands would start a second primary or resume a stale tree.
        if RecoveryJournal::for_plan(entries.clone(), saved, None).is_final(saved) {
            acted.clear();
        }
        let steps = procedure
            .steps
            .iter()
            .filter(|step| step.undo.is_some() && acted.contains(step.id.as_str()));
        Self {
            steps: steps.collect(),
            was_aborted,
        }
    }

    /// The shell lines that undo the changes. The last step is undone first, and a command that several steps have
    /// runs with the earliest of them.
    #[cfg(feature = "live")]
    pub(crate) fn undo_lines(&self) -> Vec<String> {
        let commands = self.steps.iter().flat_map(|step| step.undo_commands().rev());
        let mut lines: Vec<String> = commands.map(|command| command.shell_line()).collect();
        let mut seen = BTreeSet::new();
        lines.retain(|line| seen.insert(line.clone()));
        lines.reverse();
        lines
    }
}

/// A restore to another time that is planned into the same directory takes over the copy and the suspended backups.
fn is_inherited(entry: &JournalEntry, saved: &SavedPlan) -> bool {
    saved
        .procedure
        .step(&entry.step)
        .is_some_and(|step| step.phase == Phase::Copy)
}
