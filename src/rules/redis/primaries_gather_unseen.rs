//! No alert fires when a failover concentrates the Redis primaries in too few zones.
//!
//! # What it finds
//! A Redis Cluster survives the loss of any one zone, but a second loss would stop it while the promoted replicas remain
//! primaries. No alert reports this state: `monitoring` is missing, or `RedisPrimariesInOneZone` is disabled. Every layout with
//! three zones is affected, because one of the two remaining zones then has at least half of the primaries. The rule skips
//! regions with one zone.
//!
//! # Why it matters
//! Redis does not fail back automatically. After the lost zone returns, all nodes are up and all slots are served. Weeks later,
//! the zone with the majority of primaries may fail. The cluster then stops although most nodes are healthy.
//!
//! # Example
//! ```yaml
//! redis:
//!   sessions: {shards: 3, replicasPerShard: 1, memory: 2Gi}
//! monitoring:
//!   runbooks: https://runbooks.example.org
//!   alerts: {RedisPrimariesInOneZone: {enabled: false}}
//! ```
//!
//! # Fix
//! Keep the alert, and run the rendered `failback.sh` when it fires. It runs `CLUSTER FAILOVER` on each declared primary.
//!
//! # Source
//! X-RD-6 (no automatic failback, `CLUSTER FAILOVER`).

use crate::blueprint::placement::zone_losses;
use crate::blueprint::raw::Topology;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD006",
    name: "primaries-gather-unseen",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &["redis.*.shards", "regions.*.zones", "monitoring.alerts.*.enabled"],
    check: Check::Blueprint(find_unmonitored_primary_imbalance),
};

const ALERT: &str = "RedisPrimariesInOneZone";

fn find_unmonitored_primary_imbalance(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let monitoring = blueprint.spec.prometheus();
    let off = monitoring.is_some_and(|m| m.alerts.get(ALERT).is_some_and(|alert| alert.enabled == Some(false)));
    if monitoring.is_some() && !off {
        return;
    }
    for redis in blueprint
        .redis
        .iter()
        .filter(|redis| redis.is_self_hosted() && redis.spec.topology() == Topology::Cluster)
    {
        for region in blueprint.regions.iter().filter(|region| redis.in_region(region)) {
            let zones = &region.spec.zones;
            let losses = zone_losses(&blueprint.redis_nodes(redis, region), zones);
            if zones.len() < 2 || losses.iter().any(|loss| !loss.survives()) {
                continue;
            }
            let Some(first) = losses.iter().find(|loss| !loss.next_stops.is_empty()) else {
                continue;
            };
            let lost = &first.zone;
            let next = &first.next_stops[0];
            let at = path!["redis", redis.name];
            let title = format!(
                "no alert warns you when a failover leaves too many primaries of `{}` in one zone",
                redis.name
            );
            let mut finding = RULE
                .finding(Place::Key(at.clone()), title)
                .label("Redis does not fail back automatically");
            finding = if off {
                let alert = path!["monitoring", "alerts", ALERT, "enabled"];
                finding
                    .also(Place::Value(alert), "the alert for this state is disabled")
                    .fix(format!("leave `{ALERT}` on, and run `failback.sh` when it fires"))
            } else {
                finding.rests_on(path!["monitoring"]).fix(format!(
                    "set up `monitoring` with its `runbooks` and a contact: its alert `{ALERT}` says when to run \
                     `failback.sh`"
                ))
            };
            findings.push(
                finding
                    .also(
                        Place::Key(path!["regions", region.name, "zones"]),
                        format!("{} zones", zones.len()),
                    )
                    .because(format!(
                        "the layout is correct, and survives the loss of any one zone. But if `{lost}` fails, replicas \
                         in other zones become primaries, and stay primaries after `{lost}` returns. `{next}` may then \
                         have at least half of the {} primaries. If `{next}` fails too, the cluster stops, because an \
                         election needs the votes of {} primaries (X-RD-6)",
                        redis.spec.shards(),
                        first.majority
                    )),
            );
            break;
        }
    }
}
