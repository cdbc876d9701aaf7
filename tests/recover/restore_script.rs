//! Single decisions of `steps/restore.sh`, on states that the trials with real systems cannot all produce.

use std::process::Command;

use crate::support::{RunResult, Shell};

/// Plans a restore to the second 1772460300.
pub(super) fn plan(shell: Shell) -> Shell {
    shell
        .run("recover plan b.yaml --restore postgres.main -o dr --at 2026-03-02T14:05:00Z")
        .exits(0);
    shell
}

/// Runs the commands with the script's functions, instead of a step.
pub(super) fn run_with_functions(shell: &Shell, commands: &str) -> RunResult {
    let script = shell.read("dr/steps/restore.sh");
    let (functions, _) = script.rsplit_once("\ncase $#:$1 in").unwrap();
    shell.write("dr/steps/test.sh", &format!("{functions}\nwork=.\n{commands}\n"));
    let output = Command::new("bash")
        .arg(shell.path().join("dr/steps/test.sh"))
        .arg("test")
        .output()
        .unwrap();
    RunResult::new(commands, output)
}

#[test]
fn a_restore_in_an_init_container_fails_at_the_end_of_the_archive_or_after_three_attempts() {
    const END: &str = "recovery ended before configured recovery target was reached";
    let shell = plan(Shell::with_blueprint(include_str!("../../blueprints/minimal.yaml")));
    // A state is RESTARTS/WAITING/EXIT CODE/PREVIOUS EXIT CODE.
    for (state, primary, message, wanted) in [
        ("", "", "", "goes on"),
        ("0///", "", "redo in progress", "goes on"),
        ("0/CrashLoopBackOff//1", "", END, "the archive does not reach"),
        ("2///1", "", "timeout", "goes on"),
        (
            "2/CrashLoopBackOff//1",
            "",
            "timeout",
            "the restore into copy failed: timeout",
        ),
        ("5//0/1", "", END, "goes on"),
        ("5///0", "", "the node has restarted", "goes on"),
        ("5/CrashLoopBackOff//1", "copy-2", "cannot clone the primary", "goes on"),
    ] {
        let commands = format!(
            r#"k() {{
                case "$1 $2" in
                    'get pod/copy-1') echo '{state}' ;;
                    'get clusters'*) echo '{primary}' ;;
                    logs*) echo '{{"message":"{message}"}}' ;;
                esac
            }}
            if has_failed copy; then echo "$reason"; else echo 'goes on'; fi"#
        );
        run_with_functions(&shell, &commands).exits(0).prints(wanted);
    }
}

#[test]
fn a_copied_repository_keeps_the_timeline_of_an_earlier_restore() {
    let shell = plan(super::two_regions());
    // Timelines 2 and 4 come from restores, and 3 from a failover. All files have the time of the copy.
    let archive = "\
backup pgbackrest first 7 1000 000000010000000000000003
backup pgbackrest second 7 2000 000000020000000000000009
backup pgbackrest third 7 3000 000000040000000000000020
timeline 2 9000 1 before
timeline 3 9000 2 no
timeline 4 9000 3 before
";
    shell.write("dr/archive", archive);
    for (target, timeline) in [(1500, "1"), (2500, "3"), (3500, "4")] {
        let chosen = run_with_functions(&shell, &format!("target_seconds={target}; choose_timeline")).exits(0);
        assert_eq!(chosen.out.trim(), timeline, "at {target}");
    }
}
