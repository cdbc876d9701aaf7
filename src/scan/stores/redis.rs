//! Reads the objects of the Redis operators of Spotahome and OT-Container-Kit.

use std::collections::BTreeMap;

use super::fields::{
    add_pods, annotation, count_or, field, items, line_entry, map_node, name_span, new_pods, new_store, stated_count,
    stated_text, text, text_entry,
};
use super::model::{
    DataStore, MemberSpread, Stated, StoreDuty, StoreEngine, StorePodRole, StorePods, StoreReplication, StoreRunner,
    StoreVolume,
};
use super::placement::{NODE, SchedulingFields};
use super::resources::{ResourceIndex, ResourceKind, resources};
use crate::document::node::Entry;
use crate::document::{Node, Span};
use crate::scan::objects::{Object, objects_of_kind};
use crate::scan::{FileSet, Kind};

const OT: &str = "redis.redis.opstreelabs.in";
pub(super) const FAILOVER: ResourceKind = ("databases.spotahome.com", "RedisFailover");
pub(super) const STANDALONE: ResourceKind = (OT, "Redis");
pub(super) const CLUSTER: ResourceKind = (OT, "RedisCluster");
pub(super) const REPLICATION: ResourceKind = (OT, "RedisReplication");
pub(super) const SENTINEL: ResourceKind = (OT, "RedisSentinel");
pub(super) const WATCHED: &str = "spec.redisSentinelConfig.redisReplicationName";

const PORT: u16 = 6379;
const SENTINEL_PORT: u16 = 26379;

pub(super) fn read_spotahome(files: &FileSet) -> Vec<DataStore<'_>> {
    resources(files, FAILOVER).map(read_failover).collect()
}

fn read_failover(object: Object<'_>) -> DataStore<'_> {
    let node = object.node;
    let name = object.name();
    let mut store = new_redis(object, StoreRunner::Spotahome, "spec.auth.secretPath");
    // The operator takes 0 for unset.
    let count = |path| count_or(node, path, 3).map(|count| if count.value == 0 { count.with(3) } else { count });
    store.members = count("spec.redis.replicas");
    store.is_standby = field(node, "spec.bootstrapNode").is_some();
    store.memory = stated_text(node, "spec.redis.resources.limits.memory");
    store.volume = Some(read_volume(node, "spec.redis.storage.persistentVolumeClaim"));
    let lines = |path| items(node, path).filter_map(line_entry);
    store
        .configs
        .push((Kind::Redis, map_node(store.span, lines("spec.redis.customConfig"))));
    let options = lines("spec.sentinel.customConfig").filter_map(|line| sentinel_option(name, &line.key, &line.value));
    store.configs.push((Kind::Sentinel, map_node(store.span, options)));
    let pods = |part, count, component| {
        let labels = [
            ("app.kubernetes.io/component", component),
            ("app.kubernetes.io/managed-by", "redis-operator"),
            ("app.kubernetes.io/name", name),
            ("app.kubernetes.io/part-of", "redis-failover"),
            ("redisfailovers-role", ""),
            ("redisfailovers.databases.spotahome.com/name", name),
        ];
        new_pods(part, count, &[field(node, "metadata.labels")], &labels)
    };
    let port = text(node, "spec.redis.port")
        .and_then(|port| port.parse().ok())
        .unwrap_or(PORT);
    let members = pods(StorePodRole::Members, store.members, "redis");
    add_pods(
        &mut store,
        members,
        port,
        ["rfrm", "rfrs", "rfr"].map(|prefix| format!("{prefix}-{name}")),
    );
    read_scheduling(node, "spec.redis").apply(&mut store, Stated::new((), name_span(node), "spec.redis.affinity"));
    let sentinels = pods(StorePodRole::Sentinels, count("spec.sentinel.replicas"), "sentinel");
    let spread = Some(read_scheduling(node, "spec.sentinel").group_spread(&sentinels));
    add_pods(
        &mut store,
        StorePods { spread, ..sentinels },
        SENTINEL_PORT,
        [format!("rfs-{name}")],
    );
    store
}

/// Without an affinity, Spotahome's operator prefers different nodes.
fn read_scheduling<'a>(node: &'a Node, path: &str) -> SchedulingFields<'a> {
    let mut fields = field(node, path).map(SchedulingFields::from_pod).unwrap_or_default();
    let has_affinity = field(node, &format!("{path}.affinity")).is_some();
    fields
        .implied
        .extend((!has_affinity).then_some((NODE, MemberSpread::Preferred)));
    fields
}

