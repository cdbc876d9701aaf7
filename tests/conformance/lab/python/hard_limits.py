"""Drives PostgreSQL, PgBouncer and Redis to their hard limits, and evaluates the rendered rules on their exporters' answers.

    hard_limits.py OUT      OUT is the output of blueprints/own/alerts-live.yaml

The exporters get the flags of their rendered units, apart from addresses and logins.
"""
import contextlib
import os
import pathlib
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import urllib.request

import yaml

from postgres import Failure, ok, say, wait
from rendered_rules import Rules
from runbooks import Page, bash

BIN = "/usr/lib/postgresql/15/bin"
ACCOUNT = {"user": "postgres", "group": "postgres", "cwd": "/", "stdin": subprocess.DEVNULL}
# The first id of a segment of pg_xact, two million before the wraparound. PostgreSQL stops three million before it.
LATE_SEGMENT, IDS_PER_SEGMENT = 0x7FE, 1 << 20
OWN_FLAGS = ("--web.", "--tls-", "--redis.", "--pgBouncer.")


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as held:
        return held.getsockname()[1]


def run(*words) -> str:
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=60, check=False, **ACCOUNT)
    if done.returncode:
        raise Failure(f"{words}: {done.stdout}{done.stderr}")
    return done.stdout.strip()


def refused(message: str, *words) -> None:
    try:
        said = run(*words)
    except Failure as error:
        said = str(error)
    if message not in said:
        raise Failure(f"expected `{message}`: {said}")
    ok(f"the server answers: {message}")


class Lab:
    """The programs of one trial, and the rules that judge them."""

    def __init__(self, out: pathlib.Path, stack: contextlib.ExitStack) -> None:
        self.out, self.stack = out, stack
        self.rules = Rules(out / "home/alerts")
        self.work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        shutil.chown(self.work, "postgres", "postgres")

    def start(self, *words, environment=None, account=ACCOUNT) -> subprocess.Popen:
        process = subprocess.Popen([str(word) for word in words], env={**os.environ, **(environment or {})},
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, **account)
        self.stack.callback(process.wait)
        self.stack.callback(process.kill)
        return process

    def exporter(self, unit: str, *flags: str, environment=None) -> str:
        """Starts the exporter of the first unit that matches, and returns the URL of its metrics."""
        command = re.search(r"(?m)^ExecStart=(.+)$", next(self.out.glob(unit)).read_text())[1].split()
        kept = [word for word in command if not word.startswith(OWN_FLAGS)]
        address = f"127.0.0.1:{free_port()}"
        # The account of the servers cannot read the cache.
        self.start(*kept, f"--web.listen-address={address}", *flags, environment=environment, account={})
        url = f"http://{address}/metrics"
        wait(f"{kept[0]} answers", 30, lambda: scrape(url), startup=True)
        return url

    def expect(self, url: str, target: str, alerts: dict[str, bool]) -> None:
        """If the exporter's present answer lasts, exactly the alerts that are marked fire. `target` has the scrape's labels."""
        rules = [rule for name in alerts for rule in self.rules.named(name)]
        read = {selector.split("{")[0] for rule in rules for selector in rule.selectors}
        series = []
        for name, labels, value in re.findall(r"(?m)^(\w+)(?:\{(.*)\})? (\S+)$", scrape(url)):
            if name in read:
                every = ",".join(filter(None, ['region="home",instance="first"', target, labels]))
                series.append({"series": f"{name}{{{every}}}", "values": f"{float(value):f}+0x20"})
        questions = [
            {"expr": f'count(ALERTS{{alertname="{name}",alertstate="firing"}}) > bool 0 or vector(0)', "eval_time": "16m",
             "exp_samples": [{"labels": "{}", "value": int(fires)}]}
            for name, fires in alerts.items()
        ]
        files = sorted({str(self.out / f"home/alerts/{rule.topic}.rules.yaml") for rule in rules})
        test = self.work / "test.yaml"
        test.write_text(yaml.safe_dump({"rule_files": files, "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": questions}]}))
        bash(f"promtool test rules {test}")
        ok(", ".join(f"{name} {'fires' if fires else 'is silent'}" for name, fires in alerts.items()))


def scrape(url: str) -> str:
    with urllib.request.urlopen(url, timeout=20) as answer:
        return answer.read().decode()


def start_postgres(lab: Lab) -> None:
    options = f"-k {lab.work} -c listen_addresses= -c fsync=off -c wal_level=logical -c autovacuum_naptime=1 -c shared_buffers=16MB"
    run(f"{BIN}/pg_ctl", "-D", lab.work / "data", "-l", lab.work / "log", "-o", options, "start")


