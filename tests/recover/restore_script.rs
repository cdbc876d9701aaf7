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
fn a_replacement_refuses_every_cluster_but_the_approved_one_and_its_own() {
    let shell = plan(Shell::with_blueprint(include_str!("../../blueprints/minimal.yaml")));
    // A state is UID|SOURCE OF THE RESTORE|TIME OF THE DELETION.
    for (state, wanted) in [
        ("approved||", "deletes approved, intact: yes"),
        ("approved||2026-03-02T15:00:00Z", "deletes approved, intact: ."),
        ("", "deletes none, intact: ."),
        ("new|restore_$id|", "deletes new, intact: ."),
        (
            "new|restore_another|",
            "refused: the Cluster postgres-main has been created again",
        ),
        ("new||", "refused: the Cluster postgres-main has been created again"),
    ] {
        let commands = format!(
            r#"k() {{ [ "$1" != get ] || echo "{state}"; }}
            facts=([server]=approved [replacing]=yes)
            check_approved_server
            echo "deletes $deletable_uid, intact: $is_approved_intact.""#
        );
        run_with_functions(&shell, &commands).prints(wanted);
    }
}

#[test]
fn under_patroni_a_replacement_refuses_an_open_database_on_other_volumes() {
    let shell = plan(super::two_regions());
    for (volumes, is_closed, wanted) in [
        ("one three", "f", "goes on, intact: yes"),
        ("three", "t", "goes on, intact: ."),
        ("three four", "f", "refused: postgres-main runs on other volumes"),
    ] {
        let commands = format!(
            r#"k() {{ :; }}
            list_volumes() {{ echo {volumes}; }}
            find_primary() {{ :; }}
            has_closing_rules() {{ echo {is_closed}; }}
            facts=([serverVolumes]='one two' [replacing]=yes)
            check_approved_server
            echo "goes on, intact: $is_approved_intact.""#
        );
        run_with_functions(&shell, &commands).prints(wanted);
    }
}

#[test]
fn under_patroni_a_failed_query_neither_approves_nor_condemns_a_database() {
    let shell = plan(super::two_regions());
    for (stand_ins, wanted) in [
        ("find_primary() { false; }", "db-0 is ready, but cannot be queried"),
        ("find_primary() { :; }", "no answer"),
    ] {
        let commands = format!(
            r"k() {{ echo 'db-0 True'; }}
            sql() {{ echo 'no answer' >&2; return 143; }}
            list_volumes() {{ echo three; }}
            {stand_ins}
            facts=([serverVolumes]='one two')
            check_approved_server
            echo 'goes on'"
        );
        run_with_functions(&shell, &commands)
            .prints(wanted)
            .lacks("goes on")
            .lacks("other volumes");
    }
}
