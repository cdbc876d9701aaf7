//! Failures of a standalone Redis. Nothing takes over, so each outage lasts until its one pod runs again (X-RD-20).

use super::backup::whole_shard_loss;
use super::case::Effect;
use super::hit::Hit;
use super::system::SystemPart;
use super::{backup, decision, rescheduling, restores, service};
use crate::assess::constants::{self as constant, Constant};
use crate::assess::derivation::{Derivation, Term};
use crate::assess::people::Alarm;
use crate::assess::requirement::RecoveryResource;
use crate::assess::time::Time;
use crate::blueprint::raw::AppendFsync;
use crate::blueprint::redis_topology::EPHEMERAL_TOLERATION;
use crate::blueprint::service::START;
use crate::blueprint::units::Duration;
use crate::blueprint::{Redis, Region};
use crate::plan::alert_timing;

const SOURCE: &str = "X-RD-20";

/// The pod asks for no zone, so any lost node or zone may be its own.
pub(super) fn loss_effect(store: &SystemPart<'_, Redis>, region: &Region, hit: Hit<'_>) -> Effect {
    let zones = &region.spec.zones;
    let has_volume = store.spec.has_volume();
    match hit {
        Hit::Primaries(_) => Effect::new(start_time(store))
            .with_loss(crash_loss(store))
            .note("Every node drain, upgrade or change of its settings also restarts the only server."),
        Hit::Zones(lost) if zones.iter().all(|zone| lost.contains(&zone.as_str())) => {
            let repair = store.repair_step("no zone is left for the only server", SOURCE);
            Effect::new(response_time(store).then(repair)).with_loss(whole_shard_loss(store))
        }
        Hit::Nodes(_) if has_volume => Effect::new(reattachment_time(store)).with_loss(crash_loss(store)),
        Hit::Zones(_) if has_volume => {
            Effect::new(new_volume_time(store, region, hit)).with_loss(whole_shard_loss(store))
        }
        Hit::Nodes(_) | Hit::Zones(_) => Effect::new(rescheduling_time(store, hit)).with_loss(crash_loss(store)),
    }
}

fn response_time(store: &SystemPart<'_, Redis>) -> Derivation {
    store.time_to_respond(Alarm::new(alert_timing::REDIS_SERVER_DOWN))
}

/// With `memory: 1Gi` and a volume, this is up to 30 s + 1024 MiB / 50 MiB/s = 50 s.
fn start_time(store: &SystemPart<'_, Redis>) -> Term {
    let start = store.constant_term(Constant {
        time: Time::between(0, START.millis() + store.disk_transfer_time().millis()),
        ..constant::REDIS_START
    });
    if store.spec.has_volume() {
        start
    } else {
        start.with_description("the only server starts again, empty")
    }
}

/// Kubernetes replaces the pod of a Deployment by itself.
fn rescheduling_time(store: &SystemPart<'_, Redis>, hit: Hit<'_>) -> Derivation {
    let eviction = Term::new(
        "toleration",
        "the lost pod is evicted",
        Time::exactly(EPHEMERAL_TOLERATION),
        "X-K8-5",
    );
    let mut steps = service::node_detection(store).then(eviction);
    if let Hit::Zones(lost) = hit {
        steps = steps.then(rescheduling::eviction_queue(store, lost));
    }
    steps.then(start_time(store))
}

/// A StatefulSet keeps the pod of an unreachable node until somebody deletes it.
fn reattachment_time(store: &SystemPart<'_, Redis>) -> Derivation {
    let deletion = store
        .constant_term(constant::INTERVENTION)
        .with_description("the on-call engineer deletes the lost pod of the only server");
    let movable = RecoveryResource::Volume.assumed(
        &store.field_path("storage"),
        format!("another node in its zone can attach the volume of {}", store.item),
    );
    response_time(store)
        .then(deletion)
        .then(store.constant_term(constant::VOLUME_DETACH).requiring([movable]))
        .then(start_time(store))
}

/// The volume is lost with its zone. A cache starts empty in another zone, while other data needs a backup.
fn new_volume_time(store: &SystemPart<'_, Redis>, region: &Region, hit: Hit<'_>) -> Derivation {
    let replacement = store
        .constant_term(constant::INTERVENTION)
        .with_description("the on-call engineer replaces the volume of the only server");
    if !backup::keeps_data(store) {
        return response_time(store).then(replacement).then(start_time(store));
    }

    let backup = store.spec.backup.as_ref();
    let needs = backup.and_then(|backup| restores::replacement_needs(store, region, hit, &backup.to));
    let restore = needs.map(|needs| store.constant_term(constant::REDIS_RESTORE).requiring(needs));
    let work = restore.map(|restore| replacement.then(start_time(store)).then(restore));
    let mut repair = store
        .repair_step("the only server and its volume are in the lost zone", SOURCE)
        .with_input(&store.field_path("topology"), "standalone");
    // The advice points at the first input.
    repair.inputs.rotate_right(1);
    // Without `minReplicasToWrite`, a failover has no limit on the lost writes, and would miss the RPO instead.
    repair.outside_fix = Some(
        "for a failover, use a Redis with `topology: sentinel` and `minReplicasToWrite: 1`; for a restore, keep a \
         `backup` outside the zone"
            .into(),
    );
    response_time(store).then(decision::restore_or_repair(store, work, repair))
}

/// The writes that the server has not brought to its disk when it dies.
fn crash_loss(store: &SystemPart<'_, Redis>) -> Option<Derivation> {
    if !backup::keeps_data(store) || !store.spec.has_volume() {
        return backup::snapshot_loss(store);
    }

    let at = store.field_path("persistence.appendFsync");
    Some(match store.spec.persistence.append_fsync {
        AppendFsync::Always => backup::intact_data(),
        AppendFsync::Everysec => {
            let time = Time::new(0, 1000, 2000);
            let unsynced = Term::new("redis-fsync", "the latest writes are not on the disk yet", time, SOURCE);
            unsynced.with_input(&at, "everysec").into()
        }
        AppendFsync::Never => local_snapshot_age(store)
            .with_input(&at, "never")
            .then(store.constant_term(constant::REDIS_SNAPSHOT)),
    })
}

/// Only a rule that a single change triggers limits the age: 3600 s of `3600 1` and `300 100`.
fn local_snapshot_age(store: &SystemPart<'_, Redis>) -> Term {
    let what = "the last snapshot on the volume lacks the latest writes";
    let rules = store.spec.persistence.snapshots.iter();
    match rules.filter_map(|rule| rule.strip_suffix(" 1")?.parse().ok()).min() {
        Some(seconds) => Term::new("redis-save", what, Time::up_to(Duration::from_secs(seconds)), SOURCE),
        None => Term::unbounded("redis-save", what, SOURCE),
    }
}
