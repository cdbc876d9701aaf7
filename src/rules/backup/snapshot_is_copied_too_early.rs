//! A Redis snapshot is copied before it is written.
//!
//! # What it finds
//! A script that asks for a snapshot with `redis-cli BGSAVE` and then copies an `.rdb` file without waiting: no `LASTSAVE`, no
//! `rdb_bgsave_in_progress`, no pause.
//!
//! # Why it matters
//! `BGSAVE` returns immediately and writes in the background. The script copies the previous snapshot, from the day before or the
//! last deployment. That backup looks valid.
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
//!     redis-cli BGSAVE
//!     cp /data/dump.rdb "/backup/$(date +%F).rdb"
//! ```
//!
//! # Fix
//! Use `redis-cli --rdb FILE`, which waits for a new snapshot and fetches it.
//!
//! # Source
//! Redis documentation, BGSAVE and LASTSAVE.

use crate::rules::prelude::*;
use crate::scan::dumps::find_program;
use crate::scan::shell::ScriptCommand;

pub(crate) static RULE: Rule = Rule {
    id: "BK104",
    name: "snapshot-is-copied-too-early",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_early_snapshot_copies),
};

fn find_early_snapshot_copies(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for script in view.scripts() {
        let text = script.text.to_ascii_lowercase();
        if !text.contains("bgsave")
            || ["lastsave", "in_progress", "sleep", "wait"]
                .iter()
                .any(|word| text.contains(word))
        {
            continue;
        }
        let runs = script.commands();
        let is_bgsave = |run: &&ScriptCommand<'_>| {
            let request = find_program(run.words, &["redis-cli", "valkey-cli"]);
            request.is_some_and(|(_, words)| words.iter().any(|word| word.text.eq_ignore_ascii_case("bgsave")))
        };
        let Some(request) = runs.iter().find(is_bgsave) else {
            continue;
        };
        let copies = |run: &&ScriptCommand<'_>| {
            let copies = find_program(
                run.words,
                &["aws", "cp", "gsutil", "gzip", "kubectl", "mv", "rsync", "scp", "tar"],
            )
            .is_some();
            copies && run.start > request.end && run.words.iter().any(|word| script.expand(&word.text).contains(".rdb"))
        };
        let Some(copied) = runs.iter().find(copies) else {
            continue;
        };
        findings.push(
            RULE.finding(
                script.place(copied.start, copied.end),
                "the snapshot is copied before it is written",
            )
            .also(script.place(request.start, request.end), "this returns immediately")
            .because("`BGSAVE` writes in the background: the file is still the previous snapshot")
            .fix("fetch a new snapshot with `redis-cli --rdb FILE`, which waits for it"),
        );
    }
}
