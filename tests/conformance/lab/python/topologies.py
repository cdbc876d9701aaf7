"""Generates blueprints for the consumer `scheduler`. One seed always gives the same one."""
import random

LOST = "zone-x"
IMAGE = "registry.example.com/lab:1.0.0@sha256:" + "4ffcb2f6" * 8


def generate(seed):
    """Returns a blueprint without `nodes`, the nodes of each zone, and how many times their requests the pods get."""
    chance = random.Random(seed)
    pick = chance.choice
    zones = [LOST, *chance.sample(["zone-a", "zone-b", "zone-c"], 1 + seed % 3)]
    chance.shuffle(zones)
    # Two copies of a Redis shard share one of two zones, and they need a node each.
    nodes = dict.fromkeys(zones, pick([2, 3] if len(zones) == 2 else [1, 2, 3]))
    uneven = chance.random() < 0.25
    nodes[pick(zones)] += uneven
    tiered = chance.random() < 0.4

    def workload(**fields):
        return {"image": IMAGE, **({"tier": pick(["high", "low"])} if tiered else {}), **fields}

    def service():
        # Two hard spreads block each other on zones of unequal size, even without a loss.
        spread = {"zone": pick(["hard"] * 4 + ["soft", "none"]), "node": pick(["soft", "none", "soft" if uneven else "hard"])}
        requests = {"cpu": pick(["250m", "500m", "1", "2"]), "memory": pick(["256Mi", "1Gi", "2Gi"])}
        replicas = chance.randint(1, 8)
        return workload(port=8080, replicas={"min": replicas}, spread=spread, resources={"requests": requests},
                        disruption=pick([1, 2]) if replicas > 2 else 1, toleration="10s")

    blueprint = {
        "apiVersion": "hagen.dev/v1", "kind": "Blueprint", "metadata": {"name": f"seed-{seed}"},
        "objectives": {"rto": "1h", "tiers": {"high": {"rto": "10m"}, "low": {"rto": "30m"}}},
        "regions": {"home": {"role": "primary", "zones": zones}},
        "services": {f"app-{number}": service() for number in range(chance.randint(2, 4))},
    }
    if chance.random() < 0.7:
        consensus = pick([{"consensus": {"kind": "kubernetes"}}, {"consensus": {"kind": "etcd", "image": IMAGE}, "router": {"image": IMAGE}}])
        blueprint["postgres"] = {"main": workload(members=pick([2, 3, 3, 5]), storage={"size": "20Gi"},
                                                  pool={"image": IMAGE, "replicas": pick([2, 3])}, **consensus)}
    if chance.random() < 0.5:
        blueprint["redis"] = {"cache": workload(memory="256Mi", **pick([{"shards": 3}, {"topology": "sentinel", "replicasPerShard": 2}]))}
    return blueprint, nodes, [4, 1.1, 2.5, 1.5][seed % 4]
