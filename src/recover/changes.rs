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
    /// Finds the steps that have changed the system and have an undo command. There are none once the recovery has
    /// done something irreversible.
    ///
    /// `entries` must be the whole journal. The current attempt alone would omit, for example, the backups that an
    /// expired attempt has suspended.
    pub(crate) fn new(entries: &BTreeSet<JournalEntry>, saved: &'a SavedPlan) -> Self {
        let mut changes = Self::replay_journal(entries, saved);

        // After a database has been promoted or replaced, the undo commands would start a second primary or resume
        // the deployment of outdated rendered output.
        if RecoveryJournal::for_plan(entries.clone(), saved, None).is_final(saved) {
            changes.steps.clear();
        }
        changes
    }

    /// Replays the entries of all attempts, oldest first, to find the changes that have not been cleaned up since.
    fn replay_journal(entries: &BTreeSet<JournalEntry>, saved: &'a SavedPlan) -> Self {
        let procedure = &saved.procedure;
        let run = saved.run_id();
        let mut changed_steps = BTreeSet::new();
        let mut was_aborted = false;
        let mut is_drill = false;

        for entry in entries {
            let is_this_recovery = entry.run == run;
            match entry.event {
                JournalEvent::Acts | JournalEvent::Fenced if is_this_recovery || is_inherited(entry, saved) => {
                    changed_steps.insert(entry.step.as_str());
                }
                // `recover abort` logs this event without a text. `recover run` also logs it to close a finished
                // drill, but gives a reason and prints no undo commands.
                JournalEvent::Aborted if entry.text.is_empty() => {
                    // The abort of a migration has run the commands itself.
                    if is_this_recovery && procedure.migration.is_none() {
                        // The steps stay listed, because `abort` only prints the commands and does not run them.
                        was_aborted = true;
                    } else {
                        changed_steps.clear();
                    }
                }
                // The plan that has overtaken this one owns the system now.
                JournalEvent::Closed => changed_steps.clear(),
                JournalEvent::Started => {
                    // hagen assumes that an engineer who starts over after an abort has dealt with the undo commands.
                    if was_aborted {
                        changed_steps.clear();
                        was_aborted = false;
                    }
                    is_drill = entry.text == "drill";
                }
                // A drill cleans up only after its own steps, so what an earlier attempt has stopped stays listed.
                JournalEvent::Finished => {
                    for step in procedure.steps_of(is_drill) {
                        changed_steps.remove(step.id.as_str());
                    }
                }
                _ => {}
            }
        }

        let steps = procedure
            .steps
            .iter()
            .filter(|step| step.undo.is_some() && changed_steps.contains(step.id.as_str()));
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

/// Whether a change made by another recovery now belongs to this plan. A restore to another point in time that is
/// planned into the same directory takes over the restored copy and the suspended backups.
fn is_inherited(entry: &JournalEntry, saved: &SavedPlan) -> bool {
    saved
        .procedure
        .step(&entry.step)
        .is_some_and(|step| step.phase == Phase::Copy)
}
