//! The journal of a recovery: one line of JSON for each event. Two copies merge by their union.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

#[cfg(feature = "live")]
use super::approved::ApprovalItem;
use super::saved::SavedPlan;
#[cfg(feature = "live")]
use super::saved::upgrade::reword_stored;
use crate::procedure::guided::GuidedScript;
use crate::procedure::step::{Mark, Phase, RecoveryStep};
use crate::procedure::step_id::StepKind;

/// The name of the file.
pub(crate) const JOURNAL: &str = "journal.jsonl";

/// The text of the entry for a step whose condition made it needless.
pub(super) const NOT_NEEDED: &str = "not needed";

/// The fact that a migration's script records just before the cutover.
pub(super) const SWITCHING: &str = "switching";

/// The fact that a restore's script records just before it deletes the database.
pub(super) const REPLACING: &str = "replacing";

/// The milliseconds of silence after which an attempt that can still be undone is over. Its decisions end with it.
pub(super) const DORMANT: u64 = 4 * 3600 * 1000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum JournalEvent {
    /// The first run began. The text is `drill` or empty. A restore that ends as a drill gets a second one.
    Started,
    TookOver,
    /// A value was seen.
    Noted,
    Began,
    /// The step is about to change something.
    Acts,
    Waits,
    Approved,
    Skipped,
    Failed,
    Done,
    /// The step was done already.
    Found,
    /// The lost region came back and was stopped.
    Fenced,
    Finished,
    /// Somebody ended the attempt.
    Aborted,
    /// Somebody ended an attempt that was overtaken. The text says by what. The attempt keeps its report.
    Closed,
}

/// A line of the journal.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct JournalEntry {
    /// Milliseconds since 1970.
    pub at: u64,
    pub event: JournalEvent,
    pub step: String,
    pub who: String,
    pub text: String,
    /// The checks that do not hold, or that an approval overrules.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<String>,
    /// The id of each of `checks`, in the same order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ids: Vec<Option<String>>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub values: BTreeMap<String, String>,
    pub run: String,
    /// After the failover: the new region of the plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new: Option<String>,
}

#[cfg(feature = "live")]
impl JournalEntry {
    /// The checks with their ids.
    pub(crate) fn items(&self) -> Vec<ApprovalItem> {
        let to_item = |(index, text): (usize, &String)| match self.ids.get(index) {
            Some(id) => ApprovalItem {
                id: id.clone(),
                text: text.clone(),
            },
            None => ApprovalItem::of_evidence(reword_stored(text)),
        };
        self.checks.iter().enumerate().map(to_item).collect()
    }

    pub(crate) fn with_items(self, items: &[ApprovalItem]) -> Self {
        Self {
            checks: items.iter().map(|item| item.text.clone()).collect(),
            ids: items.iter().map(|item| item.id.clone()).collect(),
            ..self
        }
    }
}

/// Skips lines that a crash truncated. The checks recover that state from the live system.
pub(crate) fn parse_entries(text: &str) -> BTreeSet<JournalEntry> {
    text.lines()
        .filter_map(|line| serde_json::from_str(line).ok())
        .collect()
}

/// The events of the current attempt at one recovery, oldest first.
#[derive(Debug, Clone, Default)]
pub(crate) struct RecoveryJournal(pub Vec<JournalEntry>);

impl RecoveryJournal {
    /// Picks the entries of a plan. `now` ends a dormant attempt; without it the last attempt is kept.
    pub(crate) fn for_plan(all: BTreeSet<JournalEntry>, saved: &SavedPlan, now: Option<u64>) -> Self {
        let run = saved.run_id();
        let mut journal = Self::default();
        journal.extend(all.into_iter().filter(|entry| entry.run == run), saved);
        journal.expire_attempt(saved, now.unwrap_or_default());
        journal
    }

    /// Adds later entries of the same recovery.
    pub(super) fn extend(&mut self, entries: impl Iterator<Item = JournalEntry>, saved: &SavedPlan) {
        for entry in entries.filter(|entry| entry.new.as_ref().is_none_or(|new| new == saved.new_region())) {
            self.expire_attempt(saved, entry.at);
            if entry.event == JournalEvent::Started && self.closing_reason().is_some() {
                self.0.clear();
            }
            self.0.push(entry);
        }
    }

    fn expire_attempt(&mut self, saved: &SavedPlan, now: u64) {
        if self.has_ended(saved, now) {
            self.0.clear();
        }
    }

    /// Whether the attempt was aborted or has been idle for too long.
    pub(super) fn has_ended(&self, saved: &SavedPlan, now: u64) -> bool {
        // A migration whose clients are down must not start over with a rehearsal. Its script verifies again by itself.
        let is_idle = |last: &JournalEntry| now.saturating_sub(last.at) > DORMANT && !self.has_stopped_clients();
        let is_end = |last: &JournalEntry| last.event == JournalEvent::Aborted || is_idle(last);
        self.0.last().is_some_and(is_end) && !self.is_final(saved) && self.closing_reason().is_none()
    }

    /// Why the attempt was closed, if it was.
    pub(crate) fn closing_reason(&self) -> Option<&str> {
        let closed = self.0.iter().rfind(|entry| entry.event == JournalEvent::Closed)?;
        Some(&closed.text)
    }

