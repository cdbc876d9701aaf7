"""Redis under Sentinel gains replicas, and loses them while one of them is the primary. A client writes meanwhile."""
import time

from nodes_redis import await_jobs, back_up, deploy, edit, restore, roll
from nodes_system import ROOT, System, Writer, expect


class CrowdedSystem(System):
    """Five pods must fit on the lab's three nodes, so their required anti-affinity names a label that no node has."""

    def hagen(self, command, *arguments, status=0):
        template = "templates/redis/kubernetes.yaml.tera"
        text = (ROOT / template).read_text().replace("- topologyKey: kubernetes.io/hostname", "- topologyKey: example.com/absent")
        (self.directory / template).parent.mkdir(parents=True, exist_ok=True)
        (self.directory / template).write_text(text)
        return super().hagen(command, *arguments, "--templates", "templates", status=status)


def trial(system):
    system = CrowdedSystem(system.directory)
    deploy(system, "{topology: sentinel, shards: null, replicasPerShard: 2, persistence: {appendFsync: never}}")
    writer = Writer(system, "redis.sessions")

    edit(system, "{replicasPerShard: 4, layout: {home: [[3@zone-a, 1@zone-b, 2@zone-c, 0@zone-a, 4@zone-b]]}}")
    system.apply()
    roll(system, writer, nodes=5)

    # The API server refuses the StatefulSets for their larger volumes.
    edit(system, "{replicasPerShard: 2, layout: null, persistence: null, memory: 300Mi, storage: {size: 3Gi}}")
    # The edit turns the append-only file on. A node that restarts before roll.sh would start empty.
    system.accept_data_loss()
    system.apply(status=1)
    await_jobs(system)
    saved = writer.acknowledged()
    back_up(system)
    since = time.monotonic()
    roll(system, writer, nodes=3)
    # Without a handover, the sentinels would first need `down-after-milliseconds` to notice that the primary has stopped.
    expect(writer.longest_gap(since) < 5, "each primary has handed over before it stopped", writer.longest_gap(since))
    restore(system, writer, saved)
