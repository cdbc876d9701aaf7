"""Five machines in two sites, with TLS: installed over SSH and from archives, changed while a client writes, and cut off."""
import concurrent.futures
import os
import pathlib
import re
import shutil
import subprocess
import sys
import textwrap
import time

import faults
from derived import Scenario, Stall
from playbook import REPOSITORY, Administrator, expect
from postgres import NEW_KEY, Failure, ok, patroni_bin, wait

LAB = pathlib.Path(__file__).resolve().parent.parent
BLUEPRINT = LAB.parent / "blueprints/own/machines.yaml"
MACHINES = {"east-1": "10.77.0.11", "east-2": "10.77.0.12", "east-3": "10.77.0.13", "west-1": "10.77.0.21", "west-2": "10.77.0.22"}
EAST, WEST, SHARE = "10.77.0.10", "10.77.0.20", pathlib.Path("/tmp/hagen-share")
# Each program reads its password in another syntax.
AWKWARD = "a \"b\" 'c' \\d $e `f` :g #h %i {{ j }}"


def run(*command, status=0, **options):
    done = subprocess.run([str(word) for word in command], text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False, **options)
    if done.returncode != status:
        raise Failure(f"{' '.join(map(str, command))} ended with {done.returncode}:\n{done.stdout}")
    return done.stdout.strip()


class Sites:
    def __init__(self, work, disks):
        self.work, self.tree, self.disks = work, work / "tree", disks
        self.render(BLUEPRINT.read_text())
        (work / "archives").mkdir()
        SHARE.mkdir()
        run("ip", "address", "add", "10.77.0.1/24", "dev", "machines")
        for name in MACHINES:
            self.boot(name)
        ssh = f"-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o IdentityFile={self.disks}/id"
        self.admin = Administrator(self.tree, work, "-u", "root", f"--ssh-common-args={ssh}", "-ehagen_wait=240")

    def render(self, text):
        (self.work / "blueprint.yaml").write_text(text)
        run(os.environ["HAGEN"], "render", self.work / "blueprint.yaml", "-o", self.tree)

    def boot(self, name, address=None):
        # The machine keeps its output open, so nothing may wait for the end of that.
        subprocess.run([LAB / "machine", "start", self.disks, name, f"{address or MACHINES[name]}/24"], check=True,
                       env=dict(os.environ, MACHINE_SHARES=f"{SHARE}:{self.work}/archives"))

    def on(self, name, script, status=0):
        return run(LAB / "machine", "run", self.disks, name, "bash", "-ec", script, status=status)

    def client(self):
        return {"PGPASSWORD": AWKWARD, "PGSSLMODE": "verify-full", "PGSSLROOTCERT": f"{self.admin.secrets}/authorities/postgres-main/ca.crt"}

    def sql(self, address, query):
        return run("psql", "-XAtq", f"host={address} port=6432 user=sites dbname=sites connect_timeout=5", "-c", query, env=os.environ | self.client())

    def member(self, path):
        """The machine of the east whose Patroni answers 200 there."""
        ask = lambda address: subprocess.run(["curl", "-skf", "-m", "3", "-o", "/dev/null", f"https://{address}:8008/{path}"], check=False)
        return [name for name, address in MACHINES.items() if name.startswith("east") and ask(address).returncode == 0]

    def redis(self, name, *words):
        tls = " ".join(f"--{option} /etc/hagen/redis-tls/{file}" for option, file in (("cacert", "ca.crt"), ("cert", "tls.crt"), ("key", "tls.key")))
        return self.on(name, f"REDISCLI_AUTH=$(cat /etc/redis/operator-password) runuser -u redis -- redis-cli -e --user operator --tls {tls} -h {MACHINES[name]} {' '.join(words)}")


