//! A scheduled backup is suspended, or cannot succeed.
//!
//! # What it finds
//! A ScheduledBackup of CloudNativePG uses a method that its Cluster does not configure; the default is
//! `barmanObjectStore`. A Schedule of Velero writes to a read-only location.
//! These are warnings: a schedule is suspended or paused, except on a replica cluster; a Cluster, ObjectStore or
//! BackupStorageLocation is named that the files lack, although they have others of that kind.
//!
//! The rule also reads CronJobs and lines of cron that dump a database or call pgBackRest. It reports a date that does
//! not exist, and a suspended CronJob outside the namespace of a standby cluster.
//!
//! A job also fails with a `--type` that pgBackRest does not know, or without a user in a crontab whose other lines
//! have one.
//!
//! # Why it matters
//! The schedule exists and passes every review, while the last backup grows older.
//!
//! # Example
//! ```yaml
//! spec:
//!   schedule: "0 0 3 * * *"
//!   suspend: true
//! ```
//!
//! # Fix
//! Resume the schedule, or correct the name or method. Alert on the age of the last backup.
//!
//! # Source
//! F-CN-123; Velero, the Schedule API type.

use std::collections::BTreeSet;

use super::schedules::{NEVER, most_frequent};
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, unresolved_finding};
use crate::scan::chain::jobs::RecurringBackup;
use crate::scan::mounts::find_holder;
use crate::scan::objects::Object;
use crate::scan::stores::model::{DataStore, Stated, StoreBackup};
use crate::scan::stores::references::unresolved_for_backups;
use crate::scan::stores::velero::velero_schedules;

pub(crate) static RULE: Rule = Rule {
    id: "BK130",
    name: "backup-never-runs",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_backups_that_never_run),
};

fn find_backups_that_never_run(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_idle_jobs(view, findings);
    check_stores(view, &["backup", "plugins"], findings, |store| {
        store
            .backups
            .iter()
            .filter_map(move |backup| check_backup(store, backup))
    });
    let effect = "no backup can be written or read without it";
    findings.extend(
        unresolved_for_backups(view)
            .iter()
            .map(|name| unresolved_finding(&RULE, name, effect)),
    );
    for schedule in velero_schedules(view) {
        let name = schedule.object.name().escape_debug();
        findings.extend(match (schedule.paused, schedule.read_only) {
            (Some(paused), None) => Some(suspended_finding(
                paused,
                format!("the backup schedule `{name}` is paused"),
            )),
            (None, Some(mode)) => Some(
                RULE.finding(
                    mode.place(),
                    format!("the backup schedule `{name}` writes to a read-only location"),
                )
                .also(schedule.object.place(), "the schedule")
                .because("Velero creates no backup there")
                .fix("set `accessMode: ReadWrite`, or pause the schedule in a cluster that only restores"),
            ),
            // Both together describe a cluster that only restores.
            (Some(_), Some(_)) | (None, None) => None,
        });
    }
}

fn check_backup(store: &DataStore<'_>, backup: &StoreBackup<'_>) -> Option<Diagnostic> {
    let name = store.name.escape_debug();
    if let Some(switch) = backup.suspended {
        return (!store.is_standby).then(|| suspended_finding(switch, format!("a backup of `{name}` is suspended")));
    }
    let method = backup.lacks?;
    Some(
        RULE.finding(
            method.place(),
            format!("`{name}` is not configured for the method of this backup"),
        )
        .also(store.place(), format!("nothing for it in `{}`", method.value))
        .because("every run fails")
        .fix(format!(
            "configure it in `{}` of the cluster, or change `{}` here",
            method.value, method.field
        )),
    )
}

fn suspended_finding(switch: Stated<()>, title: String) -> Diagnostic {
    RULE.finding_as(Level::Warning, switch.place(), title)
        .because("it takes no new backup, and no run fails that could raise an alert")
        .fix(format!("remove `{}`", switch.field))
}

fn find_idle_jobs(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    // The jobs of a standby wait for its promotion.
    let standbys = chain
        .patroni_clusters()
        .filter(|cluster| cluster.is_standby())
        .flat_map(|cluster| &cluster.members);
    let waiting: BTreeSet<&str> = standbys
        .filter_map(|it| find_holder(view, it.config.tree))
        .map(Object::namespace)
        .collect();
    for job in chain
        .jobs
        .all
        .iter()
        .filter(|job| job.makes_backup() && view.is_hand_written())
    {
        findings.extend(check_user(view, job).or_else(|| check_type(job)));
        if let Some(span) = job.suspended {
            let is_idle = !job.namespace.is_some_and(|namespace| waiting.contains(namespace));
            let title = "the CronJob of a backup is suspended".to_owned();
            findings.extend(is_idle.then(|| suspended_finding(Stated::new((), span, "suspend"), title)));
        } else if most_frequent([job]).is_some_and(|(_, gap)| gap >= NEVER) {
            findings.push(
                RULE.finding(
                    Place::Span(job.span),
                    "this backup is scheduled for a date that does not exist, or exists only in leap years",
                )
                .because("it takes no new backup, and no run fails that could raise an alert")
                .fix("correct the schedule: minute, hour, day of the month, month, day of the week"),
            );
        }
    }
}

fn check_user(view: &View<'_>, job: &RecurringBackup<'_>) -> Option<Diagnostic> {
    job.lacks_user.then(|| {
        let mut finding = RULE
            .finding(Place::Span(job.span), "this line of cron names no user")
            .because(
                "other lines name a user, and in such a crontab cron reads the word after the schedule as the user",
            )
            .fix("add the user between the schedule and the command");
        view.mark_doubted(
            &mut finding,
            "this may be a user's own crontab, in which the lines with a user fail",
        );
        finding
    })
}

fn check_type(job: &RecurringBackup<'_>) -> Option<Diagnostic> {
    let written = job
        .calls
        .iter()
        .filter(|call| call.has_word("backup"))
        .filter_map(|call| call.option("--type").known());
    // The shell's punctuation may follow without a space.
    let mut kinds = written.filter_map(|text| text.split(|c: char| !c.is_ascii_alphabetic()).next());
    let kind = kinds.find(|kind| !matches!(*kind, "" | "full" | "diff" | "incr"))?;
    Some(
        RULE.finding(
            Place::Span(job.span),
            format!("pgBackRest has no backup of the type `{kind}`"),
        )
        .because("it refuses the option, so every run fails")
        .fix("use `--type=full`, `--type=diff` or `--type=incr`"),
    )
}
