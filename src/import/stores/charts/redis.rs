//! Reads the persistence, Sentinels and shards of Redis and Valkey in plain workloads.

use super::group::ServerGroup;
use crate::blueprint::raw::declared_stores::{FailoverMode, MemberVolume, ReplicationMode, RunBy};
use crate::blueprint::raw::{AppendFsync, Persistence};
use crate::blueprint::units::Duration;
use crate::import::stores::cache_use::record_no_persistence;
use crate::import::stores::redis_settings::{LIMIT_LAG, MAX_LAG, MIN_REPLICAS, RejectedDirective, apply_write_limit};
use crate::scan::containers::{ContainerView, ServerSettings};

/// Redis ignores its snapshot if it starts with `appendonly yes` and finds no append-only file.
const KEEP_LOG: &str = "run `CONFIG SET appendonly yes`, wait until Redis has written that file, and only then set \
    `appendonly yes` here; in the other order, Redis restarts empty";
const MAY_LOSE_WRITES: &str = "a crash may lose the writes since its last snapshot, as no `appendonly yes` was found";
const BITNAMI_SENTINEL: [(&str, &str); 2] = [("DOWN_AFTER_MILLISECONDS", "60000"), ("QUORUM", "2")];

/// `created_replicas` are the replicas of each shard that the labels show, or that a job asks for when it creates the
/// cluster.
pub(super) fn read_redis(group: &mut ServerGroup<'_>, created_replicas: Option<u32>) {
    let writer = group.writer;
    let settings = ServerSettings::new(writer.views());
    read_persistence(group, &settings);
    read_rejected_directive(group);
    if group.pods() < 2 {
        record_saving(group, &settings);
        return;
    }
    if settings.is_enabled("cluster-enabled") || writer.main.image().contains("-cluster:") {
        read_cluster(group, &settings, created_replicas);
    } else if group.spec.replication != Some(ReplicationMode::None) {
        read_sentinels(group);
    }
    read_write_limit(group, &settings);
}

fn read_write_limit(group: &mut ServerGroup<'_>, settings: &ServerSettings<'_>) {
    let min_replicas = settings.find(&MIN_REPLICAS);
    let max_lag = settings.find(&MAX_LAG);
    apply_write_limit(
        &mut group.spec,
        min_replicas.as_ref().map(|found| found.word(0)),
        max_lag.as_ref().map(|found| found.word(0)),
    );
    if group.spec.replicates() {
        let found = max_lag.or_else(|| settings.find(&["appendonly"]));
        let origin = found.map_or_else(|| group.writer.main.origin("args"), |found| found.origin);
        group.origins.insert("lag", origin.advice(LIMIT_LAG));
    }
}

/// A running server does not read its settings again, so an invalid value shows only when a lost pod is replaced.
fn read_rejected_directive(group: &mut ServerGroup<'_>) {
    for directive in group.writer.redis_directives() {
        if let Some(rejected) = RejectedDirective::find(directive.name, &directive.value) {
            group.spec.refused = Some(rejected.reason);
            group
                .origins
                .insert("refused", directive.origin.advice(rejected.advice));
            return;
        }
    }
}

/// Without a chart, the start script of Bitnami's images writes defaults of its own.
fn is_bare_bitnami(view: &ContainerView<'_>) -> bool {
    view.image().contains("bitnami") && view.container["command"].is_null()
}

fn read_persistence(group: &mut ServerGroup<'_>, settings: &ServerSettings<'_>) {
    let writer = group.writer;
    let has_log = writer
        .appends_to_log()
        .unwrap_or(is_bare_bitnami(&writer.main) && group.spec.volume.is_none());
    let no_snapshots = settings
        .find(&["save"])
        .filter(|directive| directive.word(0).is_empty() || directive.word(0).starts_with("--"));
    if has_log || !writer.unread_settings().is_empty() {
        return;
    }
    if let Some(found) = no_snapshots.filter(|_| group.spec.volume.is_none()) {
        group.spec.volume = Some(MemberVolume::Pod);
        group.origins.insert(
            "volume",
            found
                .origin
                .advice("set `appendonly yes`: it writes nothing to its volume"),
        );
    }
    if group.spec.volume.is_none() {
        if group.pods() > 1 {
            group.assume(MAY_LOSE_WRITES);
        }
    } else if writer.volumes.len() == writer.data_volumes().len() {
        record_no_persistence(&mut group.spec, writer.service, evicts_any_key(settings));
    }
}

