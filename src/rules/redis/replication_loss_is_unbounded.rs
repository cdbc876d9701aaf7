//! Without `minReplicasToWrite`, a Redis failover may lose more than the RPO.
//!
//! # What it finds
//! Sessions or queued work with an RPO below `11 × nodeTimeout`, two replicas per shard or more, and no `minReplicasToWrite`. The
//! rule skips shards with one replica, where the setting stops writes after every failover (BP061). It also skips a longer RPO,
//! because hagen then renders a `cluster-replica-validity-factor` that follows the RPO. RD010 covers an RPO of 0.
//! The rule reports nothing if the constant `redis-lag` fits the RPO.
//! In files: a Redis with `appendonly yes` sets `min-replicas-to-write` or `min-replicas-max-lag` to 0, or any Redis
//! has `replica-read-only no`. Files state no RPO, so a missing setting is accepted.
//!
//! # Why it matters
//! Replication is asynchronous. A primary whose replicas have lost their link keeps acknowledging writes. A replica may still be
//! promoted while its data is up to `11 × nodeTimeout + 10 s` old. All later writes are lost.
//!
//! # Example
//! ```yaml
//! redis:
//!   jobs:
//!     use: queue
//!     nodeTimeout: 5s
//!     replicasPerShard: 2
//!     objectives: {rpo: 30s}   # data may be 65 s old when a replica takes over
//! ```
//!
//! # Fix
//! Set `minReplicasToWrite: 1`. A write is then refused unless one replica answered within the last 10 s.
//!
//! # Source
//! X-RD-4, F-RD-08, F-RD-15: redis.conf (`min-replicas-to-write`, `cluster-replica-validity-factor`).

use super::config_files::{first_argument, is_on};
use super::contents::{durable_contents, target_item};
use super::servers::redis_settings;
use crate::assess::scenarios::figures;
use crate::assess::time::Bound;
use crate::blueprint::raw::Scenario;
use crate::blueprint::units::Duration;
use crate::plan::targets;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD009",
    name: "replication-loss-is-unbounded",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &[
        "redis.*.minReplicasToWrite",
        "redis.*.replicasPerShard",
        "redis.*.nodeTimeout",
        "redis.*.objectives.rpo",
    ],
    check: Check::Both(find_unbounded_replication_loss, find_unbounded_loss_in_files),
};

/// The maximum lag of a replica that counts for `min-replicas-to-write` (`min-replicas-max-lag`).
const LAG: Duration = Duration::from_secs(10);

fn find_unbounded_replication_loss(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let system = figures::unplanned_system(blueprint);
    for redis in system
        .redis()
        .filter(|redis| redis.is_self_hosted() && durable_contents(redis).is_some())
    {
        if redis.spec.replicas_per_shard() < 2 || redis.spec.min_replicas_to_write() > 0 {
            continue;
        }
        let scenarios = [Scenario::PrimaryLoss, Scenario::NodeLoss, Scenario::ZoneLoss];
        let targets = scenarios
            .into_iter()
            .filter_map(|scenario| targets::rpo(blueprint, &target_item(&redis), Some(scenario)));
        let Some(rpo) = targets.min_by_key(|rpo| rpo.value) else {
            continue;
        };
        let Some(loss) = figures::redis_failover_loss(&redis) else {
            continue;
        };
        if loss.time.bound == Bound::Known && !loss.exceeds(rpo.value) {
            continue;
        }
        let timeout = redis.spec.node_timeout();
        let followed = timeout.millis().saturating_mul(11);
        if rpo.value.millis() == 0 || rpo.value.millis() >= followed {
            continue;
        }
        let oldest = Duration::from_millis(followed.saturating_add(LAG.millis()));
        let at = path!["redis", redis.name, "minReplicasToWrite"];
        let fix = if rpo.value < LAG {
            format!("set `minReplicasToWrite: 1`, which bounds the loss to {LAG:#}, and an RPO of {LAG:#} or more")
        } else {
            format!("set `minReplicasToWrite: 1`: the loss is then at most {LAG:#}")
        };
        findings.push(
            RULE.finding(
                Place::Value(at.clone()),
                format!("a failover of `{}` may lose more than {:#}", redis.name, rpo.value),
            )
            .identified_by(&[&redis.name])
            .worse_if_lower(rpo.value)
            .label("a primary without any replica keeps accepting writes")
            .also(Place::Value(rpo.at), format!("{:#} may be lost", rpo.value))
            .because(format!(
                "a replica may take over with data that is {timeout:#} × (10 + 1) + 10 s = {oldest:#} old; the \
                 assessed loss is {} (F-RD-08, X-RD-4)",
                loss.time
            ))
            .fix(fix)
            .edit(at, 1),
        );
    }
}

fn find_unbounded_loss_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for settings in redis_settings(view) {
        let written = |names: [&str; 2], value: &str| {
            names
                .iter()
                .filter_map(|name| first_argument(settings.file, name))
                .find(|(_, own)| *own == value)
        };
        // With one replica, the limit would stop writes after every failover.
        let can_limit = settings
            .store
            .and_then(|store| store.members)
            .is_none_or(|members| members.value > 2);
        if let Some((entry, _)) = written(["min-replicas-to-write", "min-replicas-max-lag"], "0")
            && can_limit
            && is_on(settings.file, "appendonly")
        {
            findings.push(
                RULE.finding(
                    Place::Span(entry.value.span),
                    "a primary that is cut off keeps accepting writes",
                )
                .because("all those writes are lost when a replica has taken over (F-RD-15)")
                .fix("with two replicas or more, set `min-replicas-to-write 1` and `min-replicas-max-lag 10`"),
            );
        }
        if let Some((entry, _)) = written(["replica-read-only", "slave-read-only"], "no") {
            findings.push(
                RULE.finding(Place::Span(entry.value.span), "replicas accept writes")
                    .because("clients of a demoted primary get no error, and their writes reach no other node")
                    .fix("set `replica-read-only yes`"),
            );
        }
    }
}
