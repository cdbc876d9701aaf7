"""Patroni loses its leader while the object store refuses connections, and again while the store does not answer."""
import contextlib
import time

import nodes_api
import nodes_faults
from derived import Scenario, Stall
from nodes_system import PATIENCE, Writer, expect, is_ready
from postgres import ok, wait

# lab/real-nodes/cluster gives the store this address.
STORE = "192.0.2.10"


@contextlib.contextmanager
def failing_store(system, verdict):
    """`verdict` is what nftables does with the packets to the store."""
    system.run("nft", f"table ip store {{ chain input {{ type filter hook input priority 0; ip daddr {STORE} tcp dport 443 {verdict}; }}; }}")
    try:
        yield
    finally:
        system.run("nft", "delete table ip store")


@contextlib.contextmanager
def assessed_outage(system, writer, scenario):
    """Writes must resume as soon as `hagen assess` says for that scenario, which knows nothing of the store."""
    stall, since = Stall(), time.monotonic()
    yield
    writer.wait_for_writes()
    gap, promised = writer.longest_gap(since), Scenario([system.blueprint], scenario, writer.datastore).worst()
    expect(gap <= promised + Writer.RESOLUTION + stall.end(), f"writes stopped for {gap:.1f} s; `assess` says up to {promised:g} s")


def drain_leader(system, writer):
    leader = system.leader()["metadata"]["name"]
    with failing_store(system, "reject with tcp reset"), assessed_outage(system, writer, "postgres-host"):
        # The pod may stay until the store returns, because it tries to archive its WAL.
        system.kubectl("delete", "pod", leader, "--wait=false")
        wait("another member is the primary", PATIENCE, lambda: system.leader()["metadata"]["name"] != leader)
    system.wait_until_ready()


def cut_power_of_leader(system, writer):
    lost = system.leader()["spec"]["nodeName"]
    writer.stop()
    writer.start(next(node for node in nodes_faults.NODES if node != lost))
    system.kubectl("delete", "pod", f"client-{lost}", "--ignore-not-found", "--wait=false")
    with failing_store(system, "drop"), assessed_outage(system, writer, "zone-loss"):
        nodes_api.cut_power(lost)
    # Until then, the lost pods still count as ready.
    wait(f"Kubernetes notices the loss of {lost}", PATIENCE, lambda: not is_ready(nodes_api.call("GET", f"/api/v1/nodes/{lost}")))
    nodes_api.boot(lost)
    system.wait_until_ready()


def trial(system):
    system.edit("{services: {api: {needs: {redis.sessions: null}}}, redis: null}")
    system.deploy()
    writer = Writer(system, "postgres.main")
    nodes_faults.run_job(system, "postgres-main-full")
    drain_leader(system, writer)
    cut_power_of_leader(system, writer)
    leader = system.leader()["metadata"]["name"]
    streaming = "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'"
    wait("both standbys stream", PATIENCE, lambda: system.sql(streaming, leader) == "2")
    writer.expect_no_loss()
    nodes_faults.run_job(system, "postgres-main-full")
    ok("the cluster is whole, and backs up again")
