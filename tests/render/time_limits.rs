//! The scripts of the datastores, with servers that hang and with queries that fail.

use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use crate::support::{RunResult, Shell};

const IN_PODS: &str = include_str!("../../examples/guides/change/blueprint.yaml");
const ON_HOSTS: &str = include_str!("../conformance/blueprints/own/backup-hosts.yaml");
const REDIS_CLUSTER: &str = "apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: shop}
regions:
  home: {role: primary, zones: [a, b, c]}
redis:
  jobs:
    topology: cluster
    use: queue
    memory: 1Gi
    backup: {snapshot: '0 * * * *', to: [backup.store]}
backup:
  store: {kind: s3, bucket: shop-backups, region: eu-west-1}
";

fn install(shell: &Shell, program: &str, commands: &str) {
    let path = format!("bin/{program}");
    shell.write(&path, &format!("#!/bin/sh\n{commands}\n"));
    std::fs::set_permissions(shell.path().join(path), std::fs::Permissions::from_mode(0o755)).unwrap();
}

/// A script that is still running after a minute ends with status 124.
fn run(shell: &Shell, line: &str) -> RunResult {
    let path = format!("{}/bin:/usr/bin:/bin", shell.path().display());
    let mut command = Command::new("timeout");
    command.args(["60", "bash", "-c", line]).current_dir(shell.path());
    RunResult::new(line, command.env_clear().env("PATH", path).output().unwrap())
}

#[test]
fn a_kubectl_that_hangs_is_ended_and_nothing_changes() {
    let shell = Shell::with_blueprint(IN_PODS).render();
    shell
        .run("recover plan b.yaml --restore postgres.main -o dr --at 2026-03-02T14:05:00Z")
        .exits(0);
    let calls = shell.path().join("calls");
    let kubectl = format!("echo \"$$ $*\" >> '{}'\nexec /bin/sleep 100", calls.display());
    install(&shell, "kubectl", &kubectl);
    // The limits are counted in calls of `sleep 1`.
    install(&shell, "sleep", "exec /bin/sleep 0.005");

    for (line, status) in [
        ("out/home/patroni/main/roll.sh", 1),
        ("out/home/patroni/main/switchover.sh", 3),
        ("out/home/patroni/main/recover.sh --archive-now", 3),
        ("bash dr/steps/restore.sh facts", 143),
    ] {
        shell.write("calls", "");
        run(&shell, line).exits(status);
        let calls = shell.read("calls");
        assert!(!calls.is_empty(), "{line}");
        for call in calls.lines() {
            assert!(call.contains(" get ") || call.ends_with("/primary"), "{call}");
            run(&shell, &format!("kill -0 {}", call.split(' ').next().unwrap())).exits(1);
        }
    }
}

#[test]
fn the_context_of_a_plan_reaches_kubectl() {
    let shell = Shell::with_blueprint(IN_PODS).render();
    install(&shell, "kubectl", "echo \"$*\" >&2");
    run(
        &shell,
        "HAGEN_KUBE_CONTEXT=planned out/home/patroni/main/recover.sh --end-look",
    )
    .exits(0)
    .prints("delete --context=planned job");
}

#[test]
fn a_frozen_patroni_does_not_count_as_stopped() {
    // Nobody reads from this socket, but the kernel accepts connections to it.
    let frozen = TcpListener::bind("127.0.0.1:0").unwrap();
    let shell = Shell::with_blueprint(ON_HOSTS).render();
    let script = "out/home/patroni/main/db-1/start-over.sh";
    let address = frozen.local_addr().unwrap().to_string();
    shell.write(script, &shell.read(script).replace("127.0.0.91:8008", &address));

    run(&shell, &format!("bash {script} --dry-run"))
        .exits(3)
        .prints("Patroni runs on this host");
}

#[test]
fn a_consensus_store_that_stops_answering_has_not_forgotten_the_cluster() {
    let shell = Shell::with_blueprint(ON_HOSTS).render();
    let script = "out/home/patroni/main/db-1/start-over.sh";
    shell.write(script, &shell.read(script).replace("/tmp/hagen-kept/", "./"));
    install(&shell, "curl", "exit 7");
    install(&shell, "patronictl", "[ \"$3\" = list ]");

    run(&shell, &format!("bash {script} --forget-cluster"))
        .exits(1)
        .prints("the keys of the cluster may still exist");
}

#[test]
fn a_member_that_cannot_be_asked_does_not_count_as_stopped() {
    let shell = Shell::with_blueprint(IN_PODS).render();
    let replace_with = |pod_query: &str, pending: &str| {
        let kubectl = format!(
            r#"case "$*" in
                *'get pod '*) {pod_query} ;;
                *data.pending*) echo {pending} ;;
                *--container=patroni*) exit 1 ;;
            esac"#
        );
        install(&shell, "kubectl", &kubectl);
        run(&shell, "out/home/patroni/main/recover.sh --latest --replace --dry-run")
    };

    for pod_query in ["echo running", "exit 1"] {
        replace_with(pod_query, "no")
            .exits(3)
            .prints("cannot tell whether a member runs in postgres-main-0");
    }
    replace_with("true", "no").exits(0);
    // An interrupted run has already saved what the members knew.
    replace_with("echo running", "yes").exits(0);
}

#[test]
fn a_program_that_hangs_in_a_pod_is_ended_there() {
    let shell = Shell::with_blueprint(IN_PODS).render();
    let kubectl = r#"case "$*" in *PG_VERSION*) echo data; exit ;; esac
        while [ "$1" != -- ]; do shift; done
        shift
        "$@""#;
    install(&shell, "kubectl", kubectl);
    install(&shell, "pgbackrest", "echo $$ > pid\nexec /bin/sleep 100");
    // The limit inside the pod becomes two seconds.
    let timeout = r#"[ "$1" = --verbose ] || exec /usr/bin/timeout "$@"
        flags="$1 $2 $3"
        shift 4
        exec /usr/bin/timeout $flags 2 "$@""#;
    install(&shell, "timeout", timeout);

    run(&shell, "out/home/patroni/main/recover.sh --list")
        .exits(124)
        .prints("sending signal INT");
    run(&shell, "kill -0 $(cat pid)").exits(1);
}

#[test]
fn a_temporary_redis_that_hangs_is_ended() {
    let shell = Shell::with_blueprint(REDIS_CLUSTER).render();
    install(&shell, "redis-server", "echo $$ > pid\nexec /bin/sleep 100");
    install(
        &shell,
        "redis-cli",
        "while kill -0 \"$(cat pid)\"; do /bin/sleep 0.1; done\nexit 1",
    );
    install(&shell, "redis-check-rdb", "true");
    install(&shell, "valkey-check-rdb", "true");
    install(&shell, "sleep", "true");
    let write_set = r#"printf 'REDIS0009\377\0\0\0\0\0\0\0\0' > shard.rdb
        digest=$(sha256sum < shard.rdb | cut -c 1-64)
        echo "{\"slots\": \"0-9\", \"file\": \"shard.rdb\", \"sha256\": \"$digest\"}" > manifest.json"#;
    run(&shell, write_set).exits(0);

    run(&shell, "sh out/home/redis/jobs/extract.sh . 0-4 extracted")
        .exits(3)
        .prints("it has not finished within 600s");
    run(&shell, "kill -0 $(cat pid)").exits(1);
}
