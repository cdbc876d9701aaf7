//! A backup schedule is invalid, or runs at a different time than it appears to.
//!
//! # What it finds
//! A ScheduledBackup of CloudNativePG has five fields, where the operator reads seconds first. A schedule of any
//! operator or of Velero is no valid cron expression, or names a date that never comes. CloudNativePG and Velero also
//! refuse 7 for Sunday, and names such as `Monday`. Five fields are only a warning if they still start backups.
//!
//! # Why it matters
//! CloudNativePG runs `0 3 * * *` every hour, at minute 3. An invalid schedule takes no backup at all.
//!
//! # Example
//! ```yaml
//! spec:
//!   schedule: "0 3 * * *"
//! ```
//!
//! # Fix
//! Use six fields for CloudNativePG, and five for the others.
//!
//! # Source
//! F-CN-121; Velero, the Schedule API type.

use crate::knowledge::backup_timing::{BackupTiming, ScheduleDialect};
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::placeholders::has_template_marker;
use crate::scan::stores::cloudnative::backup_schedules;
use crate::scan::stores::model::{Stated, StoreRunner};
use crate::scan::stores::velero::velero_schedules;

pub(crate) static RULE: Rule = Rule {
    id: "BK132",
    name: "backup-schedule-is-misread",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_misread_schedules),
};

fn find_misread_schedules(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    findings.extend(backup_schedules(view).filter_map(check_with_seconds));
    check_stores(
        view,
        &["schedules", "logicalBackupSchedule", "env"],
        findings,
        |store| {
            let backups = store
                .backups
                .iter()
                .filter(move |_| store.runner != StoreRunner::CloudNativePg);
            backups.filter_map(|backup| check_schedule(backup.schedule?, ScheduleDialect::Cron))
        },
    );
    findings.extend(
        velero_schedules(view)
            .iter()
            .filter_map(|it| check_schedule(it.schedule?, ScheduleDialect::Kubernetes)),
    );
}

fn check_with_seconds(schedule: Stated<&str>) -> Option<Diagnostic> {
    let fields: Vec<&str> = schedule.value.split_whitespace().collect();
    if fields.len() == 5 && !has_template_marker(schedule.value) {
        return Some(five_field_finding(schedule, &fields));
    }
    check_schedule(schedule, ScheduleDialect::CloudNativePg)
}

/// An error means that no backup is taken, as it does for `hagen assess`. `0 3 * * 0` names a month 0.
fn five_field_level(schedule: &str) -> Level {
    match BackupTiming::read(schedule, ScheduleDialect::CloudNativePg) {
        BackupTiming::Never(_) | BackupTiming::Unreadable(_) => Level::Error,
        BackupTiming::Every(_) => Level::Warning,
    }
}

fn five_field_finding(schedule: Stated<&str>, fields: &[&str]) -> Diagnostic {
    let written = schedule.value.escape_debug();
    let finding = RULE
        .finding_as(
            five_field_level(schedule.value),
            schedule.place(),
            "the backup schedule has five fields, but CloudNativePG reads six",
        )
        .label("the first field is read as seconds");
    // `0 0 3 * *` runs daily, as its author probably meant. A further field in front would make it monthly.
    if let [_, _, hour, "*", "*"] = fields
        && hour.parse::<u8>().is_ok_and(|hour| hour < 24)
    {
        return finding
            .because("the third field is read as the hour, so the backup runs daily and not monthly (F-CN-121)")
            .fix(format!("set it to `{written} *`, which keeps these times"));
    }
    finding
        .because("the hour is read as the minute, so a daily backup runs every hour (F-CN-121)")
        .fix(format!("set it to `0 {written}`"))
}

fn check_schedule(schedule: Stated<&str>, dialect: ScheduleDialect) -> Option<Diagnostic> {
    let (BackupTiming::Never(problem) | BackupTiming::Unreadable(problem)) = schedule.timing(dialect)?.value else {
        return None;
    };
    let daily = match dialect {
        ScheduleDialect::Cron | ScheduleDialect::Kubernetes | ScheduleDialect::Unknown => "0 3 * * *",
        ScheduleDialect::CloudNativePg => "0 0 3 * * *",
    };
    Some(
        RULE.finding(schedule.place(), "the schedule starts no regular backup")
            .because(problem)
            .fix(format!("use a schedule such as `{daily}`, which is daily at 03:00")),
    )
}
