"""What the trials of examples/applications share: the first release, a client behind the ingress, and a lost zone."""
import dataclasses
import http.client
import itertools
import json
import os
import re
import secrets
import shutil
import threading
import time
from collections.abc import Callable

import yaml

import nodes_api
import nodes_secrets
from derived import Scenario, Stall
from nodes_faults import NODES, expect_same_zone_pools
from nodes_system import PATIENCE, ROOT, System, expect, is_ready
from postgres import NEW_KEY, Failure, ok, wait

# The published images, and those of the lab that stand in for them.
STAND_INS = {
    "docker.io/library/haproxy": "haproxy:3.0",
    "docker.io/library/redis": "redis:8.0",
    "docker.io/n8nio/n8n": "n8n:2",
    "docker.io/rclone/rclone": "rclone:1.0",
    "quay.io/coreos/etcd": "etcd:3.5",
}
HAPROXY_DEFAULTS = "defaults\n mode http\n maxconn 100\n timeout connect 2s\n timeout client 2m\n timeout server 2m\n"


def prepare(system: System, name: str) -> None:
    """Renders an example. The lab has its own object store, and its nodes have little CPU to promise."""
    shutil.copy(ROOT / f"examples/applications/{name}.yaml", system.blueprint)
    system.hagen("check", "--quiet")
    system.edit("backup: {store: {bucket: shop-backups, region: us-east-1, endpoint: s3.example.com, encryption: none}}")
    blueprint = yaml.safe_load(system.blueprint.read_text())
    system.edit(yaml.dump({kind: {store: {"resources": {"cpu": "50m"}} for store in blueprint[kind]} for kind in ("postgres", "redis")}))
    system.hagen("render", "-o", "out", "--quiet")

    manifests = "".join(file.read_text() for file in (system.region / "kubernetes").iterdir())
    for published, image in STAND_INS.items():
        for reference in set(re.findall(rf"{re.escape(published)}:[\w.@:-]+", manifests)):
            nodes_api.alias_image(image, reference)


def provide_certificate(system: System) -> None:
    """`secrets.sh` takes the certificate of the public host from the user."""
    host = f"{system.namespace}.example.com"
    nodes_api.run("openssl", "req", "-x509", *NEW_KEY, "-nodes", "-subj", f"/CN={host}", "-addext", f"subjectAltName=DNS:{host}",
                  "-days", "90", "-keyout", "tls.key", "-out", "tls.crt", cwd=system.directory)
    for part in "crt", "key":
        os.environ[f"SECRET_{system.namespace}_TLS_TLS_{part}".upper()] = (system.directory / f"tls.{part}").read_text()


def release(system: System) -> None:
    provide_certificate(system)
    nodes_secrets.create(system.region)
    began = time.monotonic()
    system.run(system.region / "release.sh")
    ok(f"the migration has run, and the release took {time.monotonic() - began:.0f} s")
    system.wait_until_ready()


def another_node(node: str) -> str:
    return next(other for other in NODES if other != node)


@dataclasses.dataclass
class Answer:
    headers: http.client.HTTPMessage
    text: str

    def json(self) -> dict:
        return json.loads(self.text)


class Ingress:
    """One HAProxy pod in the namespace of the ingress controller. It follows the rendered Ingresses."""

    def __init__(self, system: System, node: str) -> None:
        rules = [rule for found in system.objects("ingresses", "apis/networking.k8s.io/v1") for rule in found["spec"]["rules"]]
        (self.host,) = {rule["host"] for rule in rules}
        self.headers: dict[str, str] = {}
        configuration = configure_haproxy(system, [path for rule in rules for path in rule["http"]["paths"]])

        pods = "/api/v1/namespaces/ingress/pods"
        nodes_api.run("kubectl", "create", "namespace", "ingress")
        container = {"name": "haproxy", "image": "registry.example.com/haproxy:3.0", "command": ["sh", "-c"],
                     "args": ['printf %s "$0" > /tmp/haproxy.cfg && exec haproxy -f /tmp/haproxy.cfg', configuration]}
        pod = {"metadata": {"name": "haproxy"}, "spec": {"nodeName": node, "containers": [container]}}
        wait("the ingress is created", PATIENCE, lambda: nodes_api.call("POST", pods, pod))
        wait("the ingress runs", PATIENCE, lambda: is_ready(nodes_api.call("GET", f"{pods}/haproxy")))
        self.address = nodes_api.call("GET", f"{pods}/haproxy")["status"]["podIP"]

    def request(self, path: str, body: dict | None = None, timeout: float = 60) -> Answer:
        """Posts the body, if there is one. An answer other than a success is a Failure."""
        connection = http.client.HTTPConnection(self.address, 8080, timeout=timeout)
        headers = {"Host": self.host, "Content-Type": "application/json", **self.headers}
        try:
            connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"{path}: {error!r}") from error
        finally:
            connection.close()
        if response.status >= 300:
            raise Failure(f"{path} answers {response.status}: {text[:300]}")
        return Answer(response.headers, text)


