"""A running Redis under Sentinel gets a router and new rights. A client with only an address and a password then writes through
a restart of all nodes, a change of its password, added and removed nodes, and the loss of the primary's zone.

If HAGEN_FORMER names the binary of 0.5.0, that release creates Redis and its users file.
"""
import json
import os
import secrets
import time

from derived import Scenario, Stall
from nodes_api import boot, cut_power, run
from nodes_faults import REDIS_LAG, forget_unreplicated
from nodes_redis import SCRIPTS, edit, roll
from nodes_system import PATIENCE, Writer, expect
from nodes_trial_sentinels import CrowdedSystem
from postgres import ok, wait

ROUTER = "redis-sessions-router"
PODS = [f"redis-sessions-{number}-0" for number in range(3)]
CLI = "redis-cli --tls --cacert /run/secrets/tls/ca.crt"
OPERATOR = f"REDISCLI_AUTH=$(cat /run/secrets/redis/operator-password) {CLI} --user operator"


class PlainWriter(Writer):
    """It knows neither the sentinels nor a user name."""

    def command(self, verb, *arguments):
        words = super().command(verb, *arguments)
        at = words.index("python3")
        return [*words[:at], "env", "-u", "SESSIONS_SENTINELS", "-u", "SESSIONS_USER", "SESSIONS_MODE=standalone", *words[at:]]


def shell(system, pod, command, given=""):
    return system.kubectl("exec", "--stdin", pod, "--container=redis", "--", "sh", "-c", command, given=given)


def tell_all_servers(system, commands):
    for pod in PODS:
        for port in (6379, 26379):
            answer = shell(system, pod, f"{OPERATOR} -p {port}", commands)
            expect(set(answer.split()) == {"OK"}, f"{pod}:{port} accepts the change", answer)


def store_secret(system):
    """Creates the missing passwords, and stores them with their users files."""
    system.run("sh", f"{SCRIPTS}/secrets.sh", "passwords")
    files = {file.name: file.read_text() for file in (system.directory / "passwords").iterdir()}
    system.kubectl("patch", "secret", "redis-sessions", "--patch-file=/dev/stdin", given=json.dumps({"stringData": files}))


def deploy(system):
    system.edit("{postgres: null, backup: null, services: {api: {needs: {postgres.main: null}}}}")
    edit(system, "{topology: sentinel, shards: null, replicasPerShard: 2, backup: null, tls: {secret: redis-tls}}")
    system.hagen("render", "-o", "out", "--quiet")
    system.run("out/secrets.sh", "--apply")
    if "HAGEN_FORMER" in os.environ:
        run("rm", "-r", system.directory / "out")
        system.run(os.environ["HAGEN_FORMER"], "render", "blueprint.yaml", "-o", "out", "--quiet")
    store_secret(system)
    system.kubectl("apply", "--kustomize", system.region / "kubernetes")
    system.wait_until_ready(startup=True)


def add_router(system):
    """Follows the advice of `diff`, while a client that supports Sentinel writes."""
    writer = Writer(system, "redis.sessions")
    since = time.monotonic()
    edit(system, "{router: {image: 'registry.example.com/haproxy:3.0'}, auth: {allowCommands: [keys]}}")
    system.edit("services: {api: {env: {QUEUE_URL: {from: redis.sessions, text: '{url}'}}}}")
    report = system.hagen("diff", "--live", "kubernetes", status=1)
    expect("load-users.sh" in report, "`diff` names the script", report)

    system.hagen("render", "-o", "out", "--quiet")
    system.run("env", "HAGEN_WAIT=1", "sh", f"{SCRIPTS}/load-users.sh", status=1)
    system.run("out/secrets.sh", "--apply")
    system.apply()
    system.run("sh", f"{SCRIPTS}/load-users.sh")
    system.wait_until_ready()
    for pod in PODS:
        answer = shell(system, pod, f"{OPERATOR} acl dryrun default keys x && {CLI} keys x")
        expect(answer.split()[:2] == ["OK", "NOAUTH"], f"{pod} allows KEYS, but only with the password", answer)
    expect(not writer.errors(since), "the client of the sentinels has noticed nothing", writer.errors(since))
    writer.stop()