def transaction_ids(lab: Lab) -> None:
    data = lab.work / "data"
    psql = (f"{BIN}/psql", "-XAt", "-h", lab.work, "-c")
    run(f"{BIN}/initdb", "--no-sync", "--auth=trust", data)
    start_postgres(lab)
    lab.stack.callback(run, f"{BIN}/pg_ctl", "-D", data, "-m", "immediate", "stop")
    run(*psql, "CREATE ROLE monitor LOGIN IN ROLE pg_monitor")
    url = lab.exporter("home/patroni/main/pg-1/hagen-main-exporter.service",
                       environment={"DATA_SOURCE_NAME": f"host={lab.work} user=monitor dbname=postgres sslmode=disable"})

    def expect(fires: bool) -> None:
        alerts = {"PostgresTransactionIdsHigh": fires, "PostgresTransactionIdsRunOut": fires, "PostgresTransactionIdsUnknown": False}
        lab.expect(url, 'job="postgres",cluster="main"', alerts)

    expect(fires=False)
    # A forgotten slot keeps autovacuum from repairing it.
    run(*psql, "SELECT pg_create_logical_replication_slot('forgotten', 'pgoutput')")
    run(f"{BIN}/pg_ctl", "-D", data, "stop")
    run(f"{BIN}/pg_resetwal", "-x", LATE_SEGMENT * IDS_PER_SEGMENT, data)
    run("truncate", "--size=256K", data / f"pg_xact/{LATE_SEGMENT:04X}")
    start_postgres(lab)
    refused("database is not accepting commands", *psql, "CREATE TABLE written ()")
    expect(fires=True)

    own_sql = f'sql() {{ {BIN}/psql -X -h {lab.work} -U postgres -d "${{db:-postgres}}" -c "$1" 2>/dev/null; }}'
    page = Page(lab.out / "runbooks/postgres-main/home/overload.md", bash, own_sql)
    page.run("age(datfrozenxid)", r"postgres +\| 21\d{8}")
    page.run("pg_prepared_xacts", r"slot +\| forgotten +\| postgres +\| 21\d{8}")
    page.run("age(relfrozenxid)", r"pg_\w+ +\| 21\d{8}", DATABASE="postgres")
    page.run("ILIKE", "client backend")
    page.run("pg_drop_replication_slot", NAME="forgotten")
    for database in ("postgres", "template1"):
        page.run("INDEX_CLEANUP", "^VACUUM$", DATABASE=database)
    wait("the runbook's commands bring writes back", 30, lambda: run(*psql, "CREATE TABLE written ()"))
    expect(fires=False)


def idle_client(port: int) -> socket.socket:
    client = socket.create_connection(("127.0.0.1", port), timeout=20)
    startup = struct.pack("!I", 3 << 16) + b"user\0postgres\0database\0postgres\0\0"
    client.sendall(struct.pack("!I", len(startup) + 4) + startup)
    if client.recv(1) != b"R":
        raise Failure("the pool refused a client below its limit")
    return client


def pool_clients(lab: Lab) -> None:
    """Needs the server that `transaction_ids` has started."""
    rendered = (lab.out / "home/patroni/main/router-1/pgbouncer.ini").read_text()
    limit, port = int(re.search(r"(?m)^max_client_conn = (\d+)$", rendered)[1]), free_port()
    (lab.work / "users").write_text('"postgres" ""\n"monitor" ""\n')
    config = lab.work / "pgbouncer.ini"
    settings = (f"[databases]\npostgres = host={lab.work}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n"
                f"auth_type = trust\nauth_file = {lab.work}/users\nstats_users = monitor\npool_mode = transaction\n"
                "ignore_startup_parameters = extra_float_digits\n")
    config.write_text(f"{settings}max_client_conn = {limit}\n")
    pool = lab.start("pgbouncer", config)
    query = (f"{BIN}/psql", "-XAt", "-h", "127.0.0.1", "-p", port, "-c", "SELECT 1")
    wait("the pool answers", 30, lambda: run(*query), startup=True)
    url = lab.exporter("home/patroni/main/router-1/*pgbouncer-exporter.service",
                       f"--pgBouncer.connectionString=postgres://monitor@127.0.0.1:{port}/pgbouncer?sslmode=disable")

    def expect(fires: bool) -> None:
        lab.expect(url, 'job="pgbouncer",cluster="main"', {"PgbouncerClientsHigh": fires, "PgbouncerClientsRunOut": fires})

    expect(fires=False)
    # The exporter may keep a connection, which counts too.
    with contextlib.suppress(Failure):
        for _ in range(limit):
            lab.stack.enter_context(idle_client(port))
    refused("no more connections allowed", *query)
    expect(fires=True)
    config.write_text(f"{settings}max_client_conn = {2 * limit}\n")
    pool.send_signal(signal.SIGHUP)
    wait("a higher limit and a reload let clients in", 30, lambda: run(*query))
    expect(fires=False)


def full_queue(lab: Lab) -> None:
    port = free_port()
    cli = ("redis-cli", "-p", port)
    lab.start("redis-server", "--bind", "127.0.0.1", "--port", port, "--save", "", "--maxmemory", "8mb", "--maxmemory-policy", "noeviction")
    wait("Redis answers", 30, lambda: run(*cli, "ping"), startup=True)
    url = lab.exporter("home/redis/sessions/*/*exporter*.service", f"--redis.addr=redis://127.0.0.1:{port}")

    def expect(fires: bool) -> None:
        lab.expect(url, 'job="redis",cluster="sessions"', {"RedisMemoryHigh": fires, "RedisMemoryRunsOut": fires})

    expect(fires=False)
    refused("OOM command not allowed", *cli, "-r", 1000, "rpush", "jobs", "x" * 10_000)
    expect(fires=True)
    page = Page(lab.out / "runbooks/redis-sessions/home/overload.md", bash, f'ask() {{ shift; redis-cli -p {port} "$@"; }}')
    page.run("--bigkeys", r"Biggest +list found .*jobs")
    run(*cli, "lpop", "jobs", 500)
    expect(fires=False)


def main() -> int:
    try:
        with contextlib.ExitStack() as stack:
            lab = Lab(pathlib.Path(sys.argv[1]), stack)
            for trial in (transaction_ids, pool_clients, full_queue):
                say(f"  {trial.__name__.replace('_', ' ')}")
                trial(lab)
    except Failure as failure:
        say(f"    FAILED  {failure}")
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
