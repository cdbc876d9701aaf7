"""The events of the trial `pairs`: faults of an instance, faults of a service, and work that is under way.

`start` returns when the event has taken effect, and `end` undoes it. `finish` runs when all faults have ended.
"""
import os
import re
import signal
import subprocess

import nodes_api
import nodes_processes
from nodes_api import CLUSTER, call, run
from nodes_system import PATIENCE, expect
from nodes_volumes import FILLABLE_SIZE
from postgres import Failure, say, wait

# The packets to each service. lab/real-nodes/cluster has these addresses.
PACKETS = {"store": "ip daddr 192.0.2.10 tcp dport 443", "dns": "meta l4proto { tcp, udp } th dport 53", "api": "tcp dport 6443"}
VERDICTS = {"refuses": "reject", "hangs": "drop"}
SLOTS = 16384


class Event:
    # The scenario of `hagen assess` that limits its outage, if the event stops an instance.
    scenario = None
    # The service or the node that is unavailable during the event.
    service = None
    node = None

    def __init__(self, datastore):
        self.datastore = datastore
        self.system = datastore.system

    def prepare(self):
        pass

    def end(self):
        pass

    def finish(self):
        pass

    def clean_up(self):
        pass


class InstanceFault(Event):
    def __init__(self, datastore, role):
        super().__init__(datastore)
        self.role = role

    def aim(self, members):
        self.member = members[self.role]


class Kill(InstanceFault):
    """All processes of the pod die, and the kubelet starts its containers again."""

    @property
    def scenario(self):
        return self.datastore.crash

    def start(self):
        nodes_processes.send(nodes_processes.of_pod(self.member.uid), signal.SIGKILL)


class Delete(Kill):
    """The pod is deleted, as in a drain."""

    def start(self):
        self.system.kubectl("delete", "pod", self.member.pod, "--wait=false", "--ignore-not-found")


class LoseVolume(InstanceFault):
    """The pod dies and gets an empty volume, as when a machine with a local disk is replaced."""

    scenario = "node-loss"

    def start(self):
        # The processes must not hand over when the kubelet asks them to stop.
        processes = nodes_processes.of_pod(self.member.uid)
        nodes_processes.send(processes, signal.SIGSTOP)
        self.system.kubectl("delete", "pvc", self.member.claim, "--wait=false")
        self.system.kubectl("delete", "pod", self.member.pod, "--force", "--ignore-not-found")
        nodes_processes.send(processes + nodes_processes.of_pod(self.member.uid), signal.SIGKILL)


class FillVolume(InstanceFault):
    scenario = "full-disk"

    def aim(self, members):
        super().aim(members)
        claim = call("GET", f"/api/v1/namespaces/{self.system.namespace}/persistentvolumeclaims/{self.member.claim}")
        self.directory = CLUSTER / self.member.node / "volumes" / claim["spec"]["volumeName"]

    def resize(self, size):
        # The other event may have deleted the volume.
        if self.directory.is_mount():
            run("mount", f"--options=remount,size={size}", self.directory)

    def shrink(self):
        """Fails if the files have grown in the meantime."""
        if self.directory.is_mount():
            space = os.statvfs(self.directory)
            self.resize((space.f_blocks - space.f_bfree) * space.f_frsize)
        return True

    def start(self):
        wait(f"the volume of {self.member.pod} is full", 30, self.shrink)

    def end(self):
        self.resize(FILLABLE_SIZE)


class NodeFault(InstanceFault):
    @property
    def node(self):
        return self.member.node


class CutPower(NodeFault):
    scenario = "zone-loss"

    def start(self):
        nodes_api.cut_power(self.node)

    def end(self):
        nodes_api.boot(self.node)


class Partition(NodeFault):
    """The node keeps running with its client, and reaches nothing else."""

    scenario = "network-partition"

    def start(self):
        run("ip", "link", "set", self.node, "nomaster")

    def end(self):
        run("ip", "link", "set", self.node, "master", "nodes")


