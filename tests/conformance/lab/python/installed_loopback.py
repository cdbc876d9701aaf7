"""Runs inside a machine: the playbook installs the loopback hosts, and what it started passes the faults of `faults`."""
import json
import os
import pathlib
import signal
import subprocess
import sys

import faults
from playbook import Administrator, expect
from postgres import Cluster, Failure, is_complete, ok, patroni_bin, wait


def output(*command):
    return subprocess.run(command, text=True, capture_output=True, check=False).stdout


class Unit:
    """A unit, in the place of a process that the test has started."""

    def __init__(self, name):
        self.name = name

    @property
    def pid(self):
        return int(output("systemctl", "show", "--value", "--property=MainPID", self.name))

    def poll(self):
        return None if self.pid else "no process"

    def kill(self):
        """The stop keeps systemd from repairing the fault."""
        os.kill(self.pid, signal.SIGKILL)
        subprocess.run(["systemctl", "stop", self.name], check=True)

    def wait(self):
        subprocess.run(["systemctl", "stop", self.name], check=True)


class Installed(Cluster):
    """The cluster as systemd runs it."""

    def __init__(self, directory):
        super().__init__(directory, patroni_bin(), {})
        self.environment["PATH"] = "/usr/bin:/usr/sbin"
        variables = pathlib.Path(self.members[0].units["patroni"]["EnvironmentFile"]).read_text()
        self.passwords.update(line.split("=", 1) for line in variables.splitlines())
        for host in self.hosts:
            self.processes += [(host.name, kind, self.unit(host.name, kind)) for kind in ("etcd", "patroni", "haproxy", "pgbouncer") if kind in host.units]

    def unit(self, name, kind):
        return Unit(f"hagen-{self.directory.name}-{kind}@{name}.service")

    def start(self, host, kind):
        unit = self.unit(host.name, kind)
        subprocess.run(["systemctl", "start", unit.name], check=True)
        self.processes.append((host.name, kind, unit))

    def log(self, name, kind):
        return output("journalctl", "--output=cat", f"--unit={self.unit(name, kind).name}")

    def tail(self, name, kind):
        return "\n".join(self.log(name, kind).splitlines()[-15:])


def as_locked(tree):
    """Every file lies where the lock says, with its content, owner and mode."""
    count = 0
    for file in json.loads((tree / "hagen.lock.json").read_text())["files"]:
        for install in file.get("installs", []):
            path, count = pathlib.Path(install["destination"]), count + 1
            found = (path.read_bytes(), path.owner(), path.group(), f"{path.stat().st_mode & 0o7777:04o}")
            if found != ((tree / file["path"]).read_bytes(), install["owner"], install["group"], install["mode"]):
                raise Failure(f"{path} is not as the lock says: {found[1:]}")
    if count < 80:
        raise Failure(f"the lock places only {count} files")
    ok(f"{count} files are where hagen.lock.json says, with its owners and modes")


def redis_fails_over(tree):
    nodes = json.loads((tree / "home/redis/sessions/roles.json").read_text())["nodes"]
    lost, other = nodes[0], nodes[1]
    ask = lambda *words: output("redis-cli", "-c", "-h", other["host"], *words).strip()
    # This key lies in the first shard.
    wait("Redis takes a write", 30, lambda: ask("set", "b", "kept") == "OK")
    wait("a replica has it", 30, lambda: output("redis-cli", "-h", lost["host"], "role").count(lost["host"][:-2]) and
         any(output("redis-cli", "-h", node["host"], "dbsize").strip() == "1" for node in nodes if node["shard"] == lost["shard"] and node is not lost))
    Unit(f"redis-sessions@{lost['name']}.service").kill()
    wait("Redis: a replica serves the key of a killed primary", 90, lambda: ask("get", "b") == "kept")


def edit_arrives_with_upgrade(admin, cluster):
    """The machines lose what 0.5.0 lacked: settings.sh and the record of the last merge."""
    by_hand = {"hagen_last_applied": None, "postgresql": {"parameters": {"tcp_keepalives_count": 4}}}
    cluster.rest(cluster.leader(), "/config", json.dumps(by_hand).encode(), cluster.passwords["PATRONI_RESTAPI_PASSWORD"], "PATCH")
    for host in cluster.members:
        (host.config / "settings.sh").unlink()
    overlay = admin.home / "edit.yaml"
    overlay.write_text("{apiVersion: hagen.dev/v1, kind: Overlay, postgres: {main: {backup: {archiveTimeout: 50s}}}}")
    blueprint = pathlib.Path(__file__).parents[4] / "blueprints/loopback-hosts.yaml"
    subprocess.run([os.environ["HAGEN"], "render", blueprint, overlay, "-o", admin.tree, "--quiet"], check=True)

    expect(admin.play("--limit", "pg-1", dry=True), "would change: merge bootstrap.dcs")
    expect(cluster.superuser(cluster.members[0], "SHOW archive_timeout"), "1min")
    expect(admin.play("--limit", "pg-*"), "changed: set postgresql.parameters.archive_timeout", "tcp_keepalives_count differs")
    for host in cluster.members:
        expect(cluster.superuser(host, "SHOW archive_timeout"), "50s")
    expect(cluster.rest(cluster.leader(), "/config")[1], '"tcp_keepalives_count": 4')
    ok("the playbook brings an edit to a cluster without a record, and keeps a value that was set by hand")


def main(work):
    tree = work / "loopback-hosts"
    admin = Administrator(tree, work)
    admin.make_secrets()
    said = admin.play("--limit", "pg-1", "-vvv", dry=True)
    expect(said, "would change: install curl patroni", "pg-1/config/patroni.yml", "would change: start hagen-main-patroni@pg-1.service")
    if any(pathlib.Path(path).exists() for path in ("/tmp/hagen-loopback", "/usr/bin/patroni", "/var/lib/hagen", "/etc/systemd/system/patroni.service")):
        raise Failure("the dry run has changed the machine")
    ok("the dry run lists packages, files and units, shows no secret and changes nothing")
    expect(admin.play(), "take the first backup", "pgbackrest_exporter is not installed")
    ok(f"the playbook installs and starts 13 hosts ({admin.seconds} s)")
    admin.changes_nothing("the second run")
    as_locked(tree)
    redis_fails_over(tree)
    cluster = Installed(tree / "home/patroni/main")
    wait("PostgreSQL has a leader, and the others stream", 120, lambda: is_complete(cluster))
    # The consumer `patroni` runs the same faults on the same files.
    if not os.environ.get("HAGEN_SHORT"):
        faults.run(cluster, lambda: is_complete(cluster), patroni_bin(), 1, None, [])
    edit_arrives_with_upgrade(admin, cluster)


if __name__ == "__main__":
    try:
        main(pathlib.Path(sys.argv[1]))
    except Failure as failure:
        sys.exit(f"FAILED  {failure}")
