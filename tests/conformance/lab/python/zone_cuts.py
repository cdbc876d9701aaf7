"""zone_cuts.py HAGEN WORK RESULTS MANIFESTS...: cuts each zone, and compares what stops with `hagen assess --live`."""
import collections
import json
import os
import sys
import time
from pathlib import Path

import yaml

from control_plane import LAB, ZONE, create, is_refused, listed, ready, run

HAGEN, WORK, RESULTS = map(Path, sys.argv[1:4])
WORKLOADS = ("Deployment", "StatefulSet")
SHIPPED = LAB.parents[2] / "examples/running-cluster"
# The scheduler tries a pod again after at most 10 s.
QUIET, LIMIT = 12, 600
# The only change to the manifests: without it, each cut would wait five minutes for the evictions.
TOLERATION = {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 1}


def owner_name(pod):
    """The Deployment or StatefulSet of a pod, or None."""
    owner = pod["metadata"].get("ownerReferences", [{}])[0]
    return {"ReplicaSet": owner.get("name", "").rpartition("-")[0], "StatefulSet": owner.get("name")}.get(owner.get("kind"))


class System:
    """The manifests of one file, in a namespace of its name."""

    def __init__(self, file):
        self.name, self.calls = file.stem, yaml.safe_load(file.with_suffix(".calls").read_text())
        documents = filter(None, yaml.load_all(file.read_text(), yaml.CSafeLoader))
        self.objects = [it for it in documents if "test" not in (it["metadata"].get("annotations") or {}).get("helm.sh/hook", "")]
        self.workloads = {it["metadata"]["name"]: it for it in self.objects if it["kind"] in WORKLOADS}
        self.dump = RESULTS / f"{self.name}.json"

    def install(self):
        for thing in self.objects:
            thing["metadata"]["namespace"] = self.name
        for workload in self.workloads.values():
            pod = workload["spec"]["template"]["spec"]
            pod["tolerations"] = [*(pod.get("tolerations") or ()), TOLERATION]
        create([{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.name}}, *self.objects])
        for account, binding, role in ("cluster-reader", "clusterrolebinding", "hagen-assess"), ("namespace-reader", "rolebinding", "reader"):
            run("kubectl", "-n", self.name, "create", "serviceaccount", account)
            run("kubectl", "-n", self.name, "create", binding, f"{self.name}-{account}", f"--clusterrole={role}", f"--serviceaccount={self.name}:{account}")
            config = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())
            config["users"][0]["user"]["token"] = run("kubectl", "-n", self.name, "create", "token", account, "--duration=4h").strip()
            (WORK / f"{self.name}-{account}").write_text(json.dumps(config))

    def save_dump(self):
        self.dump.write_text(run(SHIPPED / "dump.sh", self.name, f"--kubeconfig={WORK}/{self.name}-cluster-reader"))

    def predict(self, zone):
        """For each way to read the system, the outcome of each workload."""
        # Without nodes, only EndpointSlices tell zones, and hagen refuses a zone that it does not know.
        is_used = f'"zone": "{zone}"' in self.dump.read_text()

        def outcomes(account, *source):
            text = run("env", f"KUBECONFIG={WORK}/{self.name}-{account}", HAGEN, "assess", *source, "--lose", f"zone={zone}", "--format", "json",
                       allowed=(0, 1) if account == "cluster-reader" or is_used else (0, 1, 2))
            if not text:
                return dict.fromkeys(self.workloads, "unknown")
            items = {item["name"]: item["outcome"] for region in json.loads(text)["state"]["regions"] for item in region["items"]}
            return {name: items[f"services.{name}"] for name in self.workloads}

        live = ("--live", "--namespace", self.name)
        return {"live": outcomes("cluster-reader", *live), "dump": outcomes("cluster-reader", "--from", self.dump),
                "namespace": outcomes("namespace-reader", *live)}

    def stopped(self, pods):
        """The workloads without a ready pod, and their callers."""
        down = self.workloads.keys() - {owner_name(pod) for pod in pods if pod["metadata"]["namespace"] == self.name and ready(pod)}
        while callers := {name for name, callees in self.calls.items() if down.intersection(callees)} - down:
            down |= callers
        return down


