//! Backups expire before data corruption is noticed.
//!
//! # What it finds
//! A `retention` of backups, dumps, exports or bucket backups that is not above `operations.noticeCorruption`, the
//! longest time that wrong or deleted data may go unnoticed. The rule reports nothing if that field is not set, or if
//! the provider's own backups reach back far enough.
//!
//! In files, as a warning: a repository of pgBackRest keeps one full backup or at most two days. Or a script removes
//! its only dumps after a day or two, or a scheduled dump always has the same name.
//! The same limits apply to the longest retention of an operator's or a provider's database, and to the longest `ttl`
//! of Velero.
//!
//! # Why it matters
//! A restore must go back to a time before the mistake. Corruption is often found late, by a monthly report or a customer. If the
//! oldest backup is newer than the mistake, every backup contains it.
//!
//! # Example
//! ```yaml
//! operations: {noticeCorruption: 14d}
//! postgres:
//!   main:
//!     backup: {retention: 7d, …}
//! ```
//!
//! # Fix
//! Increase `retention`. Include a few extra days to decide and to restore.
//!
//! # Source
//! X-PG-4 (arithmetic).

use super::schedules::is_scheduled;
use crate::assess::survival::backup::{expires_unnoticed, provider_retention};
use crate::blueprint::backup_sets::Method;
use crate::blueprint::units::Duration;
use crate::blueprint::vendor::ManagedStore;
use crate::document::{Path, Step};
use crate::knowledge::quantities::go_duration;
use crate::plan::backups;
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};
use crate::scan::chain::pgbackrest::{RepositoryOptions, literal_option, parse_repositories};
use crate::scan::dumps::{DumpCommand, find_dumps, find_program, find_removals, is_local, is_remote_copy};
use crate::scan::objects::list_at;
use crate::scan::scripts::Script;
use crate::scan::stores::model::{BackupRetention, Stated, StoreEngine};
use crate::scan::stores::velero::velero_schedules;

pub(crate) static RULE: Rule = Rule {
    id: "BK015",
    name: "retention-shorter-than-the-notice",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[
        "operations.noticeCorruption",
        "postgres.*.backup.retention",
        "redis.*.backup.retention",
    ],
    check: Check::Both(find_short_retention, find_short_retention_in_files),
};

fn find_short_retention(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(notice) = blueprint.spec.operations.notice_corruption else {
        return;
    };
    for set in backups::all_backups(blueprint).filter(|set| expires_unnoticed(set.retention, notice)) {
        let is_last_copy = match set.method {
            Method::Dump => ManagedStore::find_postgres(&blueprint.spec, set.name)
                .and_then(|store| provider_retention(blueprint, &store))
                .is_none_or(|kept| expires_unnoticed(kept, notice)),
            // A wrong secret fails at once.
            Method::SecretCopy => false,
            Method::Pgbackrest
            | Method::Barman
            | Method::RedisSnapshot
            | Method::MemorystoreExport
            | Method::ObjectCopy => true,
        };
        if is_last_copy {
            findings.push(retention_finding(set.name, &set.retention_field, set.retention, notice));
        }
    }
}

fn retention_finding(name: &str, at: &Path, retention: Duration, notice: Duration) -> Diagnostic {
    // A week to decide and to restore.
    let enough = notice.days() + 7;
    let key = match at.steps().last() {
        Some(Step::Key(key)) => key.as_str(),
        Some(Step::Index(_)) | None => "retention",
    };
    RULE.finding(
        Place::Value(at.clone()),
        format!("all good backups of `{name}` may expire before a mistake is noticed"),
    )
    .worse_if_lower(retention)
    .label(format!("kept for {retention:#}"))
    .also(
        Place::Value(path!["operations", "noticeCorruption"]),
        format!("noticed within {notice:#}"),
    )
    .because(format!(
        "the oldest backup is {retention:#} old, and a mistake may be {notice:#} old when it is noticed (X-PG-4)"
    ))
    .fix(format!("set `{key}: {enough}d`"))
}

fn find_short_retention_in_files(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_short_retention_of_stores(view, findings);
    let repositories = view.of(Kind::Pgbackrest).flat_map(parse_repositories);
    let of_repositories = repositories.filter_map(|(number, repository)| check_repository(number, &repository));
    let of_scripts = view
        .scripts()
        .iter()
        .filter_map(|script| check_fixed_name(view, script).or_else(|| check_removal(script)));
    for mut finding in of_repositories.chain(of_scripts) {
        view.mark_doubted(&mut finding, "older backups may be kept elsewhere");
        findings.push(finding.because("a mistake that is noticed a few days later is in every backup (X-PG-4)"));
    }
}

