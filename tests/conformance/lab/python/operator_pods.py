"""CloudNativePG without containers: its operator and plugin as processes, and a kubelet for the pods that they make.

The images are made of the pinned programs: `manager`, the plugin's sidecar with barman-cloud, Debian's PostgreSQL and PgBouncer.
"""
import base64
import contextlib
import functools
import os
import pathlib
import shutil
import stat
import subprocess
import time

import yaml

import kubelet_exec
import warm_barman
from bootstrapping import BOOTSTRAP, Bootstrap, is_bootstrapping
from nodes import Machines, Nodes
from pods import LAB, OPENER, run
from postgres import GO, wait

SIDECAR, PLUGIN = "plugin-barman-cloud", "barman-cloud.cloudnative-pg.io"
APPLY = "application/apply-patch+yaml"


def is_oldest():
    """Whether the trial runs the oldest supported operator instead of the newest."""
    return os.environ.get("HAGEN_OPERATOR") == "oldest"


@functools.cache
def installed():
    """The directories of the operator, the plugin, barman and PgBouncer."""
    variable = "CNPG_OLDEST_DIR" if is_oldest() else "CNPG_DIR"
    text = run("bash", "-c", '. "$0"; printf "%s\\n" "${!1}" "$CNPG_BARMAN_DIR" "$BARMAN_VENV" "$PGBOUNCER_DIR"', LAB.parent / "lib.sh", variable)
    return dict(zip(("operator", "plugin", "barman", "pgbouncer"), map(pathlib.Path, text.splitlines())))


def is_operated(pod):
    """Whether the pod runs one of the project's images."""
    labels = pod["metadata"].get("labels", {})
    return "cnpg.io/cluster" in labels or labels.get("app.kubernetes.io/name") in ("test-restore", "postgres-fence")


def has_socket(directory):
    return any(stat.S_ISSOCK(path.stat().st_mode) for path in directory.iterdir())


class OperatorMachines(Machines):
    """Also runs the operator's pods, with their sidecars. `warm` is the directory of warm_barman.py."""

    warm = None

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.bootstraps = {}

    def image(self, pod, container):
        if not is_operated(pod):
            return []
        where, is_pool = installed(), "cnpg.io/poolerName" in pod["metadata"]["labels"]
        user, is_sidecar = pod["spec"]["securityContext"]["runAsUser"], container["name"] == SIDECAR
        lines = [f"echo '{'pgbouncer' if is_pool else 'postgres'}:x:{user}:{user}::/tmp:/bin/sh' > etc/passwd", "mkdir -p var run tmp", "ln -s ../run var/run",
                 "touch manager", f"mount --bind {where['plugin' if is_sidecar else 'operator']}/manager manager"]
        # Of the PostgreSQL images, only the flavour `system` has barman-cloud.
        if is_sidecar or "-system-" in container["image"]:
            lines += [f"mkdir -p .{where['barman']}", f"mount --bind {where['barman']} .{where['barman']}",
                      f"mkdir .{warm_barman.MOUNTED}", f"mount --bind {self.warm} .{warm_barman.MOUNTED}"]
        return lines + [f"mount -t overlay -o lowerdir={where['pgbouncer']}:/usr overlay usr"] * is_pool

    def environment(self, pod, container):
        found = super().environment(pod, container)
        if is_operated(pod):
            found["PATH"] = f"/usr/lib/postgresql/{self.postgres[1]}/bin:{warm_barman.MOUNTED}:{installed()['barman']}/bin:/usr/sbin:/usr/bin"
            # boto must trust the lab's store, and never look for an account.
            found.update(HOSTNAME=pod["metadata"]["name"], HOME="/tmp", AWS_CA_BUNDLE="/etc/trust.pem", AWS_EC2_METADATA_DISABLED="true")
        return found

    def initialize(self, pod, container):
        """A sidecar stays, and the next container waits for its socket. Nothing starts twice when only PostgreSQL's container does."""
        name = pod["metadata"]["name"]
        sidecar = self.processes.get(f"{name}:{SIDECAR}")
        if container["name"] == BOOTSTRAP or sidecar and sidecar[0].poll() is None:
            return
        if container.get("restartPolicy") != "Always":
            super().initialize(pod, container)
            return
        sockets = self.mounted[name]["plugins"]
        for old in sockets.iterdir():
            old.unlink()
        self.spawn(pod, {"command": ["/manager"], **container})
        deadline = time.monotonic() + 60
        while not has_socket(sockets) and time.monotonic() < deadline:
            time.sleep(0.05)

    def spawn(self, pod, container):
        """Containers end in the order of `processes`. The sidecar must be last: it archives the last WAL."""
        if container["name"] == BOOTSTRAP:
            for earlier in pod["spec"]["initContainers"]:
                self.initialize(pod, earlier)
        super().spawn(pod, container)
        key = f"{pod['metadata']['name']}:{SIDECAR}"
        if key in self.processes:
            self.processes[key] = self.processes.pop(key)


