"""pruning.py WORK [PATTERN]: compares the gate with what Flux's kustomize-controller does in the scenarios of pruning_cases.py."""

import concurrent.futures
import dataclasses
import os
import re
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

from gitops_repository import format_file
from pods import Api
from postgres import Failure, wait
from pruning_cases import BOOTSTRAP, CLAIMS, DATABASES, REFUSED_DESCRIPTIONS, REMOTE, ROOT, SCENARIOS, SOURCE, Edit, Fate, Scenario, database, manifest
from pruning_flux import MERGE_PATCH, WAIT_SECONDS, ArchiveServer, Flux, Manifest, run_controller, wait_until

GATE = ["diff", "--files", ".", "--against", "git:HEAD", "--max-risk", "rolling-restart"]
VERDICTS = {0: "passes", 1: "stops"}
# As many as the controller reconciles at one time.
PARALLEL_SCENARIOS = 4


def in_namespace(item: Manifest, namespace: str) -> Manifest:
    return item | {"metadata": item["metadata"] | {"namespace": namespace}}


class Checkout:
    """A git repository whose objects are all in one namespace."""

    def __init__(self, root: Path, namespace: str) -> None:
        self.root = root
        self.namespace = namespace
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(root), "GIT_CONFIG_NOSYSTEM": "1"}
        root.mkdir(parents=True)
        self.git("init", "--quiet", "--template=", "--initial-branch=main")
        self.git("remote", "add", "origin", REMOTE)

    def git(self, *arguments: str) -> bytes:
        return subprocess.check_output(["git", *arguments], cwd=self.root, env=self.environment)

    def write(self, edit: Edit) -> None:
        for name, content in edit.items():
            path = self.root / name
            if content is None:
                path.unlink()
            else:
                path.parent.mkdir(exist_ok=True)
                path.write_text(format_file(in_namespace(content, self.namespace)))
        self.git("add", "--all")

    def commit(self) -> tuple[str, bytes]:
        """Returns the commit and its archive."""
        self.git("-c", "user.name=lab", "-c", "user.email=lab@example.com", "commit", "--quiet", "--message=Change")
        return self.git("rev-parse", "HEAD").decode().strip(), self.git("archive", "--format=tar.gz", "HEAD")

    def ask_gate(self) -> subprocess.CompletedProcess[str]:
        command = [os.environ["HAGEN"], *GATE]
        return subprocess.run(command, cwd=self.root, env=self.environment, capture_output=True, text=True, timeout=300, check=False)


@dataclasses.dataclass
class Observation:
    gate: subprocess.CompletedProcess[str]
    fate: Fate
    errors: list[str]
    note: str | None


@dataclasses.dataclass
class Lab:
    api: Api
    server: ArchiveServer
    work: Path

    def create_namespace(self, namespace: str) -> None:
        """With a volume for its PVC, because the API server has other rules for an unbound one."""
        volume = {
            "capacity": {"storage": "2Gi"},
            "accessModes": ["ReadWriteOnce"],
            "storageClassName": "standard",
            "csi": {"driver": "disk.example.com", "volumeHandle": namespace},
            "claimRef": {"namespace": namespace, "name": "data"},
        }
        self.api.call("POST", "/api/v1/namespaces", manifest("v1", "Namespace", namespace))
        self.api.call("POST", "/api/v1/persistentvolumes", manifest("v1", "PersistentVolume", namespace, spec=volume))

    def read_metadata(self, collection: str) -> Manifest | None:
        """Of the collection's only object."""
        return next((item["metadata"] for item in self.api.items(collection)), None)

    def observe(self, scenario: Scenario, first: str, namespace: str) -> Observation:
        collection = scenario.collection.format(namespace)
        checkout = Checkout(self.work / namespace, namespace)
        checkout.write(BOOTSTRAP)
        self.create_namespace(namespace)
        flux = Flux(self.api, self.server, namespace, collection)
        flux.bootstrap(in_namespace(SOURCE, namespace), in_namespace(ROOT, namespace))

        for edit in scenario.history:
            checkout.write(edit)
            flux.deploy(*checkout.commit(), first="root")
        before = self.read_metadata(collection)
        if before is None or flux.errors():
            raise Failure(f"the earlier commits were not deployed: {flux.errors()}")
        if scenario.collection == CLAIMS:
            wait_until("the PVC is bound", lambda: self.api.get(f"{collection}/data")["status"]["phase"] == "Bound")
        if scenario.live_annotations:
            self.api.call("PATCH", f"{collection}/data", {"metadata": {"annotations": scenario.live_annotations}}, MERGE_PATCH)

        checkout.write(scenario.change)
        gate = checkout.ask_gate()
        flux.deploy(*checkout.commit(), first=first)
        if scenario.later:
            checkout.write(scenario.later)
            flux.deploy(*checkout.commit(), first="root")

        after = self.read_metadata(collection)
        if after is None:
            return Observation(gate, Fate.DELETED, flux.errors(), None)
        fate = Fate.KEPT if after["uid"] == before["uid"] else Fate.REPLACED
        return Observation(gate, fate, flux.errors(), after.get("annotations", {}).get("note"))

    def run_scenario(self, number: int, scenario: Scenario) -> tuple[bool, str]:
        """Returns whether it passes, and its lines for the log."""
        try:
            observations = {first: self.observe(scenario, first, f"case-{number}-{first}") for first in scenario.fates}
        except Failure as error:
            return False, f"    FAILED  {scenario.name}: {error}"
        problems = [problem for first, seen in observations.items() for problem in controller_problems(scenario, first, seen)]
        problems += gate_problems(scenario, list(observations.values()))
        heading = f"    {'FAILED' if problems else 'ok':8}{scenario.name} -> {summarize(scenario, observations)}"
        return not problems, "\n".join([heading, *(textwrap.indent(problem, " " * 12) for problem in problems)])


