//! A Redis node has too little memory to fork for a snapshot.
//!
//! # What it finds
//! On Kubernetes, `memory` above 60 % of `resources.memory`, which is the limit of the container. Where it is not set,
//! hagen derives it with that headroom. Without an append-only file, snapshots, replicas and a backup there is no
//! fork, and `memory` may be 80 % of the limit. A limit at or below `memory` is always an error. The rule skips hosts,
//! because a blueprint does not declare their memory.
//!
//! In files: `maxmemory` is above 80 % of the container's memory limit, in its arguments, in a redis.conf that it
//! mounts or in an operator's object. The rule also reports `maxmemory-policy` without `maxmemory`. It also reports a
//! Redis that has a memory limit and an append-only file or a data volume, but no `maxmemory`.
//!
//! # Why it matters
//! Redis forks for a snapshot, a rewrite of the append-only file and the first sync of a replica. Until the child process ends,
//! every changed page exists twice, in addition to buffers and fragmentation. Above the limit, the kernel kills the node at peak
//! load. The failover then puts the same load on the replica.
//!
//! # Example
//! ```yaml
//! redis:
//!   sessions:
//!     memory: 2Gi
//!     resources: {cpu: "1", memory: 2560Mi}   # 2Gi is 80 % of it
//! ```
//!
//! # Fix
//! Set `resources.memory` to `memory / 0.6`, or remove it.
//!
//! # Source
//! R-RD-15: Redis administration, memory.

use super::config_files::first_argument;
use super::servers::{RedisSettings, is_set_at_start, redis_settings};
use crate::blueprint::units::Bytes;
use crate::document::{Node, Span};
use crate::knowledge::engines::EngineFamily;
use crate::knowledge::quantities::redis_size;
use crate::rules::kubernetes::objects::{Object, all_objects, command_option, list_at, node_at};
use crate::rules::prelude::*;
use crate::rules::stores::doubted;
use crate::scan::containers::ServerSettings;
use crate::scan::mounts::mounting_containers;

pub(crate) static RULE: Rule = Rule {
    id: "RD015",
    name: "no-room-for-the-fork",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &[
        "redis.*.memory",
        "redis.*.resources.memory",
        "redis.*.persistence",
        "redis.*.replicasPerShard",
    ],
    check: Check::Both(find_missing_fork_headroom, find_missing_fork_headroom_in_files),
};

fn find_missing_fork_headroom(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for redis in blueprint.redis.iter().filter(|redis| redis.on_kubernetes()) {
        let Some(limit) = redis.spec.written_resources().memory else {
            continue;
        };
        let data = redis.spec.memory;
        let exceeds_fifths = |fifths: u64| data.get().saturating_mul(5) > limit.get().saturating_mul(fifths);
        let (level, fault, reason) = if data >= limit {
            (
                Level::Error,
                "is killed before its memory is full",
                "Redis evicts keys or refuses writes only at `memory`, and the container ends at its limit (R-RD-15)",
            )
        } else if exceeds_fifths(3) && redis.spec.saves_data() {
            (
                Level::Warning,
                "may run out of memory during a snapshot",
                "a fork duplicates every page that changes, so data may use at most 60% of the limit (R-RD-15)",
            )
        } else if exceeds_fifths(4) {
            (
                Level::Warning,
                "may be killed when its memory is full",
                "fragmentation and buffers need memory beyond `memory`, even without a fork (R-RD-15)",
            )
        } else {
            continue;
        };
        let at = path!["redis", redis.name];
        let wanted = Bytes::new((data.mebibytes() * 5).div_ceil(3) << 20);
        let share = data.get().saturating_mul(100) / limit.get().max(1);
        findings.push(
            RULE.finding_as(
                level,
                Place::Value(at.key("resources").key("memory")),
                format!("`{}` {fault}", redis.name),
            )
            .label(format!("{limit} for one node"))
            .also(
                Place::Value(at.key("memory")),
                format!("{data} of data: {share}% of it"),
            )
            .because(reason)
            .fix(format!(
                "set it to `{wanted}` or leave it out, or store less data: {data} / 0.6 = {wanted}"
            )),
        );
    }
}

