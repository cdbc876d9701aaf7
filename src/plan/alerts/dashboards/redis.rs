//! Panels about a Redis store: primaries, quorum, replicas and snapshots.

use super::panel::{Goal, Panel, PanelUnit};
use super::region::{self, NO_GATEWAY};
use crate::blueprint::placement::{SLOTS, majority};
use crate::blueprint::{Redis, names};
use crate::plan::alert_timing::REDIS_SERVER_DOWN;
use crate::plan::alerts::backup::{has_pushgateway, overdue_after, pushgateway_scope};
use crate::plan::alerts::context::AlertContext;
use crate::plan::alerts::redis::allowed_lag;

/// Whether the store is ready for a failover or a restore.
pub(crate) fn readiness_panels(context: &AlertContext<'_>, store: &Redis) -> Vec<Panel> {
    let scope = context.redis_scope(store);
    let nodes = context.blueprint.redis_nodes(store, context.region);
    let shards = store.spec.shards() as usize;
    if nodes.is_empty() {
        return Vec::new();
    }
    let up = scope.metric("redis_up");
    if store.spec.is_standalone() {
        let server = Panel::yes_no("Server up", format!("max({up})"))
            .description("NO DATA: the pod or its exporter does not run.")
            .runbook(REDIS_SERVER_DOWN.name);
        return std::iter::once(server).chain(snapshot_panel(context, store)).collect();
    }
    let primary = scope.select("redis_instance_info", &["role=\"master\""]);
    let primaries = format!("count({primary}) or 0 * count({up})");
    let mut panels = vec![
        Panel::new(
            format!("Primaries (of {shards})"),
            primaries,
            PanelUnit::Number,
            Goal::Exactly(shards),
        )
        .description("Each shard needs exactly one primary.")
        .runbook("RedisPrimaryCount"),
        quorum_panel(context, store),
        Panel::count(
            "Nodes up",
            format!("sum({up})"),
            nodes.len(),
            nodes.len().min(shards + 1),
        )
        .description("A node whose exporter is down does not count.")
        .runbook("RedisNodeDown"),
    ];
    let zones = nodes.iter().map(|node| node.zone.as_str()).collect();
    panels.extend(region::placement_panels(
        context,
        &up,
        store.on_kubernetes(),
        &zones,
        nodes.len(),
    ));
    let replicas = store.spec.replicas_per_shard() as usize;
    if replicas > 0 {
        let connected = format!("{} and on (instance) {primary}", scope.metric("redis_connected_slaves"));
        let fewest = format!("min({connected}) and count({primary}) >= {shards}");
        let lag = format!("max({})", scope.metric("redis_connected_slave_lag_seconds"));
        panels.extend([
            Panel::count("Replicas per shard", fewest, replicas, 1)
                .description("The shard with the fewest connected replicas. NO DATA: a primary does not answer.")
                .runbook("RedisReplicaMissing"),
            Panel::time("Replica lag", lag, allowed_lag(context))
                .description("The longest time since a connected replica acknowledged.")
                .runbook("RedisReplicaLag"),
        ]);
    }
    panels.extend(snapshot_panel(context, store));
    panels
}

fn quorum_panel(context: &AlertContext<'_>, store: &Redis) -> Panel {
    if store.spec.is_sentinel() {
        let scope = context.sentinel_scope(store);
        let agree = format!("sum({})", scope.metric("redis_sentinel_master_ckquorum_status"));
        return Panel::count(
            "Sentinel quorum",
            agree,
            scope.instance_count(),
            majority(scope.instance_count()),
        )
        .description("The sentinels that reach enough others for a failover.")
        .runbook("RedisSentinelQuorumLost");
    }
    let served = context.redis_scope(store).metric("redis_cluster_slots_ok");
    Panel::yes_no("All slots served", format!("min({served}) == bool {SLOTS}"))
        .description("No: a node knows a slot without a working primary.")
        .runbook("RedisSlotsNotServed")
}

fn snapshot_panel(context: &AlertContext<'_>, store: &Redis) -> Option<Panel> {
    let title = "Last good snapshot";
    let alert = "RedisSnapshotOverdue";
    let backup = store.spec.backup.as_ref()?;
    if !has_pushgateway(context) {
        return Some(Panel::unmeasured(title, NO_GATEWAY));
    }
    // A shard that the store no longer has keeps its series in the Pushgateway.
    let shards: Vec<String> = (0..store.spec.shards()).map(|shard| shard.to_string()).collect();
    let scope = pushgateway_scope(context, &store.name).label_matches("shard", shards.join("|"));
    let last = format!("max by (shard) ({})", scope.metric(names::METRIC_REDIS_SNAPSHOT));
    let oldest = format!("time() - min({last}) and count({last}) == {}", shards.len());
    let tile = Panel::time(title, oldest, overdue_after(context, alert, &backup.snapshot));
    let description = if store.spec.is_standalone() {
        "NO DATA: no backup has succeeded yet."
    } else {
        "The shard with the oldest snapshot. NO DATA: a shard has none."
    };
    Some(tile.description(description).runbook(alert))
}
