"""Machines of lab/machine with the rendered stores on them, and an administrator who types what the rendered pages say."""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import subprocess
import time

from postgres import NEW_KEY, Failure, ok, wait

MACHINE = pathlib.Path(__file__).resolve().parents[1] / "machine"
BACKUPS = "/tmp/hagen-upgrades-backups"
PASSWORD = "only-for-this-trial"
CLIENT = {"client": "10.77.0.9"}


def each(names, work):
    """Does the work for all names at once."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(work, names))


class Machines:
    def __init__(self, directory, addresses, shares):
        self.directory, self.addresses = directory, addresses | CLIENT
        os.makedirs(BACKUPS, exist_ok=True)
        self.environment = os.environ | {"MACHINE_SHARES": ":".join([BACKUPS, *map(str, shares)])}

    def start(self, name):
        address = [f"{self.addresses[name]}/24"] if name in self.addresses else []
        subprocess.run([MACHINE, "start", self.directory, name, *address], check=True, env=self.environment)

    def cut(self, name):
        subprocess.run([MACHINE, "cut", self.directory, name], check=True)

    def begin(self, name, script):
        return subprocess.Popen([MACHINE, "run", self.directory, name, "DEBIAN_FRONTEND=noninteractive", "bash", "-ec", script],
                                text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def run(self, name, script, status=0):
        process = self.begin(name, script)
        said = process.communicate()[0]
        if process.returncode != status:
            raise Failure(f"{name}: {script.splitlines()[-1]}: status {process.returncode}:\n{said[-3000:]}")
        return said

    def build(self, packages, libraries, newer):
        """Installs once and copies the disk. The libraries of the newer programs come now, so that each machine need not unpack them."""
        names = ",".join(f"IP:{address},DNS:{address}" for address in self.addresses.values())
        new = f"openssl req -x509 {' '.join(NEW_KEY)} -nodes -days 2"
        self.start("base")
        self.run("base", f"""
            install() {{ apt-get -qq update; apt-get install -qq --yes --no-install-recommends "$@"; }}
            echo 'APT::Install-Recommends "false";' > /etc/apt/apt.conf.d/lab
            mkdir -p /etc/postgresql-common/createcluster.d /etc/hagen-tls
            echo 'create_main_cluster = false' > /etc/postgresql-common/createcluster.d/hagen.conf
            echo 'deb [signed-by=/srv/postgresql/key.asc] file:/srv/postgresql bookworm-pgdg main' > /etc/apt/sources.list.d/pgdg.list
            install curl openssl {packages}
            for unit in patroni etcd haproxy pgbouncer postgresql redis-server; do systemctl disable --now $unit || :; done
            cd /etc/hagen-tls
            {new} -subj /CN=authority -keyout ca.key -out ca.crt
            {new} -subj /CN=postgres-main -keyout tls.key -out tls.crt -CA ca.crt -CAkey ca.key \
                -addext basicConstraints=CA:FALSE -addext subjectAltName={names}
            groupadd tls; chgrp tls tls.key; chmod 640 tls.key
            for account in postgres etcd redis; do usermod -aG tls $account || :; done
            printf 'deb [trusted=yes] file:%s ./\\n' {newer}/trixie {newer}/minor > /etc/apt/sources.list.d/newer.list
            install libc6 libssl3t64 {libraries}
            : > /etc/machine-id""")
        self.cut("base")
        self.copy()

    def copy(self):
        for name in self.addresses:
            upper = self.directory / name / "upper"
            upper.mkdir(parents=True)
            for part in (self.directory / "base/upper").iterdir():
                # dpkg replaces files and never writes into them, so the machines can share those of /usr.
                subprocess.run(["cp", "-al" if part.name == "usr" else "-a", part, upper], check=True)
        each(self.addresses, self.start)
        ok(f"{len(self.addresses)} machines run")


class Page:
    """A rendered page. Its first block is pasted before every command."""

    def __init__(self, machines, path, then):
        self.machines, self.path, self.then = machines, path, then
        self.text = path.read_text(encoding="utf-8")
        self.blocks = re.findall(r"^```sh\n(.*?)^```", self.text, re.M | re.S)

    def command(self, section, part):
        """The command of the section that is `part`, or else the first that contains it."""
        text = re.search(rf"^#+ {re.escape(section)}\n(.*?)(?=^#+ |\Z)", self.text, re.M | re.S)
        parts = text[1].split("```") if text else []
        commands = [span for prose in parts[::2] for span in prose.split("`")[1::2]] + [block.removeprefix("sh\n") for block in parts[1::2]]
        command = part if part in commands else next((command for command in commands if part in command), None)
        if command is None:
            raise Failure(f"{self.path.name}, {section}: no command with `{part}`")
        return command

    def script(self, host, section, part, back=None, **words):
        """The command with `words` for its placeholders. With `back`, it installs that version as the way back in `back_in` says."""
        command = self.command(section, part)
        if back:
            downgrade = self.command(words.pop("back_in", section), "upgrade --allow-downgrades").replace("OLD", back)
            command = re.sub(r"\bupgrade [a-z0-9 -]+?(?= &&|$)", downgrade, command)
        for word, value in words.items():
            command = re.sub(rf"\b{word}\b", str(value), command)
        return f"{self.blocks[0]}\n{self.then(host)}\n{command}"

    def run(self, host, section, part, expect="", status=0, **words):
        script = self.script(host, section, part, **words)
        said = self.machines.run(host, script, status)
        if not re.search(expect, said, re.M):
            raise Failure(f"{host}: `{script.splitlines()[-1]}` does not print /{expect}/:\n{said}")
        return said

    def installed(self, host, section, package):
        """The version that the page tells the administrator to note."""
        self.run(host, section, "apt-get update")
        return re.search(r"Installed: (\S+)", self.run(host, section, "apt-cache policy", PACKAGE=package))[1]

    def begin(self, host, section, part, expect):
        """A command in a terminal of its own."""
        process = self.machines.begin(host, self.script(host, section, part))
        line = process.stdout.readline()
        if expect not in line:
            raise Failure(f"{host}: {part}: {line}")
        return process


@contextlib.contextmanager
def writing(trial, what, lossless=True):
    """The client of failover-trial.md writes meanwhile."""
    machines, section = trial.machines, "The client"
    machines.run("client", "rm -f /root/acknowledged")
    client = machines.begin("client", trial.script("client", section, "write_on"))

    def progress():
        count = lambda: int(machines.run("client", "cat /root/acknowledged 2> /dev/null | wc -l"))
        before = count()
        wait("the client writes", 120, lambda: time.sleep(1) or count() >= before + 3)

    try:
        progress()
        yield
        progress()
    finally:
        trial.run("client", section, "touch")
        client.communicate()
    said = trial.run("client", section, "result", "lost: 0," if lossless else "lost: ")
    ok(f"{what}: {said.strip()}")
