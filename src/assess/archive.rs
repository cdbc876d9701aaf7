//! The data loss and the duration of a restore from a WAL archive (X-PG-1, X-PG-3).
//!
//! The archive is that of a database under `postgres` or under `stores`, so an import changes no result.

use super::constants::{BARMAN_WAL_FETCH, Constant, PGBACKREST_WAL_FETCH, RESTORE, RESTORE_FINISH, WAL_UPLOAD};
use super::derivation::{Derivation, Term, UNSET};
use super::step_times::{copy_time, wal_replay_time};
use super::time::{Bound, Time};
use crate::blueprint::cron::Schedule;
use crate::blueprint::postgres_settings::archive_timeout;
use crate::blueprint::raw::PostgresBackup;
use crate::blueprint::raw::declared_stores::{DeclaredBackup, DeclaredStore, RunBy};
use crate::blueprint::units::{Bytes, Duration};
use crate::blueprint::{BackupType, Blueprint, ItemRef, Postgres};
use crate::document::Path;
use crate::path;
use crate::plan::alerts::time::longest_gap;

/// Where the size of the data and the speed of a restore come from.
enum ArchivedData<'a> {
    /// The field `data` of this cluster.
    Cluster(&'a Postgres),
    /// An entry of `stores` has no such figures. This field takes the measured time of a whole restore instead.
    Unmeasured(Path),
}

pub(crate) struct WalArchive<'a> {
    pub blueprint: &'a Blueprint,
    /// The reference whose constants apply.
    pub item: String,
    /// The time to fetch one WAL file.
    fetch: Constant,
    timeout: Duration,
    /// The longest time without a backup of any type.
    base_interval: Duration,
    /// The longest time without a full backup.
    full_interval: Duration,
    /// The fields that set those two times, with their values.
    schedules: Vec<(Path, String)>,
    data: ArchivedData<'a>,
}

/// The writes that an archive lacks: the open segment and its upload. `at` is the field that sets `timeout`.
pub(crate) fn archive_age(blueprint: &Blueprint, item: &str, at: &Path, timeout: Duration) -> Derivation {
    // A timeout of 0 closes a segment only when it is full.
    let time = if timeout.millis() == 0 {
        Time::open_ended(Bound::Unbounded)
    } else {
        Time::up_to(timeout)
    };
    Term::new(
        "archive",
        "the current WAL segment is not archived yet",
        time,
        "archiveTimeout (X-PG-1)",
    )
    .with_input(at, timeout)
    .then(WAL_UPLOAD.to_term(blueprint, item))
}

fn base_interval(backup: &PostgresBackup) -> Duration {
    let schedules = BackupType::made(backup).filter_map(|(_, cron)| Schedule::parse(cron.as_str()).ok());
    let all = Schedule {
        boxes: schedules.flat_map(|schedule| schedule.boxes).collect(),
    };
    all.longest_gap().unwrap_or_else(|| longest_gap(&backup.full))
}

impl<'a> WalArchive<'a> {
    /// `None` unless hagen renders the cluster and its backups.
    pub(crate) fn for_cluster(blueprint: &'a Blueprint, cluster: &'a Postgres) -> Option<Self> {
        let backup = cluster.spec.backup.as_ref().filter(|_| cluster.is_self_hosted())?;
        let at = path!["postgres", cluster.name, "backup"];
        let mut schedules = vec![(at.key("full"), backup.full.to_string())];
        // CloudNativePG makes only full backups.
        let fetch = if cluster.uses_patroni() {
            let incremental = backup.incremental.as_ref().map_or(UNSET, |cron| cron.as_str());
            schedules.push((at.key("incremental"), incremental.to_owned()));
            PGBACKREST_WAL_FETCH
        } else {
            BARMAN_WAL_FETCH
        };

        let fixed_period = blueprint.merged_cluster(cluster).fixed_backup_period();
        Some(Self {
            blueprint,
            item: ItemRef::Postgres(&cluster.name).to_string(),
            fetch,
            timeout: archive_timeout(cluster, backup).1,
            base_interval: fixed_period.unwrap_or_else(|| base_interval(backup)),
            full_interval: fixed_period.unwrap_or_else(|| longest_gap(&backup.full)),
            schedules,
            data: ArchivedData::Cluster(cluster),
        })
    }

