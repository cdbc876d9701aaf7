//! Reads the Redis nodes and sentinels in their pods, and compares the answers.

use std::collections::BTreeMap;

use serde_json::Value;

use super::evidence::PodEvidence;
use super::rendered::{DatastoreManifest, pod_names};
use crate::blueprint::Redis;
use crate::blueprint::raw::Topology;
use crate::diff::layout::{Declared, compare_views};
use crate::diff::redis::{compared_names, parse_settings, setting_changes};
use crate::diff::sentinel::{GLOBAL_SETTINGS, RenderedSentinel};
use crate::diff::{Change, Comparison, RatingAdvice, Risk};
use crate::knowledge::shell::shell_word;
use crate::render::ArtifactSet;
use crate::state::Member;
use crate::state::datastores::{OpenSlots, PodCommand};
use crate::state::layout::{parse_nodes, parse_open_slots, parse_replication};

const NODE: &str = "redis";
const SENTINEL: &str = "sentinel";
/// hagen brings its own script, so that it can read the pods of every release.
const READER: &str = include_str!("read_redis.sh");
const END_OF_REPLY: &str = "-----\n";

type RedisSettings = BTreeMap<String, String>;

struct RedisPodState {
    settings: RedisSettings,
    /// The nodes that this node knows. Under Sentinel, it describes only itself.
    view: Vec<Member>,
    open_slots: OpenSlots,
}

fn password_file(redis: &Redis) -> String {
    format!("/run/secrets/redis/{}", redis.operator.key)
}

fn client_port(settings: &RedisSettings) -> &str {
    settings
        .get("tls-port")
        .or(settings.get("port"))
        .map_or("6379", String::as_str)
}

fn rendered_settings(manifest: &DatastoreManifest<'_>, stateful_set: &Value) -> RedisSettings {
    parse_settings(manifest.mounted_file(stateful_set, "redis.conf").unwrap_or_default())
}

fn rendered_sentinel(manifest: &DatastoreManifest<'_>, stateful_set: &Value) -> Option<RenderedSentinel> {
    RenderedSentinel::parse(manifest.mounted_file(stateful_set, "sentinel.conf")?)
}

pub(super) fn read_commands(manifest: &DatastoreManifest<'_>, redis: &Redis) -> Vec<PodCommand> {
    let topology = match redis.spec.topology() {
        Topology::Cluster => Some("cluster nodes"),
        Topology::Sentinel => Some("info replication"),
        Topology::Instance | Topology::Standalone => None,
    };
    let mut commands = Vec::new();
    for stateful_set in manifest.stateful_sets() {
        let settings = rendered_settings(manifest, stateful_set);
        for pod in pod_names(stateful_set) {
            // `CONFIG GET *` would print the replication password.
            let mut requests = vec![format!("config get {}", compared_names(&settings).join(" "))];
            requests.extend(topology.map(str::to_owned));
            commands.push(reader_command(redis, &pod, NODE, client_port(&settings), requests));

            if let Some(sentinel) = rendered_sentinel(manifest, stateful_set) {
                let mut requests = vec![format!("sentinel master {}", sentinel.datastore)];
                requests.extend(GLOBAL_SETTINGS.map(|name| format!("sentinel config get {name}")));
                commands.push(reader_command(redis, &pod, SENTINEL, &sentinel.port, requests));
            }
        }
    }
    commands
}

fn reader_command(redis: &Redis, pod: &str, container: &'static str, port: &str, requests: Vec<String>) -> PodCommand {
    let start = ["sh", "-c", READER, "hagen", port, &password_file(redis)].map(str::to_owned);
    PodCommand {
        pod: pod.to_owned(),
        container,
        words: start.into_iter().chain(requests).collect(),
    }
}

/// Parses replies in which names and values alternate, one on each line.
fn parse_pairs(replies: &str) -> Option<RedisSettings> {
    let mut pairs = RedisSettings::new();
    for reply in replies.split(END_OF_REPLY) {
        let lines: Vec<&str> = reply.lines().collect();
        pairs.extend(
            lines
                .as_chunks::<2>()
                .0
                .iter()
                .map(|pair| (pair[0].to_owned(), pair[1].to_owned())),
        );
    }
    (!pairs.is_empty()).then_some(pairs)
}

fn parse_node(output: &str, rendered: &RedisSettings) -> Option<RedisPodState> {
    let (settings, topology) = output.strip_suffix(END_OF_REPLY)?.split_once(END_OF_REPLY)?;
    let view = match parse_nodes(topology) {
        Some(nodes) => nodes,
        None => {
            let address = format!("{}:{}", rendered.get("replica-announce-ip")?, client_port(rendered));
            vec![parse_replication(topology, &address)?]
        }
    };
    Some(RedisPodState {
        settings: parse_pairs(settings)?,
        view,
        open_slots: parse_open_slots(topology),
    })
}

