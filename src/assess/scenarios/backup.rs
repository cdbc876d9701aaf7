//! Restores from backups, and the loss of a backup store.

use super::case::{Case, Effect};
use super::system::{Part, System};
use crate::assess::constants as constant;
use crate::assess::region as times;
use crate::assess::time::{Bound, Time};
use crate::assess::working::{Term, UNSET, Working};
use crate::blueprint::BackupType;
use crate::blueprint::cron::Schedule;
use crate::blueprint::raw::{Manager, PostgresBackup, Reference, Usage};
use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, Redis, Region};
use crate::path;
use crate::plan::alerts::time::longest_gap;

fn no_backup<T>(part: &Part<'_, T>) -> Working {
    Term::unbounded("no-backup", format!("`{}` is not set, so nothing can be restored", part.field("backup")), "X-PG-2")
        .into()
}

/// What a restore from the archive loses.
pub fn archive_loss(cluster: &Part<'_, Postgres>) -> Working {
    match (cluster.spec.manager, &cluster.spec.backup) {
        (Manager::Patroni, None) => no_backup(cluster),
        (Manager::Patroni, Some(backup)) => {
            let timeout = backup.archive_timeout;
            let time = if timeout.millis() == 0 { Time::open(Bound::Unbounded) } else { Time::up_to(timeout) };
            Term::new("archive", "the current WAL segment is not archived yet", time, "archiveTimeout (X-PG-1)")
                .field(&cluster.field("backup.archiveTimeout"), timeout)
                .then(cluster.constant(constant::WAL_UPLOAD))
        }
        (Manager::Supabase, _) => cluster.constant(constant::SUPABASE_BACKUP_AGE).into(),
        _ => cluster.constant(constant::PROVIDER_BACKUP_AGE).into(),
    }
}

/// Whether a lost key is lost data.
pub const fn keeps_data(store: &Redis) -> bool {
    matches!(store.spec.usage, Usage::Sessions | Usage::Queue)
}

/// What a restore from the last snapshot loses.
pub fn snapshot_loss(store: &Part<'_, Redis>) -> Option<Working> {
    keeps_data(store).then(|| match &store.spec.backup {
        None if store.is_rendered() => no_backup(store),
        None => store.constant(constant::PROVIDER_BACKUP_AGE).into(),
        Some(backup) => Term::new(
            "snapshot",
            "the last snapshot ages",
            Time::up_to(longest_gap(&backup.snapshot)),
            "the longest gap of the schedule (X-PG-2)",
        )
        .field(&store.field("backup.snapshot"), &backup.snapshot)
        .then(store.constant(constant::REDIS_SNAPSHOT)),
    })
}

/// The longest time without a backup of any type.
fn base_interval(backup: &PostgresBackup) -> Duration {
    let schedules = BackupType::made(backup).filter_map(|(_, cron)| Schedule::parse(cron.as_str()).ok());
    let all = Schedule { boxes: schedules.flat_map(|schedule| schedule.boxes).collect() };
    all.longest_gap().unwrap_or_else(|| longest_gap(&backup.full))
}

/// The replay of the WAL of a period.
fn replay(cluster: &Part<'_, Postgres>, backup: &PostgresBackup, period: Duration) -> Term {
    let data = cluster.spec.data.as_ref();
    let (wal, rate) = (data.and_then(|data| data.wal_per_hour), data.and_then(|data| data.replay_throughput));
    let millis = wal.zip(rate).map_or(0, |(wal, rate)| {
        u128::from(wal.get()) * u128::from(period.millis()) / u128::from(rate.per_hour().max(1))
    });
    let time = Time::between(0, u64::try_from(millis).unwrap_or(u64::MAX));
    Term::new(
        "replay",
        format!("up to {period} of WAL is replayed"),
        time,
        "walPerHour × the time since the last backup / replayThroughput (X-PG-3)",
    )
    .field(&cluster.field("backup.full"), &backup.full)
    .field(&cluster.field("backup.incremental"), backup.incremental.as_ref().map_or(UNSET, |cron| cron.as_str()))
    .needs(&cluster.field("data.walPerHour"), wal)
    .needs(&cluster.field("data.replayThroughput"), rate)
}

/// Until people have decided to restore.
fn decided<T>(part: &Part<'_, T>) -> Working {
    let (at, time) = (path!["operations", "decision", "restore"], part.blueprint.spec.operations.decision.restore);
    part.called(part.symptom())
        .then(Term::written("decide", "people choose the moment to restore", &at, time, "X-PG-4").by_people())
}

const UNNOTICED: &str = "The outage counts from the first failing request. The loss counts up to the damage; a restore in place also drops what was written after it.";