class Writer(faults.Writer):
    """A client of the virtual address."""

    def __init__(self, sites):  # pylint: disable=super-init-not-called
        self.sites, self.out, self.since = sites, sites.work / f"writer-{time.monotonic_ns()}.log", time.time()
        self.out.touch()
        dsn = f"host={EAST} port=6432 user=sites dbname=sites tcp_user_timeout=3000"
        self.process = subprocess.Popen([f"{patroni_bin()}/python", LAB / "python/writer.py", self.out, "0.05", dsn], env=sites.client())
        wait("a client writes through the virtual address", 60, lambda: self.told()[0])

    def end(self):
        """The longest pause and the errors. No acknowledged row may be missing."""
        now = time.time()
        wait("it still writes", 120, lambda: self.told()[0][-1][0] > now + 1)
        acks, errors = self.stop()
        kept = set(map(int, self.sites.sql(EAST, "SELECT n FROM written").split()))
        if lost := {n for _, n in acks} - kept:
            raise Failure(f"{len(lost)} acknowledged rows are lost")
        return round(faults.outage(acks, self.since), 1), errors, len(acks)


def authority(directory):
    """An authority below a root, as companies have them."""
    directory.mkdir()
    new = ["openssl", "req", *NEW_KEY, "-nodes", "-days", "800", "-x509", "-addext", "keyUsage=keyCertSign"]
    run(*new, "-subj", "/CN=root", "-keyout", directory / "root.key", "-out", directory / "root.crt")
    run(*new, "-subj", "/CN=databases", "-CA", directory / "root.crt", "-CAkey", directory / "root.key", "-keyout", directory / "ca.key", "-out", directory / "ca.crt")
    (directory / "ca.crt").write_text((directory / "ca.crt").read_text() + (directory / "root.crt").read_text())
    return directory


def install(sites):
    admin = sites.admin
    for name in ("postgres-main/application-password", "postgres-main/replication-password", "postgres-main/monitoring-password", "redis-queue/replica-password"):
        (admin.secrets / "passwords" / name).parent.mkdir(parents=True, exist_ok=True)
        (admin.secrets / "passwords" / name).write_text(f"{AWKWARD}\r\n")
    admin.make_secrets()
    if "changed" in admin.make_secrets():
        raise Failure("a second run of secrets.sh changes something")
    admin.play("--limit", "region_east")
    ok(f"the playbook installs the east over SSH ({admin.seconds} s)")
    admin.run(r"pack\.sh")
    run("sh", "-c", f"mv {sites.work}/*-archives/* {sites.work}/archives/")
    unpack = lambda name: f"cd /root && tar -xzf {sites.work}/archives/{name}.tar.gz && " + " ".join(f"{k.upper()}={v}" for k, v in REPOSITORY.items())
    expect(sites.on("west-1", f"{unpack('west-2')} west-2/install.sh", status=3), "west-2 has the address 10.77.0.22")
    expect(sites.on("west-1", f"{unpack('west-1')} west-1/install.sh --dry-run; ! test -e /etc/patroni"), "would change: write /etc/patroni/patroni.yml")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: sites.on(name, f"{unpack(name)} {name}/install.sh"), ("west-1", "west-2")))
    if "changed:" in (said := sites.on("west-1", "/root/west-1/install.sh")):
        raise Failure(f"a second run of install.sh: {said}")
    ok("install.sh installs the west from archives, refuses another machine's, and changes nothing the second time")
    admin.changes_nothing("the playbook after both")
    sites.sql(EAST, "CREATE TABLE first AS SELECT 1 AS n")
    wait("the west has the row, read through its virtual address with verify-full", 60, lambda: sites.sql(WEST, "SELECT n FROM first") == "1")


