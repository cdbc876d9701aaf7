//! WAL is not archived where the backups expect it.
//!
//! # What it finds
//! A cluster has `backup`, and its `archive_command` in `parameters` uses a different stanza than the cluster's name, another
//! archiver (WAL-G, Barman) or a plain copy. The rule does not read scripts. PG014 reports a command that does nothing.
//!
//! In files: a stanza of pgBackRest has the server's data directory or the name of its scope, and the
//! `archive_command` uses an undefined stanza, another archiver or a plain copy. If the files do not show the data
//! directory, the finding is a warning.
//!
//! # Why it matters
//! pgBackRest restores a backup with the WAL of its own stanza and repository. Backups wait for segments that never arrive, and
//! then fail. Existing backups cannot be rolled forward.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     parameters: {archive_command: "pgbackrest --stanza=old archive-push %p"}
//!     backup: {full: "0 2 * * *", to: [backup.store]}
//! ```
//!
//! # Fix
//! Leave `archive_command` out: hagen writes it with the stanza and configuration of the backups.
//!
//! # Source
//! R-PG-42: pgBackRest user guide, `archive-push` and stanzas.

use crate::assess::survival::backup::foreign_archive;
use crate::blueprint::names::stanza;
use crate::blueprint::postgres_settings::{Archiver, parameter_path, parse_archiver};
use crate::rules::prelude::*;
use crate::scan::chain::address::literal;

pub(crate) static RULE: Rule = Rule {
    id: "PG042",
    name: "archive-goes-elsewhere",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &["postgres.*.parameters", "postgres.*.backup"],
    check: Check::Both(find_mismatched_archives, find_mismatched_archives_in_files),
};

fn find_mismatched_archives(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in &blueprint.postgres {
        let Some(what) = foreign_archive(cluster) else { continue };
        let own = stanza(&cluster.name);
        findings.push(
            RULE.finding(
                Place::Value(parameter_path(cluster, "archive_command")),
                format!("WAL of `{}` goes to {what}, but its backups go elsewhere", cluster.name),
            )
            .also(
                Place::Key(path!["postgres", cluster.name, "backup"]),
                format!("pgBackRest, stanza `{own}`"),
            )
            .because("a backup needs its WAL, and pgBackRest looks for it only in its own stanza (R-PG-42)")
            .fix("leave `archive_command` out: hagen writes the matching command"),
        );
    }
}

fn find_mismatched_archives_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for member in files.chain().members() {
        let Some((command, link)) = member.config.setting("archive_command").zip(member.stanzas.first()) else {
            continue;
        };
        let stanza = &files.chain().stanzas[link.to];
        let differs = |named: &str| {
            files
                .chain()
                .stanzas_of(member)
                .all(|own| literal(own.name).is_some_and(|own| own != named))
        };
        let what = match parse_archiver(command.text) {
            Archiver::Pgbackrest(Some(named)) if literal(named).is_some_and(differs) => {
                format!("stanza `{}`", named.escape_debug())
            }
            Archiver::Other(program) | Archiver::Copy(program) => format!("`{}`", program.escape_debug()),
            _ => continue,
        };
        let own = stanza.name.escape_debug();
        let mut finding = RULE
            .finding(
                command.place(),
                format!("WAL goes to {what}, but the backups go elsewhere"),
            )
            .also(Place::Span(stanza.span), format!("pgBackRest, stanza `{own}`"))
            .because("a backup needs its WAL, and pgBackRest looks for it only in its own stanza (R-PG-42)")
            .fix(format!("use `pgbackrest --stanza={own} archive-push %p`"));
        if !link.is_proven {
            files.mark_doubted(&mut finding, "the server may use another backup configuration");
        }
        findings.push(finding);
    }
}
