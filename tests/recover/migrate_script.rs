//! How `steps/migrate.sh` repeats, follows and cancels its work. kubectl and `transfer.sh` are stand-ins.

use std::os::unix::fs::symlink;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::support::{RunResult, Shell};

/// Notes each verb in `changes`, and then runs the file `on-VERB` if a test has written one.
const TRANSFER: &str = r#"[ "$(grep -cx c2VjcmV0)" = 3 ] || exit 9
echo "$1" >> changes
[ ! -e "on-$1" ] || . "./on-$1"
case $1 in
    copy) echo 'fact copies=7' ;;
    compare) echo "fact writes=$(< writes)"; echo "fact started=$(< started)" ;;
    writes | started) cat "$1" ;;
esac
"#;
const FROZEN: &str = "revision=1
source=192.0.2.10:5432/shop (shop)
image=postgres
stopping=yes
stopped=yes
freezing=yes
frozen=yes
";

/// A migration that has stopped the clients and made the source read-only.
fn frozen_migration() -> Shell {
    let shell = Shell::with_blueprint(include_str!("../conformance/lab/existing/migrated.yaml"));
    shell.edit("b.yaml", "key: password", "key: db.password");
    shell.run("recover plan b.yaml --migrate postgres.main -o dr").exits(0);

    shell.write("dr/steps/transfer.sh", TRANSFER);
    shell.write("record", FROZEN);
    shell.write("started", "1\n");
    shell.write("writes", "1\n");
    shell.write("changes", "");
    let kubectl = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recover/migrate-kubectl");
    symlink(kubectl, shell.path().join("kubectl")).unwrap();
    shell
}

fn start_step(shell: &Shell, words: &str) -> Child {
    let path = format!("{}:{}", shell.path().display(), std::env::var("PATH").unwrap());
    Command::new("bash")
        .arg(shell.path().join("dr/steps/migrate.sh"))
        .args(words.split(' '))
        .env("PATH", path)
        .env("WORLD", shell.path())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap()
}

fn run_step(shell: &Shell, words: &str) -> RunResult {
    RunResult::new(words, start_step(shell, words).wait_with_output().unwrap())
}

/// Starts a copy that runs until the file `hold` is removed.
fn start_long_copy(shell: &Shell) -> Child {
    shell.write("hold", "");
    shell.write("on-copy", "echo halfway; while [ -e hold ]; do sleep 0.1; done");
    start_step(shell, "copy")
}

fn await_progress(shell: &Shell) {
    let began = Instant::now();
    while !shell.exists("dr/migrate.log") {
        assert!(began.elapsed() < Duration::from_secs(60), "the copy shows no progress");
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn changes(shell: &Shell) -> String {
    shell.read("changes").trim().replace('\n', " ")
}

#[test]
fn a_copy_outlasts_its_step_and_is_not_repeated() {
    let shell = frozen_migration();
    let mut first = start_long_copy(&shell);
    await_progress(&shell);
    first.kill().unwrap();
    first.wait().unwrap();
    std::fs::remove_file(shell.path().join("hold")).unwrap();

    for step in ["inspect", "rehearse", "freeze"] {
        run_step(&shell, step).exits(0);
    }
    run_step(&shell, "copy").exits(0).prints("this run follows it");
    assert_eq!(changes(&shell), "copy");
    assert!(!shell.read("calls").contains("c2VjcmV0"));
}

#[test]
fn only_an_interrupted_copy_is_repeated_and_at_most_three_times() {
    for (fault, message, wanted) in [
        ("echo 'no space' >&2; exit 1", "no space", "copy"),
        ("echo $$ > started; exit 1", "interrupted 3 times", "copy copy copy"),
        ("kill -KILL $PPID $$", "interrupted 3 times", "copy copy copy"),
    ] {
        let shell = frozen_migration();
        shell.write("on-copy", fault);
        run_step(&shell, "copy").exits(1).prints(message);
        assert_eq!(changes(&shell), wanted);

        shell.write("on-copy", "");
        run_step(&shell, "copy").exits(0);
    }
}

#[test]
fn a_write_after_the_verification_is_copied_before_the_cutover() {
    let shell = frozen_migration();
    run_step(&shell, "copy").exits(0);
    run_step(&shell, "verify").exits(0);
    shell.write("writes", "2\n");
    shell.write("on-compare", "rm on-compare; echo 'orders differs' >&2; exit 3");
    run_step(&shell, "switch").exits(1).prints("orders differs");

    shell.write("changes", "");
    run_step(&shell, "switch").exits(0);
    run_step(&shell, "cancel").exits(1).prints("the cutover began");
    assert_eq!(changes(&shell), "freeze copy compare started writes activate");
}

#[test]
fn cancel_ends_a_running_copy_and_starts_the_clients_even_if_the_drop_fails() {
    let shell = frozen_migration();
    let mut copy = start_long_copy(&shell);
    await_progress(&shell);
    shell.write("on-drop", "exit 1");
    run_step(&shell, "cancel").exits(0).prints("could not be dropped");

    assert!(!copy.wait().unwrap().success());
    assert_eq!(changes(&shell), "copy thaw start-web drop");
    assert!(!shell.exists("record"));
}

#[test]
fn cancel_prints_the_sql_if_no_pod_reaches_the_source() {
    let shell = frozen_migration();
    shell.write("broken", "");
    run_step(&shell, "cancel")
        .exits(1)
        .prints("ALTER DATABASE \"shop\" RESET default_transaction_read_only;");
    run_step(&shell, "copy").exits(1).prints("partly cancelled");
    assert_eq!(changes(&shell), "");

    run_step(&shell, "cancel --writable").exits(0);
    assert_eq!(changes(&shell), "start-web");
}
