"""Two plain PostgreSQL servers, and the script transfer.sh of a migration plan between them."""
import base64
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

from postgres import SYSTEM_PATH, Failure

BLUEPRINT = pathlib.Path(__file__).resolve().parents[1] / "existing/migrated.yaml"
SOURCE_HOST = "192.0.2.10"
PASSWORD = "pa ss'w\"o$r\\d:@"


def debian_programs():
    return max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default=None)


class Server:
    """A running server. Its socket needs no password, and its TCP port does."""

    def __init__(self, lab, name, programs, address, locale):
        self.home = lab.home / name
        self.home.mkdir()
        shutil.chown(self.home, "postgres")
        self.env = {"PATH": f"{programs}:{SYSTEM_PATH}", "HOME": str(self.home), "TMPDIR": str(self.home), "PGHOST": str(self.home),
                    "PGDATA": f"{self.home}/data"}
        self.run("initdb", "--auth-local=trust", "--auth-host=reject", "--no-sync", "--encoding=UTF8", f"--locale={locale}")
        (self.home / "data/pg_hba.conf").write_text("local all all trust\nhost all all all md5\n", encoding="utf-8")
        with (self.home / "data/postgresql.conf").open("a", encoding="utf-8") as config:
            config.write(f"listen_addresses='{address}'\nunix_socket_directories='{self.home}'\n")
            config.write("archive_mode=on\narchive_command=true\nmax_prepared_transactions=2\n")
        self.run("pg_ctl", "--log=server.log", "start")
        lab.stack.callback(self.run, "pg_ctl", "--mode=immediate", "stop")

    def run(self, *words, text="", status=0, **env):
        done = subprocess.run(words, cwd=self.home, env=self.env | env, user="postgres", input=text, capture_output=True, text=True, check=False)
        output = done.stdout + done.stderr
        if done.returncode != status:
            raise Failure(f"{words} ended with status {done.returncode}, not {status}: {output}")
        return output.strip()

    def sql(self, text, database="postgres", user="postgres", status=0):
        """The text can use the variable :'password'."""
        return self.run("psql", "-XqtA", "--set=ON_ERROR_STOP=1", f"--set=password={PASSWORD}", database, user, text=text, status=status)


class PlainLab:
    """Needs a network namespace of its own, because the source must not have a loopback address."""

    def __init__(self, stack, home, source_programs, target_programs):
        self.stack = stack
        self.home = home
        subprocess.run(["ip", "address", "add", f"{SOURCE_HOST}/32", "dev", "lo"], check=True)
        self.source = Server(self, "source", source_programs, SOURCE_HOST, "C.UTF-8")
        self.target = Server(self, "target", target_programs, "127.0.0.1", "C")
        self.target.sql("CREATE ROLE shop LOGIN PASSWORD :'password'; CREATE DATABASE shop OWNER shop")
        self.script = None

    def plan(self, *flags, **cluster):
        """Plans a migration with these fields of postgres.main."""
        directory = pathlib.Path(tempfile.mkdtemp(dir=self.home))
        overlay = directory / "overlay.yaml"
        overlay.write_text(json.dumps({"apiVersion": "hagen.dev/v1", "kind": "Overlay", "postgres": {"main": cluster}}), encoding="utf-8")
        words = [os.environ["HAGEN"], "recover", "plan", BLUEPRINT, overlay, "--migrate", "postgres.main", *flags, "-o", directory / "plan"]
        done = subprocess.run(words, capture_output=True, text=True, check=False)
        if done.returncode:
            raise Failure(f"hagen recover plan: {done.stdout}{done.stderr}")
        self.script = shutil.copyfile(directory / "plan/steps/transfer.sh", self.home / "transfer.sh")

    def transfer(self, *words, status=0, password=PASSWORD):
        passwords = (base64.b64encode(password.encode()).decode() + "\n") * 3
        output = self.target.run("bash", self.script, *words, text=passwords, status=status)
        if password in output:
            raise Failure(f"transfer.sh {words} has printed the password")
        return output


def facts(output):
    return dict(line.removeprefix("fact ").split("=", 1) for line in output.splitlines() if line.startswith("fact "))


@contextlib.contextmanager
def plain_lab(source_programs, target_programs, parent=None):
    if len(subprocess.check_output(["ip", "-oneline", "link", "show", "up"]).splitlines()) != 1:
        raise Failure("run this under tests/conformance/lab/isolated")
    with contextlib.ExitStack() as stack:
        home = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
        home.chmod(0o755)
        yield PlainLab(stack, home, source_programs, target_programs)