def accounts(sites):
    """Each account reads its own secrets and no others."""
    files = {"/etc/hagen/tls/tls.key": "etcd postgres", "/etc/hagen/redis-tls/tls.key": "redis", "/etc/patroni/main.env": "",
             "/etc/patroni/userlist.txt": "postgres", "/etc/redis/secrets.conf": "redis"}
    for file, readers in files.items():
        found = sites.on("east-1", f"for who in etcd haproxy nobody postgres redis; do if runuser -u $who -- test -r {file}; then echo $who; fi; done")
        if found.split() != readers.split():
            raise Failure(f"{file} is readable for {found.split()}")
    sites.on("east-1", "runuser -u haproxy -- test -r /etc/hagen/tls/ca.crt; ! runuser -u redis -- test -w /etc/redis")
    leader = sites.member("primary")[0]
    expect(sites.on(leader, "journalctl -u hagen-main-backup-full --output cat"), "files read from standby")
    expect(sites.on("east-1", "curl -s 10.77.0.11:9121/metrics"), "redis_up 1")
    if not list(SHARE.glob("redis/**/manifest.json")):
        raise Failure("Redis has no first snapshot")
    ok("every account reads its own secrets and no others; the first backups exist, PostgreSQL's read from a standby")


def change(sites):
    admin, writer = sites.admin, Writer(sites)
    sites.redis("east-1", "set", "kept", "yes")
    sites.render(BLUEPRINT.read_text().replace("64Mi", "96Mi").replace("pool: {", "pool: {size: 15, ").replace("router:", "router:\n      interval: 1s"))
    admin.make_secrets("--name", "db.example.com")
    said = admin.play("--limit", "east-2", "-vvv", dry=True)
    expect(said, "would change: reload hagen-main-haproxy.service for /etc/patroni/haproxy.cfg", "would change: restart redis-queue.service for /etc/redis/redis.conf")
    # An interrupted run must not forget its reloads.
    admin.play("--tags", "install")
    expect(admin.play(), "changed: reload hagen-main-pgbouncer.service", "changed: restart redis-queue.service")
    for address, port, starts in ((EAST, 6432, "postgres"), (EAST, 5000, "postgres"), ("10.77.0.12", 8008, None), ("10.77.0.12", 6379, None)):
        said = subprocess.run(f"openssl s_client -connect {address}:{port} {f'-starttls {starts}' if starts else ''} | openssl x509 -noout -ext subjectAltName",
                              shell=True, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False).stdout
        expect(said, "db.example.com")
    for name in ("east-1", "east-2", "east-3"):
        expect(sites.redis(name, "config", "get", "maxmemory") + sites.redis(name, "get", "kept"), str(96 << 20), "yes")
    ok("a change reaches HAProxy, PgBouncer and every Redis node, and all serve the new certificate")
    new = authority(sites.work / "company")
    trusted, old = admin.secrets / "trusted.crt", "".join(p.read_text() for p in admin.secrets.glob("authorities/*/ca.crt"))
    for text, options, replace in (((new / "ca.crt").read_text(), (), "false"), (old, ("--authority", new), "false"), ("", ("--authority", new), "true")):
        trusted.write_text(text)
        admin.make_secrets(*options)
        admin.play(f"-ehagen_replace_secrets={replace}")
    pause, errors, rows = writer.end()
    if errors:
        raise Failure(f"the client saw errors during the changes: {errors}")
    ok(f"the machines moved to a given authority; through all changes the client saw no error, {rows} rows, longest pause {pause} s")


def guards(sites):
    admin, text = sites.admin, (sites.work / "blueprint.yaml").read_text()
    passwords = {file: file.read_text() for file in (admin.secrets / "passwords" / name for name in ("postgres-main/superuser-password", "redis-queue/app-password"))}
    for file in passwords:
        file.unlink()
    admin.make_secrets()
    expect(admin.play("--limit", "east-1", status=2), "a password or an authority in /etc/patroni/main.env, /etc/redis/users.acl")
    sites.on("east-1", f"grep -q {next(iter(passwords.values())).strip()} /etc/patroni/main.env")
    for file, before in passwords.items():
        file.write_text(before)
    admin.make_secrets()
    sites.render(text.replace("version: 15", "version: 16"))
    expect(admin.play("--limit", "east-1", status=2), "runs PostgreSQL 15 in /var/lib/postgresql/15/main, and the new files are for 16")
    sites.render(text)
    sites.on("west-2", "systemctl disable --now hagen-main-patroni")
    expect(admin.play("--limit", "west-2"), "hagen-main-patroni.service is stopped, and stays so")
    sites.on("west-2", "! systemctl is-active hagen-main-patroni; systemctl enable --now hagen-main-patroni")
    ok("the playbook keeps the passwords and the version that are in use, and leaves a stopped member stopped")


