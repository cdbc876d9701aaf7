"""A writing client in each zone, which needs neither the API server nor a connection to its node.

Each client is the main process of a pod, and the trial reads its log from the node's disk.
"""
import collections
import itertools
import json
import time

from nodes_api import CLUSTER, call, run
from nodes_faults import NODES
from nodes_system import CLIENT, PATIENCE, is_ready
from postgres import Failure, wait


class Clients:
    def __init__(self, system, datastore):
        self.system = system
        engine, name = datastore.split(".")
        self.arguments = engine, name.upper()
        self.pods = f"/api/v1/namespaces/{system.namespace}/pods"
        self.offsets = collections.defaultdict(int)
        # The attempts of each writer, by its node and its hash tag.
        self.attempts = collections.defaultdict(list)
        system.kubectl("delete", "pods", "--selector=writer", "--now")
        self.logs = {node: self.start(node) for node in NODES}
        for node in NODES:
            wait(f"the client on {node} runs", PATIENCE, lambda node=node: is_ready(call("GET", f"{self.pods}/writer-{node}")))
        self.wait_for_writes()

    def start(self, node):
        """The pod has the labels and variables of the service `api`, and stays on a lost node. Returns the directory of its logs."""
        pod = call("GET", f"/apis/apps/v1/namespaces/{self.system.namespace}/deployments/api")["spec"]["template"]
        pod["metadata"]["name"] = f"writer-{node}"
        pod["metadata"]["labels"]["writer"] = node
        pod["spec"] |= {"nodeName": node, "tolerations": [{"operator": "Exists"}]}
        container = {key: value for key, value in pod["spec"]["containers"][0].items() if not key.endswith("Probe") and key != "lifecycle"}
        pod["spec"]["containers"] = [container | {"command": ["python3", "-c", CLIENT, "serve", *self.arguments], "stdin": True}]
        uid = call("POST", self.pods, pod)["metadata"]["uid"]
        return CLUSTER / node / f"log/pods/{self.system.namespace}_writer-{node}_{uid}" / container["name"]

    def read(self):
        for node, directory in self.logs.items():
            for file in sorted(directory.glob("*.log"), key=lambda file: int(file.stem)):
                with file.open("rb") as log:
                    log.seek(self.offsets[file])
                    # The last line may be unfinished.
                    *lines, rest = log.read().split(b"\n")
                    self.offsets[file] = log.tell() - len(rest)
                for _, stream, _, text in (line.split(b" ", 3) for line in lines):
                    if stream == b"stdout":
                        attempt = json.loads(text)
                        self.attempts[node, attempt["tag"]].append(attempt)

    def acknowledged(self, since, nodes=NODES):
        """The acknowledged writes of each writer on these nodes."""
        self.read()
        return {writer: [attempt for attempt in attempts if attempt["began"] > since and not attempt["error"]]
                for writer, attempts in self.attempts.items() if writer[0] in nodes}

    def have_written(self, since, nodes=NODES):
        """Each writer has made enough writes that they are very likely to have reached every shard."""
        written = self.acknowledged(since, nodes)
        if {node for node, _ in written} != set(nodes):
            raise Failure("a client has not started")
        for writer, attempts in written.items():
            if len(attempts) < 20:
                raise Failure(f"{writer}: {self.attempts[writer][-1]['error']}")
        return True

    def wait_for_writes(self, nodes=NODES, seconds=PATIENCE):
        since = time.monotonic()
        wait(f"the clients on {', '.join(nodes)} write", seconds, lambda: self.have_written(since, nodes))

    def longest_gap(self, since, nodes):
        """The longest time for which one writer got no write acknowledged."""
        written, now = self.acknowledged(since, nodes), time.monotonic()
        times = ([since, *(attempt["at"] for attempt in attempts), now] for attempts in written.values())
        return max(later - earlier for each in times for earlier, later in itertools.pairwise(each))

    def missing(self, attempts):
        command = "kubectl", "--namespace", self.system.namespace, "exec", "--stdin", f"writer-{NODES[0]}", "--", "python3", "-c", CLIENT
        values = set(run(*command, "missing", *self.arguments, given=" ".join(attempt["value"] for attempt in attempts)).split())
        return [attempt for attempt in attempts if attempt["value"] in values]
