//! Redis: nodes, slots, primaries and where they are, replicas, memory, persistence.

use std::collections::BTreeMap;

use super::context::AlertContext;
use super::model::{AlertRule, TestSeries, constant_series};
use super::postgres::concat_series;
use super::promql::{MetricLabels, MetricScope, labels, quote_string};
use crate::blueprint::placement::{Node, SLOTS};
use crate::blueprint::raw::{AppendFsync, Eviction, Severity, Usage};
use crate::blueprint::units::Duration;
use crate::blueprint::{Redis, names};
use crate::document::Path;
use crate::path;
use crate::plan::alert_timing;
use crate::plan::platform::namespaced_kubectl;

const USED_MEMORY: &str = "redis_memory_used_bytes";
const MAX_MEMORY: &str = "redis_memory_max_bytes";

/// One cluster in a region.
struct MonitoredRedis<'a> {
    context: AlertContext<'a>,
    spec: &'a Redis,
    nodes: Vec<Node>,
    scope: MetricScope,
    labels: MetricLabels,
    origin: Path,
}

impl MonitoredRedis<'_> {
    fn alert(&self, name: &'static str, severity: Severity, expr: String) -> AlertRule {
        AlertRule::new(name, severity, expr).about(self.labels.clone(), &self.origin)
    }

    /// A series for each node, with these values in turn; the last one for all further nodes.
    fn node_series(&self, metric: &str, values: &[u64]) -> Vec<TestSeries> {
        let value = |at: usize| values.get(at).or(values.last()).copied().unwrap_or(0);
        (0..self.scope.instance_count())
            .map(|at| constant_series(self.scope.series(metric, at, &[]), value(at)))
            .collect()
    }

    /// The roles, with these nodes as primaries.
    fn role_series(&self, primary: impl Fn(&Node) -> bool) -> Vec<TestSeries> {
        let role = |node: &Node| if primary(node) { "master" } else { "slave" };
        let series =
            |(at, node)| constant_series(self.scope.series("redis_instance_info", at, &[("role", role(node))]), 1);
        self.nodes.iter().enumerate().map(series).collect()
    }

    /// The memory of the first node, with so many bytes in use.
    fn memory_series(&self, used: u64) -> Vec<TestSeries> {
        vec![
            constant_series(self.scope.series(USED_MEMORY, 0, &[]), used),
            constant_series(self.scope.series(MAX_MEMORY, 0, &[]), self.spec.spec.memory.get()),
        ]
    }

    const fn evicts_any_key(&self) -> bool {
        matches!(self.spec.eviction, Eviction::AllkeysLru | Eviction::AllkeysLfu)
    }

    fn instance_labels(&self, at: usize) -> MetricLabels {
        self.scope.labels_of(at)
    }

    fn name(&self) -> &str {
        &self.spec.name
    }
}

/// The alerts about the Redis clusters of a region, and remarks on what is left out.
pub(crate) fn redis_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let mut alerts = Vec::new();
    let mut remarks = Vec::new();
    for spec in context.blueprint.redis.iter().filter(|r| r.in_region(context.region)) {
        if crate::blueprint::vendor::Vendor::for_redis(&spec.spec).is_some_and(|vendor| vendor.has_commands()) {
            continue;
        }
        if !spec.is_self_hosted() {
            remarks.push(format!(
                "redis.{}: no alerts, because a provider runs it and hagen knows no exporter for its metrics",
                spec.name
            ));
            continue;
        }
        let cluster = MonitoredRedis {
            context: *context,
            spec,
            nodes: context.blueprint.redis_nodes(spec, context.region),
            scope: context.redis_scope(spec),
            labels: context.store_labels("redis", &spec.name),
            origin: path!["redis", &spec.name],
        };
        if cluster.nodes.is_empty() {
            continue;
        }
        if spec.spec.is_standalone() {
            alerts.extend([server_down_alert(&cluster), memory_alert(&cluster)]);
            alerts.extend(memory_page(&cluster));
            alerts.extend(persistence_alerts(&cluster));
            continue;
        }
        alerts.push(node_down_alert(&cluster));
        alerts.push(primary_count_alert(&cluster));
        if spec.spec.is_sentinel() {
            alerts.extend(super::sentinel::sentinel_alerts(context, spec));
        } else {
            alerts.extend(slot_alerts(&cluster));
            match zone_alerts(&cluster) {
                Ok(zones) => alerts.extend(zones),
                Err(remark) => remarks.push(remark),
            }
        }
        if spec.spec.replicas_per_shard() > 0 {
            alerts.extend(replica_alerts(&cluster));
        }
        alerts.push(memory_alert(&cluster));
        alerts.extend(memory_page(&cluster));
        alerts.extend(persistence_alerts(&cluster));
    }
    (alerts, remarks)
}

