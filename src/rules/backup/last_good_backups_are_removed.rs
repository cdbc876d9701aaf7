//! Old backups are removed although no new one was made.
//!
//! # What it finds
//! In a script, a command that removes backups by their age (`find … -mtime +7 -delete`) or their number
//! (`ls -t | tail -n +8 | xargs rm`):
//! - after a dump whose failure does not stop the script, which is an error because it loses data;
//! - by age alone, before the dump of the same script, or in a script that makes no backup.
//!
//! The rule also reports `find … -mtime … -exec rm -r` without `-mindepth` or a name, which may delete the whole backup
//! directory, unless the script has just put a dated entry into it.
//! Removal by age after a dump whose failure stops the script has the level info: only the newest backup is sure to
//! stay. The rule skips conditional removals (`if`, `&&`), removals from a job's `emptyDir`, and scripts that copy their backups
//! elsewhere. A mirror (`--delete`) does not count as copying them elsewhere.
//!
//! `-mtime -7` removes the newest backups in place of the oldest. That is an error, or a warning after an upload.
//!
//! # Why it matters
//! Failing dumps and stopped jobs are noticed late. Until then, the script deletes one good backup every day. After the retention
//! period, none is left.
//!
//! # Example
//! ```yaml
//! apiVersion: v1
//! kind: ConfigMap
//! metadata: {name: backup}
//! data:
//!   backup.sh: |
//!     #!/bin/bash
//!     pg_dump -Fc -f "/backup/$(date +%F).dump" shop
//!     find /backup -name '*.dump' -mtime +7 -delete
//! ```
//!
//! # Fix
//! Remove old backups after the dump, in a script that stops when the dump fails (`set -eo pipefail`). Keep the newest ones
//! regardless of their age.
//!
//! # Source
//! R-BK-05, F-PG-16.

use super::advice::{explain_ignored_failure, fail_fast_advice};
use crate::rules::prelude::*;
use crate::scan::build_membership::split_path;
use crate::scan::containers::{WorkloadPod, volume_at};
use crate::scan::dumps::{DumpCommand, Removal, find_dumps, find_removals, is_local, is_upload, is_verified};
use crate::scan::scripts::Script;
use crate::scan::shell::ScriptCommand;

pub(crate) static RULE: Rule = Rule {
    id: "BK005",
    name: "last-good-backups-are-removed",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unsafe_backup_removal),
};

fn find_unsafe_backup_removal(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for script in view.scripts() {
        let runs = script.commands();
        if let Some(finding) = check_reversed_age(view, script, &runs) {
            findings.push(finding);
            continue;
        }
        // Local copies may be removed after an upload, unless a mirror propagates the deletion.
        if !runs
            .iter()
            .any(|run| is_upload(run.words) && !run.words.iter().any(|word| word.text == "--delete"))
        {
            findings.extend(check_unsafe_removal(script, &runs).or_else(|| check_minimum_count(script, &runs)));
        }
    }
}

/// Reports only the first removal of good backups, because one fix covers the script.
fn check_unsafe_removal(script: &Script<'_>, runs: &[ScriptCommand<'_>]) -> Option<Diagnostic> {
    let dumps = find_dumps(runs);
    let cleans = runs
        .iter()
        .all(|run| is_local(run) || DumpCommand::from_run(*run).is_some());
    find_removals(runs, script, &dumps)
        .iter()
        .filter(|removal| !starts_empty(script, removal))
        .find_map(|removal| {
            let always = |dump: &DumpCommand<'_>| removal.run.branch == 0 || removal.run.branch == dump.run.branch;
            let mut before = dumps.iter().filter(|dump| dump.run.start < removal.run.start);
            let place = script.place(removal.run.start, removal.run.end);
            let fails = |dump: &&DumpCommand<'_>| always(dump) && dump.is_unnoticed() && !is_verified(runs, dump);
            if let Some(dump) = before.clone().find(fails) {
                let finding = RULE
                    .finding_as(
                        Level::Error,
                        place,
                        format!("old backups are removed even when `{}` fails", dump.tool),
                    )
                    .also(script.place(dump.run.start, dump.run.end), "its failure is ignored")
                    .because(format!(
                        "{}; when it fails day after day, this deletes the last good backups (R-BK-05)",
                        explain_ignored_failure(dump)
                    ))
                    .fix(fail_fast_advice(script, dump));
                return Some(finding);
            }
            // An unknown command may be the one that makes the backups.
            let alone =
                before.next().is_none() && removal.by_age && removal.run.branch == 0 && !removal.run.in_function;
            (alone && (cleans || !dumps.is_empty()))
                .then(|| age_only_finding(script, removal, place, !dumps.is_empty()))
        })
}

/// Whether a removal looks into an `emptyDir` of a job, where no older backup can be.
fn starts_empty(script: &Script<'_>, removal: &Removal<'_>) -> bool {
    let job = script
        .home
        .filter(|home| matches!(home.object.kind(), "CronJob" | "Job"));
    job.is_some_and(|home| {
        let volume = volume_at(home.container, &script.expand(removal.path));
        volume.is_some_and(|name| {
            WorkloadPod::new(home.object, home.template)
                .volume(name)
                .get("emptyDir")
                .is_some()
        })
    })
}

