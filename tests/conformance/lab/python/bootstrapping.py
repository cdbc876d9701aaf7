"""The init container in which CloudNativePG 1.31 creates, clones or restores the data of a new instance.

As under a real kubelet, the pod stays Pending until that container succeeds, and a failed container is started again for ever.
"""
import time

from nodes import MERGE

BOOTSTRAP = "bootstrap-instance"
# The seconds before a failed container starts again. A real kubelet begins with this, and doubles it each time.
BACKOFF = 10


def is_bootstrapping(pod):
    return pod["status"]["phase"] == "Pending" and any(one["name"] == BOOTSTRAP for one in pod["spec"].get("initContainers", []))


def container_status(container, state):
    return {"name": container["name"], "image": container["image"], "imageID": "", "ready": False, "restartCount": 0, "state": state}


def terminated(code):
    return {"terminated": {"exitCode": code, "reason": "Error" if code else "Completed"}}


class Bootstrap:
    """The attempts of one pod."""

    def __init__(self, kubelet, pod):
        self.kubelet = kubelet
        self.pod = pod
        self.key = kubelet.key(pod, BOOTSTRAP)
        self.exit_codes = []
        self.next_start = 0
        # All attempts write to one file, as do earlier pods of this name. These are the positions at which the attempts begin.
        self.log_offsets = []
        (kubelet.scratch / f"{self.key}.log").touch()

    def advance(self):
        """Starts an attempt or collects its result, and reports the state to the API server."""
        if self.key in self.kubelet.processes:
            code = self.kubelet.processes[self.key][0].poll()
            if code is not None:
                del self.kubelet.processes[self.key]
                self.exit_codes.append(code)
                self.next_start = time.monotonic() + BACKOFF
        elif not self.has_succeeded() and time.monotonic() >= self.next_start:
            meta = self.pod["metadata"]
            offset = len(self.kubelet.log(self.key))
            self.kubelet.start(meta["namespace"], meta["name"], BOOTSTRAP, keep=bool(self.log_offsets))
            self.log_offsets.append(offset)
        self.report()

    def has_succeeded(self):
        return 0 in self.exit_codes

    def init_status(self, container):
        if container["name"] != BOOTSTRAP:
            return container_status(container, {"running": {}} if container.get("restartPolicy") == "Always" else terminated(0))
        if self.has_succeeded():
            state = terminated(0)
        elif self.key in self.kubelet.processes:
            state = {"running": {}}
        else:
            state = {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off restarting failed container"}}
        failures = [code for code in self.exit_codes if code]
        history = {"restartCount": len(self.log_offsets) - 1, "lastState": terminated(failures[-1]) if failures else {}}
        return container_status(container, state) | history

    def report(self):
        meta = self.pod["metadata"]
        state = {"running": {}} if self.has_succeeded() else {"waiting": {"reason": "PodInitializing"}}
        status = {
            "phase": "Running" if self.has_succeeded() else "Pending",
            "initContainerStatuses": [self.init_status(one) for one in self.pod["spec"]["initContainers"]],
            "containerStatuses": [container_status(one, state) for one in self.pod["spec"]["containers"]],
        }
        path = f"/api/v1/namespaces/{meta['namespace']}/pods/{meta['name']}/status"
        self.kubelet.api.call("PATCH", path, {"metadata": {"uid": meta["uid"]}, "status": status}, MERGE)

    def log(self, previous, lines):
        """The last lines of the newest attempt, or with `previous` of the last one that has ended."""
        attempt = len(self.exit_codes if previous else self.log_offsets) - 1
        if attempt < 0:
            return ""
        offsets = [*self.log_offsets, None]
        text = self.kubelet.log(self.key)[offsets[attempt]:offsets[attempt + 1]]
        return "".join(text.splitlines(keepends=True)[-lines:])