fn new_redis<'a>(object: Object<'a>, runner: StoreRunner, password: &'static str) -> DataStore<'a> {
    let mut store = new_store(object, StoreEngine::Redis, runner);
    store.replication = Some(Stated::new(StoreReplication::Asynchronous, store.span, "kind"));
    let secret = text(object.node, password).or_else(|| text(field(object.node, password)?, "name"));
    store.secrets.extend(secret.map(str::to_owned));
    if [password, "spec.acl"]
        .iter()
        .all(|path| field(object.node, path).is_none())
    {
        store
            .switched_off
            .push(Stated::new(StoreDuty::Authentication, store.span, password));
    }
    store
}

fn read_volume<'a>(node: &'a Node, path: &'static str) -> Stated<StoreVolume<'a>> {
    let Some(claim) = field(node, path) else {
        return Stated::new(StoreVolume::Ephemeral, name_span(node), path);
    };
    let size = text(claim, "spec.resources.requests.storage");
    Stated::new(StoreVolume::Persistent { size, wal_size: None }, claim.span, path)
}

fn sentinel_option(primary: &str, option: &str, value: &Node) -> Option<Entry> {
    Some(text_entry(
        "sentinel",
        &format!("{option} {primary} {}", value.scalar()?.text),
        value.span,
    ))
}

pub(super) fn read_container_kit(files: &FileSet) -> Vec<DataStore<'_>> {
    let objects: Vec<_> = [STANDALONE, REPLICATION, CLUSTER]
        .into_iter()
        .flat_map(|it| resources(files, it))
        .collect();
    if objects.is_empty() {
        return Vec::new();
    }
    let sentinels = ResourceIndex::new(files, resources(files, SENTINEL), WATCHED);
    let maps = ResourceIndex::new(files, objects_of_kind(files, "ConfigMap"), "metadata.name");
    let embedded: BTreeMap<Span, &Node> = files.of(Kind::Redis).map(|file| (file.span, file)).collect();
    let read = |object| {
        let mut store = read_servers(object);
        let settings = field(object.node, "spec.redisLeader.redisConfig").or(field(object.node, "spec.redisConfig"));
        let mut lines = Vec::new();
        if let Some(name) = settings.and_then(|settings| stated_text(settings, "additionalRedisConfig")) {
            let file = maps.resolve(object, name.value).and_then(|map| {
                let span = map.node.span;
                embedded
                    .range(span..)
                    .next()
                    .filter(|(at, _)| at.file == span.file && at.start < span.end)
            });
            match file {
                Some((_, file)) => lines.extend_from_slice(file.map().unwrap_or_default()),
                None => lines.push(text_entry("include", name.value, name.span)),
            }
        }
        lines.extend(
            settings
                .into_iter()
                .flat_map(|it| items(it, "dynamicConfig"))
                .filter_map(line_entry),
        );
        if let Some(share) = settings.and_then(|settings| stated_count(settings, "maxMemoryPercentOfLimit")) {
            lines.insert(0, text_entry("maxmemory", "${REDIS_MAX_MEMORY}", share.span));
        }
        lines.extend(
            store
                .shards
                .map(|shards| text_entry("cluster-enabled", "yes", shards.span)),
        );
        store.configs.push((Kind::Redis, map_node(store.span, lines)));
        if let Some(own) = field(object.node, "spec.sentinel") {
            let name = format!("{}-s", store.name);
            add_sentinels(&mut store, &name, stated_count(own, "size"), own, None);
        }
        for sentinel in sentinels
            .referrers(object)
            .into_iter()
            .filter(|_| object.kind() == REPLICATION.1)
        {
            let Some(settings) = field(sentinel.node, "spec.redisSentinelConfig") else {
                continue;
            };
            let count = count_or(sentinel.node, "spec.clusterSize", 3);
            add_sentinels(
                &mut store,
                &format!("{}-sentinel", sentinel.name()),
                count,
                settings,
                Some(sentinel),
            );
        }
        store
    };
    objects.into_iter().map(read).collect()
}

