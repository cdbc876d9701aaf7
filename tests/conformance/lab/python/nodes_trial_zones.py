"""A Redis Cluster leaves a zone with the layout that hagen prints, while a client writes."""
import textwrap

from nodes_redis import deploy, roll
from nodes_system import Writer, expect


def printed_layout(output):
    return textwrap.dedent(output.partition("# begin layout\n")[2].partition("# end layout")[0])


def trial(system):
    deploy(system, "{shards: 3}")
    writer = Writer(system, "redis.sessions")

    # The retired zone has the primary of shard 0, and a replica of shard 2.
    system.edit("regions: {home: {zones: [zone-c, zone-b]}}")
    lines = printed_layout(system.hagen("render", "-o", "out", status=2))
    report = system.hagen("diff", "--live", "kubernetes", "--max-risk", "recreate", status=1)
    expect(lines and printed_layout(report) == lines, "render and diff --live print the same layout", lines)

    system.edit(lines)
    system.hagen("diff", "--live", "kubernetes", "--max-risk", "failover")
    system.apply()
    roll(system, writer, nodes=6)
    writer.stop()

    zones = {item["metadata"]["labels"]["topology.kubernetes.io/zone"] for item in system.objects("statefulsets", "apis/apps/v1")}
    expect(zones == {"zone-b", "zone-c"}, "no node is left in the retired zone", zones)
