"""The parts of the default trial of CloudNativePG. Each takes the person on call."""
import concurrent.futures
import json
import time

from derived import Scenario, Stall
from on_call import expect
from postgres import ok, wait
from regions import PATIENCE
from timeouts import is_timeout


def start(me, *regions):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        starts = [pool.submit(region.start, [f"{region.name}-{letter}" for letter in "abc"]) for region in regions]
    # A timeout in one region must not hide a failure in the other.
    for future in sorted(starts, key=lambda future: is_timeout(future.exception())):
        future.result()
    me.lab.write_kubeconfig()


def create(me):
    """Starts the regions of the tree, and applies the first."""
    start(me, *(region for region in (me.east, me.west) if (me.home / "out" / region.name).exists()))
    me.east.provide(me.home / "out")
    me.deploy(me.east)


def write(me):
    me.writer = me.east.writer()


def join(me):
    """west copies east, so it comes when east takes writes."""
    me.east.writer().done.set()
    me.west.provide(me.home / "out")
    me.deploy(me.west)
    for region in me.east, me.west:
        wait(f"{region.name}: the operator calls the Cluster healthy", PATIENCE, region.whole, startup=True)
    wait("west streams from east", PATIENCE, lambda: me.west.streams_from(me.east), startup=True)
    for region in me.east, me.west:
        zones = {region.nodes.pods[pod]["spec"]["nodeName"].rpartition("-")[0] for pod in region.members()}
        expect(len(zones) == len(region.members()), f"{region.name}: each member has a zone of its own", zones)
    me.writer = me.west.writer()
    wait("a client in west writes through the pool of east", PATIENCE, lambda: len(me.writer.rows) > 10)


def backups(me):
    for region in me.east, me.west:
        wait(f"{region.name}: the first scheduled backup completes", PATIENCE, lambda: "completed" in region.backups().values())
        state = lambda: {one["type"]: one["status"] for one in region.cluster()["status"]["conditions"]}
        wait(f"{region.name}: WAL is archived", PATIENCE, lambda: state()["ContinuousArchiving"] == "True")


def no_difference(me, *regions):
    for region in regions or (me.east, me.west):
        text = me.type(f"hagen diff {' '.join(me.files)} --live kubernetes --region {region.name} --format json --exit-zero")
        found = json.JSONDecoder().raw_decode(text, text.index("{"))[0]["differences"]
        expect(not found, f"{region.name}: hagen diff finds nothing in what the operator has written", json.dumps(found, indent=1))


def gate(me, region, status, says):
    """Whether the gate before a deployment answers so. It reads what the operator reports, which lags, so callers wait for it."""
    return me.type(f"hagen diff {' '.join(me.files)} --live kubernetes --region {region.name} --ready", status, says)


def gate_opens(me):
    for region in me.east, me.west:
        wait(f"{region.name}: the gate is open", PATIENCE, lambda: gate(me, region, 0, f"ready: postgres.main in {region.name}"))


def gate_closes(me):
    """After `fail_over`, east lacks a member. west is whole, and loses the record of its backups."""
    wait("east: the gate is closed without a standby", PATIENCE, lambda: gate(me, me.east, 1, "has 1 of 2 pods ready"))

    def without_backup():
        # The plugin may write the record again at any time, so each attempt removes it.
        for store in me.west.kubectl("get", "objectstores", "-o", "name").split():
            me.west.kubectl("patch", store, "--subresource=status", "--type=merge", "-p", '{"status": {"serverRecoveryWindow": null}}')
        return gate(me, me.west, 1, "not ready: postgres.main in west: the sources show no successful backup")
    wait("west: the gate is closed without a backup", PATIENCE, without_backup)


def has_every_row(me, *regions):
    for region in regions:
        lost = me.missing_rows(region)
        expect(not lost, f"{region.name} has all {len(me.writer.rows)} acknowledged rows", lost)


def freeze_senders(region, role):
    """Stops the processes by which the primary sends WAL to that role."""
    senders = region.sql(f"SELECT pid FROM pg_stat_replication WHERE usename = '{role}'").split()
    region.kubelet.execute(region.leader(), "sh", "-c", 'kill -STOP "$@"', "sh", *senders)


def fail_over(me):
    """The primary's container dies and stays down."""
    east, derived = me.east, Scenario([me.home / file for file in me.files], "postgres-process", "postgres.main")
    # By chance, west can get one commit more than the standby beside the primary. The trial `diverged` covers that case.
    freeze_senders(east, "replicator")
    me.writes_again()
    old, stall, since = east.leader(), Stall(), time.monotonic()
    east.nodes.held.add(old)
    east.kubelet.kill(old)
    wait("the operator promotes a standby", PATIENCE, lambda: east.leader() != old)
    me.writes_again()
    outage = me.writer.gap(since)
    with open("/proc/loadavg", encoding="utf-8") as load:
        ok(f"writes stopped for {outage} s, at a load of {load.read().split()[0]}")
    derived.outage("killed primary", outage, me.writer.RESOLUTION, stall.end())
    wait("west streams from the new primary", PATIENCE, lambda: me.west.streams_from(east))
    has_every_row(me, east, me.west)


def rejoin(me):
    me.east.nodes.held.clear()
    wait("the old primary is a standby again", PATIENCE, lambda: me.east.whole() and len(me.east.sql("TABLE pg_stat_replication").splitlines()) == 3)
