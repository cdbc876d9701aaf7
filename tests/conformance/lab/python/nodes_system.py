"""A blueprint that runs on the real nodes, and the clients that write to its datastores."""
import base64
import itertools
import json
import os
import pathlib
import secrets
import subprocess
import threading
import time

import yaml

import nodes_secrets
from nodes_api import SCRIPT, call, items, run
from postgres import Failure, ok, say, wait

ROOT = pathlib.Path(__file__).resolve().parents[4]
SAMPLE = ROOT / "examples/guides/change/blueprint.yaml"
CLIENT = SCRIPT.with_name("client.py").read_text()
CONNECT = "import socket, sys; socket.setdefaulttimeout(5); print(socket.socket().connect_ex((sys.argv[1], int(sys.argv[2]))) == 0)"
# The seconds for which a trial waits for pods on a busy machine.
PATIENCE = 480
SERVER_SIDE = ("--server-side", "--field-manager=hagen")


def expect(holds, what, found=""):
    if not holds:
        raise Failure(f"expected that {what}; found: {found}")
    ok(what)


def merge(target, patch):
    """Applies a merge patch: maps merge, None removes, and any other value replaces."""
    for key, value in patch.items():
        if value is None:
            target.pop(key, None)
        elif isinstance(value, dict):
            merge(target.setdefault(key, {}), value)
        else:
            target[key] = value


