"""What goes on beside a guided restore: a client that the blueprint does not list, and an autoscaler that scales up from 0."""
import contextlib
import json
import threading

from nodes import MERGE
from patroni_pods import Writer
from postgres import Failure, wait
from regions import PATIENCE, POSTGRES, SERVICE, SYSTEM

PAUSED = "autoscaling.keda.sh/paused-replicas"
SCALED_OBJECT = f"/apis/keda.sh/v1alpha1/namespaces/{SYSTEM}/scaledobjects/{SERVICE}"
DEPLOYMENT = f"/apis/apps/v1/namespaces/{SYSTEM}/deployments/{SERVICE}"


class UnlistedClient(Writer):
    """Writes numbered rows past the pool, on one session. It looks its Service up for each login, because a restore may replace that."""

    def __init__(self, region, login, service):
        self.region, self.service = region, service
        super().__init__("unlisted", login, keep=True)
        region.lab.stack.callback(self.done.set)
        self.start()
        wait("a client that the blueprint does not list writes", PATIENCE, lambda: len(self.rows) > 10)

    @property
    def login(self):
        addresses = {name: address for address, name, _ in self.region.proxy.names}
        return {**self.known, "host": addresses.get(self.service, "127.0.0.1"), "port": 5432}

    @login.setter
    def login(self, value):
        self.known = value


def start_unlisted_client(me, is_operated):
    return UnlistedClient(me.east, me.writer.login, f"{POSTGRES}-rw" if is_operated else POSTGRES)


def create_scaled_object(region):
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    kind = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "scaledobjects.keda.sh"},
            "spec": {"group": "keda.sh", "scope": "Namespaced", "names": {"kind": "ScaledObject", "plural": "scaledobjects"},
                     "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": schema}]}}
    region.kubectl("create", "--filename=-", given=json.dumps(kind))
    one = {"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": SERVICE},
           "spec": {"scaleTargetRef": {"name": SERVICE}, "minReplicaCount": 3}}
    wait("the service has a ScaledObject", PATIENCE, lambda: region.kubectl("create", "--filename=-", given=json.dumps(one)))


def scaler_annotations(region):
    return region.api.get(SCALED_OBJECT)["metadata"].get("annotations", {})


def reconcile(region):
    """What KEDA does with a ScaledObject that has a minimum: it scales up from 0, or to the count of the pause."""
    replicas = region.api.get(DEPLOYMENT)["spec"]["replicas"]
    wanted = int(scaler_annotations(region).get(PAUSED, replicas or 3))
    if wanted != replicas:
        region.api.call("PATCH", f"{DEPLOYMENT}/scale?fieldManager=keda", {"spec": {"replicas": wanted}}, MERGE)


@contextlib.contextmanager
def keda(region):
    """A stand-in for KEDA's operator, which the lab does not build."""
    def work():
        while not stopped.wait(1):
            with contextlib.suppress(Failure, OSError):
                reconcile(region)

    create_scaled_object(region)
    stopped = threading.Event()
    threading.Thread(target=work, daemon=True).start()
    try:
        yield
    finally:
        stopped.set()
