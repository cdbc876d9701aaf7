//! Finds the backups that a change removes, suspends, moves or weakens.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::fields::ObjectHazard;
use super::index::IndexedSide;
use super::kinds::{backup_row, field_names};
use super::pods::read_pod;
use super::settings::{is_much_rarer, without_random_suffix};
use crate::diff::kubernetes::read_timing;
use crate::diff::{Risk, RiskRating};
use crate::knowledge::backup_timing::BackupTiming;
use crate::knowledge::catalog::rows::BackupRow;
use crate::knowledge::engines::EngineFamily;
use crate::knowledge::image::image_program;
use crate::knowledge::keys::has_word;
use crate::knowledge::units::Duration;
use crate::kubernetes::backup_clues::BackupClues;
use crate::kubernetes::data_hints::lasting_sections;
use crate::kubernetes::fields::RowFields;
use crate::kubernetes::retention::read_retention;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::backups::cleanup::CleanupLimit;
use crate::scan::backups::databases::DumpedDatabase;
use crate::scan::backups::{BackupJob, DumpDestination};
use crate::scan::containers::ContainerView;

/// A job with one of these words in its name looks after backups, but takes none.
const UPKEEP_WORDS: &str = "alert check cleaner cleanup exporter maintenance monitor prune report unlock verify";

const SCHEDULE_WORDS: &str = "cron expression frequency schedule";

/// An active schedule or destination of backups. A job that runs dumps has one for each dumped database.
#[derive(Clone, Default)]
pub(super) struct ComparedBackup {
    /// The PVCs, datastores or namespaces that it saves. Empty for all that it can reach.
    targets: BTreeSet<String>,
    /// The selectors and exclusions that narrow the targets.
    limits: BTreeSet<String>,
    gap: Option<Duration>,
    /// `None` if backups are kept for ever, or for an unknown time.
    retention: Option<Duration>,
    written_retention: BTreeSet<String>,
    destination: BTreeSet<String>,
    has_log: bool,
    /// `None` unless it is a dump.
    content: Option<DumpContent>,
    /// `None` unless it is a dump whose script shows where it goes.
    reach: Option<DumpReach>,
    /// The PVC that keeps that dump, if it is not uploaded.
    claim: Option<String>,
}

#[derive(Clone)]
struct DumpContent {
    family: EngineFamily,
    database: DumpedDatabase,
    is_partial: bool,
}

impl DumpContent {
    fn leaves_out(&self, other: &Self) -> bool {
        self.family != other.family || self.is_partial && !other.is_partial || self.database.leaves_out(&other.database)
    }
}

/// The safest place that a dump gets to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum DumpReach {
    Pod,
    Volume,
    Remote,
}

/// The ways in which a backup gets weaker, the mildest first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum BackupLoss {
    Rarer(Duration, Duration),
    ShorterRetention,
    NoLog,
    Moved,
    Nearer,
    Narrowed,
    Stopped,
}

fn texts_of<'a>(values: impl IntoIterator<Item = &'a Value>) -> BTreeSet<String> {
    let texts = values.into_iter().map(|value| match value.as_str() {
        Some(text) => text.trim_end_matches('/').to_owned(),
        None => value.to_string(),
    });
    texts.filter(|text| !["", "*", "{}"].contains(&text.as_str())).collect()
}

/// A kind that is named after backups may have its schedule at any depth, as in `creation.schedule.cron.expression`.
fn find_schedule(object: &Value) -> Option<&Value> {
    let spec = &object["spec"];
    let usual = [&spec["schedule"], &spec["schedules"][0]]
        .into_iter()
        .find(|it| it.is_set());
    if usual.is_some() || !has_word(object.text("kind"), "backup snapshot") {
        return usual;
    }
    let mut fields = lasting_sections(spec).into_iter().flat_map(ObjectTree::entries);
    fields.find_map(|(key, value)| (value.is_string() && has_word(key, SCHEDULE_WORDS)).then_some(value))
}

impl ComparedBackup {
    /// `None` if the schedule never runs. One that hagen cannot read is assumed to run.
    fn on_schedule(object: &Value, schedule: &Value) -> Option<Self> {
        let gap = match read_timing(object.text("kind"), without_random_suffix(schedule.text(""))) {
            BackupTiming::Every(gap) => Some(gap),
            BackupTiming::Never(_) => return None,
            BackupTiming::Unreadable(_) => None,
        };
        Some(Self { gap, ..Self::default() })
    }

