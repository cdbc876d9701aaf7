"""Two standalone Redis servers, one for sessions and one cache, through evictions, edits, restores and a lost zone."""
import time

from derived import Scenario, Stall
from nodes_api import boot, call, cut_power
from nodes_faults import NODES
from nodes_redis import back_up, deploy, edit, restore, roll
from nodes_system import PATIENCE, SERVER_SIDE, Writer, expect, is_ready
from postgres import say, wait

CACHE = """
redis:
  cache: {topology: standalone, use: cache, image: "registry.example.com/redis:8.0", memory: 32Mi, resources: {cpu: 10m}}
services: {api: {replicas: {min: 1}, needs: {redis.cache: {timeout: 1s}}}}
"""


def find_pods(system, prefix):
    return [pod for pod in system.objects("pods") if pod["metadata"]["name"].startswith(prefix)]


def evict(system, writer, prefix):
    """Removes the pod as a node drain does. Returns the writes from before."""
    before = writer.acknowledged()
    since = time.monotonic()
    name = find_pods(system, prefix)[0]["metadata"]["name"]
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
    call("POST", f"/api/v1/namespaces/{system.namespace}/pods/{name}/eviction", eviction)
    system.wait_until_ready()
    writer.wait_for_writes()
    say(f"the eviction of {name} stopped writes for {writer.longest_gap(since):.1f} s")
    return before


def try_cache(system):
    writer = Writer(system, "redis.cache")
    before = evict(system, writer, "redis-cache-")
    expect(writer.missing(before) == before, "the cache has started empty")
    writer.stop()

    system.kubectl("exec", "deployment/redis-cache", "--", "sh", "/scripts/cli.sh", "config", "set", "timeout", "77")
    report = system.hagen("diff", "--live", "redis", status=1)
    expect("changed at run time" in report, "diff reads the pod of the Deployment", report)
    system.edit("redis: {cache: {memory: 48Mi}}")
    system.apply()
    system.run("sh", "out/home/redis/cache/roll.sh")


def try_less_memory(system):
    """roll.sh must not restart the server with a limit that its keys exceed."""
    command = ("exec", "redis-sessions-0", "--container=redis", "--", "sh", "/scripts/cli.sh")
    system.kubectl(*command, "setrange", "ballast", str(30 * 2**20), "x")
    edit(system, "{memory: 16Mi}")
    system.apply()
    report = system.run("sh", "out/home/redis/sessions/roll.sh", status=3)
    expect("the new pod has 16 MiB" in report, "roll.sh refuses too little memory", report)
    system.kubectl(*command, "del", "ballast")


def replace_volume(system):
    """Takes the steps of the runbook for a lost volume."""
    system.kubectl("delete", "pvc", "data-redis-sessions-0", "--wait=false")
    system.kubectl("delete", "pod", "redis-sessions-0", "--force")
    wait("the new pod is ready", PATIENCE, lambda: any(is_ready(pod) for pod in find_pods(system, "redis-sessions-0")))
    system.run("sh", "out/home/redis/sessions/restore-all.sh", "set")


def lose_zone_of_cache(system):
    """Each zone has one node, so the cache must start in another zone."""
    lost = find_pods(system, "redis-cache-")[0]["spec"]["nodeName"]
    system.kubectl("delete", "pod", f"client-{lost}", "--ignore-not-found", "--wait=false")
    writer = Writer(system, "redis.cache", next(node for node in NODES if node != lost))

    stall = Stall()
    since = time.monotonic()
    cut_power(lost)
    writer.wait_for_writes()
    stalled = stall.end()
    outage = writer.longest_gap(since)
    writer.stop()
    boot(lost)
    Scenario([system.blueprint], "zone-loss", "redis.cache").outage("power cut", outage, Writer.RESOLUTION, stalled)
    system.wait_until_ready()


def trial(system):
    system.apply_options = SERVER_SIDE
    system.edit(CACHE)
    deploy(system, "{topology: standalone, shards: null, memory: 64Mi}")
    try_cache(system)

    writer = Writer(system, "redis.sessions")
    saved = evict(system, writer, "redis-sessions-0")
    writer.expect_no_loss()
    back_up(system)

    # The API server refuses the StatefulSet for its larger volume.
    system.edit("regions: {home: {zones: [zone-c, zone-a, zone-b]}}")
    edit(system, "{memory: 72Mi, storage: {size: 3Gi}, persistence: {appendFsync: never}}")
    system.accept_data_loss()
    system.apply(status=1)
    roll(system, writer, nodes=1)

    try_less_memory(system)

    # The append-only file from before must not come back. The keys now fit into less memory.
    edit(system, "{memory: 48Mi, persistence: null}")
    system.apply()
    roll(system, writer, nodes=1)

    restore(system, writer, saved)
    replace_volume(system)
    expect(not writer.missing(saved), "the new volume has the saved writes")
    lose_zone_of_cache(system)

    edit(system, "{topology: cluster}")
    report = system.hagen("diff", "--live", "kubernetes", status=1)
    expect("which starts empty" in report, "diff reports that another topology loses the keys", report)