fn server_down_alert(server: &MonitoredRedis<'_>) -> AlertRule {
    let timing = alert_timing::REDIS_SERVER_DOWN;
    let up = server.scope.metric("redis_up");
    server
        .alert(timing.name, Severity::Critical, format!("(sum({up}) or vector(0)) < 1"))
        .hold(timing.hold)
        .annotations(
            format!("Redis {} is down", server.name()),
            "The only server does not answer, or its exporter is down. Its clients fail until it runs again.",
        )
        .threshold_reason("one server is declared; a planned restart ends sooner (X-RD-20)")
        .test_fires("it is down", server.node_series("redis_up", &[0]), MetricLabels::new())
        .test_silent("it answers", server.node_series("redis_up", &[1]))
        .fires_without_series(MetricLabels::new())
}

fn node_down_alert(cluster: &MonitoredRedis<'_>) -> AlertRule {
    let up = cluster.scope.metric("redis_up");
    let count = cluster.nodes.len();
    cluster
        .alert(
            "RedisNodeDown",
            Severity::Warning,
            format!("(sum({up}) or vector(0)) < {count}"),
        )
        .for_minutes(2)
        .annotations(
            format!("Fewer nodes of Redis {} answer than declared", cluster.name()),
            "A node does not answer its exporter, or the exporter is down (its own `up` stays 1 when only Redis is \
             down). The shard has fewer copies than declared, or none.",
        )
        .threshold_reason(format!("{count} nodes are declared"))
        .test_fires(
            "one is down",
            cluster.node_series("redis_up", &[0, 1]),
            MetricLabels::new(),
        )
        .test_silent("all answer", cluster.node_series("redis_up", &[1]))
        .fires_without_series(MetricLabels::new())
}

fn primary_count_alert(cluster: &MonitoredRedis<'_>) -> AlertRule {
    let info = cluster.scope.select("redis_instance_info", &["role=\"master\""]);
    let shards = cluster.spec.spec.shards() as usize;
    let mut gone = cluster.scope.equality_labels();
    gone.insert("role".to_owned(), "master".to_owned());
    let is_primary = |node: &Node| node.index < shards;
    let one_less = cluster.role_series(|node| is_primary(node) && node.index > 0);
    let one_less = if shards == 1 {
        cluster.role_series(|_| true)
    } else {
        one_less
    };
    let fires = if shards == 1 && cluster.nodes.len() == 1 {
        None
    } else {
        Some(one_less)
    };
    let alert = cluster
        .alert(
            alert_timing::redis_primary_count(cluster.spec).name,
            Severity::Critical,
            format!("count({info}) != {shards}\nor\nabsent({info})"),
        )
        .hold(failover_hold(cluster))
        .annotations(
            format!(
                "Redis {} does not have {}",
                cluster.name(),
                if cluster.spec.spec.is_sentinel() {
                    "exactly one primary"
                } else {
                    "as many primaries as shards"
                }
            ),
            if cluster.spec.spec.is_sentinel() {
                "If there is none, the primary is down and no replica was promoted. If there are more, a node that \
                 was cut off still acts as a primary, and the writes that it accepts are lost (X-RD-4)."
            } else {
                "If there are fewer, a shard lost its primary and no replica took over, or an exporter is down. If \
                 there are more, a node that was cut off still acts as a primary, and the writes that it accepts are \
                 lost (X-RD-4)."
            },
        )
        .threshold_reason(format!(
            "{shards} primaries are declared; a failover takes at most {}",
            cluster.spec.failover_why()
        ))
        .test_silent("as many as declared", cluster.role_series(is_primary))
        .fires_without_series(gone);
    match fires {
        Some(series) => alert.test_fires("another number", series, MetricLabels::new()),
        None => alert,
    }
}

