"""The regions of regions.py with the CloudNativePG operator in each, for trees of blueprints/own/cloudnative-pg.yaml."""
import contextlib
import os
import pathlib
import re
import shutil
import sys

import following
import regions
import warm_barman
from nodes import is_ready
from operator_pods import APPLY, OperatorMachines, OperatorNodes, installed, operator
from patroni_pods import Writer
from pods import tools
from postgres import Failure, wait
from regions import PATIENCE, POSTGRES, SERVICE, SYSTEM, ZONE

CNPG = f"/apis/postgresql.cnpg.io/v1/namespaces/{SYSTEM}"
HEALTHY = "Cluster in healthy state"


def enter():
    regions.enter()
    missing = [str(directory) for directory in installed().values() if not directory.is_dir()]
    if missing or not shutil.which("prometheus"):
        print(f"SKIPPED: not installed: {', '.join(missing) or 'prometheus'} (run tests/conformance/lab/install)", file=sys.stderr)
        raise SystemExit(1 if os.environ.get("CI") == "true" else 77)


class Region(regions.Region):
    """A region whose PostgreSQL the operator runs. Methods that take `name` ask another Cluster than `postgres`."""

    machines, follower = OperatorMachines, OperatorNodes
    postgres = POSTGRES
    owner = SYSTEM

    def controllers(self):
        self.kubelet.warm = self.lab.scratch / "warm"
        return operator(self)

    def provide(self, tree=None):
        """Makes the namespace and the Secrets that the README of the tree lists, with the same passwords in all regions."""
        text = (pathlib.Path(tree or self.lab.tree) / "README.md").read_text(encoding="utf-8").replace("\\", "")
        self.api.call("PATCH", f"/api/v1/namespaces/{SYSTEM}?fieldManager=people", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SYSTEM}}, APPLY)
        wanted = {}
        for name, key in re.findall(r"^\| `(\S+)` \| `(\S+)` \|", text, re.M):
            wanted.setdefault(name, {})[key] = self.lab.password(name, key) if key != "username" else None
        for name, data in wanted.items():
            kind = "Opaque"
            if "username" in data:
                kind, data["username"] = "kubernetes.io/basic-auth", "replicator" if name.endswith("-replicator") else self.owner
            if "tls.crt" in data:
                stem = name.removesuffix("-tls").removesuffix("-pgbackrest")
                hosts = [stem, f"{stem}-rw", f"{stem}-pool", f"*.{self.name}.{SYSTEM}.{ZONE}"]
                kind, files = "kubernetes.io/tls", self.certificate(name, stem, hosts)
                data = {key: file.read_text() for key, file in zip(("tls.key", "tls.crt", "ca.crt"), files)}
            if "userlist.txt" in data:
                data["userlist.txt"] = f'"{SYSTEM}" "{data["application-password"]}"\n"monitor" "{data["monitoring-password"]}"\n'
            secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "type": kind, "stringData": data}
            self.api.call("PATCH", f"/api/v1/namespaces/{SYSTEM}/secrets/{name}?fieldManager=people&force=true", secret, APPLY)

    def serves(self):
        return False

    def cluster(self, name=None):
        return self.api.get(f"{CNPG}/clusters/{name or self.postgres}")

    def members(self, name=None):
        name = name or self.postgres
        labels = lambda pod: pod["metadata"]["labels"]
        return sorted(key for key, pod in self.nodes.pods.items() if labels(pod).get("cnpg.io/cluster") == name and labels(pod).get("cnpg.io/podRole") == "instance")

    def leader(self, name=None):
        return self.cluster(name).get("status", {})["currentPrimary"]

    def whole(self, name=None):
        """Whether the operator calls the Cluster healthy, and its members and pools are Ready."""
        name = name or self.postgres
        cluster = self.cluster(name)
        status, pods = cluster.get("status", {}), [pod for pod in self.nodes.pods.values() if pod["metadata"]["labels"].get("cnpg.io/cluster") == name]
        if status.get("phase") != HEALTHY:
            raise Failure(f"{status.get('phase')}: {status.get('phaseReason', '')}")
        return status.get("readyInstances") == cluster["spec"]["instances"] and all(is_ready(pod) for pod in pods if "job-name" not in pod["metadata"]["labels"])

    def sql(self, text, pod=None, name=None):
        return self.kubelet.execute(pod or self.leader(name), "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-U", "postgres", "-d", self.database, "-c", text).strip()

    def streams_from(self, other):
        source = self.sql("SELECT sender_host FROM pg_stat_wal_receiver WHERE status = 'streaming'")
        return source == f"main.{other.name}.{SYSTEM}.{ZONE}"

    def backups(self):
        """The phase of each Backup."""
        return {one["metadata"]["name"]: one.get("status", {}).get("phase") for one in self.api.items(f"{CNPG}/backups")}

    def secret(self, name, key):
        return self.lab.password(name, key)

    def login(self):
        """What the newest pod template of the service tells it about its database."""
        container = self.api.get(f"/apis/apps/v1/namespaces/{SYSTEM}/deployments/{SERVICE}")["spec"]["template"]["spec"]["containers"][0]
        found = {}
        for source in container.get("envFrom", []):
            found.update(self.api.get(f"/api/v1/namespaces/{SYSTEM}/configmaps/{source['configMapRef']['name']}")["data"])
        for variable in container.get("env", []):
            secret = variable.get("valueFrom", {}).get("secretKeyRef")
            found[variable["name"]] = self.secret(secret["name"], secret["key"]) if secret else variable.get("value")
        of = lambda end: next(value for name, value in found.items() if name.endswith(end))
        host = next((address for address, name, _ in self.proxy.names if name == of("_HOST").split(".")[0]), of("_HOST"))
        return {"host": host, "port": of("_PORT"), "user": of("_USER"), "dbname": of("_DATABASE"), "password": of("_PASSWORD"), "tcp_user_timeout": 10000}

    def writer(self, name=None):
        """Starts a client that writes rows (client, n) into the table `written`, as this region's service would."""
        import psycopg

        def table():
            try:
                with psycopg.connect(**self.login(), connect_timeout=10, autocommit=True) as connection:
                    connection.execute("CREATE TABLE IF NOT EXISTS written (client text, n int, id bigserial UNIQUE, PRIMARY KEY (client, n))")
            except psycopg.Error as error:
                raise Failure(str(error)) from error
            return True
        wait(f"{self.name}: the address of the service takes writes", PATIENCE, table)
        writer = Service(name or f"{self.name}-{next(self.lab.writers)}", self)
        self.lab.stack.callback(writer.done.set)
        writer.start()
        return writer


class Service(Writer):
    """A client that takes its address anew for each connection, as the pods of a rollout do."""

    def __init__(self, name, region):
        self.region = region
        super().__init__(name, region.login(), keep=True)

    @property
    def login(self):
        with contextlib.suppress(OSError, Failure):
            self.last = self.region.login() if self.region.alive else self.last
        return self.last

    @login.setter
    def login(self, value):
        self.last = value


class Lab(regions.Lab):
    region = Region

    @contextlib.contextmanager
    def object_store(self):
        store = following.Store(tools(), f"store.{SYSTEM}.{ZONE}", "lab-backups")
        try:
            wait("the object store answers", PATIENCE, store.ready, startup=True)
            yield store
        finally:
            store.stop()

    def warm_up(self, stack):
        stack.enter_context(warm_barman.serving(installed()["barman"], self.scratch / "warm"))
