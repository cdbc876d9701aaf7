"""The guards of Patroni's roll.sh, and its interrupted runs, while a client writes."""
import json
import os
import shutil
import signal
import subprocess
import time

import nodes_secrets
from nodes_system import PATIENCE, Writer, expect
from postgres import say, wait

SCRIPT = "out/home/patroni/main/roll.sh"
SET = "statefulset/postgres-main"
IMAGE = "registry.example.com/postgres-patroni"


def render(system, fields, *flags):
    system.edit(f"postgres: {{main: {{{fields}}}}}")
    system.hagen("render", "-o", "out", "--quiet", *flags)


def apply(system, fields="", status=0):
    """Applies on the server's side, where a wrong field manager causes a conflict."""
    render(system, fields)
    system.kubectl("apply", "--server-side", "--field-manager=hagen", "--kustomize", system.region / "kubernetes", status=status)


def members(system):
    pods = (pod["metadata"] for pod in system.objects("pods"))
    return {pod["name"]: pod["uid"] for pod in pods if "cluster-name" in pod.get("labels", {})}


def claims(system):
    return {claim["metadata"]["name"]: claim["status"]["capacity"]["storage"] for claim in system.objects("persistentvolumeclaims")}


def patronictl(system, *arguments):
    return system.kubectl("exec", "postgres-main-0", "--container=patroni", "--", "patronictl", *arguments)


def roles(system):
    return {member["Member"]: member["Role"] for member in json.loads(patronictl(system, "list", "--format=json"))}


def expect_refusal(system, reason, script=SCRIPT):
    before = members(system), claims(system)
    output = system.run(script, status=3)
    expect(reason in output and (members(system), claims(system)) == before, f"roll.sh changes nothing, and says: {reason}", output)


def kill_after(system, words):
    """Runs roll.sh, and kills it as soon as a kubectl command with these words has ended."""
    wrapper = system.directory / "interrupting/kubectl"
    wrapper.parent.mkdir(exist_ok=True)
    wrapper.write_text(f'#!/bin/sh\n{shutil.which("kubectl")} "$@" || exit\ncase "$*" in *"{words}"*) kill -KILL 0 ;; esac\n')
    wrapper.chmod(0o755)
    environment = {**os.environ, "PATH": f"{wrapper.parent}:{os.environ['PATH']}"}
    # The script has a process group of its own, which is all that the wrapper kills.
    result = subprocess.run([SCRIPT], cwd=system.directory, env=environment, start_new_session=True, check=False)
    expect(result.returncode == -signal.SIGKILL, f"roll.sh is killed after `{words}`", result.returncode)


def refusals(system):
    shutil.copy(system.directory / SCRIPT, system.directory / "stale.sh")
    render(system, "parameters: {work_mem: 5MB}")
    expect_refusal(system, "Apply this output first")
    apply(system)
    expect_refusal(system, "is not from this output", "./stale.sh")

    render(system, "storage: {size: 10Gi}")
    expect_refusal(system, "cannot shrink")
    render(system, "storage: {size: 20Gi, class: fixed}")
    expect_refusal(system, "cannot change its class")
    render(system, "storage: {class: null}")

    patronictl(system, "pause", "--wait")
    expect_refusal(system, "the cluster is paused")
    patronictl(system, "resume", "--wait")

    apply(system, "image: 'registry.example.com/pgbouncer:1.24'")
    expect_refusal(system, "does not run PostgreSQL 17")
    apply(system, f"image: '{IMAGE}:17-1'")


def interrupted_growth(system):
    before = members(system)
    system.kubectl("annotate", SET, "example.com/owner=team")
    apply(system, "storage: {size: 30Gi}", status=1)
    expect("would grow the PVC" in system.run(SCRIPT, "--dry-run") and "30Gi" not in claims(system).values(), "a dry run grows nothing")

    for words in ("--dry-run=none", "create configmap", "delete statefulset", "create --field-manager"):
        kill_after(system, words)
    system.run(SCRIPT)
    expect(all(claims(system)[f"data-{pod}"] == "30Gi" for pod in before), "the volumes have grown", claims(system))
    expect(members(system) == before, "no pod was replaced")
    live = system.kubectl("get", SET, "--show-managed-fields", "--output=yaml")
    expect("example.com/owner: team" in live and "hagen-roll" not in live, "the StatefulSet keeps its patch and its managers", live)


def growth_with_an_image(system):
    apply(system, f"storage: {{size: 40Gi}}, image: '{IMAGE}:17-2'", status=1)
    expect("not finished" in system.run(SCRIPT, status=1), "roll.sh notices that the image has not arrived")
    apply(system)
    replica = next(name for name, role in roles(system).items() if role == "Replica")
    kill_after(system, f"delete pod {replica}")

    apply(system, "storage: {size: 50Gi}, resources: {cpu: 40m}", status=1)
    output = system.run(SCRIPT, "--apply", "out/home/kubernetes")
    expect(output.count("switching over") == 1, "there is one switchover", output)
    images = system.kubectl("get", "pods", *members(system), "--output=jsonpath={..containers[0].image}").split()
    expect(set(images) == {f"{IMAGE}:17-2"}, "every member has the new image", images)


