"""scheduling.py HAGEN WORK RESULTS SEED...: cuts a zone and compares the pods with `hagen assess --lose`."""
import json
import math
import re
import sys
import time
from pathlib import Path

import yaml

from control_plane import LAB, PLACEMENT, ZONE, create, is_refused, listed, ready, run
from topologies import LOST, claim_objects, generate

# Kubernetes limits the rate of evictions for each zone of each region. With a region each, the topologies do not queue.
REGION = "topology.kubernetes.io/region"
WORKLOADS = ("Deployment", "StatefulSet")
# A pod is tried again after at most 10 s, so a longer silence means that the scheduler has finished.
QUIET, LIMIT = 12, 600
HAGEN, WORK, RESULTS = map(Path, sys.argv[1:4])


def request(workload, resource):
    """What one pod requests, in thousandths of a core or in MiB."""
    amounts = (str(container["resources"]["requests"][resource]) for container in workload["spec"]["template"]["spec"]["containers"])
    return sum(int(number) * {"": 1000, "m": 1, "Mi": 1, "Gi": 1024}[unit]
               for number, unit in (re.fullmatch(r"(\d+)(\D*)", amount).groups() for amount in amounts))


def selects(budget, thing):
    return budget["spec"]["selector"]["matchLabels"].items() <= thing["metadata"]["labels"].items()


def is_cut(pod):
    return LOST in pod["spec"].get("nodeName", "")


