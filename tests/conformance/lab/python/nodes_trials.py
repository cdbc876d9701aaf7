"""Runs one trial of the consumer `nodes` on a cluster that is up.

    python3 -m nodes_trials TRIAL[-ARGUMENT] DIRECTORY
"""
import importlib
import sys

from nodes_system import System
from postgres import Failure


def main(name, directory):
    system = System(directory)
    module, *arguments = name.split("-")
    try:
        importlib.import_module(f"nodes_trial_{module}").trial(system, *arguments)
    except Failure as failure:
        system.describe()
        sys.exit(f"FAILED: {failure}")
    except SystemExit:
        system.describe()
        raise


if __name__ == "__main__":
    main(*sys.argv[1:])