def raised_and_lowered_limits(system):
    apply(system, "parameters: {max_worker_processes: 6, max_locks_per_transaction: 80}")
    system.run(SCRIPT)
    for pod in members(system):
        found = system.sql("SHOW max_worker_processes; SHOW max_locks_per_transaction", pod).split()
        expect(found == ["6", "80"], f"{pod} runs with both limits", found)


def broken_pod_and_rollback(system):
    before = members(system)
    # A user's patch that no check foresees. The quota and the image are fine, but the pod never starts.
    system.kubectl("patch", SET, '--patch={"spec": {"template": {"spec": {"nodeSelector": {"example.com/pool": "absent"}}}}}')
    system.run(SCRIPT, "--timeout", "45", status=1)
    expect(len(before.items() - members(system).items()) == 1, "roll.sh stops after one replica")
    system.kubectl("patch", SET, '--patch={"spec": {"template": {"spec": {"nodeSelector": null}}}}')
    system.run(SCRIPT)
    expect(len(before.items() - members(system).items()) == 1, "the rollback replaces only that replica")


def make_synchronous(system, pod):
    """Patroni keeps its synchronous standby until it stops, and then chooses a replica that still streams."""
    others = [name for name, role in roles(system).items() if role != "Leader" and name != pod]
    system.kubectl("delete", "pod", *others)
    system.wait_until_ready()
    wait(f"{pod} is the synchronous standby", PATIENCE, lambda: roles(system)[pod] == "Sync Standby")


def switch_over(system, pod):
    """patronictl exits with 0 even if Patroni refuses, so only its text tells."""
    said = patronictl(system, "switchover", f"--candidate={pod}", "--force")
    say(said)
    return "failed, details" not in said


def removed_leader_and_standby(system):
    apply(system, "members: 4")
    system.wait_until_ready()
    make_synchronous(system, "postgres-main-3")
    wait("Patroni accepts the switchover", PATIENCE, lambda: switch_over(system, "postgres-main-3"))
    wait("the last member leads", PATIENCE, lambda: roles(system)["postgres-main-3"] == "Leader")
    make_synchronous(system, "postgres-main-2")
    streams = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
    wait("all replicas stream", PATIENCE, lambda: system.sql(streams, "postgres-main-3") == "3")

    apply(system, "members: 2")
    output = system.run(SCRIPT)
    expect("promoting" in output, "roll.sh promotes a member where Patroni cannot", output)
    expect(not {"data-postgres-main-2", "data-postgres-main-3"} & set(claims(system)), "the removed PVCs are deleted", claims(system))


def returning_volume(system):
    """A member leaves without roll.sh, and returns when the leader has recycled the WAL that it needs."""
    apply(system, "members: 3")
    system.run(SCRIPT)
    apply(system, "members: 2")
    wait("the member has left", PATIENCE, lambda: len(members(system)) == 2)
    leader = wait("there is a leader", PATIENCE, system.leader)["metadata"]["name"]
    for statement in ("ALTER SYSTEM SET wal_keep_size = 0", "ALTER SYSTEM SET max_slot_wal_keep_size = '48MB'", "SELECT pg_reload_conf()"):
        system.sql(statement, leader)
    for _ in range(7):
        system.sql("SELECT pg_switch_wal(); CHECKPOINT; SELECT pg_sleep(1)", leader)
    system.sql("ALTER SYSTEM RESET ALL", leader)
    system.sql("SELECT pg_reload_conf()", leader)

    apply(system, "members: 3")
    output = system.run(SCRIPT)
    expect("copying postgres-main-2 again" in output, "roll.sh rebuilds the member", output)


def overridden_parameter(system):
    system.sql("ALTER SYSTEM SET work_mem = '9MB'")
    system.sql("ALTER SYSTEM SET max_connections = 77")
    report = system.hagen("diff", "--live", "patroni", status=1)
    expect("RESET work_mem" in report and "max_connections" not in report, "`diff` reports only the override that has an effect", report)
    system.sql("ALTER SYSTEM RESET ALL")
    system.hagen("diff", "--live", "patroni")


def outdated_service(system):
    """The pool reconnects while the primary's Service leads to a standby, as it can after a failover. It must not stay there."""
    selectors = {service["metadata"]["name"]: service["spec"].get("selector") for service in system.objects("services")}

    def select_as(service):
        system.kubectl("patch", "service/postgres-main", "--patch", json.dumps({"spec": {"selector": selectors[service]}}))
        time.sleep(3)

    select_as("postgres-main-replicas")
    system.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname <> 'postgres'", system.leader()["metadata"]["name"])
    time.sleep(5)
    select_as("postgres-main")


SCENARIOS = [overridden_parameter, outdated_service, refusals, interrupted_growth, growth_with_an_image, raised_and_lowered_limits,
             broken_pod_and_rollback, removed_leader_and_standby, returning_volume]


def trial(system, scenarios=SCENARIOS):
    system.edit("{redis: null, backup: null, services: {api: {needs: {redis.sessions: null}}}}")
    render(system, "backup: null", "--accept-data-loss")
    nodes_secrets.create(system.region)
    apply(system)
    system.wait_until_ready(startup=True)

    writer = Writer(system, "postgres.main")
    for scenario in scenarios:
        since = time.monotonic()
        scenario(system)
        writer.wait_for_writes()
        writer.expect_no_loss()
        say(f"{scenario.__name__}: the longest gap was {writer.longest_gap(since):.1f} s, and {len(writer.errors(since))} writes failed")
    writer.stop()
