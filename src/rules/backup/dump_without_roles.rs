//! A database dump does not include the roles.
//!
//! # What it finds
//! A script that saves a database with `pg_dump`, where no script beside it uses `pg_dumpall` or makes a physical backup, and no
//! file creates the roles (`CREATE ROLE`, `POSTGRES_USER`). The rule skips dumps without owners (`--no-owner` with `--no-acl`)
//! and partial dumps. A script that names a stanza of pgBackRest, or a Cluster of CloudNativePG with backups, makes an
//! additional backup and is not checked.
//!
//! # Why it matters
//! Roles, their passwords and memberships belong to the server and not to one database. On a new server the restore fails at
//! every `ALTER … OWNER TO` and `GRANT`, and the applications cannot log in.
//!
//! # Example
//! ```yaml
//! apiVersion: v1
//! kind: ConfigMap
//! metadata: {name: backup}
//! data:
//!   backup.sh: |
//!     #!/bin/sh
//!     set -e
//!     pg_dump -Fc -f /backup/shop.dump shop
//! ```
//!
//! # Fix
//! Also run `pg_dumpall --globals-only`.
//!
//! # Source
//! R-BK-11, F-PG-11: PostgreSQL documentation, pg_dump.

use super::other_backups::has_physical;
use crate::rules::prelude::*;
use crate::scan::dumps::{DumpCommand, find_dumps};
use crate::scan::objects::{Object, all_objects};

pub(crate) static RULE: Rule = Rule {
    id: "BK011",
    name: "dump-without-roles",
    group: Group::Backup,
    level: Level::Info,
    security: false,
    fields: &[],
    check: Check::Files(find_dumps_without_roles),
};

fn find_dumps_without_roles(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    if view.scripts().iter().any(|script| {
        ["pg_dumpall", "pg_basebackup"]
            .iter()
            .any(|tool| script.text.contains(tool))
    }) {
        return;
    }
    let mut found = Vec::new();
    for script in view
        .scripts()
        .iter()
        .filter(|script| script.is_for_backups(view) && !has_physical(view, script))
    {
        let runs = script.commands();
        let dumps = find_dumps(&runs);
        let Some(dump) = dumps.iter().find(|dump| dump.tool == "pg_dump" && is_full_dump(dump)) else {
            continue;
        };
        found.push(
            RULE.finding(script.place(dump.run.start, dump.run.end), "the dump contains no roles")
                .because(
                    "roles and their passwords belong to the server, so the owners are missing when you restore to a \
                     new server (R-BK-11, F-PG-11)",
                )
                .fix("also save the roles: `pg_dumpall --globals-only -f FILE`, with the same connection"),
        );
    }
    // The images of PostgreSQL make the role that such a variable names.
    let serves = |object: Object<'_>| object.template().is_some() && !matches!(object.kind(), "CronJob" | "Job");
    // If only jobs run, the variable is just the dump's login name.
    let only_jobs = view.scripts().iter().all(|script| script.home.is_some()) && !all_objects(view).any(serves);
    let variables = ["postgres_user", "postgresql_username"]
        .into_iter()
        .filter(|_| !only_jobs);
    let makers: Vec<&str> = ["create role", "create user", "createuser"]
        .into_iter()
        .chain(variables)
        .collect();
    let creates = |text: &str| {
        let text = text.to_ascii_lowercase();
        makers.iter().any(|maker| text.contains(maker))
    };
    if !found.is_empty()
        && view
            .matching_indices(&makers.join(","), |source| creates(&source.text))
            .is_empty()
    {
        findings.extend(found);
    }
}

/// Whether a dump covers a whole database, including ownership or privileges.
fn is_full_dump(dump: &DumpCommand<'_>) -> bool {
    let stripped = dump.has_flag("-O", "--no-owner")
        && (dump.has_flag("-x", "--no-acl") || dump.has_flag("-x", "--no-privileges"));
    let parts = [("-t", "--table"), ("-n", "--schema"), ("-a", "--data-only")];
    !stripped
        && !parts.iter().any(|(short, long)| {
            dump.arguments.iter().any(|word| {
                word.text.starts_with(short) || word.text.starts_with(&format!("{long}=")) || word.text == *long
            })
        })
}
