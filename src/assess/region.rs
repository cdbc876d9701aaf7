//! The times of a region's failover and rebuild.

use super::Estimate;
use crate::blueprint::raw::{HealthCheck, Scenario, Severity, Tier};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Postgres, Targets, service};
use crate::plan::alerts::time::page_latency;

/// The seconds that Route 53 waits for the answer to a health check (F-DN-02).
pub const CHECK_TIMEOUT: u64 = 6;
/// The seconds that resolvers keep an alias to a load balancer (F-DN-08).
pub const TTL: u64 = 60;
/// The seconds after which an address that does not answer counts as silent.
pub const SILENCE: u64 = 5;
/// The seconds without a message after which a standby counts as cut off. It asks an idle primary every 30 s.
pub const UNHEARD: u64 = 35;
/// The seconds that one command is taken to need.
const COMMAND: u64 = 3;

/// The tightest targets for the loss of a region, of the system and of its databases.
pub fn targets(blueprint: &Blueprint) -> Targets {
    let scenario = Some(Scenario::RegionLoss);
    let of = |cluster: &Postgres| blueprint.targets(&cluster.spec.objectives, cluster.spec.tier.as_ref(), scenario);
    let all = || blueprint.postgres.iter().map(of).chain([blueprint.targets(&Tier::default(), None, scenario)]);
    Targets { availability: None, rto: all().filter_map(|t| t.rto).min(), rpo: all().filter_map(|t| t.rpo).min() }
}

/// From the loss until somebody starts the recovery (X-HU-1).
pub fn notice(blueprint: &Blueprint) -> Estimate {
    let Some(monitoring) = &blueprint.spec.monitoring else { return Estimate::unknown("monitoring is not set") };
    let operations = &blueprint.spec.operations;
    let page = page_latency(monitoring.interval, Duration::from_secs(120), Severity::Critical);
    let respond = operations.escalation.first().and_then(|name| operations.contacts.get(name)?.respond_within);
    Estimate::of(page.secs(), format!("{page} until the pager rings (X-PR-1)"))
        .then(Estimate::field(respond, "respondWithin of the first contact"))
}

/// The checks and commands of a step.
pub fn commands(count: usize) -> Estimate {
    Estimate::of(COMMAND * count as u64, format!("{count} × {COMMAND}s for commands, assumed (X-RC-1)"))
}

/// The witnesses notice the silence, and it lasts.
pub fn witnesses(blueprint: &Blueprint) -> Estimate {
    Estimate::of(UNHEARD, format!("{UNHEARD}s until a standby notices (X-RC-2)"))
        .then(Estimate::field(Some(blueprint.spec.operations.recovery.witness), "operations.recovery.witness"))
}

/// Patroni reads a changed setting and acts on it.
pub fn patroni(cluster: &Postgres) -> Estimate {
    let wait = cluster.spec.failover.loop_wait;
    Estimate::of(wait.secs() + 2, format!("loopWait {wait} + 2s (X-PT-6)"))
}

/// Patroni stops the members and starts them as standbys. The shutdown checkpoint is taken to fit into one `ttl`.
pub fn restart(cluster: &Postgres) -> Estimate {
    let ttl = cluster.spec.failover.ttl;
    patroni(cluster).then(Estimate::of(ttl.secs(), format!("ttl {ttl} for a restart, assumed (X-PT-6)")))
}

/// Pods start in so many rounds, one after the other, on nodes that exist.
pub fn pods(rounds: u64) -> Estimate {
    let start = service::START;
    Estimate::of(rounds * start.secs(), format!("{rounds} × {start} to start pods, assumed (X-RC-3)"))
}

/// The kubelet brings a changed ConfigMap into running pods.
pub fn mounted_file() -> Estimate {
    Estimate::of(120, "2m until the kubelet updates a file, assumed (X-RC-3)")
}

/// The whole database is copied once.
pub fn copy(cluster: &Postgres) -> Estimate {
    match cluster.spec.data.as_ref().and_then(|data| data.size.zip(data.restore_throughput)) {
        Some((size, rate)) => {
            Estimate::of(size.get().div_ceil(rate.per_second().max(1)), format!("{size} at {rate} (X-PG-3)"))
        }
        None => Estimate::unknown(format!("postgres.{}.data needs size and restoreThroughput", cluster.name)),
    }
}

/// The seconds until a health check has changed its verdict, at most (X-DN-1).
pub fn detection(health: &HealthCheck) -> u64 {
    u64::from(health.failures) * health.interval.secs() + CHECK_TIMEOUT
}

/// Health checks move the clients.
pub fn dns_failover(blueprint: &Blueprint) -> Estimate {
    let records = blueprint.spec.dns.iter().flat_map(|dns| dns.records.values());
    let slowest = records.map(|record| detection(&record.health)).max().unwrap_or_default();
    Estimate::of(slowest + TTL, format!("{slowest}s for health checks + {TTL}s TTL (X-DN-2)"))
}

/// Changed records reach Route 53's name servers. The names of regions, the pairs and the answers go one after the other.
pub fn dns_change() -> Estimate {
    Estimate::of(3 * 60, "3 batches × 60s to propagate (X-DN-3)")
}
