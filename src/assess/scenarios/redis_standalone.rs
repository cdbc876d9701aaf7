//! Failures of a standalone Redis. Nothing takes over, so each outage lasts until its one pod runs again (X-RD-20).

use super::backup::whole_shard_loss;
use super::case::Effect;
use super::lost_replicas::Hit;
use super::reattachment::{can_reattach, pod_deletion, volume_move};
use super::redis_persistence::unsaved_writes;
use super::system::SystemPart;
use super::{backup, decision, rescheduling, restores, service};
use crate::assess::constants::{self as constant, Constant};
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::Alarm;
use crate::assess::time::Time;
use crate::blueprint::redis_topology::EPHEMERAL_TOLERATION;
use crate::blueprint::service::START;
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
        Hit::Nodes(_) | Hit::Zones(_) if has_volume && can_reattach(store.spec.storage.as_ref(), region, hit) => {
            Effect::new(reattachment_time(store)).with_loss(crash_loss(store))
        }
        Hit::Nodes(_) | Hit::Zones(_) if has_volume => {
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

fn reattachment_time(store: &SystemPart<'_, Redis>) -> Derivation {
    response_time(store)
        .then(pod_deletion(store, "it is the only server"))
        .then(volume_move(store))
        .then(start_time(store))
}

/// The volume is lost with its node or zone. A cache starts empty elsewhere, while other data needs a backup.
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
    let place = if matches!(hit, Hit::Zones(_)) {
        "in the lost zone"
    } else {
        "on the lost node"
    };
    let mut repair = store
        .repair_step(&format!("the only server and its volume are {place}"), SOURCE)
        .with_input(&store.field_path("topology"), "standalone");
    // The advice points at the first input.
    repair.inputs.rotate_right(1);
    // Without `minReplicasToWrite`, nothing limits the writes that a failover loses.
    repair.outside_fix = Some(
        "for a failover, use a Redis with `topology: sentinel` and `minReplicasToWrite: 1`; for a restore, keep a \
         `backup` outside the zone"
            .into(),
    );
    response_time(store).then(decision::restore_or_repair(store, work, repair))
}

/// The data loss if the server dies, and its volume survives.
fn crash_loss(store: &SystemPart<'_, Redis>) -> Option<Derivation> {
    if !backup::keeps_data(store) || !store.spec.has_volume() {
        return backup::snapshot_loss(store);
    }

    Some(unsaved_writes(store, store.spec.persistence()))
}
