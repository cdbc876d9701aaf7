"""Runs Flux's real kustomize-controller, and stands in for its source-controller.

The Kustomizations of a repository reconcile in any order. To choose one, the archive server answers 404 until it is told to allow one
download. The controller then waits, and the trial asks one Kustomization after another to reconcile. A deletion needs no archive, so
nothing delays it.
"""

import contextlib
import hashlib
import http.server
import os
import subprocess
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from pods import Api
from postgres import Failure, wait

Manifest = dict[str, Any]

MERGE_PATCH = "application/merge-patch+json"
SOURCE_GROUP = "source.toolkit.fluxcd.io"
# The controller watches all of these, and does not start without them.
SOURCE_KINDS = {"GitRepository": "gitrepositories", "OCIRepository": "ocirepositories", "Bucket": "buckets"}
NO_ARCHIVE = "Source is not ready, artifact not found"
WAIT_SECONDS = 120


def wait_until(what: str, probe: Callable[[], bool]) -> None:
    """Unlike `postgres.wait`, it prints nothing, because each scenario waits dozens of times."""
    deadline = time.monotonic() + WAIT_SECONDS
    while not probe():
        if time.monotonic() > deadline:
            raise Failure(f"{what}: not within {WAIT_SECONDS} s")
        time.sleep(0.2)


class ArchiveHandler(http.server.BaseHTTPRequestHandler):
    server: "ArchiveServer"

    def do_GET(self) -> None:
        archive = self.server.allowed.pop(self.path, b"")
        self.send_response(200 if archive else 404)
        self.send_header("Content-Length", str(len(archive)))
        self.end_headers()
        self.wfile.write(archive)

    def log_message(self, *_arguments: object) -> None:
        pass


class ArchiveServer(http.server.ThreadingHTTPServer):
    """Serves each archive in `allowed` once."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), ArchiveHandler)
        self.allowed: dict[str, bytes] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()


def define_source(kind: str, plural: str) -> Manifest:
    """A CRD without a schema. The real ones come with source-controller."""
    version = {
        "name": "v1",
        "served": True,
        "storage": True,
        "subresources": {"status": {}},
        "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}},
    }
    return {
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": f"{plural}.{SOURCE_GROUP}"},
        "spec": {"group": SOURCE_GROUP, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": [version]},
    }


@contextlib.contextmanager
def run_controller(api: Api, work: Path) -> Iterator[None]:
    """The controller keeps its default feature gates."""
    directory = Path(os.environ["KUSTOMIZE_CONTROLLER_DIR"])
    api.kubectl("create", "--filename", directory / "crd.yaml")
    for kind, plural in SOURCE_KINDS.items():
        api.call("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", define_source(kind, plural))
    wait("Flux's CRDs are established", WAIT_SECONDS, lambda: api.kubectl("wait", "--for=condition=Established", "crd", "--all"), startup=True)

    # It opens no port, and does not ask again for a missing archive.
    command = [directory / "kustomize-controller", "--metrics-addr=0", "--health-addr=0", "--requeue-dependency=1h", "--no-remote-bases"]
    log = work / "kustomize-controller.log"
    with log.open("wb") as output:
        process = subprocess.Popen(command, env={"KUBECONFIG": api.config, "TMPDIR": str(work)}, stdout=output, stderr=output)
    try:
        wait("kustomize-controller runs", WAIT_SECONDS, lambda: "Starting workers" in log.read_text(), startup=True)
        yield
    finally:
        process.kill()
        process.wait()


def ready_condition(kustomization: Manifest) -> Manifest:
    conditions = kustomization.get("status", {}).get("conditions", [])
    return next((condition for condition in conditions if condition["type"] == "Ready"), {})


def is_suspended(kustomization: Manifest) -> bool:
    return bool(kustomization["spec"].get("suspend"))


def is_idle(kustomization: Manifest) -> bool:
    if "deletionTimestamp" in kustomization["metadata"]:
        return False
    if is_suspended(kustomization):
        return True
    ready = ready_condition(kustomization)
    return ready.get("observedGeneration") == kustomization["metadata"]["generation"] and ready["status"] != "Unknown"


def waits_for_archive(kustomization: Manifest) -> bool:
    return not is_suspended(kustomization) and NO_ARCHIVE in ready_condition(kustomization).get("message", "")


class Flux:
    """One GitRepository and its Kustomizations, in a namespace of their own. They deploy the object in `collection`."""

    def __init__(self, api: Api, server: ArchiveServer, namespace: str, collection: str) -> None:
        self.api = api
        self.collection = collection
        self.server = server
        self.sources = f"/apis/{SOURCE_GROUP}/v1/namespaces/{namespace}/gitrepositories"
        self.kustomizations = f"/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/{namespace}/kustomizations"
        self.archive_path = f"/{namespace}.tar.gz"

    def bootstrap(self, source: Manifest, root: Manifest) -> None:
        self.api.call("POST", self.sources, source)
        self.api.call("POST", self.kustomizations, root)
        self.wait_until_idle()

    def deploy(self, commit: str, archive: bytes, first: str) -> None:
        """Lets every Kustomization reconcile the commit. Of those that wait, `first` goes first, then `root`, then the others by name."""
        self.publish(commit, archive)
        while waiting := [name for name, kustomization in self.read_all().items() if waits_for_archive(kustomization)]:
            self.reconcile(min(waiting, key=lambda name: (name != first, name != "root", name)), archive)

    def errors(self) -> list[str]:
        conditions = [ready_condition(kustomization) for kustomization in self.read_all().values() if not is_suspended(kustomization)]
        return [condition["message"].strip() for condition in conditions if condition["status"] != "True"]

    def read_all(self) -> dict[str, Manifest]:
        return {item["metadata"]["name"]: item for item in self.api.items(self.kustomizations)}

    def wait_until_idle(self) -> None:
        wait_until("the controller is idle", lambda: all(map(is_idle, self.read_all().values())))
        # Otherwise the next Kustomization could apply an object that is about to vanish.
        wait_until("the deletion ends", lambda: not any("deletionTimestamp" in item["metadata"] for item in self.api.items(self.collection)))

    def publish(self, commit: str, archive: bytes) -> None:
        artifact = {
            "path": self.archive_path,
            "url": f"http://127.0.0.1:{self.server.server_port}{self.archive_path}",
            "revision": f"main@sha1:{commit}",
            "digest": f"sha256:{hashlib.sha256(archive).hexdigest()}",
            "lastUpdateTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()),
        }
        self.api.call("PATCH", f"{self.sources}/own/status", {"status": {"artifact": artifact}}, MERGE_PATCH)

        def all_wait() -> bool:
            return all(is_suspended(item) or waits_for_archive(item) for item in self.read_all().values())

        wait_until("every Kustomization asks for the new archive", all_wait)

    def reconcile(self, name: str, archive: bytes) -> None:
        path = f"{self.kustomizations}/{name}"
        request = uuid.uuid4().hex
        self.server.allowed[self.archive_path] = archive
        self.api.call("PATCH", path, {"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": request}}}, MERGE_PATCH)
        wait_until(f"{name} reconciles", lambda: self.api.get(path)["status"].get("lastHandledReconcileAt") == request)
        if waits_for_archive(self.api.get(path)):
            raise Failure(f"{name} did not get the archive, so the order is not the chosen one")
        self.wait_until_idle()
