"""Writes the repositories that lab/gitops describes, and runs hagen in them."""

import base64
import json
import os
import shlex
import shutil
import subprocess
from pathlib import Path

import yaml

TABLES = Path(__file__).resolve().parent.parent / "gitops"
SHORTHANDS = yaml.safe_load((TABLES / "shorthands.yaml").read_text())
# hagen has no flag that prints the objects, but a policy sees each of them.
POLICY = "package main\n\nwarn_object contains json.marshal(input)\n"
# hagen drops a finding whose message quotes an unknown value.
ENCODING_POLICY = "package main\n\nwarn_object contains base64.encode(json.marshal(input))\n"
BUILD_NOTE = "found in the build of "
# Records the arguments, the environment and the files that a program gets. hagen gives it no usable PATH.
RECORDER = """#!/bin/sh
{{ echo "$0 $*"; export -p; {grep} -Rah '' .; }} >> {log}
exec {program} "$@"
"""
# This text is in the environment and in files that no build may read.
PRIVATE = "not-for-builds"


class TableLoader(yaml.SafeLoader):
    """Expands the tags of shorthands.yaml."""


class PlainDumper(yaml.SafeDumper):
    def ignore_aliases(self, _data: object) -> bool:
        return True


def expand_shorthand(loader: TableLoader, tag: str, node: yaml.Node) -> dict:
    fields = {"name": node.value} if isinstance(node, yaml.ScalarNode) else loader.construct_mapping(node, deep=True)
    defaults = SHORTHANDS[tag]
    metadata = {key: fields.pop(key) for key in ("name", "namespace", "labels", "annotations") if key in fields}
    body = list(defaults)[-1]
    merged = {key: value for key, value in (defaults[body] | fields).items() if value is not None}
    return defaults | {"metadata": defaults["metadata"] | metadata, body: merged}


TableLoader.add_multi_constructor("!", expand_shorthand)


def read_table(path: Path) -> dict:
    return yaml.load(path.read_text(), Loader=TableLoader)


def format_file(content: str | dict | list) -> str:
    if isinstance(content, str):
        return content
    return yaml.dump_all(content if isinstance(content, list) else [content], Dumper=PlainDumper, sort_keys=False)


class Repository:
    """A checkout in `directory/repo`. Its remote is on the loopback address `server`."""

    def __init__(self, directory: Path, files: dict, server: str) -> None:
        self.directory = directory
        self.root = directory / "repo"
        self.log = directory / "programs.log"
        self.root.mkdir(parents=True)
        self.write("../bin/git", f"-> {shutil.which('git')}")
        # hagen prefers `kustomize` to `kubectl`, so with the machine's PATH it might bypass the recorder.
        self.environment = {"PATH": str(directory / "bin"), "HOME": str(directory), "FROM_PROCESS": PRIVATE}
        for arguments in ["init", "--quiet", "--template="], ["remote", "add", "origin", f"https://{server}/team/own.git"]:
            subprocess.run(["git", *arguments], cwd=self.root, env=self.environment, check=True)

        for name, content in files.items():
            if content is not None:
                self.write(name, format_file(content).replace("SERVER", server).replace("PARENT", str(directory)))
        self.write("../objects.rego", POLICY)
        self.write("../encoded.rego", ENCODING_POLICY)
        self.log.touch()
        for name in "kubectl", "helm":
            paths = {"grep": shutil.which("grep"), "log": str(self.log), "program": shutil.which(name)}
            self.write(f"../bin/{name}", RECORDER.format_map({key: shlex.quote(path) for key, path in paths.items()}))
            (directory / "bin" / name).chmod(0o755)

    def write(self, name: str, text: str) -> None:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if text.startswith("-> "):
            path.symlink_to(text.removeprefix("-> "))
        else:
            path.write_text(text)

    def read_files(self) -> dict[str, str]:
        return {str(path.relative_to(self.root)): path.read_text() for path in self.root.rglob("*") if path.is_file()}

    def run_hagen(self, arguments: str, **variables: str) -> subprocess.CompletedProcess:
        command = [os.environ["HAGEN"], *arguments.split()]
        return subprocess.run(command, cwd=self.root, env=self.environment | variables, capture_output=True, text=True, timeout=300, check=False)

    def check(self, entries: list[str]) -> dict:
        """The JSON report of `check`, with one finding for each object."""
        flags = " ".join(f"--files {entry} --entry {entry}" for entry in entries)
        result = self.run_hagen(f"check --build {flags} --policy ../encoded.rego --format json")
        assert result.returncode in (0, 1), f"`check` ended with {result.returncode}: {result.stderr}"
        return json.loads(result.stdout)


def list_built_objects(report: dict) -> list[tuple[dict, str]]:
    """Each object that a build gave, with the names of its builds."""
    findings = [finding for finding in report["findings"] if finding["id"] == "rego.main.warn_object" and BUILD_NOTE in finding["why"]]
    return [(json.loads(base64.b64decode(finding["title"])), finding["why"].split(BUILD_NOTE)[1]) for finding in findings]


def qualified_name(manifest: dict) -> str:
    metadata = manifest["metadata"]
    return f"{metadata['namespace']}/{metadata['name']}" if "namespace" in metadata else metadata["name"]
