"""The datastores of the trial `pairs`. Each is the only datastore of the sample, and has its default settings."""
import dataclasses
import json
import re
import secrets
import time

import yaml

import nodes_operator
from nodes_api import call
from nodes_system import PATIENCE, expect, is_ready
from postgres import Failure, wait

STREAMING = "SELECT application_name FROM pg_stat_replication WHERE state = 'streaming' ORDER BY sync_state = 'async', 1"
MONITORING = '{apiVersion: hagen.dev/v1, kind: Overlay, monitoring: {runbooks: "https://runbooks.example.com"}}'
SLOTS_FAILED_SECONDS = 60


def expect_page(system, alert, command):
    """No Prometheus runs on the nodes. With `monitoring`, the alert must be critical, and lead to a runbook with this command."""
    (system.directory / "monitoring.yaml").write_text(MONITORING)
    system.hagen("render", "monitoring.yaml", "-o", "monitored", "--quiet")
    output = system.directory / "monitored"
    groups = (group for file in output.glob("home/alerts/*.rules.yaml") for group in yaml.safe_load(file.read_text())["groups"])
    (severity,) = (rule["labels"]["severity"] for group in groups for rule in group["rules"] if rule.get("alert") == alert)
    page = output / f"runbooks/{alert}/README.md"
    linked = (page.parent / link for link in re.findall(r"\]\(([^)#:]+\.md)", page.read_text()))
    expect(severity == "critical" and any(command in file.read_text() for file in linked), f"{alert} pages, and its runbook says `{command}`")


@dataclasses.dataclass
class Member:
    pod: str
    uid: str
    node: str
    claim: str


class Datastore:
    """A subclass also has these members:

    item        its name in the blueprint
    settings    its edit of the sample
    crash       the scenario of `hagen assess` for a killed pod of the primary
    needs       the services without which no other instance can take over
    roles()     the pods of a primary and of the standby that would succeed it. It fails unless every instance is in sync.
    """

    def __init__(self, system):
        self.system = system

    def deploy(self):
        self.system.edit(self.settings)
        self.system.apply()

    def member(self, name):
        pod = call("GET", f"/api/v1/namespaces/{self.system.namespace}/pods/{name}")
        (claim,) = (volume["persistentVolumeClaim"]["claimName"] for volume in pod["spec"]["volumes"] if "persistentVolumeClaim" in volume)
        return Member(name, pod["metadata"]["uid"], pod["spec"]["nodeName"], claim)

    def check_whole(self):
        return self.system.check_ready() and self.roles()

    def edit(self, fields):
        engine, name = self.item.split(".")
        self.system.edit(f"{engine}: {{{name}: {fields}}}")
        self.system.apply()

    def outdate_pods(self):
        """Applies an edit that restarts every instance."""
        self.edit(f"{{resources: {{cpu: {'22m' if '21m' in self.system.blueprint.read_text() else '21m'}}}}}")

    def start_backup(self):
        name = f"backup-{secrets.token_hex(2)}"
        self.system.kubectl("create", "job", f"--from=cronjob/{self.backup_job}", name)
        return name

    def backup_phase(self, name):
        """One of `pending`, `running`, `failed` and `completed`."""
        status = call("GET", f"/apis/batch/v1/namespaces/{self.system.namespace}/jobs/{name}")["status"]
        conditions = {condition["type"] for condition in status.get("conditions", []) if condition["status"] == "True"}
        if conditions & {"Complete", "Failed"}:
            return "completed" if "Complete" in conditions else "failed"
        return "running" if status.get("ready") else "pending"

    def await_backup(self, name):
        return wait(f"{name} ends", PATIENCE, lambda: {self.backup_phase(name)} & {"failed", "completed"}).pop()

    def answer_page(self):
        """Follows the runbook if an alert would page by now. The trial calls this while it waits for writes after the faults."""

    def restore_roles(self):
        """With only one primary, it does not matter which instance has that role."""


class Patroni(Datastore):
    item = "postgres.main"
    settings = "{redis: null, services: {api: {needs: {redis.sessions: null}}}}"
    crash = "patroni-process"
    needs = ("api", "dns")
    backup_job = "postgres-main-full"
    script = "out/home/patroni/main/roll.sh"

    def deploy(self):
        """A member that has lost its volume starts from the last backup."""
        super().deploy()
        self.system.wait_until_ready(startup=True)
        expect(self.await_backup(self.start_backup()) == "completed", "the first backup succeeds")

    def roles(self):
        leader = self.system.leader()["metadata"]["name"]
        standbys = self.system.sql(STREAMING, leader).split()
        members = json.loads(self.system.kubectl("exec", leader, "--container=patroni", "--", "patronictl", "list", "--format=json"))
        if len(standbys) != 2 or all(member["Role"] != "Sync Standby" for member in members):
            raise Failure(f"the members are {members}")
        return leader, standbys[0]


