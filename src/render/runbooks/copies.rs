//! The page that says which copies have an alert, and how to check the others.

use std::collections::BTreeSet;

use serde::Serialize;

use super::guide::Guide;
use super::scenario::{self, runbook_file};
use crate::blueprint::{Blueprint, storage};
use crate::path;
use crate::plan::coverage::{self, Coverage, Mechanism};
use crate::render::Jobs;

#[derive(Serialize)]
struct CopiesPage<'a> {
    rows: &'a [Coverage],
    mechanisms: BTreeSet<Mechanism>,
    /// The mechanisms with a failure that no alert reports.
    unwatched: BTreeSet<Mechanism>,
    has_prometheus: bool,
}

pub(super) fn guide_link(blueprint: &Blueprint) -> Option<Guide> {
    (!coverage::data_copies(blueprint).is_empty()).then(|| Guide {
        link: "copies.md".to_owned(),
        title: "Replicas, backups and their alerts".to_owned(),
        symptom: Some("A replica, a mirror or a backup may be behind, with or without an alert.".to_owned()),
        scenarios: storage::replicated_buckets(&blueprint.spec)
            .take(1)
            .map(|_| scenario::BACKUPS)
            .collect(),
    })
}

pub(super) fn render_pages(blueprint: &Blueprint, jobs: &mut Jobs<'_>) {
    let rows = coverage::alert_coverage(blueprint);
    if rows.is_empty() {
        return;
    }
    let context = CopiesPage {
        rows: &rows,
        mechanisms: rows.iter().map(|row| row.mechanism).collect(),
        unwatched: rows
            .iter()
            .filter(|row| row.alert.is_none())
            .map(|row| row.mechanism)
            .collect(),
        has_prometheus: blueprint.spec.prometheus().is_some(),
    };
    jobs.push(
        runbook_file("copies", "runbooks/copies.md.tera", vec![path!["metadata"]]),
        &context,
    );
}
