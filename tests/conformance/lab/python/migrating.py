"""What the trials of a migration share: a source with data, the writes of its client, and the commands of a migration."""
import contextlib
import dataclasses
import itertools
import time

import takeover
from migration_lab import SOURCES
from nodes import is_ready
from on_call import OnCall, expect
from postgres import wait
from regions import PATIENCE, SERVICE

# The start of an overlay for the lab's own blueprint. It ends inside postgres.main.
OVERLAY = """regions: {west: null}
strategy: null
services:
  shop:
    command: [/opt/lab/shop]
    probes: {readiness: {http: null, command: [/opt/lab/shop, --command=SELECT 1]}}
    env:
      DB_HOST: {from: postgres.main, text: "{host}"}
      DB_PORT: {from: postgres.main, text: "{port}"}
      DB_NAME: {from: postgres.main, text: "{database}"}
      DB_USER: {from: postgres.main, text: "{user}"}
      DB_PASSWORD: {from: postgres.main, text: "{password}"}
postgres:
  main:
    crossRegion: null
"""


@dataclasses.dataclass
class Source:
    """`name` is that of the StatefulSet, its Service and its Secret."""

    manifest: str
    name: str
    database: str
    user: str


BITNAMI = Source("bitnami.yaml", "orders-postgresql", "orders", "clerk")
PLAIN = Source("plain.yaml", "db", "postgres", "postgres")


# --- the source

def source_sql(me, text, user="postgres", database=None):
    psql = ["/usr/lib/postgresql/15/bin/psql", "-XAtq", "--set=ON_ERROR_STOP=1", "--host=/tmp", database or me.source.database, user]
    return me.east.kubelet.execute(f"{me.source.name}-0", *psql, given=text).strip()


def start_source(me, source):
    me.source = source
    me.lab.source_secret = source.name
    takeover.prepare_region(me, me.east)
    me.east.create_secret(source.name, {key: me.lab.password(source.name, key) for key in ("password", "postgres-password")})
    me.east.kubectl("apply", f"--filename={SOURCES / source.manifest}")
    wait("the source runs", PATIENCE, lambda: is_ready(me.east.nodes.pods[f"{source.name}-0"]), startup=True)
    source_sql(me, "CREATE ROLE analyst LOGIN")
    source_sql(me, (SOURCES / "data.sql").read_text(encoding="utf-8"), source.user)


def is_read_only(me, database=None):
    return source_sql(me, "SHOW transaction_read_only", me.source.user, database) == "on"


def is_closed(me: OnCall, database: str | None = None) -> bool:
    return source_sql(me, f"SELECT datallowconn FROM pg_database WHERE datname = '{database or me.source.database}'", database="template1") == "f"


# --- the client

def client_pods(me):
    return {name: pod for name, pod in me.east.nodes.pods.items() if name.startswith(f"{SERVICE}-")}


def client_sql(me, text, *flags):
    """Asks the database that a pod of the service uses, with that pod's login."""
    return me.east.kubectl("exec", f"deployment/{SERVICE}", "--", "/opt/lab/shop", f"--command={text}", *flags).strip()


def logged_writes(me, outcome):
    """The time and the rest of each line that writer.py has logged with this outcome."""
    lines = [line.split(" ", 2) for line in me.east.kubelet.writes.read_text(encoding="utf-8").splitlines()]
    return [(float(at), rest) for word, at, rest in lines if word == outcome]


def expect_every_write(me, sql, what):
    """Waits for new writes, so the database behind `sql` must also be the one that the service uses now."""
    count = len(logged_writes(me, "ack"))
    wait("the service writes", PATIENCE, lambda: len(logged_writes(me, "ack")) > count + 20)
    rows = {number for _, number in logged_writes(me, "ack")}
    missing = rows - set(sql("SELECT n FROM written").split())
    expect(not missing, f"{what} ({len(rows)} rows)", missing)


def expect_writes_to_source(me, what):
    expect_every_write(me, lambda text: source_sql(me, text), what)


def expect_undisturbed(me, pods, since, what):
    errors = [why for at, why in logged_writes(me, "error") if at > since]
    expect(not errors and client_pods(me).keys() == pods.keys() and not is_read_only(me), what, (errors, list(client_pods(me))))


def longest_outage(me, since):
    times = sorted(at for at, _ in logged_writes(me, "ack") if at > since)
    return max(later - earlier for earlier, later in itertools.pairwise([since, *times, time.time()]))


def wait_for_rollout(me):
    me.east.kubectl("rollout", "status", f"deployment/{SERVICE}", "--timeout=240s")
    wait("the service's former pods are gone", PATIENCE, lambda: all("deletionTimestamp" not in pod["metadata"] for pod in client_pods(me).values()))


# --- the new cluster

def deploy(me):
    me.east.provide(me.home / "out")
    me.deploy(me.east)
    wait("the new cluster is healthy", PATIENCE, me.east.whole, startup=True)
    wait_for_rollout(me)


def staging_databases(me):
    return me.east.sql("SELECT oid FROM pg_database WHERE datname LIKE 'hagen%'").split()


@contextlib.contextmanager
def held_copy(me):
    """See the table `gate` in lab/sources/data.sql."""
    me.east.sql("CREATE ROLE hold")
    yield
    wait("the copy is released", PATIENCE, lambda: me.east.sql("DROP ROLE IF EXISTS hold; SELECT true"))


def is_copying(me):
    return me.east.sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND query LIKE 'COPY%'") != "0"


# --- the commands

def plan(me, directory):
    me.plan("--migrate postgres.main", directory)


def rehearse_and_approve(me):
    me.run(says="WAITS   decide.migrate")
    me.approve("decide.migrate", confirm="main")


def finish(me):
    """From the approval until the blueprint with the plan's overlay is applied, without a GitOps tool."""
    me.run(says="WAITS   git.merge")
    me.files.append(f"{me.directory}/overlays/settled.yaml")
    takeover.render(me)
    me.approve("git.merge")
    me.run(status=0)
    me.east.apply(me.home / "out")
    wait_for_rollout(me)


def roll_back(me: OnCall, directory: str, flags: str = "", says: str = "") -> None:
    """The approval must contain `says`."""
    me.plan(f"--migrate postgres.main --rollback {flags}", directory)
    me.run(says=says)
    me.approve("decide.rollback", confirm="main")
    finish(me)


def no_password_is_shown(me):
    """`OnCall.type` has already searched the output of each command."""
    kubelet = me.east.kubelet
    sampled = me.lab.command_lines.seen.copy()
    expect(all(any(program in line for line in sampled) for program in ("pg_dump", "pg_restore", "kubectl")), "the lab has seen the copy's command lines")

    files = [file for file in (*me.home.rglob("*"), *kubelet.scratch.glob("*.log")) if file.is_file()]
    texts = {str(file): file.read_text(errors="replace") for file in files}
    texts["the record and other objects"] = me.east.kubectl("get", "configmaps,pods,jobs,events", "--output=json")
    texts["command lines"] = "\n".join(sampled | kubelet.commands)
    for pod in me.east.members():
        for file in kubelet.mounted[pod]["scratch-data"].rglob("*"):
            if file.is_file() and file.name != "manager":
                texts[str(file)] = file.read_text(errors="replace")
    found = [(place, name) for place, text in texts.items() for name, password in me.lab.passwords.items() if password in text]
    expect(not found, f"no password is in the plans, journals, logs, record, temporary files or {len(sampled)} command lines", found)