def settle(systems, lost):
    """Waits until the controllers have done all that they can without the `lost` nodes. Returns the pods of the other nodes."""
    wanted = sum(it["spec"].get("replicas", 1) for system in systems for it in system.workloads.values())

    def is_replaced(pod):
        # A lost node never confirms a deletion, and a StatefulSet waits for that.
        is_evicted = pod["spec"].get("nodeName") in lost and "deletionTimestamp" in pod["metadata"]
        return is_evicted and pod["metadata"]["ownerReferences"][0]["kind"] != "StatefulSet"

    def is_decided(pod):
        if "deletionTimestamp" in pod["metadata"]:
            return pod["spec"].get("nodeName") in lost
        return pod["spec"].get("nodeName") not in lost and (ready(pod) or bool(lost) and is_refused(pod))

    began = since = time.monotonic()
    while True:
        pods = [pod for pod in listed("/api/v1/pods") if owner_name(pod) and not is_replaced(pod)]
        pending = [pod["metadata"]["name"] for pod in pods if not is_decided(pod)]
        pending += {node["metadata"]["name"] for node in listed("/api/v1/nodes") if node["spec"].get("taints")} ^ lost
        now = time.monotonic()
        if pending or len(pods) != wanted:
            since = now
        if now - since > QUIET:
            return [pod for pod in pods if pod["spec"].get("nodeName") not in lost]
        if now - began > LIMIT:
            sys.exit(f"after {LIMIT} s there are {len(pods)} of {wanted} pods; still changing: {pending}")
        time.sleep(4)


def compare(system, zone, predicted, stopped):
    """Returns the faults of the predictions. Only the project's own system must be predicted exactly: hagen may find more calls in a chart."""
    faults = [f"{name} stopped, but holds ({source})" for source, outcomes in predicted.items() for name in stopped if outcomes[name] == "holds"]
    if predicted["live"] != predicted["dump"]:
        faults.append(f"the cluster gives {predicted['live']}, and its dump {predicted['dump']}")
    inexact = [f"{name}: {outcome}" for name, outcome in predicted["live"].items() if outcome != ("fails" if name in stopped else "holds")]
    if system.name == "library":
        faults += inexact
    print(f"    {'FAILED' if faults else 'ok':8}{system.name} without {zone}: {len(stopped)} of {len(system.workloads)} workloads stop",
          *(faults or inexact), sep="\n            ", flush=True)
    return faults


def check_audit_log():
    """One reader may read Secrets, so the log shows that hagen does not try."""
    events = [json.loads(line) for line in (WORK / "cluster/logs/audit.json").read_text().splitlines()]
    requests = {(event["verb"], event.get("objectRef", {}).get("resource")) for event in events}
    if ("list", "pods") not in requests or any(verb not in ("get", "list") or resource == "secrets" for verb, resource in requests):
        sys.exit(f"FAILED: hagen must only read, and no Secret: {requests}")
    print(f"    ok      {len(events)} requests only read, and none a Secret")


def main():
    systems = [System(Path(file)) for file in sys.argv[4:]]
    create([{"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "ClusterRole", "metadata": {"name": "reader"},
             "rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list"]}]}])
    run("kubectl", "apply", "-f", SHIPPED / "role.yaml")
    zones = collections.defaultdict(set)
    for node in listed("/api/v1/nodes"):
        zones[node["metadata"]["labels"][ZONE]].add(node["metadata"]["name"])
    settle([], set())
    for system in systems:
        system.install()
    rows, faults = [], []
    for zone, nodes in zones.items():
        settle(systems, set())
        for system in systems:
            system.save_dump()
        predictions = [system.predict(zone) for system in systems]
        run(LAB / "cluster", "cut", WORK / "cluster", zone)
        pods = settle(systems, nodes)
        run(LAB / "cluster", "restore", WORK / "cluster", zone)
        for system, predicted in zip(systems, predictions, strict=True):
            stopped = system.stopped(pods)
            faults += compare(system, zone, predicted, stopped)
            rows += [(system.name, zone, name, predicted["live"][name], predicted["namespace"][name], "stops" if name in stopped else "serves")
                     for name in system.workloads]
    head = ("system", "zone", "workload", "predicted", "with one namespace", "seen")
    (RESULTS / "outcomes.tsv").write_text("".join("\t".join(row) + "\n" for row in [head, *rows]))
    check_audit_log()
    for (predicted, seen), count in sorted(collections.Counter((row[3], row[5]) for row in rows).items()):
        print(f"predicted {predicted}, {seen}: {count}")
    return int(bool(faults))


if __name__ == "__main__":
    sys.exit(main())
