"""python -m network HAGEN PLANS WORK: renders each blueprint and judges the policies of each region."""
import json
import os
import subprocess
import sys
from pathlib import Path

import yaml

from .cluster import Cluster
from .expected import POD_IDENTITY, Expected
from .plugins import Cilium, Eks, Specification

SHOWN = 4


def judge_region(plan, region, tree):
    """The faults by judge, and the numbers of open and closed connections that were expected."""
    files = [*tree.glob(f"{region['name']}/kubernetes/*.yaml"), *tree.glob(f"{region['name']}/cloudnative-pg/**/restore.yaml")]
    objects = [item for file in sorted(files) for item in yaml.load_all(file.read_text(), Loader=yaml.CSafeLoader) if item and "metadata" in item]
    cluster = Cluster(plan["namespace"], objects)
    expected = Expected(plan, region["components"], cluster)
    closed, faults = list(expected.closed()), {}
    assert expected.open and closed
    for judge in Specification(cluster, tree / "analyzed.yaml"), Eks(cluster), Cilium(cluster):
        blocked = [connection for connection in expected.open if not all(judge.verdicts(*connection))]
        # A NetworkPolicy could reach the agent under Cilium only by opening port 80 everywhere, so the tree must ask for it.
        if isinstance(judge, Cilium) and "CiliumNetworkPolicy" in (tree / "README.md").read_text():
            blocked = [connection for connection in blocked if connection[1].name not in POD_IDENTITY]
        # The last answers are those for Services, and the API server's has another port than its backends.
        allowed = [connection for connection in closed if any(judge.verdicts(*connection)[:1 if connection[1] in expected.api_servers else None])]
        for verb, connections in ("blocks", blocked), ("allows", allowed):
            if connections:
                faults[f"{type(judge).__name__} {verb}"] = sorted(f"{a.name} -> {b.name} {protocol}/{port}" for a, b, protocol, port in connections)
    return faults, len(expected.open), len(closed)


def main(hagen, plans, work):
    results = []
    for number, plan in enumerate(json.loads(Path(plans).read_text())):
        regions = [region for region in plan["regions"] if region["components"]]
        if not regions:
            continue
        tree = Path(work, str(number))
        blueprint = [os.path.relpath(plan["path"]), *(["--environment", plan["environment"]] if plan["environment"] else [])]
        rendered = subprocess.run([hagen, "render", *blueprint, "--skip", "alerts", "-o", tree], capture_output=True, text=True, check=False)
        if rendered.returncode:
            sys.exit(rendered.stderr)
        for region in regions:
            faults, opened, closed = judge_region(plan, region, tree)
            results.append(not faults)
            print(f"    {'FAILED' if faults else 'ok'} {' '.join(blueprint)}, {region['name']}: {opened} to allow, {closed} to refuse", flush=True)
            for title, connections in faults.items():
                print(f"        {title} {len(connections)}: {', '.join(connections[:SHOWN])}")
    print(f"{sum(results)} of {len(results)} regions are right")
    return int(not (results and all(results)))


sys.exit(main(*sys.argv[1:]))