class Topology:
    """One generated system in its own namespace and on its own nodes."""

    def __init__(self, seed):
        self.blueprint, zones, room = generate(seed)
        self.name, self.file = self.blueprint["metadata"]["name"], RESULTS / f"{seed}.yaml"
        self.nodes = {f"{self.name}-{zone}-{number}": zone for zone, count in zones.items() for number in range(count)}
        self.file.write_text(yaml.safe_dump(self.blueprint))
        run(HAGEN, "render", self.file, "-o", WORK / self.name)
        files = sorted((WORK / self.name / "home/kubernetes").glob("*.yaml"))
        self.objects = [thing for file in files for thing in yaml.load_all(file.read_text(), yaml.CSafeLoader) if thing]
        self.objects += claim_objects(self.blueprint)
        workloads = self.of(*WORKLOADS)
        for workload in workloads:
            # This is the only change to the rendered objects. A spread counts only the nodes that the pod selects.
            workload["spec"]["template"]["spec"].setdefault("nodeSelector", {})[REGION] = self.name
        self.size = {}
        for resource in "cpu", "memory":
            mean = sum(it["spec"]["replicas"] * request(it, resource) for it in workloads) / len(self.nodes)
            self.size[resource] = max(room * mean, *(request(it, resource) for it in workloads))

    def of(self, *kinds):
        return [thing for thing in self.objects if thing["kind"] in kinds]

    def own(self, things):
        return [thing for thing in things if thing["metadata"]["namespace"] == self.name]

    def node(self):
        return {"cpu": f"{math.ceil(self.size['cpu'])}m", "memory": f"{math.ceil(self.size['memory'])}Mi"}

    def status(self):
        return {"status": dict.fromkeys(("allocatable", "capacity"), {**self.node(), "pods": "110"})}

    def node_objects(self):
        return [{"apiVersion": "v1", "kind": "Node", **self.status(),
                 "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, ZONE: zone, REGION: self.name}}}
                for name, zone in self.nodes.items()]

    def grow(self):
        self.size = {resource: amount * 1.15 for resource, amount in self.size.items()}
        run("kubectl", "patch", "node", *self.nodes, "--subresource=status", "--type=merge", "--patch", json.dumps(self.status()))

    def counts(self, before, after, budgets):
        """Yields each count: whose it is, which it is, its prediction, and what the cluster shows."""
        self.blueprint["regions"]["home"]["nodes"] = {"count": len(self.nodes), **self.node()}
        self.file.write_text(yaml.safe_dump(self.blueprint))
        said = run(HAGEN, "assess", self.file, "--lose", f"zone={LOST}", "--format", "json", allowed=(0, 1))
        [region] = json.loads(said)["state"]["regions"]
        workloads = {it["metadata"]["name"]: it for it in self.of(*WORKLOADS)}
        if sum(part["before"]["least"] for part in region["parts"]) != len(before):
            sys.exit(f"{self.name}: hagen does not count the {len(before)} pods that ran")
        for part in region["parts"]:
            workload = workloads[part["object"]]
            # An adopted workload has no budget, so its own selector finds its pods.
            [budget] = [it for it in budgets if selects(it, workload["spec"]["template"])] or [workload]
            yield part["name"], "left", part["left"], sum(selects(budget, pod) and not is_cut(pod) for pod in before)
            yield part["name"], "running", part["running"], sum(selects(budget, pod) and ready(pod) for pod in after)
            if budget is not workload:
                yield part["name"], "headroom", part["headroom"], budget["status"]["disruptionsAllowed"]
        yield "all", "unplaced", region["unplaced"], sum(not ready(pod) for pod in after)


def settle(wanted, cut):
    """Waits until each of the wanted pods runs, is refused by the scheduler or is stuck with its volume. Returns them."""
    def stays(pod):
        forever = {"operator": "Exists", "effect": "NoExecute"} in pod["spec"].get("tolerations", ())
        return forever or pod["metadata"]["ownerReferences"][0]["kind"] == "StatefulSet"

    def is_decided(pod):
        return stays(pod) and not ready(pod) if cut and is_cut(pod) else ready(pod) or is_refused(pod)

    began, last, since = time.monotonic(), None, 0
    while True:
        # An evicted pod stays in the list, because its lost node never confirms the deletion.
        pods = [pod for pod in listed("/api/v1/pods") if stays(pod) or not (cut and is_cut(pod) and "deletionTimestamp" in pod["metadata"])]
        seen, now = [(pod["metadata"]["uid"], ready(pod), is_decided(pod)) for pod in pods], time.monotonic()
        if seen != last:
            last, since = seen, now
        undecided = [f"{pod['metadata']['namespace']}/{pod['metadata']['name']}" for pod in pods if not is_decided(pod)]
        if len(pods) == wanted and not undecided and (now - since > QUIET or all(map(ready, pods))):
            return pods
        if now - began > LIMIT:
            sys.exit(f"after {LIMIT} s there are {len(pods)} of {wanted} pods; undecided: {undecided}")
        time.sleep(4)


def start(topologies):
    """Runs every pod and returns them. The prediction starts from a healthy system, so nodes that are too small grow."""
    def every(*kinds):
        return [thing for topology in topologies for thing in topology.of(*kinds)]

    create([node for topology in topologies for node in topology.node_objects()])
    create(every("Namespace", "PriorityClass") + every("ServiceAccount", "PodDisruptionBudget", "PersistentVolumeClaim"))
    # A spread ignores a node that still has the taint `not-ready`. And until a claim is bound, the scheduler may give
    # the volume that it names to a StatefulSet.
    deadline = time.monotonic() + LIMIT
    while any(node["spec"].get("taints") for node in listed("/api/v1/nodes")) or any(
            "volumeName" in claim["spec"] and claim["status"]["phase"] != "Bound" for claim in listed("/api/v1/persistentvolumeclaims")):
        if time.monotonic() > deadline:
            sys.exit(f"the nodes and claims are not ready after {LIMIT} s")
        time.sleep(2)
    workloads = sorted(every(*WORKLOADS), key=lambda it: -request(it, "cpu"))
    create(workloads)
    for _ in range(12):
        pods = settle(sum(it["spec"]["replicas"] for it in workloads), cut=False)
        cramped = [topology for topology in topologies if not all(map(ready, topology.own(pods)))]
        if not cramped:
            return pods
        for topology in cramped:
            topology.grow()
    sys.exit("\n".join(f"{pod['metadata']['namespace']}/{pod['metadata']['name']}: {PLACEMENT['waiting_for'](pod)}" for pod in pods if not ready(pod)))


def main():
    topologies = [Topology(int(seed)) for seed in sys.argv[4:]]
    before = start(topologies)
    run(LAB / "cluster", "cut", WORK / "cluster", LOST)
    after = settle(len(before), cut=True)
    budgets = listed("/apis/policy/v1/poddisruptionbudgets")
    rows, agree = [], 0
    for topology in topologies:
        own = [(topology.name, part, what, said["least"], said["most"], seen)
               for part, what, said, seen in topology.counts(*map(topology.own, (before, after, budgets)))]
        wrong = [f"{part}, {what}: {seen} is outside {least}…{most}" for _, part, what, least, most, seen in own if not least <= seen <= most]
        pods = topology.own(after)
        print(f"    {'FAILED' if wrong else 'ok':8}{topology.name}: {len(set(topology.nodes.values()))} zones, {len(topology.nodes)} nodes, "
              f"{len(pods)} pods, {sum(map(is_refused, pods))} refused", *wrong, sep="\n            ")
        rows += own
        agree += not wrong
    head = ("topology", "part", "count", "least", "most", "seen")
    (RESULTS / "counts.tsv").write_text("".join("\t".join(map(str, row)) + "\n" for row in [head, *rows]))
    exact = sum(least == most for *_, least, most, _ in rows)
    print(f"{agree} of {len(topologies)} topologies agree; {exact} of {len(rows)} predictions are one number, the others a range")
    return int(agree < len(topologies))


if __name__ == "__main__":
    sys.exit(main())
