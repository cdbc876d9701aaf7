//! The settings for which the webhook of CloudNativePG rejects a Cluster (F-CN-124).

use super::model::{DataStore, StoreDuty, StoreReplication, StoreRunner};
use crate::document::{Node, Span};
use crate::knowledge::cloudnative_parameters::{DEFAULTED, RESERVED};
use crate::knowledge::quantities::{postgres_bool, postgres_size};
use crate::knowledge::units::Bytes;
use crate::scan::objects::{int_at, list_at, node_at, text_at};

pub(crate) struct Refusal {
    pub span: Span,
    /// The clause that says what the operator refuses.
    pub reason: String,
    pub fix: &'static str,
}

impl Refusal {
    fn new(span: Span, setting: &str, fix: &'static str) -> Self {
        Self {
            span,
            reason: format!("CloudNativePG refuses {setting}"),
            fix,
        }
    }
}

/// Empty for a datastore that is no Cluster of CloudNativePG.
pub(crate) fn find_refusals(store: &DataStore<'_>) -> Vec<Refusal> {
    let Some(cluster) = store.object.filter(|_| store.runner == StoreRunner::CloudNativePg) else {
        return Vec::new();
    };
    let mut refusals = refused_parameters(store);
    refusals.extend(refused_fields(store, cluster.node));
    refusals
}

fn refused_parameters(store: &DataStore<'_>) -> Vec<Refusal> {
    let reserved = RESERVED.split(' ').filter_map(|name| store.parameter(name));
    let mut refusals: Vec<Refusal> = reserved
        .filter(|it| !DEFAULTED.contains(&(it.field, it.value)))
        .filter(|it| !(store.is_standby && (it.field, it.value) == ("archive_mode", "always")))
        .map(|it| {
            Refusal::new(
                it.span,
                &format!("the parameter `{}`", it.field),
                "remove it: the operator sets it",
            )
        })
        .collect();
    // The operator writes the empty value itself. A blueprint may have this parameter, because hagen moves it.
    let libraries = store
        .parameter("shared_preload_libraries")
        .filter(|it| !it.value.is_empty());
    refusals.extend(libraries.map(|it| {
        Refusal::new(
            it.span,
            "the parameter `shared_preload_libraries`",
            "list the libraries in `spec.postgresql.shared_preload_libraries` instead",
        )
    }));
    let Some(members) = store.members else { return refusals };
    let hints = store
        .parameter("wal_log_hints")
        .filter(|it| members.value > 1 && postgres_bool(it.value) == Some(false));
    refusals.extend(hints.map(|it| Refusal::new(it.span, "`wal_log_hints: off` with standbys", "remove it")));
    let needs_wal = members.value > 1 || store.switch(StoreDuty::Archiving).is_none();
    let level = store
        .parameter("wal_level")
        .filter(|level| level.value == "minimal" && needs_wal);
    refusals
        .extend(level.map(|it| Refusal::new(it.span, "`wal_level: minimal` with standbys or an archive", "remove it")));
    // PG008 reports strict replication.
    if let Some(mode) = store.replication
        && matches!(mode.value, StoreReplication::Synchronous { standbys, strict: false } if standbys >= members.value)
    {
        refusals.push(Refusal::new(
            mode.span,
            "more synchronous standbys than the cluster can provide",
            "lower it, or add instances",
        ));
    }
    refusals
}

fn refused_fields(store: &DataStore<'_>, cluster: &Node) -> Vec<Refusal> {
    let mut refusals = Vec::new();
    let Some(spec) = cluster.get("spec").filter(|_| !store.is_partial) else {
        return refusals;
    };
    let request = text_at(spec, &["resources", "requests", "memory"]).and_then(|text| text.parse::<Bytes>().ok());
    if let Some((buffers, request)) = store.parameter("shared_buffers").zip(request)
        && postgres_size(buffers.value, 8 << 10)
            .and_then(Result::ok)
            .is_some_and(|bytes| bytes > request.get())
    {
        refusals.push(Refusal::new(
            buffers.span,
            "`shared_buffers` above the memory request",
            "lower it, or request more",
        ));
    }
    if let Some(least) = spec.get("minSyncReplicas")
        && int_at(least, &[]) > int_at(spec, &["maxSyncReplicas"]).or(Some(0))
    {
        refusals.push(Refusal::new(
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
    refusals.extend(second.map(|it| Refusal::new(it.span, "a second WAL archiver", "keep one archiver")));
    let users: [&[&str]; 3] = [
        &["replica"],
        &["bootstrap", "recovery"],
        &["bootstrap", "pg_basebackup"],
    ];
    for source in users.iter().filter_map(|path| node_at(spec, path)?.get("source")) {
        if !list_at(spec, &["externalClusters"]).any(|other| text_at(other, &["name"]) == text_at(source, &[])) {
            refusals.push(Refusal::new(
                source.span,
                "a `source` that is not defined",
                "add it to `externalClusters`",
            ));
        }
    }
    refusals
}
