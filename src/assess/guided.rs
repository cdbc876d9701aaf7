//! The times of the steps of `hagen recover plan --restore` (X-PG-4).

use super::Estimate;
use super::constants::{self, RESTORE_FINISH, WAL_UPLOAD};
use super::derivation::{Derivation, Term};
use super::region::{command_time, copy_time, pod_start_time};
use super::restore::{data_restore_time, restore_time};
use super::survival::backup::undersized_volume;
use crate::blueprint::raw::{Basis, Replication};
use crate::blueprint::{Blueprint, ItemRef, Postgres};

/// A step that does more than ask a question.
#[derive(Clone, Copy)]
pub(crate) enum RestoreWork {
    Look,
    Flush,
    Copy,
    Stop,
    Seal,
    Keep,
    Replace,
    Pool,
    Open,
    Settle,
}

impl RestoreWork {
    /// The id of the step, without the name of the database.
    pub(crate) const fn id(self) -> &'static str {
        match self {
            Self::Look => "restore.look",
            Self::Flush => "restore.flush",
            Self::Copy => "restore.copy",
            Self::Stop => "restore.stop",
            Self::Seal => "restore.seal",
            Self::Keep => "restore.keep",
            Self::Replace => "restore.replace",
            Self::Pool => "restore.pool",
            Self::Open => "restore.open",
            Self::Settle => "restore.settle",
        }
    }
}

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
pub(crate) const fn needs_standby(cluster: &Postgres) -> bool {
    matches!(
        cluster.spec.replication,
        Replication::SynchronousStrict | Replication::Quorum
    )
}

/// The time of one step, as measured or derived.
pub(crate) fn work_time(
    blueprint: &Blueprint,
    cluster: &Postgres,
    work: RestoreWork,
    newest_is_bad: bool,
) -> Derivation {
    let mut key = format!("{}{}", constants::STEP, work.id());
    if blueprint.postgres.len() > 1 {
        key = format!("{key}.{}", cluster.name);
    }
    let upload = Estimate::from(WAL_UPLOAD.to_term(blueprint, &ItemRef::Postgres(&cluster.name).to_string()));
    let (what, fixed) = match work {
        RestoreWork::Look => ("the archive is read", pod_start_time(1)),
        RestoreWork::Flush => ("the newest writes are archived", upload),
        RestoreWork::Copy => ("a restored copy starts alongside production", pod_start_time(2)),
        RestoreWork::Stop => (
            "the services stop, and the database stops accepting clients",
            pod_start_time(1).then(command_time(3)),
        ),
        RestoreWork::Seal => ("the last writes are archived", upload.then(pod_start_time(1))),
        RestoreWork::Keep => ("the volumes are set to be retained", command_time(3)),
        RestoreWork::Replace => ("the instances stop, and a new instance starts", pod_start_time(3)),
        RestoreWork::Pool => (
            "the database accepts clients again, and the pool commits a write",
            pod_start_time(1).then(command_time(3)),
        ),
        RestoreWork::Open => ("the dependent services start", pod_start_time(1)),
        RestoreWork::Settle => (
            "a full backup is made, and the other instances start",
            settle_time(cluster),
        ),
    };
    let mut term = fixed.to_term(work.id(), what);
    term.inputs.push(constants::built_in(&key, term.time, Basis::Guess, ""));
    let mut derived = Derivation::from(term);
    if matches!(work, RestoreWork::Copy | RestoreWork::Replace) {
        derived = derived.then(data_restore_time(blueprint, cluster, newest_is_bad).unwrap_or_default());
    }
    match constants::find_override(blueprint, &key).filter(|_| !newest_is_bad) {
        Some((time, input)) => Term {
            inputs: vec![input],
            ..Term::new(work.id(), what, time, "X-PG-4")
        }
        .replacing(derived.time)
        .into(),
        None => derived,
    }
}

/// The backup, and then one member after the other.
fn settle_time(cluster: &Postgres) -> Estimate {
    let count = u64::from(cluster.spec.member_count());
    (0..count).fold(pod_start_time(2 * count), |sum, _| sum.then(copy_time(cluster)))
}

/// A restore that a copy proves first. People roll the bad release back while the database is replaced.
pub(crate) fn guided_time(blueprint: &Blueprint, cluster: &Postgres, newest_is_bad: bool) -> Option<Derivation> {
    let by_hand = restore_time(blueprint, cluster, newest_is_bad)?;
    if !cluster.on_kubernetes() {
        return Some(by_hand);
    }
    let time = |work| work_time(blueprint, cluster, work, newest_is_bad);
    let proof = time(RestoreWork::Look)
        .then(time(RestoreWork::Flush))
        .then(time(RestoreWork::Copy));
    if !is_replaceable(blueprint, cluster) {
        return Some(proof.then(by_hand));
    }
    let mut machine = time(RestoreWork::Stop)
        .then(time(RestoreWork::Seal))
        .then(time(RestoreWork::Keep))
        .then(time(RestoreWork::Replace));
    if needs_standby(cluster) {
        machine = machine.then(time(RestoreWork::Settle));
    }
    let people = RESTORE_FINISH
        .to_term(blueprint, &ItemRef::Postgres(&cluster.name).to_string())
        .with_description("the on-call engineer rolls back the bad release and confirms the rollback");
    // The database opens only when the replacement and the people are both done.
    let replaced = machine.in_parallel(people).then(time(RestoreWork::Pool));
    Some(
        proof
            .then(replaced)
            .then(time(RestoreWork::Open))
            .requiring(undersized_volume(cluster)),
    )
}
