//! The progress of a recovery, according to its journal.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use serde::Serialize;

use super::changes::ReversibleChanges;
use super::journal::{JournalEntry, JournalEvent, RecoveryJournal};
use super::report::{format_millis, outage_began};
use crate::plan::address::shell_word;
use crate::procedure::Procedure;
use crate::procedure::step::RecoveryStep;
use crate::write::digest;

/// What the cluster knows about a recovery.
pub(crate) struct SharedProgress {
    /// The entries of the journal, with those that other people have added.
    pub entries: BTreeSet<JournalEntry>,
    pub runner: Option<String>,
    /// Why a run would refuse the plan as overtaken.
    pub refusal: Option<String>,
}

/// The state of a recovery.
#[derive(Serialize)]
pub(crate) struct RecoveryStatus<'a> {
    pub headline: String,
    /// The running step, or the one at which the run stopped.
    pub now: Option<&'a str>,
    /// The current runner and its last reported progress.
    pub runner: Option<String>,
    pub finished: bool,
    /// Whether something else has changed the plan's databases, so that the plan cannot continue.
    pub overtaken: bool,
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
    /// In a migration, `abort` runs the commands instead.
    #[serde(skip)]
    is_migration: bool,
}

#[derive(Serialize)]
pub(crate) struct ChangedStep<'a> {
    pub id: &'a str,
    pub title: &'a str,
}

impl<'a> ChangeStatus<'a> {
    fn new(procedure: &Procedure, changes: &ReversibleChanges<'a>, directory: &str) -> Option<Self> {
        let steps = changes.steps.iter().map(|step| ChangedStep {
            id: &step.id,
            title: &step.title,
        });
        let abort = format!("hagen recover abort {}", shell_word(directory));
        (!changes.steps.is_empty()).then(|| Self {
            steps: steps.collect(),
            aborted: changes.was_aborted,
            abort,
            is_migration: procedure.migration.is_some(),
        })
    }

    fn to_text(&self) -> String {
        let mut text = if self.aborted {
            "\nThese steps have changed the system. hagen has not checked whether you have undone them:\n".to_owned()
        } else if self.is_migration {
            "\nThese steps have begun. Their changes stay until you finish the migration or undo them:\n".to_owned()
        } else {
            "\nThese steps have changed the system. Their changes stay until you finish the recovery or undo them:\n"
                .to_owned()
        };
        for step in &self.steps {
            let _ = writeln!(text, " {}  {}", step.id, step.title);
        }
        let purpose = if self.is_migration {
            "undo them"
        } else {
            "print the commands that undo them"
        };
        let _ = writeln!(text, "To {purpose}, run: {}", self.abort);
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

impl<'a> StepStatus<'a> {
    fn new(step: &'a RecoveryStep, journal: &'a RecoveryJournal, directory: &str) -> Self {
        let latest = journal.latest_entry(&step.id);
        let approve = latest
            .filter(|entry| awaits_approval(step, entry, journal))
            .map(|entry| approve_command(directory, step, &entry.checks));
        Self {
            id: &step.id,
            title: &step.title,
            state: journal.describe_state(step),
            seen: latest.map(|entry| entry.text.as_str()).unwrap_or_default(),
            approve,
            step,
            is_done: latest.is_some_and(is_completion),
        }
    }
}

fn is_completion(entry: &JournalEntry) -> bool {
    matches!(entry.event, JournalEvent::Done | JournalEvent::Found)
}

/// Whether the on-call engineer has something to approve, according to the step's latest entry: either failed checks
/// to overrule, or the step itself.
fn awaits_approval(step: &RecoveryStep, latest: &JournalEntry, journal: &RecoveryJournal) -> bool {
    let has_checks_to_overrule = !latest.checks.is_empty();
    if has_checks_to_overrule {
        return true;
    }
    // `recover approve` refuses a failed step that has no check to overrule, so the command is not offered for it.
    if latest.event == JournalEvent::Failed {
        return false;
    }

    let is_approved = journal.has_event(&step.id, JournalEvent::Approved);
    step.approval && !is_approved && !is_completion(latest)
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

/// The step that the recovery is working on or waiting for, or `None` if all steps are done.
///
/// A run continues past a non-blocking step, so the first unfinished step is not always where the run is. The first
/// unfinished blocking step takes precedence, unless it still waits for a step in its `needs`.
fn find_current_step<'a>(rows: &[StepStatus<'a>], journal: &RecoveryJournal) -> Option<&'a RecoveryStep> {
    let unfinished = || rows.iter().filter(|row| !row.is_done).map(|row| row.step);
    if let Some(blocking) = unfinished().find(|step| step.blocks)
        && blocking.needs.iter().all(|id| journal.completion_entry(id).is_some())
    {
        return Some(blocking);
    }
    unfinished().next()
}

/// The headline while an attempt is under way: the phase and, once an outage has begun, the time since then.
fn describe_progress(procedure: &Procedure, journal: &RecoveryJournal, current: &RecoveryStep, now: u64) -> String {
    let phase = current.phase.name();
    let Some((began, start)) = outage_began(procedure, journal) else {
        return format!("phase {phase}");
    };

    let elapsed = format_millis(now.saturating_sub(began));
    let mut headline = format!("phase {phase}, {elapsed} since {}", start.description());
    if let Some(rto) = procedure.rto {
        let _ = write!(headline, " (RTO {})", format_millis(rto * 1000));
    }
    headline
}

impl<'a> RecoveryStatus<'a> {
    /// Derives the state of each step from the journal, then the current step, and from that step the headline.
    /// `directory` is the plan's directory, for the suggested commands. `now` is in milliseconds since 1970.
    pub(crate) fn new(
        procedure: &'a Procedure,
        journal: &'a RecoveryJournal,
        changes: &ReversibleChanges<'a>,
        directory: &str,
        now: u64,
    ) -> Self {
        let steps: Vec<StepStatus<'_>> = procedure
            .steps_of(journal.is_drill())
            .map(|step| StepStatus::new(step, journal, directory))
            .collect();
        let current = find_current_step(&steps, journal);

        // A plan that has not been started has a current step too, so the start is checked first.
        let has_started = journal.has_event("", JournalEvent::Started);
        let mut headline = if !has_started {
            describe_no_attempt(changes, directory)
        } else if let Some(step) = current {
            describe_progress(procedure, journal, step, now)
        } else {
            "all steps are done".to_owned()
        };
        if journal.is_drill() {
            headline = format!("DRILL, {headline}");
        }

        Self {
            headline,
            now: current.map(|step| step.id.as_str()),
            runner: None,
            finished: current.is_none(),
            overtaken: false,
            steps,
            changes: ChangeStatus::new(procedure, changes, directory),
        }
    }

    /// Replaces all advice, which would lead to the steps or the undo commands of a plan that must not run.
    pub(crate) fn mark_overtaken(&mut self, headline: String) {
        self.headline = headline;
        self.overtaken = true;
        self.now = None;
        self.changes = None;
        for step in &mut self.steps {
            step.approve = None;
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
