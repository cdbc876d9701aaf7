"""Drains the nodes of one shard in turn, as fast as its disruption budget allows, while each replica is slow to load and to copy."""
import time

from redis_pods import check, step, wait

KEYS = 500
# Microseconds for each key, so that a copy and a load take about four seconds each.
DELAY = 8000
SLOW_LOAD = f"key-load-delay {DELAY}\nloading-process-events-interval-bytes 1024\n"


def info(pods, name):
    lines = pods.cli(name, "info", "persistence", "replication").splitlines()
    return dict(line.strip().split(":", 1) for line in lines if ":" in line)


def state(pods, name):
    try:
        found = info(pods, name)
    except SystemExit:
        return "starting"
    if found["loading"] == "1":
        return "loading"
    return "in sync" if found.get("master_link_status") == "up" else "copying"


def replace_replica(pods, name):
    """Returns at the first passed readiness probe, when the budget would allow the next eviction. Returns the states before that."""
    files = pods.objects["ConfigMap"][name]["data"]
    rendered = files["redis.conf"]
    pods.drain(name)
    files["redis.conf"] += SLOW_LOAD
    pods.start(name)
    files["redis.conf"] = rendered
    seen, deadline = set(), time.monotonic() + 180
    while not pods.probe(name, "ready"):
        check(time.monotonic() < deadline, f"{name} does not become ready")
        seen.add(state(pods, name))
        time.sleep(0.3)
    return seen


def drain_shard(pods, primary, replicas, tag):
    """`tag` is a hash tag of the shard. The former primary ends as a replica."""
    step("a drain evicts each pod of a shard as soon as the previous one is ready")
    pods.cli(primary, "eval", f'for n = 1, {KEYS} do redis.call("set", KEYS[1] .. n, redis.sha1hex(n)) end', "1", tag)
    count = pods.cli(primary, "dbsize")
    pods.cli(primary, "config", "set", "rdb-key-save-delay", DELAY)
    seen = set().union(*(replace_replica(pods, name) for name in replicas))
    pods.drain(primary)
    successors = [name for name in replicas if info(pods, name)["role"] == "master"]
    check(len(successors) == 1, f"{len(successors)} replicas have taken over")
    check(pods.cli(successors[0], "dbsize") == count, "the new primary lacks keys")
    check({"loading", "copying"} <= seen, f"the replicas were unready only in the states {seen}")
    print(f"    unready while loading and copying; {successors[0]} took over with all {count} keys")
    for name in replicas:
        pods.cli(name, "config", "set", "key-load-delay", 0)
    pods.start(primary)
    wait("the former primary does not follow", lambda: state(pods, primary) == "in sync" and pods.probe(primary, "ready"))


def keeps_its_readiness(pods, primary, replica):
    """Neither a failover nor a new password may take all pods out of their Service."""
    step("a replica stays ready just after it has lost its link, and when the Secret gets a new password")
    if not pods.login():
        return
    user = pods.cli(replica, "config", "get", "masteruser").split()[-1]
    pods.cli(replica, "config", "set", "masteruser", "nobody")
    pods.cli(replica, "client", "kill", "type", "master")
    check(info(pods, replica)["master_link_status"] == "down" and pods.probe(replica, "ready"), "the replica is unready at once")
    pods.cli(replica, "config", "set", "masteruser", user)
    wait("the replica does not follow again", lambda: state(pods, replica) == "in sync")
    file = pods.mounted[f"{primary}-0"]["secrets"] / "operator-password"
    password = file.read_text()
    check(pods.probe(primary, "ready"), "the primary is not ready")
    file.write_text("another")
    check(pods.probe(primary, "ready"), "a new password makes the primary unready")
    file.write_text(password)
