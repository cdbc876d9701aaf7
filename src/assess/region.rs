//! The times of a region's failover and rebuild.

use super::Estimate;
use super::constants::{DNS_TTL, NODE_START};
use super::derivation::{Derivation, Term};
use super::detection::{self, Alarm};
pub(crate) use super::step_times::{command_time, copy_time, pod_start_time};
use super::survival::readiness::start_step;
use super::survival::standby::delayed_replay_time;
use super::time::Time;
use crate::blueprint::raw::{HealthCheck, OwnPhase, Scenario, Supabase, Tier};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, ItemRef, Postgres, PostgresRole, PostgresRuntime, Targets, names};
use crate::path;
use crate::plan::alert_timing::SUPABASE_DOWN;

/// The seconds that Route 53 waits for the answer to a health check (F-DN-02).
pub(crate) const CHECK_TIMEOUT: u64 = 6;
/// The seconds that resolvers keep an alias to a load balancer (F-DN-08).
pub(crate) const TTL: u64 = 60;
/// The seconds after which an address that does not answer counts as silent.
pub(crate) const SILENCE: u64 = 5;
/// The seconds without a message after which a standby counts as cut off. It asks an idle primary every 30 s.
pub(crate) const UNHEARD: u64 = 35;
/// The seconds after which a WAL archive that has not answered a probe counts as lost.
pub(crate) const ARCHIVE_SILENCE: u64 = 20;

/// The tightest targets for the loss of a region, of the system and of its databases.
pub(crate) fn region_loss_targets(blueprint: &Blueprint) -> Targets {
    let scenario = Some(Scenario::RegionLoss);
    let cluster_targets =
        |cluster: &Postgres| blueprint.targets(&cluster.spec.objectives, cluster.spec.tier.as_ref(), scenario);
    let all = || {
        blueprint
            .postgres
            .iter()
            .map(cluster_targets)
            .chain([blueprint.targets(&Tier::default(), None, scenario)])
    };
    Targets {
        availability: None,
        rto: all().filter_map(|t| t.rto).min(),
        rpo: all().filter_map(|t| t.rpo).min(),
    }
}

/// From the loss until somebody starts the recovery (X-HU-1).
pub(crate) fn notice_time(blueprint: &Blueprint, lost: &str, has_survivor: bool) -> Estimate {
    let (item, alarm) = if blueprint.is_all_hosted() {
        let is_lost = |project: &Supabase| blueprint.primary().is_called(&project.region);
        match blueprint
            .supabase_database()
            .filter(|_| blueprint.spec.platform.supabase.as_ref().is_some_and(is_lost))
        {
            Some(cluster) => (
                ItemRef::Postgres(&cluster.name).to_string(),
                Some(Alarm::new(SUPABASE_DOWN)),
            ),
            None => (String::new(), None),
        }
    } else if blueprint.spec.is_serverless() && !has_survivor {
        // While a region is left, an uptime check may ask only that one.
        (String::new(), Alarm::public_endpoint(blueprint))
    } else {
        (String::new(), Alarm::region_down(blueprint, lost))
    };
    detection::time_to_respond(blueprint, &item, alarm).into()
}

/// The witnesses notice the silence, and it lasts.
pub(crate) fn witness_time(blueprint: &Blueprint) -> Estimate {
    Estimate::up_to(UNHEARD, format!("{UNHEARD} s until a standby notices (X-RC-2)")).then(Estimate::from_field(
        Some(blueprint.spec.operations.recovery.witness),
        &path!["operations", "recovery", "witness"],
    ))
}

/// Patroni reads a changed setting and acts on it.
pub(crate) fn patroni_reload_time(cluster: &Postgres) -> Estimate {
    let wait = cluster.spec.failover.loop_wait;
    let term = Term::new(
        "",
        "",
        Time::between(0, wait.millis() + 2000),
        format!("loopWait {wait:#} + 2 s (X-PT-6)"),
    );
    term.with_input(&path!["postgres", cluster.name, "failover", "loopWait"], wait)
        .into()
}

/// A standby region's leader becomes a primary.
pub(crate) fn promotion_time(cluster: &Postgres) -> Estimate {
    match cluster.runtime() {
        PostgresRuntime::Cnpg => Estimate::up_to(30, "30 s for the operator's promotion, assumed (X-RC-130)"),
        PostgresRuntime::Patroni | PostgresRuntime::External => delayed_replay_time(cluster)
            .into_iter()
            .map(Estimate::from)
            .fold(patroni_reload_time(cluster), Estimate::then),
    }
}

/// A standby finds so many archives silent, and stops asking them.
pub(crate) fn lost_archive_time(cluster: &Postgres, count: u64) -> Estimate {
    let probes = |count: u64| {
        Estimate::up_to(
            count * ARCHIVE_SILENCE,
            format!("{count} × {ARCHIVE_SILENCE} s for a lost archive (F-RC-10)"),
        )
    };
    let found = match cluster.runtime() {
        // The plugin caches its settings, so a second probe may time out, too.
        PostgresRuntime::Cnpg => probes(3),
        PostgresRuntime::Patroni | PostgresRuntime::External => probes(count).then(patroni_reload_time(cluster)),
    };
    found.then(Estimate::up_to(20, "20 s until WAL replay stops, assumed"))
}

