"""Follows docs/guides/change-a-running-system.md while clients write. A lost zone and a restore of both datastores follow."""
import json
import os
import re
import subprocess
import time

import nodes_faults
import nodes_redis
from derived import Stall
from guide import Guide
from nodes_system import PATIENCE, SERVER_SIDE, Writer, expect
from postgres import Failure, wait

ROLL_SCRIPT = re.compile(r"home/\w+/\w+/roll\.sh")
# The seconds for which writes may stop at each rating. A larger volume is rated `recreate`, with the promise that the pods keep running.
ALLOWED_OUTAGE = {"none": 0, "metadata": 0, "reload": 0, "rolling-restart": 0, "recreate": 0, "brief-outage": 30, "failover": 55}


def on_members(query):
    return lambda system: [system.sql(query, f"postgres-main-{number}") for number in range(3)]


def on_leader(query):
    return lambda system: system.sql(query, system.leader()["metadata"]["name"])


def image_tags(system):
    containers = [container for pod in system.objects("pods") for container in pod["spec"]["containers"]]
    return {container["image"].rpartition(":")[2] for container in containers if container["name"] == "patroni"}


def capacities(system):
    return sorted(claim["status"]["capacity"]["storage"] for claim in system.objects("persistentvolumeclaims"))


def in_redis(command, field):
    def read(system):
        login = "REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) redis-cli --user operator"
        answer = system.kubectl("exec", "redis-sessions-0-0", "--", "sh", "-c", f"{login} {command}")
        return int(re.search(rf"^{field}:(\d+)", answer, re.MULTILINE)[1])

    return read


# The heading of each edit, and what the servers must then report without hagen's help.
EDITS = [
    ("Change a parameter", on_members("SHOW work_mem"), ["32MB"] * 3),
    ("Change a parameter that needs a restart", on_members("SHOW shared_buffers"), ["96MB"] * 3),
    ("Change the replication mode", on_leader("SELECT DISTINCT sync_state FROM pg_stat_replication"), "quorum"),
    ("Update the image", image_tags, {"17-2"}),
    ("Add a member", on_leader("SELECT count(*) FROM pg_stat_replication"), "3"),
    ("Remove a member", on_leader("SELECT count(*) FROM pg_stat_replication"), "2"),
    ("Grow the volumes", capacities, ["30Gi"] * 3 + ["4Gi"] * 6),
    ("Give Redis more memory", in_redis("info memory", "maxmemory"), 384 * 2**20),
    ("Reorder the zones", in_redis("cluster info", "cluster_known_nodes"), 6),
    ("Add shards", in_redis("cluster info", "cluster_size"), 5),
    ("Remove a shard", in_redis("cluster info", "cluster_size"), 4),
]


def rate(system):
    """Returns the risk that `diff --live` gives the edit of each datastore, and the scripts that it prints."""
    command = [os.environ["HAGEN"], "diff", "blueprint.yaml", "--live", "--format", "json", "--exit-zero"]
    text = subprocess.run(command, cwd=system.directory, text=True, stdout=subprocess.PIPE, check=True).stdout
    system.refuse_passwords(text)
    report = json.loads(text)
    risks = {"postgres.main": "none", "redis.sessions": "none"}
    for difference in report["differences"]:
        if difference["risk"] not in ALLOWED_OUTAGE:
            raise Failure(f"an ordinary edit has this rating: {json.dumps(difference, indent=2)}")
        for datastore, risk in risks.items():
            if (difference.get("from") or {}).get("path", "").startswith(datastore):
                risks[datastore] = max(risk, difference["risk"], key=list(ALLOWED_OUTAGE).index)
    return risks, set(ROLL_SCRIPT.findall(" ".join(report["notes"])))


def check_outage(writer, since, risk, stalled):
    gap = writer.longest_gap(since)
    errors = writer.errors(since)
    allowed = ALLOWED_OUTAGE[risk]
    holds = gap <= allowed + Writer.RESOLUTION + stalled and (allowed or not errors)
    expect(holds, f"{writer.datastore} stays within `{risk}`: longest gap {gap:.1f} s, {len(errors)} errors, stall {stalled:.1f} s", errors[:3])


def follow_edit(system, page, writers, edit):
    heading, observe, expected = edit
    # The rating needs the edited blueprint, and must come before the first command that changes the cluster.
    blocks = page.remaining[heading]
    while blocks[0][0] != "shell-session":
        page.follow_block(*blocks.pop(0))
    risks, printed = rate(system)
    scripts = {script for _, content in blocks for script in ROLL_SCRIPT.findall(content)}
    expect(scripts == printed, f"the guide runs the scripts that `diff` prints: {sorted(printed)}", scripts)

    stall = Stall()
    since = time.monotonic()
    page.follow(heading)
    wait(f"the servers report {expected}", PATIENCE, lambda: observe(system) == expected)
    system.wait_until_ready()
    nodes_faults.expect_no_difference(system)
    for writer in writers:
        writer.wait_for_writes()
    stalled = stall.end()
    for writer in writers:
        check_outage(writer, since, risks[writer.datastore], stalled)
        writer.expect_no_loss()


def leave_crowded_zone(system):
    """Two of the four Redis primaries share a zone. Redis cannot fail over without it, so the trial must lose another zone."""
    roles = json.loads((system.region / "redis/sessions/roles.json").read_text())
    primaries = {f"{shard['primary']}-0" for shard in roles["shards"]}
    nodes = [pod["spec"]["nodeName"] for pod in system.objects("pods") if pod["metadata"]["name"] in primaries]
    if nodes.count(system.leader()["spec"]["nodeName"]) > 1:
        system.run(system.region / "patroni/main/switchover.sh")
        streaming = on_leader("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'")
        wait("both standbys are in the quorum again", PATIENCE, lambda: streaming(system) == "2")


def trial(system):
    page = Guide("change-a-running-system", system.directory, {"KUBECONFIG": os.environ["KUBECONFIG"]})
    # Any member may be the leader.
    page.volatile.append(r"postgres-main-\d")
    page.follow("Before you begin")
    system.apply_options = SERVER_SIDE
    system.deploy()
    rows = Writer(system, "postgres.main")
    keys = Writer(system, "redis.sessions")
    # This backup is from before all edits, so the restore replays them and their switchovers.
    nodes_faults.run_job(system, "postgres-main-full")

    follow_edit(system, page, [rows, keys], EDITS[0])
    page.follow("Confirm the result")
    for edit in EDITS[1:]:
        follow_edit(system, page, [rows, keys], edit)

    leave_crowded_zone(system)
    # For Redis, `assess` describes the loss of the crowded zone, so it has no time to compare with.
    nodes_faults.lose_zone_of_leader(system, [rows, keys], compared=[rows])
    _, printed = rate(system)
    expect(printed == {"home/redis/sessions/roll.sh"}, "`diff` names the script that restores the declared primaries", printed)
    system.run(f"out/{printed.pop()}")

    saved = keys.acknowledged()
    nodes_redis.back_up(system)
    keys.wait_for_writes()
    nodes_redis.restore(system, keys, saved)
    nodes_faults.restore_postgres(system, rows)
    nodes_faults.expect_no_difference(system)
    page.finish()
