//! Restores are never tested.
//!
//! # What it finds
//! A backup of PostgreSQL without `verify`, where `operations.drills` names no restore drill either (one whose name contains
//! `restore`).
//!
//! # Why it matters
//! Without a test, you discover a missing key, a gap in the WAL or a wrong tool version only during a real restore. You also do
//! not know how long a restore takes.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     backup: {full: "0 2 * * *", to: [backup.store]}   # and no `verify`
//! ```
//!
//! # Fix
//! Set `verify: "0 4 1 * *"`. hagen's job restores a random moment from every destination, reads every row and reports how long
//! it took.
//!
//! # Source
//! R-BK-13, X-PG-3.

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK013",
    name: "restores-never-tried",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.backup.verify", "operations.drills"],
    check: Check::Blueprint(find_untested_restores),
};

fn find_untested_restores(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    if blueprint
        .spec
        .operations
        .drills
        .keys()
        .any(|drill| drill.as_str().contains("restore"))
    {
        return;
    }
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.is_self_hosted() || cluster.spec.logical_dumps().is_some())
    {
        let untried = cluster
            .spec
            .backup
            .as_ref()
            .is_some_and(|backup| backup.verify.is_none());
        if !untried {
            continue;
        }
        // The operator's default image may have a later major version, which cannot read the backup.
        let lacks_image = cluster.uses_cnpg() && !blueprint.merged_cluster(cluster).names_image();
        let first = if lacks_image {
            "set the cluster's `image`, and then "
        } else {
            ""
        };
        findings.push(
            RULE.finding(
                Place::Key(path!["postgres", cluster.name, "backup"]),
                format!("no backup of `{}` is ever restored", cluster.name),
            )
            .because(
                "neither `verify` nor a drill restores a backup, so you do not know whether a restore works or how \
                 long it takes (R-BK-13)",
            )
            .fix(format!("{first}set `verify: \"0 4 1 * *\"`: once a month")),
        );
    }
}
