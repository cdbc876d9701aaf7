//! An operator refuses or overrides a setting of its cluster.
//!
//! # What it finds
//! In a Cluster of CloudNativePG: a parameter that only the operator sets, such as `archive_command`; `wal_log_hints:
//! off` with standbys; as many synchronous standbys as instances; `shared_buffers` above the memory request; two WAL
//! archivers; a `source` that `externalClusters` lacks.
//! Under Crunchy, archiving parameters are a warning, because the operator sets its own. The rule also warns about a Pooler
//! whose Cluster is not among the Clusters in the files.
//!
//! # Why it matters
//! A refused object is not applied, so the cluster keeps its old settings or is never created.
//!
//! # Example
//! ```yaml
//! spec:
//!   postgresql:
//!     parameters: {archive_mode: "off"}
//! ```
//!
//! # Fix
//! Remove the setting, or use the field that the operator has for it.
//!
//! # Source
//! F-CN-123, F-CN-124: CloudNativePG, internal/webhook/v1/cluster_webhook.go.

use crate::blueprint::postgres_settings::parse_bool;
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, unresolved_finding};
use crate::scan::stores::model::{DataStore, StoreRunner};
use crate::scan::stores::references::unresolved_for_poolers;
use crate::scan::stores::refusals::{Refusal, find_refusals};

pub(crate) static RULE: Rule = Rule {
    id: "PG132",
    name: "operator-refuses-the-cluster",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_refused_settings),
};

fn find_refused_settings(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let keys = [
        "instances",
        "postgresql",
        "resources",
        "externalClusters",
        "backup",
        "plugins",
    ];
    check_stores(view, &keys, findings, |store| {
        if store.runner == StoreRunner::Crunchy {
            check_overridden(store)
        } else {
            find_refusals(store).into_iter().map(refusal_finding).collect()
        }
    });
    let effect = "the operator starts no pooler, so its clients reach no database";
    findings.extend(
        unresolved_for_poolers(view)
            .iter()
            .map(|name| unresolved_finding(&RULE, name, effect)),
    );
}

fn refusal_finding(refusal: Refusal) -> Diagnostic {
    RULE.finding(Place::Span(refusal.span), refusal.reason)
        .because("its webhook rejects the Cluster, so none of its changes is applied (F-CN-124)")
        .fix(refusal.fix)
}

fn check_overridden(store: &DataStore<'_>) -> Vec<Diagnostic> {
    let mode = store
        .parameter("archive_mode")
        .filter(|mode| parse_bool(mode.value) == Some(false));
    let command = store
        .parameter("archive_command")
        .filter(|command| !command.value.contains("archive-push"));
    let findings = mode.into_iter().chain(command).map(|parameter| {
        RULE.finding_as(
            Level::Warning,
            parameter.place(),
            format!("`{}` has no effect", parameter.field),
        )
        .because("the operator sets it itself, for pgBackRest")
        .fix("remove it, and configure the archive in `spec.backups`")
    });
    findings.collect()
}