/// A failover within a shard, in whole minutes.
fn failover_hold(cluster: &MonitoredRedis<'_>) -> Duration {
    alert_timing::redis_primary_count(cluster.spec).hold
}

fn slot_alerts(cluster: &MonitoredRedis<'_>) -> Vec<AlertRule> {
    let name = cluster.name();
    let ok = cluster.scope.metric("redis_cluster_slots_ok");
    let fail = cluster.scope.metric("redis_cluster_slots_fail");
    let state = cluster.scope.metric("redis_cluster_state");
    let all = u64::from(SLOTS);
    let lost = all / u64::from(cluster.spec.spec.shards());
    let hold = failover_hold(cluster);
    vec![
        cluster
            .alert(
                "RedisSlotsNotServed",
                Severity::Critical,
                format!("min({ok}) < {all}\nor\nabsent({ok})"),
            )
            .hold(hold)
            .annotations(
                format!("Redis {name} does not serve all slots"),
                "A whole shard has been down for longer than a failover takes. Its keys cannot be read or written, \
                 although the cluster state may still be ok (R-AL-23).",
            )
            .threshold_reason(format!(
                "{all} slots; a failover takes at most {}",
                cluster.spec.failover_why()
            ))
            .test_fires(
                "a shard is lost",
                cluster.node_series("redis_cluster_slots_ok", &[all - lost]),
                MetricLabels::new(),
            )
            .test_silent("all are served", cluster.node_series("redis_cluster_slots_ok", &[all]))
            .fires_without_series(cluster.scope.equality_labels()),
        cluster
            .alert("RedisSlotsFailed", Severity::Critical, format!("max({fail}) > 0"))
            .hold(hold)
            .annotations(
                format!("A node of Redis {name} reports failed slots"),
                "A majority of the primaries agrees that the owner of these slots is dead, and no replica was \
                 promoted.",
            )
            .threshold_reason("no slot fails for longer than a failover (X-RD-2)")
            .test_fires(
                "a shard is lost",
                cluster.node_series("redis_cluster_slots_fail", &[lost]),
                MetricLabels::new(),
            )
            .test_silent("none has failed", cluster.node_series("redis_cluster_slots_fail", &[0])),
        cluster
            .alert("RedisClusterDown", Severity::Critical, format!("min({state}) == 0"))
            .hold(hold)
            .annotations(
                format!("Redis {name} refuses all commands"),
                "A node cannot reach a majority of the primaries, or slots are not covered while full coverage is \
                 required. Its clients get CLUSTERDOWN (F-RD-11).",
            )
            .threshold_reason("cluster_state is ok on every node")
            .test_fires(
                "no majority",
                cluster.node_series("redis_cluster_state", &[0, 1]),
                MetricLabels::new(),
            )
            .test_silent("ok everywhere", cluster.node_series("redis_cluster_state", &[1])),
    ]
}

/// An alert for each zone that may come to hold half of the primaries: its loss would stop the cluster (R-RD-06).
fn zone_alerts(cluster: &MonitoredRedis<'_>) -> Result<Vec<AlertRule>, String> {
    let mut at_home: BTreeMap<&str, usize> = BTreeMap::new();
    for zone in &cluster.context.region.spec.zones {
        at_home.insert(zone, 0);
    }
    for node in cluster.nodes.iter().filter(|node| node.is_primary()) {
        *at_home.entry(&node.zone).or_default() += 1;
    }
    let shards = cluster.spec.spec.shards() as usize;
    let half = shards.div_ceil(2);
    if let Some((zone, count)) = at_home.iter().find(|(_, count)| **count >= half) {
        return Err(format!(
            "redis.{}: RedisPrimariesInOneZone is left out: {zone} holds {count} of {shards} primaries as declared, \
             so it would always fire (X-RD-5)",
            cluster.name()
        ));
    }
    let alerts = at_home.keys().filter_map(|zone| {
        let here: Vec<&Node> = cluster.nodes.iter().filter(|node| node.zone == *zone).collect();
        // A zone with fewer nodes than that can never hold so many primaries.
        (here.len() >= half).then(|| zone_alert(cluster, zone, &here, half))
    });
    Ok(alerts.collect())
}

