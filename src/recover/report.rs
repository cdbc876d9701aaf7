//! Compares the measured times of a recovery with its targets and estimates.

use std::fmt::Write as _;

use serde::Serialize;

use super::answers;
use super::journal::{JournalEntry, JournalEvent, NOT_NEEDED, RecoveryJournal};
use super::loss::{DatabaseLoss, database_losses, last_commit, position_entries};
use super::migrated::{MigrationFacts, clients_stopped_at};
use super::observed::{Observations, Sighting};
use super::restored::RestoreFacts;
use super::rolled_back::RollbackFacts;
use crate::assess::constants::{RESTORE, STEP};
use crate::blueprint::units::Duration;
use crate::env::clock;
use crate::procedure::Procedure;
use crate::procedure::step::{Mark, RecoveryStep};
use crate::procedure::step_id::{StepId, StepKind};
use crate::render::quote;

/// The report of one run. All times are milliseconds; `None` is unknown or not reached.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RecoveryReport {
    pub title: String,
    /// `incident`, `drill`, `planned move`, `restore`, `restore drill`, `migration`, `migration drill` or `rollback`.
    pub kind: RunKind,
    pub started: Option<u64>,
    pub finished: bool,
    /// Why the run was closed before its end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub closed: Option<String>,
    /// The event from which the times are counted.
    pub from: Option<&'static str>,
    pub first_write: MilestoneTimes,
    pub rto: MilestoneTimes,
    pub redundancy: MilestoneTimes,
    pub rpo_target: Option<u64>,
    pub losses: Vec<DatabaseLoss>,
    pub signs_of_life: Vec<Sighting>,
    pub steps: Vec<StepTiming>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restore: Option<RestoreFacts>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub migration: Option<MigrationFacts>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rollback: Option<RollbackFacts>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct MilestoneTimes {
    pub target: Option<u64>,
    pub expected: Option<u64>,
    pub achieved: Option<u64>,
    /// Whether the outage may be longer: its start is unknown, a drill left out alerting and deciding, or people
    /// vouched for its end.
    pub at_least: bool,
    /// The part in which no step of the machine ran.
    pub people: Option<u64>,
    pub witnesses: Option<u64>,
}

#[derive(Serialize)]
pub(crate) struct StepTiming {
    pub id: String,
    pub state: String,
    pub people: Option<String>,
    pub expected: Option<u64>,
    pub measured: Option<u64>,
    /// Whether it took more than twice its expectation.
    pub slow: bool,
    #[serde(rename = "said")]
    pub messages: Vec<String>,
}

/// Milliseconds, rounded up to seconds.
pub(crate) fn format_millis(millis: u64) -> String {
    Duration::from_secs(millis.div_ceil(1000)).human()
}

/// A cell of a table.
pub(crate) fn escape_cell(text: &str) -> String {
    let mut bytes = Vec::new();
    let _ = quote::markdown(text, &mut bytes);
    String::from_utf8_lossy(&bytes).into_owned()
}

pub(crate) fn format_optional_millis(millis: Option<u64>) -> String {
    millis.map_or_else(|| "unknown".to_owned(), format_millis)
}

/// The occasion of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunKind {
    Drill,
    Incident,
    PlannedMove,
    Restore,
    /// A restore that has not gone beyond its copy.
    RestoreDrill,
    Migration,
    /// A migration that ends after its rehearsal.
    MigrationDrill,
    /// The return of a migration's clients to its source.
    Rollback,
}

impl RunKind {
    /// Classifies a run by its plan and its journal. `restore` is set if the plan is a restore.
    fn classify(procedure: &Procedure, journal: &RecoveryJournal, restore: Option<&RestoreFacts>) -> Self {
        if let Some(facts) = restore {
            // A restore that has made its restored copy counts as a drill until the replacement of the database is
            // approved, even if it was not started as a drill.
            let is_replacement_approved =
                journal.has_event(&StepId::from(StepKind::DecideReplace), JournalEvent::Approved);
            let has_only_copied = facts.copied && !is_replacement_approved;
            if journal.is_drill() || has_only_copied {
                Self::RestoreDrill
            } else {
                Self::Restore
            }
        } else if procedure.migration.is_some() {
            if journal.is_drill() {
                Self::MigrationDrill
            } else {
                Self::Migration
            }
        } else if procedure.intent.rollback.is_some() {
            Self::Rollback
        } else if journal.is_drill() {
            Self::Drill
        } else if procedure.intent.lost.is_some() {
            Self::Incident
        } else {
            Self::PlannedMove
        }
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Drill => "drill",
            Self::Incident => "incident",
            Self::PlannedMove => "planned move",
            Self::Restore => "restore",
            Self::RestoreDrill => "restore drill",
            Self::Migration => "migration",
            Self::MigrationDrill => "migration drill",
            Self::Rollback => "rollback",
        }
    }
}