    fn from_row(row: &BackupRow, fields: &RowFields<'_, Value>) -> Option<Self> {
        let mut switches = [&row.requires, &row.enabled].into_iter();
        if fields.is_on(&row.paused) || switches.any(|paths| !paths.0.is_empty() && !fields.is_on(paths)) {
            return None;
        }
        let is_destination = row.schedule.0.is_empty() && fields.is_on(&row.bucket);
        let gap = if is_destination {
            None
        } else {
            Self::on_schedule(fields.root, fields.first(&row.schedule)?)?.gap
        };

        let selector = row.selection.iter().map(|selection| &selection.selector);
        let limits = row.doubts.iter().map(|doubt| &doubt.when).chain(selector);
        let place = fields.within(fields.destination(row));
        let mut destination = texts_of(place.all(&row.bucket).into_iter().chain(place.all(&row.endpoint)));
        // Velero uses the location of this name if a schedule names none.
        destination.remove("default");
        Some(Self {
            targets: texts_of(fields.all(&row.claim).into_iter().chain(fields.all(&row.store))),
            limits: texts_of(limits.flat_map(|paths| fields.all(paths))),
            gap,
            retention: read_retention(row, fields, gap),
            written_retention: texts_of(fields.all(&row.retention)),
            destination,
            content: None,
            reach: None,
            claim: None,
            has_log: row.log.as_ref().is_some_and(|log| fields.is_on(&log.enabled)),
        })
    }

    pub(super) fn read_all(object: &Value, side: &IndexedSide<'_>) -> Vec<Self> {
        if let Some(row) = backup_row(object) {
            let entries = RowFields::new(object).each(&row.each);
            return entries.iter().filter_map(|entry| Self::from_row(row, entry)).collect();
        }

        // CronJobs, CronWorkflows and the schedules of most backup tools share these fields.
        let spec = &object["spec"];
        let is_active = spec["suspend"] != true && spec["paused"] != true && spec["enabled"] != false;
        let Some(schedule) = find_schedule(object).filter(|_| is_active) else {
            return Vec::new();
        };
        Self::on_schedule(object, schedule).map_or_else(Vec::new, |backup| backup.with_job(object, side))
    }

    /// Empty unless the scheduled object runs a dump, or has the kind, the name or the image of a backup.
    fn with_job(self, object: &Value, side: &IndexedSide<'_>) -> Vec<Self> {
        let mut clues = BackupClues::default();
        clues.add_text(object.text("kind"));
        clues.add_text(object.text("metadata.name"));

        if let Some(pod) = read_pod(object) {
            let containers = ContainerView::read_pod(&pod, &|kind, name| side.find_core(kind, pod.namespace, name));
            let job = BackupJob::read(pod, &containers);
            let dumps = Vec::from_iter((0..job.steps.len()).flat_map(|step| self.read_dumps(&job, step)));
            if !dumps.is_empty() {
                return dumps;
            }
            for container in &containers {
                clues.add_text(image_program(container.image()));
            }
        }
        Vec::from_iter((clues.names_backup() && !clues.has_any(UPKEEP_WORDS)).then_some(self))
    }

    /// One backup on this schedule for each database that a step dumps.
    fn read_dumps(&self, job: &BackupJob<'_, Value>, step: usize) -> Vec<Self> {
        let Some(dump) = &job.steps[step].dump else {
            return Vec::new();
        };
        let mut backup = self.clone();
        backup.add_destination(job, step);

        let mut backups = Vec::new();
        for database in &dump.databases {
            backup.content = Some(DumpContent {
                family: dump.family,
                database: database.clone(),
                is_partial: dump.is_partial,
            });
            backups.push(backup.clone());
        }
        backups
    }

    fn add_destination(&mut self, job: &BackupJob<'_, Value>, dump: usize) {
        self.reach = match job.destination(dump) {
            DumpDestination::Pod(_) => Some(DumpReach::Pod),
            DumpDestination::Volume(volume) => {
                self.add_cleanup(job, volume);
                let claim = job.pod.volume(volume).at("persistentVolumeClaim.claimName");
                self.claim = claim.as_str().map(str::to_owned);
                Some(DumpReach::Volume)
            }
            DumpDestination::Remote => Some(DumpReach::Remote),
            DumpDestination::Unknown => None,
        };
    }

    /// A script removes old dumps by their age or by their number. If it does both, the shorter time applies.
    fn add_cleanup(&mut self, job: &BackupJob<'_, Value>, volume: &str) {
        let mut times = Vec::new();
        for limit in job.steps.iter().flat_map(|step| step.cleanup_limits(volume)) {
            match limit {
                CleanupLimit::Age(age) => {
                    self.written_retention.insert(age.to_string());
                    times.push(*age);
                }
                CleanupLimit::Count(count) => {
                    self.written_retention.insert(count.to_string());
                    times.extend(self.gap.map(|gap| Duration::from_secs(u64::from(*count) * gap.secs())));
                }
            }
        }
        self.retention = times.into_iter().min();
    }

