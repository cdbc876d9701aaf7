//! Rates changes to backup schedules, restore tests and CloudNativePG's archives.

use serde_json::Value;

use super::subject::{ChangedField, RiskSubject, StorePart};
use crate::blueprint::cloudnative::{HOOK_DIRECTORY, HOOK_VARIABLE, PLUGIN};
use crate::blueprint::units::Duration;
use crate::diff::content::settings::rarer_backups;
use crate::diff::{Risk, RiskRating};
use crate::knowledge::backup_timing::{BackupTiming, ScheduleDialect};
use crate::knowledge::quantities::barman_retention_days;
use crate::kubernetes::tree::ObjectTree;

/// The variables that hagen gives the backup sidecar. Any other one may select an endpoint or a login.
const SIDECAR_VARIABLES: [&str; 3] = [
    "AWS_DEFAULT_REGION",
    "AWS_REQUEST_CHECKSUM_CALCULATION",
    "AWS_RESPONSE_CHECKSUM_VALIDATION",
];

/// The rating of a scheduled job that no longer runs, if it protects data.
pub(super) fn stopped_rating(subject: RiskSubject<'_>) -> Option<RiskRating> {
    match subject.part? {
        StorePart::Backup | StorePart::Snapshot => {
            Some(RiskRating::new(Risk::DataLoss, "this backup is no longer taken"))
        }
        StorePart::RestoreTest => Some(RiskRating::new(
            Risk::DataLoss,
            "without the restore test, nothing shows that the backups can be restored",
        )),
        StorePart::Postgres
        | StorePart::Etcd
        | StorePart::Redis
        | StorePart::Proxy
        | StorePart::Upkeep
        | StorePart::Settings
        | StorePart::Fence => None,
    }
}

pub(super) fn rate_suspension(field: &ChangedField<'_>) -> RiskRating {
    if field.after == true {
        return stopped_rating(field.subject)
            .unwrap_or_else(|| RiskRating::new(Risk::Reload, "the schedule is suspended and starts no more runs"));
    }
    RiskRating::new(Risk::Reload, "the suspension ends; until then, no job starts")
        .by("if the apply does not reset the field, set `spec.suspend` to false with `kubectl patch`")
}

/// Reads the schedule of an object of this kind.
pub(in crate::diff) fn read_timing(kind: &str, schedule: &str) -> BackupTiming {
    if kind != "ScheduledBackup" {
        return BackupTiming::read(schedule, ScheduleDialect::Cron);
    }
    match BackupTiming::read(schedule, ScheduleDialect::CloudNativePg) {
        // A schedule that lacks the seconds, such as `0 3 * * 0`, still shows how often it is meant to run.
        BackupTiming::Unreadable(_) => BackupTiming::read(schedule, ScheduleDialect::Cron),
        timing @ (BackupTiming::Every(_) | BackupTiming::Never(_)) => timing,
    }
}

/// The longest time between two runs of a CronJob or a ScheduledBackup, if it runs.
pub(in crate::diff) fn run_interval(object: &Value) -> Option<Duration> {
    let gap = read_timing(object.text("kind"), object.text("spec.schedule")).longest_gap();
    gap.filter(|_| object["spec"]["suspend"] != true)
}

/// Whether a schedule names a day that does not exist, which is a common way to switch a job off.
pub(super) fn never_runs(kind: &str, schedule: &Value) -> bool {
    matches!(read_timing(kind, schedule.text("")), BackupTiming::Never(_))
}

pub(super) fn rate_schedule(field: &ChangedField<'_>) -> Option<RiskRating> {
    let new = match read_timing(field.subject.kind, field.after.text("")) {
        BackupTiming::Every(gap) => gap,
        BackupTiming::Never(_) => return stopped_rating(field.subject),
        BackupTiming::Unreadable(_) => return None,
    };
    let old = match read_timing(field.subject.kind, field.before.text("")) {
        BackupTiming::Every(gap) => Some(gap),
        BackupTiming::Never(_) => None,
        BackupTiming::Unreadable(_) => return None,
    };
    Some(match old {
        Some(old) if new > old && field.subject.part == Some(StorePart::Snapshot) => rarer_backups(),
        Some(old) if new > old => RiskRating::unrated(format!(
            "the longest time between two runs grows from {old:#} to {new:#}; `hagen assess` shows the effect"
        )),
        _ => RiskRating::new(
            Risk::Reload,
            "the schedule changes, but the longest time between two runs does not grow",
        ),
    })
}

