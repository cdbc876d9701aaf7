//! The archive command is a plain copy that can overwrite or truncate WAL.
//!
//! # What it finds
//! A cluster without `backup` has an `archive_command` in `parameters` that calls `cp`, `scp`, `rsync`, `mv`, `aws s3 cp` or
//! similar. The command uses no archiver and has no protection against overwriting (`test ! -f …`, `--ignore-existing`,
//! `--no-clobber`). If the cluster has `backup`, PG042 reports the command. The rule does not read scripts.
//!
//! In files: such an `archive_command` in a patroni.yml or postgresql.conf.
//!
//! # Why it matters
//! After a failover, two servers can archive segments with the same name. One copy may then overwrite the segment that a recovery
//! needs. A plain copy also does not verify that the file is complete and on disk. A truncated copy counts as archived, and
//! PostgreSQL removes the original.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     parameters: {archive_mode: "on", archive_command: "cp %p /archive/%f"}
//! ```
//!
//! # Fix
//! Declare `backup`, so that hagen sets the pgBackRest command. Or use another archiver (WAL-G, Barman).
//!
//! # Source
//! F-PG-14, F-PG-15; PostgreSQL, continuous archiving: a command should refuse to overwrite.

use super::config_files::all_server_configs;
use crate::blueprint::postgres_settings::{Archiver, parameter_path, parameter_value, parse_archiver};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG016",
    name: "archive-command-copies-blindly",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.parameters", "postgres.*.backup"],
    check: Check::Both(find_plain_copy_archiving, find_plain_copy_archiving_in_files),
};

fn find_plain_copy_archiving(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.uses_patroni() && cluster.spec.backup.is_none())
    {
        let Some(command) = parameter_value(cluster, "archive_command") else {
            continue;
        };
        let place = Place::Value(parameter_path(cluster, "archive_command"));
        let fix = "declare `backup` and leave `archive_command` out: pgBackRest checks what it archives";
        findings.extend(check_command(
            command,
            place,
            &format!("WAL of `{}`", cluster.name),
            fix,
        ));
    }
}

fn find_plain_copy_archiving_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for command in all_server_configs(files)
        .into_iter()
        .filter_map(|server| server.setting("archive_command"))
    {
        let fix = "use an archiver that checks what it writes: pgBackRest, WAL-G or Barman";
        findings.extend(check_command(command.text, command.place(), "WAL", fix));
    }
}

fn check_command(command: &str, place: Place, wal: &str, fix: &str) -> Option<Diagnostic> {
    let Archiver::Copy(program) = parse_archiver(command) else {
        return None;
    };
    let why = "two servers can archive segments with the same name during a failover, and a truncated copy counts as \
               archived (F-PG-15)";
    Some(
        RULE.finding(place, format!("`{program}` may overwrite {wal} that a recovery needs"))
            .because(why)
            .fix(fix),
    )
}
