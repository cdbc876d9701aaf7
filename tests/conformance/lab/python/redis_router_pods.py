"""The rendered routers of a Redis under Sentinel, with stand-ins for their Service and for the cluster's DNS."""
import contextlib
import http.client
import signal
import subprocess
import threading
import time

import yaml

from redis_cluster import certificates
from redis_pods import ended, run, wait
from redis_sentinel_pods import StorePods

NAME_SERVER = "10.77.255.1"
SERVICE = "10.77.255.2"


def lead_service_to(addresses):
    """Does what kube-proxy does: new connections go to these pods in turn, and open connections stay where they are."""
    rules = [f"-A OUTPUT -d {SERVICE} -m statistic --mode nth --every {len(addresses) - index} --packet 0 -j DNAT --to-destination {address}"
             for index, address in enumerate(addresses)]
    subprocess.run(["iptables-restore"], input="\n".join(["*nat", *rules, "COMMIT", ""]), text=True, check=True)


def get(address, path):
    """The status and the text at a router's metrics port."""
    with contextlib.closing(http.client.HTTPConnection(address, 9121, timeout=1)) as connection:
        connection.request("GET", path)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()


class RoutedPods(StorePods):
    def __init__(self, manifest, roles):
        super().__init__(manifest, roles)
        self.router_name = f"{manifest.stem}-router"
        for thing in yaml.safe_load_all(manifest.with_stem(self.router_name).read_text()):
            self.objects.setdefault(thing["kind"], {})[self.router_name] = thing
        self.deployment = self.objects["Deployment"][self.router_name]["spec"]
        self.routers = {}
        self.endpoints = []
        certificates(self.scratch / "certificates", [*self.roles["nodes"], {"host": self.router_name}])

        # A bridge otherwise takes the lowest MAC address of its ports, so a new pod could hide the name server from the others.
        run("ip", "link", "set", "pods", "address", "02:00:00:00:00:01")
        # HAProxy does not read /etc/hosts.
        run("ip", "addr", "add", f"{NAME_SERVER}/32", "dev", "pods")
        self.name_server = subprocess.Popen([
            "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", f"--addn-hosts={self.hosts}", "--local=/local/",
            f"--listen-address={NAME_SERVER}", "--bind-interfaces", "--user=root", "--pid-file=", f"--log-facility={self.scratch}/dns.log"])
        wait("DNS does not start", lambda: "started" in (self.scratch / "dns.log").read_text())

    @staticmethod
    def resolver(_spec):
        return f"nameserver {NAME_SERVER}"

    def write_hosts(self):
        super().write_hosts()
        self.name_server.send_signal(signal.SIGHUP)

    def start_routers(self):
        spec = self.deployment["template"]["spec"]
        for number in range(self.deployment["replicas"]):
            pod = f"router-{number}"
            self.attach(pod)
            self.mounted[pod] = self.volumes(pod, spec)
            with (self.scratch / f"{pod}.log").open("ab") as log:
                command = self.command(pod, spec, spec["containers"][0]["command"])
                self.routers[pod] = subprocess.Popen(command, stdout=log, stderr=log, start_new_session=True)
        threading.Thread(target=self.follow_readiness, args=(spec["containers"][0]["readinessProbe"],), daemon=True).start()

    def follow_readiness(self, probe):
        """Keeps the routers in the Service that pass the rendered probe."""
        failures = dict.fromkeys(self.router_addresses(), probe["failureThreshold"])
        while self.routers:
            for address in failures:
                failures[address] += 1
                with contextlib.suppress(OSError):
                    if get(address, probe["httpGet"]["path"])[0] == http.HTTPStatus.OK:
                        failures[address] = 0
            ready = [address for address, count in failures.items() if count < probe["failureThreshold"]]
            if ready != self.endpoints:
                lead_service_to(ready)
                self.endpoints = ready
            time.sleep(probe["periodSeconds"])

    def router_addresses(self):
        return [self.addresses[pod] for pod in self.routers]

    def kill_router(self, pod):
        ended(self.routers.pop(pod))

    def primaries_of_routers(self):
        """The metric of the alert, for each router."""
        counts = []
        for address in self.router_addresses():
            _, metrics = get(address, "/metrics")
            counts.append(int(metrics.split('haproxy_backend_active_servers{proxy="primary"}')[1].split()[0]))
        return counts

    def separate(self, pods, others):
        """Drops all packets between two groups of pods, until `reconnect`."""
        addresses = ",".join(self.addresses[other] for other in others)
        for pod in pods:
            run("ip", "netns", "exec", pod, "iptables", "-A", "INPUT", "-s", addresses, "-j", "DROP")
            run("ip", "netns", "exec", pod, "iptables", "-A", "OUTPUT", "-d", addresses, "-j", "DROP")

    def reconnect(self, pods):
        for pod in pods:
            run("ip", "netns", "exec", pod, "iptables", "--flush")

    def stop_all(self):
        for pod in list(self.routers):
            self.kill_router(pod)
        super().stop_all()
        self.name_server.terminate()
        self.name_server.wait()