/// The members stop.
pub(crate) fn stop_time(blueprint: &Blueprint, cluster: &Postgres) -> Estimate {
    let delay = blueprint.merged_cluster(cluster).switchover_delay();
    let source = format!("switchoverDelay {delay} s for a shutdown (X-RC-130)");
    match cluster.runtime() {
        PostgresRuntime::Cnpg => Estimate::up_to(delay, source),
        PostgresRuntime::Patroni | PostgresRuntime::External => restart_time(cluster),
    }
}

/// A primary stops, and its members start as standbys.
pub(crate) fn demotion_time(blueprint: &Blueprint, cluster: &Postgres) -> Estimate {
    match cluster.runtime() {
        PostgresRuntime::Cnpg => stop_time(blueprint, cluster).then(pod_start_time(1)),
        PostgresRuntime::Patroni | PostgresRuntime::External => restart_time(cluster),
    }
}

/// Patroni stops the members and starts them as standbys. The shutdown checkpoint is taken to fit into one `ttl`.
pub(crate) fn restart_time(cluster: &Postgres) -> Estimate {
    let ttl = cluster.spec.failover.ttl;
    let term = Term::new(
        "",
        "",
        Time::up_to(ttl),
        format!("ttl {ttl:#} for a restart, assumed (X-PT-6)"),
    );
    patroni_reload_time(cluster).then(
        term.with_input(&path!["postgres", cluster.name, "failover", "ttl"], ttl)
            .into(),
    )
}

/// The services of a region grow to their full size in two rounds. A region without pods needs nodes first.
pub(crate) fn scale_up_time(blueprint: &Blueprint, region: &str) -> Estimate {
    let slowest = blueprint
        .services
        .iter()
        .map(|service| start_step(service, 2))
        .max_by_key(|step| step.time);
    let usual = pod_start_time(2);
    let started = slowest
        .filter(|step| step.time > usual.derivation.time)
        .map_or(usual, Estimate::from);
    let region = blueprint.region(region);
    let cold = || {
        blueprint
            .services
            .iter()
            .filter(|service| region.is_some_and(|it| service.is_scaled_to_zero(it)))
    };
    if cold().next().is_some() {
        Estimate::from(NODE_START.for_services(blueprint, cold())).then(started)
    } else {
        started
    }
}

/// The kubelet brings a changed ConfigMap into running pods.
pub(crate) fn mounted_file() -> Estimate {
    Estimate::up_to(120, "2 min until the kubelet updates a file, assumed (X-RC-3)")
}

/// The seconds until a health check has changed its verdict, at most (X-DN-1).
pub(crate) fn detection_seconds(health: &HealthCheck) -> u64 {
    u64::from(health.failures) * health.interval.secs() + CHECK_TIMEOUT
}

/// Health checks move the clients of one record (X-DN-2).
pub(crate) fn record_failover(blueprint: &Blueprint, label: &str, health: &HealthCheck) -> Derivation {
    let at = path!["dns", "records", label, "health"];
    let host = blueprint
        .spec
        .route53()
        .map(|dns| names::record_host(label, dns.zone.as_str()));
    let time = Time::from_checks(health.interval, health.failures, Duration::from_secs(CHECK_TIMEOUT));
    Term::new(
        "dns-check",
        "Route 53's health checks fail",
        time,
        format!("failures × interval + {CHECK_TIMEOUT} s (X-DN-1)"),
    )
    .with_input(&at.key("interval"), health.interval)
    .with_input(&at.key("failures"), health.failures)
    .then(DNS_TTL.for_services(
        blueprint,
        blueprint.services.iter().filter(|service| service.host == host),
    ))
}

/// Health checks move the clients of all records.
pub(crate) fn dns_failover(blueprint: &Blueprint) -> Estimate {
    let records = blueprint.spec.route53().into_iter().flat_map(|dns| &dns.records);
    let failovers = records.map(|(label, record)| record_failover(blueprint, label.as_str(), &record.health));
    failovers
        .max_by_key(|failover| failover.time.worst)
        .unwrap_or_default()
        .into()
}

/// Changed records reach Route 53's name servers. The names of regions, the answers and the deletions go one after
/// the other.
pub(crate) fn dns_change() -> Estimate {
    Estimate::up_to(3 * 60, "3 batches × 60 s to propagate (X-DN-3)")
}

/// Whether a standby may be promoted beside a primary that nothing has stopped, and that no person has looked at.
pub(crate) fn risks_split_brain(blueprint: &Blueprint, cluster: &Postgres) -> bool {
    let operations = &blueprint.spec.operations;
    operations.decision.is_automatic()
        && cluster.is_self_hosted()
        && cluster.on_kubernetes()
        && blueprint
            .regions
            .iter()
            .any(|region| cluster.role(region) == Some(PostgresRole::Standby))
        && operations
            .recovery
            .steps
            .iter()
            .all(|step| step.phase != OwnPhase::Fence)
}