class ServiceFault(Event):
    def __init__(self, datastore, service, manner):
        super().__init__(datastore)
        self.service, self.verdict = service, VERDICTS[manner]

    def start(self):
        run("nft", f"table ip {self.service} {{ chain input {{ type filter hook input priority 0; {PACKETS[self.service]} {self.verdict}; }}; }}")

    def end(self):
        run("nft", f"delete table ip {self.service}")


class ApiFault(ServiceFault):
    """A real controller manager loses its lease and restarts. Otherwise it would take all nodes for lost when the API returns."""

    def start(self):
        (pid,) = nodes_processes.with_name("kube-controller-manager")
        self.command = (nodes_processes.PROC / f"{pid}/cmdline").read_text().split("\0")[:-1]
        super().start()
        os.kill(pid, signal.SIGKILL)

    def end(self):
        super().end()
        with (CLUSTER / "controllers.log").open("a") as log:
            subprocess.run(["setsid", "--fork", *self.command], cwd=CLUSTER, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=True)


class Backup(Event):
    """It may fail, but it must end, because the next backup waits for it."""

    def start(self):
        self.name = self.datastore.start_backup()
        wait(f"{self.name} starts", PATIENCE, lambda: self.datastore.backup_phase(self.name) != "pending")

    def finish(self):
        say(f"{self.name} has {self.datastore.await_backup(self.name)}")


class Roll(Event):
    """An edit restarts every instance. A script may fail, but it must end, and its next run must finish the work."""

    # The script prints this when its work is under way. Redis's script restarts a node, and Patroni's replaces a pod.
    progress = re.compile("restart|replacing the pod")

    def __init__(self, datastore):
        super().__init__(datastore)
        self.scenario = datastore.crash
        self.log = self.system.directory / "roll.log"
        self.process = None

    def edit(self):
        self.datastore.outdate_pods()

    def start(self):
        self.edit()
        if self.datastore.script:
            with self.log.open("w") as log:
                self.process = subprocess.Popen([self.datastore.script], cwd=self.system.directory, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            wait("roll.sh is at work", PATIENCE, lambda: self.progress.search(self.log.read_text()) or self.process.poll() is not None)
            if self.process.poll() is not None:
                raise Failure(f"roll.sh ends before the fault:\n{self.log.read_text()}")

    def finish(self):
        if not self.process:
            return
        try:
            wait("roll.sh ends", 2 * PATIENCE, lambda: self.process.poll() is not None)
        finally:
            self.process.terminate()
            say(self.log.read_text())
        if self.process.returncode:
            self.system.wait_until_ready()
            self.system.run(self.datastore.script)
        self.check_result()

    def check_result(self):
        """A script that exits with 0 must have done its work."""
        statefulsets = self.system.objects("statefulsets", "apis/apps/v1")
        revisions = {statefulset["metadata"]["name"]: statefulset["status"]["updateRevision"] for statefulset in statefulsets}
        outdated = [
            pod["metadata"]["name"]
            for pod in self.system.objects("pods")
            for owner in pod["metadata"].get("ownerReferences", [])
            if owner["kind"] == "StatefulSet" and pod["metadata"]["labels"]["controller-revision-hash"] != revisions.get(owner["name"])
        ]
        expect(not outdated, "roll.sh has left no outdated pod", outdated)


class Reshard(Roll):
    progress = re.compile("moved")

    def __init__(self, datastore, before, after):
        super().__init__(datastore)
        self.before, self.after = before, after

    def set_shards(self, count):
        self.datastore.edit(f"{{shards: {count}}}")

    def prepare(self):
        if self.before != 3:
            self.set_shards(self.before)
            self.system.run(self.datastore.script)

    def edit(self):
        self.set_shards(self.after)

    def check_result(self):
        super().check_result()
        shares = self.datastore.slot_shares()
        is_even = len(shares) == self.after and sum(shares) == SLOTS and max(shares) - min(shares) <= 1
        expect(is_even, f"roll.sh has spread the slots evenly over {self.after} shards", shares)

    def clean_up(self):
        if self.after != 3:
            self.set_shards(3)
            self.system.run(self.datastore.script)
