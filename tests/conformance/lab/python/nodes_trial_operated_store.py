"""CloudNativePG loses its primary, and restores a copy, while the object store refuses connections or does not answer."""
import contextlib
import json
import time
from collections.abc import Iterator

import yaml

import nodes_api
import nodes_faults
import nodes_operator
from derived import Scenario, Stall, interval
from nodes_system import PATIENCE, System, Writer, expect
from nodes_trial_store import failing_store
from postgres import wait

REFUSES, IS_SILENT = "reject with tcp reset", "drop"
COPY = "restored-main"
# A restore needs long enough for so many segments that the store can fail in the middle.
SEGMENTS = 40
# Barman gives up a refused request after 8 s.
ABSENCE = 30


def deploy(system: System) -> None:
    system.edit("""
        services: {api: {needs: {redis.sessions: null}}}
        redis: null
        postgres:
          main:
            manager: cloudnative-pg
            image: ghcr.io/cloudnative-pg/postgresql:17.6
            consensus: null
            pool: {image: null}""")
    nodes_operator.install()
    system.hagen("render", "-o", "out", "--quiet")
    nodes_operator.provide_images(system)
    system.apply()
    nodes_operator.wait_until_protected(system)
    system.wait_until_ready(startup=True)


def primary(system: System) -> dict:
    name = nodes_operator.cluster(system)["status"]["currentPrimary"]
    return nodes_api.call("GET", f"/api/v1/namespaces/{system.namespace}/pods/{name}")


def wait_until_whole(system: System) -> None:
    streaming = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'"
    wait("both standbys stream", PATIENCE, lambda: nodes_operator.sql(system, streaming) == "2")
    system.wait_until_ready()
    nodes_operator.wait_until_protected(system)


@contextlib.contextmanager
def assessed_failover(system: System, writer: Writer, scenario: str, without: tuple[str, ...] = ()) -> Iterator[None]:
    """Writes must resume as soon as `hagen assess` says for that scenario, which knows nothing of the store."""
    former = primary(system)["metadata"]["name"]
    # The primary then has an upload under way, as it would in any longer outage of the store.
    nodes_operator.sql(system, "SELECT pg_switch_wal()")
    stall, since = Stall(), time.monotonic()
    yield
    wait("another instance is the primary", PATIENCE, lambda: nodes_operator.cluster(system)["status"]["currentPrimary"] != former)
    writer.wait_for_writes()
    gap = writer.longest_gap(since)
    promised = interval(Scenario([system.blueprint], scenario, writer.datastore).steps(without=without))[1]
    expect(gap <= promised + Writer.RESOLUTION + stall.end(), f"writes stopped for {gap:.1f} s; `assess` says up to {promised:g} s")


def delete_primary(system: System, writer: Writer, verdict: str) -> None:
    with failing_store(system, verdict), assessed_failover(system, writer, "postgres-process"):
        system.kubectl("delete", "pod", primary(system)["metadata"]["name"], "--wait=false")
    wait_until_whole(system)


def move_operator(node: str) -> None:
    patch = json.dumps({"spec": {"template": {"spec": {"nodeName": node}}}})
    for deployment in nodes_api.run(*nodes_operator.KUBECTL, "get", "deployments", "--output=name").split():
        nodes_api.run(*nodes_operator.KUBECTL, "patch", deployment, "--patch", patch)
        nodes_api.run(*nodes_operator.KUBECTL, "rollout", "status", deployment, f"--timeout={PATIENCE}s")


def cut_power_of_primary(system: System, writer: Writer) -> None:
    """The operator survives, because the wait for its eviction would hide a wait for the store."""
    lost = primary(system)["spec"]["nodeName"]
    survivor = next(node for node in nodes_faults.NODES if node != lost)
    move_operator(survivor)
    writer.stop()
    writer.start(survivor)
    system.kubectl("delete", "pod", f"client-{lost}", "--ignore-not-found", "--wait=false")
    wait_until_whole(system)

    with failing_store(system, IS_SILENT), assessed_failover(system, writer, "zone-loss", ("operator-eviction", "operator-plugin")):
        nodes_api.cut_power(lost)
    nodes_api.boot(lost)
    wait_until_whole(system)


def archive_many_segments(system: System) -> None:
    nodes_operator.sql(system, "CREATE TABLE segments (number int)")
    switch = "INSERT INTO segments VALUES (number); COMMIT; PERFORM pg_switch_wal();"
    nodes_operator.sql(system, f"DO $$ BEGIN FOR number IN 1..{SEGMENTS} LOOP {switch} END LOOP; END $$")
    waiting = "SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name LIKE '%.ready'"
    wait("the archive has all WAL", PATIENCE, lambda: nodes_operator.sql(system, waiting) == "0")


def restore_to_the_end(system: System) -> None:
    """Without a target, PostgreSQL takes the first file that it does not get for the end of the WAL."""
    cluster, policy = yaml.safe_load_all((system.region / "cloudnative-pg/main/restore.yaml").read_text())
    del cluster["spec"]["bootstrap"]["recovery"]["recoveryTarget"]
    system.kubectl("apply", "--filename=-", given=yaml.safe_dump_all([policy, cluster]))

    def count_segments() -> int:
        log = system.kubectl("logs", f"--selector=cnpg.io/cluster={COPY}", "--container=plugin-barman-cloud", "--tail=-1")
        return sum("WAL restore command completed" in line and ".history" not in line for line in log.splitlines())

    wait("the copy replays the archive", PATIENCE, lambda: count_segments() > 1)
    for verdict in IS_SILENT, REFUSES:
        with failing_store(system, verdict):
            time.sleep(ABSENCE)

    # The operator replaces the pod once more, to drop the sidecar.
    query = ("exec", f"{COPY}-1", "--container=postgres", "--", "psql", "-XAt", "--command=SELECT max(number) FROM segments", system.namespace)
    last = wait("the copy has its table", PATIENCE, lambda: system.kubectl(*query).strip())
    expect(last == str(SEGMENTS), "the copy has the last row", last)


def trial(system: System) -> None:
    deploy(system)
    writer = Writer(system, "postgres.main")
    wait_until_whole(system)
    delete_primary(system, writer, REFUSES)
    delete_primary(system, writer, IS_SILENT)
    cut_power_of_primary(system, writer)
    writer.stop()
    writer.expect_no_loss()

    # The copy starts from the first backup, so it also shows that the failovers have left no gap in the archive.
    archive_many_segments(system)
    restore_to_the_end(system)