impl Serialize for RunKind {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

/// The event from which an outage is measured.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum OutageStart {
    LastScrape,
    LastCommit,
    PrimaryStopped,
    RunStarted,
    ClientsStopped,
}

impl OutageStart {
    pub(crate) const fn description(self) -> &'static str {
        match self {
            Self::LastScrape => "the global Prometheus last saw the old primary",
            Self::LastCommit => "the last commit that reached the standby",
            Self::PrimaryStopped => "the old primary was stopped",
            Self::RunStarted => "the run started (the outage began earlier)",
            Self::ClientsStopped => "the clients began to stop",
        }
    }
}

/// The start time of the outage, and the evidence for it.
pub(crate) fn outage_began(procedure: &Procedure, journal: &RecoveryJournal) -> Option<(u64, OutageStart)> {
    let stopped = || {
        let stops = procedure.steps.iter().filter(|step| step.mark == Some(Mark::Stops));
        stops
            .filter_map(|step| journal.first_entry(&step.id, &[JournalEvent::Acts]))
            .map(|entry| (entry.at, OutageStart::PrimaryStopped))
            .min()
    };
    if procedure.migration.is_some() {
        return Some((clients_stopped_at(procedure, journal)?, OutageStart::ClientsStopped));
    }
    if procedure.intent.rollback.is_some() {
        return stopped().map(|(at, _)| (at, OutageStart::ClientsStopped));
    }
    if procedure.intent.restore.is_some() {
        let started = journal
            .first_entry("", &[JournalEvent::Started])
            .filter(|_| !journal.is_drill())?;
        return Some((started.at, OutageStart::RunStarted));
    }
    if procedure.intent.lost.is_none() || journal.is_drill() && stopped().is_some() {
        return stopped();
    }
    let started = journal.first_entry("", &[JournalEvent::Started])?.at;
    let seen = position_entries(journal).filter_map(|entry| answers::parse_instant_value(entry.values.get("seen")?));
    let seen = seen.map(|seconds| ((seconds * 1000.0) as u64, OutageStart::LastScrape));
    let committed = position_entries(journal)
        .filter_map(last_commit)
        .map(|at| (at, OutageStart::LastCommit));
    let alive = seen.chain(committed).max().filter(|(at, _)| *at <= started);
    Some(alive.unwrap_or((started, OutageStart::RunStarted)))
}

/// The periods in which the machine worked on a step, or people had it.
fn active_periods(step: &RecoveryStep, journal: &RecoveryJournal) -> Vec<(u64, u64)> {
    let mut all = Vec::new();
    let mut open = None;
    for entry in journal.step_entries(&step.id) {
        match entry.event {
            JournalEvent::Began => open = open.or(Some(entry.at)),
            JournalEvent::Waits if step.is_manual() => open = open.or(Some(entry.at)),
            JournalEvent::Approved if step.approval => all.extend(open.take().map(|from| (from, entry.at))),
            JournalEvent::Failed | JournalEvent::Done | JournalEvent::Found => {
                all.extend(open.take().map(|from| (from, entry.at)))
            }
            _ => {}
        }
        if matches!(entry.event, JournalEvent::Done | JournalEvent::Found) {
            break;
        }
    }
    all
}

/// The time from the start of an outage to one of its milestones, in milliseconds since 1970.
#[derive(Clone, Copy)]
struct MeasuredPeriod {
    from: u64,
    to: u64,
}

impl MeasuredPeriod {
    fn length(self) -> u64 {
        self.to.saturating_sub(self.from)
    }

