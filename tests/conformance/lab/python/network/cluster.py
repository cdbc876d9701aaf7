"""The pods and Services that a region's objects lead to, and the hosts around them."""
import dataclasses
from ipaddress import ip_address

import yaml

NAMESPACE_LABEL = "kubernetes.io/metadata.name"
# Patroni and the StatefulSet controller write these on running pods.
RUNTIME_LABELS = {"role", "statefulset.kubernetes.io/pod-name"}


@dataclasses.dataclass(eq=False)
class Endpoint:
    """A pod if it has a namespace, else a host."""

    name: str
    address: object
    namespace: str = ""
    labels: dict = dataclasses.field(default_factory=dict)
    ports: dict = dataclasses.field(default_factory=dict)
    is_node: bool = False


@dataclasses.dataclass(eq=False)
class Service:
    name: str
    address: object
    namespace: str
    selector: dict
    # Pairs of port and targetPort.
    ports: list
    backends: list = dataclasses.field(default_factory=list)

    def port_for(self, number):
        """The first port of the Service that leads to this port of a backend."""
        return next((port for port, target in self.ports for pod in self.backends if pod.ports.get(target, target) == number), None)


def matches(selector, labels):
    def holds(test):
        is_listed, exists = labels.get(test["key"]) in test.get("values", []), test["key"] in labels
        return {"In": is_listed, "NotIn": not is_listed, "Exists": exists, "DoesNotExist": not exists}[test["operator"]]

    return selector.get("matchLabels", {}).items() <= labels.items() and all(map(holds, selector.get("matchExpressions", [])))


class Cluster:
    def __init__(self, namespace, objects):
        self.namespace, self.pods, self.services, self.hosts = namespace, [], [], {}
        self.workloads, self.neighbours = {}, {}
        self.policies = [item for item in objects if item["kind"] == "NetworkPolicy"]
        for item in objects:
            self.add_object(item)
        for service in self.services:
            fixed = {key: value for key, value in service.selector.items() if key not in RUNTIME_LABELS}
            service.backends = [pod for pod in self.pods if fixed.items() <= pod.labels.items()]
            assert service.backends, f"the Service {service.name} has no pod"

    def add_pod(self, name, labels, ports=None, namespace=None):
        self.pods.append(Endpoint(name, ip_address("10.244.0.1") + len(self.pods), namespace or self.namespace, labels, ports or {}))
        return self.pods[-1]

    def add_service(self, name, selector, ports, namespace=None, backends=()):
        address = ip_address("172.20.0.1") + len(self.services)
        self.services.append(Service(name, address, namespace or self.namespace, selector, ports, list(backends)))

    def add_workload(self, name, variants, ports=None):
        self.workloads[name] = [self.add_pod(f"{name}.{number}", labels, ports) for number, labels in enumerate(variants)]

    def host(self, address, is_node=False):
        return self.hosts.setdefault(address, Endpoint(address, ip_address(address), is_node=is_node))

    def neighbour(self, namespace, ports=(), labels=None, role="neighbour"):
        """A pod that hagen does not render, with a Service for these ports."""
        name = f"{role}.{namespace}"
        if name not in self.neighbours:
            self.neighbours[name] = self.add_pod(name, labels or {"app": "neighbour"}, namespace=namespace)
        pod = self.neighbours[name]
        for port in ports:
            if not any(pod in service.backends and service.port_for(port) for service in self.services):
                self.add_service(pod.name, pod.labels, [(port, port)], namespace, [pod])
        return pod

    def add_object(self, item):
        kind, name, spec = item["kind"], item["metadata"]["name"], item.get("spec")
        if kind in ("Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"):
            template = (spec["jobTemplate"]["spec"] if kind == "CronJob" else spec)["template"]
            ports = {port.get("name"): port["containerPort"] for container in template["spec"]["containers"] for port in container.get("ports", [])}
            count = min(spec.get("replicas", 1), 2) if kind == "StatefulSet" else 1
            # The name of a Job ends in a digest.
            self.add_workload(name.rsplit("-", 1)[0] if kind == "Job" else name, [template.get("metadata", {}).get("labels", {})] * count, ports)
        elif kind == "Service" and spec.get("clusterIP") != "None" and spec.get("selector"):
            self.add_service(name, spec["selector"], [(port["port"], port.get("targetPort", port["port"])) for port in spec["ports"]])
        elif kind == "Gateway" and spec["gatewayClassName"].startswith("istio"):
            labels = spec.get("infrastructure", {}).get("labels", item["metadata"]["labels"])
            self.add_workload(f"gateway.{name}", [labels | {"gateway.networking.k8s.io/gateway-name": name}])
        elif kind == "Cluster":
            self.add_cnpg_cluster(name, spec)
        elif kind == "ConfigMap" and "copy.yaml" in item.get("data", {}):
            # The job of a test restore creates this Cluster.
            self.add_object(yaml.safe_load(item["data"]["copy.yaml"]))
        elif kind == "Pooler":
            selector = {"cnpg.io/poolerName": name}
            labels = spec["template"]["metadata"]["labels"] | cnpg_labels(spec["cluster"]["name"], "pooler") | {"cnpg.io/podRole": "pooler"}
            self.add_workload(name, [labels | selector], {"pgbouncer": 5432})
            self.add_service(name, selector, [(5432, "pgbouncer")])

    def add_cnpg_cluster(self, name, spec):
        """Labels and selectors are those of CloudNativePG 1.30: pods.go, jobs.go and services.go in pkg/specs."""
        labels = spec.get("inheritedMetadata", {}).get("labels", {}) | cnpg_labels(name, "database")
        instance, primary, replica = {"cnpg.io/podRole": "instance"}, {"cnpg.io/instanceRole": "primary"}, {"cnpg.io/instanceRole": "replica"}
        self.add_workload(name, [labels | instance | primary, labels | instance | replica, labels | {"cnpg.io/jobRole": "join"}])
        for suffix, role in ("rw", primary), ("ro", replica), ("r", instance):
            self.add_service(f"{name}-{suffix}", {"cnpg.io/cluster": name} | role, [(5432, 5432)])


def cnpg_labels(cluster, component):
    standard = {"name": "postgresql", "instance": cluster, "component": component, "managed-by": "cloudnative-pg"}
    return {"cnpg.io/cluster": cluster} | {f"app.kubernetes.io/{key}": value for key, value in standard.items()}
