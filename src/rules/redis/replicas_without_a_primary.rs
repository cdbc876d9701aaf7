//! Several Redis pods serve the same clients without replication.
//!
//! # What it finds
//! A Deployment with two replicas or more of a plain `redis-server` or `valkey-server`, or a StatefulSet
//! behind a Service that routes to any of its pods, without `replicaof`, `cluster-enabled` or a sentinel: neither in its
//! arguments nor in a redis.conf that it mounts. The rule cannot check a configuration outside the files, or a script that starts
//! Redis. Where pods of a StatefulSet are only reached by their names, clients may shard the keys, so the finding is a warning. It is
//! an info for a Redis beside a program that names `localhost`, or beside any program if no Service leads to Redis: it may be a
//! per-pod cache.
//!
//! # Why it matters
//! Each pod has data of its own. A client writes to one and reads from another: sessions are gone, locks are held twice, and with
//! the loss of a pod its share of the data is lost.
//!
//! # Example
//! ```yaml
//! kind: Deployment
//! spec:
//!   replicas: 3
//!   template: {spec: {containers: [{name: redis, image: redis:7.4}]}}
//! ```
//!
//! # Fix
//! Run one pod. Or run a primary with replicas (`--replicaof`) and sentinels, or a Redis Cluster. The clients must then
//! support Sentinel or Redis Cluster. Other clients need a managed service, or a proxy or operator that keeps one address
//! on the primary.
//!
//! # Source
//! Redis documentation, replication.

use crate::document::{Node, NodeKind};
use crate::knowledge::engines::EngineFamily;
use crate::knowledge::redis_clients::AdvisedTopology;
use crate::kubernetes::tree::ObjectTree;
use crate::rules::kubernetes::objects::{
    Object, all_objects, command_words, int_at, list_at, node_at, objects_of_kind, string_map,
};
use crate::rules::prelude::*;
use crate::scan::containers::ServerSettings;
use crate::scan::selector::Selector;
use crate::scan::services::service_selector;
use crate::scan::stores::servers::{ServerPod, is_tool, started_programs};

pub(crate) static RULE: Rule = Rule {
    id: "RD101",
    name: "replicas-without-a-primary",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_unreplicated_pods),
};

/// Words in a pod template that suggest replication or a setup script.
const REPLICATION_HINTS: [&str; 6] = [
    "replicaof",
    "slaveof",
    "cluster-enabled",
    "sentinel",
    "redis-cli",
    ".sh",
];

fn find_unreplicated_pods(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for object in all_objects(files).filter(|object| matches!(object.kind(), "Deployment" | "StatefulSet")) {
        let Some(count) = int_at(object.node, &["spec", "replicas"]).filter(|count| *count > 1) else {
            continue;
        };
        let Some(template) = object.template() else { continue };
        let mut containers = list_at(template, &["spec", "containers"]);
        let is_alone = containers.any(|container| files.server_in(container).is_some_and(runs_alone));
        let prepared = list_at(template, &["spec", "initContainers"]).next().is_some();
        if !is_alone || contains_any(template, &REPLICATION_HINTS) {
            continue;
        }
        let services = selecting_services(files, object, template);
        let is_headless = services.iter().all(|service| service.text("spec.clusterIP") == "None");
        let by_name = object.kind() == "StatefulSet" && is_headless;
        let is_served = services
            .iter()
            .any(|service| contains_any(service.at("spec.ports"), &["6379", "redis", "valkey"]));
        let is_client = |other: &&Node| !is_tool(*other) && files.server_in(other).is_none();
        let sidecar = list_at(template, &["spec", "containers"])
            .filter(is_client)
            .any(|other| contains_any(other, &["localhost", "127.0.0.1"]) || !is_served);
        let place =
            node_at(object.node, &["spec", "replicas"]).map_or_else(|| object.place(), |node| Place::Span(node.span));
        let mut finding = RULE
            .finding(
                place,
                format!(
                    "{count} Redis pods run without replication: `{}`",
                    object.name().escape_debug()
                ),
            )
            .identified_by(&[object.name()])
            .worse_if_higher(count.unsigned_abs())
            .label("each has data of its own")
            .because("without `replicaof` or cluster mode, data written to one pod is missing on the others")
            .fix(AdvisedTopology::Sentinel.advise("set `replicas: 1`, or run a primary with replicas and Sentinels"));
        if sidecar {
            lower(
                &mut finding,
                Level::Info,
                "each Redis serves the program in its own pod",
            );
        } else if by_name {
            files.mark_doubted(&mut finding, "clients may shard the keys over the pods");
        } else if prepared {
            files.mark_doubted(&mut finding, "an init container may set up replication");
        }
        findings.push(finding);
    }
}

/// Skips probes, which only run commands such as `redis-cli ping`.
fn contains_any(node: &Node, words: &[&str]) -> bool {
    match &node.kind {
        NodeKind::Scalar(scalar) => words.iter().any(|word| scalar.text.contains(word)),
        NodeKind::List(items) => items.iter().any(|item| contains_any(item, words)),
        NodeKind::Map(entries) => entries
            .iter()
            .any(|entry| !entry.key.ends_with("Probe") && contains_any(&entry.value, words)),
    }
}

/// Whether the files show how a Redis starts, and nothing there names another one.
fn runs_alone(server: &ServerPod<'_, Node>) -> bool {
    let ServerPod { engine, main, .. } = server;
    let words = Vec::from_iter(command_words(main.container).map(|(_, word)| word));
    let is_unread = |word: &&str| word.ends_with(".conf") && !main.files.iter().any(|file| word.ends_with(file.name));
    let starts_server = |word: &str| engine.is_started_by(word) || word.starts_with("--") || word.ends_with(".conf");
    engine.family == EngineFamily::Redis
        && engine.is_plain_image(main.image())
        && started_programs(main).next().is_none_or(starts_server)
        && !words.iter().any(is_unread)
        // A variable that is not the value of an option may hold any option.
        && !words.windows(2).any(|pair| pair[1].starts_with('$') && !pair[0].starts_with("--"))
        && server.variable(&["REPLICATION_MODE"]).is_none()
        && (main.missing.is_empty() || !main.image().contains("bitnami"))
        && ServerSettings::new(server.views()).find(&["replicaof", "slaveof", "cluster-enabled", "include"]).is_none()
}

fn selecting_services<'a>(files: &'a FileSet, object: Object<'_>, template: &Node) -> Vec<&'a Node> {
    let labels = string_map(node_at(template, &["metadata", "labels"]));
    objects_of_kind(files, "Service")
        .filter(|service| service.namespace() == object.namespace())
        .filter(|service| service_selector(*service).is_some_and(|selector| Selector::Map(selector).matches(&labels)))
        .map(|service| service.node)
        .collect()
}
