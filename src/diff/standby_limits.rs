//! The order in which to change the limits that a standby must have at least as high as its primary (F-PG-20).

use std::cmp::Ordering;

use serde_json::Value;

use super::{Change, ChangeKind, Difference};
use crate::blueprint::{Blueprint, Postgres, PostgresRuntime};
use crate::path;

/// Each limit with its default under Patroni and under CloudNativePG.
const LIMITS: [(&str, u64, u64); 5] = [
    ("max_connections", 100, 100),
    ("max_locks_per_transaction", 64, 64),
    ("max_prepared_transactions", 0, 0),
    ("max_wal_senders", 10, 10),
    ("max_worker_processes", 8, 32),
];

/// Adds the order to the advice of every change that moves such a limit.
pub(super) fn add_order(blueprint: &Blueprint, difference: &mut Difference) {
    let Some(origin) = difference
        .origin
        .as_ref()
        .filter(|_| difference.what == ChangeKind::Changed)
    else {
        return;
    };
    let cluster = blueprint
        .postgres
        .iter()
        .find(|cluster| origin.starts_with(&path!["postgres", &cluster.name]));
    let region = difference.region.as_deref().and_then(|name| blueprint.region(name));
    let Some((cluster, region)) = cluster.zip(region) else {
        return;
    };
    // Within one region, the operator or the rendered script keeps the order itself.
    if !cluster.has_standbys(region) || cluster.standby_regions().is_empty() {
        return;
    }
    let moves: Vec<_> = difference
        .changes
        .iter()
        .map(|change| moved_limits(cluster, change))
        .collect();
    let Some(order) = ordering_advice(cluster, &moves.concat()) else {
        return;
    };
    for (change, _) in difference
        .changes
        .iter_mut()
        .zip(moves)
        .filter(|(_, moves)| !moves.is_empty())
    {
        change.graded.add_how(order.clone());
    }
}

pub(super) fn lowers_limit(cluster: &Postgres, change: &Change) -> bool {
    moved_limits(cluster, change).iter().any(|(_, moved)| moved.is_lt())
}

/// The limits that a change raises or lowers.
fn moved_limits(cluster: &Postgres, change: &Change) -> Vec<(&'static str, Ordering)> {
    // An apply leaves the fields of other managers alone.
    if cluster.uses_cnpg() && matches!(change.what, ChangeKind::Foreign(_)) {
        return Vec::new();
    }
    // A Cluster, a file and a ConfigMap each have their own path above the parameters.
    let Some(at) = change.at.rfind("postgresql").map(|start| &change.at[start..]) else {
        return Vec::new();
    };
    let parse = |text: &str| text.trim().trim_matches(['"', '\'']).parse::<u64>().ok();
    let read = |value: &Value, name: &str| {
        // The change may hold the parameter itself, or a map above it.
        let below = format!("postgresql.parameters.{name}")
            .strip_prefix(at)?
            .replace('.', "/");
        parse(&value.pointer(&below)?.to_string())
    };
    let compare = |(name, patroni, cnpg)| {
        let default = match cluster.runtime() {
            PostgresRuntime::Cnpg => cnpg,
            PostgresRuntime::Patroni | PostgresRuntime::External => patroni,
        };
        let [before, after] = [&change.before, &change.after]
            .map(|side| side.as_ref().and_then(|value| read(value, name)).unwrap_or(default));
        (after != before).then(|| (name, after.cmp(&before)))
    };
    LIMITS.into_iter().filter_map(compare).collect()
}

fn ordering_advice(cluster: &Postgres, moves: &[(&str, Ordering)]) -> Option<String> {
    let standbys = cluster.standby_regions().join(", ");
    let primary = &cluster.primary_region;
    let orders = [
        format!("change the standby regions ({standbys}) first, and {primary} when they have restarted"),
        format!("change the primary region ({primary}) first, and {standbys} when it has restarted"),
    ];
    let mut steps = Vec::new();
    for (at, (verb, direction)) in [("raise", Ordering::Greater), ("lower", Ordering::Less)]
        .into_iter()
        .enumerate()
    {
        let names: Vec<_> = moves
            .iter()
            .filter(|(_, moved)| *moved == direction)
            .map(|(name, _)| *name)
            .collect();
        steps.extend((!names.is_empty()).then(|| format!("to {verb} {}, {}", names.join(" and "), orders[at])));
    }
    let split = if steps.len() > 1 {
        "split this into two changes: "
    } else {
        ""
    };
    let why = "A standby with a lower value than its primary stops replaying, and a promotion shuts it down (F-PG-20)";
    (!steps.is_empty()).then(|| format!("{split}{}. {why}", steps.join("; then, ")))
}
