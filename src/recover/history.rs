//! Drills, restores and incidents over months, and when the next drills are due.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use serde::Serialize;
use serde_json::Value;

use super::report::{RecoveryReport, RunKind, escape_cell, format_optional_millis};
use crate::blueprint::names::METRIC_DRILL;
use crate::env::clock;
use crate::kubernetes::tree::array_or_empty;
use crate::procedure::drill;

const DAY: u64 = 86_400_000;

/// All times are milliseconds.
#[derive(Serialize)]
pub(crate) struct RecoveryHistory {
    pub events: Vec<HistoryEvent>,
    pub drills: Vec<Due>,
}

#[derive(Serialize)]
pub(crate) struct HistoryEvent {
    pub at: u64,
    pub kind: &'static str,
    pub what: String,
    pub took: Option<u64>,
    pub target: Option<u64>,
    pub lost: Option<u64>,
    /// The drill that it counts as.
    #[serde(skip)]
    drill: Option<String>,
}

#[derive(Serialize)]
pub(crate) struct Due {
    pub name: String,
    pub last: Option<u64>,
    pub due: Option<u64>,
    pub overdue: bool,
}

/// The drills in Prometheus' answer to a range query for their timestamps and durations.
fn parse_pushed_drills(answer: &Value) -> Vec<HistoryEvent> {
    let mut samples = BTreeMap::new();
    for series in array_or_empty(&answer["data"]["result"]) {
        let mut labels = series["metric"].as_object().cloned().unwrap_or_default();
        let slot = usize::from(labels.shift_remove("__name__").is_none_or(|name| name != METRIC_DRILL));
        let source = Value::Object(labels).to_string();
        let name = series["metric"]["drill"].as_str().unwrap_or_default();
        for sample in array_or_empty(&series["values"]) {
            let value = sample[1]
                .as_str()
                .and_then(|text| text.parse::<f64>().ok())
                .map(|seconds| (seconds * 1000.0) as u64);
            samples
                .entry((source.clone(), sample[0].as_f64().unwrap_or_default() as u64))
                .or_insert((name, [None; 2]))
                .1[slot] = value;
        }
    }
    let each: BTreeMap<_, _> = samples
        .into_values()
        .filter_map(|(name, [at, took])| Some(((at?, name), took)))
        .collect();
    let to_event = |((at, name), took): ((u64, &str), _)| {
        let kind = if name == "restore" { "restore" } else { "drill" };
        HistoryEvent {
            at,
            kind,
            what: name.to_owned(),
            took,
            target: None,
            lost: None,
            drill: Some(name.to_owned()),
        }
    };
    each.into_iter().map(to_event).collect()
}

/// The upper limit of a run's data loss over all databases. It is unknown if any database has no upper limit.
fn largest_loss(report: &RecoveryReport) -> Option<u64> {
    let limits: Option<Vec<u64>> = report.losses.iter().map(|loss| loss.at_most).collect();
    limits?.into_iter().max()
}

impl HistoryEvent {
    /// The event for a run, or `None` if its plan was never started.
    fn from_report(report: &RecoveryReport) -> Option<Self> {
        let started = report.started?;
        let took = report.duration();

        // A restore drill measures only the time to make the restored copy. That is only part of an outage, so the
        // history shows no target for it.
        let target = if report.kind == RunKind::RestoreDrill {
            None
        } else {
            report.rto.target
        };

        let drill = match report.kind {
            // A drill that did not get far enough to be measured must not postpone the next drill.
            RunKind::Drill | RunKind::RestoreDrill if took.is_none() => None,
            RunKind::Drill => Some(drill::NAME),
            RunKind::RestoreDrill => Some(drill::RESTORE),
            RunKind::Incident
            | RunKind::PlannedMove
            | RunKind::Restore
            | RunKind::Migration
            | RunKind::MigrationDrill
            | RunKind::Rollback => None,
        };

        Some(Self {
            at: started,
            kind: report.kind.name(),
            what: report.title.clone(),
            took,
            target,
            lost: largest_loss(report),
            drill: drill.map(str::to_owned),
        })
    }

    /// Whether a result from Prometheus counts as this event: it names the same drill, and is less than a day apart.
    fn is_same_drill(&self, pushed: &Self) -> bool {
        self.drill == pushed.drill && self.at.abs_diff(pushed.at) < DAY
    }
}

impl Due {
    /// When a drill is next due. `events` must be sorted, oldest first.
    ///
    /// A drill with an interval of 30 days that last ran at noon on 1 March is overdue after noon on 31 March.
    /// A drill without a recorded run has no due date, and is not overdue.
    fn new(name: &str, interval_days: u64, events: &[HistoryEvent], now: u64) -> Self {
        let last_run = events.iter().rfind(|event| event.drill.as_deref() == Some(name));
        let last = last_run.map(|event| event.at);
        let due = last.map(|last| last.saturating_add(interval_days * DAY));
        Self {
            name: name.to_owned(),
            last,
            due,
            overdue: due.is_some_and(|due| due < now),
        }
    }
}

impl RecoveryHistory {
    /// Merges the reported runs and the drill results from Prometheus into one timeline, and then derives when each
    /// drill is next due. `calendar` has the days between two drills of each name.
    pub(crate) fn new(
        reports: &[RecoveryReport],
        prometheus: &Value,
        calendar: &BTreeMap<String, u64>,
        now: u64,
    ) -> Self {
        let mut events: Vec<HistoryEvent> = reports.iter().filter_map(HistoryEvent::from_report).collect();

        // A drill that has a journal also pushes its result to Prometheus, and would otherwise be listed twice.
        let mut pushed_drills = parse_pushed_drills(prometheus);
        pushed_drills.retain(|pushed| !events.iter().any(|event| event.is_same_drill(pushed)));
        events.extend(pushed_drills);
        events.sort_by_key(|event| event.at);

        let drills = calendar
            .iter()
            .map(|(name, days)| Due::new(name, *days, &events, now))
            .collect();
        Self { events, drills }
    }

    pub(crate) fn to_markdown(&self) -> String {
        let day = |at: Option<u64>| at.map_or_else(|| "no record".to_owned(), |at| clock::format_date(at / DAY));
        let mut text = "# Drills, restores and incidents\n\n| day | kind | what | took | objective | maximum data \
                        loss |\n\
                        |---|---|---|---|---|---|\n"
            .to_owned();
        for HistoryEvent {
            at,
            kind,
            what,
            took,
            target,
            lost,
            ..
        } in &self.events
        {
            let times = [*took, *target, *lost].map(format_optional_millis).join(" | ");
            let _ = writeln!(
                text,
                "| {} | {kind} | {} | {times} |",
                day(Some(*at)),
                escape_cell(what)
            );
        }
        if !self.drills.is_empty() {
            text.push_str("\n| drill | last | due |\n|---|---|---|\n");
        }
        for drill in &self.drills {
            let overdue = if drill.overdue { " **overdue**" } else { "" };
            let _ = writeln!(
                text,
                "| {} | {} | {}{overdue} |",
                escape_cell(&drill.name),
                day(drill.last),
                day(drill.due)
            );
        }
        text
    }
}
