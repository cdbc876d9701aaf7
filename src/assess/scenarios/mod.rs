//! The effects of each failure on services, stores and their callers.
//!
//! An outage lasts for as long as some requests fail.

pub(crate) mod figures;

mod account;
mod backup;
mod case;
mod chosen;
mod claims;
mod cloud_run;
mod cloudnative;
mod commits;
mod copies;
mod decision;
mod declared;
mod destinations;
mod displacement;
mod empty_cluster;
mod hosted;
mod lifecycle;
mod limits;
mod lost_replicas;
mod managed;
mod merged_cluster;
mod outside;
mod place;
mod postgres;
mod probes;
mod propagation;
mod reattachment;
mod redis;
mod redis_persistence;
mod redis_standalone;
mod region;
mod relocation;
mod rescheduling;
mod reserve;
mod restores;
mod separation;
mod service;
mod site;
mod storage;
mod switch;
mod system;
mod takeover;
mod unknown_settings;
mod upkeep;
mod worst_case;

pub(crate) use case::FaultCase;
pub(crate) use chosen::{ChosenCase, chosen_cases};
pub(crate) use propagation::{Impact, propagate_impacts, transitive_callers};
pub(crate) use region::region_case;
pub(crate) use reserve::all_regions_case;
pub(crate) use restores::damage_case;
pub(crate) use separation::separating_field;
pub(crate) use system::{EVERY_REGION, PlanSource, RegionRecovery, StepWork, System};

use crate::assess::state::{Load, Loss};
use crate::blueprint::raw::Scenario;

/// A kind of failure.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FailureScenario {
    pub id: &'static str,
    pub title: &'static str,
    /// The key of `objectives.scenarios` that holds its targets.
    pub targets: Scenario,
    /// Builds the cases; empty if nothing in the system can fail this way.
    pub cases: fn(&System<'_>) -> Vec<FaultCase>,
}

const fn failure(
    id: &'static str,
    title: &'static str,
    targets: Scenario,
    cases: fn(&System<'_>) -> Vec<FaultCase>,
) -> FailureScenario {
    FailureScenario {
        id,
        title,
        targets,
        cases,
    }
}

fn resting_on_backups(groups: impl IntoIterator<Item = Vec<FaultCase>>) -> Vec<FaultCase> {
    let mut cases = Vec::from_iter(groups.into_iter().flatten());
    for case in &mut cases {
        case.rests_on_backups = true;
    }
    cases
}

fn corruption_cases(system: &System<'_>) -> Vec<FaultCase> {
    resting_on_backups([
        restores::corruption_cases(system),
        storage::corruption_cases(system),
        claims::corruption_cases(system),
        declared::corruption_cases(system),
    ])
}

fn crash_cases(system: &System<'_>) -> Vec<FaultCase> {
    declared::with_failovers(system, service::crash_cases(system))
}

fn hang_cases(system: &System<'_>) -> Vec<FaultCase> {
    declared::with_failovers(system, service::hang_cases(system))
}

fn backup_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    resting_on_backups([
        destinations::destination_loss_cases(system),
        declared::backup_loss_cases(system),
    ])
}

fn node_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    limits::in_any_zone(system, place::node_loss_cases(system), Loss::Node)
}

fn zone_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    limits::in_any_zone(system, place::zone_loss_cases(system), Loss::Zone)
}

pub(crate) fn overload_cases(system: &System<'_>) -> Vec<FaultCase> {
    let mut cases = service::overload_cases(system);
    for case in cases
        .iter_mut()
        .filter(|case| !case.is_second && !case.effects.is_empty())
    {
        limits::require_limits(system, case, system.blueprint.primary(), &[Vec::new()], Load::DOUBLE);
    }
    cases
}

