"""The trials of the consumer `redis-clients`. The pods are those of redis_pods.py, and the clients are in lab/redis-clients.

    redis_ordinary_clients.py TRIAL DIRECTORY
"""
import contextlib
import itertools
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time

import yaml

from derived import Scenario, Stall
from postgres import ok
from redis_pods import Pods, check, ended, inside, run, step, wait
from redis_router_pods import SERVICE, RoutedPods, lead_service_to

LAB = pathlib.Path(__file__).resolve().parents[1]
INSTALLED = pathlib.Path(os.environ["REDIS_CLIENTS_DIR"])
OVERLAYS = {"standalone": "{topology: standalone}", "sentinel": "{}", "sentinel-tls": "{tls: {secret: redis-tls}}"}
WRITERS = ("ioredis", "redis-py", "bullmq", "celery")
WORKERS = ("bullmq-worker", "celery-worker")
DATABASES = {"ioredis": 0, "redis-py": 1}
# A client pauses for 0.1 s before and after an outage.
RESOLUTION = 0.2


class Clients:
    """The running clients, and the events that they have printed."""

    def __init__(self, pods, directory):
        self.pods = pods
        self.blueprint = [directory / "blueprint.yaml", directory / "overlay.yaml"]
        self.events = []
        self.processes = []

        manifest = yaml.safe_load_all((directory / "out/home/kubernetes/worker.yaml").read_text())
        variables = next(thing["data"] for thing in manifest if thing["kind"] == "ConfigMap")
        self.environment = {"HOST": variables["JOBS_HOST"], "PORT": variables["JOBS_PORT"], "PASSWORD": (pods.secrets / "app-password").read_text(),
                            "NODE_PATH": INSTALLED / "node_modules"}
        if "JOBS_TLS" in variables:
            self.environment |= dict.fromkeys(("CA_FILE", "NODE_EXTRA_CA_CERTS"), pods.certificates()[0])
        # Only the mount namespace of this trial sees the file.
        (directory / "hosts").write_text(f"127.0.0.1 localhost {socket.gethostname()}\n{SERVICE} {variables['JOBS_HOST']}\n")
        run("mount", "--bind", directory / "hosts", "/etc/hosts")

    def start(self):
        self.spawn(INSTALLED / "node/bin/node", LAB / "redis-clients/clients.js")
        self.spawn_python("write")
        self.spawn_python("work")
        self.await_progress()

    def spawn_python(self, *arguments):
        self.spawn(INSTALLED / "python/bin/python", LAB / "redis-clients/clients.py", *arguments)

    def spawn(self, *command):
        with (self.pods.scratch / "clients.log").open("ab") as log:
            process = subprocess.Popen(command, env=self.environment, stdout=subprocess.PIPE, stderr=log, text=True, start_new_session=True)
        self.processes.append(process)
        threading.Thread(target=self.read, args=(process,), daemon=True).start()

    def read(self, process):
        for line in process.stdout:
            if line.startswith("{"):
                self.events.append({"at": time.monotonic(), **json.loads(line)})

    def stop(self):
        for process in self.processes:
            ended(process)

    def find(self, client, since=0, event="done"):
        return [found for found in self.events if found["client"] == client and found["event"] == event and found["at"] > since]

    def await_progress(self):
        since = time.monotonic()
        for client in WRITERS + WORKERS:
            wait(f"{client} does not work", lambda client=client: len(self.find(client, since)) >= 20)

    def longest_gap(self, client, since):
        times = [since, *(found["at"] for found in self.find(client, since))]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def lost(self, client, since, primary):
        """The acknowledged writes that the primary lacks, or the acknowledged jobs that no worker has received."""
        acknowledged = {found["value"] for found in self.find(client, since)}
        if client in DATABASES:
            return acknowledged - set(self.pods.cli(primary, "-n", DATABASES[client], "smembers", client).split())

        def received():
            return {found["value"] for found in self.find(f"{client}-worker")}

        # A queue keeps its order, so a later job shows that the worker has caught up.
        last = max(map(int, acknowledged))
        wait(f"the worker of {client} does not catch up", lambda: max(map(int, received())) > last)
        return acknowledged - received()

    def report(self, since, primary):
        """Prints the pause and the loss of each client, and returns the number of lost writes by client."""
        lost = {client: len(self.lost(client, since, primary)) for client in WRITERS}
        for client in WRITERS + WORKERS:
            loss = f", {lost[client]} of {len(self.find(client, since))} lost" if client in lost else ""
            ok(f"{client}: longest pause {self.longest_gap(client, since):.1f} s, {len(self.find(client, since, 'error'))} errors{loss}")
        return lost


