//! The archive timeout is too long for the RPO.
//!
//! # What it finds
//! The `archiveTimeout` of a backup is 0, or is not below the recovery point objective that depends on the archive. The parameter
//! `archive_timeout` takes precedence. The objective for data corruption depends on the archive. So does the objective for the
//! loss of a region, if no other region has a replica cluster. The upload takes extra time, so an equal timeout is also too
//! long. The finding is an error if a declared objective cannot be met. With one region, the general RPO does not cover its loss.
//!
//! For a CloudNativePG Cluster that keeps its `settings`, the finding is a warning if only the upload exceeds the RPO.
//! That is the case with the operator's default timeout and an RPO of 5 min.
//!
//! In files: a patroni.yml or postgresql.conf has `archive_mode: on`, and `archive_timeout` is 0, or is unset in a file that
//! includes no other. Files declare no objective, so the finding is a warning.
//!
//! A timeout of an hour or more in a file is also a warning.
//! Operators set a default timeout, so in their clusters the rule checks only an explicit timeout.
//!
//! # Why it matters
//! Only whole segments of 16 MiB are archived. On a quiet database a segment stays open until `archive_timeout` closes it. With
//! 0, that can take days. If only the archive survives, the data in the open segment is lost.
//!
//! # Example
//! ```yaml
//! objectives: {rpo: 5m}
//! postgres:
//!   main:
//!     backup: {full: "0 2 * * *", archiveTimeout: 10m, to: [backup.store]}
//! ```
//!
//! # Fix
//! Set `archiveTimeout` to the RPO minus the time of an upload, and no lower: a restore fetches a WAL file for each
//! timeout since the last backup. No archive meets an objective of 0. Declare the acceptable loss under
//! `objectives.scenarios`, for `data-corruption` and `region-loss`.
//!
//! # Source
//! X-PG-1, F-PG-01: PostgreSQL, runtime-config-wal.

use super::config_files::server_configs;
use crate::assess::derivation::Derivation;
use crate::assess::scenarios::figures;
use crate::blueprint::postgres_settings::parse_bool;
use crate::blueprint::postgres_settings::{Archiver, archive_timeout, parse_archiver, time};
use crate::blueprint::raw::Scenario;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::units::Duration;
use crate::plan::targets::{ObjectiveKind, strictest_target};
use crate::rules::prelude::*;
use crate::rules::stores::check_stores;
use crate::verdict;

pub(crate) static RULE: Rule = Rule {
    id: "PG015",
    name: "archive-waits-longer-than-the-rpo",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[
        "postgres.*.backup.archiveTimeout",
        "postgres.*.parameters",
        "postgres.*.crossRegion",
        "objectives.rpo",
    ],
    check: Check::Both(find_slow_archiving, find_slow_archiving_in_files),
};

fn find_slow_archiving(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let system = figures::unplanned_system(blueprint);
    for cluster in system.postgres().filter(|cluster| cluster.is_self_hosted()) {
        let Some(backup) = &cluster.spec.backup else { continue };
        let (at, timeout) = archive_timeout(&cluster, backup);
        let loss = figures::archive_age(&cluster);
        let is_judged =
            verdict::covering_target(blueprint, &cluster.item, ObjectiveKind::Rpo, Scenario::RegionLoss).is_some();
        let region = (is_judged && cluster.spec.cross_region.is_none()).then_some(Scenario::RegionLoss);
        let scenarios: Vec<Scenario> = [Some(Scenario::DataCorruption), region].into_iter().flatten().collect();
        let rpo = strictest_target(blueprint, &*cluster, ObjectiveKind::Rpo, &scenarios);
        // The parameter wins over the field, so a change of the field would have no effect.
        let is_parameter = at.starts_with(&cluster.field_path("parameters"));
        let key = if is_parameter {
            "archive_timeout"
        } else {
            "archiveTimeout"
        };
        if timeout == Duration::from_secs(0) {
            let mut finding = RULE
                .finding(
                    Place::Value(at),
                    format!("WAL of `{}` may stay unarchived indefinitely", cluster.name),
                )
                .identified_by(&[&cluster.name])
                .worse_if_higher(Amount::Unbounded)
                .because(
                    "with 0, a segment is archived only when it is full, which takes days on a quiet database (X-PG-1)",
                )
                .fix(suggest_without_rpo(key));
            if let Some(rpo) = rpo {
                finding = finding.worse_if_lower(rpo.time);
                finding = finding.fix(suggest_fix(key, &loss, rpo.time, rpo.scenario.name()));
                let what = format!("{:#} for {}", rpo.time, rpo.scenario.name());
                finding = finding.also(Place::Value(rpo.at), what);
                finding.level = Level::Error;
            }
            findings.push(finding);
            continue;
        }
        let Some(rpo) = rpo.filter(|rpo| loss.exceeds_by("archive", rpo.time)) else {
            continue;
        };
        let (title, fix) = if rpo.time == Duration::from_secs(0) {
            let none = format!("a restore of `{}` loses unarchived WAL, but the RPO is 0", cluster.name);
            let loss = rpo.scenario.name();
            (
                none,
                format!(
                    "an archive cannot meet an RPO of 0: declare the acceptable loss, `scenarios: {{{loss}: {{rpo: \
                     5m}}}}`"
                ),
            )
        } else {
            let more = format!("a restore of `{}` may lose more than {:#}", cluster.name, rpo.time);
            let fix = suggest_fix(key, &loss, rpo.time, rpo.scenario.name());
            (more, fix)
        };
        let mut finding = RULE
            .finding_as(Level::Error, Place::Value(at), title)
            .identified_by(&[&cluster.name])
            .worse_if_higher(timeout)
            .worse_if_lower(rpo.time)
            .label(format!("{timeout:#} until a segment is closed"))
            .also(
                Place::Value(rpo.at),
                format!("{:#} for {}", rpo.time, rpo.scenario.name()),
            )
            .because(format!(
                "{timeout:#} + the upload of a segment = {:#} > {:#} (X-PG-1)",
                loss.worst(),
                rpo.time
            ))
            .fix(fix);
        if timeout <= rpo.time && blueprint.merged_cluster(&cluster).keeps(KeptGroup::Settings) {
            lower(
                &mut finding,
                Level::Warning,
                "the existing timeout misses the RPO only by the upload",
            );
        }
        findings.push(finding);
    }
}