    /// How long the steps were active within this period. In a period from 10 s to 60 s, a step that was active from
    /// 50 s to 80 s counts with 10 s.
    fn active_time<'a>(self, steps: impl Iterator<Item = &'a RecoveryStep>, journal: &RecoveryJournal) -> u64 {
        steps
            .flat_map(|step| active_periods(step, journal))
            .map(|(began, ended)| ended.min(self.to).saturating_sub(began.max(self.from)))
            .sum()
    }
}

/// Whether the step opens a database to its clients, and somebody has overruled its check.
fn is_overruled_opening(step: &RecoveryStep, journal: &RecoveryJournal) -> bool {
    let opens_database = matches!(
        step.id.kind(),
        Some(StepKind::RestoreOpen | StepKind::MigrateOpen | StepKind::RollbackOpen)
    );
    opens_database && journal.has_event(&step.id, JournalEvent::Approved)
}

/// The time at which the last step of a milestone completed, or `None` if the run has not reached the milestone.
fn milestone_reached_at(marked_steps: &[&RecoveryStep], journal: &RecoveryJournal) -> Option<u64> {
    // A run goes on past a service that is down if somebody overrules its check. That is not the end of the outage.
    if marked_steps.iter().any(|step| is_overruled_opening(step, journal)) {
        return None;
    }

    let last_step = marked_steps.last()?;
    journal.completion_entry(&last_step.id).map(|entry| entry.at)
}

/// Measures the time from the start of the outage to the last step that has one of the `marks`. `target` is the
/// objective for that time, in seconds.
fn milestone_times(
    procedure: &Procedure,
    journal: &RecoveryJournal,
    marks: &[Mark],
    target: Option<u64>,
) -> MilestoneTimes {
    let is_drill = journal.is_drill();
    let marked_steps: Vec<&RecoveryStep> = procedure
        .steps_of(is_drill)
        .filter(|step| step.mark.is_some_and(|mark| marks.contains(&mark)))
        .collect();
    let outage_start = outage_began(procedure, journal);
    let period = outage_start
        .zip(milestone_reached_at(&marked_steps, journal))
        .map(|((from, _), to)| MeasuredPeriod { from, to });

    // The measured time is only a lower bound in three cases. A drill of a lost region has no detection time and no
    // decision time. An approval replaces the evidence that a step worked. And if the journal has no last sign of life,
    // the outage began at an unknown time before the run.
    let omits_detection = is_drill && procedure.intent.lost.is_some();
    let rests_on_approval = marked_steps
        .iter()
        .any(|step| journal.has_event(&step.id, JournalEvent::Approved));
    let began_before_run = outage_start.is_some_and(|(_, start)| start == OutageStart::RunStarted);

    // People also take time between the steps and before the run, so the sum of the manual steps would be too low.
    let automated_steps = procedure.steps_of(is_drill).filter(|step| !step.is_manual());
    let automated_time = period.map(|period| period.active_time(automated_steps, journal));
    let achieved = period.map(MeasuredPeriod::length);
    let people = achieved
        .zip(automated_time)
        .map(|(total, automated)| total.saturating_sub(automated));

    let witness_steps = procedure
        .steps_of(is_drill)
        .filter(|step| step.mark == Some(Mark::Witnesses));
    let expected_seconds = procedure.expected_time(marks, is_drill).and_then(|sum| sum.seconds);

    MilestoneTimes {
        target: target.map(|seconds| seconds * 1000),
        expected: expected_seconds.map(|seconds| seconds * 1000),
        achieved,
        at_least: omits_detection || rests_on_approval || began_before_run,
        people,
        witnesses: period.map(|period| period.active_time(witness_steps, journal)),
    }
}

/// The milliseconds for which a step was active, or `None` if it has not completed or was not needed.
///
/// The pause before a retry does not count. A step that fails after 20 s, is retried 5 min later and then completes
/// in 10 s has taken 30 s.
fn measured_time(step: &RecoveryStep, journal: &RecoveryJournal) -> Option<u64> {
    let completion = journal.completion_entry(&step.id)?;
    if completion.text == NOT_NEEDED {
        return None;
    }

    let periods = active_periods(step, journal);
    Some(periods.iter().map(|(began, ended)| ended - began).sum())
}

/// What a journal entry adds to the notes of its step, if anything.
fn step_message(entry: &JournalEntry) -> Option<String> {
    match entry.event {
        JournalEvent::Approved | JournalEvent::Skipped => Some(format!("{}: {}", entry.who, entry.text)),
        JournalEvent::Failed | JournalEvent::Fenced | JournalEvent::Noted => {
            entry.text.lines().next().map(str::to_owned)
        }
        _ => None,
    }
}