def check_logins(pods, clients, node):
    step("the password alone gives the rights of app, and no password gives none")
    password = clients.environment["PASSWORD"]
    tls = ["--tls", "--cacert", clients.environment["CA_FILE"]] if "CA_FILE" in clients.environment else []
    cases = [("GET key", "NOAUTH"), ('AUTH ""\nGET key', "NOAUTH"), (f"AUTH {password}\nECHO accepted", "accepted"),
             *((f"AUTH {password}\n{command}", "NOPERM") for command in ("KEYS *", "FLUSHALL", "CONFIG GET dir"))]
    for commands, expected in cases:
        answer = subprocess.run(["redis-cli", "-h", SERVICE, *tls], input=f"{commands}\n", capture_output=True, text=True, check=False).stdout
        check(expected in answer, f"{commands.splitlines()[-1]} is answered with {answer}")
    check(pods.cli(node, "acl", "getuser", "default") == pods.cli(node, "acl", "getuser", "app"), "the two users differ")
    pods.cli(node, "acl", "log", "reset")


def start_clients(pods, clients, node):
    check_logins(pods, clients, node)
    step("all clients work, and Redis refuses none of their commands")
    clients.start()
    refused = pods.cli(node, "acl", "log")
    check(not refused, f"Redis has refused: {refused}")


def standalone(pods, clients):
    server = pods.names[0]
    pods.start(server)
    wait("the server is not ready", lambda: pods.probe(server, "ready"))
    lead_service_to([pods.addresses[f"{server}-0"]])
    start_clients(pods, clients, server)

    step("the server is killed, and replays its append-only file, which has the transactions of BullMQ's scripts")
    since = time.monotonic()
    clients.await_progress()
    jobs = len(clients.find("bullmq"))
    pods.kill_container(server)
    pods.start_container(server)
    clients.await_progress()
    lost = clients.report(since, server)
    check(not any(lost[client] for client in DATABASES), "acknowledged writes are lost")
    check(int(pods.cli(server, "get", "bull:jobs:id")) >= jobs + 20, "the transactions were not replayed")


def await_health(pods):
    wait("the nodes do not agree", lambda: pods.is_whole() and pods.in_touch())
    # A sentinel that was frozen makes no decisions for 30 s.
    wait("a sentinel is in TILT mode", lambda: all("sentinel_tilt:0" in pods.cli(name, "info", port="sentinel") for name in pods.names))
    wait("a router has no primary", lambda: set(pods.primaries_of_routers()) == {1} and pods.endpoints == pods.router_addresses())


@contextlib.contextmanager
def killed(pods, primary):
    pods.lose(primary)
    yield
    pods.start(primary)


@contextlib.contextmanager
def frozen(pods, primary):
    for process in pods.running[primary].values():
        os.killpg(process.pid, signal.SIGSTOP)
    yield
    for process in pods.running[primary].values():
        os.killpg(process.pid, signal.SIGCONT)


@contextlib.contextmanager
def cut_off(pods, primary):
    """The primary keeps taking writes. One router is cut off with it, and the others reach both sides."""
    minority = [f"{primary}-0", "router-0"]
    pods.separate(minority, [f"{name}-0" for name in pods.names if name != primary])
    yield
    check(len(pods.primaries()) == 2, "the trial has not produced two primaries")
    wait("the router in the minority has a primary", lambda: pods.primaries_of_routers() == [0, 1, 1], limit=3)
    pods.reconnect(minority)


@contextlib.contextmanager
def drained(pods, primary):
    pods.drain(primary)
    yield
    pods.start(primary)


