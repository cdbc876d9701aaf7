//! Commit durability, leases and the missing-leader alert, for both Patroni and CloudNativePG.

use super::case::Effect;
use super::system::SystemPart;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::Alarm;
use crate::assess::requirement::RecoveryResource;
use crate::assess::time::{Bound, Time};
use crate::blueprint::raw::ConsensusKind;
use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, PostgresRuntime};
use crate::document::Path;
use crate::plan::alert_timing;

type CommitPart<'a> = SystemPart<'a, Postgres>;

/// The alert that fires when no failover comes.
pub(crate) fn leaderless_alarm(cluster: &CommitPart<'_>) -> Alarm {
    let mut alarm = Alarm::new(match cluster.runtime() {
        PostgresRuntime::Cnpg => alert_timing::CNPG_LEADER_MISSING,
        PostgresRuntime::Patroni | PostgresRuntime::External => alert_timing::patroni_leader_missing(cluster),
    });
    // The alert reads one of CloudNativePG's default queries.
    let block = cluster.blueprint.merged_cluster(cluster).block;
    alarm.has_signal = block.spec.at("monitoring.disableDefaultQueries") != true;
    alarm
}

/// The field that sets how many standbys confirm a commit.
pub(super) fn standby_count_field(cluster: &CommitPart<'_>) -> Path {
    let merged = cluster.blueprint.merged_cluster(cluster);
    if !merged.keeps_replication() {
        cluster.field_path("synchronousNodes")
    } else if merged.block.spec.at("postgresql.synchronous").is_object() {
        merged.block_field("spec.postgresql.synchronous.number")
    } else {
        merged.block_field("spec.maxSyncReplicas")
    }
}

/// The value of `synchronous_commit`, if commits wait for no standby.
pub(crate) fn local_commit(cluster: &Postgres) -> Option<String> {
    let written = cluster
        .spec
        .parameters
        .iter()
        .find(|(name, _)| name.as_str().eq_ignore_ascii_case("synchronous_commit"));
    written
        .map(|(_, value)| value.0.to_lowercase())
        .filter(|value| ["off", "local", "false", "no", "0"].contains(&value.as_str()))
}

/// The data loss of a crash from which the primary recovers.
pub(crate) fn crash_loss(cluster: &CommitPart<'_>) -> Derivation {
    let Some(value) = local_commit(cluster).filter(|value| value != "local") else {
        return no_loss();
    };
    let term = Term::new(
        "unflushed",
        "commits are not on disk yet",
        Time::between(0, 600),
        "3 × the default wal_writer_delay (F-PG-05)",
    );
    term.with_input(&cluster.field_path("parameters.synchronous_commit"), value)
        .into()
}

/// Makes the data loss of a lost machine unknown. `at` is the field that turns `fsync` off.
///
/// A standby does not help: the instance that lost its power returns with damage that nothing shows, and a later
/// failover may promote it.
pub(super) fn without_fsync(effect: Effect, at: &Path) -> Effect {
    let reason = "`fsync` is off, so the loss of a machine can corrupt the data of its instance without any sign";
    let need = RecoveryResource::Volume.unknown(at, reason, format!("remove `{at}`"));
    Effect {
        loss: effect.loss.map(|loss| loss.requiring([need])),
        ..effect
    }
}

pub(crate) fn no_loss() -> Derivation {
    Term::zero_time(
        "no standby is promoted, and the primary's disk keeps every commit",
        "X-PT-3",
    )
    .into()
}

/// The repair after a fault that takes `lost` members, among which may be all that confirmed a commit.
pub(crate) fn unconfirmed_standbys(cluster: &CommitPart<'_>, why: &str, source: &str, lost: usize) -> Term {
    let at = standby_count_field(cluster);
    let repair = cluster
        .repair_step(why, source)
        .with_input(&at, cluster.spec.synchronous_nodes);
    let fix = format!("set `{at}` to {lost}, or run at most one instance in each zone");
    let need = (repair.time.bound == Bound::Unbounded).then(|| RecoveryResource::Standby.lost(&at, why, fix));
    repair.requiring(need)
}

/// The writes of an asynchronous Patroni leader since it last published its position. No limit on the lag covers them.
pub(super) fn unpublished_writes(ttl: Duration, wait: Duration) -> Term {
    Term::new(
        "unpublished",
        "the standbys may lack the latest writes",
        Time::new(0, wait.millis() / 2, ttl.millis()),
        "ttl (X-PT-10, X-PT-14)",
    )
}

pub(super) fn lease_expiry(ttl: Duration, wait: Duration, consensus: ConsensusKind) -> Term {
    let (late, source) = match consensus {
        ConsensusKind::Etcd => (0, "ttl − loopWait … ttl (X-PT-1)"),
        ConsensusKind::Kubernetes => (wait.millis() + 500, "ttl − loopWait … ttl + loopWait + 0.5 s (X-PT-2)"),
    };
    let time = Time::between(ttl.millis().saturating_sub(wait.millis()), ttl.millis() + late);
    Term::new("lease", "the leader key expires", time, source)
}
