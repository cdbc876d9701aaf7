//! A backup schedule is invalid, or runs at a different time than it appears to.
//!
//! # What it finds
//! A ScheduledBackup of CloudNativePG has five fields, where the operator reads seconds first. A schedule of any
//! operator or of Velero is no valid cron expression, or names a date that never comes. CloudNativePG and Velero also
//! refuse 7 for Sunday, and names such as `Monday`.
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

use crate::blueprint::cron::{refusal_by_kubernetes, schedule_gap};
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
            backups.filter_map(|backup| check_schedule(backup.schedule?, "0 3 * * *"))
        },
    );
    findings.extend(
        velero_schedules(view)
            .iter()
            .filter_map(|it| check_strictly(it.schedule?, "0 3 * * *")),
    );
}

fn check_with_seconds(schedule: Stated<&str>) -> Option<Diagnostic> {
    const DAILY: &str = "0 0 3 * * *";
    let fields: Vec<&str> = schedule.value.split_whitespace().collect();
    match fields.len() {
        _ if has_template_marker(schedule.value) => None,
        _ if schedule.value.starts_with('@') => check_strictly(schedule, DAILY),
        5 => Some(five_field_finding(schedule, &fields)),
        6 => check_strictly(schedule.with(&*fields[1..].join(" ")), DAILY),
        count => Some(invalid_finding(
            schedule,
            &format!("it needs six fields, but has {count}"),
            DAILY,
        )),
    }
}

fn five_field_finding(schedule: Stated<&str>, fields: &[&str]) -> Diagnostic {
    let written = schedule.value.escape_debug();
    let finding = RULE
        .finding(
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

fn check_strictly(schedule: Stated<&str>, daily: &str) -> Option<Diagnostic> {
    let refusal = refusal_by_kubernetes(schedule.value).filter(|_| !has_template_marker(schedule.value));
    check_schedule(schedule, daily).or_else(|| Some(invalid_finding(schedule, refusal?, daily)))
}

fn check_schedule(schedule: Stated<&str>, daily: &str) -> Option<Diagnostic> {
    match schedule_gap(schedule.value) {
        _ if has_template_marker(schedule.value) => None,
        Ok(Some(_)) => None,
        Ok(None) => Some(invalid_finding(
            schedule,
            "its date comes at most once in four years",
            daily,
        )),
        Err(problem) => Some(invalid_finding(schedule, &problem, daily)),
    }
}

fn invalid_finding(schedule: Stated<&str>, problem: &str, daily: &str) -> Diagnostic {
    RULE.finding(schedule.place(), "the schedule starts no regular backup")
        .because(problem)
        .fix(format!("use a schedule such as `{daily}`, which is daily at 03:00"))
}