impl StepTiming {
    /// Compares a step's measured time with its estimate. With an estimate of 30 s, a step is slow if it took more
    /// than 60 s. A step whose estimate is zero or unknown is never slow.
    fn new(step: &RecoveryStep, journal: &RecoveryJournal, migration: Option<&MigrationFacts>) -> Self {
        let measured = measured_time(step, journal);
        let predicted = migration.and_then(|facts| facts.predicted_time(step.id.kind()));
        let expected = predicted.or_else(|| step.expected.seconds.map(|seconds| seconds * 1000));
        let slow = measured
            .zip(expected)
            .is_some_and(|(measured, expected)| expected > 0 && measured > 2 * expected);

        let mut messages: Vec<String> = journal.step_entries(&step.id).filter_map(step_message).collect();
        messages.dedup();

        Self {
            id: step.id.to_string(),
            state: journal.describe_state(step),
            people: step.assignee.clone(),
            expected,
            measured,
            slow,
            messages,
        }
    }
}

/// Sentences as a Markdown list.
fn list_sentences(lines: &[String]) -> String {
    let mut text = String::new();
    for line in lines {
        let _ = write!(text, "\n- {}", escape_cell(line));
    }
    text + "\n"
}

impl RecoveryReport {
    /// Measures a run from its journal, whether or not the run has finished.
    ///
    /// All three milestones count from the start of the outage. The RTO ends with the last step that restores either
    /// writes or service, because a writable database does not end the outage while clients are not yet served.
    pub(crate) fn new(procedure: &Procedure, journal: &RecoveryJournal) -> Self {
        let restore = procedure
            .intent
            .restore
            .as_ref()
            .map(|target| RestoreFacts::new(target, journal));
        let rto = milestone_times(procedure, journal, &[Mark::Writes, Mark::Serves], procedure.rto);
        let migration = MigrationFacts::new(procedure, journal, rto.achieved);
        let kind = RunKind::classify(procedure, journal, restore.as_ref());
        let steps = procedure.steps_of(journal.is_drill());

        Self {
            title: format!("{}: {}", procedure.system, procedure.title()),
            kind,
            restore,
            rollback: RollbackFacts::new(procedure, journal, rto.achieved),
            started: journal.first_entry("", &[JournalEvent::Started]).map(|entry| entry.at),
            finished: journal.has_event("", JournalEvent::Finished),
            closed: journal.closing_reason().map(str::to_owned),
            from: outage_began(procedure, journal).map(|(_, start)| start.description()),
            first_write: milestone_times(procedure, journal, &[Mark::Writes], None),
            rto,
            redundancy: milestone_times(procedure, journal, &[Mark::Redundant], None),
            rpo_target: procedure.rpo.map(|seconds| seconds * 1000),
            losses: database_losses(procedure, journal),
            signs_of_life: Observations::from_journal(journal).sightings,
            steps: steps
                .map(|step| StepTiming::new(step, journal, migration.as_ref()))
                .collect(),
            migration,
        }
    }

    /// The outage, or the time that a successful drill of a restore or a migration needed for its copy.
    pub(crate) fn duration(&self) -> Option<u64> {
        if self.kind == RunKind::MigrationDrill {
            return self.migration.as_ref()?.rehearsed_time();
        }
        let Some(facts) = self.restore.as_ref().filter(|_| self.kind == RunKind::RestoreDrill) else {
            return self.rto.achieved;
        };
        let of_kind = |kind| {
            self.steps
                .iter()
                .filter(move |step| StepKind::from_id(&step.id) == Some(kind))
        };
        let is_proved = facts.copied && (facts.checked || of_kind(StepKind::RestoreCheck).next().is_none());
        let copying = of_kind(StepKind::RestoreCopy).chain(of_kind(StepKind::DrillCopy));
        is_proved.then(|| copying.filter_map(|step| step.measured).sum())
    }

