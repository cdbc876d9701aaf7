"""upgrades.py OUT NEXT NEWER WORK TRIAL [STEP...]: follows upgrades.md and failover-trial.md on machines with systemd.

NEXT is the tree with the next major version, and NEWER the directory of lab/newer-packages.
"""
import json
import pathlib
import re
import sys

from playbook import REPOSITORY
from postgres import Failure, ok, say, wait
from upgrade_machines import BACKUPS, PASSWORD, Machines, Page, each, writing

EAST = ["pg-1", "pg-2", "pg-3"]
WEST = "pg-w"
UNIT = "hagen-main-"
BEFORE = "Before every upgrade"


class Postgres:
    STEPS = ("boot", "form", "kill", "power", "crash", "before", "minor", "patroni", "etcd", "etcd_back", "haproxy", "pgbouncer",
             "pgbackrest", "major", "back", "major_in_place")

    def __init__(self, out, following, newer, work):
        self.out, self.following, self.newer = out, following, newer
        addresses = dict(zip([*EAST, WEST], ["10.77.0.11", "10.77.0.12", "10.77.0.13", "10.77.0.21"]))
        self.machines = Machines(work, addresses, [out, following, newer])
        self.read(out)

    def read(self, tree):
        page = lambda region, name: Page(self.machines, tree / region / "patroni/main" / name,
                                         lambda host: f"export PGPASSWORD={PASSWORD}" if host == "client" else f"here {host}")
        self.page, self.west, self.trial = page("east", "upgrades.md"), page("west", "upgrades.md"), page("east", "failover-trial.md")

    def run(self, host, *arguments, **words):
        return (self.west if host == WEST else self.page).run(host, *arguments, **words)

    def shell(self, host, command):
        return self.machines.run(host, f"{(self.west if host == WEST else self.page).blocks[0]}\nhere {host}\n{command}")

    def install(self, tree, option="--no-start", west_first=False):
        """From archives, as ansible/README.md describes. The client's machine is the workstation."""
        self.read(tree)
        self.machines.run("client", f"""
            mkdir -p ~/secrets/passwords/postgres-main; echo {PASSWORD} > ~/secrets/passwords/postgres-main/application-password
            {tree}/global/machines/secrets.sh --no-vault --authority /etc/hagen-tls ~/secrets
            rm -rf {BACKUPS}/archives; {tree}/global/machines/pack.sh ~/secrets {BACKUPS}/archives""")
        settings = " ".join(f"{name.upper()}={value}" for name, value in REPOSITORY.items())

        def install_on(host):
            if host != WEST and west_first:
                wait("the west has tried three times to copy the east", 600,
                     lambda: int(self.machines.run(WEST, "systemctl show --value -p NRestarts hagen-main-patroni")) >= 3)
            self.machines.run(host, f"""
                cd; rm -rf {host}; tar -xzf {BACKUPS}/archives/{host}.tar.gz
                {settings} {host}/install.sh {option}""")
        each([*EAST, WEST], install_on)

    def members(self, host):
        address = self.machines.addresses[host]
        return json.loads(self.machines.run("client", f"curl -skf -m 3 https://{address}:8008/cluster"))["members"]

    def healthy(self, host=EAST[0]):
        """Waits for the whole region. Returns the leader and then the others, the synchronous standby first."""
        def probe():
            members = self.members(host)
            roles = [member["role"] for member in members]
            if host == WEST:
                return [member["state"] for member in members] == ["streaming"]
            if sorted(roles) == ["leader", "replica", "sync_standby"] and sum(member["state"] == "streaming" for member in members) == 2:
                return [members[roles.index(role)]["name"] for role in ("leader", "sync_standby", "replica")]
            return None
        return wait(f"the members around {host} stream", 240, probe)

    def boot(self):
        packages = "postgresql-15 pgbackrest etcd-server etcd-client haproxy pgbouncer patroni python3-etcd"
        self.machines.build(packages, "libllvm19 libicu76", self.newer)

    def form(self):
        self.machines.run(EAST[0], f"chown -R postgres {BACKUPS}")
        self.install(self.out, "", west_first=True)
        leader = self.healthy()[0]
        self.healthy(WEST)
        # One thing of each kind that a major upgrade must carry over.
        self.shell(leader, """ctl edit-config --force --pg work_mem=5MB
            as_account sh -c 'PGPASSWORD=$PATRONI_SUPERUSER_PASSWORD psql -c "CREATE EXTENSION pg_stat_statements"'""")

    def kill(self):
        leader, other, _ = self.healthy()
        with writing(self.trial, "the leader's processes are killed"):
            self.trial.run(leader, "Kill the leader", "systemctl kill")
            wait("another member leads", 90, lambda: self.trial.run(other, "Watch", "ctl list", rf"{other} .*\| Leader"))
        wait("the history has the failover", 30, lambda: self.trial.run(other, "Watch", "ctl history", other))
        self.trial.run(other, "Watch", "journalctl", "promoted self")
        self.trial.run(leader, "Failback and cleanup", "systemctl start")

    def power(self):
        leader, other, _ = self.healthy()
        with writing(self.trial, "the leader's power is cut"):
            self.machines.cut(leader)
            wait("another member leads", 90, lambda: self.trial.run(other, "Watch", "ctl list", rf"{other} .*\| Leader"))
        self.machines.start(leader)

    def crash(self):
        leader = self.healthy()[0]
        with writing(self.trial, "PostgreSQL alone is killed"):
            self.trial.run(leader, "Kill the leader", "postmaster.pid")
        self.trial.run("client", "Failback and cleanup", "DROP TABLE")

    def switch(self, leader, candidate):
        section = "A switchover"
        holders = [self.page.begin(host, section, "hold-clients.sh", "waits") for host in EAST]
        self.run(leader, section, "ctl switchover", MEMBER=candidate)
        for holder in holders:
            said = holder.communicate()[0]
            if holder.returncode:
                raise Failure(said)

    def before(self):
        self.run(self.healthy()[0], BEFORE, "ctl list", "Leader")
        for host in [*EAST, WEST]:
            self.run(host, BEFORE, "list-unit-files", "^0 unit files listed", status=1)

    def there_and_back(self, package, upgrade):
        """Upgrades, goes back, and upgrades again. `upgrade` gets the words for the client's line, and the version to go back to."""
        old = self.page.installed(EAST[0], BEFORE, package)
        for words, back in [(package, None), (f"{package} goes back", old), (f"{package} again", None)]:
            upgrade(words, back)
            versions = {self.page.installed(host, BEFORE, package) for host in EAST}
            if len(versions) != 1 or (versions == {old}) != bool(back):
                raise Failure(f"{words}: it had {old}, and now has {versions}")

    def minor(self):
        section = "PostgreSQL: a minor release"

        def member(host, back):
            self.run(host, section, "upgrade postgresql", back=back)
            self.healthy(host)
            ok(f"{host}: {self.run(host, section, 'server_version').split()[-1]}")

        def upgrade(words, back):
            leader, *others = self.healthy()
            with writing(self.trial, words):
                for host in [WEST, *others]:
                    member(host, back)
                self.switch(leader, self.healthy()[1])
                self.healthy()
                member(leader, back)

        self.there_and_back("postgresql-15", upgrade)

    def patroni(self):
        section, leader = "Patroni", self.healthy()[0]

        def upgrade(words, back):
            with writing(self.trial, words):
                self.run(leader, section, "ctl pause")
                holders = [self.page.begin(host, section, "hold.sh", "held") for host in EAST]
                for host in sorted(EAST, key=lambda host: host == leader):
                    self.run(host, section, "upgrade patroni", back=back)
                    wait(f"{host} runs that Patroni", 60, lambda: self.run(host, section, '"version"', '"4.0' if back else '"4.1'))
                self.run(leader, section, "ctl resume")
                each(holders, lambda holder: holder.communicate())
                if self.healthy()[0] != leader:
                    raise Failure("the leader changed")

        self.there_and_back("patroni", upgrade)

    def etcd(self):
        section = "etcd"

        def member(host, **words):
            self.run(host, section, "etcd-server=" if words else "upgrade etcd-server", **words)
            wait("etcd is healthy", 60, lambda: self.run(host, section, "endpoint health"))

        with writing(self.trial, "etcd"):
            self.run(EAST[0], section, "snapshot save")
            old = self.machines.run(EAST[0], "dpkg-query -W -f '${Version}' etcd-server")
            member(EAST[0])
            member(EAST[0], OLD=old)
            for host in EAST:
                member(host)
            self.run(EAST[0], section, "endpoint status", r"(?s)( 3\.5\..*){3}")

    def etcd_back(self):
        section, leader = "Roll back etcd", self.healthy()[0]
        old = re.search(r"3\.4\S+", self.machines.run(leader, "apt-cache madison etcd-server"))[0]
        with writing(self.trial, "etcd goes back"):
            self.run(leader, section, "ctl pause")
            for part in ("systemctl stop", "systemctl start"):
                each(EAST, lambda host, part=part: self.run(host, section, part, OLD=old))
            wait("Patroni has written its keys", 90, lambda: self.run(leader, section, "ctl list", rf"{leader} .*\| Leader[\s\S]*Maintenance mode: on"))
            self.run(leader, section, "ctl resume")
            if self.healthy()[0] != leader:
                raise Failure("the leader changed")

    def haproxy(self):
        def upgrade(words, back):
            with writing(self.trial, words):
                for host in EAST:
                    self.run(host, "HAProxy", "upgrade haproxy", back=back)
                    self.run(host, "HAProxy", "systemctl restart")
                    self.run(host, "HAProxy", "running ", "version 2" if back else "version 3")

        self.there_and_back("haproxy", upgrade)

    def pgbouncer(self):
        def upgrade(words, back):
            with writing(self.trial, words):
                for host in EAST:
                    self.run(host, "PgBouncer", "upgrade pgbouncer", back=back)
                    self.run(host, "PgBouncer", "running ", r"PgBouncer 1\.1" if back else r"PgBouncer 1\.2")

        self.there_and_back("pgbouncer", upgrade)

    def pgbackrest(self):
        def upgrade(words, back):
            each([*EAST, WEST], lambda host: self.run(host, "pgBackRest", "upgrade pgbackrest", back=back))
            self.run(self.healthy()[0], "pgBackRest", "backup-full")
            ok(f"{words}: a backup works")

        self.there_and_back("pgbackrest", upgrade)

    def stop(self, section, leader, others):
        each(EAST, lambda host: self.run(host, section, "haproxy"))
        self.run(leader, section, "ctl list")
        for host in [WEST, *others, leader]:
            self.machines.run(host, self.page.script(leader, section, f"stop {UNIT}patroni").splitlines()[-1])

    def start(self, first, version):
        section = "Start"
        others = [host for host in EAST if host != first]
        each(others, lambda host: self.run(host, section, "start-over.sh"))
        wait("the keys are forgotten", 60, lambda: self.run(first, section, "adopt"))
        self.run(first, section, "finish")
        each(others, lambda host: self.run(host, section, f"systemctl start {UNIT}patroni"))
        self.healthy()
        each(EAST, lambda host: self.run(host, section, "haproxy"))
        self.run(first, section, "server_version", rf"\b{version}0")
        self.shell(first, "ctl show-config | grep 'work_mem: 5MB'")

    def settle(self, first):
        each(EAST, lambda host: self.run(host, "Afterwards", "backup-server"))
        self.run(first, "Afterwards", "backup-full")
        self.west.run(WEST, "PostgreSQL: a major release", "--forget-cluster")
        self.west.run(WEST, "PostgreSQL: a major release", f"systemctl start {UNIT}patroni")
        self.healthy(WEST)

    def major(self, wanted="pg-1"):
        leader, synchronous, _ = self.healthy()
        # Patroni hands over only to the synchronous standby.
        for host in [] if wanted in (leader, synchronous) else [synchronous]:
            self.machines.run(host, f"systemctl stop {UNIT}patroni")
            wait(f"{wanted} is synchronous", 60, lambda: any(m["name"] == wanted and m["role"] == "sync_standby" for m in self.members(leader)))
            self.machines.run(host, f"systemctl start {UNIT}patroni")
        if leader != wanted:
            self.switch(leader, wanted)
        leader, *others = self.healthy()
        each([*EAST, WEST], lambda host: self.machines.run(host, self.page.script(leader, "Prepare", "postgresql-NEW", NEW=17)))
        self.run(leader, "Prepare", "--dry-run", "Clusters are compatible", NEW=17)
        self.run(leader, "Convert", "convert", "Patroni runs", status=3, NEW=17)
        with writing(self.trial, f"major release on {leader}"):
            self.stop("Stop", leader, others)
            self.run(others[0], "Convert", "convert", "standby", status=3, NEW=17)
            wait("pg_upgrade has run", 90, lambda: self.run(leader, "Convert", "convert", NEW=17))
            self.install(self.following)
            self.start(leader, 17)
        self.settle(leader)

    def back(self):
        leader, *others = self.healthy()
        self.stop("Stop", leader, others)
        self.install(self.out)
        section = "Roll back a major release"
        old = self.machines.run("pg-2", "ls -d /var/lib/postgresql/fixed.2*").split()[0]
        self.run("pg-2", section, "mv ", MOVED=old)
        self.start("pg-2", 15)
        ok(f"back on the former standby: {self.trial.run('client', 'The client', 'result').strip()}")
        self.settle("pg-2")

    def major_in_place(self):
        each(EAST, lambda host: self.machines.run(host, "rm -rf /var/lib/postgresql/17/main"))
        self.major("pg-2")