class Operator(Datastore):
    item = "postgres.main"
    settings = """{redis: null, services: {api: {needs: {redis.sessions: null}}},
        postgres: {main: {manager: cloudnative-pg, image: "ghcr.io/cloudnative-pg/postgresql:17.6", consensus: null, pool: {image: null}}}}"""
    crash = "postgres-process"
    needs = ("api", "dns")
    # The operator restarts the instances by itself.
    script = None

    def deploy(self):
        nodes_operator.install()
        self.system.edit(self.settings)
        self.system.hagen("render", "-o", "out", "--quiet")
        nodes_operator.provide_images(self.system)
        self.system.apply()
        nodes_operator.wait_until_protected(self.system)

    def roles(self):
        cluster = nodes_operator.cluster(self.system)
        status, requests = cluster["status"], cluster["spec"]["resources"]["requests"]
        pods = [pod for pod in self.system.objects("pods") if pod["metadata"]["labels"].get("cnpg.io/podRole") == "instance"]
        current = [pod for pod in pods if is_ready(pod) and pod["spec"]["containers"][0]["resources"]["requests"] == requests]
        if status["phase"] != "Cluster in healthy state" or len(current) != 3:
            raise Failure(f"{len(current)} instances are ready and current: {status['phase']}; {status.get('phaseReason')}")
        standbys = nodes_operator.sql(self.system, STREAMING).split()
        if len(standbys) != 2:
            raise Failure(f"these standbys stream: {standbys}")
        return status["currentPrimary"], standbys[0]

    def start_backup(self):
        (schedule,) = self.system.objects("scheduledbackups", nodes_operator.GROUP)
        name = f"backup-{secrets.token_hex(2)}"
        spec = {key: schedule["spec"][key] for key in ("cluster", "target", "method", "pluginConfiguration")}
        call("POST", f"/{nodes_operator.GROUP}/namespaces/{self.system.namespace}/backups",
             {"apiVersion": schedule["apiVersion"], "kind": "Backup", "metadata": {"name": name}, "spec": spec})
        return name

    def backup_phase(self, name):
        phase = call("GET", f"/{nodes_operator.GROUP}/namespaces/{self.system.namespace}/backups/{name}").get("status", {}).get("phase", "pending")
        return phase if phase in ("pending", "failed", "completed") else "running"


class Redis(Datastore):
    item = "redis.sessions"
    crash = "redis-primary"
    needs = ("dns",)
    backup_job = "redis-sessions-backup"
    script = "out/home/redis/sessions/roll.sh"

    def deploy(self):
        self.system.edit("{postgres: null, services: {api: {needs: {postgres.main: null}}}}")
        super().deploy()

    def pods(self):
        return [pod["metadata"] for pod in self.system.objects("pods") if "hagen.dev/node" in pod["metadata"]["labels"]]

    def roles(self):
        """The roles are those of the first shard. Sentinel has no other."""
        pods = self.pods()
        probe = "sh /scripts/probe.sh synced && sh /scripts/probe.sh role"
        roles = {pod["name"]: self.system.kubectl("exec", pod["name"], "--container=redis", "--", "sh", "-c", probe).strip() for pod in pods}
        shard = [pod["name"] for pod in pods if pod["labels"].get("hagen.dev/shard", "0") == "0"]
        primaries = [name for name in shard if roles[name] == "master"]
        if len(primaries) != 1:
            raise Failure(f"the roles are {roles}")
        return primaries[0], next(name for name in shard if name not in primaries)


class RedisCluster(Redis):
    # The layout has room for a fourth shard, and keeps the other three in place.
    settings = "redis: {sessions: {layout: {home: [[0@zone-a, 3@zone-b], [1@zone-b, 4@zone-c], [2@zone-c, 5@zone-a], [6@zone-a, 7@zone-c]]}}}"
    # When the trial first saw a stranded replica.
    failed_since = None

    def ask(self, pod, *command):
        script = 'REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) timeout 5 redis-cli --user operator "$@"'
        return self.system.kubectl("exec", pod, "--container=redis", "--", "sh", "-c", script, "-", *command)

    def slot_shares(self):
        """The number of slots of each primary that has some."""
        nodes = [line.split() for line in self.ask(self.pods()[0]["name"], "cluster", "nodes").splitlines()]
        owned = ([[int(slot) for slot in span.split("-")] for span in node[8:] if not span.startswith("[")] for node in nodes)
        return [sum(span[-1] - span[0] + 1 for span in spans) for spans in owned if spans]

    def stranded_replica(self):
        """A replica that does not take over, although its primary has failed."""
        for pod in self.pods():
            nodes = [line.split() for line in self.ask(pod["name"], "cluster", "nodes").splitlines()]
            failed = {node[0] for node in nodes if "fail" in node[2].split(",") and len(node) > 8}
            if any("myself" in node[2] and node[3] in failed for node in nodes):
                return pod["name"]
        return None

    def answer_page(self):
        """A replica that has restarted cannot know how much it lacks, so a person must decide to promote it."""
        replica = self.stranded_replica()
        self.failed_since = replica and (self.failed_since or time.monotonic())
        if replica and time.monotonic() > self.failed_since + SLOTS_FAILED_SECONDS:
            expect("cluster_slots_fail:0" not in self.ask(replica, "cluster", "info"), "the condition of RedisSlotsFailed has held for a minute")
            expect_page(self.system, "RedisSlotsFailed", "cluster failover force")
            self.ask(replica, "cluster", "failover", "force")
            self.failed_since = None

    def restore_roles(self):
        """The primaries do not return to their zones by themselves, and the estimates assume that they are there."""
        self.system.kubectl("exec", self.pods()[0]["name"], "--container=redis", "--", "sh", "/scripts/failback.sh")


class ValkeyCluster(RedisCluster):
    def deploy(self):
        self.system.edit('redis: {sessions: {image: "registry.example.com/valkey:8.1"}}')
        super().deploy()


class Sentinel(Redis):
    settings = "redis: {sessions: {topology: sentinel, shards: null}}"


DATASTORES = {"patroni": Patroni, "operator": Operator, "redis": RedisCluster, "valkey": ValkeyCluster, "sentinel": Sentinel}