class OperatorNodes(Nodes):
    """The containers of the pods in `held` do not start again."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.held = set()

    def keep(self, name, pod, pods):
        if name in self.held:
            self.behind = True
        else:
            super().keep(name, pod, pods)

    def has_passed_gate(self, name, pod, pods):
        if not is_bootstrapping(pod):
            return super().has_passed_gate(name, pod, pods)
        bootstraps = self.kubelet.bootstraps
        if name not in bootstraps or bootstraps[name].pod["metadata"]["uid"] != pod["metadata"]["uid"]:
            bootstraps[name] = Bootstrap(self.kubelet, pod)
        self.kubelet.write_hosts(pods.values())
        bootstraps[name].advance()
        return bootstraps[name].has_succeeded()

    def answer(self, words, given):
        """Of a pod that is still initializing, only the log of the init container can be had."""
        name = next(word for word in words[1:] if not word.startswith("-")).rpartition("/")[2]
        if words[0] == "logs" and f"--container={BOOTSTRAP}" in words:
            lines = next((int(word.removeprefix("--tail=")) for word in words if word.startswith("--tail=")), 1000)
            return [0, self.kubelet.bootstraps[name].log("--previous" in words, lines), ""]
        if name in self.pods and is_bootstrapping(self.pods[name]):
            return [1, "", f'Error from server (BadRequest): container "postgres" in pod "{name}" is waiting to start: PodInitializing\n']
        return super().answer(words, given)

    def done(self, name, container, code):
        if f"{name}:{SIDECAR}" in self.kubelet.processes:
            self.kubelet.kill(f"{name}:{SIDECAR}")
        super().done(name, container, code)


def install(region, port):
    """Makes what the operator's release makes, except its Deployment. The webhooks lead to a port of this machine."""
    where, api = installed(), region.api
    known = {crd.split("/")[1] for crd in api.kubectl("get", "crds", "--output=name").split()}
    files = [file for part in ("operator", "plugin") for file in sorted((where[part] / "bases").glob("*.yaml"))]
    missing = [f"--filename={file}" for file in files if ".".join(reversed(file.stem.split("_"))) not in known]
    if missing:
        api.kubectl("create", "--validate=false", *missing)
    if is_oldest():
        # The cluster has started with the definitions of the newest version.
        api.kubectl("replace", "--validate=false", f"--filename={where['operator'] / 'bases'}")
    wait(f"{region.name} has the operator's kinds", 180, lambda: api.kubectl("wait", "--for=condition=Established", "--timeout=10s", "crd", "--all"), startup=True)
    api.call("PATCH", "/api/v1/namespaces/cnpg-system?fieldManager=lab", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "cnpg-system"}}, APPLY)
    queries = yaml.load((where["operator"] / "default-monitoring.yaml").read_text(encoding="utf-8"), yaml.CSafeLoader)
    queries["metadata"]["name"] = "cnpg-default-monitoring"
    api.call("POST", "/api/v1/namespaces/cnpg-system/configmaps", queries)
    authority = base64.b64encode(region.lab.store.trust.read_bytes()).decode()
    for hooks in yaml.load_all((where["operator"] / "manifests.yaml").read_text(encoding="utf-8"), yaml.CSafeLoader):
        hooks["metadata"]["name"] = f"cnpg-{hooks['metadata']['name']}"
        for hook in hooks["webhooks"]:
            hook["clientConfig"] = {"url": f"https://localhost:{port}{hook['clientConfig']['service']['path']}", "caBundle": authority}
        api.call("POST", f"/apis/admissionregistration.k8s.io/v1/{hooks['kind'].lower()}s", hooks)


@contextlib.contextmanager
def operator(region):
    """The operator and the plugin of a region, as the cluster's administrator. They end without warning, as in a power cut."""
    where, home, port = installed(), region.kubelet.scratch / "operator", 9440 + region.number
    if not home.exists():
        (home / "operator").mkdir(parents=True)
        # The operator compares the instance managers with this file.
        machine = {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine]
        (home / f"operator/manager_{machine}").symlink_to(where["operator"] / "manager")
        for file, name in zip(region.certificate("webhook", "webhook", ["localhost"]), ("apiserver.key", "apiserver.crt")):
            shutil.copy(file, home / name)
        install(region, port)
    shutil.rmtree(home / "plugins", ignore_errors=True)
    (home / "plugins").mkdir()
    environment = {**GO, "KUBECONFIG": region.api.config, "OPERATOR_NAMESPACE": "cnpg-system", "WEBHOOK_CERT_DIR": str(home),
                   "SIDECAR_IMAGE": f"{SIDECAR}-sidecar:{where['plugin'].name.rpartition('-')[2]}",
                   "PLUGIN_SOCKET_DIR": str(home / "plugins"), "MONITORING_QUERIES_CONFIGMAP": "cnpg-default-monitoring"}
    with contextlib.ExitStack() as stack:
        def start(part, *words):
            log = stack.enter_context((region.kubelet.scratch / f"{part}.log").open("ab"))
            process = subprocess.Popen([where[part] / "manager", *words], cwd=home, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
            stack.callback(process.wait)
            stack.callback(process.kill)
        stack.enter_context(kubelet_exec.serving(region.kubelet, 10250 + region.number, home / "apiserver.key", home / "apiserver.crt"))
        start("plugin", "operator", f"--plugin-path={home}/plugins", "--health-probe-bind-address=0")
        wait(f"{region.name}: the plugin runs", 180, lambda: has_socket(home / "plugins"))
        start("operator", "controller", "--metrics-bind-address=0", f"--webhook-port={port}")
        wait(f"{region.name}: the operator runs", 180, lambda: OPENER.open(f"https://localhost:{port}/readyz", timeout=5).status == 200)
        yield