def third_machine(sites):
    """The west gets a small machine with etcd alone. Later that machine is rebuilt."""
    admin, text = sites.admin, (sites.work / "blueprint.yaml").read_text()
    members = re.search(r"^    hosts:\n((?:      (?:east|west)-.*\n)+)", text, re.M)[1] + "      west-3: {address: 10.77.0.23, zone: west-b}\n"
    sites.render(text.replace("    router:", "    consensus:\n      kind: etcd\n      hosts:\n" + textwrap.indent(members, "  ") + "    router:"))
    admin.make_secrets("--authority", sites.work / "company")
    for rebuilt in (False, True):
        if rebuilt:
            run(LAB / "machine", "cut", sites.disks, "west-3")
            shutil.rmtree(sites.disks / "west-3")
        sites.boot("west-3", "10.77.0.23")
        said = admin.play("--limit", "region_west", status=2)
        sites.on("west-3", re.search(r"repeat the installation: (etcdctl [^\\\"\n]+)", said)[1])
        admin.play("--limit", "region_west")
        tls = "--cacert=/etc/hagen/tls/ca.crt --cert=/etc/hagen/tls/tls.crt --key=/etc/hagen/tls/tls.key"
        expect(sites.on("west-1", f"etcdctl --endpoints=https://10.77.0.21:2379 {tls} endpoint health --cluster"), "10.77.0.23:2379 is healthy")
    ok("a third machine joins the running etcd of the west with the command that the playbook prints, also after a rebuild")


def power_cut(sites):
    """The machine that has the primary and the virtual address."""
    wait("two standbys confirm commits", 120, lambda: len(sites.member("quorum")) == 2)
    leader = sites.member("primary")[0]
    others = [name for name in MACHINES if name.startswith("east") and name != leader]
    for name in others:
        sites.on(name, "systemctl stop hagen-main-keepalived")
    wait("the primary's machine holds the address", 30, lambda: EAST in sites.on(leader, "ip -brief address"))
    for name in others:
        sites.on(name, "systemctl start hagen-main-keepalived")
    writer, stall = Writer(sites), Stall()
    time.sleep(8)
    run(LAB / "machine", "cut", sites.disks, leader)
    wait("another machine takes the address", 30, lambda: any(EAST in sites.on(name, "ip -brief address") for name in others))
    wait("another member leads", 90, lambda: sites.member("primary"))
    pause, _, rows = writer.end()
    Scenario([BLUEPRINT], "postgres-host", "postgres.main", None).outage(f"power cut, 0 of {rows} rows lost", pause, 2 * faults.INTERVAL, stall.end())
    sites.boot(leader)
    wait("after its boot the machine is a standby, without any command", 180, lambda: leader in sites.member("replica"))
    wait("and its Redis has the key", 120, lambda: sites.redis(leader, "get", "kept") == "yes")
    sites.sql(EAST, "INSERT INTO first VALUES (2)")
    wait("the west follows the new primary", 180, lambda: sites.sql(WEST, "SELECT max(n) FROM first") == "2")


def main(work, disks):
    sites = Sites(work, disks)
    for part in (install, accounts, change, guards, third_machine, power_cut):
        part(sites)
    sites.admin.changes_nothing("the playbook at the end")


if __name__ == "__main__":
    try:
        main(*map(pathlib.Path, sys.argv[1:]))
    except Failure as failure:
        sys.exit(f"FAILED  {failure}")