    /// Whether a migration has begun to stop its clients.
    pub(super) fn has_stopped_clients(&self) -> bool {
        let stops = [StepKind::MigratePause, StepKind::MigrateStop].map(Some);
        self.0
            .iter()
            .filter(|entry| {
                matches!(
                    entry.event,
                    JournalEvent::Acts | JournalEvent::Approved | JournalEvent::Found
                )
            })
            .any(|entry| stops.contains(&StepKind::from_id(&entry.step)))
    }

    /// Whether the record of the current databases already had this change when the attempt began.
    #[cfg(feature = "live")]
    pub(super) fn began_after(&self, change_id: &str) -> bool {
        let started = self.first_entry("", &[JournalEvent::Started]);
        started.is_some_and(|entry| entry.values.values().any(|known| known == change_id))
    }

    /// The latest value of this name.
    pub(super) fn latest_value(&self, name: &str) -> Option<&String> {
        self.0.iter().rev().find_map(|entry| entry.values.get(name))
    }

    /// The latest copy of a script's record, which has one `name=value` a line.
    pub(super) fn script_facts(&self, script: GuidedScript) -> BTreeMap<&str, &str> {
        let record = self.latest_value(script.name()).map_or("", String::as_str);
        record.lines().filter_map(|line| line.split_once('=')).collect()
    }

    /// Whether something has happened that cannot be undone.
    pub(crate) fn is_final(&self, saved: &SavedPlan) -> bool {
        // The step of the cutover may first verify again, and fail without having changed anything.
        if saved.procedure.migration.is_some() {
            return self.script_facts(GuidedScript::Migrate).contains_key(SWITCHING);
        }

        let counts =
            |step: &&RecoveryStep| step.irreversible || step.mark == Some(Mark::Writes) || step.phase > Phase::Failover;
        let mut steps = saved.procedure.steps.iter().filter(counts);
        // The script's record also shows a replacement that a person has begun with the commands of the README.
        steps.any(|step| self.has_happened(step)) || self.script_facts(GuidedScript::Restore).contains_key(REPLACING)
    }

    /// Whether hagen has begun a step or seen its result, or a person has confirmed an irreversible manual step.
    pub(crate) fn has_happened(&self, step: &RecoveryStep) -> bool {
        let events = [JournalEvent::Acts, JournalEvent::Done, JournalEvent::Found];
        let is_confirmed = step.irreversible && step.is_manual() && self.is_confirmed(step);
        is_confirmed || self.first_entry(&step.id, &events).is_some()
    }

    /// An approval after a failure overrules a precondition, and does not say that the step is done.
    fn is_confirmed(&self, step: &RecoveryStep) -> bool {
        let mut has_failed = false;
        for entry in self.step_entries(&step.id) {
            match entry.event {
                JournalEvent::Approved if !has_failed => return true,
                JournalEvent::Failed => has_failed = true,
                JournalEvent::Waits => has_failed = false,
                _ => {}
            }
        }
        false
    }

    /// The entries of a step. Those of the whole run have an empty id.
    pub(crate) fn step_entries<'a>(&'a self, step: &str) -> impl DoubleEndedIterator<Item = &'a JournalEntry> {
        self.0.iter().filter(move |entry| entry.step == step)
    }

    pub(crate) fn first_entry(&self, step: &str, events: &[JournalEvent]) -> Option<&JournalEntry> {
        self.step_entries(step).find(|entry| events.contains(&entry.event))
    }

    pub(crate) fn has_event(&self, step: &str, event: JournalEvent) -> bool {
        self.first_entry(step, &[event]).is_some()
    }

    /// The entry with which a step first completed.
    pub(crate) fn completion_entry(&self, step: &str) -> Option<&JournalEntry> {
        self.first_entry(step, &[JournalEvent::Done, JournalEvent::Found])
    }

    /// The last entry that tells the state of a step.
    pub(crate) fn latest_entry(&self, step: &str) -> Option<&JournalEntry> {
        self.step_entries(step).rfind(|entry| {
            !matches!(
                entry.event,
                JournalEvent::Noted | JournalEvent::Approved | JournalEvent::Skipped | JournalEvent::Fenced
            )
        })
    }

    /// The state of a step, in words.
    pub(crate) fn describe_state(&self, step: &RecoveryStep) -> String {
        match (self.latest_entry(&step.id).map(|entry| entry.event), &step.assignee) {
            (Some(JournalEvent::Done | JournalEvent::Found), _) if self.has_event(&step.id, JournalEvent::Skipped) => {
                "skipped"
            }
            (Some(JournalEvent::Done), _) => "done",
            (Some(JournalEvent::Found), _) if self.step_entries(&step.id).any(|entry| entry.text == NOT_NEEDED) => {
                NOT_NEEDED
            }
            (Some(JournalEvent::Found), _) => "found done",
            (Some(JournalEvent::Failed), _) => "failed",
            _ if step.approval && self.has_event(&step.id, JournalEvent::Approved) => "approved",
            (Some(JournalEvent::Waits), Some(who)) => return format!("waits for {who}"),
            (Some(_), _) => "runs",
            (None, _) => "open",
        }
        .to_owned()
    }

    pub(crate) fn is_drill(&self) -> bool {
        self.step_entries("")
            .any(|entry| entry.event == JournalEvent::Started && entry.text == "drill")
    }
}
