//! Backups never expire, or their WAL expires before they do.
//!
//! # What it finds
//! In pgbackrest.conf a repository (`repoN-path`, `repoN-type`, `repoN-s3-bucket` …) without `repoN-retention-full`; and
//! `repoN-retention-archive` below `repoN-retention-full`, where both count full backups. A repository on another host
//! (`repoN-host`) is skipped, because its retention is configured there. The old names `retention-full` and `backup-host` count too.
//!
//! The rule also reports WAL that is kept for only one backup of any type, and `expire-auto=n` without a job that runs
//! `pgbackrest expire`.
//! It reports an archive of CloudNativePG without `retentionPolicy` too.
//!
//! # Why it matters
//! Without a limit, backups and WAL grow until the disk is full and archiving stops. If WAL expires first, the older backups can
//! no longer be rolled forward. The point-in-time recovery window is then shorter than the list of backups suggests.
//!
//! # Example
//! ```text
//! [global]
//! repo1-path=/var/lib/pgbackrest
//! repo1-retention-full=4
//! repo1-retention-archive=1
//! ```
//!
//! # Fix
//! Set `repoN-retention-full` for each repository, and remove `repoN-retention-archive`. pgBackRest then keeps WAL as long as the
//! backups that need it.
//!
//! # Source
//! R-BK-18: pgBackRest user guide, retention.

use crate::document::node::Entry;
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};
use crate::scan::chain::pgbackrest::{RepositoryOptions, option_value, parse_repositories};
use crate::scan::stores::model::BackupRetention;

pub(crate) static RULE: Rule = Rule {
    id: "BK018",
    name: "wal-and-backups-expire-apart",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_mismatched_retention),
};

/// Options that define a repository's location.
const LOCATION_OPTIONS: [&str; 5] = ["path", "type", "s3-bucket", "gcs-bucket", "azure-container"];

fn find_mismatched_retention(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_endless_archives(files, findings);
    for stanza in files
        .chain()
        .stanzas
        .iter()
        .filter(|it| files.chain().jobs.calls(it, "expire").next().is_none())
    {
        let Some(option) = stanza.option("expire-auto").filter(|option| option.text == "n") else {
            continue;
        };
        let mut finding = RULE
            .finding(
                option.place(),
                format!("backups and WAL of `{}` are never removed", stanza.name.escape_debug()),
            )
            .because("the retention applies only when `pgbackrest expire` runs, and no job runs it (R-BK-18)")
            .fix("remove `expire-auto`, or schedule `pgbackrest expire`");
        files.mark_doubted(&mut finding, "the job may be outside these files");
        findings.push(finding);
    }
    for file in files.written_settings(Kind::Pgbackrest) {
        for (number, repository) in parse_repositories(file)
            .into_iter()
            .filter(|(_, repository)| !repository.contains_key("host"))
        {
            let Some(place) = LOCATION_OPTIONS.iter().find_map(|place| repository.get(place)) else {
                continue;
            };
            let Some(full) = repository.get("retention-full") else {
                findings.push(
                    RULE.finding(
                        Place::Span(place.key_span),
                        format!("backups and WAL in repo{number} are never removed"),
                    )
                    .label(format!("no `repo{number}-retention-full`"))
                    .because("both grow until the disk is full, or without limit in a bucket (R-BK-18)")
                    .fix(format!(
                        "set `repo{number}-retention-full` to the number of full backups to keep, with their WAL"
                    )),
                );
                continue;
            };
            findings.extend(check_wal_retention(number, &repository, full));
        }
    }
}

/// WAL that is kept for fewer full backups than there are.
fn check_wal_retention(number: u32, repository: &RepositoryOptions<'_>, full: &Entry) -> Option<Diagnostic> {
    let other = |option: &str, counts: &str| {
        repository
            .get(option)
            .is_some_and(|entry| option_value(entry) != counts)
    };
    let archive = repository.get("retention-archive")?;
    if other("retention-full-type", "count") || other("retention-archive-type", "full") {
        return (option_value(archive) == "1").then(|| {
            RULE.finding(
                Place::Span(archive.value.span),
                format!("repo{number} keeps WAL only since its last backup"),
            )
            .because("each backup ends point-in-time recovery to any earlier moment (R-BK-18)")
            .fix(format!(
                "leave `repo{number}-retention-archive` out: WAL is then kept as long as the backups"
            ))
        });
    }
    let kept: u64 = option_value(archive).parse().ok()?;
    let backups: u64 = option_value(full).parse().ok()?;
    (kept < backups).then(|| {
        RULE.finding(
            Place::Span(archive.value.span),
            format!("WAL in repo{number} is removed before the backups that need it"),
        )
        .label(format!("WAL of {kept} full backups"))
        .also(Place::Span(full.value.span), format!("{backups} full backups"))
        .because(format!(
            "{backups} − {kept} = {} full backups can no longer be rolled forward to a point in time (R-BK-18)",
            backups - kept
        ))
        .fix(format!(
            "leave `repo{number}-retention-archive` out: WAL is then kept as long as the backups"
        ))
    })
}

fn find_endless_archives(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["retentionPolicy"], findings, |store| {
        let kept = store
            .archives
            .iter()
            .filter_map(|site| site.retention)
            .find(|it| it.value == BackupRetention::Forever)?;
        let finding = RULE
            .finding(
                kept.place(),
                format!("backups and WAL of `{}` are never removed", store.name.escape_debug()),
            )
            .because("both grow without limit (R-BK-18)")
            .fix(format!("set `{}`, for example to `30d`", kept.field));
        Some(doubted(finding, "a lifecycle rule of the bucket may remove them"))
    });
}
