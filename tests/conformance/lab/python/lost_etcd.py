"""A member of etcd on a host loses its data, and rejoin-etcd.sh brings it back."""
import pathlib
import shutil
import subprocess

from postgres import SYSTEM_PATH, Failure, etcd_is_healthy, ok, wait

PATIENCE = 90


class Script:
    """rejoin-etcd.sh of a host. Its systemctl only notes the verb, because the lab starts the units' commands itself."""

    def __init__(self, cluster, host):
        self.path, self.stand_ins = host.config / "rejoin-etcd.sh", cluster.scratch / "systemd"
        self.stand_ins.mkdir()
        (self.stand_ins / "systemctl").write_text(f'#!/bin/sh\ntouch "{self.stand_ins}/$1"\n')
        (self.stand_ins / "systemctl").chmod(0o755)

    def begin(self):
        return subprocess.Popen([self.path], env={"PATH": f"{self.stand_ins}:{SYSTEM_PATH}"}, text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def has_called(self, verb):
        return (self.stand_ins / verb).exists()

    def expect(self, process, status, text):
        said, _ = process.communicate(timeout=PATIENCE)
        if process.returncode != status or text not in said:
            raise Failure(f"rejoin-etcd.sh ended with {process.returncode}: {said}")
        ok(f"rejoin-etcd.sh: {text}")


def lose_data(cluster):
    host, other = cluster.etcd[-1], cluster.etcd[0]
    data = pathlib.Path(host.read("etcd.yml", r"^data-dir: (.+)$"))
    script = Script(cluster, host)
    script.expect(script.begin(), 0, "is healthy")
    if script.has_called("stop"):
        raise Failure("rejoin-etcd.sh has stopped a healthy member")

    cluster.kill(host, "etcd")
    shutil.rmtree(data)
    cluster.kill(other, "etcd")
    script.expect(script.begin(), 3, "another member is unhealthy too")
    cluster.start(other, "etcd")
    wait("etcd has a majority again", PATIENCE, lambda: b"true" in cluster.fetch(other.read("etcd.yml", r"^advertise-client-urls: (.+)$") + "/health", 2).read())

    # The first run is interrupted after it has added the member.
    interrupted = script.begin()
    wait("rejoin-etcd.sh starts the unit", PATIENCE, lambda: script.has_called("start"))
    interrupted.kill()
    interrupted.wait()
    (script.stand_ins / "start").unlink()

    second = script.begin()
    wait("its second run starts the unit", PATIENCE, lambda: script.has_called("start"))
    # The lab runs etcd as the account of PostgreSQL.
    shutil.chown(data, cluster.account)
    cluster.start(host, "etcd")
    script.expect(second, 0, "has joined again")
    wait("all members of etcd are healthy", PATIENCE, lambda: etcd_is_healthy(cluster))
    if (host.config / "etcd.yml").read_text() != (host.directory / "etcd.yml").read_text():
        raise Failure("rejoin-etcd.sh has left a changed etcd.yml")
