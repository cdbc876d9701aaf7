"""Follows the rendered runbooks while a consumer has the system broken. Every command is taken from the page.

    runbooks.py zone-lost|zone-back OUT REGION ZONE      on the control plane that KUBECONFIG names
    runbooks.py bad-deployment OUT REGION

The lab has no systemd: on hosts, shell functions take the place of `systemd-run`, `systemctl` and `journalctl`.
"""
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile

from postgres import Failure, ok, wait

SYSTEMD = """systemd-run() { while [ "${1#-}" != "$1" ]; do [ "$1" != -p ] || shift; shift; done; "$@"; }
systemctl() { echo "$@"; }
journalctl() { :; }
"""
# The lab's only context stands for that of the region.
KUBECTL = 'kubectl() { [ "$1" != --context ] || shift 2; command kubectl "$@"; }\n'


class Page:
    """A runbook. `shell` runs a script and returns its output; `then` is what the reader types after the page's first block."""

    def __init__(self, path, shell, then="", region=None):
        self.path, self.shell = path, shell
        parts = path.read_text(encoding="utf-8").split("```")
        self.blocks = [part.removeprefix("sh\n") for part in parts[1::2] if part.startswith("sh\n")]
        self.spans = [span for part in parts[::2] for span in part.split("`")[1::2]]
        self.head = next((block for block in self.blocks if not region or block.startswith(f"region={region}\n")), "") + then

    def run(self, part, expect="", **words):
        """Runs the first command that contains `part`, with `words` for its placeholders. Its output must match `expect`."""
        command = next((span for span in self.spans if part in span), None)
        if command is None:
            raise Failure(f"{self.path} has no command with `{part}`")
        for word, value in words.items():
            command = re.sub(rf"\b{word}\b", str(value), command.replace("YYYY-MM-DD HH:MM:SS+00", "TIME"))
        said = self.shell(f"{self.head}\n{command}")
        if not re.search(expect, said, re.M):
            raise Failure(f"{self.path.name}: `{command}` does not print /{expect}/:\n{said}")
        return said

    def save(self, expected):
        """Pastes the block that saves the evidence. Each of these files must match its pattern."""
        with tempfile.TemporaryDirectory() as home:
            os.chmod(home, 0o777)
            said = self.shell(f"set +e; HOME={home}\n{self.head}\n{self.blocks[-1]}")
            for name, pattern in expected.items():
                text = (pathlib.Path(said.splitlines()[-1]) / name).read_text(errors="replace")
                if not re.search(pattern, text):
                    raise Failure(f"{self.path}: the saved {name} lacks /{pattern}/:\n{text[-2000:]}")


def bash(script, **options):
    done = subprocess.run(["bash", "-ec", script], text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=180, check=False, **options)
    if done.returncode:
        raise Failure(f"{script.splitlines()[-1]}: status {done.returncode}: {done.stdout}")
    return done.stdout


def page_of(directory, scenario):
    """The runbook of the store whose files are in TREE/REGION/FAMILY/NAME."""
    kind = directory.parent.name.replace("patroni", "postgres")
    return directory.parents[2] / f"runbooks/{kind}-{directory.name}/{directory.parents[1].name}/{scenario}.md"


# --- PostgreSQL

def on_host(cluster, host, scenario):
    shell = lambda script: cluster.run(["bash", "-ec", SYSTEMD + script], cluster.passwords)
    return Page(page_of(cluster.directory, scenario), shell, f"here {host.name}")


def in_pod(follower, directory, pod, scenario):
    return Page(page_of(directory, scenario), lambda script: follower.paste(script, directory.parents[2]), f"pod={pod}")


def after_failover(page, leader, logs):
    """`page` opens a scenario on the new leader, while the old one is still down."""
    lost = page("primary-lost")
    lost.run("ctl list", rf"{leader} .*\| Leader")
    wait("primary-lost.md shows the failover", 30, lambda: lost.run("ctl history", leader))
    page("incident").save({"history.txt": leader, "show-config.txt": "ttl", **logs})
    page("network-partition").run("pg_is_in_recovery", "^ f$")
    page("full-disk").run("pg_ls_waldir", r"\d+ MB +\| \d+ MB")
    page("data-corruption").run("checksum_failures", r"\(0 rows\)")
    ok("the runbooks name the new leader and save its history")


def bring_back(cluster, host, scenario):
    """Diagnoses a lost member on hosts, and starts the unit that the page names."""
    leader = cluster.leader()
    page = lambda name: on_host(cluster, leader, name)
    if scenario == "primary-lost":
        after_failover(page, leader.name, {"control.txt": "in production", "views.txt": "slot_name"})
    else:
        page("full-disk").run('df -h', r"\d+%")
        if host.name in page("network-partition").run("replay_lag", "streaming"):
            raise Failure(f"network-partition.md lists the lost {host.name}")
    unit = on_host(cluster, host, scenario).run("systemctl start").split()[-1]
    cluster.start(host, unit.removeprefix(f"hagen-{cluster.directory.name}-"))


def damaged_backup(out, execute):
    """lost-backups.md finds a damaged file. `execute` runs a command in a pod, as `kubectl exec` would."""
    def shell(script):
        words = bash("kubectl() { printf '%s\\0' \"$@\"; }\n" + script).split("\0")[:-1]
        return execute(words[words.index("exec") + 1], *words[words.index("--") + 1:])
    page = Page(next(out.glob("runbooks/postgres-*/*/lost-backups.md")), shell)
    page.run("backrest info", "full backup")
    try:
        page.run("--verbose verify", "^status: error", NUMBER=1)
    except Failure as error:
        # The page names both outcomes. The damaged byte decides between them.
        if "zst error" not in str(error):
            raise
    page.run("backrest stanza-create")
    page.run("backrest check")
    ok("lost-backups.md finds the damaged file, and that the archive works")


