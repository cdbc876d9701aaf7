//! Shell-specific advice on how to make a script stop when a backup fails.

use crate::scan::dumps::DumpCommand;
use crate::scan::scripts::{Script, Shell};
use crate::scan::shell::FailureHandling;

/// Suggests how to make the script exit when this dump fails.
pub(crate) fn fail_fast_advice(script: &Script<'_>, dump: &DumpCommand<'_>) -> String {
    let covered = dump.run.on_failure == FailureHandling::MaskedByPipe;
    if script.is_line {
        return match (covered, dump.tool) {
            (false, _) => "join the commands with `&&`".to_owned(),
            (true, "pg_dump") => {
                "create the dump with `pg_dump -Fc -f FILE`, which compresses by itself, without a pipe".to_owned()
            }
            (true, _) => "put it into a script for `bash` that begins with `set -eo pipefail`".to_owned(),
        };
    }
    if dump.run.on_failure == FailureHandling::Suppressed {
        return "leave out `|| true`, and begin the script with `set -e`".to_owned();
    }
    if !covered {
        return "begin the script with `set -e`".to_owned();
    }
    let write = if dump.run.options.errexit {
        "use `set -eo pipefail` in place of `set -e`"
    } else {
        "begin the script with `set -eo pipefail`"
    };
    match script.shell {
        Shell::Bash => write.to_owned(),
        Shell::Busybox => format!("{write}: the `sh` of Alpine supports it"),
        Shell::Dash => {
            format!("run it with `bash` (`sh` is dash in this image and does not support `pipefail`), and {write}")
        }
        Shell::Unknown => format!("run it with `bash`, and {write}"),
    }
}

pub(crate) fn explain_ignored_failure(dump: &DumpCommand<'_>) -> String {
    let tool = dump.tool;
    let last = dump
        .run
        .downstream
        .last()
        .and_then(|part| crate::scan::dumps::command_words(part).first());
    match (dump.run.on_failure, last) {
        (FailureHandling::MaskedByPipe, Some(last)) => {
            let last = crate::scan::shell::expansion::basename(&last.text)
                .escape_debug()
                .to_string();
            format!(
                "a pipeline returns the status of its last command, and `{last}` also succeeds on an incomplete dump"
            )
        }
        (FailureHandling::MaskedByPipe, None) => "a pipeline returns the status of its last command".to_owned(),
        (FailureHandling::Suppressed, _) => format!("`|| true` hides the failure of `{tool}`"),
        _ => format!("the script continues when `{tool}` fails, and exits with success"),
    }
}