def controller_problems(scenario: Scenario, first: str, seen: Observation) -> list[str]:
    problems = []
    if seen.fate != scenario.fates[first]:
        problems.append(f"controller: with {first} first, the object should be {scenario.fates[first]}")
    if bool(seen.errors) != bool(scenario.error) or not all(scenario.error in error for error in seen.errors):
        problems.append(f"controller: expected the error {scenario.error!r}, got {seen.errors}")
    if seen.note != scenario.note:
        problems.append(f"controller: expected the note {scenario.note!r}, got {seen.note!r}")
    return problems


def gate_problems(scenario: Scenario, observations: list[Observation]) -> list[str]:
    """The gate must stop if the object is lost in any order."""
    gate = observations[0].gate
    expected = int(any(seen.fate != Fate.KEPT for seen in observations))
    if gate.returncode == expected or (scenario.unjudged and gate.returncode in VERDICTS):
        return []
    return [f"gate: status {gate.returncode} instead of {expected}\n{gate.stdout}{gate.stderr}".rstrip()]


def summarize(scenario: Scenario, observations: dict[str, Observation]) -> str:
    worst = next(iter(observations.values()))
    parts = [f"{seen.fate} with {first} first" for first, seen in observations.items()] if len(observations) > 1 else [str(worst.fate)]
    if worst.errors:
        parts.append("not ready")
    if worst.note:
        parts.append(f"note {worst.note}")
    verdict = VERDICTS.get(worst.gate.returncode, "fails")
    excuse = f" (not judged: {scenario.unjudged})" if scenario.unjudged else ""
    return f"{', '.join(parts)}; the gate {verdict}{excuse}"


def create_policies(api: Api) -> None:
    """They stand in for an operator's webhook."""
    version = "admissionregistration.k8s.io/v1"
    for description, (operations, reason) in REFUSED_DESCRIPTIONS.items():
        rule = {"apiGroups": ["postgresql.cnpg.io"], "apiVersions": ["v1"], "resources": ["clusters"], "operations": operations}
        validation = {"expression": f"object.spec.?description.orValue('') != '{description}'", "reason": reason}
        policy = {"matchConstraints": {"resourceRules": [rule]}, "validations": [validation]}
        binding = {"policyName": description, "validationActions": ["Deny"]}
        api.call("POST", f"/apis/{version}/validatingadmissionpolicies", manifest(version, "ValidatingAdmissionPolicy", description, spec=policy))
        api.call("POST", f"/apis/{version}/validatingadmissionpolicybindings", manifest(version, "ValidatingAdmissionPolicyBinding", description, spec=binding))

    def last_policy_refuses() -> bool:
        try:
            api.call("POST", DATABASES.format("default") + "?dryRun=All", database(description=list(REFUSED_DESCRIPTIONS)[-1]))
        except Failure as error:
            return "ValidatingAdmissionPolicy" in str(error)
        return False

    wait("the admission policies are in force", WAIT_SECONDS, last_policy_refuses, startup=True)


def run_scenarios(lab: Lab, scenarios: list[Scenario]) -> bool:
    passes = 0
    with concurrent.futures.ThreadPoolExecutor(PARALLEL_SCENARIOS) as pool:
        for passed, lines in pool.map(lab.run_scenario, range(len(scenarios)), scenarios):
            print(lines)
            passes += passed
    print(f"  {passes} of {len(scenarios)} scenarios pass")
    return passes == len(scenarios)


def main(work: Path, pattern: str = "") -> bool:
    scenarios = [scenario for scenario in SCENARIOS if re.search(pattern, scenario.name)]
    if not scenarios:
        sys.exit(f"error: no scenario matches {pattern}")
    # The control plane defines only the custom resources that this directory uses.
    kinds = work / "kinds"
    kinds.mkdir()
    (kinds / "database.yaml").write_text(format_file(database()))

    api = Api(work / "cluster", "--lean", "--crds-of", kinds)
    try:
        storage_class = manifest("storage.k8s.io/v1", "StorageClass", "standard", provisioner="disk.example.com", allowVolumeExpansion=False)
        api.call("POST", "/apis/storage.k8s.io/v1/storageclasses", storage_class)
        create_policies(api)
        with ArchiveServer() as server, run_controller(api, work):
            return run_scenarios(Lab(api, server, work), scenarios)
    finally:
        api.stop()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("FAILED: ended from outside"))
    sys.exit(0 if main(Path(sys.argv[1]).resolve(), *sys.argv[2:]) else 1)
