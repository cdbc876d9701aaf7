"""The administrator who follows ansible/README.md of a rendered tree."""
import os
import re
import shlex
import subprocess
import time

from postgres import Failure, ok

# The stand-in for the repository of the PostgreSQL project, on the machines of the lab.
REPOSITORY = {"hagen_repository": "file:/srv/postgresql", "hagen_repository_key": "/srv/postgresql/key.asc"}


class Administrator:
    def __init__(self, tree, home, *options):
        self.tree, self.home, self.options = tree, home, options
        self.password = home / "vault-password"
        self.password.write_text("only for this test\n")
        self.environment = dict(os.environ, HOME=str(home), ANSIBLE_VAULT_PASSWORD_FILE=str(self.password), ANSIBLE_NOCOLOR="1", LC_ALL="C.UTF-8")
        self.secrets = home / self.command(r"secrets\.sh ~").split("~/")[1]

    def command(self, pattern):
        """The first line in a code block of the page that matches."""
        blocks = (self.tree / "ansible/README.md").read_text().split("```")[1::2]
        return next(line for block in blocks for line in block.splitlines() if re.search(pattern, line))

    def run(self, pattern, *words, status=0):
        # Nobody is here to type the vault's password, so it comes from a file.
        line = f"{self.command(pattern).replace(' --ask-vault-pass', '')} {shlex.join(map(str, words))}"
        done = subprocess.run(["bash", "-c", line], cwd=self.tree / "ansible", env=self.environment, text=True, check=False,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if done.returncode != status:
            raise Failure(f"{line} ended with {done.returncode}:\n{done.stdout[-6000:]}")
        self.no_leak(done.stdout)
        return done.stdout

    def make_secrets(self, *words, status=0):
        return self.run(r"secrets\.sh ~", *words, status=status)

    def password_of(self, name):
        return (self.secrets / "passwords" / name).read_text().strip()

    def no_leak(self, text):
        """Neither a password nor a key, plain or as the vault encodes it."""
        secret = [p for p in self.secrets.glob("passwords/*/*") if p.read_text().strip() in text]
        files = [p for p in self.secrets.glob("machines/**/*") if p.is_file() and p.suffix != ".crt"]
        secret += [p for p in files if subprocess.check_output(["base64", "-w0", p], text=True) in text]
        if secret or "PRIVATE KEY" in text:
            raise Failure(f"the output holds a secret: {secret}")

    def play(self, *words, dry=False, status=0):
        variables = [f"-e{name}={value}" for name, value in REPOSITORY.items()]
        began = time.monotonic()
        said = self.run(r"site\.yaml --check" if dry else r"site\.yaml$", *variables, *self.options, *words, status=status)
        self.seconds = round(time.monotonic() - began)
        if warning := re.search(r"^\[(DEPRECATION )?WARNING.*", said, re.M):
            raise Failure(f"Ansible warns: {warning[0]}")
        return said

    def changes_nothing(self, what):
        said = self.play()
        recap = dict(re.findall(r"^(\S+) +: ok=\d+ +changed=(\d+)", said, re.M))
        if not recap or set(recap.values()) != {"0"}:
            raise Failure(f"{what} changes something:\n" + "\n".join(line for line in said.splitlines() if "changed" in line))
        ok(f"{what}: changed=0 on {len(recap)} machines ({self.seconds} s)")
        return said


def expect(said, *texts):
    if missing := [text for text in texts if text not in said]:
        raise Failure(f"the output lacks {missing}:\n{said[-4000:]}")