def change_password(system, writer):
    """Follows "Change a password without downtime" in the rendered README."""
    file = system.directory / "passwords/app-password"
    old = file.read_text()
    new = secrets.token_hex(16)
    tell_all_servers(system, f"ACL SETUSER app >{new}\nACL SETUSER default >{new}\n")
    file.write_text(new)
    store_secret(system)

    since = time.monotonic()
    system.kubectl("rollout", "restart", f"deployment/{ROUTER}")
    system.kubectl("rollout", "status", f"deployment/{ROUTER}")
    system.wait_until_ready()
    writer.wait_for_writes()
    ok(f"the restart of the routers paused the writes for {writer.longest_gap(since):.1f} s")
    writer.stop()
    writer.start("node3")

    users = (system.directory / "passwords/users.acl").read_text()
    wait("all pods see the new Secret", PATIENCE, lambda: all(shell(system, pod, "cat /run/secrets/redis/users.acl") == users for pod in PODS))
    tell_all_servers(system, "ACL LOAD\n")
    expect("WRONGPASS" in shell(system, PODS[0], CLI, f"AUTH {old}\n"), "the old password is refused")
    writer.wait_for_writes()
    writer.expect_no_loss()


def resize(system, writer):
    """The second edit removes the primary, which the new routers do not know."""
    for nodes, layout in (5, "{home: [[3@zone-a, 1@zone-b, 2@zone-c, 0@zone-a, 4@zone-b]]}"), (3, "null"):
        since = time.monotonic()
        edit(system, f"{{replicasPerShard: {nodes - 1}, layout: {layout}}}")
        system.apply()
        roll(system, writer, nodes)
        expect_only_handovers(system, writer, since)


def expect_only_handovers(system, writer, since):
    bound = Scenario([system.blueprint], "redis-primary", "redis.sessions").worst("redis-election", "redis-router")
    expect(writer.longest_gap(since) < bound + Writer.RESOLUTION, "no pause is longer than a handover", writer.longest_gap(since))


def lose_zone_of_primary(system, writer):
    """The zone also has a router, which stays in the Service until Kubernetes notices the loss."""
    expect(shell(system, PODS[0], f"{OPERATOR} role").startswith("master"), "the primary is on node1")
    stall = Stall()
    since = time.monotonic()
    cut_power("node1")
    cut = time.monotonic()
    writer.wait_for_writes()
    scenario = Scenario([system.blueprint], "zone-loss", "redis.sessions")
    steps = scenario.steps()
    pause = writer.longest_gap(since)
    stalled = stall.end()
    # Only the upper bound applies, because a client may reach a living router at once.
    scenario.judge(pause <= sum(step["worst"] for step in steps) + stalled, "power cut", pause, steps, f"stall {stalled:.1f} s")

    boot("node1")
    wait("the former primary returns as a replica", PATIENCE, lambda: shell(system, PODS[0], f"{OPERATOR} role").startswith("slave"))
    forget_unreplicated(writer, since - REDIS_LAG, cut)
    writer.expect_no_loss()


def trial(system):
    system = CrowdedSystem(system.directory)
    deploy(system)
    add_router(system)
    writer = PlainWriter(system, "redis.sessions", "node2")
    routers = [pod for pod in system.objects("pods") if pod["metadata"]["name"].startswith(ROUTER)]
    expect(len({pod["spec"]["nodeName"] for pod in routers}) == 3, "each zone has a router")
    system.expect_connection(writer.pod, routers[0]["status"]["podIP"], "9121", allowed=False)

    # Every node gets a new address, which the cluster's DNS reports late.
    edit(system, "{memory: 300Mi}")
    system.apply()
    since = time.monotonic()
    roll(system, writer, nodes=3)
    expect_only_handovers(system, writer, since)

    resize(system, writer)
    change_password(system, writer)
    lose_zone_of_primary(system, writer)
    writer.stop()