    /// The report as Markdown: the state of the run, its milestones, the data loss or the facts of the restore, the
    /// steps, and finally the measured times in a form that can be copied into the blueprint.
    pub(crate) fn to_markdown(&self) -> String {
        let mut text = format!("# {}\n\n", escape_cell(&self.title));
        let Some(started) = self.started else {
            if self.migration.is_some() {
                return text + "This plan has not been run, or its last attempt was aborted.\n";
            }
            return text + "This plan has not been run.\n";
        };
        let state = match &self.closed {
            Some(reason) => format!("closed, because {}", escape_cell(reason)),
            None if self.finished => "finished".to_owned(),
            None => "not finished".to_owned(),
        };
        let _ = writeln!(
            text,
            "This {} started at {}Z and is {state}.",
            self.kind.name(),
            clock::format_timestamp(started)
        );

        // A migration has no objectives, and no later plan could use its times.
        if let Some(facts) = &self.migration {
            text.push_str(&list_sentences(&facts.summary()));
            if !facts.rollback_sql.is_empty() {
                let _ = writeln!(text, "\n```sql\n{}\n```", facts.rollback_sql.join("\n"));
            }
            return text + &self.describe_steps();
        }
        if let Some(facts) = &self.rollback {
            return text + &list_sentences(&facts.summary()) + &self.describe_steps();
        }

        // A restore drill does not replace the database, so it has no milestones to compare with the RTO.
        if self.kind != RunKind::RestoreDrill {
            text.push_str(&self.describe_milestones());
        }
        match &self.restore {
            Some(facts) => text.push_str(&list_sentences(&facts.summary())),
            // The RPO rows continue the table of milestones, so nothing may be written between the two.
            None => text.push_str(&self.describe_losses()),
        }

        text.push_str(&self.describe_steps());
        text.push_str(&self.describe_slow_steps());
        text + &self.measured_overrides()
    }

    /// The table of steps, with their expected and measured times.
    fn describe_steps(&self) -> String {
        let mut text = "\n| step | who | state | expected | measured | notes |\n|---|---|---|---|---|---|\n".to_owned();
        for step in &self.steps {
            let who = step.people.as_deref().unwrap_or("hagen");
            let measured = step.measured.map(format_millis).unwrap_or_default();
            let cells = [
                &step.id,
                who,
                &step.state,
                &format_optional_millis(step.expected),
                &measured,
                &step.messages.join("; "),
            ];
            let _ = writeln!(text, "| {} |", cells.map(escape_cell).join(" | "));
        }
        text
    }

    /// A sentence that names the slow steps. It is empty if there are none.
    fn describe_slow_steps(&self) -> String {
        let slow: Vec<&str> = self
            .steps
            .iter()
            .filter(|step| step.slow)
            .map(|step| step.id.as_str())
            .collect();
        if slow.is_empty() {
            return String::new();
        }
        format!(
            "\nThese steps took more than twice the expected time: {}.\n",
            slow.join(", ")
        )
    }

    fn describe_milestones(&self) -> String {
        let mut text = String::new();
        let _ = writeln!(
            text,
            "Times count from: {}.\n",
            self.from.unwrap_or("no outage has begun")
        );
        text.push_str(
            "| | objective | expected | achieved | spent on manual steps and alerting | spent confirming the loss \
             |\n|---|---|---|---|---|---|\n",
        );
        let dash = |millis: Option<u64>| millis.map_or_else(|| "-".to_owned(), format_millis);
        for (name, figure) in [
            ("first write", &self.first_write),
            ("RTO", &self.rto),
            ("redundancy restored", &self.redundancy),
        ] {
            let MilestoneTimes {
                target,
                expected,
                achieved,
                at_least,
                people,
                witnesses,
            } = *figure;
            if name != "RTO" && achieved.is_none() {
                continue;
            }
            let missed = if target.is_some() && achieved > target {
                " **missed**"
            } else {
                ""
            };
            let doubt = if at_least && achieved.is_some() { " or more" } else { "" };
            let cells = [
                dash(target),
                format_optional_millis(expected),
                dash(achieved) + doubt + missed,
                dash(people),
                dash(witnesses),
            ];
            let _ = writeln!(text, "| {name} | {} |", cells.join(" | "));
        }
        text
    }