fn find_missing_fork_headroom_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for RedisSettings { file, store } in redis_settings(view) {
        let Some((entry, most)) = first_argument(file, "maxmemory").filter(|(_, most)| *most != "0") else {
            // A provider sets the limit itself.
            if store.is_none_or(|store| store.object.is_some() && !store.is_partial) {
                findings.extend(check_unlimited(view, file));
            }
            continue;
        };
        let limits: Vec<_> = match store {
            Some(store) => store.memory.iter().map(|limit| (limit.value, limit.span)).collect(),
            None => server_limits(view, file),
        };
        findings.extend(
            limits
                .into_iter()
                .find_map(|limit| check_headroom(entry.value.span, most, limit)),
        );
    }
    for template in all_objects(view).filter_map(Object::template) {
        for container in list_at(template, &["spec", "containers"]) {
            findings.extend(check_missing_maxmemory(view, container));
            let Some((node, most)) = command_option(container, "--maxmemory") else {
                continue;
            };
            findings.extend(memory_limit(container).and_then(|limit| check_headroom(node.span, most, limit)));
        }
    }
}

/// Sentinels and exporters may mount the file too, but hold no data.
fn server_limits<'v>(view: &'v View<'_>, file: &Node) -> Vec<(&'v str, Span)> {
    let mut readers = mounting_containers(view, file);
    if readers.iter().any(|reader| view.server_in(reader.container).is_some()) {
        readers.retain(|reader| view.server_in(reader.container).is_some());
    }
    readers
        .iter()
        .filter_map(|reader| memory_limit(reader.container))
        .collect()
}

fn memory_limit(container: &Node) -> Option<(&str, Span)> {
    let limit = node_at(container, &["resources", "limits", "memory"])?;
    Some((&limit.scalar()?.text, limit.span))
}

fn check_headroom(at: Span, most: &str, (limit, limit_span): (&str, Span)) -> Option<Diagnostic> {
    let data = redis_size(most)?;
    let limit = limit.parse::<Bytes>().ok()?.get();
    let title = if data >= limit {
        "Redis is killed before it evicts anything"
    } else {
        "Redis has no memory left for a fork"
    };
    (data.saturating_mul(5) > limit.saturating_mul(4)).then(|| {
        RULE.finding(Place::Span(at), title)
            .label(format!("{} of data", most.escape_debug()))
            .also(Place::Span(limit_span), "the memory limit of the container")
            .because(
                "buffers, fragmentation and the copy for a snapshot need extra memory, so data may use at most 60% \
                 of the limit (R-RD-15)",
            )
            .fix("set `maxmemory` to 60% of the container's limit, or raise the limit")
    })
}

fn check_unlimited(view: &View<'_>, file: &Node) -> Option<Diagnostic> {
    let (policy, _) = first_argument(file, "maxmemory-policy")?;
    let finding = RULE
        .finding(
            Place::Span(policy.key_span),
            "Redis has a memory policy but no memory limit",
        )
        .because("the policy applies only at `maxmemory`, so Redis grows until it is killed")
        .fix("set `maxmemory` to 60% of the memory");
    (!is_set_at_start(view, file, "maxmemory")).then(|| doubted(finding, "the start command may set the limit"))
}

fn check_missing_maxmemory(view: &View<'_>, container: &Node) -> Option<Diagnostic> {
    let (_, limit) = memory_limit(container)?;
    let server = view
        .server_in(container)
        .filter(|server| server.engine.family == EngineFamily::Redis)?;
    let settings = ServerSettings::new(server.views());
    let is_limited = settings.find(&["maxmemory"]).is_some_and(|found| found.word(0) != "0");
    let is_persistent = server
        .appends_to_log()
        .unwrap_or_else(|| server.main.volume_at("/data").is_some());
    let is_known = server.is_transparent() && settings.find(&["include"]).is_none();
    (is_persistent && is_known && !is_limited).then(|| {
        RULE.finding(Place::Span(limit), "Redis has a memory limit but no `maxmemory`")
            .because("it grows until it is killed, loads the same data from its disk, and is killed again (R-RD-15)")
            .fix("set `maxmemory` to 60% of this limit, and choose a `maxmemory-policy`")
    })
}
