//! Finds the objects that report the runs of a schedule of the catalog.

use std::cmp::Reverse;

use serde_json::Value;

use super::{FIND_CAUSE, of_type};
use crate::import::objects::NamespaceObjects;
use crate::knowledge::catalog::rows::{BackupRow, BackupRuns};
use crate::knowledge::date::timestamp_seconds;
use crate::kubernetes::fields::RowFields;
use crate::kubernetes::tree::ObjectTree;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ListedRunState {
    Unfinished,
    Succeeded,
    Failed,
}

pub(super) struct ListedRun<'a> {
    pub object: &'a Value,
    /// In seconds since 1970.
    pub started: Option<u64>,
    pub state: ListedRunState,
    /// The PVC, if each has its own runs.
    pub claim: Option<&'a str>,
    /// Whether the log cannot be replayed on top of this run.
    has_log_gap: bool,
}

impl ListedRun<'_> {
    /// What to do if the log cannot be trusted after this run.
    pub(super) fn advice_for_broken_log(&self) -> Option<&'static str> {
        // Whatever stops the full backups, such as an expired key, may stop the upload of the log too.
        if self.state == ListedRunState::Failed {
            return Some(FIND_CAUSE);
        }
        self.has_log_gap
            .then_some("take a new full backup, because the log has a gap after this backup")
    }
}

/// The runs of a schedule, the newest first. A manual run to the same storage is as good as a scheduled run.
pub(super) fn find_runs<'a>(
    objects: &'a NamespaceObjects<'a>,
    row: &'static BackupRow,
    schedule: &RowFields<'a, Value>,
) -> Vec<ListedRun<'a>> {
    let Some(runs) = &row.runs else { return Vec::new() };
    let storage = row.storage.as_ref().and_then(|storage| schedule.text(&storage.name));

    let mut found: Vec<_> = of_type(objects, &runs.kind)
        .map(RowFields::new)
        .filter(|run| owner_name(runs, run) == Some(schedule.root.text("metadata.name")))
        .filter(|run| runs.storage.0.is_empty() || run.text(&runs.storage) == storage)
        .map(|run| read_run(runs, &run))
        .collect();
    found.sort_by_key(|run| Reverse(run.started));
    found
}

fn owner_name<'a>(runs: &BackupRuns, run: &RowFields<'a, Value>) -> Option<&'a str> {
    let metadata = &run.root["metadata"];
    match &runs.label {
        Some(label) => metadata["labels"][label].as_str(),
        None => run
            .text(&runs.owner)
            .or(metadata["ownerReferences"][0]["name"].as_str()),
    }
}

fn read_run<'a>(runs: &BackupRuns, run: &RowFields<'a, Value>) -> ListedRun<'a> {
    let state = match find_condition(run.root, runs.condition.as_deref(), "True") {
        Some(end) if runs.reason.as_ref().is_none_or(|reason| end["reason"] == *reason) => ListedRunState::Succeeded,
        Some(_) => ListedRunState::Failed,
        None if run.is_on(&runs.failed) => ListedRunState::Failed,
        None if run.is_on(&runs.succeeded) => ListedRunState::Succeeded,
        None => ListedRunState::Unfinished,
    };
    ListedRun {
        object: run.root,
        started: timestamp_seconds(run.root.text("metadata.creationTimestamp")),
        state,
        claim: run.text(&runs.claim),
        has_log_gap: find_condition(run.root, runs.log_condition.as_deref(), "False").is_some(),
    }
}

fn find_condition<'a>(run: &'a Value, name: Option<&str>, status: &str) -> Option<&'a Value> {
    let name = name?;
    let mut conditions = run.at("status.conditions").items().iter();
    conditions.find(|condition| condition["type"] == name && condition["status"] == status)
}