pub(super) fn rate_scheduled_backup(field: &ChangedField<'_>) -> Option<RiskRating> {
    match field.keys.strip_prefix(&["spec"])? {
        ["schedule"] => rate_schedule(field),
        ["suspend"] => Some(rate_suspension(field)),
        ["cluster", ..] => stopped_rating(field.subject),
        // The Cluster's change shows whether the plugin continues the archive.
        ["method" | "pluginConfiguration", ..] if uses_barman(field.old) => Some(next_backup_rating()),
        ["method" | "pluginConfiguration", ..] => stopped_rating(field.subject),
        ["immediate"] => Some(RiskRating::new(
            Risk::None,
            "the operator reads this field only for a new ScheduledBackup",
        )),
        ["target" | "backupOwnerReference" | "online" | "onlineConfiguration", ..] => Some(next_backup_rating()),
        _ => None,
    }
}

fn uses_barman(schedule: &Value) -> bool {
    match schedule.text("spec.method") {
        "plugin" => schedule.text("spec.pluginConfiguration.name") == PLUGIN,
        method => matches!(method, "" | "barmanObjectStore"),
    }
}

pub(super) fn next_backup_rating() -> RiskRating {
    RiskRating::new(Risk::Reload, "the change applies to the next backup")
}

pub(super) fn moved_archive_rating() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "WAL goes to another archive, from which nothing can be restored before its first backup",
    )
    .by("keep the old archive, and take a backup at once: `kubectl create -f \
         REGION/cloudnative-pg/CLUSTER/backup.yaml`")
}

/// Rates a field of an ObjectStore. `restart` is the rating of a restart of the members.
pub(super) fn rate_object_store(field: &ChangedField<'_>, restart: RiskRating) -> Option<RiskRating> {
    Some(match field.keys.strip_prefix(&["spec"])? {
        ["retentionPolicy"] if retention_days(field.after)? < retention_days(field.before)? => RiskRating::new(
            Risk::DataLoss,
            "the retention is shorter, so older backups and their WAL are deleted",
        )
        .by("copy the backups that you still need first"),
        ["retentionPolicy"] => RiskRating::new(Risk::Reload, "backups are kept at least as long as before"),
        ["configuration", "destinationPath" | "endpointURL" | "serverName"] => moved_archive_rating(),
        [
            "configuration",
            "data" | "wal",
            "compression" | "jobs" | "maxParallel" | "immediateCheckpoint",
        ]
        | ["configuration", "tags" | "historyTags", ..] => RiskRating::new(
            Risk::Reload,
            "the change applies to new files, and the old ones stay readable",
        ),
        [
            "configuration",
            "s3Credentials" | "googleCredentials" | "azureCredentials",
            ..,
        ] => other_login_rating(),
        ["instanceSidecarConfiguration", "env", "value"] if field.item_of("env") == Some("AWS_DEFAULT_REGION") => {
            moved_archive_rating()
        }
        ["instanceSidecarConfiguration", "env", ..] if other_variables(field.old) == other_variables(field.new) => {
            restart
        }
        [
            "instanceSidecarConfiguration",
            "resources" | "logLevel" | "additionalContainerArgs",
            ..,
        ] => restart,
        ["instanceSidecarConfiguration", "retentionPolicyIntervalSeconds"] => RiskRating::new(
            Risk::Reload,
            "the sidecar looks for expired backups at another interval",
        ),
        _ => return None,
    })
}

fn other_variables(store: &Value) -> Vec<&Value> {
    let variables = store.at("spec.instanceSidecarConfiguration.env").items().iter();
    let loads_hook = |variable: &Value| variable["name"] == HOOK_VARIABLE && variable["value"] == HOOK_DIRECTORY;
    variables
        .filter(|variable| !SIDECAR_VARIABLES.contains(&variable.text("name")) && !loads_hook(variable))
        .collect()
}

pub(super) fn other_login_rating() -> RiskRating {
    RiskRating::unrated("hagen cannot tell whether the new login may read and write the backups")
}

/// Without a policy, Barman keeps everything.
fn retention_days(policy: &Value) -> Option<u32> {
    match policy.text("") {
        "" => Some(u32::MAX),
        text => barman_retention_days(text),
    }
}
