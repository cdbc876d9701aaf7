"""The lost zone and the restores that the trials on real nodes share."""
import datetime
import secrets
import socket
import time

import nodes_api
from derived import Scenario, Stall
from nodes_system import PATIENCE, Writer, expect, is_ready
from postgres import Failure, ok, wait

NODES = ("node1", "node2", "node3")
# Redis replicates asynchronously, so a power cut may lose the writes of this many seconds before it.
REDIS_LAG = 1


def expect_no_difference(system):
    """With the kinds named, `diff` fails unless it has read every datastore."""
    report = system.hagen("diff", "--live", "kubernetes,patroni,redis")
    expect("no difference" in report, "`diff --live` finds no difference", report)


def expect_same_zone_pools(system):
    """A client without a timeout would hang on the pool of a lost zone. Each node of the lab is a zone."""
    pods = [pod for pod in system.objects("pods") if pod["status"]["phase"] == "Running"]
    clients = {pod["status"]["podIP"]: pod for pod in pods if not pod["metadata"]["name"].startswith("postgres-")}
    pairs = []
    for pool in (pod for pod in pods if pod["metadata"]["name"].startswith("postgres-main-pool-")):
        table = system.kubectl("exec", pool["metadata"]["name"], "--container=pgbouncer", "--", "cat", "/proc/net/tcp")
        # The kernel prints the address of each peer in hexadecimal, with its lowest byte first.
        peers = [socket.inet_ntoa(bytes.fromhex(line.split()[2][:8])[::-1]) for line in table.splitlines()[1:]]
        pairs += [(clients[peer]["spec"]["nodeName"], pool["spec"]["nodeName"]) for peer in peers if peer in clients]
    expect(pairs and all(own == other for own, other in pairs), f"all {len(pairs)} connections to a pool stay in their zone", pairs)


def lose_zone_of_leader(system, writers, compared):
    """Cuts the power until Kubernetes has noticed it, and checks the outages of the `compared` writers against `hagen assess`."""
    lost = system.leader()["spec"]["nodeName"]
    for writer in writers:
        if writer.pod.endswith(lost):
            writer.stop()
            writer.start(next(node for node in NODES if node != lost))
    system.kubectl("delete", "pod", f"client-{lost}", "--ignore-not-found", "--wait=false")

    stall = Stall()
    since = time.monotonic()
    nodes_api.cut_power(lost)
    cut = time.monotonic()
    wait(f"Kubernetes notices the loss of {lost}", PATIENCE, lambda: not is_ready(nodes_api.call("GET", f"/api/v1/nodes/{lost}")))
    for writer in writers:
        writer.wait_for_writes()
    stalled = stall.end()
    for writer in writers:
        ok(f"{writer.datastore} took no write for {writer.longest_gap(since):.1f} s")
    for writer in compared:
        scenario = Scenario([system.blueprint], "zone-loss", writer.datastore)
        scenario.outage("power cut", writer.longest_gap(since), Writer.RESOLUTION, stalled)

    nodes_api.boot(lost)
    system.wait_until_ready()
    for writer in writers:
        if writer.datastore.startswith("redis."):
            forget_unreplicated(writer, since - REDIS_LAG, cut)
        writer.expect_no_loss()


def forget_unreplicated(writer, first, last):
    lost = writer.missing([attempt for attempt in writer.acknowledged(first) if attempt["at"] < last])
    ok(f"{writer.datastore} has lost {len(lost)} writes of the last second before the power cut")
    for attempt in lost:
        writer.attempts.remove(attempt)


def run_job(system, cron_job):
    """The first pod must succeed, although the nodes need a moment to admit a new pod's connections."""
    name = f"{cron_job}-{secrets.token_hex(2)}"
    system.kubectl("create", "job", f"--from=cronjob/{cron_job}", name)

    def read_result():
        status = nodes_api.call("GET", f"/apis/batch/v1/namespaces/{system.namespace}/jobs/{name}")["status"]
        return next((result for result in ("failed", "succeeded") if status.get(result)), None)

    if wait(f"the Job of {cron_job} ends", PATIENCE, read_result) == "failed":
        raise Failure(f"the Job of {cron_job} fails:\n{system.kubectl('logs', f'job/{name}')}")


def restore_postgres(system, writer):
    """Deletes all rows, and replaces the database with a guided restore. The backup may be much older than the rows."""
    writer.stop()
    time.sleep(2)
    target = f"{datetime.datetime.now(datetime.UTC):%FT%TZ}"
    time.sleep(2)
    delete_all(writer)

    system.recover("plan", "blueprint.yaml", "--restore", "postgres.main", "--at", target, "-o", "dr")
    system.recover("run", "dr", status=1)
    system.recover("approve", "dr", "decide.replace", "--because", "all rows were deleted", "--confirm", "main")
    system.recover("run", "dr", status=1)
    system.recover("approve", "dr", "decide.open", "--because", "the rows are back")
    system.recover("run", "dr", status=1)
    system.recover("commit", "dr")
    system.apply()
    system.recover("approve", "dr", "git.merge", "--because", "the blueprint is committed")
    system.recover("run", "dr")

    system.wait_until_ready()
    writer.start(NODES[0])
    writer.expect_no_loss()


def delete_all(writer):
    written = writer.acknowledged()
    writer.delete(written)
    expect(writer.missing(written) == written, f"all {len(written)} values of {writer.datastore} are deleted")
