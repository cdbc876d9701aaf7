"""gitops.py WORK flux|cases [PATTERN]: the trials of tests/conformance/gitops."""

import difflib
import json
import re
import select
import shutil
import socket
import subprocess
import sys
import textwrap
from collections.abc import Callable, Iterator
from pathlib import Path

import yaml

from gitops_repository import PRIVATE, TABLES, Repository, list_built_objects, qualified_name, read_table

COMMON_FILES = read_table(TABLES / "common.yaml")
CASE_KEYS = {"files", "entries", "objects", "gaps", "runs", "same-bytes"}
RUN_KEYS = {"status", "prints", "lacks", "datastores"}
UNSAFE_FLAG = re.compile(r"^\S+/bin/(helm|kubectl) ((?! -- ).)* --(enable-|post-renderer|network|dependency-update|set-file).*", re.MULTILINE)


def assert_equal(subject: str, actual: object, expected: object) -> None:
    texts = [yaml.safe_dump(json.loads(json.dumps(value))).splitlines() for value in (expected, actual)]
    assert texts[0] == texts[1], "\n".join([f"{subject}:", *difflib.unified_diff(*texts, "expected", "hagen", lineterm="")])


def build_with_flux(repository: Repository, server: str) -> dict[str, dict]:
    """The objects of each Kustomization, without the labels by which Flux marks them as its own."""
    # Without a configuration, a client falls back to localhost:8080.
    cluster = {
        "current-context": "none",
        "clusters": [{"name": "none", "cluster": {"server": f"http://{server}"}}],
        "contexts": [{"name": "none", "context": {"cluster": "none"}}],
    }
    repository.write("../kubeconfig", json.dumps(cluster))
    arguments = "build kustomization entry --dry-run --recursive --path cluster --kustomization-file ../entry.yaml"
    command = [shutil.which("flux"), *arguments.split(), "--local-sources", "GitRepository/flux-system/own=."]
    environment = repository.environment | {"KUBECONFIG": str(repository.directory / "kubeconfig")}
    output = subprocess.check_output(command, cwd=repository.root, env=environment, text=True, timeout=300)

    builds: dict[str, dict] = {}
    for manifest in filter(None, yaml.safe_load_all(output)):
        labels = manifest["metadata"]["labels"]
        owner = "/".join(labels.pop(f"kustomize.toolkit.fluxcd.io/{key}") for key in ("namespace", "name"))
        if not labels:
            del manifest["metadata"]["labels"]
        build = "cluster" if owner == "flux-system/entry" else f"Kustomization {owner}"
        builds.setdefault(build, {})[f"{manifest['kind']} {qualified_name(manifest)}"] = manifest
    return builds


def compare_with_flux(directory: Path, server: str) -> None:
    repository = Repository(directory, read_table(TABLES / "flux-repository.yaml"), server)
    expected = build_with_flux(repository, server)
    deployers = [name for objects in expected.values() for name in objects if name.startswith("Kustomization ")]
    assert_equal("the builds of Flux", sorted(expected), sorted(["cluster", *deployers]))
    print(f"  Flux builds {sum(map(len, expected.values()))} objects in {len(expected)} Kustomizations")

    actual: dict[str, dict] = {}
    for manifest, label in list_built_objects(repository.check(["cluster"])):
        build = "cluster" if label.startswith("cluster") else label.removesuffix(" of cluster")
        actual.setdefault(build, {})[f"{manifest['kind']} {qualified_name(manifest)}"] = manifest
    assert_equal("objects", actual, expected)


def list_gaps(report: dict) -> list[str]:
    gaps = [(gap["reason"], gap) for gap in report.get("unjudged", []) if gap["reason"] != "kind"]
    failures = [(finding["id"], finding) for finding in report["findings"] if finding["id"] in ("BP595", "BP596")]
    for _, gap in gaps + failures:
        assert gap.get("line"), f"no line: {gap}"
        assert gap.get("next") or gap.get("fix"), f"no next step: {gap}"
    return sorted(f"{reason} {gap['file']}" for reason, gap in gaps + failures)


def list_marks(files: dict[str, str]) -> Iterator[tuple[str, str]]:
    for name, text in files.items():
        for number, line in enumerate(text.splitlines(), 1):
            if "# expect: " in line:
                yield line.split("# expect: ")[1], f"{name}:{number}"