    /// The last rows of the table of targets, and what qualifies them.
    fn describe_losses(&self) -> String {
        let mut text = String::new();
        let target = self.rpo_target.map_or_else(|| "-".to_owned(), format_millis);
        for loss in &self.losses {
            let time = match (loss.at_most, loss.at_most_if_down) {
                (Some(time), _) => format!("at most {}", format_millis(time)),
                (None, Some(time)) => format!("unknown; if the region was down, up to {}", format_millis(time)),
                (None, None) => "unknown".to_owned(),
            };
            let misses = self.rpo_target.is_some() && loss.at_most.or(loss.at_most_if_down) > self.rpo_target;
            let warning = if misses { ", which **may miss** the RPO" } else { "" };
            let bytes = match (loss.bytes_at_least, self.kind) {
                (Some(bytes), _) => format!("{bytes} bytes of WAL are known to be lost"),
                (None, RunKind::PlannedMove) => "hagen did not compare the positions".to_owned(),
                (None, _) => "the lost bytes are unknown, because hagen has no answer from \
                              operations.recovery.prometheus"
                    .to_owned(),
            };
            let step = escape_cell(&loss.step);
            let _ = writeln!(
                text,
                "| RPO ({step}) | {target} | - | {time}{warning}; {bytes} | - | - |"
            );
        }
        if self.losses.is_empty() {
            let _ = writeln!(
                text,
                "| RPO | {target} | - | not measured: hagen read no standby's position | - | - |"
            );
        }
        if self.kind != RunKind::PlannedMove && self.losses.iter().any(|loss| loss.at_most.is_none()) {
            text.push_str(
                "\nhagen cannot give an upper limit for the loss, because it does not know when the old primary \
                 stopped. In a network partition, the old primary keeps accepting writes. Check its volumes to find \
                 out.\n",
            );
        }
        if self.kind == RunKind::Incident && !self.signs_of_life.is_empty() {
            text.push_str("\n| sign of life at | wanted | seen |\n|---|---|---|\n");
            for Sighting { sign, at, detail } in &self.signs_of_life {
                let at = clock::format_timestamp(*at);
                let wanted = escape_cell(&sign.absence());
                let _ = writeln!(text, "| {at}Z | {wanted} | {} |", escape_cell(detail));
            }
        }
        text
    }

    /// The key and the value of the constant `restore`. The replacement of a database repeats the work of its restored
    /// copy, so this gives `hagen assess` the time of a step that a drill does not run.
    fn measured_restore(&self) -> Option<(String, u64)> {
        let facts = self.restore.as_ref().filter(|facts| facts.copied)?;
        let is_copy = |step: &&StepTiming| StepKind::from_id(&step.id) == Some(StepKind::RestoreCopy);
        let measured = self.steps.iter().find(is_copy)?.measured?;
        Some((format!("{}/{}", RESTORE.name, facts.store), measured))
    }

    /// No outage includes the cleanup of a restore. And a restore usually finds the operators and Secrets in place, so
    /// its 0 s for those steps would shorten the estimate for a rebuilt region.
    fn predicts_outage(&self, step: &StepTiming) -> bool {
        let is_incidental = matches!(
            StepKind::from_id(&step.id),
            Some(StepKind::RestoreEnd | StepKind::NewOperators | StepKind::NewSecrets | StepKind::NewBase)
        );
        self.restore.is_none() || !is_incidental
    }

    /// The measured steps as `assessment.constants`.
    fn measured_overrides(&self) -> String {
        let date = clock::format_date(self.started.unwrap_or_default() / 86_400_000);
        let kind = self.kind.name();
        let restore = self.measured_restore();
        let caution = if restore.is_some() {
            " A restore takes longer as the data grows, and longest just before the next full backup."
        } else {
            ""
        };

        let steps = self
            .steps
            .iter()
            .filter(|step| self.predicts_outage(step))
            .filter_map(|step| Some((format!("{STEP}{}", step.id), step.measured?)));
        let mut lines = String::new();
        for (key, millis) in restore.into_iter().chain(steps) {
            let worst = Duration::from_secs(millis.div_ceil(1000));
            let _ = writeln!(
                lines,
                "    {key}: {{worst: {worst}, basis: measured, date: {date}, source: {kind}}}"
            );
        }
        if lines.is_empty() {
            return lines;
        }
        format!(
            "\nIf you expect these times again, copy them into the blueprint. `hagen assess` and the next plan use \
             them.{caution}\n\n```yaml\nassessment:\n  constants:\n{lines}```\n"
        )
    }
}
