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

use crate::blueprint::postgres_settings::{parse_bool, size};
use crate::blueprint::resolve::operator::RESERVED;
use crate::blueprint::units::Bytes;
use crate::document::{Node, Span};
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, unresolved_finding};
use crate::scan::objects::{int_at, list_at, node_at, text_at};
use crate::scan::stores::model::{DataStore, StoreDuty, StoreReplication, StoreRunner};
use crate::scan::stores::references::unresolved_for_poolers;

pub(crate) static RULE: Rule = Rule {
    id: "PG132",
    name: "operator-refuses-the-cluster",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_refused_settings),
};

/// The reserved parameters that the operator itself writes into the object, and so accepts.
const DEFAULTED: [(&str, &str); 8] = [
    ("archive_mode", "on"),
    ("log_destination", "csvlog"),
    ("log_directory", "/controller/log"),
    ("log_filename", "postgres"),
    ("log_rotation_age", "0"),
    ("log_rotation_size", "0"),
    ("log_truncate_on_rotation", "false"),
    ("logging_collector", "on"),
];

fn find_refused_settings(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let keys = [
        "instances",
        "postgresql",
        "resources",
        "externalClusters",
        "backup",
        "plugins",
    ];
    check_stores(view, &keys, findings, |store| match (store.runner, store.object) {
        (StoreRunner::CloudNativePg, Some(object)) => {
            [check_parameters(store), check_fields(store, object.node)].concat()
        }
        (StoreRunner::Crunchy, _) => check_overridden(store),
        _ => Vec::new(),
    });
    let effect = "the operator starts no pooler, so its clients reach no database";
    findings.extend(
        unresolved_for_poolers(view)
            .iter()
            .map(|name| unresolved_finding(&RULE, name, effect)),
    );
}

fn refusal(span: Span, what: &str, fix: &str) -> Diagnostic {
    RULE.finding(Place::Span(span), format!("CloudNativePG refuses {what}"))
        .because("its webhook rejects the Cluster, so none of its changes is applied (F-CN-124)")
        .fix(fix)
}

fn check_parameters(store: &DataStore<'_>) -> Vec<Diagnostic> {
    let reserved = RESERVED.split(' ').filter_map(|name| store.parameter(name));
    let mut findings: Vec<Diagnostic> = reserved
        .filter(|it| !DEFAULTED.contains(&(it.field, it.value)))
        .filter(|it| !(store.is_standby && (it.field, it.value) == ("archive_mode", "always")))
        .map(|it| {
            refusal(
                it.span,
                &format!("the parameter `{}`", it.field),
                "remove it: the operator sets it",
            )
        })
        .collect();
    let Some(members) = store.members else { return findings };
    let hints = store
        .parameter("wal_log_hints")
        .filter(|it| members.value > 1 && parse_bool(it.value) == Some(false));
    findings.extend(hints.map(|it| refusal(it.span, "`wal_log_hints: off` with standbys", "remove it")));
    let needs_wal = members.value > 1 || store.switch(StoreDuty::Archiving).is_none();
    let level = store
        .parameter("wal_level")
        .filter(|level| level.value == "minimal" && needs_wal);
    findings.extend(level.map(|it| refusal(it.span, "`wal_level: minimal` with standbys or an archive", "remove it")));
    // PG008 reports strict replication.
    if let Some(mode) = store.replication
        && matches!(mode.value, StoreReplication::Synchronous { standbys, strict: false } if standbys >= members.value)
    {
        findings.push(refusal(
            mode.span,
            "more synchronous standbys than the cluster can provide",
            "lower it, or add instances",
        ));
    }
    findings
}

fn check_fields(store: &DataStore<'_>, cluster: &Node) -> Vec<Diagnostic> {
    let mut findings = Vec::new();
    let Some(spec) = cluster.get("spec").filter(|_| !store.is_partial) else {
        return findings;
    };
    let request = text_at(spec, &["resources", "requests", "memory"]).and_then(|text| text.parse::<Bytes>().ok());
    if let Some((buffers, request)) = store.parameter("shared_buffers").zip(request)
        && size(buffers.value, 8 << 10)
            .and_then(Result::ok)
            .is_some_and(|bytes| bytes > request.get())
    {
        findings.push(refusal(
            buffers.span,
            "`shared_buffers` above the memory request",
            "lower it, or request more",
        ));
    }
    if let Some(least) = spec.get("minSyncReplicas")
        && int_at(least, &[]) > int_at(spec, &["maxSyncReplicas"]).or(Some(0))
    {
        findings.push(refusal(
            least.span,
            "`minSyncReplicas` above `maxSyncReplicas`",
            "raise `maxSyncReplicas`",
        ));
    }
    let plugins = list_at(spec, &["plugins"]).filter(|plugin| text_at(plugin, &["enabled"]) != Some("false"));
    let archivers = plugins
        .filter_map(|it| it.get("isWALArchiver"))
        .filter(|it| text_at(it, &[]) == Some("true"));
    let second = node_at(spec, &["backup", "barmanObjectStore"])
        .into_iter()
        .chain(archivers)
        .nth(1);
    findings.extend(second.map(|it| refusal(it.span, "a second WAL archiver", "keep one archiver")));
    let users: [&[&str]; 3] = [
        &["replica"],
        &["bootstrap", "recovery"],
        &["bootstrap", "pg_basebackup"],
    ];
    for source in users.iter().filter_map(|path| node_at(spec, path)?.get("source")) {
        if !list_at(spec, &["externalClusters"]).any(|other| text_at(other, &["name"]) == text_at(source, &[])) {
            findings.push(refusal(
                source.span,
                "a `source` that is not defined",
                "add it to `externalClusters`",
            ));
        }
    }
    findings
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
