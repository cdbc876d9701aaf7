//! The return of a datastore's lost pods with their volumes, whether hagen renders the datastore or only reads it.

use super::case::Effect;
use super::commits::leaderless_alarm;
use super::lost_replicas::Hit;
use super::system::SystemPart;
use super::worst_case::is_tolerable;
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::RecoveryResource;
use crate::blueprint::raw::Storage;
use crate::blueprint::raw::volume_claims::VolumeScope;
use crate::blueprint::{Postgres, Region};

/// Whether the volumes of a datastore under `postgres` or `redis` outlive a fault, and another node can attach them.
///
/// As for a manifest, a volume is taken to belong to one zone, unless the name of its class suggests otherwise.
pub(super) fn can_reattach(storage: Option<&Storage>, region: &Region, hit: Hit<'_>) -> bool {
    let class = storage.and_then(|storage| storage.class.as_ref());
    let hint = class.and_then(|class| VolumeScope::storage_hint(class.as_str()));
    let scope = hint.unwrap_or(Some(VolumeScope::Zone));
    match hit {
        // That scenario asks what is left without the machine and its disk.
        Hit::Primaries(_) => false,
        Hit::Nodes(_) => scope > Some(VolumeScope::Node),
        Hit::Zones(lost) => {
            let has_zone_left = region.spec.zones.iter().any(|zone| !lost.contains(&zone.as_str()));
            has_zone_left && scope > Some(VolumeScope::Zone)
        }
    }
}

/// The step in which the on-call engineer frees a volume. Kubernetes keeps the pod of an unreachable node until
/// somebody deletes it.
pub(super) fn pod_deletion<T>(store: &SystemPart<'_, T>, reason: &str) -> Term {
    store
        .constant_term(constant::INTERVENTION)
        .with_description(format!("the on-call engineer deletes the lost pod, because {reason}"))
}

/// The move of a volume for which [`can_reattach`] is true.
pub(super) fn volume_move<T>(store: &SystemPart<'_, T>) -> Term {
    let movable = RecoveryResource::Volume.assumed(
        &store.field_path("storage"),
        format!("another node in its zone can attach the volume of {}", store.item),
    );
    store.constant_term(constant::VOLUME_DETACH).requiring([movable])
}

/// The effect on a database that cannot fail over, because of `obstacle`.
///
/// `blocked` is its repair or its restore. Unless that meets the objectives, the lost instances return with their
/// volumes if they can, and lose only `loss`.
pub(super) fn or_reattachment(
    cluster: &SystemPart<'_, Postgres>,
    hit: Hit<'_>,
    obstacle: &Term,
    blocked: Effect,
    loss: Derivation,
) -> Effect {
    let storage = cluster.spec.storage.as_ref();
    let can_return = cluster.on_kubernetes() && can_reattach(storage, cluster.blueprint.primary(), hit);
    if !can_return || is_tolerable(cluster, hit.scenario(), &blocked) {
        return blocked;
    }

    // The last input of the obstacle is the field whose change would allow a failover.
    let mut deletion = pod_deletion(cluster, "no other instance can take its place");
    deletion.inputs.extend(obstacle.inputs.last().cloned());
    let outage = cluster
        .time_to_respond(leaderless_alarm(cluster))
        .then(deletion)
        .then(volume_move(cluster))
        .then(cluster.constant_term(constant::CRASH_RECOVERY));
    Effect::new(outage).with_loss(loss)
}