/// Reports a removal by age that runs whether or not a newer backup exists.
fn age_only_finding(script: &Script<'_>, removal: &Removal<'_>, place: Place, dumped: bool) -> Diagnostic {
    let finding = RULE.finding(place, "age alone decides which backups are removed");
    if dumped {
        return finding
            .because(
                "it runs before the new backup is made: when that fails day after day, the last good backups are \
                 deleted (R-BK-05)",
            )
            .fix("move this line after the dump, in a script that stops when the dump fails: `set -eo pipefail`");
    }
    let path = script.expand(removal.path);
    let path = path.trim_end_matches('/').escape_debug();
    finding
        .because("if new backups stop arriving, this deletes old ones until none is left (R-BK-05)")
        .fix(format!(
            "keep the newest ones whatever their age, such as the last 7: `ls -1t {path}/* | tail -n +8 | xargs -r \
             rm --`"
        ))
}

/// Whether an earlier command puts a dated entry directly into the directory of a removal, which makes the directory
/// new.
fn is_renewed(script: &Script<'_>, runs: &[ScriptCommand<'_>], removal: &Removal<'_>) -> bool {
    let root = format!("{}/", script.expand(removal.path).trim_end_matches('/'));
    let mut earlier = runs.iter().filter(|run| run.start < removal.run.start);
    earlier.any(|run| {
        let words: Vec<String> = run.words.iter().map(|word| script.expand(&word.text)).collect();
        let is_dated = |text: &str| text.split('/').next().is_some_and(|first| first.contains('$'));
        let is_copied = words.last() == Some(&root) && words.iter().any(|word| is_dated(split_path(word).1));
        is_copied
            || words
                .iter()
                .any(|word| word.split_once(&root).is_some_and(|(_, below)| is_dated(below)))
    })
}

/// Reports a removal by age after a successful dump: it keeps no minimum count and may delete the root directory.
fn check_minimum_count(script: &Script<'_>, runs: &[ScriptCommand<'_>]) -> Option<Diagnostic> {
    let dumps = find_dumps(runs);
    let follows = |run: ScriptCommand<'_>| dumps.iter().any(|dump| dump.run.start < run.start) && run.branch == 0;
    let is_blind = |removal: &Removal<'_>| removal.by_age && follows(removal.run) && !starts_empty(script, removal);
    let removal = find_removals(runs, script, &dumps).into_iter().find(is_blind)?;
    let has = |wanted: &[&str]| {
        removal
            .run
            .words
            .iter()
            .any(|word| wanted.contains(&word.text.as_str()))
    };
    let place = script.place(removal.run.start, removal.run.end);
    let narrowed = has(&["-mindepth", "-name", "-iname", "-path", "-regex", "f"]) || removal.path.contains('*');
    if has(&["-r", "-rf", "-fr", "-Rf"]) && !narrowed && !is_renewed(script, runs, &removal) {
        return Some(
            RULE.finding(place, "the whole backup directory may be removed because of its age")
                .because(
                    "`find` also tests its starting directory, and uses the age of the directory, not of the files in \
                     it (R-BK-05)",
                )
                .fix("add `-mindepth 1`, and keep the newest backups whatever their age"),
        );
    }
    Some(
        RULE.finding_as(Level::Info, place, "age alone decides which backups are removed")
            .because(
                "after a long pause, the first run removes every backup except its own dump, even if that dump is bad \
                 (R-BK-05)",
            )
            .fix(
                "keep the newest ones whatever their age, such as the last 7: `ls -1t … | tail -n +8 | xargs -r rm --`",
            ),
    )
}

fn check_reversed_age(view: &View<'_>, script: &Script<'_>, runs: &[ScriptCommand<'_>]) -> Option<Diagnostic> {
    let removal = find_removals(runs, script, &find_dumps(runs))
        .into_iter()
        .find(|removal| {
            let words = removal.run.words;
            let mut ages = words
                .windows(2)
                .filter(|pair| matches!(&*pair[0].text, "-mtime" | "-mmin" | "-ctime" | "-cmin"));
            // These turn the test round, or select the remains of a failed run.
            let is_qualified = words.iter().any(|word| {
                matches!(
                    word.text.trim_start_matches('\\'),
                    "!" | "-not" | "-o" | "-or" | "-size" | "-empty"
                )
            });
            removal.by_age && !is_qualified && ages.all(|pair| script.expand(&pair[1].text).starts_with('-'))
        })?;
    let place = script.place(removal.run.start, removal.run.end);
    let mut finding = RULE
        .finding_as(
            Level::Error,
            place,
            "the newest backups are removed, and the old ones stay",
        )
        .because("`find` reads an age with `-` as a maximum age (R-BK-05)")
        .fix("put `+` before the age");
    if runs.iter().any(|run| is_upload(run.words)) {
        view.mark_doubted(
            &mut finding,
            "the uploaded backups may be the only ones that are needed",
        );
    } else if removal.run.branch != 0 || removal.run.in_function {
        view.mark_doubted(&mut finding, "the command may run only to clean up after a failure");
    }
    Some(finding)
}
