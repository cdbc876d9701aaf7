"""Three judges of a connection. `verdicts` has one answer for each address under which the target can be called."""
import contextlib
import functools
import io
from collections import defaultdict
from ipaddress import ip_network

import yaml
from nca.CoreDS.Peer import BasePeerSet, IpBlock, PeerSet
from nca.NetworkConfig.ResourcesHandler import ResourcesHandler
from nca.Resources.PolicyResources.NetworkPolicy import PolicyConnectionsFilter

from .cluster import NAMESPACE_LABEL, matches

ANY_PORT = ("any", 0)
network = functools.cache(ip_network)


class Specification:
    """network-config-analyzer, which implements the NetworkPolicy API."""

    def __init__(self, cluster, file):
        objects = [{"kind": "Namespace", "metadata": {"name": name, "labels": {NAMESPACE_LABEL: name}}} for name in {pod.namespace for pod in cluster.pods}]
        for pod in cluster.pods:
            ports = [{"name": name, "containerPort": number} for name, number in pod.ports.items()]
            # The analyzer drops a third pod with equal labels.
            metadata = {"name": pod.name, "namespace": pod.namespace, "labels": pod.labels | {"address": str(pod.address)}}
            objects.append({"kind": "Pod", "metadata": metadata, "spec": {"containers": [{"ports": ports}]}})
        file.write_text(yaml.dump_all([{"apiVersion": "v1"} | item for item in objects + cluster.policies], Dumper=yaml.CSafeDumper))
        BasePeerSet.reset()
        with contextlib.redirect_stdout(io.StringIO()):
            config = ResourcesHandler().get_network_config(None, None, None, [str(file)])
        assert len(config.policies_container.policies) == len(cluster.policies)
        self.allowed = config.allowed_connections(res_conns_filter=PolicyConnectionsFilter.only_all_allowed_connections()).all_allowed_conns
        by_name = {peer.name: peer for peer in config.peer_container.peer_set}
        peers = {pod: by_name[pod.name] for pod in cluster.pods} | {host: IpBlock(str(network(host.address))) for host in cluster.hosts.values()}
        self.index = {endpoint: BasePeerSet().get_peer_interval_of(PeerSet({peer})).rep() for endpoint, peer in peers.items()}
        # Its own test for membership is too slow for all pairs, so its result is indexed by pair.
        self.cubes = defaultdict(list)
        for cube in self.allowed:
            cube = dict(zip(self.allowed.active_dimensions, cube, strict=True))
            sources, targets = ([end for end, index in self.index.items() if index in cube[side]] for side in ("src_peers", "dst_peers"))
            for source in sources:
                for target in targets:
                    self.cubes[source, target].append(cube)

    def verdicts(self, source, target, protocol, port):
        number = {"TCP": 6, "UDP": 17}[protocol]
        return [any(number in cube["protocols"] and port in cube["dst_ports"] for cube in self.cubes.get((source, target), ()))]


class Plugin:
    def __init__(self, cluster):
        self.cluster, self.tables = cluster, {}
        for pod in cluster.pods:
            specs = [policy["spec"] for policy in cluster.policies if pod.namespace == cluster.namespace and matches(policy["spec"]["podSelector"], pod.labels)]
            for direction, key in ("Ingress", "from"), ("Egress", "to"):
                if selecting := [spec for spec in specs if direction in spec["policyTypes"]]:
                    rules = [rule for spec in selecting for rule in spec.get(direction.lower(), [])]
                    self.tables[direction, pod] = self.compile([(peer, ports_of(rule)) for rule in rules for peer in rule.get(key) or [None]])

    def selects(self, peer, namespace, labels):
        is_inside = matches(peer["namespaceSelector"], {NAMESPACE_LABEL: namespace}) if "namespaceSelector" in peer else namespace == self.cluster.namespace
        return is_inside and matches(peer.get("podSelector", {}), labels)

    def selected_pods(self, peer):
        return [pod for pod in self.cluster.pods if self.selects(peer, pod.namespace, pod.labels)]

    def passes(self, direction, pod, other, protocol, port):
        table = self.tables.get((direction, pod))
        return table is None or (protocol, port) in table[other] or ANY_PORT in table[other]

    def verdicts(self, source, target, protocol, port):
        return [self.passes("Egress", source, target, protocol, port) and self.passes("Ingress", target, source, protocol, port)]


def ports_of(rule):
    ports = rule.get("ports", [])
    assert all(isinstance(port["port"], int) and "endPort" not in port for port in ports), "the models know no named port and no range"
    return {(port["protocol"], port["port"]) for port in ports} or {ANY_PORT}


class Cilium(Plugin):
    """Filters after a Service's address is translated. An ipBlock matches no pod and no node (F-K8-21)."""

    def compile(self, rules):
        table, hosts = defaultdict(set), self.cluster.hosts.values()
        for peer, ports in rules:
            if peer is None:
                found = [*self.cluster.pods, *hosts]
            elif block := peer.get("ipBlock"):
                found = [host for host in hosts if not host.is_node and host.address in network(block["cidr"])
                         and not any(host.address in network(cidr) for cidr in block.get("except", []))]
            else:
                found = self.selected_pods(peer)
            for endpoint in found:
                table[endpoint] |= ports
        return table


class Eks(Plugin):
    """Filters before a Service's address is translated, by the longest prefix in one table for each pod (F-K8-19, F-K8-20)."""

    MAX_PORTS = 24

    def __init__(self, cluster):
        super().__init__(cluster)
        self.fronts = defaultdict(list)
        for service in cluster.services:
            for backend in service.backends:
                self.fronts[backend].append(service)

    def compile(self, rules):
        ranges, exceptions, selected = defaultdict(set), defaultdict(list), defaultdict(set)
        for peer, ports in rules:
            if peer is None or "ipBlock" in peer:
                for block in [peer["ipBlock"]] if peer else [{"cidr": "0.0.0.0/0"}, {"cidr": "::/0"}]:
                    ranges[network(block["cidr"])] |= ports
                    exceptions[network(block["cidr"])] += map(network, block.get("except", []))
                continue
            for pod in self.selected_pods(peer):
                selected[pod] |= ports
            for service in self.cluster.services:
                if self.selects(peer, service.namespace, service.selector):
                    selected[service] |= {(protocol, service.port_for(port)) for protocol, port in ports if service.port_for(port)} | ports & {ANY_PORT}

        def inherited(address):
            wider = [ports for cidr, ports in entries.items() if address in cidr and not any(address in hole for hole in exceptions[cidr])]
            return set().union(*wider)

        entries = {}
        for cidr in sorted(ranges, key=lambda cidr: cidr.prefixlen):
            entries[cidr] = ranges[cidr] | inherited(cidr.network_address)
        denied = {hole: set() for holes in exceptions.values() for hole in holes}
        longest_first = sorted((denied | entries).items(), key=lambda entry: -entry[0].prefixlen)
        table = {}
        for other in [*self.cluster.pods, *self.cluster.hosts.values(), *self.cluster.services]:
            if selected.get(other):
                ports = selected[other] | inherited(other.address)
            else:
                ports = next((ports for cidr, ports in longest_first if other.address in cidr), set())
            # The agent keeps an arbitrary 24, so none can be relied on.
            table[other] = ports if len(ports) <= self.MAX_PORTS else set()
        return table

    def verdicts(self, source, target, protocol, port):
        if not self.passes("Ingress", target, source, protocol, port):
            return [False]
        ways = [(target, port), *((service, service.port_for(port)) for service in self.fronts[target])]
        return [self.passes("Egress", source, other, protocol, number) for other, number in ways if number]