def is_ready(pod):
    conditions = {condition["type"]: condition["status"] for condition in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class System:
    """DIRECTORY/blueprint.yaml, which begins as the guide's sample, and its output in DIRECTORY/out."""

    def __init__(self, directory):
        self.directory = pathlib.Path(directory)
        self.directory.mkdir(parents=True, exist_ok=True)
        self.blueprint = self.directory / "blueprint.yaml"
        self.region = self.directory / "out/home"
        # Users apply on the client's side or on the server's, so the trials do both.
        self.apply_options = ()
        if not self.blueprint.exists():
            self.blueprint.write_text(SAMPLE.read_text())

    @property
    def namespace(self):
        return yaml.load(self.blueprint.read_text(), yaml.CSafeLoader)["metadata"]["name"]

    def run(self, *command, status=0):
        """Runs a command as the user, and logs its output."""
        say(f"$ {' '.join(map(str, command))}")
        output = run(*command, status=status, cwd=self.directory)
        say(output.rstrip())
        self.refuse_passwords(output)
        return output

    def hagen(self, command, *arguments, status=0):
        return self.run(os.environ["HAGEN"], command, self.blueprint.name, *arguments, status=status)

    def recover(self, *arguments, status=0):
        return self.run(os.environ["HAGEN"], "recover", *arguments, status=status)

    def kubectl(self, *arguments, given="", status=0):
        return run("kubectl", "--namespace", self.namespace, *arguments, given=given, status=status)

    def objects(self, resource, group="api/v1"):
        return items(f"/{group}/namespaces/{self.namespace}/{resource}")

    def edit(self, patch):
        """Takes a merge patch in YAML."""
        blueprint = yaml.safe_load(self.blueprint.read_text())
        merge(blueprint, yaml.safe_load(patch))
        self.blueprint.write_text(yaml.safe_dump(blueprint, sort_keys=False))

    def apply(self, status=0):
        self.hagen("render", "-o", "out", "--quiet")
        nodes_secrets.create(self.region)
        return self.kubectl("apply", *self.apply_options, "--kustomize", self.region / "kubernetes", status=status)

    def accept_data_loss(self):
        """`render` must refuse the edit until the user accepts that it can lose data."""
        expect("can lose data" in self.hagen("render", "-o", "out", "--quiet", status=2), "`render` refuses the edit")
        self.hagen("render", "-o", "out", "--quiet", "--accept-data-loss")

    def deploy(self):
        self.apply()
        self.wait_until_ready(startup=True)

    def wait_until_ready(self, startup=False):
        wait("all pods are ready", PATIENCE, self.check_ready, startup)

    def check_ready(self):
        for workload in self.objects("statefulsets", "apis/apps/v1") + self.objects("deployments", "apis/apps/v1"):
            status = workload["status"]
            is_observed = status.get("observedGeneration") == workload["metadata"]["generation"]
            if not is_observed or status.get("readyReplicas", 0) != workload["spec"]["replicas"]:
                raise Failure(f"{workload['metadata']['name']} has the status {status}")
        for pod in self.objects("pods"):
            if "job-name" not in pod["metadata"].get("labels", {}) and not is_ready(pod):
                raise Failure(f"{pod['metadata']['name']} is not ready")
        return True

    def leader(self):
        """The pod of PostgreSQL's primary."""
        for pod in self.objects("pods"):
            is_member = any(container["name"] == "patroni" for container in pod["spec"]["containers"])
            if is_member and is_ready(pod) and self.sql("SELECT pg_is_in_recovery()", pod["metadata"]["name"]) == "f":
                return pod
        raise Failure("PostgreSQL has no primary")

    def sql(self, query, pod="postgres-main-0", database="postgres"):
        command = 'PGPASSWORD=$PATRONI_SUPERUSER_PASSWORD psql --username=postgres --no-psqlrc --no-align --tuples-only --command="$0" "$1"'
        return self.kubectl("exec", pod, "--container=patroni", "--", "sh", "-c", command, query, database).strip()

    def expect_connection(self, pod, host, port, allowed):
        connected = self.kubectl("exec", pod, "--", "python3", "-c", CONNECT, host, port).strip()
        expect(connected == str(allowed), f"{pod} {'reaches' if allowed else 'is refused at'} {host}:{port}", connected)

    def refuse_passwords(self, output):
        for secret in self.objects("secrets"):
            for key, encoded in secret.get("data", {}).items():
                if key.endswith("password") and (encoded in output or base64.b64decode(encoded).decode() in output):
                    raise Failure(f"the output contains {key} of the Secret {secret['metadata']['name']}")

    def start_client_pod(self, node):
        """The pod has the labels and variables of the service `api`, but outlives its rollouts. Returns the pod's name."""
        name = f"client-{node}"
        pods = f"/api/v1/namespaces/{self.namespace}/pods"
        if all(pod["metadata"]["name"] != name for pod in items(pods)):
            pod = call("GET", f"/apis/apps/v1/namespaces/{self.namespace}/deployments/api")["spec"]["template"]
            pod["metadata"]["name"] = name
            pod["spec"]["nodeName"] = node
            call("POST", pods, pod)
        wait(f"{name} is ready", PATIENCE, lambda: is_ready(call("GET", f"{pods}/{name}")))
        return name

    def describe(self):
        """Logs what a reader needs after a failure."""
        say(self.kubectl("get", "pods,jobs,persistentvolumeclaims", "--output=wide"))
        say("\n".join(self.kubectl("events", "--types=Warning").splitlines()[-30:]))


class Writer:
    """Writes numbered values to a datastore, such as `postgres.main`, and remembers which of them were acknowledged."""

    # A client notices the end of an outage only after its timeouts for a connection and a command, and its pause.
    RESOLUTION = 4.2

    def __init__(self, system, datastore, node="node1"):
        self.system = system
        self.datastore = datastore
        self.attempts = []
        self.start(node)

    def command(self, verb, *arguments):
        engine, name = self.datastore.split(".")
        return ["kubectl", "--namespace", self.system.namespace, "exec", "--stdin", self.pod, "--",
                "python3", "-c", CLIENT, verb, engine, name.upper(), *arguments]

    def choose_pod(self, node):
        return self.system.start_client_pod(node)

    def start(self, node):
        self.pod = self.choose_pod(node)
        self.process = subprocess.Popen(self.command("write", secrets.token_hex(4)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()
        self.wait_for_writes()

    def read(self):
        for line in self.process.stdout:
            self.attempts.append(json.loads(line))

    def stop(self):
        self.process.stdin.close()
        self.process.wait(timeout=120)
        self.reader.join()

    def acknowledged(self, since=0):
        return [attempt for attempt in self.attempts if attempt["at"] > since and not attempt["error"]]

    def errors(self, since=0):
        return [attempt["error"] for attempt in self.attempts if attempt["at"] > since and attempt["error"]]

    def wait_for_writes(self):
        """There are enough writes that they are very likely to reach every shard."""
        since = time.monotonic()

        def has_written():
            if len(self.acknowledged(since)) < 20:
                raise Failure(self.errors(since)[-1:])
            return True

        wait(f"{self.datastore} takes writes", PATIENCE, has_written)

    def longest_gap(self, since):
        """The longest time without an acknowledged write, whether the client waited or got errors."""
        times = [since, *(attempt["at"] for attempt in self.acknowledged(since)), time.monotonic()]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def missing(self, attempts):
        values = set(run(*self.command("missing"), given=" ".join(attempt["value"] for attempt in attempts)).split())
        return [attempt for attempt in attempts if attempt["value"] in values]

    def delete(self, attempts):
        run(*self.command("delete"), given=" ".join(attempt["value"] for attempt in attempts))

    def expect_no_loss(self):
        acknowledged = self.acknowledged()
        lost = self.missing(acknowledged)
        expect(not lost, f"{self.datastore} has all {len(acknowledged)} acknowledged writes", f"{len(lost)} are missing, such as {lost[:3]}")
