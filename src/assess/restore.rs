//! The time to restore PostgreSQL from its backups (X-PG-3).

use super::constants::{RESTORE, RESTORE_FINISH};
use super::derivation::{Derivation, Term, UNSET};
use super::region::copy_time;
use super::survival::backup::undersized_volume;
use super::survival::standby::wal_replay_time;
use super::time::Bound;
use crate::blueprint::cron::Schedule;
use crate::blueprint::raw::{PostgresBackup, Strategy};
use crate::blueprint::units::Duration;
use crate::blueprint::{BackupType, Blueprint, ItemRef, Postgres, Redis, Region, strategy};
use crate::path;
use crate::plan::alerts::time::longest_gap;

/// The longest time without a backup of any type.
fn base_interval(backup: &PostgresBackup) -> Duration {
    let schedules = BackupType::made(backup).filter_map(|(_, cron)| Schedule::parse(cron.as_str()).ok());
    let all = Schedule { boxes: schedules.flat_map(|schedule| schedule.boxes).collect() };
    all.longest_gap().unwrap_or_else(|| longest_gap(&backup.full))
}

/// The replay of the WAL of a period.
fn replay_time(cluster: &Postgres, backup: &PostgresBackup, period: Duration) -> Term {
    let at = path!["postgres", cluster.name, "backup"];
    let source = "walPerHour × the time since the last backup / replayThroughput (X-PG-3)";
    let replay = wal_replay_time(cluster, period, source).with_input(&at.key("full"), &backup.full);
    // CloudNativePG makes only full backups.
    if !cluster.uses_patroni() {
        return replay;
    }
    replay.with_input(&at.key("incremental"), backup.incremental.as_ref().map_or(UNSET, |cron| cron.as_str()))
}

/// A restore, if hagen renders the cluster and its backups. If the newest full backup is bad, people find that out by
/// copying it, and take the one before.
pub(crate) fn restore_time(blueprint: &Blueprint, cluster: &Postgres, newest_is_bad: bool) -> Option<Derivation> {
    Some(
        data_restore_time(blueprint, cluster, newest_is_bad)?
            .requiring(undersized_volume(cluster))
            .then(RESTORE_FINISH.to_term(blueprint, &ItemRef::Postgres(&cluster.name).to_string())),
    )
}

/// Whether a failover must create the Redis store in this region, because its strategy keeps no standby there.
pub(crate) fn is_recreated(blueprint: &Blueprint, store: &Redis, region: &Region) -> bool {
    let strategy = strategy::for_item(&blueprint.spec, &store.spec.objectives, store.spec.tier.as_ref());
    strategy == Strategy::BackupAndRestore
        && store.on_kubernetes()
        && store.in_region(blueprint.primary())
        && !store.in_region(region)
}

/// The machine's part of a restore.
pub(crate) fn data_restore_time(blueprint: &Blueprint, cluster: &Postgres, newest_is_bad: bool) -> Option<Derivation> {
    let (backup, item) = (
        cluster.spec.backup.as_ref().filter(|_| cluster.is_self_hosted())?,
        ItemRef::Postgres(&cluster.name).to_string(),
    );
    let mut copied = Derivation::from(copy_time(cluster).to_term("copy", "the backup is copied"));
    let mut period = base_interval(backup).millis();
    if newest_is_bad {
        copied = copied.then(copy_time(cluster).to_term("copy", "the previous backup is copied"));
        period += longest_gap(&backup.full).millis();
    }
    let derived = copied.then(replay_time(cluster, backup, Duration::from_millis(period)));
    let measured = RESTORE.to_term(blueprint, &item);
    Some(if measured.time.bound == Bound::Known && !newest_is_bad {
        measured.replacing(derived.time).into()
    } else {
        derived
    })
}