pub(super) fn compare_nodes(
    set: &ArtifactSet,
    manifest: &DatastoreManifest<'_>,
    redis: &Redis,
    evidence: &mut PodEvidence<'_>,
) -> Comparison {
    let mut all = Comparison::default();
    let Some(declared) = Declared::in_directory(set, &manifest.directory) else {
        all.add_data_gap(&manifest.directory, "its roles.json cannot be read");
        return all;
    };

    let mut views = Vec::new();
    let mut open_slots = OpenSlots::new();
    let mut has_unread_node = false;
    for stateful_set in manifest.stateful_sets() {
        let rendered = rendered_settings(manifest, stateful_set);
        for pod in evidence.expected_pods(stateful_set) {
            if let Some(sentinel) = rendered_sentinel(manifest, stateful_set)
                && let Some(live) = evidence.read(&pod, SENTINEL, parse_pairs)
            {
                let changes = sentinel.changes(&live, &declared);
                all.add(Comparison::of_server(
                    manifest.artifact,
                    format!("Sentinel {pod}"),
                    changes,
                ));
            }

            let Some(node) = evidence.read(&pod, NODE, |output| parse_node(output, &rendered)) else {
                has_unread_node = true;
                continue;
            };
            let changes = advised_changes(manifest, redis, evidence, stateful_set, &pod, &node.settings);
            all.add(Comparison::of_server(
                manifest.artifact,
                format!("Redis node {pod}"),
                changes,
            ));
            views.push(node.view);
            open_slots.extend(node.open_slots);
        }
    }

    // Under Sentinel, a node that could not be read would look like a missing node.
    let is_partial = redis.spec.is_sentinel() && has_unread_node;
    if !views.is_empty() && !is_partial {
        let views: Vec<&[Member]> = views.iter().map(Vec::as_slice).collect();
        all.add(compare_views(&declared, &views, &open_slots));
    }
    all
}

/// A standalone server has only its settings to compare.
pub(super) fn compare_server(
    manifest: &DatastoreManifest<'_>,
    redis: &Redis,
    evidence: &mut PodEvidence<'_>,
) -> Comparison {
    let mut all = Comparison::default();
    for workload in manifest.stateful_sets() {
        for pod in evidence.expected_pods(workload) {
            if let Some(settings) = evidence.read(&pod, NODE, parse_pairs) {
                let changes = advised_changes(manifest, redis, evidence, workload, &pod, &settings);
                all.add(Comparison::of_server(
                    manifest.artifact,
                    format!("Redis server {pod}"),
                    changes,
                ));
            }
        }
    }
    all
}

/// The settings in which a running pod differs, each with the command that ends the difference.
fn advised_changes(
    manifest: &DatastoreManifest<'_>,
    redis: &Redis,
    evidence: &PodEvidence<'_>,
    stateful_set: &Value,
    pod: &str,
    live: &RedisSettings,
) -> Vec<Change> {
    let rendered = rendered_settings(manifest, stateful_set);
    let mut changes = setting_changes(&rendered, live);
    let is_current = evidence.pod(pod).is_some_and(|pod| started_with(pod, stateful_set));
    for change in &mut changes {
        if is_current {
            advise_config_set(change, &format!("{} exec {pod}", evidence.kubectl), redis, &rendered);
        } else {
            advise_roll(change, manifest);
        }
    }
    changes
}

/// Whether a pod was created for the rendered redis.conf.
fn started_with(pod: &Value, stateful_set: &Value) -> bool {
    const DIGEST: &str = "/metadata/annotations/hagen.dev~1configuration";
    pod.pointer(DIGEST) == stateful_set["spec"]["template"].pointer(DIGEST)
}

fn advise_roll(change: &mut Change, manifest: &DatastoreManifest<'_>) {
    let roll = RatingAdvice::run(&manifest.roll_script()).after("after the apply,");
    // A higher risk comes with a precaution, which must precede the restart.
    if change.graded.risk > Risk::RollingRestart {
        change.graded.add_how(roll);
    } else {
        change.graded.set_how(roll);
    }
}

/// Someone has changed the setting at run time. roll.sh would not restart this pod, because the pod is up to date.
fn advise_config_set(change: &mut Change, exec: &str, redis: &Redis, rendered: &RedisSettings) {
    let Some(value) = rendered.get(&change.at) else { return };
    let mut client = format!("redis-cli -p {}", client_port(rendered));
    if rendered.contains_key("aclfile") {
        client = format!("REDISCLI_AUTH=$(cat {}) {client} --user operator", password_file(redis));
    }
    for (flag, setting) in [
        ("--tls --cacert", "tls-ca-cert-file"),
        ("--cert", "tls-cert-file"),
        ("--key", "tls-key-file"),
    ] {
        if let Some(file) = rendered.get(setting) {
            client = format!("{client} {flag} {file}");
        }
    }

    let script = format!("{client} config set {} {}", change.at, shell_word(value));
    change.graded.set_how(format!(
        "the setting was changed at run time; to reset it, run `{exec} -c {NODE} -- sh -c {}`",
        shell_word(&script)
    ));
}
