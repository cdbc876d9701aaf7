//! A backup script uses `pipefail` in a shell that does not support it.
//!
//! # What it finds
//! A script that makes or removes backups and uses `set -o pipefail`, run by the `sh` of an image that is known to be built on
//! Debian 12, Ubuntu 24.04 or an earlier release, such as `postgres:17-bookworm`, `postgres:16.4` or `redis:7`. The rule skips
//! tags such as `postgres:17`, which have moved to Debian 13.
//! It also skips a probe in a subshell, `(set -o pipefail)`, and the script of a `bash -c`.
//!
//! # Why it matters
//! In these images `sh` is dash. It prints `Illegal option -o pipefail` and exits. No backup is ever made, and a failing nightly
//! job is easy to miss.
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
//!               image: postgres:17-bookworm
//!               command: [sh, -c, "set -eo pipefail; pg_dump shop | gzip >/backup/shop.sql.gz"]
//! ```
//!
//! # Fix
//! Use `bash` instead of `sh`. The image includes it.
//!
//! # Source
//! Measured with dash 0.5.12 of Debian 12. Debian added `pipefail` in its package 0.5.12-7 (bug 1071238), so Debian 13 has it.

use crate::rules::prelude::*;
use crate::scan::scripts::Shell;
use crate::scan::shell::ScriptCommand;
use crate::scan::shell::expansion::basename;

pub(crate) static RULE: Rule = Rule {
    id: "BK102",
    name: "shell-knows-no-pipefail",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_unsupported_pipefail),
};

fn find_unsupported_pipefail(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for script in view.scripts().iter().filter(|script| script.shell == Shell::Dash) {
        let runs = script.commands();
        let sets = |run: &&ScriptCommand<'_>| {
            let mut words = run.words.iter().map(|word| word.text.as_str());
            words.next() == Some("set") && words.any(|word| word == "pipefail")
        };
        let of_bash = runs
            .iter()
            .filter(|run| run.words.iter().any(|word| basename(&word.text) == "bash"));
        let of_bash: Vec<_> = of_bash
            .flat_map(|run| run.words)
            .filter(|word| word.script.is_some())
            .collect();
        let runs_in_sh =
            |run: &&ScriptCommand<'_>| !of_bash.iter().any(|word| (word.start..word.end).contains(&run.start));
        // Alone in a subshell it ends only that one.
        let is_probe = |run: &ScriptCommand<'_>| {
            script
                .text
                .get(run.end..)
                .is_some_and(|rest| rest.trim_start().starts_with(')'))
        };
        // Behind `&&` or in an `if` it was tried before.
        let Some(run) = runs
            .iter()
            .filter(runs_in_sh)
            .find(sets)
            .filter(|run| run.branch == 0 && !is_probe(run))
        else {
            continue;
        };
        findings.push(
            RULE.finding(
                script.place(run.start, run.end),
                "the script exits here: its shell does not support `pipefail`",
            )
            .because("`sh` is dash in this image; it prints `Illegal option -o pipefail` and exits")
            .fix("run the script with `bash`, which the image has"),
        );
    }
}
