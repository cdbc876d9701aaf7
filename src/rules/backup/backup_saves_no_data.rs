//! A backup succeeds without saving the data.
//!
//! # What it finds
//!
//! Every upload of a script that dumps a database has `--dryrun` or `--dry-run`. Or a scheduled script dumps only the
//! schema, and nothing in its file dumps the rows. A dump that is named as a schema (`schema`, `ddl`, `structure`) is
//! not taken for a backup of the rows.
//!
//! # Why it matters
//!
//! The job succeeds every night, so no alert fires. The data is missed only during a restore.
//!
//! # Example
//!
//! ```text
//! 0 3 * * * postgres pg_dump --schema-only -f /backup/shop.sql shop
//! ```
//!
//! # Fix
//!
//! Remove the option, and test a restore.
//!
//! # Source
//!
//! PostgreSQL, pg_dump; AWS CLI, `s3 cp`.

use std::collections::BTreeSet;

use super::schedules::is_scheduled;
use crate::rules::prelude::*;
use crate::scan::dumps::{DumpCommand, find_dumps, is_remote_copy};
use crate::scan::scripts::Script;
use crate::scan::shell::ScriptCommand;

pub(crate) static RULE: Rule = Rule {
    id: "BK190",
    name: "backup-saves-no-data",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_empty_backups),
};

fn find_empty_backups(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let with_rows: BTreeSet<u32> = view
        .scripts()
        .iter()
        .filter(|script| dumps_rows(script))
        .map(|script| script.file)
        .collect();
    for script in view.scripts() {
        if with_rows.contains(&script.file) {
            findings.extend(check_dry_run(script));
        } else if is_scheduled(view, script) {
            findings.extend(check_schema(view, script));
        }
    }
}

fn dumps_rows(script: &Script<'_>) -> bool {
    let runs = script.commands();
    find_dumps(&runs).iter().any(|dump| {
        dump.tool != "pg_dumpall" || !(dump.has_flag("-g", "--globals-only") || dump.has_flag("-r", "--roles-only"))
    })
}

fn check_dry_run(script: &Script<'_>) -> Option<Diagnostic> {
    let uploads: Vec<_> = script
        .commands()
        .into_iter()
        .filter(|run| is_remote_copy(run.words))
        .collect();
    let is_dry = |run: &ScriptCommand<'_>| {
        run.words
            .iter()
            .any(|word| matches!(&*word.text, "--dryrun" | "--dry-run"))
    };
    let first = uploads.first().filter(|_| uploads.iter().all(is_dry))?;
    Some(
        RULE.finding(
            script.place(first.start, first.end),
            "the upload of the dump is only a dry run",
        )
        .because("it copies nothing and succeeds, so the dump never leaves this machine")
        .fix("remove the option for the dry run"),
    )
}

fn check_schema(view: &View<'_>, script: &Script<'_>) -> Option<Diagnostic> {
    let dump = script
        .commands()
        .into_iter()
        .filter_map(DumpCommand::with_any_content)
        .find(DumpCommand::is_schema_only)?;
    let pipe = || script.text.get(dump.run.end..dump.run.downstream.last()?.end);
    let target = script.expand(dump.output_path().or_else(pipe)?).to_lowercase();
    if ["schema", "ddl", "structure"].iter().any(|word| target.contains(word)) {
        return None;
    }
    let mut finding = RULE
        .finding(
            script.place(dump.run.start, dump.run.end),
            "the scheduled dump contains no rows",
        )
        .because("it saves only the schema, so a restore gives empty tables")
        .fix("dump the data too; if only the schema is wanted, put `schema` into the name of the dump");
    view.mark_doubted(&mut finding, "another job may save the rows");
    Some(finding)
}
