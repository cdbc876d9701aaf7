//! The guided restore of a database under `postgres`: whether a plan can replace it, and how long that takes.

use super::archive::WalArchive;
use super::derivation::Derivation;
use super::guided_steps::{GuidedRestore, RestoreWork};
use super::restore::{restore_doubts, restore_time};
use super::step_times::copy_time;
use super::survival::backup::undersized_volume;
use crate::blueprint::raw::Replication;
use crate::blueprint::{Blueprint, ItemRef, Postgres};

/// Whether a plan can replace the cluster. Otherwise another cluster would keep the discarded history.
pub(crate) fn is_replaceable(blueprint: &Blueprint, cluster: &Postgres) -> bool {
    let is_followed = |other: &Postgres| {
        other
            .spec
            .follows
            .as_ref()
            .is_some_and(|source| source.parts().1 == cluster.name)
    };
    cluster.spec.cross_region.is_none() && cluster.spec.follows.is_none() && !blueprint.postgres.iter().any(is_followed)
}

/// Whether a primary without standbys refuses commits, so that clients must wait for the other members.
pub(crate) fn needs_standby(cluster: &Postgres) -> bool {
    matches!(
        cluster.spec.replication(),
        Replication::SynchronousStrict | Replication::Quorum
    )
}

fn describe_restore<'a>(blueprint: &'a Blueprint, cluster: &'a Postgres) -> GuidedRestore<'a> {
    let step_suffix = if blueprint.postgres.len() > 1 {
        format!(".{}", cluster.name)
    } else {
        String::new()
    };
    GuidedRestore {
        blueprint,
        item: ItemRef::Postgres(&cluster.name).to_string(),
        archive: WalArchive::for_cluster(blueprint, cluster),
        doubts: restore_doubts(blueprint, cluster),
        step_suffix,
        members: cluster.spec.member_count(),
        copy_time: copy_time(cluster),
        needs_standby: needs_standby(cluster),
    }
}

/// The time of one step of a cluster's plan.
pub(crate) fn work_time(blueprint: &Blueprint, cluster: &Postgres, work: RestoreWork) -> Derivation {
    describe_restore(blueprint, cluster).work_time(work, false)
}

/// The restore of a cluster as its runbook or plan does it.
pub(crate) fn guided_time(
    blueprint: &Blueprint,
    cluster: &Postgres,
    is_newest_backup_unusable: bool,
) -> Option<Derivation> {
    let by_hand = restore_time(blueprint, cluster, is_newest_backup_unusable)?;
    if !cluster.on_kubernetes() {
        return Some(by_hand);
    }
    let guided = describe_restore(blueprint, cluster);
    if !is_replaceable(blueprint, cluster) {
        return Some(guided.proof_time(is_newest_backup_unusable).then(by_hand));
    }
    Some(
        guided
            .total_time(is_newest_backup_unusable)
            .requiring(undersized_volume(cluster)),
    )
}
