"""A Redis Cluster loses a shard, gains memory and disk space, and gets the shard back, while a client writes."""
import shutil

from nodes_redis import SCRIPTS, await_jobs, back_up, deploy, edit, restore, roll
from nodes_system import Writer, expect


def trial(system):
    deploy(system, "{shards: 4, layout: {home: [[0@zone-a, 3@zone-b], [1@zone-b, 4@zone-c], [2@zone-c, 5@zone-a], [6@zone-a, 7@zone-c]]}}")
    writer = Writer(system, "redis.sessions")

    # The API server refuses the StatefulSets for their larger volumes.
    edit(system, "{shards: 3, memory: 300Mi, storage: {size: 3Gi}}")
    system.apply(status=1)
    await_jobs(system)
    system.kubectl("delete", "pod", "redis-sessions-6-0")
    system.wait_until_ready()
    saved = writer.acknowledged()
    back_up(system)
    plan = system.run("sh", f"{SCRIPTS}/roll.sh", "--dry-run")
    expect("would remove redis-sessions-7" in plan, "the dry run names the departing nodes", plan)
    roll(system, writer, nodes=6)
    shutil.copytree(system.directory / SCRIPTS, system.directory / "outdated")

    edit(system, "{shards: 4}")
    system.apply()
    await_jobs(system)
    roll(system, writer, nodes=8)
    system.run("sh", "outdated/roll.sh", status=3)
    restore(system, writer, saved)