class Redis:
    STEPS = ("boot", "guards", "kill", "power", "patch", "upgrade")

    def __init__(self, directory, newer, work):
        self.directory, self.newer, self.unit = directory, newer, f"redis-{directory.name}"
        self.sentinel = directory.name == "queue"
        rows = re.findall(r"^\| ([qr]-\d) \| ([\d.]+) \| (/\S+) \| (/\S+) \|", (directory / "README.md").read_text(), re.M)
        self.rows = [(name, config.removesuffix("/redis.conf"), data) for name, _, config, data in rows]
        self.nodes = {name: address for name, address, _, _ in rows}
        self.machines = Machines(work, self.nodes, [directory, newer])
        then = lambda host: "" if host == "client" else f"cd {directory}"
        self.page, self.trial = (Page(self.machines, directory / name, then) for name in ("upgrades.md", "failover-trial.md"))

    def boot(self):
        self.machines.build("redis-server", "", self.newer)
        self.machines.run("client", f"sh {self.directory}/secrets.sh {BACKUPS}/{self.unit}")
        for name, config, data in [*self.rows, ("client", *self.rows[0][1:])]:
            self.machines.run(name, f"install -d -o redis {config} {data}; install -o redis -m 600 {BACKUPS}/{self.unit}/* {config}")
            if name != "client":
                self.machines.run(name, f"cp {self.directory}/{name}/* {config}; cp {config}/*.service /etc/systemd/system")
        for unit in [f"{self.unit}-sentinel"] * self.sentinel + [self.unit]:
            each(self.nodes, lambda name: self.machines.run(name, f"systemctl daemon-reload; systemctl enable --now {unit}"))
        self.machines.run("client", f"sh {self.directory}/bootstrap.sh")

    def owner(self):
        return self.trial.run("client", "Kill the primary", "owner", r"\S").strip()

    def healthy(self):
        name = next(iter(self.nodes))
        wait("the store is healthy", 120, lambda: self.page.run(name, "Steps", "--dry-run", NODE=name))

    def guards(self):
        self.healthy()
        first, second, *_, last = self.nodes
        restart = lambda words, status: self.machines.run(first, f"sh {self.directory}/restart.sh {words}", status)
        for words, status in [("--help", 0), ("", 2), (f"--what {first}", 2), ("nobody", 2), (second, 3)]:
            restart(words, status)
        self.machines.run(last, f"systemctl stop {self.unit}")
        restart(f"--force {first}", 3)
        self.machines.run(last, f"systemctl start {self.unit}")
        ok("restart.sh refuses wrong usage, the wrong host, and a store that is not healthy")

    def fail(self, what, how, back):
        self.healthy()
        owner = self.owner()
        with writing(self.trial, what, lossless=False):
            how(owner)
            wait("a replica takes over", 90, lambda: self.owner() != owner)
        back(owner)
        self.healthy()
        self.trial.run(owner, "Failback and cleanup", "failback.sh")

    def kill(self):
        self.fail("the primary is killed", lambda name: self.trial.run(name, "Kill the primary", "systemctl kill"),
                  lambda name: self.trial.run(name, "Failback and cleanup", "systemctl start"))

    def power(self):
        self.fail("the primary's power is cut", self.machines.cut, self.machines.start)
        self.trial.run("client", "Failback and cleanup", " del ")

    def replicas_first(self):
        self.healthy()
        roles = dict(line.split()[:2] for line in self.page.run(next(iter(self.nodes)), "Steps", "versions").splitlines())
        return sorted(self.nodes, key=lambda name: roles[name] == "master")

    def patch(self):
        """To Debian's security update and back. apt would prefer the newest release, so both name their version."""
        first, section = next(iter(self.nodes)), "Before you begin"
        self.page.run(first, section, "list-unit-files", "^0 unit files listed", status=1)
        old = self.page.installed(first, section, "redis-server")
        patched = next(version for version in re.findall(r"\| +(5:7\S+)", self.machines.run(first, "apt-cache madison redis-server")) if version != old)
        for version in (patched, old):
            with writing(self.trial, f"Redis {version}"):
                for name in self.replicas_first():
                    self.page.run(name, "Steps", "upgrade redis-server", re.escape(version), back=version, back_in="Rollback")
                    self.page.run(name, "Steps", "restart.sh NODE", "with version 7", NODE=name)
        self.page.run(first, "Steps", "journalctl", r"\d+:[MS] .* Synchronization with replica|\d+:S .* sync: Finished with success")

    def upgrade(self):
        first, order = next(iter(self.nodes)), self.replicas_first()
        old = self.page.installed(first, "Before you begin", "redis-server")

        def node(name):
            self.page.run(name, "Steps", "upgrade redis-server")
            say(self.page.run(name, "Steps", "restart.sh NODE", "with version 8", NODE=name).rstrip())

        with writing(self.trial, "Redis"):
            node(order[0])
            data = next(data for name, _, data in self.rows if name == order[0])
            self.page.run(order[0], "Rollback", "mktemp", OLD=old, DATA=data)
            self.healthy()
            self.page.run(first, "Steps", "versions", rf"^{order[0]} slave 7")
            for name in order:
                node(name)
            for name in order if self.sentinel else []:
                self.page.run(name, "Steps", "--sentinel", "with version 8", NAME=name)
            self.page.run(first, "Steps", "failback.sh")


def main():
    out, following, newer, work = map(pathlib.Path, sys.argv[1:5])
    name, *steps = sys.argv[5:]
    trial = Postgres(out, following, newer, work) if name == "postgres" else Redis(out / "east/redis" / name, newer, work)
    try:
        for step in steps or trial.STEPS:
            getattr(trial, step)()
    except Failure as error:
        sys.exit(f"    FAILED  {error}")


if __name__ == "__main__":
    main()
