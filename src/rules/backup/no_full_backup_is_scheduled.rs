//! A repository gets no regular full backup.
//!
//! # What it finds
//!
//! Jobs back up a stanza of pgBackRest, but none has `--type=full`, or none is for one of its repositories, or one
//! names a repository that does not exist. Without `--repo`, a backup goes only to the first repository.
//! Jobs are lines of cron, CronJobs, units of systemd and `cron` tasks of Ansible, with the scripts that they call. An
//! option that a variable gives may have any value.
//! The rule also reports an operator's cluster that archives WAL, but has no schedule for a full backup or a snapshot.
//!
//! # Why it matters
//!
//! Differential and incremental backups all depend on the last full one. Nothing expires, and one damaged file breaks
//! them all. A repository without any backup contains only WAL, from which nothing can be restored.
//!
//! # Example
//!
//! ```text
//! 0 1 * * * postgres pgbackrest --stanza=main --type=incr backup
//! ```
//!
//! # Fix
//!
//! Schedule `--type=full` once a week for each repository.
//!
//! # Source
//!
//! pgBackRest user guide, backup types and multiple repositories.

use std::collections::BTreeSet;

use super::schedules::{backups_into, may_be_full};
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};
use crate::scan::chain::pgbackrest::BackrestStanza;
use crate::scan::stores::model::BackupForm;

pub(crate) static RULE: Rule = Rule {
    id: "BK182",
    name: "no-full-backup-is-scheduled",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_full_backups),
};

fn find_missing_full_backups(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_archives_without_base_backups(view, findings);
    let mut seen = BTreeSet::new();
    for stanza in &view.chain().stanzas {
        let numbers: BTreeSet<u32> = stanza.repositories.keys().copied().collect();
        let calls = view
            .chain()
            .jobs
            .calls(stanza, "backup")
            .filter(|(_, call)| call.stanza().is_some());
        let named = calls.filter_map(|(_, call)| call.option("--repo").known()?.parse().ok());
        let numbers: BTreeSet<u32> = if numbers.is_empty() {
            [1].into()
        } else {
            named.chain(numbers).collect()
        };
        for number in numbers
            .into_iter()
            .filter(|number| seen.insert((stanza.name, &stanza.archive, *number)))
        {
            let Some(mut finding) = check_repository(view, stanza, number) else {
                continue;
            };
            view.mark_doubted(&mut finding, "other jobs or options may be outside these files");
            findings.push(finding);
        }
    }
}

fn check_repository(view: &View<'_>, stanza: &BackrestStanza<'_>, number: u32) -> Option<Diagnostic> {
    // BK025 reports a stanza without any job.
    let (any, _) = view.chain().jobs.calls(stanza, "backup").next()?;
    let name = stanza.name.escape_debug();
    let backups = backups_into(view, stanza, number);
    let fix = format!("schedule `pgbackrest --stanza={name} --repo={number} --type=full backup` once a week");
    let Some((job, _)) = backups.first() else {
        return Some(
            RULE.finding(
                Place::Span(any.span),
                format!("no job backs up `{name}` to repo{number}"),
            )
            .also(Place::Span(stanza.span), format!("archives its WAL to repo{number}"))
            .because("a backup goes to one repository, by default the first, and WAL alone restores nothing")
            .fix(fix),
        );
    };
    if !stanza.repositories.is_empty() && !stanza.repositories.contains_key(&number) {
        return Some(
            RULE.finding(
                Place::Span(job.span),
                format!("the stanza `{name}` has no repo{number}"),
            )
            .also(Place::Span(stanza.span), "the stanza")
            .because("the job cannot store its backup")
            .fix(format!("add the `repo{number}-` options, or name another repository")),
        );
    }
    (!backups.iter().any(|(_, call)| may_be_full(stanza, call))).then(|| {
        RULE.finding(
            Place::Span(job.span),
            format!("no job makes a full backup of `{name}` in repo{number}"),
        )
        .label("saves only the changes")
        .because("all backups depend on the first one, so none expires and one damaged file breaks them all")
        .fix(fix)
    })
}

fn find_archives_without_base_backups(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["schedules"], findings, |store| {
        let archive = store
            .archives
            .first()
            .filter(|_| store.object.is_some() && !store.is_partial && !store.is_standby)?;
        let has_base = store
            .backups
            .iter()
            .any(|it| matches!(it.method, BackupForm::Base | BackupForm::Snapshot));
        let finding = RULE
            .finding(
                store.place(),
                format!("no full backup of `{}` is scheduled", store.name.escape_debug()),
            )
            .also(Place::Span(archive.span), "its WAL is archived here")
            .because("a restore begins with a full backup, and old WAL expires only after a new one")
            .fix("add a ScheduledBackup for CloudNativePG, or `schedules.full` for Crunchy");
        (!has_base).then(|| doubted(finding, "the schedule may be outside these files"))
    });
}