fn read_servers(object: Object<'_>) -> DataStore<'_> {
    let node = object.node;
    let name = object.name();
    let mut store = new_redis(object, StoreRunner::OtContainerKit, "spec.kubernetesConfig.redisSecret");
    store.is_partial = field(node, "spec.kubernetesConfig.image").is_none();
    store.memory = stated_text(node, "spec.redisLeader.resources.limits.memory")
        .or_else(|| stated_text(node, "spec.kubernetesConfig.resources.limits.memory"));
    store.volume = Some(read_volume(node, "spec.storage.volumeClaimTemplate"));
    for name in [
        "redisreplication.opstreelabs.in/skip-reconcile",
        "rediscluster.opstreelabs.in/skip-reconcile",
    ] {
        let skips = annotation(node, name).filter(|found| found.value == "true");
        store
            .switched_off
            .extend(skips.map(|at| at.with(StoreDuty::Reconciliation)));
    }
    let size = stated_count(node, "spec.clusterSize");
    let (groups, scheduled, affinity) = if object.kind() == CLUSTER.1 {
        let leaders = stated_count(node, "spec.redisLeader.replicas").or(size);
        let followers = stated_count(node, "spec.redisFollower.replicas").or(size);
        store.shards = leaders;
        store.members =
            followers.and_then(|all| Some(all.with(all.value.checked_div(leaders?.value)?.saturating_add(1))));
        let groups = vec![
            (format!("{name}-leader"), leaders),
            (format!("{name}-follower"), followers),
        ];
        (groups, "spec.redisLeader", "spec.redisLeader.affinity")
    } else {
        store.members = if object.kind() == STANDALONE.1 {
            Some(Stated::new(1, store.span, "kind"))
        } else {
            size
        };
        (vec![(name.to_owned(), store.members)], "spec", "spec.affinity")
    };
    let port = text(node, "spec.port")
        .and_then(|port| port.parse().ok())
        .unwrap_or(PORT);
    let mut by_role = if object.kind() == STANDALONE.1 {
        Vec::new()
    } else {
        vec!["master", "replica"]
    };
    for (group, count) in groups {
        let labels = [
            ("app", &*group),
            ("cluster", ""),
            ("redis-role", ""),
            ("redis_setup_type", ""),
            ("role", ""),
        ];
        let pods = new_pods(StorePodRole::Members, count, &[field(node, "metadata.labels")], &labels);
        let by_role = by_role.drain(..).map(|role| format!("{name}-{role}"));
        add_pods(&mut store, pods, port, service_names(&group).into_iter().chain(by_role));
    }
    let fields = field(node, scheduled)
        .map(SchedulingFields::from_pod)
        .unwrap_or_default();
    fields.apply(&mut store, Stated::new((), name_span(node), affinity));
    store
}

fn service_names(group: &str) -> [String; 3] {
    ["", "-headless", "-additional"].map(|suffix| format!("{group}{suffix}"))
}

fn add_sentinels<'a>(
    store: &mut DataStore<'a>,
    name: &str,
    count: Option<Stated<u32>>,
    settings: &Node,
    object: Option<Object<'a>>,
) {
    let labels = [("app", name), ("redis_setup_type", "sentinel"), ("role", "sentinel")];
    let services = service_names(name).into_iter().chain([format!("{name}-hl")]);
    let pods = StorePods {
        object,
        ..new_pods(StorePodRole::Sentinels, count, &[], &labels)
    };
    let scheduled = object.map_or(Some(settings), |own| field(own.node, "spec"));
    add_pods(
        store,
        SchedulingFields::spread_pods(scheduled, pods),
        SENTINEL_PORT,
        services,
    );
    let options = [
        ("quorum", "quorum"),
        ("down-after-milliseconds", "downAfterMilliseconds"),
    ];
    let options = options
        .iter()
        .filter_map(|(option, key)| sentinel_option(store.name, option, field(settings, key)?));
    let config = map_node(store.span, options);
    store.configs.push((Kind::Sentinel, config));
}
