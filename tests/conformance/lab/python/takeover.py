"""What the trials of a takeover share: a Cluster from lab/existing, and the commands by which its owner hands it to hagen."""
import base64
import json
import re
import shutil

import operated
import operator_regions
import restoring
from on_call import HEAD, expect
from operator_pods import PLUGIN, OperatorNodes
from patroni_pods import Writer
from pods import LAB
from postgres import say, wait
from regions import PATIENCE, SYSTEM

EXISTING = LAB / "existing"
# That directory also has a chart, and the files of other trials.
MANIFESTS = ("archive.yaml", "cluster.yaml", "pooler.yaml", "shop.yaml")
CLUSTER = "orders-db"
POOLER = "orders-bouncer"
SERVER = "orders-v2"
LIVE = f"--live --context lab-east --namespace {SYSTEM}"
APPLY = "kubectl --context lab-east apply --server-side --field-manager=hagen --force-conflicts -k out/east/kubernetes"


class Nodes(OperatorNodes):
    # Under operator 1.30, a primary waits 180 s for its clients to leave. Killing it earlier would hide that outage.
    grace_seconds = 240


class Region(operator_regions.Region):
    follower = Nodes
    postgres = CLUSTER
    database = "order-book"

    def secret(self, name, key):
        """The operator generates the password, so only the API server knows it."""
        return base64.b64decode(self.api.get(f"/api/v1/namespaces/{SYSTEM}/secrets/{name}")["data"][key]).decode()

    def create_secret(self, name, data, kind="Opaque"):
        self.api.call("POST", f"/api/v1/namespaces/{SYSTEM}/secrets", {"metadata": {"name": name}, "type": kind, "stringData": data})

    def objects(self, *words):
        return json.loads(self.kubectl("get", *words, "--output=json"))["items"]

    def uids(self, *words):
        return {f"{one['kind']}/{one['metadata']['name']}": one["metadata"]["uid"] for one in self.objects(*words)}

    def address_of(self, service):
        return self.kubectl("get", f"service/{service}", "--output=jsonpath={.spec.clusterIP}")


class Lab(operator_regions.Lab):
    region = Region


def prepare_region(me, region):
    operated.start(me, region)
    region.kubectl("label", "nodes", "--all", "--overwrite", f"topology.kubernetes.io/region={region.name}")
    region.kubectl("create", "namespace", SYSTEM)
    region.create_secret("bucket-keys", {key: me.lab.password("bucket-keys", key) for key in ("ACCESS_KEY_ID", "ACCESS_SECRET_KEY")})


def start_without_hagen(me):
    """The lab's own blueprint only tells the control plane which custom resources to define."""
    shutil.rmtree(me.home)
    (me.home / "manifests").mkdir(parents=True)
    for name in MANIFESTS:
        shutil.copy(EXISTING / name, me.home / "manifests")
    prepare_region(me, me.east)


def apply_manifests(me):
    me.type("kubectl --context lab-east apply --filename=manifests")


def wait_for_production(me):
    wait("the Cluster is healthy", PATIENCE, me.east.whole, startup=True)
    # From now on, a command that prints the generated password fails the trial.
    me.lab.passwords[f"{CLUSTER}-app", "password"] = me.east.login()["password"]
    restoring.write(me)
    wait("the first backup completes", PATIENCE, lambda: "completed" in me.east.backups().values())
    restoring.archive(me)


def start_client(me, name, service, **login):
    """Starts a client that no manifest shows. It opens a connection for each row."""
    client = Writer(name, me.east.login() | {"host": me.east.address_of(service)} | login, keep=False)
    me.lab.stack.callback(client.done.set)
    client.start()
    wait(f"the client {name} writes through {service}", PATIENCE, lambda: client.rows)
    return client


def render(me):
    me.type(f"hagen render {' '.join(me.files)} -o out --quiet")


def add_overlay(me, name, text):
    (me.home / name).write_text(HEAD + text, encoding="utf-8")
    me.files.append(name)


def import_live(me, flags=""):
    say(me.type(f"hagen import --managed {LIVE} {flags} -o blueprint.yaml && cat blueprint.yaml"))
    me.files = ["blueprint.yaml"]
    add_overlay(me, "own.yaml", "regions: {east: {kubeContext: lab-east}}\nmonitoring: {runbooks: https://runbooks.example.com}\n")
    render(me)


def diff(me, source="--live kubernetes"):
    line = f"hagen diff {' '.join(me.files)} {source} --region east --exit-zero"
    say(me.type(line))
    return json.loads(me.type(f"{line} --format json 2>/dev/null"))


def take_over(me):
    found = diff(me)
    expect(found["rated"] and found["risk"] == "rolling-restart", "diff rates every change, and none above the rollout of the service", found["risk"])
    me.type(APPLY)


def back_up(region, name):
    spec = {"cluster": {"name": region.postgres}, "method": "plugin", "pluginConfiguration": {"name": PLUGIN}}
    backup = {"apiVersion": "postgresql.cnpg.io/v1", "kind": "Backup", "metadata": {"name": name}, "spec": spec}
    region.kubectl("create", "--filename=-", given=json.dumps(backup))
    wait(f"the backup {name} completes", PATIENCE, lambda: region.backups()[name] == "completed")


def archived_files():
    return set(re.findall(r"<Key>(.*?)</Key>", restoring.s3("GET", "").decode()))


def archive_directories():
    return {re.split("/wals/|/base/", key)[0] for key in archived_files()}


def missing_segments(server, last):
    """The numbers of the WAL files up to `last` that this directory lacks in gzip, on any timeline. A trial writes fewer than 256."""
    names = [re.fullmatch(rf"databases/{server}/wals/\w+/\w{{16}}(\w{{8}})\.gz", key) for key in archived_files()]
    return set(range(1, int(last[16:], 16) + 1)) - {int(name[1], 16) for name in names if name}


def mark_moment(me):
    """Notes the time, and the rows of the service's client at that time. The lock holds back its next row meanwhile."""
    rows = f"SELECT clock_timestamp(), string_agg(n::text, ' ') FROM written WHERE client = '{me.writer.title}'"
    me.moment, _, numbers = me.east.sql(f"BEGIN; LOCK written; {rows}; SELECT pg_sleep(0.1); COMMIT").partition("|")
    me.earlier = set(map(int, numbers.split()))
    restoring.write_more(me)


def plan_restore(me, moment, directory):
    me.plan(f"--restore postgres.{me.east.postgres} --at '{moment}'", directory)


def restore_copy(me):
    """Restores the marked moment beside production, and returns the client's rows in the copy."""
    plan_restore(me, me.moment, "dr")
    me.run(says="WAITS   decide.replace")
    return restoring.numbers(lambda query: me.type(f'bash dr/steps/restore.sh psql -At -c "{query}"'), me.writer)
