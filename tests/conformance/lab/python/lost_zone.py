"""Compares the loss of a zone with `hagen assess`. KUBECONFIG names the cluster.

    lost_zone.py TREE ZONE CUT DONE    the zone lost its power at the Unix time CUT; the file DONE appears when its pods are replaced

The times are those that Kubernetes wrote into the nodes and pods, in whole seconds.
"""
import datetime
import json
import pathlib
import subprocess
import sys
import time

from derived import Scenario, Stall, assessment, blueprint
from postgres import Failure, say


def get(kind, selector):
    return json.loads(subprocess.check_output(["kubectl", "get", kind, "--all-namespaces", "--selector", selector, "--output=json"]))["items"]


def became(thing, ready):
    """When the condition Ready of a node or pod got this status."""
    for condition in thing["status"].get("conditions", ()):
        if (condition["type"], condition["status"]) == ("Ready", ready):
            return datetime.datetime.fromisoformat(condition["lastTransitionTime"]).timestamp()
    raise Failure(f"{thing['metadata']['name']} does not have Ready={ready}")


def main(tree, zone, cut, done):
    if not (file := blueprint(pathlib.Path(tree))):
        return say("    note    set HAGEN_BLUEPRINT to compare the times with hagen assess")
    stall = Stall()
    while not pathlib.Path(done).exists():
        time.sleep(0.5)
    stall.end()
    nodes = {node["metadata"]["name"]: node for node in get("nodes", f"topology.kubernetes.io/zone={zone}")}
    pods = get("pods", "app.kubernetes.io/component=service")
    for item in sorted({item for row in assessment(file)["zone-loss"] for item in row["items"] if item.startswith("services.")}):
        own = [pod for pod in pods if item == f"services.{pod['metadata']['labels']['app.kubernetes.io/name']}"]
        lost = [pod for pod in own if pod["spec"].get("nodeName") in nodes]
        if not lost:
            say(f"    note    {item} had no pod in {zone}")
            continue
        seen = max(became(nodes[pod["spec"]["nodeName"]], "Unknown") for pod in lost) - float(cut)
        out = max(became(pod, "False") for pod in lost) - float(cut)
        back = max(became(pod, "True") for pod in own if pod not in lost) - float(cut)
        derived = Scenario([file], "zone-loss", item)
        derived.outage(f"nodes not Ready (their pods {out - seen:.0f} s later)", seen, 1, stall.seconds, only=["node-detection"])
        derived.outage("lost pods replaced", back, 1, stall.seconds, only=["node-detection", "toleration", "eviction", "start"])


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except Failure as error:
        raise SystemExit(f"    FAILED  {error}") from error
