//! A backup script ignores a failed dump.
//!
//! # What it finds
//! A script in a container, a ConfigMap, a file or a crontab writes a dump (`pg_dump`, `pg_dumpall`, `pg_basebackup`,
//! `mysqldump`, `mariadb-dump`, `mongodump`, `redis-cli --rdb`) and does not detect its failure. A script that is run by hand
//! counts only if it mentions backups. There are two cases:
//! - the output goes through a pipe (`| gzip`) without `set -o pipefail`, so the last command sets the exit status;
//! - the script has no `set -e`, continues after the dump, and does not check its status.
//!
//! The rule reports nothing if the script checks the status (`||`, `if`, `$?`, or `PIPESTATUS` after a pipe) or verifies the
//! result (`pg_restore --list`, `[ -s FILE ]`). `gzip -t` does not count, because an incomplete dump is still a valid archive.
//! The rule also skips schema-only dumps and dumps that are loaded into another database.
//!
//! `|| true` does not count as a check after a dump, after its upload, or after a scheduled `pgbackrest backup`. `[ -s FILE ]`
//! does not count after a pipe, because a compressor writes its header even without input. A check whose own failure is ignored
//! does not count.
//!
//! # Why it matters
//! A dump fails if the server is down, the password has changed or the disk is full. The job still succeeds and leaves a
//! truncated file with today's date. You notice only when you restore it.
//!
//! # Example
//! ```yaml
//! apiVersion: batch/v1
//! kind: CronJob
//! metadata: {name: backup}
//! spec:
//!   schedule: "0 3 * * *"
//!   jobTemplate:
//!     spec:
//!       template:
//!         spec:
//!           restartPolicy: Never
//!           containers:
//!             - name: backup
//!               image: postgres:17-alpine
//!               command: [sh, -c, "pg_dump shop | gzip >/backup/shop.sql.gz"]
//! ```
//!
//! # Fix
//! Add `set -eo pipefail` as the first line, in bash and in the `sh` of Alpine. The `sh` of Debian and Ubuntu does not support
//! `pipefail` and exits. There, run the script with `bash`, or avoid the pipe (`pg_dump -Fc -f FILE` compresses by itself).
//!
//! # Source
//! R-BK-20; measured with dash 0.5.12 and busybox 1.35.

use super::advice::{explain_ignored_failure, fail_fast_advice};
use crate::rules::prelude::*;
use crate::scan::dumps::{find_dumps, is_remote_copy};
use crate::scan::scripts::Script;
use crate::scan::shell::{FailureHandling, ScriptCommand, hides_failure};

pub(crate) static RULE: Rule = Rule {
    id: "BK020",
    name: "failed-dump-counts-as-a-backup",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_ignored_dump_failures),
};

fn find_ignored_dump_failures(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for job in view.chain().jobs.all.iter().filter(|job| job.makes_backup()) {
        // A line that logs or mails its failure has handled it. The loop below finds a dump in the line itself.
        let is_muted = |line: &&str| {
            ["true", "exit 0", ":"].iter().any(|end| line.trim_end().ends_with(end))
                && line.trim().lines().count() == 1
                && hides_failure(line)
        };
        if !job.makes_dump && job.commands.iter().any(is_muted) {
            findings.push(
                RULE.finding(Place::Span(job.span), "a failed `pgbackrest` counts as a backup")
                    .because("the job's command ends with success whatever happens (R-BK-20)")
                    .fix("end the command with the backup, so that the job fails with it"),
            );
        }
    }
    for script in view.scripts().iter().filter(|script| script.is_for_backups(view)) {
        let runs = script.commands();
        findings.extend(check_upload(script, &runs));
        let Some(dump) = find_dumps(&runs).into_iter().find(|dump| dump.hides_failure(&runs)) else {
            continue;
        };
        findings.push(
            RULE.finding(
                script.place(dump.run.start, dump.run.end),
                format!("a failed `{}` counts as a backup", dump.tool),
            )
            .because(format!("{} (R-BK-20)", explain_ignored_failure(&dump)))
            .fix(fail_fast_advice(script, &dump)),
        );
    }
}

fn check_upload(script: &Script<'_>, runs: &[ScriptCommand<'_>]) -> Option<Diagnostic> {
    let dump = find_dumps(runs).into_iter().find(|dump| !dump.is_unnoticed())?;
    let upload = runs.iter().find(|run| {
        is_remote_copy(run.words) && run.start > dump.run.end && run.on_failure == FailureHandling::Suppressed
    })?;
    Some(
        RULE.finding(
            script.place(upload.start, upload.end),
            "a failed upload counts as a backup",
        )
        .because("`|| true` hides that the dump never left this machine (R-BK-20)")
        .fix("leave out `|| true`"),
    )
}