pub(super) fn evicts_any_key(settings: &ServerSettings<'_>) -> bool {
    let policy = settings.find(&["maxmemory-policy"]);
    policy.is_some_and(|found| found.word(0).starts_with("allkeys-"))
}

/// Records how a single server with a volume saves its writes.
fn record_saving(group: &mut ServerGroup<'_>, settings: &ServerSettings<'_>) {
    let writer = group.writer;
    if group.spec.volume.is_some() {
        return;
    }
    let origin_of = |names: &[&str]| {
        let found = names.iter().find_map(|name| settings.find(&[name]));
        found.map_or_else(|| writer.main.origin("args"), |found| found.origin)
    };

    let mut persistence = Persistence::default();
    let rules = snapshot_rules(settings);
    let origin = if writer.appends_to_log().unwrap_or(is_bare_bitnami(&writer.main)) {
        match settings.find(&["appendfsync"]).as_ref().map(|found| found.word(0)) {
            Some("always") => persistence.append_fsync = AppendFsync::Always,
            Some("no") => {
                group.assume("`appendfsync no` counts as a snapshot every 30 s, after which Linux writes the file");
                persistence.append_fsync = AppendFsync::Never;
                persistence.snapshots = vec!["30 1".to_owned()];
            }
            Some(_) | None => {}
        }
        origin_of(&["appendfsync", "appendonly"]).advice("set `appendfsync always`")
    } else if !writer.unread_settings().is_empty() {
        group.spec.unread = writer.unread_settings();
        return;
    } else if rules.is_empty() && !writer.is_transparent() {
        // The image or a script may have settings of its own.
        return;
    } else {
        persistence.append_fsync = AppendFsync::Never;
        // The default rules of `Persistence` are those of Redis.
        if !rules.is_empty() {
            persistence.snapshots = rules;
        }
        origin_of(&["save", "appendonly"]).advice(KEEP_LOG)
    };
    group.spec.persistence = Some(persistence);
    group.origins.insert("persistence.appendFsync", origin);
}

/// The rules of all `save` directives. `save 900 1 60 100` has two.
fn snapshot_rules(settings: &ServerSettings<'_>) -> Vec<String> {
    let is_count = |word: &&String| {
        word.parse::<u32>()
            .is_ok_and(|count| (1..1_000_000_000).contains(&count))
    };
    let mut rules = Vec::new();
    for found in settings.find_all(&["save"]).iter().rev() {
        let counts = Vec::from_iter(
            found
                .words
                .iter()
                .take_while(is_count)
                .map(|word| word.trim_start_matches(['+', '0'])),
        );
        rules.extend(counts.as_chunks::<2>().0.iter().map(|pair| pair.join(" ")));
    }
    rules
}

pub(super) fn cluster_replicas(settings: &ServerSettings<'_>) -> Option<u32> {
    settings
        .find(&["cluster-replicas", "REDIS_CLUSTER_REPLICAS", "VALKEY_CLUSTER_REPLICAS"])?
        .number(0)
}

