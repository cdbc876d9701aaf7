//! Weeks pass between two backups.
//!
//! # What it finds
//! Even the most frequent backup of an operator's database leaves a gap of more than two weeks. The same applies to the
//! most frequent Schedule of Velero for a list of namespaces.
//!
//! It also applies to a scheduled dump, and to the jobs of a pgBackRest stanza, whose full backups may be five weeks
//! apart.
//!
//! # Why it matters
//! A restore must replay all WAL since the last backup, which can take days. Without WAL, everything since then is
//! lost.
//!
//! # Example
//! ```yaml
//! spec:
//!   schedule: "0 0 3 1 * *"
//! ```
//!
//! # Fix
//! Take a backup every day.
//!
//! # Source
//! X-PG-4.

use std::collections::{BTreeMap, BTreeSet};

use super::schedules::{NEVER, most_frequent, most_frequent_full};
use crate::blueprint::cron::schedule_gap;
use crate::blueprint::units::Duration;
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::chain::jobs::RecurringBackup;
use crate::scan::stores::model::Stated;
use crate::scan::stores::velero::velero_schedules;

pub(crate) static RULE: Rule = Rule {
    id: "BK131",
    name: "backups-are-weeks-apart",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_rare_backups),
};

const MAX_DAYS: u64 = 14;
/// The first Sundays of two months can be this far apart.
const MAX_DAYS_OF_FULL: u64 = 35;

fn find_rare_backups(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // A blueprint is judged by its targets instead.
    if view.is_hand_written() {
        find_rare_jobs(view, findings);
    }
    check_stores(view, &["schedules"], findings, |store| {
        let running = store.backups.iter().filter(|backup| backup.suspended.is_none());
        check_gaps(&running.map(|backup| backup.schedule).collect::<Option<Vec<_>>>()?)
    });
    let mut by_scope: BTreeMap<Vec<&str>, Vec<Stated<&str>>> = BTreeMap::new();
    for schedule in velero_schedules(view) {
        let namespaces = schedule.included_namespaces().iter().map(|name| name.value).collect();
        by_scope.entry(namespaces).or_default().extend(schedule.schedule);
    }
    findings.extend(by_scope.values().filter_map(|schedules| check_gaps(schedules)));
}

fn check_gaps(schedules: &[Stated<&str>]) -> Option<Diagnostic> {
    let gaps: Option<Vec<_>> = schedules
        .iter()
        .map(|at| Some(at.with(schedule_gap(at.value).ok()??.days())))
        .collect();
    let days = gaps?
        .into_iter()
        .min_by_key(|days| days.value)
        .filter(|days| days.value > MAX_DAYS)?;
    Some(
        RULE.finding(
            days.place(),
            format!("up to {} days pass between two backups", days.value),
        )
        .identified_by(&["backups"])
        .worse_if_higher(days.value)
        .because("a restore must replay the changes of all those days, or loses them")
        .fix("schedule a backup for every day"),
    )
}

fn find_rare_jobs(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    let mut seen = BTreeSet::new();
    let mut report = |frequent: Option<(&RecurringBackup<'_>, Duration)>, most: u64, what: &str, doubt: &str| {
        // BK130 reports a date that never comes.
        let Some((job, gap)) = frequent.filter(|(_, gap)| gap.days() > most && *gap < NEVER) else {
            return;
        };
        let mut finding = RULE
            .finding(
                Place::Span(job.span),
                format!("up to {} days pass between two {what}", gap.days()),
            )
            .identified_by(&[what])
            .worse_if_higher(gap.days())
            .because("a restore must replay the changes of all those days, or loses them")
            .fix("schedule a backup for every day, and a full one for every week");
        view.mark_doubted(&mut finding, doubt);
        findings.extend(seen.insert((job.span.file, job.span.start)).then_some(finding));
    };
    let doubt = "other jobs may be outside these files";
    for stanza in &chain.stanzas {
        report(
            most_frequent(chain.jobs.calls(stanza, "backup").map(|(job, _)| job)),
            MAX_DAYS,
            "backups",
            doubt,
        );
        for number in stanza.repositories.keys() {
            report(
                most_frequent_full(view, stanza, *number),
                MAX_DAYS_OF_FULL,
                "full backups",
                doubt,
            );
        }
    }
    // A monthly restore test runs pg_dump too, so the most frequent backup of a namespace counts.
    let mut by_namespace: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for job in chain
        .jobs
        .all
        .iter()
        .filter(|job| job.makes_dump || job.namespace.is_some())
    {
        by_namespace.entry(job.namespace).or_default().push(job);
    }
    for jobs in by_namespace.into_values() {
        let dump = most_frequent(jobs).filter(|(job, _)| job.makes_dump);
        report(dump, MAX_DAYS, "dumps", "the dump may be an additional backup");
    }
}