const PROCESS_CRASH: FailureScenario = failure("process-crash", "process crash", Scenario::PodLoss, crash_cases);
pub(crate) const PROCESS_HANG: FailureScenario = failure("process-hang", "process hang", Scenario::PodLoss, hang_cases);
pub(crate) const NODE_LOSS: FailureScenario = failure("node-loss", "node loss", Scenario::NodeLoss, node_loss_cases);
pub(crate) const ZONE_LOSS: FailureScenario = failure("zone-loss", "zone loss", Scenario::ZoneLoss, zone_loss_cases);
pub(crate) const REGION_LOSS: FailureScenario = failure(
    "region-loss",
    "region loss",
    Scenario::RegionLoss,
    region::region_loss_cases,
);
pub(crate) const ALL_REGIONS_LOSS: FailureScenario = failure(
    "all-regions-loss",
    "all regions",
    Scenario::AllRegionsLoss,
    reserve::all_lost,
);
pub(crate) const POSTGRES_HOST: FailureScenario = failure(
    "postgres-host",
    "PostgreSQL host",
    Scenario::PrimaryLoss,
    postgres::host_loss_cases,
);
const POSTGRES_PROCESS: FailureScenario = failure(
    "postgres-process",
    "PostgreSQL crash",
    Scenario::PrimaryLoss,
    postgres::crash_cases,
);
const PATRONI_PROCESS: FailureScenario = failure(
    "patroni-process",
    "Patroni crash",
    Scenario::PrimaryLoss,
    postgres::patroni_crash_cases,
);
const CONSENSUS_LOSS: FailureScenario = failure(
    "consensus-loss",
    "consensus loss",
    Scenario::ConsensusLoss,
    postgres::consensus_loss_cases,
);
pub(crate) const REDIS_PRIMARY: FailureScenario = failure(
    "redis-primary",
    "Redis primary",
    Scenario::PrimaryLoss,
    redis::primary_loss_cases,
);
const STORE_PRIMARY: FailureScenario = failure(
    "store-primary",
    "datastore primary",
    Scenario::PrimaryLoss,
    declared::primary_loss_cases,
);
pub(crate) const BAD_DEPLOYMENT: FailureScenario = failure(
    "bad-deployment",
    "bad deployment",
    Scenario::BadDeployment,
    service::bad_deployment,
);
pub(crate) const DATA_CORRUPTION: FailureScenario = failure(
    "data-corruption",
    "data corruption",
    Scenario::DataCorruption,
    corruption_cases,
);
const BACKUP_LOSS: FailureScenario = failure("backup-loss", "backup store", Scenario::BackupLoss, backup_loss_cases);
pub(crate) const ACCOUNT_LOSS: FailureScenario = FailureScenario {
    id: Scenario::AccountLoss.name(),
    title: "account loss",
    targets: Scenario::AccountLoss,
    cases: |system| resting_on_backups([account::account_loss_cases(system)]),
};
pub(crate) const DEPENDENCY_LOSS: FailureScenario = failure(
    "dependency-loss",
    "dependency",
    Scenario::DependencyLoss,
    outside::dependency_cases,
);
const BALANCER_LOSS: FailureScenario = failure(
    "balancer-loss",
    "load balancer",
    Scenario::EdgeLoss,
    outside::balancer_cases,
);
const DNS_LOSS: FailureScenario = failure("dns-loss", "DNS", Scenario::EdgeLoss, outside::dns_cases);
pub(crate) const NETWORK_PARTITION: FailureScenario = failure(
    "network-partition",
    "partition",
    Scenario::NetworkPartition,
    place::partition_cases,
);
const FULL_DISK: FailureScenario = failure("full-disk", "full disk", Scenario::DiskFault, upkeep::full_disk);
const SLOW_DISK: FailureScenario = failure("slow-disk", "slow disk", Scenario::DiskFault, upkeep::slow_disk);
pub(crate) const OVERLOAD: FailureScenario = failure("overload", "overload", Scenario::Overload, overload_cases);
const CERTIFICATE_EXPIRY: FailureScenario = failure(
    "certificate-expiry",
    "expired certificate",
    Scenario::CertificateExpiry,
    upkeep::certificate_expiry_cases,
);
const CONTROL_PLANE_LOSS: FailureScenario = failure(
    "control-plane-loss",
    "control plane",
    Scenario::ControlPlaneLoss,
    place::control_plane,
);

pub(crate) const ALL: &[FailureScenario] = &[
    PROCESS_CRASH,
    PROCESS_HANG,
    NODE_LOSS,
    ZONE_LOSS,
    REGION_LOSS,
    ALL_REGIONS_LOSS,
    POSTGRES_HOST,
    POSTGRES_PROCESS,
    PATRONI_PROCESS,
    CONSENSUS_LOSS,
    REDIS_PRIMARY,
    STORE_PRIMARY,
    BAD_DEPLOYMENT,
    DATA_CORRUPTION,
    BACKUP_LOSS,
    ACCOUNT_LOSS,
    DEPENDENCY_LOSS,
    BALANCER_LOSS,
    DNS_LOSS,
    NETWORK_PARTITION,
    FULL_DISK,
    SLOW_DISK,
    OVERLOAD,
    CERTIFICATE_EXPIRY,
    CONTROL_PLANE_LOSS,
];