fn zone_alert(cluster: &MonitoredRedis<'_>, zone: &str, here: &[&Node], half: usize) -> AlertRule {
    // On Kubernetes a node's zone follows from its name: each is bound to one. On hosts the scrape configuration says
    // it.
    let selector = if cluster.spec.on_kubernetes() {
        let pods: Vec<String> = here
            .iter()
            .map(|node| format!("{}-0", super::promql::escape_regex(&node.name)))
            .collect();
        format!("pod=~{}", quote_string(&pods.join("|")))
    } else {
        format!("{}={}", names::ZONE_LABEL, quote_string(zone))
    };
    let info = cluster
        .scope
        .select("redis_instance_info", &["role=\"master\"", &selector]);
    let back = if cluster.spec.on_kubernetes() {
        let job = names::redis_failback(cluster.name());
        let inside = namespaced_kubectl(cluster.context.blueprint, cluster.context.region);
        format!("`{inside} create job --from=cronjob/{job} {job}-$(date +%s)`")
    } else {
        format!(
            "`sh failback.sh` in {}/redis/{}",
            cluster.context.region.name,
            cluster.name()
        )
    };
    let mut alert = cluster
        .alert(
            "RedisPrimariesInOneZone",
            Severity::Warning,
            format!("count({info}) >= {half}"),
        )
        .for_minutes(10)
        .annotations(
            format!("Zone {zone} holds half of the primaries of Redis {}", cluster.name()),
            format!(
                "Failovers moved the primaries into this zone. If it is lost, the other zones have no majority and \
                 the cluster stops. Move the primaries back: {back}."
            ),
        )
        .threshold_reason(format!(
            "{half} of {} primaries in one zone leave no majority (R-RD-06, X-RD-6)",
            cluster.spec.spec.shards()
        ))
        .test_fires(
            "they gathered here",
            cluster.role_series(|node| node.zone == zone),
            MetricLabels::new(),
        )
        .test_silent("as declared", cluster.role_series(Node::is_primary));
    alert.labels.insert("zone".to_owned(), zone.to_owned());
    alert
}

/// The threshold of `RedisReplicaLag`.
pub(crate) fn allowed_lag(context: &AlertContext<'_>) -> Duration {
    context.time_threshold("RedisReplicaLag", Duration::from_secs(10))
}