    /// `at` is the field of `backup`. Returns `None` unless that field tells how much WAL a restore needs.
    pub(crate) fn for_store(
        blueprint: &'a Blueprint,
        item: &str,
        store: &DeclaredStore,
        at: &Path,
        backup: &DeclaredBackup,
    ) -> Option<Self> {
        let base_interval = backup.base_interval?;
        // WAL-G has not been timed, so it gets the slower of the two times.
        let fetch = if matches!(store.run_by, Some(RunBy::Crunchy | RunBy::Patroni)) {
            PGBACKREST_WAL_FETCH
        } else {
            BARMAN_WAL_FETCH
        };
        Some(Self {
            blueprint,
            item: item.to_owned(),
            fetch,
            timeout: backup.archive_timeout?,
            base_interval,
            full_interval: base_interval,
            schedules: vec![(at.key("baseInterval"), base_interval.to_string())],
            data: ArchivedData::Unmeasured(at.key("restoreTime")),
        })
    }

    /// A restore without a guide: the on-call engineer starts it, and checks its result.
    pub(crate) fn restore_time(&self, is_newest_backup_unusable: bool) -> Derivation {
        self.data_time(is_newest_backup_unusable)
            .then(RESTORE_FINISH.to_term(self.blueprint, &self.item))
    }

    /// The machine's part of a restore. If the newest full backup is bad, the on-call engineer finds that out by
    /// copying it, and takes the one before.
    pub(crate) fn data_time(&self, is_newest_backup_unusable: bool) -> Derivation {
        let mut derived = Derivation::from(self.copy_step("the backup is copied"));
        let mut period = self.base_interval.millis();
        if is_newest_backup_unusable {
            derived = derived.then(self.copy_step("the previous backup is copied"));
            period += self.full_interval.millis();
        }
        let period = Duration::from_millis(period);
        derived = derived.then(self.fetch_step(period)).then(self.replay_step(period));

        let measured = RESTORE.to_term(self.blueprint, &self.item);
        if measured.time.bound == Bound::Known && !is_newest_backup_unusable {
            measured.replacing(derived.time).into()
        } else {
            derived
        }
    }

    /// All data is copied once.
    pub(crate) fn copy_step(&self, what: &str) -> Term {
        match &self.data {
            ArchivedData::Cluster(cluster) => copy_time(cluster).to_term("copy", what),
            ArchivedData::Unmeasured(at) => Term::from_field("copy", what, at, None, "X-PG-3"),
        }
    }

    fn replay_step(&self, period: Duration) -> Term {
        let source = "walPerHour × the time since the last backup / replayThroughput (X-PG-3)";
        let step = match &self.data {
            ArchivedData::Cluster(cluster) => wal_replay_time(cluster, period, source),
            ArchivedData::Unmeasured(at) => {
                let what = format!("up to {period:#} of WAL is replayed");
                Term::from_field("replay", &what, at, None, "X-PG-3")
            }
        };
        self.with_schedules(step)
    }

    /// At best a backup has just ended, and typically half the period has passed.
    fn fetch_step(&self, period: Duration) -> Term {
        let one_file = self.fetch.to_term(self.blueprint, &self.item);
        let files = self.file_count(period);
        let typical = one_file.time.typical.0.saturating_mul(files) / 2;
        let worst = one_file.time.worst.0.saturating_mul(files);
        // The timeout is no input of the step: a remediation would shorten it, which makes more files.
        self.with_schedules(Term {
            time: Time::new(0, typical, worst),
            what: format!("up to {files} WAL files are fetched"),
            source: format!("the time for one file × ({period:#} / archiveTimeout + its WAL / 16 MiB) (X-PG-7)"),
            ..one_file
        })
    }

    /// The most WAL files that a period leaves in the archive (X-PG-7).
    ///
    /// A day with a timeout of 60 s and 200 MiB an hour has 1,440 + 300 files. The counts add up, because the bulk of
    /// the WAL may come in one burst.
    fn file_count(&self, period: Duration) -> u64 {
        const FILE_BYTES: u128 = 16 << 20;
        const HOUR_MILLIS: u128 = 3_600_000;
        // A timeout of 0 closes no file early.
        let closed_early = period.millis().checked_div(self.timeout.millis()).unwrap_or(0);
        // Without `walPerHour`, the replay already makes the time of the restore unknown.
        let per_hour = match &self.data {
            ArchivedData::Cluster(cluster) => cluster.spec.data.as_ref().and_then(|data| data.wal_per_hour),
            ArchivedData::Unmeasured(_) => None,
        };
        let bytes = u128::from(per_hour.map_or(0, Bytes::get)) * u128::from(period.millis());
        let filled = bytes.div_ceil(FILE_BYTES * HOUR_MILLIS);
        closed_early.saturating_add(u64::try_from(filled).unwrap_or(u64::MAX))
    }

    fn with_schedules(&self, step: Term) -> Term {
        self.schedules
            .iter()
            .fold(step, |step, (at, value)| step.with_input(at, value))
    }
}
