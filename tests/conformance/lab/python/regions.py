"""Regions that can lose their power: the lab of `hagen recover`, for trees of blueprints/own/recover.yaml.

    regions.enter()
    with Lab(tree) as lab:
        east = lab.cluster("east")
        east.provide()
        east.boot(tree)
        subprocess.run(["kubectl", "--context", "lab-east", "get", "nodes"], env=lab.env)
        east.power_off()

Each region has a real control plane of its own, and its PostgreSQL, Patroni, etcd, HAProxy and PgBouncer run (nodes.py). moto stands
in for S3 and Route 53, and `Balancer` for the load balancer and its controller. Names resolve by what runs, not by the records in
moto: the public name leads to the first region that serves. Nothing enforces NetworkPolicies or runs liveness probes.
"""
import contextlib
import http.server
import itertools
import json
import os
import pathlib
import re
import secrets
import shutil
import socketserver
import ssl
import sys
import tempfile
import threading

import subscribing
import warm_aws
from following import certificate
from nodes import MERGE, Machines, Nodes, is_ready
from patroni_pods import Writer, is_whole, spared, states, store
from pods import LAB, Api, Proxy, bridge, inside, plug, rewrite, run, tools
from postgres import GO, Failure, patroni_bin, say, wait

# The regions, each with the AWS region in the name of its load balancer.
REGIONS = {"east": "us-east-1", "west": "eu-west-1", "south": "us-west-2"}
# What the blueprint says. Its name is also that of the namespace, the database and the database's user.
SYSTEM, POSTGRES, VERSION, SERVICE = os.environ.get("HAGEN_LAB_SYSTEM", "recover"), "postgres-main", "15", "shop"
ZONE, ZONE_ID, PUBLIC, HEALTH = "example.com", "Z0931127EXAMPLE", "shop.example.com", "/ready"
PATIENCE = 420
# An address that swallows packets.
NOWHERE = "10.200.0.1"
# moto would choose the id of the hosted zone by chance.
MOTO = f"import moto.route53.models as m, moto.server as s; m.create_route53_zone_id = lambda **_: {ZONE_ID!r}; s.main()"
KUBECTL = """#!/bin/bash
# exec and logs go to the kubelet of the context while it can be reached. The real kubectl does all else.
context='' verb='' before=''
for word; do
    case $before in
        --context) context=$word ;;
        --namespace | -n | --request-timeout | --kubeconfig) ;;
        *) case $word in --) break ;; --context=*) context=${word#*=} ;; -*) ;; *) verb=${verb:-$word} ;; esac ;;
    esac
    before=$word
done
kubelet=${0%/*}/$context
case $verb in exec | logs) [ ! -S "$kubelet/line" ] || [ -e "$kubelet/cut-off" ] || exec "$kubelet/kubectl" "$@" ;; esac
GOGC=off GOMEMLIMIT=512MiB exec "${0%/*}/real/kubectl" "$@"
"""


def enter():
    """Starts this program again in namespaces of its own, with Patroni's Python, which has psycopg. Status 77 if it cannot run."""
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    inside()
    missing = [name for name in ("curl", "dnsmasq", "etcd", "haproxy", "pgbouncer", "pgbackrest", f"{tools()}/aws") if not shutil.which(name)]
    if missing:
        print(f"SKIPPED: not installed: {', '.join(missing)} (run tests/conformance/lab/install)", file=sys.stderr)
        raise SystemExit(1 if os.environ.get("CI") == "true" else 77)
    if os.environ.get("HAGEN_PATRONI_PYTHON") != "1":
        os.environ["HAGEN_PATRONI_PYTHON"] = "1"
        python = f"{patroni_bin()}/python3"
        os.execv(python, [python, *sys.argv])


def swallow(void, addresses):
    """Gives the addresses to a new namespace that answers ARP and has no route for any other answer."""
    plug(void, void, [f"{address}/32" for address in addresses])
    run("ip", "netns", "exec", void, "sh", "-ec", "for link in all eth0; do echo 0 > /proc/sys/net/ipv4/conf/$link/rp_filter; done")


class Health(http.server.BaseHTTPRequestHandler):
    """Answers the health path with the name of the region."""

    def do_GET(self):
        region = self.server.region
        body = f"{region.name}\n".encode()
        self.send_response(404 if self.path != HEALTH else 200 if region.serves() else 503)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        """Keeps requests out of the test's output."""


