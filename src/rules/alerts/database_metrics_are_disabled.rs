//! A CloudNativePG Cluster does not export the metrics that its alerts read.
//!
//! # What it finds
//! The blueprint has `monitoring`, and the `kubernetes` block of a Cluster sets `monitoring.disableDefaultQueries`.
//!
//! # Why it matters
//! The operator's default queries provide the metrics on replication, slots, archiving and connections. An alert over
//! series that do not exist does not fire.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     kubernetes:
//!       spec: {monitoring: {disableDefaultQueries: true}}
//! ```
//!
//! # Fix
//! Remove `disableDefaultQueries`. If your own queries export the same metrics, waive the finding.
//!
//! # Source
//! CloudNativePG, "Monitoring".

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "AL121",
    name: "database-metrics-are-disabled",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.kubernetes.spec"],
    check: Check::Blueprint(find_disabled_queries),
};

fn find_disabled_queries(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    if blueprint.spec.prometheus().is_none() {
        return;
    }
    for cluster in blueprint.cnpg_clusters() {
        let block = blueprint.merged_cluster(cluster).block;
        if block.spec.at("monitoring.disableDefaultQueries") != true {
            continue;
        }
        let at = path!["postgres", cluster.name, "kubernetes", "spec", "monitoring"];
        findings.push(
            RULE.finding(
                Place::Value(at.key("disableDefaultQueries")),
                format!("the alerts of `{}` read metrics that are disabled", cluster.name),
            )
            .because("the default queries provide the metrics on replication, slots, archiving and connections")
            .fix("remove `disableDefaultQueries`, or waive this finding if your own queries export the same metrics"),
        );
    }
}
