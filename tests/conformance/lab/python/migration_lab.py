"""The lab of a migration. Its kubelet also runs a source and a real client from lab/sources, and PostgreSQL 18 under the operator."""
import base64
import contextlib
import functools
import os
import pathlib
import threading
import time

import takeover
from operator_pods import OperatorMachines, OperatorNodes, is_operated
from pods import LAB, run
from regions import POSTGRES, SYSTEM

SOURCES = LAB / "sources"
EXTENSIONS = "usr/share/postgresql/15/extension"
# Each password of a source ends with characters that a shell, a URL or a password file would read differently.
AWKWARD = " :@/'\"\\$x"


@functools.cache
def postgresql_18():
    return run("bash", "-c", '. "$0"; printf %s "$POSTGRESQL_DIR"', LAB.parent / "lib.sh")


def has_version_18(container):
    return "/postgresql:18" in container["image"]


class MachinesWithVersion18(OperatorMachines):
    def image(self, pod, container):
        lines = super().image(pod, container)
        if has_version_18(container):
            return [*lines, f"mkdir -p .{postgresql_18()}", f"mount --bind {postgresql_18()} .{postgresql_18()}"]
        return lines

    def environment(self, pod, container):
        found = super().environment(pod, container)
        if has_version_18(container):
            found["PATH"] = f"{postgresql_18()}/bin:{found['PATH']}"
        return found


class Machines(MachinesWithVersion18):
    """All pods of the service append to the file `writes`. `commands` has every command that was executed in a container."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.commands = set()
        self.writes = self.scratch / "writes"
        self.writes.touch()
        self.writes.chmod(0o666)
        self.locales = self.scratch / "locales"
        self.locales.mkdir()
        run("localedef", "--inputfile=en_US", "--charmap=UTF-8", self.locales / "en_US.utf8")

    def pod(self, namespace, name):
        found = super().pod(namespace, name)
        found["spec"].setdefault("volumes", [])
        return found

    def image(self, pod, container):
        lines = [*super().image(pod, container), f"mount -t overlay -o lowerdir={self.locales}:/usr/lib/locale overlay usr/lib/locale"]
        if not is_operated(pod):
            user = pod["spec"]["securityContext"]["runAsUser"]
            lines += [f"echo 'lab:x:{user}:{user}::/tmp:/bin/sh' > etc/passwd", "mkdir -p opt var/log",
                      f"cp -r {SOURCES}/image opt/lab", f"cp {LAB}/python/writer.py opt/",
                      "touch var/log/writes", f"mount --bind {self.writes} var/log/writes",
                      f"mount -t overlay -o lowerdir={SOURCES}/image/extension:/{EXTENSIONS} overlay {EXTENSIONS}"]
        return lines

    def environment(self, pod, container):
        """Adds `envFrom`. Its variables come first, because those of `env` can refer to them and override them."""
        variables = []
        for source in container.get("envFrom", []):
            data = self.api.get(f"/api/v1/namespaces/{SYSTEM}/configmaps/{source['configMapRef']['name']}")["data"]
            variables += [{"name": name, "value": value} for name, value in data.items()]
        return super().environment(pod, container | {"env": variables + container.get("env", [])})

    def enter(self, name, command, given=None):
        self.commands.add(" ".join(command))
        return super().enter(name, command, given)


class Region(takeover.Region):
    machines = Machines
    follower = OperatorNodes
    postgres = POSTGRES
    database = SYSTEM


class CommandLines(threading.Thread):
    """Collects the command lines of this process's descendants. It can miss a process that lives for less than `PAUSE` seconds."""

    PAUSE = 0.02
    # A new process has its parent's command line until it executes its own program, so it is read again for this many seconds.
    YOUTH = 1

    def __init__(self, stopped):
        super().__init__(daemon=True)
        self.stopped = stopped
        self.seen = set()
        self.descendants = {os.getpid()}

    def run(self):
        births = {}
        while not self.stopped.wait(self.PAUSE):
            now = time.monotonic()
            births = {pid: births.get(pid, now) for pid in os.listdir("/proc") if pid.isdigit()}
            for pid, birth in births.items():
                if now - birth < self.YOUTH:
                    with contextlib.suppress(OSError):
                        self.read(int(pid))

    def read(self, pid):
        if pid not in self.descendants:
            parent = pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[1]
            if int(parent) not in self.descendants:
                return
            self.descendants.add(pid)
        self.seen.add(pathlib.Path(f"/proc/{pid}/cmdline").read_text(errors="replace").replace("\0", " "))


class Lab(takeover.Lab):
    region = Region
    source_secret = None

    def warm_up(self, stack):
        super().warm_up(stack)
        self.command_lines = CommandLines(self.stopped)
        self.command_lines.start()

    def password(self, secret, key):
        """Also registers the form that a Secret's data has. 30 characters encode to the same text whatever follows them."""
        found = super().password(secret, key)
        self.passwords[secret, f"{key} in base64"] = base64.b64encode(found[:30].encode()).decode()
        return found + AWKWARD if secret == self.source_secret else found