def fail_over(pods, clients, fault):
    primary = pods.agreed()
    step(f"the primary {primary} is {fault.__name__.replace('_', ' ')}, and returns")
    splits = pods.splits()
    since = time.monotonic()
    stall = Stall()
    clients.await_progress()

    def servers():
        return [server for server, _ in itertools.groupby(found["value"] for found in clients.find("witness", since))]

    with fault(pods, primary):
        wait("no other server takes writes", lambda: len(servers()) > 1)
        check(len(clients.find("blocked", since, "error")) >= len(pods.routers), "a connection to the former primary is still open")
        clients.await_progress()
    stalled = stall.end()
    await_health(pods)
    check(len(servers()) == 2, f"the writes have changed their server more than once: {servers()}")

    lost = clients.report(since, pods.agreed())
    if fault is drained:
        check(not any(lost[client] for client in DATABASES), "the handover has lost acknowledged writes")
    scenario = Scenario(clients.blueprint, "redis-primary", "redis.jobs")
    steps = scenario.steps(without=("split-vote",) if pods.splits() == splits else ())
    bound = sum(each["worst"] for each in steps)
    for client in WRITERS:
        # Only the upper bound applies, because a primary that is cut off or drained takes writes for a part of the time.
        pause = clients.longest_gap(client, since)
        scenario.judge(pause <= bound + RESOLUTION + stalled, client, pause, steps, f"stall {stalled:.1f} s")


def keep_connections(pods, clients):
    step("a replica and its sentinel are lost, and the primary stands still for 2 s: blocked connections stay open")
    since = time.monotonic()
    with killed(pods, pods.names[-1]):
        time.sleep(10)
        pods.cli(pods.first, "client", "pause", 2000)
        # This outlasts the keepalive probes, which end the connection to a dead peer after 25 s.
        time.sleep(20)
    await_health(pods)
    check(clients.find("witness", since) and not clients.find("blocked", since, "error"), "a blocked connection was closed")


def lose_routers(pods, clients):
    step("all routers but one are killed")
    since = time.monotonic()
    for router in list(pods.routers)[1:]:
        pods.kill_router(router)
    clients.await_progress()
    lost = clients.report(since, pods.agreed())
    check(not any(lost[client] for client in DATABASES), "acknowledged writes are lost")


def sentinel(pods, clients):
    step("the routers start first, and have no primary")
    pods.start_routers()
    wait("a router has a primary", lambda: set(pods.primaries_of_routers()) == {0}, limit=20)
    check(not pods.endpoints, "a router is ready")
    for name in pods.names:
        pods.start(name)
    await_health(pods)
    start_clients(pods, clients, pods.first)
    clients.spawn_python("watch", *pods.router_addresses())

    keep_connections(pods, clients)
    for fault in (killed, drained, frozen, cut_off):
        fail_over(pods, clients, fault)
    lose_routers(pods, clients)


def main(trial, directory):
    shutil.copy(LAB.parent / "blueprints/own/redis-clients.yaml", directory / "blueprint.yaml")
    (directory / "overlay.yaml").write_text(f"apiVersion: hagen.dev/v1\nkind: Overlay\nredis: {{jobs: {OVERLAYS[trial]}}}\n")
    run(os.environ["HAGEN"], "render", directory / "blueprint.yaml", directory / "overlay.yaml", "--no-config", "-o", directory / "out")
    manifest = directory / "out/home/kubernetes/redis-jobs.yaml"
    roles = directory / "out/home/redis/jobs/roles.json"

    if trial == "standalone":
        # One server has no roles, and needs no name in DNS.
        roles.write_text('{"nodes": []}')
        pods = Pods(manifest, roles)
        faults = standalone
    else:
        pods = RoutedPods(manifest, roles)
        faults = sentinel

    step(f"logs, which stay after a failure: {pods.scratch}")
    with contextlib.ExitStack() as cleanup:
        cleanup.callback(pods.stop_all)
        clients = Clients(pods, directory)
        cleanup.callback(clients.stop)
        faults(pods, clients)
    shutil.rmtree(pods.scratch)


if __name__ == "__main__":
    inside()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("FAILED: ended from outside"))
    main(sys.argv[1], pathlib.Path(sys.argv[2]))