# --- from an alert to its cause

def from_alerts(tier, alerts):
    """Opens the page of each alert that fires, follows its link, and finds the cause with the commands there."""
    runbooks = tier.region.parent / "runbooks"
    leader = lambda scenario: on_host(tier.postgres, tier.postgres.leader(), scenario)
    redis = lambda scenario: Page(page_of(tier.redis.directory, scenario), lambda script: bash(script, env=tier.redis.environment))
    system = lambda scenario: Page(runbooks / f"{scenario}.md", bash)
    node, url = next(iter(tier.redis.processes)), tier.prometheus.url

    def end_session(page, _):
        page.run("GROUP BY", "idle in transaction")
        pid = re.search(r"(\d+) \| idle in transaction", page.run("pg_blocking_pids", "idle in transaction"))[1]
        page.run("pg_terminate_backend", "^ t$", PID=pid)

    def resume(page, _):
        page.run("ctl list", "Maintenance mode: on")
        page.run("ctl resume", "resumed")

    def lost_shard(page, _):
        page.run("cluster nodes", "master,fail", NODE=node)
        redis("incident").save({f"{node}.txt": "master,fail"})

    steps = {
        "PatroniPaused": (leader, "primary-lost", resume),
        "PostgresArchiveFailing": (leader, "lost-backups", lambda page, _: page.run("pg_stat_archiver", r"^ t +\|")),
        "StoreCertificateExpiresSoon": (leader, "expired-certificate", lambda page, _: page.run("openssl x509", "^notAfter=")),
        "PostgresConnectionsHigh": (leader, "overload", end_session),
        "PostgresSlotInactive": (leader, "replica-lost", lambda page, labels: page.run("pg_replication_slots", rf"{labels['slot_name']} +\| f")),
        "RedisReplicaMissing": (redis, "replica-lost", lambda page, labels: page.run("for each in", rf"^{labels['instance']} role:master")),
        "RedisMemoryHigh": (redis, "overload", lambda page, labels: page.run("info keyspace", "expires=0", NODE=labels["instance"])),
        "RedisSlotsFailed": (redis, "primary-lost", lost_shard),
        "PushgatewayAbsent": (system, "monitoring", lambda page, _: page.run("up == 0", 'job="pushgateway"', PROMETHEUS=url)),
    }
    for name, labels in {alert.name: alert.labels for alert in alerts}.items():
        start = (runbooks / name / "README.md").read_text(encoding="utf-8")
        if name in steps:
            opens, scenario, follow = steps[name]
            page = opens(scenario)
            if f"](../{page.path.relative_to(runbooks)})" not in start:
                raise Failure(f"the page of {name} does not lead to {page.path}")
            follow(page, labels)
            ok(f"{name} leads to {scenario}.md, whose commands show the cause")


# --- Kubernetes

def on_cluster(out, region, scenario):
    return Page(out / f"runbooks/{scenario}.md", lambda script: bash(KUBECTL + script, cwd=out), region=region)


def zone_lost(out, region, zone):
    page = on_cluster(out, region, "zone")
    wait("zone.md shows the lost nodes", 90, lambda: page.run("k get nodes", rf"NotReady .* {zone}$"))
    on_cluster(out, region, "incident").save({"nodes.yaml": "node.kubernetes.io/unreachable", "events.yaml": "kind: Event"})
    page.run("k cordon --selector", "cordoned", ZONE=zone)
    for line in page.run("k get nodes").splitlines()[1:]:
        if ("SchedulingDisabled" in line) != (line.split()[-1] == zone):
            raise Failure(f"zone.md does not cordon exactly {zone}: {line}")
    page.run("FailedScheduling")


def zone_back(out, region, zone):
    on_cluster(out, region, "zone").run("k uncordon", "uncordoned", ZONE=zone)


def bad_deployment(out, region):
    """Releases an image whose pods cannot be placed, finds it and rolls it back."""
    page = on_cluster(out, region, "bad-deployment")
    k = lambda words: page.shell(f"{page.head}\nk {words}")
    first = lambda: json.loads(k("get deployments --selector=app.kubernetes.io/component=service --output=json"))["items"][0]
    good = first()
    name, template = good["metadata"]["name"], good["spec"]["template"]
    if not good["spec"]["replicas"]:
        return
    text = (out / region / f"kubernetes/{name}.yaml").read_text(encoding="utf-8")
    text = text.replace(template["spec"]["containers"][0]["image"], "registry.example.com/bad:2")
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as bad:
        bad.write(text.replace("\n      containers:\n", "\n      schedulerName: missing\n      containers:\n"))
        bad.flush()
        k(f"apply --server-side --field-manager=hagen --force-conflicts -f {bad.name}")
    wait("service-down.md shows the new pods", 30, lambda: on_cluster(out, region, "service-down").run("k get pods", "Pending", SERVICE=name))
    page.run("k get replicasets", r" 0 .*registry.example.com/bad:2", SERVICE=name)
    page.run("k apply", "serverside-applied", SERVICE=name)
    page.run("k rollout status", "successfully rolled out", SERVICE=name)
    if first()["spec"]["template"] != template:
        raise Failure(f"bad-deployment.md does not restore the former pods of {name}")


if __name__ == "__main__":
    {"zone-lost": zone_lost, "zone-back": zone_back, "bad-deployment": bad_deployment}[sys.argv[1]](pathlib.Path(sys.argv[2]), *sys.argv[3:])