fn read_cluster(group: &mut ServerGroup<'_>, settings: &ServerSettings<'_>, created_replicas: Option<u32>) {
    let pods = group.pods();
    let stated = group
        .writer
        .variable(&["CLUSTER_REPLICAS"])
        .and_then(|count| count.parse().ok());
    group.spec.replication = None;
    group.spec.failover.mode = None;
    let Some(replicas) = cluster_replicas(settings)
        .or(stated)
        .or(created_replicas)
        .filter(|count| *count < pods)
    else {
        group
            .spec
            .unread
            .push("the sources do not show how many replicas each shard has".to_owned());
        return;
    };
    group.spec.run_by = Some(RunBy::RedisCluster);
    group.spec.members = Some(replicas + 1);
    group.spec.shards = Some(pods / (replicas + 1));
    group.spec.replication = Some(if replicas == 0 {
        ReplicationMode::None
    } else {
        ReplicationMode::Async
    });
    if let Some(found) = settings.find(&["cluster-node-timeout"]) {
        group.spec.failover.detection = found.number(0).map(|millis| Duration::from_millis(millis.into()));
        group
            .origins
            .insert("failover.detection", found.origin.advice("lower cluster-node-timeout"));
    }
}

fn read_sentinels(group: &mut ServerGroup<'_>) {
    let beside = group
        .members()
        .filter_map(|server| Some((server, server.sentinel.as_ref()?)));
    let all = Vec::from_iter(beside.chain(group.sentinels.iter().map(|server| (*server, &server.main))));
    let Some(&(server, view)) = all.first() else { return };
    let count: u32 = all.iter().map(|(server, _)| server.pods()).sum();
    let settings = ServerSettings::new(server.init.iter().chain([view]));
    let variable = |name: &str| {
        let name = name.to_ascii_uppercase().replace('-', "_");
        let stated = ["REDIS", "VALKEY"]
            .iter()
            .find_map(|prefix| view.variable(&format!("{prefix}_SENTINEL_{name}")));
        let default = BITNAMI_SENTINEL
            .iter()
            .find(|(variable, _)| *variable == name && is_bare_bitnami(view));
        stated.or(default.map(|(_, value)| *value))?.parse().ok()
    };
    let [detection, retry] = [
        ("failover.detection", "down-after-milliseconds"),
        ("failover.retry", "failover-timeout"),
    ]
    .map(|(field, name)| {
        let found = settings.find(&[name]);
        let millis: Option<u32> = found
            .as_ref()
            .and_then(|found| found.number(1))
            .or_else(|| variable(name));
        if found.is_some() && millis.is_none() {
            group
                .spec
                .unread
                .push(format!("the value of Sentinel's {name} was not read"));
        }
        let origin = found.map_or_else(|| view.origin("args"), |found| found.origin);
        group
            .origins
            .insert(field, origin.advice(format!("lower Sentinel's {name}")));
        millis.map(|millis| Duration::from_millis(millis.into()))
    });
    group.spec.failover.detection = detection;
    group.spec.failover.retry = retry;
    group.spec.run_by = Some(RunBy::Sentinel);
    group.spec.replication = Some(ReplicationMode::Async);
    group.spec.failover.mode = Some(FailoverMode::Automatic);
    group
        .spec
        .unread
        .extend(group.sentinels.iter().flat_map(|sentinel| sentinel.unread_settings()));
    let quorum = settings.find_all(&["monitor"]).iter().find_map(|found| found.number(3));
    let quorum = quorum
        .or_else(|| variable("quorum"))
        .or_else(|| settings.find(&["QUORUM"])?.number(0))
        .unwrap_or(1);
    // A Sentinel beside the primary is lost with it.
    if quorum > count.saturating_sub(u32::from(group.writer.sentinel.is_some())) {
        let origin = settings
            .find(&["monitor"])
            .map_or_else(|| view.origin("args"), |found| found.origin);
        group.spec.failover.mode = Some(FailoverMode::Manual);
        group
            .origins
            .insert("failover.mode", origin.advice("run 3 Sentinels with a quorum of 2"));
    } else if quorum > count / 2 + 1 || group.sentinels.is_empty() && count < group.pods() {
        let needed = quorum.max(count / 2 + 1);
        group
            .spec
            .unread
            .push(format!("a failover needs {needed} of its {count} Sentinels"));
    }
    group.assume("its clients find the primary through the Sentinels, or through a proxy that follows them");
}
