//! The backup retention is shorter than the backup interval.
//!
//! # What it finds
//! A `retention` below the longest gap of its schedule: `full` of PostgreSQL, `snapshot` of Redis, or `copy` of a
//! bucket or source. If the retention is a day or more, the finding is a warning. The rule also reports any `retention`,
//! `immutable`, `pointInTime` or `instance.snapshots` of two hours or less; this is a warning if the period is at least an hour.
//!
//! In files, as a warning: a repository of pgBackRest keeps fewer days than pass between its scheduled full backups.
//! The same applies to an operator's cluster. A `ttl` of Velero that does not outlast the interval is an error, because
//! Velero deletes even the last backup. A `ttl` in days is also an error, because Velero cannot read it.
//!
//! # Why it matters
//! `6m` is six minutes, not six months. The first run with such a value deletes the history that you meant to keep.
//! With a single backup left, nothing replaces it if it is bad or already contains the mistake.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     backup: {full: "0 2 * * *", retention: 6m}
//! ```
//!
//! # Fix
//! Express months in days, such as `180d`. Keep backups for two intervals or more.
//!
//! # Source
//! X-PG-4 (arithmetic).

use std::collections::BTreeMap;

use super::schedules::most_frequent_full;
use crate::blueprint::cron::schedule_gap;
use crate::blueprint::units::Duration;
use crate::blueprint::vendor::{self, DAY};
use crate::document::Path;
use crate::knowledge::quantities::go_duration;
use crate::plan::alerts::time::longest_gap;
use crate::plan::backups;
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::scan::chain::pgbackrest::literal_option;
use crate::scan::stores::model::{BackupForm, BackupRetention};
use crate::scan::stores::velero::{VeleroSchedule, velero_schedules};

pub(crate) static RULE: Rule = Rule {
    id: "BK105",
    name: "retention-shorter-than-the-interval",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.backup.retention",
        "postgres.*.pointInTime",
        "redis.*.backup.retention",
        "redis.*.instance.snapshots",
        "sources.*.retention",
        "backup.*.retention",
        "backup.*.immutable",
    ],
    check: Check::Both(find_retention_below_interval, find_retention_below_interval_in_files),
};

/// Ten years, written as `120m`.
const TWO_HOURS: Duration = Duration::from_secs(7200);

/// The longest gap of a schedule, and its field.
type Interval = (Duration, Path);

fn find_retention_below_interval(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let spec = &blueprint.spec;
    // Several sets can share one field; the rarest schedule counts.
    let mut periods: BTreeMap<Path, (Duration, Option<Interval>)> = BTreeMap::new();
    let mut add = |at: Path, period: Option<Duration>, interval: Option<Interval>| {
        if let Some(period) = period {
            let (_, longest) = periods.entry(at).or_insert((period, None));
            *longest = longest.take().max(interval);
        }
    };
    for set in backups::all_backups(blueprint) {
        let interval = (longest_gap(set.schedule), set.schedule_field(blueprint));
        add(set.retention_field, Some(set.retention), Some(interval));
    }
    for (name, source) in &spec.sources {
        let interval = source
            .copy
            .as_ref()
            .map(|copy| (longest_gap(copy), path!["sources", name, "copy"]));
        add(path!["sources", name, "retention"], source.retention, interval);
    }
    for (name, destination) in &spec.backup {
        add(path!["backup", name, "immutable"], destination.immutable, None);
    }
    vendor::managed_stores(spec).for_each(|store| add(store.retention_field(), store.written_retention(), None));
    findings.extend(
        periods
            .into_iter()
            .filter_map(|(at, (period, interval))| check_retention(&at, period, interval)),
    );
}