def verify_check(repository: Repository, case: dict) -> None:
    report = repository.check(case.get("entries", ["cluster"]))
    assert PRIVATE not in json.dumps(report), "the report has private text"
    gaps = list_gaps(report)
    errors = [finding["title"] for finding in report["findings"] if finding["id"].startswith("BP")]
    assert_equal(f"gaps {errors + [gap['title'] for gap in report.get('unjudged', [])]}", gaps, sorted(case.get("gaps", [])))

    maps = [manifest for manifest, _ in list_built_objects(report) if manifest["kind"] == "ConfigMap"]
    actual = [{qualified_name(each): each.get("data") or None} for each in maps if each["metadata"].get("namespace") != "flux-system"]
    assert_equal("objects", sorted(actual, key=list), [{name: data} for name, data in sorted(case["objects"].items())])

    marks = set(list_marks(repository.read_files()))
    places = {(each.get("id") or each["reason"], f"{each['file']}:{each.get('line')}") for each in report["findings"] + report.get("unjudged", [])}
    assert_equal("lines", sorted(place for place in places if place[0] in dict(marks)), sorted(marks))


def verify_run(repository: Repository, arguments: str, expected: dict) -> None:
    assert expected.keys() <= RUN_KEYS, f"unknown keys: {expected.keys() - RUN_KEYS}"
    result = repository.run_hagen(arguments)
    output = result.stdout + result.stderr
    unwrapped = " ".join(output.split())
    statuses = [expected["status"]] if "status" in expected else [0, 1]
    assert result.returncode in statuses, f"`{arguments}` ended with {result.returncode}:\n{output}"
    for text in expected.get("prints", []):
        assert text in unwrapped, f"`{arguments}` lacks {text!r}:\n{output}"
    for text in [*expected.get("lacks", []), PRIVATE]:
        assert text not in unwrapped, f"`{arguments}` prints {text!r}:\n{output}"

    if "datastores" in expected:
        stores = json.loads(repository.run_hagen(f"{arguments} --format json").stdout)["running"]["stores"]
        wanted = expected["datastores"]
        assert_equal("datastores", sorted(store["object"]["name"] for store in stores), sorted(wanted))
        for store in stores:
            facts = store | store["object"]
            fields = wanted[facts["name"]] or {}
            assert_equal(facts["name"], {key: facts[key] for key in fields}, fields)


def verify_case(directory: Path, server: str, case: dict) -> None:
    assert case.keys() <= CASE_KEYS, f"unknown keys: {case.keys() - CASE_KEYS}"
    repository = Repository(directory, COMMON_FILES | case["files"], server)
    before = repository.read_files()
    if case.keys() & {"objects", "gaps"}:
        verify_check(repository, case)
    for arguments, expected in case.get("runs", {}).items():
        verify_run(repository, arguments, expected)
    for arguments in case.get("same-bytes", []):
        first, second = (repository.run_hagen(arguments, RAYON_NUM_THREADS=threads) for threads in ("1", "8"))
        assert first.stdout, first.stderr
        assert_equal(arguments, second.stdout.splitlines(), first.stdout.splitlines())

    given = repository.log.read_text(errors="replace")
    assert PRIVATE not in given, "a program got private text"
    assert not UNSAFE_FLAG.search(given), f"a program got an unsafe flag: {UNSAFE_FLAG.search(given)[0]}"
    assert_equal("the repository's files", repository.read_files(), before)


def run_trial(work: Path, name: str, trial: Callable, *arguments: dict) -> bool:
    """Every address in a repository leads to a listener of its own, which nothing may contact."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        try:
            trial(work / re.sub(r"\W+", "-", name), f"127.0.0.1:{listener.getsockname()[1]}", *arguments)
            assert not select.select([listener], [], [], 0)[0], "a program opened a connection"
        except AssertionError as error:
            print(f"    FAILED  {name}\n{textwrap.indent(str(error), ' ' * 12)}")
            return False
    print(f"    ok      {name}")
    return True


def main(work: Path, trial: str, pattern: str = "") -> bool:
    if trial == "flux":
        return run_trial(work, "the objects equal those of flux build", compare_with_flux)
    cases = {f"{path.stem}: {name}": case for path in sorted(TABLES.glob("cases/*.yaml")) for name, case in read_table(path).items()}
    results = [run_trial(work, name, verify_case, case) for name, case in cases.items() if re.search(pattern, name)]
    print(f"  {sum(results)} of {len(results)} cases pass")
    return bool(results) and all(results)


if __name__ == "__main__":
    sys.exit(0 if main(Path(sys.argv[1]).resolve(), *sys.argv[2:]) else 1)
