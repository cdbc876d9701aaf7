"""The processes of the containers on the real nodes, and a stand-in for the control groups that would limit their memory."""
import collections
import contextlib
import os
import pathlib
import re
import signal
import threading
import time

from nodes_api import items
from postgres import say

PROC = pathlib.Path("/proc")
# The kubelet mounts this file into every container.
TERMINATION_LOG = re.compile(r"/kubelet/pods/([\w-]+)/containers/([\w-]+)/\w+ /dev/termination-log ")
UNITS = {"": 1, "k": 10**3, "M": 10**6, "G": 10**9, "Ki": 2**10, "Mi": 2**20, "Gi": 2**30}


def container_of(pid):
    """The UID of the pod and the name of the container. The mounts of a node also name the file, but have a longer path for it."""
    found = TERMINATION_LOG.search((PROC / str(pid) / "mountinfo").read_text())
    return found and found.groups()


def containers(known=None):
    """The processes of each container. `known` remembers the container of each process between calls."""
    known = {} if known is None else known
    processes = collections.defaultdict(list)
    for pid in (int(name) for name in os.listdir(PROC) if name.isdigit()):
        with contextlib.suppress(OSError):
            key = pid, os.readlink(PROC / str(pid) / "root"), os.readlink(PROC / str(pid) / "ns/mnt")
            if key not in known:
                known[key] = container_of(pid)
            if known[key]:
                processes[known[key]].append(pid)
    return processes


def send(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def of_pod(uid):
    return [pid for (pod, _), pids in containers().items() if pod == uid for pid in pids]


def with_name(name):
    """The kernel keeps the first 15 characters of a name."""
    for file in PROC.glob("[0-9]*/comm"):
        with contextlib.suppress(OSError):
            if file.read_text().strip() == name[:15]:
                yield int(file.parent.name)


def memory(pids, file, fields):
    """Adds up these fields of a file in /proc/PID, which gives them in KiB."""
    total = 0
    for pid in pids:
        with contextlib.suppress(OSError):
            lines = (line.split() for line in (PROC / str(pid) / file).read_text().splitlines())
            total += sum(int(words[1]) for words in lines if words[0].removesuffix(":") in fields)
    return 1024 * total


def exceeds(pids, limit):
    """Counts the memory that the kernel cannot reclaim. The first sum is quicker, but counts a shared page for each of its processes."""
    return memory(pids, "status", ("RssAnon", "RssShmem")) > limit and memory(pids, "smaps_rollup", ("Pss_Anon", "Pss_Shmem")) > limit


def read_limits():
    for pod in items("/api/v1/pods"):
        for container in pod["spec"]["containers"] + pod["spec"].get("initContainers", []):
            if limit := container["resources"].get("limits", {}).get("memory"):
                number, unit = re.fullmatch(r"(\d+)(\D*)", limit).groups()
                yield (pod["metadata"]["uid"], container["name"]), (f"{pod['metadata']['name']}/{container['name']}", int(number) * UNITS[unit])


class MemoryLimits:
    """Once a second, kills each container that uses more than its limit. It misses a shorter peak."""

    def __init__(self):
        self.limits = {}
        self.killed = []
        # The API server may hang, so the limits are read by another thread.
        threading.Thread(target=self.follow, daemon=True).start()
        threading.Thread(target=self.enforce, daemon=True).start()

    def follow(self):
        while True:
            with contextlib.suppress(OSError):
                self.limits |= dict(read_limits())
            time.sleep(5)

    def enforce(self):
        known = {}
        while True:
            for container, pids in containers(known).items():
                name, limit = self.limits.get(container, (None, None))
                if limit and exceeds(pids, limit):
                    send(pids, signal.SIGKILL)
                    self.killed.append(name)
                    say(f"{name} is killed, because it uses more than {limit} bytes")
            time.sleep(1)