fn check_repository(number: u32, repository: &RepositoryOptions<'_>) -> Option<Diagnostic> {
    let counts_days = literal_option(repository, "retention-full-type") == Some("time");
    let (kept, enough) = match (literal_option(repository, "retention-full")?, counts_days) {
        ("1", false) => ("one full backup", 4),
        ("1", true) => ("one day of backups", 14),
        ("2", true) => ("two days of backups", 14),
        _ => return None,
    };
    let at = Place::Span(repository.get("retention-full")?.value.span);
    Some(
        RULE.finding(at, format!("repo{number} keeps only {kept}"))
            .fix(format!("set it to {enough} or more")),
    )
}

fn check_fixed_name(view: &View<'_>, script: &Script<'_>) -> Option<Diagnostic> {
    let runs = script.commands();
    let dumps = find_dumps(&runs);
    let first = dumps.first().filter(|_| is_scheduled(view, script))?;
    let is_fixed = |text: &str| !script.expand_certain(text).contains(['$', '`', '{']);
    // Any other command or container may give the dump another name.
    let keeps_name = runs.iter().all(|run| {
        if is_remote_copy(run.words) || find_program(run.words, &["cd"]).is_some() {
            return run.words.iter().all(|word| is_fixed(&word.text));
        }
        is_local(run)
            || DumpCommand::from_run(*run).is_some()
            || find_program(run.words, &["pg_restore"])
                .is_some_and(|(_, words)| words.iter().any(|word| matches!(&*word.text, "-l" | "--list")))
    });
    let is_alone = script
        .home
        .is_none_or(|home| list_at(home.template, &["spec", "containers"]).all(|it| std::ptr::eq(it, home.container)));
    (keeps_name && is_alone && dumps.iter().all(|dump| dump.output_path().is_some_and(is_fixed))).then(|| {
        RULE.finding(
            script.place(first.run.start, first.run.end),
            "each dump overwrites the last one",
        )
        .fix("put the date into the name of the file, and keep several")
    })
}

fn check_removal(script: &Script<'_>) -> Option<Diagnostic> {
    let runs = script.commands();
    // Any other command may move the dump to where it is kept.
    if !runs
        .iter()
        .all(|run| is_local(run) || DumpCommand::from_run(*run).is_some())
    {
        return None;
    }
    let dumps = find_dumps(&runs);
    if dumps.is_empty() {
        return None;
    }
    let removal = find_removals(&runs, script, &dumps).into_iter().find(|removal| {
        let mut pairs = removal.run.words.windows(2);
        pairs.any(|pair| pair[0].text == "-mtime" && matches!(&*script.expand(&pair[1].text), "+0" | "+1"))
    })?;
    let at = script.place(removal.run.start, removal.run.end);
    Some(
        RULE.finding(at, "dumps are removed after a day or two")
            .fix("keep them for two weeks or more"),
    )
}

fn find_short_retention_of_stores(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let short = |name: &str, at: Stated<()>, kept: &str| {
        let finding = RULE
            .finding(at.place(), format!("`{}` keeps {kept}", name.escape_debug()))
            .because("a mistake that is noticed a few days later is in every backup (X-PG-4)")
            .fix(format!("raise `{}` to cover two weeks or more", at.field));
        doubted(finding, "older backups may be kept elsewhere")
    };
    const DAYS: &str = "its backups for two days at most";
    check_stores(view, &["retentionPolicy", "global"], findings, |store| {
        let sites = store
            .archives
            .iter()
            .chain(store.backups.iter().filter_map(|backup| backup.location.as_ref()));
        let each = sites.filter_map(|site| site.retention).map(|kept| match kept.value {
            BackupRetention::Days(1..=2) => Some(short(store.name, kept.with(()), DAYS)),
            BackupRetention::Count(1) => Some(short(store.name, kept.with(()), "only one full backup")),
            BackupRetention::Days(_) | BackupRetention::Count(_) | BackupRetention::Forever => None,
        });
        each.collect::<Option<Vec<_>>>()?
            .pop()
            .filter(|_| store.engine != StoreEngine::Redis && !store.is_standby)
    });
    let of_velero = velero_schedules(view).into_iter().map(|schedule| {
        let ttl = schedule.ttl?;
        let is_short = (1..=48 * 3600).contains(&go_duration(ttl.value)?.as_secs());
        is_short.then(|| short(schedule.object.name(), ttl.with(()), DAYS))
    });
    findings.extend(of_velero.collect::<Option<Vec<_>>>().unwrap_or_default());
}