fn find_slow_archiving_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_slow_archiving_in_stores(files, findings);
    for server in
        server_configs(files).filter(|server| !server.is_partial() || server.setting("archive_timeout").is_some())
    {
        let archives = |text: &str| parse_bool(text) == Some(true) || text == "always";
        let Some(mode) = server.setting("archive_mode").filter(|mode| archives(mode.text)) else {
            continue;
        };
        // PG014 reports a missing or useless command.
        if server
            .setting("archive_command")
            .or_else(|| server.setting("archive_library"))
            .is_none()
            || server
                .setting("archive_command")
                .is_some_and(|command| !command.text.is_empty() && parse_archiver(command.text) == Archiver::Nothing)
        {
            continue;
        }
        let timeout = server.setting("archive_timeout");
        let never = timeout.is_none_or(|timeout| time(timeout.text, 1000) == Some(Ok(Duration::from_secs(0))));
        if !never {
            findings.extend(timeout.and_then(check_long_timeout));
            continue;
        }
        let place = timeout.map_or_else(|| mode.place(), super::config_files::PgFileSetting::place);
        let finding = RULE
            .finding(place, "WAL may stay unarchived indefinitely")
            .identified_by(&["archive_timeout"])
            .worse_if_higher(Amount::Unbounded)
            .label(if timeout.is_some() {
                "never"
            } else {
                "no `archive_timeout`, which is 0 by default: never"
            })
            .because(
                "with 0, a segment is archived only when it is full, which takes days on a quiet database (X-PG-1)",
            )
            .fix(suggest_without_rpo("archive_timeout"));
        findings.push(finding);
    }
}

/// Suggests the longest timeout that meets the RPO, as `assess` does. A shorter one could break the RTO.
fn suggest_fix(key: &str, loss: &Derivation, rpo: Duration, scenario: &str) -> String {
    let seconds = loss.room_for("archive", rpo).secs();
    if seconds == 0 {
        return format!("archiving cannot be that fast: set an RPO above {rpo:#} for {scenario}");
    }
    // PostgreSQL knows `s`, but not `m`.
    format!("set `{key}: {seconds}s`, and no less: a restore then fetches more WAL files, which counts for the RTO")
}

fn suggest_without_rpo(key: &str) -> String {
    format!("set `{key}: 240s`, or another time a little below your RPO")
}

fn check_long_timeout(timeout: super::config_files::PgFileSetting<'_>) -> Option<Diagnostic> {
    let wait = time(timeout.text, 1000)?.ok().filter(|wait| wait.secs() >= 3600)?;
    Some(
        RULE.finding(timeout.place(), format!("WAL may stay unarchived for {wait:#}"))
            .identified_by(&["archive_timeout"])
            .worse_if_higher(wait)
            .because("on a quiet database, a restore from the archive loses the writes of that time (X-PG-1)")
            .fix(suggest_without_rpo("archive_timeout")),
    )
}
fn find_slow_archiving_in_stores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["archive_timeout"], findings, |store| {
        let timeout = store
            .parameter("archive_timeout")
            .filter(|_| store.is_partial || !store.archives.is_empty())?;
        let wait = time(timeout.value, 1000)?
            .ok()
            .filter(|wait| !(1..3600).contains(&wait.secs()))?;
        let (amount, period) = if wait.secs() == 0 {
            (Amount::Unbounded, "indefinitely".to_owned())
        } else {
            (Amount::from(wait), format!("for {wait:#}"))
        };
        Some(
            RULE.finding(timeout.place(), format!("WAL may stay unarchived {period}"))
                .identified_by(&["archive_timeout"])
                .worse_if_higher(amount)
                .because("on a quiet database, a restore from the archive loses the writes of that time (X-PG-1)")
                .fix(suggest_without_rpo("archive_timeout")),
        )
    });
}