    /// What is lost if `new` takes the place of this backup.
    fn compare_with(&self, new: &Self) -> Option<BackupLoss> {
        let has_targets = new.targets.is_empty() || !self.targets.is_empty() && self.targets.is_subset(&new.targets);
        // More frequent runs shorten the time that a number of backups spans, but nobody has given anything up.
        let is_shorter = self.written_retention != new.written_retention
            && new.retention.is_some()
            && (self.retention.is_none() || new.retention < self.retention);
        // A dump that leaves its PVC for an upload only gets safer.
        let has_other_claim = self.claim.is_some() && new.claim.is_some() && self.claim != new.claim;
        let contents = self.content.as_ref().zip(new.content.as_ref());
        let dumps_less = contents.is_some_and(|(old, new)| new.leaves_out(old));
        let gaps = self.gap.zip(new.gap);
        let rarer_gaps = gaps.filter(|&(before, after)| is_much_rarer(before, after));

        if !has_targets || dumps_less || !new.limits.is_subset(&self.limits) {
            Some(BackupLoss::Narrowed)
        } else if new.reach.is_some() && new.reach < self.reach {
            Some(BackupLoss::Nearer)
        } else if self.destination != new.destination || has_other_claim {
            Some(BackupLoss::Moved)
        } else if self.has_log && !new.has_log {
            Some(BackupLoss::NoLog)
        } else if is_shorter {
            Some(BackupLoss::ShorterRetention)
        } else {
            rarer_gaps.map(|(before, after)| BackupLoss::Rarer(before, after))
        }
    }
}

impl BackupLoss {
    fn rating(&self) -> RiskRating {
        let (why, how) = match self {
            Self::Rarer(before, after) => (
                &*format!("the time between two backups grows from {before:#} to {after:#}, so a restore loses more"),
                "keep the schedule, unless your RPO allows the longer time",
            ),
            Self::ShorterRetention => (
                "the retention is shorter, so older backups are deleted",
                "keep the retention, or first copy the backups that you still need",
            ),
            Self::NoLog => (
                "the log is no longer saved, so a restore loses all writes since the last backup",
                "keep point-in-time recovery enabled",
            ),
            Self::Moved => (
                "backups go to another destination, which may not contain the earlier ones",
                "keep the old destination until a backup in the new one has been restored",
            ),
            Self::Nearer => (
                "the dump is no longer uploaded, or no longer outlives its pod",
                "keep the upload and the volume",
            ),
            Self::Narrowed => (
                "this backup no longer covers all the data that it covered",
                "keep its selection, or add another backup of that data",
            ),
            Self::Stopped => (
                "these backups are no longer taken",
                "keep them until another backup covers the same data",
            ),
        };
        RiskRating::new(Risk::DataLoss, why.to_owned()).by(how)
    }

    /// The fields that can cause this loss. A CronJob has no row.
    fn fields(&self, row: Option<&'static BackupRow>) -> Vec<&'static str> {
        let Some(row) = row else {
            return match self {
                Self::Rarer(..) | Self::Stopped => vec!["suspend", "paused", "enabled", "schedule", "schedules"],
                _ => vec!["command", "args", "env", "volumes"],
            };
        };
        match self {
            Self::Rarer(..) => field_names([&row.schedule]),
            Self::ShorterRetention => field_names([&row.retention]),
            Self::NoLog => field_names(row.log.iter().map(|log| &log.enabled)),
            Self::Moved | Self::Nearer => field_names([&row.bucket, &row.endpoint]),
            Self::Narrowed => field_names(row.doubts.iter().map(|it| &it.when).chain([&row.claim, &row.store])),
            Self::Stopped => field_names([&row.paused, &row.enabled, &row.requires, &row.schedule, &row.each]),
        }
    }
}

/// The backups of the objects that a change adds, by kind and namespace. They may continue those of another object.
pub(super) struct AddedBackups<'a>(BTreeMap<[&'a str; 2], Vec<ComparedBackup>>);

fn kind_and_namespace(object: &Value) -> [&str; 2] {
    [object.text("kind"), object.text("metadata.namespace")]
}

impl<'a> AddedBackups<'a> {
    pub(super) fn find(old: &IndexedSide<'a>, new: &IndexedSide<'a>) -> Self {
        let mut added = BTreeMap::<_, Vec<_>>::new();
        for (_, &object) in new.objects.iter().filter(|(id, _)| !old.objects.contains_key(id)) {
            let backups = ComparedBackup::read_all(&object.value, new);
            added
                .entry(kind_and_namespace(&object.value))
                .or_default()
                .extend(backups);
        }
        Self(added)
    }

    /// The worst loss among the backups of an object that no added object makes up for.
    pub(super) fn find_loss(
        &self,
        object: &Value,
        before: &[ComparedBackup],
        after: &[ComparedBackup],
    ) -> Option<ObjectHazard> {
        let mut worst = None;
        for backup in before {
            let mut added = self.0.get(&kind_and_namespace(object)).into_iter().flatten();
            if added.any(|new| backup.compare_with(new).is_none()) {
                continue;
            }
            // `None` sorts first, so one remaining backup that is no weaker is enough.
            let mildest = after.iter().map(|new| backup.compare_with(new)).min();
            worst = worst.max(mildest.unwrap_or(Some(BackupLoss::Stopped)));
        }
        worst.map(|loss| ObjectHazard::new(&loss.fields(backup_row(object)), loss.rating()))
    }
}
