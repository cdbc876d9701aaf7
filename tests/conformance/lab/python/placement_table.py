"""placement_table.py TABLE: gives each row of tests/agreement/placements.yaml to the real scheduler.

One node is empty, the others of its zone are a little fuller, and those of the other zones are almost half full. Pods
that no rule keeps apart therefore all go to the empty node, but the pull is weaker than any preference. The pods have no
owner, because the scheduler's default constraints would spread the pods of a StatefulSet.
"""
import json
import sys
import time
from collections import Counter
from pathlib import Path
from typing import Any

import yaml

from control_plane import ZONE, create, listed, run

NODE = "kubernetes.io/hostname"
REGION = "topology.kubernetes.io/region"
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
OWN_REGION = "placements"
PODS = 3
LIMIT = 120
# Each node has 100 cores and 100 GiB. The numbers say how many of them are taken on each node of a zone.
TAKEN = {"zone-a": (0, 15, 15), "zone-b": (45, 45, 45), "zone-c": (45, 45, 45)}
NODES = {f"placements-{zone}-{number}": (zone, taken)
         for zone, nodes in TAKEN.items() for number, taken in enumerate(nodes)}

Thing = dict[str, Any]


def read_rows(table: Path) -> list[Thing]:
    rows = []
    for row in yaml.safe_load(table.read_text()):
        text = json.dumps(row).replace('"OWN"', '{"matchLabels": {"app": "NAME"}}').replace("NAME", row["name"])
        rows.append(json.loads(text.replace("ZONE", ZONE).replace("NODE", NODE).replace("REGION", REGION)))
    return rows


def node_object(name: str, zone: str) -> Thing:
    size = {"cpu": "100", "memory": "100Gi", "pods": "110"}
    return {"apiVersion": "v1", "kind": "Node", "status": {"allocatable": size, "capacity": size},
            "metadata": {"name": name, "labels": {NODE: name, ZONE: zone, REGION: OWN_REGION}}}


def pod_object(namespace: str, name: str, labels: dict[str, str], requests: dict[str, str], spec: Thing) -> Thing:
    container = {"name": "main", "image": "registry.example.com/pause:1", "resources": {"requests": requests}}
    return {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": namespace, "labels": labels},
            "spec": {"containers": [container], "serviceAccountName": "placed", **spec}}


def namespace_objects(name: str) -> list[Thing]:
    return [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}},
            {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "placed", "namespace": name}}]


def scheduling_fields(row: Thing) -> Thing:
    preferred = [{"weight": 100, "podAffinityTerm": term} for term in row.get("preferred", [])]
    zones = {"key": ZONE, "operator": "In", "values": row.get("zones", list(TAKEN))}
    affinity = {
        "nodeAffinity": {REQUIRED: {"nodeSelectorTerms": [{"matchExpressions": [zones]}]}},
        "podAffinity": {REQUIRED: row.get("beside", [])},
        "podAntiAffinity": {REQUIRED: row.get("required", []),
                            "preferredDuringSchedulingIgnoredDuringExecution": preferred},
    }
    return {"nodeSelector": {REGION: OWN_REGION}, "affinity": affinity,
            "topologySpreadConstraints": row.get("constraints", [])}


def row_pods(row: Thing) -> list[Thing]:
    pods = []
    for number in range(PODS):
        name = f"{row['name']}-{number}"
        labels = {"app": row["name"], "statefulset.kubernetes.io/pod-name": name}
        pods.append(pod_object(row["name"], name, labels, {"cpu": "1m", "memory": "1Mi"}, scheduling_fields(row)))
    return pods


def wait_for_nodes() -> None:
    """A node takes no pods while it still has the taint `not-ready`."""
    deadline = time.monotonic() + LIMIT
    while any(node["spec"].get("taints") for node in listed("/api/v1/nodes") if node["metadata"]["name"] in NODES):
        if time.monotonic() > deadline:
            sys.exit(f"the nodes are not ready after {LIMIT} s")
        time.sleep(1)


def wait_for_pods(rows: list[Thing]) -> dict[str, list[str]]:
    """Returns the nodes of the pods of each row."""
    deadline = time.monotonic() + LIMIT
    while True:
        placed: dict[str, list[str]] = {row["name"]: [] for row in rows}
        for pod in listed("/api/v1/pods"):
            if pod["metadata"]["namespace"] in placed and "nodeName" in pod["spec"]:
                placed[pod["metadata"]["namespace"]].append(pod["spec"]["nodeName"])
        pending = [name for name, nodes in placed.items() if len(nodes) < PODS]
        if not pending:
            return placed
        if time.monotonic() > deadline:
            sys.exit(f"after {LIMIT} s, these rows still have pending pods: {pending}")
        time.sleep(1)


def main() -> int:
    rows = read_rows(Path(sys.argv[1]))
    create([node_object(name, zone) for name, (zone, _) in NODES.items()])
    create([thing for name in [OWN_REGION, *(row["name"] for row in rows)] for thing in namespace_objects(name)])
    wait_for_nodes()
    create([pod_object(OWN_REGION, name, {}, {"cpu": str(taken), "memory": f"{taken}Gi"}, {"nodeName": name})
            for name, (_, taken) in NODES.items() if taken])
    create([pod for row in rows for pod in row_pods(row)])
    placed = wait_for_pods(rows)

    agree = 0
    for row in rows:
        nodes = placed[row["name"]]
        most = {"zone": max(Counter(NODES[node][0] for node in nodes).values()), "node": max(Counter(nodes).values())}
        if all(row[domain] == count for domain, count in most.items()):
            agree += 1
        else:
            print(f"    FAILED  {row['name']}: the table says {row['zone']} and {row['node']}; the pods are on {nodes}")
    print(f"{agree} of {len(rows)} rows of the table of placements agree")

    # The topologies that follow count every pod of the cluster.
    run("kubectl", "delete", "pods", "--all", "--all-namespaces", "--grace-period=0", "--force", "--wait=false")
    run("kubectl", "delete", "node", *NODES)
    return int(agree < len(rows))


if __name__ == "__main__":
    sys.exit(main())