fn check_retention(at: &Path, period: Duration, interval: Option<Interval>) -> Option<Diagnostic> {
    let enough = interval.as_ref().map_or(0, |(gap, _)| 2 * gap.days()).max(7);
    let place = Place::Value(at.clone());
    let missed = interval.filter(|(gap, _)| period < *gap);
    let plausible_from = if missed.is_some() { DAY } else { 3600 };
    let mut finding = match missed {
        Some((gap, schedule)) => RULE
            .finding(place, format!("`{at}` is shorter than the time between two backups"))
            .also(Place::Value(schedule), format!("up to {gap:#} apart"))
            .because(format!(
                "{period:#} < {gap:#}, so the newest full backup may be the only one left (X-PG-4)"
            )),
        None if period <= TWO_HOURS => RULE
            .finding(place, format!("`{at}` is only {period:#}"))
            .identified_by(&["short period", &at.to_string()])
            .because("this period may end before you can detect a data loss and restore (X-PG-4)"),
        None => return None,
    };
    if period.secs() >= plausible_from {
        lower(&mut finding, Level::Warning, "this period may be intended");
    }
    Some(
        finding.worse_if_lower(period).fix(
            period
                .months_help()
                .unwrap_or_else(|| format!("set it to `{enough}d` or more")),
        ),
    )
}

fn find_retention_below_interval_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_retention_below_interval_in_stores(view, findings);
    for stanza in &view.chain().stanzas {
        findings.extend(stanza.repositories.iter().filter_map(|(number, repository)| {
            literal_option(repository, "retention-full-type").filter(|kind| *kind == "time")?;
            let days: u32 = literal_option(repository, "retention-full")?.parse().ok()?;
            let (job, gap) =
                most_frequent_full(view, stanza, *number).filter(|(_, gap)| u64::from(days) < gap.days())?;
            let at = Place::Span(repository.get("retention-full")?.value.span);
            let title = format!("the retention of repo{number} is shorter than the time between two full backups");
            Some(
                RULE.finding_as(Level::Warning, at, title)
                    .worse_if_lower(days)
                    .also(Place::Span(job.span), format!("up to {gap:#} apart"))
                    .because(format!(
                        "the retention is under {gap:#}, so the newest full backup may be the only one left (X-PG-4)"
                    ))
                    .fix("keep backups for two intervals or more"),
            )
        }));
    }
}

fn find_retention_below_interval_in_stores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["retentionPolicy", "global"], findings, |store| {
        let full = store.backups.iter().filter(|backup| backup.method == BackupForm::Base);
        let gaps = full.filter_map(|backup| Some((backup, schedule_gap(backup.schedule?.value).ok()??)));
        let (backup, gap) = gaps.min_by_key(|(_, gap)| *gap)?;
        let kept = backup.location.as_ref()?.retention?;
        let BackupRetention::Days(days) = kept.value else {
            return None;
        };
        let title = format!("`{}` is shorter than the time between two full backups", kept.field);
        (u64::from(days) < gap.days()).then(|| {
            RULE.finding_as(Level::Warning, kept.place(), title)
                .worse_if_lower(days)
                .also(Place::Span(backup.span), format!("up to {gap:#} apart"))
                .because(format!(
                    "the retention is under {gap:#}, so the newest full backup may be the only one left (X-PG-4)"
                ))
                .fix("keep backups for two intervals or more")
        })
    });
    findings.extend(velero_schedules(view).iter().filter_map(check_ttl));
}

fn check_ttl(velero: &VeleroSchedule<'_>) -> Option<Diagnostic> {
    let ttl = velero.ttl?;
    let schedule = velero.schedule?;
    if let Some(days) = velero.ttl_in_days() {
        return Some(
            RULE.finding(ttl.place(), "Velero cannot read a `ttl` in days")
                .worse_if_lower(u32::from(days))
                .because("the largest unit of its durations is the hour")
                .fix(format!("set it to `{}h`", u32::from(days) * 24)),
        );
    }
    // Zero stands for the server's default.
    let kept = Duration::from_secs(go_duration(ttl.value).filter(|kept| !kept.is_zero())?.as_secs());
    let gap = schedule_gap(schedule.value).ok()?.filter(|gap| kept <= *gap)?;
    let title = format!(
        "each backup of `{}` expires before the next is done",
        velero.object.name().escape_debug()
    );
    Some(
        RULE.finding(ttl.place(), title)
            .worse_if_lower(kept)
            .also(schedule.place(), format!("up to {gap:#} apart"))
            .because(format!(
                "{kept:#} ≤ {gap:#}, and Velero deletes even the last backup (X-PG-4)"
            ))
            .fix("keep backups for two intervals or more"),
    )
}
