//! The progress of a recovery, according to its journal.

use std::fmt::Write as _;

use serde::Serialize;

use super::changes::ReversibleChanges;
use super::journal::{JournalEvent, RecoveryJournal};
use super::report::{format_millis, outage_began};
use crate::plan::address::shell_word;
use crate::procedure::Procedure;
use crate::procedure::step::RecoveryStep;
use crate::write::digest;

/// The state of a recovery.
#[derive(Serialize)]
pub(crate) struct RecoveryStatus<'a> {
    pub headline: String,
    /// The running step, or the one at which the run stopped.
    pub now: Option<&'a str>,
    /// The current runner and its last reported progress.
    pub runner: Option<String>,
    pub finished: bool,
    pub steps: Vec<StepStatus<'a>>,
    /// What this attempt or an earlier one has changed, as long as `abort` can undo it.
    pub changes: Option<ChangeStatus<'a>>,
}

#[derive(Serialize)]
pub(crate) struct ChangeStatus<'a> {
    pub steps: Vec<ChangedStep<'a>>,
    /// Whether `abort` has printed the commands that undo them.
    pub aborted: bool,
    /// The command that prints those commands.
    pub abort: String,
}

#[derive(Serialize)]
pub(crate) struct ChangedStep<'a> {
    pub id: &'a str,
    pub title: &'a str,
}

impl<'a> ChangeStatus<'a> {
    fn new(changes: &ReversibleChanges<'a>, directory: &str) -> Option<Self> {
        let steps = changes.steps.iter().map(|step| ChangedStep {
            id: &step.id,
            title: &step.title,
        });
        let abort = format!("hagen recover abort {}", shell_word(directory));
        (!changes.steps.is_empty()).then(|| Self {
            steps: steps.collect(),
            aborted: changes.was_aborted,
            abort,
        })
    }

    fn to_text(&self) -> String {
        let mut text = if self.aborted {
            "\nThese steps have changed the system. hagen has not checked whether you have undone them:\n".to_owned()
        } else {
            "\nThese steps have changed the system. Their changes stay until you finish the recovery or undo them:\n"
                .to_owned()
        };
        for step in &self.steps {
            let _ = writeln!(text, " {}  {}", step.id, step.title);
        }
        let _ = writeln!(text, "To print the commands that undo them, run: {}", self.abort);
        text
    }
}

#[derive(Serialize)]
pub(crate) struct StepStatus<'a> {
    pub id: &'a str,
    pub title: &'a str,
    pub state: String,
    pub seen: &'a str,
    /// The command that lets it go on.
    pub approve: Option<String>,
    #[serde(skip)]
    step: &'a RecoveryStep,
    #[serde(skip)]
    is_done: bool,
}

/// Identifies the checks that an approval would overrule.
pub(crate) fn evidence_id(checks: &[String]) -> String {
    digest(checks.join("\n").as_bytes())[..6].to_owned()
}

/// The command that approves a step. It is refused once other checks fail than these.
pub(crate) fn approve_command(directory: &str, step: &RecoveryStep, checks: &[String]) -> String {
    let evidence = if checks.is_empty() && step.confirm.is_none() {
        String::new()
    } else {
        format!(" --evidence {}", evidence_id(checks))
    };
    format!(
        "hagen recover approve {} {} --because \"REASON\"{evidence}",
        shell_word(directory),
        step.id
    )
}

/// The headline while no attempt is under way.
fn describe_no_attempt(changes: &ReversibleChanges<'_>, directory: &str) -> String {
    let run = format!("hagen recover run {}", shell_word(directory));
    if changes.steps.is_empty() {
        format!("not started; to start, run: {run}")
    } else if changes.was_aborted {
        format!("the last attempt was aborted; to start over, run: {run}")
    } else {
        format!("an earlier attempt has left changes in place; to start over, run: {run}")
    }
}

impl<'a> RecoveryStatus<'a> {
    pub(crate) fn new(
        procedure: &'a Procedure,
        journal: &'a RecoveryJournal,
        changes: &ReversibleChanges<'a>,
        directory: &str,
        now: u64,
    ) -> Self {
        let row = |step: &'a RecoveryStep| {
            let latest = journal.latest_entry(&step.id);
            let is_done = latest.is_some_and(|entry| matches!(entry.event, JournalEvent::Done | JournalEvent::Found));
            let is_open = !is_done && !journal.has_event(&step.id, JournalEvent::Approved);
            let asks = latest.filter(|entry| {
                !entry.checks.is_empty() || step.approval && is_open && entry.event != JournalEvent::Failed
            });
            let approve = asks.map(|entry| approve_command(directory, step, &entry.checks));
            let seen = latest.map_or("", |entry| &entry.text);
            StepStatus {
                id: &step.id,
                title: &step.title,
                state: journal.describe_state(step),
                seen,
                approve,
                step,
                is_done,
            }
        };
        let steps: Vec<StepStatus<'_>> = procedure.steps_of(journal.is_drill()).map(row).collect();
        let open = || steps.iter().filter(|row| !row.is_done);
        let is_free = |row: &&StepStatus<'_>| row.step.needs.iter().all(|id| journal.completion_entry(id).is_some());
        let current = open()
            .find(|row| row.step.blocks)
            .filter(is_free)
            .or_else(|| open().next());
        let target = procedure
            .rto
            .map(|rto| format!(" (target {})", format_millis(rto * 1000)))
            .unwrap_or_default();
        let headline = match (current, outage_began(procedure, journal)) {
            _ if !journal.has_event("", JournalEvent::Started) => describe_no_attempt(changes, directory),
            (None, _) => "all steps are done".to_owned(),
            (Some(row), None) => format!("phase {}", row.step.phase.name()),
            (Some(row), Some((began, start))) => {
                let what = start.description();
                format!(
                    "phase {}, {} since {what}{target}",
                    row.step.phase.name(),
                    format_millis(now.saturating_sub(began))
                )
            }
        };
        let headline = if journal.is_drill() {
            format!("DRILL, {headline}")
        } else {
            headline
        };
        let changes = ChangeStatus::new(changes, directory);
        Self {
            headline,
            now: current.map(|row| row.id),
            runner: None,
            finished: current.is_none(),
            steps,
            changes,
        }
    }

    /// For people: first what matters now, then every step.
    pub(crate) fn to_text(&self) -> String {
        let mut text = format!("{}\n", self.headline);
        let mut ahead = self.steps.iter().skip_while(|row| Some(row.id) != self.now);
        if let Some(row) = ahead.next() {
            let _ = writeln!(text, " NOW  {}  {} ({})", row.id, row.title, row.state);
            for line in row
                .seen
                .lines()
                .chain(row.approve.as_deref())
                .chain(self.runner.iter().flat_map(|text| text.lines()))
            {
                let _ = writeln!(text, "      {line}");
            }
        }
        if let Some(StepStatus { step, .. }) = ahead.find(|row| !row.is_done) {
            let undo = if step.irreversible { ", cannot be undone" } else { "" };
            let _ = writeln!(text, " next {}  {} ({}{undo})", step.id, step.title, step.expected);
        }
        text.extend(self.changes.as_ref().map(ChangeStatus::to_text));
        text.push('\n');
        let width = self.steps.iter().map(|row| row.id.len()).max().unwrap_or_default();
        for row in &self.steps {
            let _ = writeln!(text, " {:width$}  {:18} {}", row.id, row.state, row.title);
        }
        text
    }
}