fn replica_alerts(cluster: &MonitoredRedis<'_>) -> Vec<AlertRule> {
    let name = cluster.name();
    let wanted = cluster.spec.spec.replicas_per_shard();
    let connected = cluster.scope.metric("redis_connected_slaves");
    let primary = cluster.scope.select("redis_instance_info", &["role=\"master\""]);
    let link = cluster.scope.metric("redis_master_link_up");
    let lag = cluster.scope.metric("redis_connected_slave_lag_seconds");
    let most = allowed_lag(&cluster.context);
    let with = |replicas: u64| {
        concat_series(
            cluster.role_series(|node| node.index == 0),
            vec![constant_series(
                cluster.scope.series("redis_connected_slaves", 0, &[]),
                replicas,
            )],
        )
    };
    let replica = cluster.nodes.len() - 1;
    let master = [("master_host", "10.0.0.1"), ("master_port", "6379")];
    let linked = |up: u64| {
        vec![constant_series(
            cluster.scope.series("redis_master_link_up", replica, &master),
            up,
        )]
    };
    let mut of_link = cluster.instance_labels(replica);
    of_link.extend(labels(&master));
    let slave = [
        ("slave_ip", "10.0.0.9"),
        ("slave_port", "6379"),
        ("slave_state", "online"),
    ];
    let lagging = |seconds: u64| {
        vec![constant_series(
            cluster.scope.series("redis_connected_slave_lag_seconds", 0, &slave),
            seconds,
        )]
    };
    vec![
        cluster
            .alert(
                "RedisReplicaMissing",
                Severity::Warning,
                format!("{connected} < {wanted}\nand on (instance)\n{primary}"),
            )
            .for_minutes(5)
            .annotations(
                format!("A primary of Redis {name} has too few replicas"),
                "{{ $labels.instance }} has fewer replicas than declared: if it dies too, its slots are lost (X-RD-5).",
            )
            .threshold_reason(format!("redis.{name}.replicasPerShard = {wanted}"))
            .test_fires("one less", with(u64::from(wanted) - 1), cluster.instance_labels(0))
            .test_silent("as declared", with(u64::from(wanted))),
        cluster
            .alert("RedisReplicaLinkDown", Severity::Warning, format!("{link} == 0"))
            .for_minutes(2)
            .annotations(
                format!("A replica of Redis {name} has lost its primary"),
                "{{ $labels.instance }} receives nothing from {{ $labels.master_host }}. New writes exist on one node \
                 only.",
            )
            .threshold_reason("the link is up; after a failover it comes back within a minute")
            .test_fires("the link is down", linked(0), of_link)
            .test_silent("it is up", linked(1)),
        cluster
            .alert(
                "RedisReplicaLag",
                Severity::Warning,
                format!("max({lag}) > {}", super::time::format_seconds(most)),
            )
            .for_minutes(2)
            .time_based()
            .annotations(
                format!("A replica of Redis {name} is lagging"),
                "The replica's last acknowledgement is older than the threshold. A failover to it loses the writes \
                 that it has not received (X-RD-4). A dead replica has no lag metric: RedisReplicaMissing reports \
                 that.",
            )
            .threshold_reason(cluster.context.threshold_reason(
                "RedisReplicaLag",
                "10 s: min-replicas-max-lag's default; a healthy replica acknowledges each second",
            ))
            .test_fires("it is late", lagging(most.secs() * 3), MetricLabels::new())
            .test_silent("one second", lagging(most.secs().min(1))),
    ]
}

fn memory_alert(cluster: &MonitoredRedis<'_>) -> AlertRule {
    let used = cluster.scope.metric(USED_MEMORY);
    let most = cluster.scope.metric(MAX_MEMORY);
    let bytes = cluster.spec.spec.memory.get();
    // A cache that may evict any key is meant to be full. Only the buffers that eviction ignores take it further.
    let stays_full = cluster.evicts_any_key() && cluster.spec.spec.usage() == Usage::Cache;
    let percent: u32 = match cluster.spec.eviction {
        // This leaves time to act before the page.
        Eviction::Noeviction => 80,
        _ if stays_full => 120,
        _ => 90,
    };
    let state = if stays_full {
        "exceeds its memory"
    } else {
        "is nearly full"
    };
    let consequence = match cluster.spec.eviction {
        Eviction::Noeviction => "At the limit every write fails (noeviction).",
        _ if stays_full && cluster.spec.spec.is_standalone() => "Eviction does not keep up, or buffers have grown.",
        _ if stays_full => "Eviction does not keep up, or the buffers for replicas and the disk have grown.",
        _ => "At the limit keys are evicted.",
    };
    let expr = format!("{used} / ({most} > 0) > {}", f64::from(percent) / 100.0);
    cluster
        .alert("RedisMemoryHigh", Severity::Warning, expr)
        .for_minutes(5)
        .annotations(
            format!("Redis {} {state}", cluster.name()),
            format!("{{{{ $labels.instance }}}} has used {percent} % of maxmemory. {consequence}"),
        )
        .threshold_reason(format!("{percent} % of redis.{}.memory", cluster.name()))
        .test_fires(
            "above the threshold",
            cluster.memory_series(bytes / 100 * u64::from(percent + 5)),
            cluster.instance_labels(0),
        )
        .test_silent(
            "normal use",
            cluster.memory_series(if stays_full { bytes } else { bytes / 100 }),
        )
}

