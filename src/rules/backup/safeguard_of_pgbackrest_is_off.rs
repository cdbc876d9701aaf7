//! An option turns off a safeguard of pgBackRest.
//!
//! # What it finds
//!
//! pgbackrest.conf has `archive-check=n`, `checksum-page=n` or `online=n`, or an `archive-push-queue-max` of 128 MiB
//! or less. Or a scheduled backup has `--no-archive-check` or `--no-checksum-page`.
//!
//! # Why it matters
//!
//! A backup then counts as good although its WAL is missing or its pages are corrupt. With a short queue, pgBackRest drops WAL
//! if the repository is slow for a minute, which ends point-in-time recovery until the next backup.
//!
//! # Example
//!
//! ```text
//! [global]
//! archive-check=n
//! ```
//!
//! # Fix
//!
//! Remove the option. Size the queue for some hours of WAL.
//!
//! # Source
//!
//! pgBackRest, configuration.

use crate::blueprint::units::Bytes;
use crate::rules::prelude::*;
use crate::scan::chain::pgbackrest::option_value;

pub(crate) static RULE: Rule = Rule {
    id: "BK183",
    name: "safeguard-of-pgbackrest-is-off",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_disabled_safeguards),
};

const SAFEGUARDS: [(&str, &str); 3] = [
    (
        "archive-check",
        "a backup succeeds even if the WAL that it needs never reaches the archive",
    ),
    (
        "checksum-page",
        "corrupt pages are copied without a warning, until every backup has them",
    ),
    (
        "online",
        "pgBackRest refuses a running server, or copies it in an inconsistent state",
    ),
];

/// Eight segments of WAL.
const SHORT_QUEUE: u64 = 128 << 20;

fn find_disabled_safeguards(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let disabled = |at, name: &str, why: &'static str| {
        RULE.finding(Place::Span(at), format!("`{name}` is off for the backups"))
            .because(why)
            .fix("remove the option")
    };
    let sections = view
        .written_settings(Kind::Pgbackrest)
        .flat_map(|tree| tree.map().unwrap_or_default());
    for entry in sections.flat_map(|section| section.value.map().unwrap_or_default()) {
        let key = &*entry.key;
        let value = option_value(entry);
        if let Some((name, why)) = SAFEGUARDS.into_iter().find(|(name, _)| *name == key && value == "n") {
            findings.push(disabled(entry.value.span, name, why));
        }
        if key == "archive-push-queue-max" && value.parse().is_ok_and(|most: Bytes| most.get() <= SHORT_QUEUE) {
            findings.push(
                RULE.finding(
                    Place::Span(entry.value.span),
                    "WAL is dropped if the repository is briefly slow",
                )
                .because(
                    "at this limit pgBackRest discards WAL and reports success; no restore can replay past the gap",
                )
                .fix("allow for some hours of WAL, and stay below the free space of the volume"),
            );
        }
    }
    for job in &view.chain().jobs.all {
        let is_off = |name: &str| {
            job.calls
                .iter()
                .any(|it| it.has_word("backup") && it.has_word(&format!("--no-{name}")))
        };
        let off = SAFEGUARDS.into_iter().filter(|(name, _)| is_off(name));
        findings.extend(off.map(|(name, why)| disabled(job.span, name, why)));
    }
}
