"""Follows a guide of the manual against real programs, and compares what it quotes with the real output.

tests/project/transcripts.rs describes the fenced blocks. It runs the `console` blocks and owns their output, so only their exit
status counts here. This module also runs the `shell-session` blocks. `HAGEN_BLESS=1` rewrites an output that no longer matches.
"""
import difflib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

from postgres import Failure, ok

ROOT = pathlib.Path(__file__).resolve().parents[4]
OMISSION = "[…]"
HEADING_OR_BLOCK = re.compile(r"^#{2,} (?P<heading>[^\n]*)$|^```(?P<language>[^\n]*)\n(?P<content>.*?)^```$", re.MULTILINE | re.DOTALL)
SESSION = re.compile(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", re.MULTILINE)
# These differ between two correct runs. Other numbers, such as the count of rows, must match.
VOLATILE = [
    r"(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(:\d\d(\.\d+)?)?",
    r"\b\d{8}T?\d{6}",
    r"\d{4}-\d\d-\d\d",
    r"\b(\d[\d.]* ?(ms|s|min|m|h)(?![a-z]) ?)+",
    r"\b\d[\d.]* ?[kKMG]i?B\b",
    r"\b[0-9A-F]{1,8}/[0-9A-F]{7,8}\b|\b[0-9A-F]{24}\b",
    # Older versions of kubectl do not name the namespace.
    r'" deleted( from \S+ namespace)?',
]


class Guide:
    def __init__(self, name, directory, environment=None):
        self.path = ROOT / f"docs/guides/{name}.md"
        self.directory = pathlib.Path(directory)
        self.substitutions = {}
        self.volatile = list(VOLATILE)
        self.remaining = read_sections(self.path.read_text())
        self.differences = []
        shutil.copytree(ROOT / "examples", self.directory / "examples", dirs_exist_ok=True)

        # The binary under test may have another name.
        self.programs = tempfile.TemporaryDirectory()
        pathlib.Path(self.programs.name, "hagen").symlink_to(os.path.abspath(os.environ["HAGEN"]))
        self.environment = {**os.environ, "KUBECONFIG": "/dev/null", "NO_COLOR": "1", **(environment or {})}
        self.environment["PATH"] = f"{self.programs.name}:{self.environment['PATH']}"
        self.environment["GIT_CONFIG_GLOBAL"] = str(ROOT / "tests/project/gitconfig")
        self.environment.pop("COLUMNS", None)

    def follow(self, *headings):
        """Follows the blocks directly below each heading, or all remaining blocks if no heading is given."""
        for heading in headings or list(self.remaining):
            for language, content in self.remaining.pop(heading):
                self.follow_block(language, content)
            ok(f"{self.path.name}: {heading or 'the introduction'}")

    def finish(self):
        """Reports differences only now, so that one long run shows all of them."""
        for heading, blocks in self.remaining.items():
            if any(language == "shell-session" for language, _ in blocks):
                self.differences.append(f"the commands under '{heading}' did not run")
        if self.differences:
            raise Failure(f"{self.path.name} is stale; HAGEN_BLESS=1 rewrites its output:\n" + "\n".join(self.differences))

    def follow_block(self, language, content):
        file_name = re.match(r"# (\S+\.ya?ml)\n", content)
        if language == "yaml" and file_name:
            file = self.directory / file_name[1]
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(self.to_lab(content))
        elif language == "diff":
            self.apply_diff(self.to_lab(content))
        elif language == "console":
            for command, quoted in SESSION.findall(content):
                self.run(command, quoted)
        elif language == "shell-session":
            self.follow_sessions(content)

    def apply_diff(self, diff):
        lines = diff.splitlines()
        before = "".join(line[1:] + "\n" for line in lines if not line.startswith("+"))
        after = "".join(line[1:] + "\n" for line in lines if not line.startswith("-"))
        blueprint = self.directory / "blueprint.yaml"
        if before not in blueprint.read_text():
            raise Failure(f"blueprint.yaml lacks:\n{before}")
        blueprint.write_text(blueprint.read_text().replace(before, after, 1))

    def follow_sessions(self, content):
        actual = ""
        for command, quoted in SESSION.findall(content):
            output = self.run(command, quoted)
            expected, status = split_status(quoted)
            shown = self.shorten(output, expected)
            if self.normalize(" ".join(shown)) == self.normalize(" ".join(expected)):
                shown = expected
            ending = [f"[exit status {status}]"] if status else []
            actual += "".join(line + "\n" for line in [f"$ {command}", *shown, *ending])

        if actual == content:
            return
        if os.environ.get("HAGEN_BLESS"):
            self.path.write_text(self.path.read_text().replace(f"```shell-session\n{content}```", f"```shell-session\n{actual}```", 1))
        else:
            self.differences.extend(difflib.unified_diff(content.splitlines(), actual.splitlines(), lineterm=""))

    def run(self, command, quoted):
        """Returns the lines of the output. A wrong exit status is never blessed, because the later steps depend on this one."""
        if re.fullmatch(r"cd \S+", command):
            self.directory /= command.removeprefix("cd ")
            return []
        result = subprocess.run(["sh", "-c", self.to_lab(command)], cwd=self.directory, env=self.environment, text=True, check=False,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=1800)
        print(f"$ {command}\n{result.stdout}", end="", flush=True)
        _, status = split_status(quoted)
        if result.returncode != status:
            raise Failure(f"`{command}` exits with {result.returncode}, but {self.path.name} says {status}")
        return [line.rstrip() for line in self.to_page(result.stdout).splitlines()]

    def shorten(self, output, quoted):
        """Omits the parts of the output that the page omits. Returns all the rest if a quoted part is missing."""
        if OMISSION not in quoted:
            return output
        count = quoted.index(OMISSION)
        later = quoted[count + 1:]
        if not later:
            return [*output[:count], OMISSION]
        for start in range(count, len(output)):
            if self.normalize(output[start]) == self.normalize(later[0]):
                return [*output[:count], OMISSION, *self.shorten(output[start:], later)]
        return output

    def normalize(self, text):
        for pattern in self.volatile:
            text = re.sub(pattern, " # ", text)
        return text.split()

    def to_lab(self, text):
        for shown, real in self.substitutions.items():
            text = text.replace(shown, real)
        return text

    def to_page(self, text):
        for shown, real in self.substitutions.items():
            text = text.replace(real, shown)
        return text


def read_sections(text):
    """Returns the language and content of each fenced block, by the heading above it."""
    sections = {}
    blocks = sections.setdefault("", [])
    for found in HEADING_OR_BLOCK.finditer(text):
        if found["heading"]:
            blocks = sections.setdefault(found["heading"], [])
        else:
            blocks.append((found["language"], found["content"]))
    return sections


def split_status(quoted):
    lines = quoted.splitlines()
    status = re.fullmatch(r"\[exit status (\d+)\]", lines[-1]) if lines else None
    return (lines[:-1], int(status[1])) if status else (lines, 0)