/// The page before a Redis refuses writes. One that may evict any key never does.
fn memory_page(cluster: &MonitoredRedis<'_>) -> Option<AlertRule> {
    const BUFFERS: &str = "redis_mem_not_counted_for_eviction_bytes";
    const EXPIRING: &str = "redis_db_keys_expiring";
    if cluster.evicts_any_key() {
        return None;
    }

    let scope = &cluster.scope;
    // Redis does not count the buffers for replicas and the disk against its limit, and a full sync fills them.
    let mut expr = format!(
        "({} - {})\n/ ({} > 0)\n> 0.95",
        scope.metric(USED_MEMORY),
        scope.metric(BUFFERS),
        scope.metric(MAX_MEMORY)
    );
    let evicts_expiring_keys = cluster.spec.eviction != Eviction::Noeviction;
    if evicts_expiring_keys {
        expr = format!("{expr}\nunless on (instance)\n{} > 0", scope.metric(EXPIRING));
    }
    let share = |percent: u64| cluster.spec.spec.memory.get() / 100 * percent;
    let with = |used: u64, buffers: u64| {
        let uncounted = constant_series(scope.series(BUFFERS, 0, &[]), share(buffers));
        concat_series(cluster.memory_series(share(used)), vec![uncounted])
    };
    let alert = cluster
        .alert("RedisMemoryRunsOut", Severity::Critical, expr)
        .for_minutes(1)
        .annotations(
            format!("Redis {} is about to refuse writes", cluster.name()),
            "{{ $labels.instance }} has used 95 % of maxmemory, and has no key that it may evict. At the limit, \
             every write that needs memory fails with OOM.",
        )
        .threshold_reason(format!("95 % of redis.{}.memory", cluster.name()))
        .test_fires("it is nearly full", with(97, 0), cluster.instance_labels(0))
        .test_silent("there is room", with(93, 0))
        .test_silent("buffers take the memory", with(97, 20));
    if !evicts_expiring_keys {
        return Some(alert);
    }

    let expiring = constant_series(scope.series(EXPIRING, 0, &[("db", "db0")]), 10);
    Some(alert.test_silent("it can evict keys", concat_series(with(97, 0), vec![expiring])))
}

fn persistence_alerts(cluster: &MonitoredRedis<'_>) -> Vec<AlertRule> {
    let spec = &cluster.spec.spec;
    let mut failing = Vec::new();
    if !spec.persistence().snapshots.is_empty() {
        failing.push("redis_rdb_last_bgsave_status");
    }
    if spec.persistence().append_fsync != AppendFsync::Never {
        failing.push("redis_aof_last_write_status");
    }
    let Some(first) = failing.first() else {
        return Vec::new();
    };
    let each: Vec<String> = failing
        .iter()
        .map(|metric| format!("{} == 0", cluster.scope.metric(metric)))
        .collect();
    let severity = if spec.usage() == Usage::Cache {
        Severity::Warning
    } else {
        Severity::Critical
    };
    let consequence = if spec.is_standalone() {
        "If it restarts, it has old data or none."
    } else {
        "If it restarts as a primary, it has old data or none, and its replicas copy that state (measured)."
    };
    let ok: Vec<TestSeries> = failing
        .iter()
        .flat_map(|metric| cluster.node_series(metric, &[1]))
        .collect();
    vec![
        cluster
            .alert(
                alert_timing::REDIS_PERSISTENCE_FAILING.name,
                severity,
                each.join("\nor\n"),
            )
            .hold(alert_timing::REDIS_PERSISTENCE_FAILING.hold)
            .annotations(
                format!("A node of Redis {} cannot write to its disk", cluster.name()),
                format!("{{{{ $labels.instance }}}} failed to write its snapshot or append-only file. {consequence}"),
            )
            .threshold_reason("the last write succeeded")
            .test_fires(
                "the last write failed",
                cluster.node_series(first, &[0, 1]),
                cluster.instance_labels(0),
            )
            .test_silent("all succeeded", ok),
    ]
}
