//! A database has no persistent volume.
//!
//! # What it finds
//! A database, broker or search engine has its data directory on an `emptyDir`, on no volume, or on a `VOLUME` of its
//! image that hides the PVC. `hagen assess --from` recognises the same servers. Redis and Valkey count only if they are
//! told to keep an append-only file, or mount a persistent volume elsewhere. A datastore of an operator in the catalog
//! gets a warning if its storage is ephemeral.
//!
//! The finding is an error for PostgreSQL, MySQL, MariaDB and MongoDB. It is a warning if other pods may have a replica
//! of the data, if only ports and mounts suggest the engine, or if the files do not prove where the data lies. It is an
//! info for an engine that usually runs in memory, and for a node that may only route to others with volumes.
//!
//! # Why it matters
//! An `emptyDir` is deleted with its pod. After a node drain, an eviction or a rollout, the database is empty. Data outside any
//! volume does not even survive a process crash.
//!
//! # Example
//! ```yaml
//! containers:
//!   - name: db
//!     image: postgres:17.6
//!     volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
//! volumes:
//!   - {name: data, emptyDir: {}}
//! ```
//!
//! # Fix
//! Use a StatefulSet with `volumeClaimTemplates`, and keep backups outside that volume.
//!
//! # Source
//! Kubernetes, Volumes, emptyDir: "When a Pod is removed from a node for any reason, the data in the emptyDir is deleted
//! permanently."

use std::collections::BTreeSet;

use super::services::is_templated;
use super::workloads::{ManifestWorkload, containers, object_label, workloads};
use crate::document::Node;
use crate::knowledge::engines::{EngineFamily, KnownEngine};
use crate::kubernetes::tree::ObjectTree;
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::stores::model::{DataStore, StoreRunner, StoreVolume};
use crate::scan::stores::servers::ServerPod;

pub(crate) static RULE: Rule = Rule {
    id: "K8101",
    name: "database-without-a-volume",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_databases_without_volumes, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::WholeObject,
    Premise::WorkloadFields(&["volumes", "volumeMounts", "volumeClaimTemplates"]),
];

fn check_listed_store(store: &DataStore<'_>) -> Option<Diagnostic> {
    let volume = store
        .volume
        .filter(|volume| volume.value == StoreVolume::Ephemeral && store.runner == StoreRunner::Listed)?;
    let title = format!(
        "the instances of `{}` have no persistent volume",
        store.name.escape_debug()
    );
    Some(
        RULE.finding_as(Level::Warning, volume.place(), title)
            .because("a pod that is replaced starts empty, and all data is lost if all pods are lost")
            .fix(format!("change `{}` so that each instance gets a PVC", volume.field)),
    )
}

fn find_databases_without_volumes(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(
        files,
        &["storage", "volumeSpec", "persistence"],
        findings,
        check_listed_store,
    );
    let servers_of = |workload: &ManifestWorkload<'_>| -> Vec<_> {
        containers(workload.template)
            .filter_map(|container| files.server_in(container))
            .collect()
    };
    let lasting = workloads(files)
        .iter()
        .flat_map(servers_of)
        .filter(|server| server.pod.lasting_volumes().count() > 0);
    let lasting = BTreeSet::from_iter(lasting.map(|server| (server.pod.namespace, &server.engine.name)));
    // Only `rs.addArb` makes a plain MongoDB an arbiter, so its name is all that the files show.
    for workload in workloads(files)
        .iter()
        .filter(|workload| !workload.object.name().contains("arbiter"))
    {
        for server in servers_of(workload) {
            let Some(mut finding) = check_server(files, workload, server) else {
                continue;
            };
            let may_route = server.engine.family == EngineFamily::Other && server.pod.lasting_volumes().count() == 0;
            if may_route && lasting.contains(&(server.pod.namespace, &server.engine.name)) {
                lower(
                    &mut finding,
                    Level::Info,
                    "it may only route to the nodes that have volumes",
                );
            } else if server.engine.runs_in_memory {
                lower(&mut finding, Level::Info, "this engine usually persists no data");
            }
            findings.push(finding);
        }
    }
}

fn check_server(files: &View<'_>, workload: &ManifestWorkload<'_>, server: &ServerPod<'_, Node>) -> Option<Diagnostic> {
    let ServerPod { pod, engine, main, .. } = server;
    let data = server.data_place();
    let has_claim = main.mounts().any(|(name, _)| pod.outlives_pod(name));
    let is_cache = engine.family == EngineFamily::Redis && !has_claim && server.appends_to_log() != Some(true);
    let empty_dir = data.intended.and_then(|name| pod.volume(name).entry("emptyDir"));
    let is_incomplete = main
        .mounts()
        .any(|(name, path)| !pod.volume(name).is_set() || is_templated(path));
    if !data.lasting.is_empty() || is_cache || is_incomplete && empty_dir.is_none() {
        return None;
    }
    let title = format!(
        "{} of `{}` loses its data with its pod",
        engine.title,
        object_label(workload.object)
    );
    let finding = match empty_dir {
        Some(entry) => RULE
            .finding(Place::Span(entry.key_span), title)
            .label("deleted with the pod")
            .because("a node drain, an eviction or a rollout deletes the pod and its emptyDir"),
        None => RULE
            .finding(Place::Span(main.container.get("image")?.span), title)
            .label("no volume for its data")
            .because("data outside a volume is lost with the container, even after a crash"),
    };
    let directory = data
        .mount_path
        .map_or_else(|| "the data directory".to_owned(), |path| format!("`{path}`"));
    let mut finding = finding.fix(match pod.kind {
        _ if pod.lasting_volumes().count() > 0 => format!("mount a PVC at exactly {directory}"),
        "StatefulSet" => format!("add `volumeClaimTemplates`, and mount the PVC at {directory}"),
        _ => "make it a StatefulSet with `volumeClaimTemplates`".to_owned(),
    });
    let is_single = workload.max_replicas().is_some_and(|most| most.count == 1);
    if KnownEngine::from_image(main.image()).is_none() {
        files.mark_doubted(&mut finding, "the image is unknown, and may run another program");
    } else if let Some(doubt) = data.doubt {
        files.mark_doubted(&mut finding, doubt);
    } else if !(engine.is_database && engine.locks_data && (is_single || engine.is_plain_image(main.image()))) {
        lower(&mut finding, Level::Warning, "the data may also exist elsewhere");
    }
    Some(finding)
}
