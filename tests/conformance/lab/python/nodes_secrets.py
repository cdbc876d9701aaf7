"""Runs the secrets.sh of a rendered output, with a stand-in for each value that a user would provide.

    python3 -m nodes_secrets OUT REGION
"""
import os
import pathlib
import re
import shutil
import subprocess
import sys

from nodes_api import run

MISSING_VARIABLE = re.compile(r"set (SECRET_\w+) or")


def add_script(output: pathlib.Path) -> pathlib.Path:
    """0.5.0 rendered no secrets.sh. Returns a copy of its output with today's, which then creates the Redis users of 0.5.0."""
    copy = output.with_name("with-secrets")
    shutil.rmtree(copy, ignore_errors=True)
    run(os.environ["HAGEN"], "render", output.with_name("blueprint.yaml"), "-o", copy, "--quiet")
    shutil.copytree(output, copy, dirs_exist_ok=True)
    return copy


def create(region: pathlib.Path) -> str:
    """Takes the directory of a region, and returns what the script printed."""
    output = region.parent
    if not (output / "secrets.sh").exists():
        output = add_script(output)
    script = output / "secrets.sh"
    if not script.exists():
        return ""

    command = [script, "--apply", f"{output}-secrets"]
    first = subprocess.run(command, capture_output=True, text=True, check=False)
    if first.returncode == 0:
        return first.stdout
    variables = [f"{name}=stand-in" for name in MISSING_VARIABLE.findall(first.stderr)]
    return first.stdout + run("env", *variables, *command)


if __name__ == "__main__":
    print(create(pathlib.Path(*sys.argv[1:])))
