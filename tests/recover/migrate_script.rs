//! How the scripts of a migration and its rollback repeat, follow, refuse and cancel their work. kubectl and
//! `transfer.sh` are stand-ins.

use std::os::unix::fs::symlink;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use crate::support::{RunResult, Shell, run_once, sample};

/// Notes each verb in `changes`, and then runs the file `on-VERB` if a test has written one.
const TRANSFER: &str = r#"[ "$(grep -cx c2VjcmV0)" = 3 ] || exit 9
echo "$1" >> changes
[ ! -e "on-$1" ] || . "./on-$1"
case $1 in
    copy) echo 'fact copies=7' ;;
    compare) echo "fact writes=$(< writes)"; echo "fact started=$(< started)" ;;
    close) echo "fact closingWrites=$(< writes)"; echo 'fact sealed=shop:closed:5/9:1' ;;
    shut) echo 'fact rollbackDatabases=7' ;;
    writes | started | state) cat "$1" ;;
esac
"#;
const FROZEN: &str = "revision=1
source=192.0.2.10:5432/shop (shop)
image=postgres
clusterUid=uid
stopping=yes
stopped=yes
freezing=yes
frozen=yes
";

/// A migration that has stopped the clients and made the source read-only.
fn frozen_migration() -> Shell {
    let shell = Shell::with_blueprint(include_str!("../conformance/lab/existing/migrated.yaml"));
    shell.edit("b.yaml", "key: password", "key: db.password");
    run_once(&shell, "recover plan b.yaml --migrate postgres.main -o dr").exits(0);

    shell.write("dr/steps/transfer.sh", TRANSFER);
    shell.write("record", FROZEN);
    shell.write("started", "1\n");
    shell.write("writes", "1\n");
    shell.write("state", "shop:closed:5/9:\n");
    shell.write("applied-source", "192.0.2.10:5432/shop");
    shell.write("changes", "");
    let kubectl = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recover/migrate-kubectl");
    symlink(kubectl, shell.path().join("kubectl")).unwrap();
    shell
}

/// A migration that was interrupted right after its cutover, with a plan for its rollback.
fn switched_migration() -> Shell {
    let shell = frozen_migration();
    for step in ["copy", "verify", "switch"] {
        run_step(&shell, step).exits(0);
    }
    shell
        .run("recover plan b.yaml --migrate postgres.main --rollback -o back")
        .exits(0);
    shell.write("back/steps/transfer.sh", TRANSFER);
    shell.write("changes", "");
    shell
}

fn start_step(shell: &Shell, words: &str) -> Child {
    start_script(shell, "dr/steps/migrate.sh", words)
}

fn roll_back(shell: &Shell, words: &str) -> RunResult {
    let script = start_script(shell, "back/steps/rollback.sh", words);
    RunResult::new(words, script.wait_with_output().unwrap())
}

fn start_script(shell: &Shell, script: &str, words: &str) -> Child {
    let path = format!("{}:{}", shell.path().display(), std::env::var("PATH").unwrap());
    Command::new("bash")
        .arg(shell.path().join(script))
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
    assert_eq!(changes(&shell), "freeze copy compare started close activate");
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

#[test]
fn a_broken_stream_does_not_count_as_an_opened_source() {
    let shell = frozen_migration();
    shell.write("breaks", "thaw");
    run_step(&shell, "cancel")
        .exits(1)
        .prints("the pod has not confirmed")
        .prints("ALTER DATABASE \"shop\" RESET default_transaction_read_only;");
    assert_eq!(changes(&shell), "");
}

#[test]
fn a_database_that_a_probe_logs_in_to_stays_open_and_the_record_says_so() {
    let cases = [
        (r#"["sh","-c","exec pg_isready -U shop -d shop"]"#, true),
        (
            r#"["bash","-ec","psql -w -U \"shop\" -d \"postgres\" -c \"SELECT 1\""]"#,
            true,
        ),
        (r#"["psql","-U","postgres","-c","SELECT 1"]"#, true),
        (r#"["psql","-U","postgres","--dbname=shop"]"#, false),
        (r#"["sh","-c","psql -U postgres -d $POSTGRES_DB"]"#, false),
    ];
    for (probe, is_closed) in sample(cases, 3) {
        let shell = frozen_migration();
        shell.edit("dr/steps/migrate.sh", "source_host %s 192.0.2.10", "source_host %s db");
        shell.write("probes", probe);
        for step in ["copy", "verify", "switch"] {
            run_step(&shell, step).exits(0);
        }
        assert_eq!(changes(&shell).contains("close"), is_closed, "{probe}");
        assert_eq!(shell.read("record").contains("cannot close"), !is_closed, "{probe}");
    }
}

#[test]
fn no_step_moves_the_clients_to_a_copy_whose_source_has_changed() {
    let shell = switched_migration();
    run_step(&shell, "target").exits(0);
    shell.write("applied-source", "");
    for (state, says) in [
        ("shop:writable:5/10:1", "is writable again"),
        ("shop:read-only:5/10:2", "was written to"),
        ("shop:closed:5/11:", "was opened or altered"),
    ] {
        shell.write("state", state);
        for step in ["target", "start-callers"] {
            run_step(&shell, step).exits(1).prints(says).prints("--rollback");
        }
    }
    assert!(!changes(&shell).contains("start-web"));

    shell.write("on-state", "echo 'no route' >&2; exit 1");
    run_step(&shell, "target").exits(0);
    run_step(&shell, "facts sourceUnknown").prints("no route");
}

#[test]
fn a_rollback_closes_the_new_cluster_first_and_ends_the_migration() {
    let shell = switched_migration();
    roll_back(&shell, "open-source").exits(1).prints("refused");
    for step in ["look", "stop"] {
        roll_back(&shell, step).exits(0);
    }
    roll_back(&shell, "open-source").exits(1).prints("close first");
    run_step(&shell, "start-callers")
        .exits(1)
        .prints("a rollback of this migration began");

    shell.write("changes", "");
    for step in ["close", "open-source", "close", "start-callers", "keep", "stop"] {
        roll_back(&shell, step).exits(0);
    }
    assert_eq!(changes(&shell), "shut state shut thaw start-web keep");
    roll_back(&shell, "cancel").exits(1).prints("Finish the rollback");
    for fact in ["copied=", "verified=", "switched=", "cancelling="] {
        assert!(!shell.read("record").contains(fact), "{fact}");
    }
}

#[test]
fn a_cancelled_rollback_leaves_an_interrupted_migration_as_it_was() {
    let shell = switched_migration();
    for step in ["look", "stop", "close"] {
        roll_back(&shell, step).exits(0);
    }
    shell.write("changes", "");
    roll_back(&shell, "cancel").exits(0);
    assert_eq!(changes(&shell), "unshut");
    run_step(&shell, "target").exits(0);
}

#[test]
fn a_rollback_needs_a_cutover_its_source_and_a_current_plan() {
    let shell = switched_migration();
    shell.write("epoch", "2");
    roll_back(&shell, "look").exits(1).prints("raised the epoch");
    shell.write("epoch", "1");
    shell.write("state", "shop:missing::");
    roll_back(&shell, "look").exits(1).prints("no longer has");
    shell.write("record", FROZEN);
    roll_back(&shell, "look").exits(1).prints("hagen recover abort");
}
