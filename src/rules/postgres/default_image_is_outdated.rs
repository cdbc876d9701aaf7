//! A CloudNativePG cluster runs an outdated default image.
//!
//! # What it finds
//! A cluster under CloudNativePG sets no `image`, and its default is not the current minor release, or has a major
//! version that the operator no longer supports.
//!
//! # Why it matters
//! Minor releases fix security faults and data corruption. The default never follows them, because an upgrade of
//! hagen would then restart your database.
//!
//! # Example
//! ```yaml
//! postgres:
//!   reports: {manager: cloudnative-pg, version: 16, storage: {size: 20Gi}}
//! ```
//!
//! # Fix
//! Set the `image` that the finding names. The operator then restarts the replicas and switches over.
//!
//! # Source
//! F-CN-120.

use crate::blueprint::cloudnative::{OLDEST_SUPPORTED_VERSION, current_image, default_image};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG194",
    name: "default-image-is-outdated",
    group: Group::Postgres,
    level: Level::Info,
    security: false,
    fields: &["postgres.*.image", "postgres.*.version"],
    check: Check::Blueprint(find_outdated_defaults),
};

fn find_outdated_defaults(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.cnpg_clusters() {
        let name = &cluster.name;
        let at = path!["postgres", name];
        let version = cluster.spec.version();
        let current = current_image(version);
        let uses_default = blueprint.derived.contains_key(&at.key("image").to_string());
        if !uses_default || current == default_image(version) {
            continue;
        }

        findings.push(if let Some(image) = current {
            let title = format!("the default image of `{name}` is an earlier minor release of PostgreSQL {version}");
            RULE.finding(Place::Key(at), title)
                .because("the default never changes, so that an upgrade of hagen restarts no database (F-CN-120)")
                .fix(format!(
                    "set `image: {image}`; a running cluster then restarts, with one switchover"
                ))
        } else {
            let title = format!("CloudNativePG no longer supports the PostgreSQL {version} of `{name}`");
            RULE.finding(Place::Value(at.key("version")), title)
                .because("the operator is no longer tested with this major version (F-CN-120)")
                .fix(format!(
                    "use version {OLDEST_SUPPORTED_VERSION} or later; for a running cluster, that is a major upgrade"
                ))
        });
    }
}