/// A restore to a point in time. If the newest full backup is bad, people find that out by copying it, and take the one before.
fn restored(cluster: &Part<'_, Postgres>, newest_is_bad: bool) -> Effect {
    let work = match &cluster.spec.backup {
        _ if !cluster.is_rendered() => cluster.constant(constant::PROVIDER_RESTORE).into(),
        None => no_backup(cluster),
        Some(backup) => {
            let mut copied = Working::from(times::copy(cluster).term("copy", "the backup is copied"));
            let mut period = base_interval(backup).millis();
            if newest_is_bad {
                copied = copied.then(times::copy(cluster).term("copy", "the former backup is copied"));
                period += longest_gap(&backup.full).millis();
            }
            let derived = copied.then(replay(cluster, backup, Duration::from_millis(period)));
            let measured = cluster.constant(constant::RESTORE);
            let data = if measured.time.bound == Bound::Known && !newest_is_bad { measured.into() } else { derived };
            data.then(cluster.constant(constant::RESTORE_FINISH))
        }
    };
    Effect::new(decided(cluster).then(work)).losing(archive_loss(cluster)).note(UNNOTICED)
}

fn reloaded(store: &Part<'_, Redis>, newest_is_bad: bool) -> Effect {
    let work = if store.is_rendered() { constant::REDIS_RESTORE } else { constant::PROVIDER_RESTORE };
    let loss = snapshot_loss(store).map(|loss| if newest_is_bad { loss.clone().then(loss) } else { loss });
    Effect::new(decided(store).then(store.constant(work))).losing(loss).note(UNNOTICED)
}

pub fn corruption(system: &System<'_>) -> Vec<Case> {
    let cases = |item: &str, effect: &dyn Fn(bool) -> Effect| {
        let effect = |newest_is_bad| [(item.to_owned(), effect(newest_is_bad))];
        [
            Case::new("data is damaged or deleted", effect(false)),
            Case::second("the newest full backup is bad", effect(true)),
        ]
        .map(|case| case.of(item))
    };
    let clusters = system.postgres().flat_map(|cluster| cases(&cluster.item, &|bad| restored(&cluster, bad)));
    clusters
        .chain(
            system
                .redis()
                .filter(|store| keeps_data(store))
                .flat_map(|store| cases(&store.item, &|bad| reloaded(&store, bad))),
        )
        .collect()
}

pub fn store(system: &System<'_>) -> Vec<Case> {
    let mut cases = Vec::new();
    for name in system.blueprint.spec.backup.keys() {
        let lost = format!("backup.{name}");
        let (mut first, mut second) = (Vec::new(), Vec::new());
        let mut add = |item: &str, to: &[Reference], goes_on: Effect, restore: &dyn Fn() -> Effect| {
            if to.iter().any(|reference| reference.as_str() == lost) {
                let gone =
                    || Working::from(Term::unbounded("no-backup", "no other destination has a backup", "F-MS-13"));
                first.push((item.to_owned(), goes_on));
                second
                    .push((item.to_owned(), if to.len() > 1 { restore() } else { Effect::new(gone()).losing(gone()) }));
            }
        };
        let goes_on = || Effect::new(Term::nothing("no request waits for a backup", "X-PG-1"));
        for cluster in system.postgres() {
            let to = cluster.spec.backup.as_ref().map_or(&[][..], |backup| &backup.to);
            let piles_up = goes_on()
                .note("WAL piles up on the primary until the destination returns or you remove it; see full-disk.");
            add(&cluster.item, to, piles_up, &|| restored(&cluster, false));
        }
        for store in system.redis() {
            add(&store.item, store.spec.backup.as_ref().map_or(&[], |backup| &backup.to), goes_on(), &|| {
                reloaded(&store, false)
            });
        }
        cases.extend(
            [Case::new("the destination is lost", first), Case::second("data is damaged, too", second)]
                .map(|case| case.of(&lost)),
        );
    }
    cases
}

/// The loss if only the backups outside of some regions survive. `loss` is that of a restore from the nearest ones.
pub fn loss_off_site<T>(part: &Part<'_, T>, to: &[Reference], lost: &[&Region], loss: Working) -> Working {
    let survives = |place: &String| lost.iter().all(|region| !region.is_called(place));
    let delay = |reference: &Reference| {
        let name = reference.parts().1;
        let destination = part.blueprint.spec.backup.get(name)?;
        let at = path!["backup", name, "region"];
        Some(if destination.region.as_ref().is_none_or(survives) {
            Term::nothing(format!("{reference} survives if it lies elsewhere"), "R-BK-04")
                .needs(&at, destination.region.as_ref())
        } else if destination.replicate_to.as_ref().is_some_and(survives) {
            constant::BUCKET_REPLICATION.of(part.blueprint, reference.as_str())
        } else {
            Term::unbounded("no-backup", "every backup is lost with the region", "R-BK-04")
        })
    };
    to.iter().filter_map(delay).min_by_key(|delay| delay.time).into_iter().fold(loss, Working::then)
}