def configure_haproxy(system: System, paths: list[dict]) -> str:
    services = {found["metadata"]["name"]: found["spec"] for found in system.objects("services")}
    frontend, backends = "frontend in\n bind :8080\n", ""
    # The longest prefix wins.
    for path in sorted(paths, key=lambda path: -len(path["path"])):
        name = path["backend"]["service"]["name"]
        frontend += f" use_backend {name} if {{ path_beg {path['path']} }}\n"
        backends += f"backend {name}\n http-reuse never\n server service {services[name]['clusterIP']}:{services[name]['ports'][0]['port']}\n"
    return HAPROXY_DEFAULTS + frontend + backends


class Client:
    """Creates objects one after another, and remembers those that the application has confirmed."""

    TIMEOUT = 10
    PAUSE = 1

    def __init__(self, create: Callable[[str, float], str]) -> None:
        """`create` takes a unique name and a timeout, and returns the key of the new object."""
        self.create = create
        self.confirmed: dict[str, float] = {}
        self.last_error, self.failed_at = "", 0.0
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.work, daemon=True)
        self.thread.start()

    def work(self) -> None:
        while not self.stopped.wait(self.PAUSE):
            try:
                key = self.create(secrets.token_hex(8), self.TIMEOUT)
            except Failure as failure:
                self.last_error, self.failed_at = str(failure), time.monotonic()
            else:
                self.confirmed[key] = time.monotonic()

    def stop(self) -> None:
        self.stopped.set()
        self.thread.join()

    def wait_until_steady(self) -> None:
        """So many successes in a row are very likely to have reached every pod."""
        since = time.monotonic()

        def is_steady() -> bool:
            if sum(at > max(since, self.failed_at) for at in list(self.confirmed.values())) < 20:
                raise Failure(self.last_error)
            return True

        wait("the application confirms 20 objects in a row", PATIENCE, is_steady)

    def longest_gap(self, since: float) -> float:
        times = [since, *(at for at in list(self.confirmed.values()) if at > since)]
        return max(later - earlier for earlier, later in itertools.pairwise(times))


def lose_zone(system: System, node: str, client: Client, meanwhile: Callable[[], None]) -> None:
    """Cuts the power of the primary's zone. The application must work again, and pass `meanwhile`, before the zone returns."""
    client.wait_until_steady()
    expect_same_zone_pools(system)
    stall, since = Stall(), time.monotonic()
    nodes_api.cut_power(node)
    wait(f"Kubernetes notices the loss of {node}", PATIENCE, lambda: not is_ready(nodes_api.call("GET", f"/api/v1/nodes/{node}")))
    client.wait_until_steady()
    ok(f"the last request failed {client.failed_at - since:.0f} s after the power cut")
    scenario = Scenario([system.blueprint], "zone-loss", "postgres.main")
    scenario.outage("the application's writes", client.longest_gap(since), Client.TIMEOUT + Client.PAUSE, stall.end())
    meanwhile()

    nodes_api.boot(node)
    system.wait_until_ready()
    client.wait_until_steady()
    client.stop()


def expect_no_loss(client: Client, stored: str) -> None:
    """`stored` has the keys in the database, one on each line."""
    missing = client.confirmed.keys() - set(stored.split())
    expect(not missing, f"the database has all {len(client.confirmed)} confirmed objects", missing)


def expect_no_difference(system: System) -> None:
    """A Redis keeps the primary that a failover chose, until its roll.sh hands the role back."""
    for script in sorted(system.region.glob("redis/*/roll.sh")):
        system.run(script)
    report = system.hagen("diff", "--live")
    expect("no difference" in report, "`diff --live` finds no difference", report)