class Balancer(socketserver.ThreadingTCPServer):
    """A region's load balancer, and the controller that writes its name into the status of each Gateway."""

    allow_reuse_address = daemon_threads = True
    GATEWAYS = f"/apis/gateway.networking.k8s.io/v1/namespaces/{SYSTEM}/gateways"

    def __init__(self, region):
        super().__init__((region.address, 443), Health)
        self.region, self.stopped, self.tls = region, threading.Event(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        key, signed, _ = region.certificate("balancer", PUBLIC, [PUBLIC, region.host, region.balancer])
        self.tls.load_cert_chain(signed, key)
        threading.Thread(target=self.serve_forever, daemon=True).start()
        threading.Thread(target=region.api.follow, args=([self.GATEWAYS], self.program, self.stopped, 1), daemon=True).start()

    def finish_request(self, request, client_address):
        with contextlib.suppress(OSError), self.tls.wrap_socket(request, server_side=True) as secured:
            super().finish_request(secured, client_address)

    def program(self):
        gateways = self.region.api.items(self.GATEWAYS)
        self.region.exposed = bool(gateways)
        self.region.lab.publish()
        for gateway in gateways:
            meta = gateway["metadata"]
            status = {"addresses": [{"type": "Hostname", "value": self.region.balancer}],
                      "conditions": [{"type": kind, "reason": kind, "status": "True", "message": "", "observedGeneration": meta["generation"],
                                      "lastTransitionTime": meta["creationTimestamp"]} for kind in ("Accepted", "Programmed")]}
            if gateway.get("status") != status:
                self.region.api.call("PATCH", f"{self.GATEWAYS}/{meta['name']}/status", {"status": status}, MERGE)

    def __exit__(self, *_):
        self.stopped.set()
        self.shutdown()
        self.server_close()


class Region:
    """A region. Its address swallows packets until `Lab.cluster` starts it, and while it has no power."""

    space = database = SYSTEM
    machines, follower = Machines, Nodes

    def __init__(self, lab, name, number):
        self.lab, self.name, self.number, self.context = lab, name, number, f"lab-{name}"
        self.address, self.host, self.balancer = f"10.200.{number}.1", f"{name}.{PUBLIC}", f"{SYSTEM}-{name}.elb.{REGIONS[name]}.amazonaws.com"
        self.api = self.proxy = self.kubelet = self.nodes = None
        self.alive, self.exposed, self.running = False, False, contextlib.ExitStack()
        # Where the packets of people outside the region go.
        self.entrance = self.address
        swallow(f"void-{name}", [self.address])

    # --- power

    def connect(self):
        run("ip", "link", "delete", f"void-{self.name}")
        run("ip", "netns", "delete", f"void-{self.name}")
        run("ip", "addr", "add", f"{self.address}/32", "dev", "pods")

    def start(self, zones):
        self.connect()
        self.api = Api(self.lab.scratch / self.name, "--network", self.number, "--zones", " ".join(zones), "--nodes", 1, "--lean", "--run-jobs",
                       "--run-probes", "--storage-classes", "standard", "--default-class", "standard", "--volumes", 16, "--crds-of", self.lab.tree)
        installed = max(path.name for path in pathlib.Path("/usr/lib/postgresql").iterdir())
        self.kubelet = self.machines(self.name, self.api, None, [pathlib.Path(patroni_bin()).parent], (installed, VERSION), spared, SYSTEM)
        self.lab.store.serves(self.kubelet)
        self.kubelet.resolve(f"10.200.{self.number}.53")
        self.work()

    def work(self):
        """Starts what runs beside the control plane."""
        self.proxy = self.kubelet.proxy = Proxy(self.api)
        self.running.callback(self.proxy.stop)
        wait(f"{self.name}: the control plane runs", PATIENCE, lambda: self.proxy.names)
        self.nodes = self.running.enter_context(self.follower(self.kubelet, SYSTEM, self.lab.bin / self.context))
        self.running.enter_context(self.controllers())
        self.alive = True

    def controllers(self):
        """What the cluster has beyond Kubernetes itself, as a context."""
        return Balancer(self)

    def power_off(self):
        """Kills the pods and the control plane. The network goes first, so no peer sees a connection end."""
        if not self.alive:
            raise Failure(f"{self.name} has no power")
        self.alive = False
        self.nodes.stopped.set()
        self.nodes.thread.join(60)
        addresses = [self.address, *re.findall(rf"inet (10\.{self.number}\.\S+)/32", run("ip", "addr", "show", "dev", "pods"))]
        run("ip", "-batch", "-", given="".join(f"addr del {address}/32 dev pods\n" for address in addresses))
        swallow(f"void-{self.name}", addresses)
        for key in list(self.kubelet.processes):
            self.kubelet.kill(key)
        run(LAB / "cluster", "off", self.api.directory)
        self.running.close()
        self.lab.publish()

    def power_on(self):
        """Starts the control plane with its old data. The pods follow, on their old disks; `whole` tells when they are back."""
        self.connect()
        run(LAB / "cluster", "on", self.api.directory)
        self.work()

    def stop(self):
        self.alive = False
        self.running.close()
        if self.kubelet:
            self.kubelet.stop()
        if self.api:
            run(LAB / "cluster", "off", self.api.directory)

    # --- partition

    def cut_off(self):
        """The region runs on and reaches the object store. The other regions and `Lab.env` get no answer from it; `api` still does."""
        (self.nodes.directory / "cut-off").touch()
        self.route("add", NOWHERE)

    def reconnect(self):
        (self.nodes.directory / "cut-off").unlink()
        self.route("delete", self.address)

    def route(self, verb, entrance):
        """Pods reach another region only through its Services, so the rules drop what those send. lab/cluster sets the ranges."""
        pairs = [pair for pair in itertools.permutations(range(1, len(REGIONS) + 1), 2) if self.number in pair]
        run("ip", "-batch", "-", given="".join(f"rule {verb} from 10.{a}.0.0/16 to 10.{64 + 8 * b}.0.0/13 blackhole\n" for a, b in pairs))
        self.entrance = entrance
        self.lab.write_kubeconfig()
        self.lab.publish()

    # --- what people do

    def kubectl(self, *words, given=None):
        return self.lab.run("kubectl", "--context", self.context, "--namespace", SYSTEM, *words, given=given)

    def certificate(self, stem, common_name, hosts):
        return certificate(self.lab.store.directory, f"{self.name}-{stem}", common_name, hosts)

    def provide(self, tree=None):
        """Makes the namespace and the Secrets that the README of the tree lists. All regions get the same passwords and authority."""
        text = (pathlib.Path(tree or self.lab.tree) / "README.md").read_text(encoding="utf-8").replace("\\", "")
        names = dict(re.findall(r"^- In the Secret (\S+) a certificate .*?names? (\*\..*?)\.(?= |$)", text, re.M))
        # The tree may be older than this region.
        names[f"{POSTGRES}-tls"] += f", main.{self.name}.{SYSTEM}.{ZONE}"
        objects = [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": SYSTEM}}]
        for name, rows in itertools.groupby(re.findall(r"^\| `(\S+)` \| `(\S+)` \|", text, re.M), lambda row: row[0]):
            data = {key: self.lab.password(name, key) for _, key in rows}
            if "tls.crt" in data:
                files = self.certificate(name, POSTGRES, names[name].split(", ") if name in names else [PUBLIC, self.host])
                data = {key: file.read_text() for key, file in zip(("tls.key", "tls.crt", "ca.crt"), files)}
            if "userlist.txt" in data:
                data["userlist.txt"] = f'"{SYSTEM}" "{data["application-password"]}"\n"monitor" "{data["monitoring-password"]}"\n'
            objects.append({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "stringData": data})
        for one in objects:
            path = f"/api/v1/namespaces/{SYSTEM}" + (f"/secrets/{one['metadata']['name']}" if one["kind"] == "Secret" else "")
            self.api.call("PATCH", f"{path}?fieldManager=people&force=true", one, "application/apply-patch+yaml")

    def apply(self, tree):
        self.kubectl("apply", "--server-side", "--field-manager=hagen", "--validate=strict", "-k", pathlib.Path(tree) / self.name / "kubernetes")

    def boot(self, tree):
        """Applies the region's part of the tree, and waits until it serves."""
        self.apply(tree)
        self.wait_until_serving(tree)

    def wait_until_serving(self, tree):
        directory = pathlib.Path(tree) / self.name / "kubernetes"
        role = "Standby Leader" if re.search(r"^ +standby_cluster:", (directory / f"{POSTGRES}.yaml").read_text(encoding="utf-8"), re.M) else "Leader"
        wait(f"{self.name}: one {role}, the others stream", PATIENCE, lambda: self.whole(role), startup=True)
        scalers = f"/apis/autoscaling/v2/namespaces/{SYSTEM}/horizontalpodautoscalers"
        count = lambda name: sum(Nodes.owner(pod) == name for pod in self.nodes.pods.values())
        wait(f"{self.name}: the services have their minimum of pods", PATIENCE,
             lambda: all(count(one["spec"]["scaleTargetRef"]["name"]) >= one["spec"]["minReplicas"] for one in self.api.items(scalers)), startup=True)
        wait(f"{self.name}: all pods are Ready", PATIENCE,
             lambda: self.serves() and all(is_ready(pod) for pod in self.nodes.pods.values() if "job-name" not in pod["metadata"]["labels"]), startup=True)

    # --- what a test asks

    def serves(self):
        """Whether the region has a Gateway and a ready pod of the public service."""
        return self.alive and self.exposed and any(ends for key, ends in self.proxy.endpoints.items() if key[:2] == (SYSTEM, SERVICE))

    @property
    def pods(self):
        """The pods of the members of PostgreSQL."""
        return sorted(name for name in self.nodes.pods if re.fullmatch(rf"{POSTGRES}-\d+", name))

    def states(self):
        return states(self.kubelet, self.pods)

    def whole(self, role="Leader"):
        """Whether there is one leader of that kind, and the others stream from it."""
        with contextlib.suppress(Failure):
            return is_whole(self.kubelet, self.pods, role)
        return False

    def leader(self):
        """The pod of the leader or standby leader."""
        for member, (role, _) in self.states().items():
            if "Leader" in role:
                return member.removesuffix(f"-{self.name}")
        raise Failure(f"{self.name} has no leader")

    def sql(self, text, pod=None):
        """Runs the text as the superuser in the services' database; on the leader unless a pod is named."""
        return subscribing.sql(self, pod or self.leader(), text)

    def writer(self, name=None):
        """Starts a client that writes rows (client, n) into the table `written` through this region's pool."""
        import psycopg

        pool = self.api.get(f"/api/v1/namespaces/{SYSTEM}/services/{POSTGRES}-pool")["spec"]
        login = {"host": pool["clusterIP"], "port": pool["ports"][0]["port"], "user": SYSTEM, "dbname": SYSTEM,
                 "password": self.lab.password(POSTGRES, "application-password"), "tcp_user_timeout": 10000}

        def table():
            try:
                with psycopg.connect(**login, connect_timeout=10, autocommit=True) as connection:
                    connection.execute("CREATE TABLE IF NOT EXISTS written (client text, n int, PRIMARY KEY (client, n))")
            except psycopg.Error as error:
                raise Failure(str(error)) from error
            return True
        wait(f"{self.name}: the pool takes writes", PATIENCE, table)
        writer = Writer(name or f"{self.name}-{next(self.lab.writers)}", login, keep=True)
        self.lab.stack.callback(writer.done.set)
        writer.start()
        return writer


class Lab:
    """The network, the stand-ins for AWS, and the regions. `env` is the environment of a person who works on them."""

    region = Region

    def __init__(self, tree):
        if os.environ.get("HAGEN_INSIDE") != "1":
            raise Failure("the lab changes addresses and /etc/hosts: call regions.enter() first")
        self.tree, self.regions, self.passwords, self.writers = pathlib.Path(tree).resolve(), {}, {}, itertools.count(1)
        self.lock, self.stopped = threading.Lock(), threading.Event()

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.scratch = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="hagen-regions-")))
            bridge()
            swallow("nowhere", [NOWHERE])
            for name, text in (("hosts", "127.0.0.1 localhost\n"), ("resolv.conf", "nameserver 127.0.0.1\n")):
                (self.scratch / name).write_text(text, encoding="utf-8")
                run("mount", "--bind", self.scratch / name, f"/etc/{name}")
                stack.callback(run, "umount", "--lazy", f"/etc/{name}")
            self.store = stack.enter_context(self.object_store())
            for number, name in enumerate(REGIONS, 1):
                self.regions[name] = self.region(self, name, number)
                stack.callback(self.regions[name].stop)
            self.equip()
            self.warm_up(stack)
            names = threading.Thread(target=self.follow, daemon=True)
            names.start()
            stack.callback(names.join)
            stack.callback(self.stopped.set)
            self.stack = stack.pop_all()
        return self

    def __exit__(self, failure, *_):
        with self.stack:
            if failure:
                self.logs()

    def object_store(self):
        return store(min(self.tree.glob(f"*/kubernetes/{POSTGRES}.yaml")), [tools() / "python3", "-c", MOTO])

    def warm_up(self, stack):
        """Starts the programs that are called often, and prepares what they work on."""
        stack.enter_context(warm_aws.serving(tools(), self.bin))
        self.run("aws", "route53", "create-hosted-zone", "--name", ZONE, "--caller-reference", "lab")

    def equip(self):
        """Makes `env`. It inherits no proxy, account or cluster from the caller."""
        self.bin, home = self.scratch / "bin", self.scratch / "home"
        self.bin.mkdir()
        home.mkdir()
        (self.bin / "real").symlink_to(tools())
        (self.bin / "kubectl").write_text(KUBECTL, encoding="utf-8")
        (self.bin / "kubectl").chmod(0o755)
        self.env = {"PATH": f"{self.bin}:{os.environ['PATH']}", "HOME": str(home), "USER": "lab", "LANG": "C.UTF-8",
                    "KUBECONFIG": str(self.scratch / "kubeconfig"), "CURL_CA_BUNDLE": str(self.store.trust), "SSL_CERT_FILE": str(self.store.trust),
                    "AWS_ENDPOINT_URL": "http://127.0.0.1:5000", "AWS_ACCESS_KEY_ID": "lab", "AWS_SECRET_ACCESS_KEY": "lab",
                    "AWS_DEFAULT_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true", **GO}
        self.write_kubeconfig()

    def write_kubeconfig(self):
        """All contexts and no current one, so a command that forgets --context fails."""
        each = lambda key, value: [{"name": region.context, key: value(region)} for region in self.regions.values()]
        config = {"apiVersion": "v1", "kind": "Config",
                  "clusters": each("cluster", lambda region: {"server": f"https://{region.entrance}:6443", "insecure-skip-tls-verify": True}),
                  "users": each("user", lambda region: {"token": region.api.token if region.api else "none"}),
                  "contexts": each("context", lambda region: {"cluster": region.context, "user": region.context})}
        (self.scratch / "kubeconfig.new").write_text(json.dumps(config), encoding="utf-8")
        os.replace(self.scratch / "kubeconfig.new", self.env["KUBECONFIG"])

    def cluster(self, name, zones=None):
        """Starts the bare cluster of a region: a node in each zone, a default StorageClass, and the CRDs that the tree uses."""
        region = self.regions[name]
        region.start(zones or [f"{name}-{letter}" for letter in "abc"])
        self.write_kubeconfig()
        return region

    def run(self, *call, given=None):
        """The output of a command that must succeed in `env`."""
        return run(*call, given=given, environment=self.env)

    def dns(self, tree):
        """Applies the records of a tree to the hosted zone."""
        return self.run("bash", pathlib.Path(tree) / "global/dns/apply.sh")

    def password(self, secret, key):
        return self.passwords.setdefault((secret, key), secrets.token_hex(16))

    def follow(self):
        while not self.stopped.wait(0.5):
            self.publish()

    def publish(self):
        """Writes the names that resolve everywhere. Those of a region without power stay, as its records would."""
        with self.lock:
            started = [region for region in self.regions.values() if region.nodes]
            exposed = sorted((region for region in started if region.exposed), key=lambda region: region.entrance == NOWHERE or not region.serves())
            names = [(self.store.address, self.store.host), *(pair for region in started for pair in region.proxy.external)]
            names += [(region.entrance, name) for region in exposed for name in (region.balancer, region.host)]
            names += [(region.entrance, PUBLIC) for region in exposed[:1]]
            rewrite(self.scratch / "hosts", "127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for address, name in names))
            for region in (region for region in started if region.alive):
                region.kubelet.outside = [pair for pair in names if pair not in region.proxy.external]
                region.kubelet.write_hosts(region.nodes.pods.values())

    def logs(self, lines=15):
        """Prints the end of every container's log."""
        for region in (region for region in self.regions.values() if region.kubelet):
            for log in sorted(region.kubelet.scratch.glob("*.log")):
                say(f"--- {log.stem} of {region.name}\n" + "\n".join(line[:300] for line in log.read_text(errors="replace").splitlines()[-lines:]))
