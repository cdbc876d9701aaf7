"""pipelines.py HAGEN WORK [CASE...]: makes a release of HAGEN, then plays pull requests that fetch it, on both forges, and the hooks."""

import hashlib
import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import traceback
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import unquote

import yaml

import forge
import pull_requests
from runners import CI, ROOT, Job, component, load

WORK = Path(sys.argv[2])
HAGEN = WORK / "bin/hagen"
VERSION = subprocess.check_output([sys.argv[1], "--version"], text=True).split()[1]
TARGET = f"{platform.machine()}-unknown-linux-musl"
ARCHIVE = f"hagen-{VERSION}-{TARGET}.tar.gz"
# Nothing else is inherited: this may itself run on a forge, whose addresses and tokens the steps must not see.
ENV = {"PATH": os.environ["PATH"], "HOME": WORK, "TMPDIR": WORK, "GIT_CONFIG_NOSYSTEM": "1", "LANG": "C.UTF-8"}
# The release, and one whose hagen only calls the real one: to unpack a debug binary in every run would take most of the time.
ASSETS, LIGHT = {}, {}
BLUEPRINT = (ROOT / "examples/one-service/blueprint.yaml").read_text() + """
environments:
  staging:
    platform: {namespace: shop-staging}
    services: {web: {route: {host: staging.example.com}}}
"""
NEW_DIGEST = BLUEPRINT.replace("4f0b5e14", "0123abcd")
INVALID = BLUEPRINT.replace("port: 8080", "prot: 8080")
CONFIG = f'version: "{VERSION}" # exact\nblueprint: blueprint.yaml\noutput: out/main\noutputs:\n  # one more\n  staging: out/staging\n'
FAULTY = """apiVersion: apps/v1
kind: Deployment
metadata: {name: old}
spec:
  selector: {matchLabels: {app: old}}
  template:
    metadata: {labels: {app: other}}
    spec: {containers: [{name: old, image: "old:1"}]}
"""
DATABASE = """apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {name: notes-db, namespace: notes}
spec:
  instances: 3
  imageName: ghcr.io/cloudnative-pg/postgresql:17.6
  storage: {size: 10Gi}
"""
RELEASE = """apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: wiki, namespace: notes}
spec:
  interval: 1h
  chart: {spec: {chart: wiki, version: 1.0.0, sourceRef: {kind: HelmRepository, name: charts}}}
"""
MANIFESTS = {
    ".hagen.yaml": f"version: {VERSION}\nfiles: [k8s]\n",
    "k8s/db.yaml": DATABASE,
    "k8s/wiki.yaml": RELEASE,
    "k8s/blog.yaml": RELEASE.replace("wiki", "blog"),
}
# git allows this name, and a shell would trip over it.
BRANCH = "update/it's-$HOME;\"web\""


def run(cwd, *command):
    """What a command prints; it must succeed."""
    job = Job(cwd, ENV)
    assert job.run(*command), f"{command}: {job.log}"
    return job.log.strip()


def git(cwd, *arguments):
    """git, as a person runs it."""
    return run(cwd, "git", "-c", "user.name=Alice", "-c", "user.email=alice@example.com", *arguments)


def passes(job, *said, failed=False):
    """The job ended so, its log has these texts, and it shows no token."""
    assert job.failed == failed and all(it in job.log for it in said), job.log
    assert not any(token in job.log or forge.basic(token) in job.log for token in forge.TOKENS), job.log
    return job


def fails(job, *said):
    """The same for a job that must fail."""
    return passes(job, *said, failed=True)


def answers(job, answer, *said):
    """The job ended as the first line of its report says, and that line has these texts. Returns the report."""
    report = passes(job, failed=answer == "Do not merge:").reports["summary"]
    first = report.splitlines()[0]
    assert first.startswith(f"**{answer}") and all(it in first for it in said), report
    return report


class Repository:
    """A user's repository on a forge of its own. `files` are on main, in `folder`; the branch of the pull request is checked out."""

    def __init__(self, kind, files=None, folder="."):
        self.kind, self.root = kind, Path(tempfile.mkdtemp(dir=WORK))
        self.forge = forge.Forge(self.root, VERSION, LIGHT)
        self.comments, self.origin, self.clone = self.forge.comments, self.root / "shop/infra.git", self.root / "clone"
        self.folder = self.clone / folder
        self.rerun_labels = None  # the labels of the old event, if the run is a re-run
        git(self.root, "init", "--bare", "-b", "main", self.origin)
        git(self.root, "init", "-b", "main", self.clone)
        files = files or {".hagen.yaml": CONFIG, "blueprint.yaml": BLUEPRINT}
        self.first = self.commit(files, render="blueprint.yaml" in files)
        self.git("switch", "-c", BRANCH)

    def git(self, *arguments):
        return git(self.clone, *arguments)

    def tip(self, branch=BRANCH):
        return git(self.origin, "rev-parse", branch)

    def write(self, files):
        for name, content in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            if content is None:
                (self.folder / name).unlink()
            else:
                (self.folder / name).write_text(content)
        self.git("add", "--all")

    def commit(self, files, render=False):
        self.write(files)
        if render:
            # The author accepts every loss, so that the gate has to stop it.
            command = [HAGEN, "render", "blueprint.yaml", "--accept-data-loss"]
            run(self.folder, *command, "-o", "out/main")
            run(self.folder, *command, "-o", "out/staging", "-e", "staging")
            self.git("add", "--all")
        self.git("commit", "-m", "Change")
        self.git("push", "--force", self.origin, "HEAD")
        return self.git("rev-parse", "HEAD")

    def on_main(self, files, render=False):
        self.git("switch", "main")
        self.commit(files, render)
        self.git("switch", BRANCH)

    def play(self, inputs=None, event="pull_request", bot=False, fork=False, push=forge.PUSH, tip=None, shallow=False):
        """Checks out what the forge would, and plays the example file for it."""
        checkout, tip = Path(tempfile.mkdtemp(dir=self.root)), tip or self.tip()
        git(checkout, "clone", self.origin, ".")
        if event == "pull_request" and self.kind == "gitlab":
            git(checkout, "switch", "--detach", tip)
        elif event != "push":
            git(checkout, "merge", "--no-ff", "-m", "Trial merge", tip)
        if shallow:
            (checkout / ".git/shallow").write_text(git(checkout, "rev-parse", "HEAD") + "\n")
        return getattr(self, self.kind)(Job(checkout, ENV), inputs or {}, event, bot, fork, push, tip)

    def github(self, job, inputs, event, bot, fork, push, tip):
        url, user, workflow = self.forge.url, "renovate[bot]" if bot else "alice", load(CI / "github.yml")
        assert event in workflow[True]  # YAML 1.1 reads `on` so
        head = {"sha": tip, "repo": {"full_name": "alice/infra" if fork else "shop/infra"}}
        payload = {"pull_request": {event: {"number": 7, "user": {"login": user}, "head": head, "base": {"sha": self.first}}},
                   "merge_group": {event: {"base_sha": self.tip("main")}}, "push": {"before": self.first}}[event]
        payload.get("pull_request", {})["labels"] = [{"name": name} for name in self.rerun_labels or self.forge.labels]
        job.env["GITHUB_RUN_ATTEMPT"] = "2" if self.rerun_labels else "1"
        (job.temp / "event").write_text(json.dumps(payload))
        # actions/checkout leaves this behind unless it is told not to.
        git(job.cwd, "config", f"http.{url}/.extraheader", f"Authorization: Basic {forge.basic(forge.WORKFLOW)}")
        job.env.update(GITHUB_EVENT_PATH=job.temp / "event", GITHUB_SERVER_URL=url, GITHUB_API_URL=f"{url}/v3", GITHUB_ACTOR=user,
                       GITHUB_REPOSITORY="shop/infra", GITHUB_HEAD_REF=BRANCH if event == "pull_request" else "")
        workflow["jobs"]["hagen"]["steps"][-1]["with"] |= inputs
        context = {"github.event_name": event, "github.token": forge.READER if fork else forge.WORKFLOW, "secrets.HAGEN_PUSH_TOKEN": push}
        job.github(workflow["jobs"]["hagen"], context)
        if upload := job.used.get("github/codeql-action/upload-sarif"):
            job.reports["sarif"] = Path(upload["sarif_file"]).read_text()
        return job

    def gitlab(self, job, inputs, event, bot, fork, push, tip):
        url, (include,) = self.forge.url, load(CI / "gitlab.yml")["include"]
        assert ROOT / include["file"] == CI / "templates/hagen.yml"
        job.env.update(CI_API_V4_URL=f"{url}/v4", CI_PROJECT_URL=f"{url}/shop/infra", CI_PROJECT_DIR=job.cwd, CI_DEFAULT_BRANCH="main",
                       CI_COMMIT_SHA=git(job.cwd, "rev-parse", "HEAD"), GITLAB_USER_LOGIN="renovate-bot" if bot else "alice",
                       HAGEN_TOKEN="" if fork else forge.PROJECT, HAGEN_PUSH_TOKEN=push,
                       CI_PROJECT_ID="1", CI_PIPELINE_ID=forge.REQUEST_PIPELINE)
        if event == "push":
            job.env.update(CI_PIPELINE_SOURCE="push", CI_COMMIT_BRANCH="main", CI_COMMIT_BEFORE_SHA=self.first)
        else:
            request = dict(IID="7", PROJECT_ID="1", SOURCE_PROJECT_ID="2" if fork else "1", SOURCE_BRANCH_NAME=BRANCH,
                           DIFF_BASE_SHA=self.first, EVENT_TYPE="detached", LABELS=",".join(self.rerun_labels or self.forge.labels))
            if event == "merge_group":
                request.update(EVENT_TYPE="merge_train", SOURCE_BRANCH_SHA=tip, TARGET_BRANCH_SHA=self.tip("main"))
            job.env.update({f"CI_MERGE_REQUEST_{name}": it for name, it in request.items()}, CI_PIPELINE_SOURCE="merge_request_event")
        return job.gitlab(include["inputs"] | {"releases": f"{url}/OWNER/hagen/releases/download"} | inputs)

    def annotated(self, job, path):
        """The reports for the forge name this path from the root."""
        assert f'"{path}"' in (unquote(job.reports["sarif"]) if self.kind == "github" else job.reports["codequality"]), job.reports
        assert f"::error file={path},line=" in job.log if self.kind == "github" else "<failure" in job.reports["junit"], job.log
        places = re.findall(r"^::error file=.*title=BP\d+", job.log, re.M)
        assert len(places) == len(set(places)), job.log


def release():
    """the release refuses a wrong tag, a heading without a date and other bytes; it packs and sums the binary"""
    source, jobs = WORK / "source", load(ROOT / ".github/workflows/release.yml")["jobs"]
    for name in ".github", "examples":
        shutil.copytree(ROOT / name, source / name)
    for name in "README.md", "CHANGELOG.md", "LICENSE-MIT", "LICENSE-APACHE", "Cargo.toml":
        shutil.copy(ROOT / name, source)
    built = source / f"target/{TARGET}/dist/hagen"
    for path in HAGEN, built:
        path.parent.mkdir(parents=True)
    run(WORK, "strip", "-o", HAGEN, sys.argv[1])
    os.link(HAGEN, built)
    run(source, ".github/release/pack", built, TARGET, "dist")
    with zipfile.ZipFile(source / f"dist/hagen-{VERSION}-py3-none-any.whl", "w") as wheel:
        wheel.write(built, f"hagen-{VERSION}.data/scripts/hagen")
        metadata = {"METADATA": f"Metadata-Version: 2.1\nName: hagen\nVersion: {VERSION}\n", "WHEEL": "Wheel-Version: 1.0\n", "RECORD": ""}
        for name, text in metadata.items():
            wheel.writestr(f"hagen-{VERSION}.dist-info/{name}", text)

    def play(name, tag=f"v{VERSION}"):
        context = {"github.event_name": "push", "matrix.target": TARGET}
        return Job(source, ENV | {"GITHUB_REF_NAME": tag}).github(jobs[name], context, without=("test", "build", "publish"))

    (source / "CHANGELOG.md").write_text(f"## {VERSION} - unreleased\n")
    fails(play("gate"), "has no heading")
    (source / "CHANGELOG.md").write_text(f"## {VERSION} - 2027-01-01\n- newer\n## 0.0.1 - 2026-01-01\n- older\n")
    fails(play("gate", "v99.0.0"), "Cargo.toml says")
    for name in jobs:
        passes(play(name))
    ASSETS.update((path.name, path.read_bytes()) for path in (source / "dist").iterdir())
    assert b".whl" in ASSETS["SHA256SUMS"]
    notes = (source / "notes.md").read_text()
    assert "newer" in notes and "older" not in notes and hashlib.sha256(ASSETS["SHA256SUMS"]).hexdigest() in notes, notes
    (source / "hagen").write_text(f'#!/bin/sh\nexec "{HAGEN}" "$@"\n')
    (source / "hagen").chmod(0o755)
    run(source, ".github/release/pack", "./hagen", TARGET, "dist")
    passes(play("publish"))
    LIGHT.update((path.name, path.read_bytes()) for path in (source / "dist").iterdir())
    min(source.glob("examples/*/expected/README.md")).write_text("other bytes\n")
    fails(play("build"), "other bytes")
    targets = {it["target"] for it in jobs["build"]["strategy"]["matrix"]["include"]}
    assert targets == set(re.findall(r"target=(\S+)", (CI / "scripts/fetch").read_text()))


def definitions():
    """the component is valid by GitLab's schema and holds scripts/fetch; actionlint takes the steps of the action"""
    header, jobs = component({"releases": "https://example.com"})
    assert (CI / "scripts/fetch").read_text() in "".join(jobs["hagen"]["script"]), "copy scripts/fetch into templates/hagen.yml"
    # actionlint reads workflows only, so the steps become one.
    action = load(CI / "action.yml")
    workflow = {"on": {"workflow_call": {"inputs": {name: {"type": "string"} for name in action["inputs"]}}},
                "jobs": {"action": {"runs-on": "ubuntu-latest", "steps": action["runs"]["steps"]}}}
    for name, document in ("header", header), ("jobs", jobs), ("steps", workflow):
        (WORK / f"{name}.yml").write_text(yaml.safe_dump(document))
    (WORK / "job.sh").write_text("\n".join(jobs["hagen"]["script"]))
    run(WORK, "check-jsonschema", "--builtin-schema", "vendor.gitlab-ci", "header.yml", "jobs.yml", CI / "gitlab.yml")
    run(WORK, "shellcheck", "--shell=sh", "job.sh")
    run(WORK, "actionlint", "steps.yml")
    manual = (CI / "README.md").read_text()
    assert not [name for name in action["inputs"] | header["spec"]["inputs"] if f"`{name}`" not in manual]


def one_comment(kind):
    """one comment has all environments and is updated, behind 120 copies by others; a fork, main and the queue pass without one"""
    repo = Repository(kind)
    repo.commit({"notes.txt": "unrelated"})
    repo.on_main({"blueprint.yaml": BLUEPRINT.replace("max: 9", "max: 12")}, render=True)
    passes(repo.play())
    assert not repo.comments, repo.comments
    repo = Repository(kind)
    repo.commit({"blueprint.yaml": NEW_DIGEST}, render=True)
    assert "0123abcd" in passes(repo.play(fork=True), "no comment was written").reports["summary"]
    assert "sarif" not in passes(repo.play(event="merge_group")).reports
    assert passes(repo.play(event="push")).reports.keys() & {"sarif", "codequality"}
    assert not repo.comments, repo.comments
    passes(repo.play())
    ((me, body),) = repo.comments
    assert ["0123abcd" in part for part in body.split("## Environment `staging`")] == [True, True], body
    repo.comments[:0] = others = [("alice", body)] * 120 + [(me, f"> {body}")]
    repo.commit({"blueprint.yaml": BLUEPRINT}, render=True)
    passes(repo.play())
    assert repo.comments[:-1] == others and "0123abcd" not in repo.comments[-1][1], repo.comments[-1]


def by_inputs(kind):
    """inputs alone do in a subfolder: a large first blueprint fits the comment, and an invalid one is annotated"""
    repo = Repository(kind, {"notes.txt": "empty"}, "the shop")
    inputs = {"version": VERSION, "directory": "the shop", "blueprint": "blueprint.yaml", "outputs": "out/main\nstaging=out/staging\n"}
    web = BLUEPRINT[BLUEPRINT.index("  web:") : BLUEPRINT.index("    exposure:")]
    more = "".join(web.replace("web", f"web{i}") for i in range(12))
    repo.commit({"blueprint.yaml": BLUEPRINT.replace(web, more + web)}, render=True)
    passes(repo.play(inputs))
    assert "`Deployment shop-staging/web`, and 42 more" in repo.comments[0][1].partition("## Environment `staging`")[2], repo.comments
    repo.commit({"blueprint.yaml": INVALID})
    repo.annotated(fails(repo.play(inputs)), "the shop/blueprint.yaml")
    assert len(repo.comments) == 1 and "prot" in repo.comments[0][1], repo.comments


def by_hand(kind):
    """hand-written files need no blueprint, `since` passes over old findings, and a clone without history is told so"""
    repo, inputs = Repository(kind, {"k8s/old.yaml": FAULTY}), {"version": VERSION, "files": "k8s", "since": True}
    repo.commit({"notes.txt": "unrelated"})
    passes(repo.play(inputs))
    fails(repo.play(inputs | {"blueprint": "blueprint.yaml"}), "exclude each other")
    repo.annotated(fails(repo.play(inputs | {"comment": False}, shallow=True), "fetch-depth"), "k8s/old.yaml")
    assert not repo.comments
    repo.commit({"k8s/new.yaml": FAULTY.replace("old", "new"), ".hagen.yaml": f"version: {VERSION}\nfiles: [k8s]\n"})
    repo.annotated(fails(repo.play({"directory": "k8s", "check-args": "--fail-on=warning\n--quiet"})), "k8s/new.yaml")


def deleted_database(kind):
    """a deleted database stops unless it is excluded or no gate is set; the label accepts it, but not once it is removed"""
    repo = Repository(kind, MANIFESTS)
    repo.commit({"k8s/db.yaml": None})
    answers(repo.play({"files": "k8s"}), "Do not merge:", "notes-db", "data-loss")
    answers(repo.play({"max-risk": "", "fail-on-regression": False}), "May merge:")
    for exclude in "--exclude=db.yaml", "--exclude\ndb.yaml":
        answers(repo.play({"check-args": f"{exclude}\n--level\nbackup=off"}), "May merge:")
    repo.forge.labels = ["hagen-accept-risk"]
    answers(repo.play(), "May merge, because the label", "notes-db")
    if kind == "github":
        answers(repo.play({"token": ""}), "May merge, because the label")
    repo.rerun_labels, repo.forge.labels = repo.forge.labels, []
    answers(repo.play(), "Do not merge:", "notes-db")
    if kind == "github":
        fails(repo.play({"token": ""}), "cannot read the current labels")


def bumps(kind):
    """a bot's patch update passes and its major upgrade stops; the comment quotes a finding, and names a skipped file once"""
    repo = Repository(kind, MANIFESTS)
    repo.commit({"k8s/wiki.yaml": RELEASE.replace("1.0.0", "1.1.0")})
    for inputs in {"max-risk": "", "fail-on-regression": False}, {}:
        report = answers(repo.play(inputs, bot=True), "May merge:", "; 1 changed file was not fully checked.")
        assert report.count("\n| `k8s/wiki.yaml` |") == 1 and "blog" not in report and len(repo.comments) == 1, report
    answers(repo.play({"check-args": "--require-coverage"}), "Do not merge:", "1 changed file")
    repo.commit({"k8s/wiki.yaml": RELEASE, "k8s/db.yaml": DATABASE.replace("17.6", "17.7")})
    answers(repo.play(bot=True), "May merge:", "no risk is above rolling-restart")
    repo.commit({"k8s/db.yaml": DATABASE.replace("17.6", "18.1"), "k8s/old.yaml": FAULTY})
    answers(repo.play(bot=True), "Do not merge:", "does not select", "(`k8s/old.yaml:", "notes-db", "outage")


def without_output():
    """the default inputs gate a blueprint without committed output in every environment; the label accepts what stops"""
    repo = Repository("github", {".hagen.yaml": f"version: {VERSION}\nblueprint: b.yaml\n", "b.yaml": BLUEPRINT})
    repo.commit({"b.yaml": NEW_DIGEST.replace("  staging:", "  preview:")})
    assert "0123abcd" in answers(repo.play(), "May merge:").partition("## Environment `preview`")[2]
    repo.commit({"b.yaml": BLUEPRINT.partition("\nenvironments:")[0]})
    report = answers(repo.play(), "Do not merge:", "environment staging")
    assert report.rstrip().endswith("adds the label `hagen-accept-risk`."), report
    repo = Repository("github", {".hagen.yaml": f"version: {VERSION}\nblueprint: b.yaml\n", "b.yaml": INVALID})
    repo.commit({"b.yaml": BLUEPRINT})
    report = answers(repo.play({"fail-on": ""}), "Do not merge:", "cannot be rendered")
    assert "--accept" not in report, report
    repo.forge.labels = ["hagen-accept-risk"]
    answers(repo.play(), "May merge, because the label")


def own_waiver():
    """a change that hides its own error needs the label, and then passes the queue; an open error needs a correction"""
    repo = Repository("github", MANIFESTS)
    repo.commit({"k8s/new.yaml": FAULTY})
    assert "The label accepts no error" in answers(repo.play(), "Do not merge:").splitlines()[-1]
    repo.commit({".hagen.yaml": MANIFESTS[".hagen.yaml"] + "exclude: [new.yaml]\n"})
    answers(repo.play(), "Do not merge:", "this change hides that")
    passes(repo.play(event="merge_group"))
    repo.forge.labels = ["hagen-accept-risk"]
    answers(repo.play(), "May merge, because the label", "this change hides that")


def beside_blueprint():
    """hand-written files are rated beside a blueprint, whose output is rated only once although it lies among them"""
    repo = Repository("github", MANIFESTS | {".hagen.yaml": CONFIG + "files: [.]\n", "blueprint.yaml": BLUEPRINT})
    repo.commit({"blueprint.yaml": NEW_DIGEST, "k8s/db.yaml": None}, render=True)
    rendered, written = answers(repo.play(), "Do not merge:", "notes-db").split("## Hand-written files")
    assert "0123abcd" in rendered and not any(it in written for it in ("out/", "blueprint.yaml")), written


def own_jobs():
    """on GitLab, a job that runs only in the branch pipeline still decides on the merge, whatever the label says"""
    repo = Repository("gitlab", MANIFESTS)
    repo.forge.branch_pipeline = {"ref": BRANCH, "sha": repo.commit({"notes.txt": "unrelated"}), "source": "push"}
    repo.forge.jobs = {forge.BRANCH_PIPELINE: ["test"], forge.REQUEST_PIPELINE: ["hagen"]}
    repo.forge.labels = ["hagen-accept-risk"]
    repo.forge.branch_states = ["running", "success"]
    passes(repo.play(), 'waits for them: "test"')
    repo.forge.branch_states = ["running"]
    answers(repo.play({"branch-wait": "0"}), "Do not merge:", "branch pipeline", "`running`")
    repo.forge.branch_states = ["failed"]
    answers(repo.play(), "Do not merge:", "branch pipeline", "`failed`")
    answers(repo.play(fork=True), "May merge:", "the branch pipeline was not checked")
    passes(repo.play({"branch-wait": "off"}))
    # With the example's `workflow:rules`, GitLab itself sees the job fail.
    repo.forge.jobs[forge.REQUEST_PIPELINE].append("test")
    passes(repo.play())


def bots(kind):
    """only a bot's branch of the same repository is rendered again, with the push token, and no newer commit or hand edit is lost"""
    config = f"version: {VERSION}\r\nblueprint: blueprint.yaml\r\noutputs: {{staging: out/staging}}\r\noutput: out/main\r\n"
    repo, inputs = Repository(kind, {".hagen.yaml": config, "blueprint.yaml": BLUEPRINT}, "infra"), {"directory": "infra"}
    repo.on_main({"main.txt": "newer"})
    older, tip = repo.commit({"blueprint.yaml": NEW_DIGEST}), repo.commit({"notes.txt": "newer"})
    fails(repo.play(inputs))
    fails(repo.play(inputs, bot=True, fork=True))
    fails(repo.play(inputs, bot=True, push=""), "no push token")
    fails(repo.play(inputs, bot=True, tip=older), "the branch has moved")
    assert repo.tip() == tip
    fails(repo.play(inputs, bot=True), "rendered again and pushed")
    pushed = repo.tip()
    changed = {"/".join(path.split("/")[:3]) for path in git(repo.origin, "diff", "--name-only", tip, pushed).splitlines()}
    assert repo.tip(f"{pushed}^@") == tip and changed == {"infra/out/main", "infra/out/staging"}, changed
    passes(repo.play(inputs, bot=True))
    assert repo.tip() == pushed and len(repo.comments) == 1
    tip = repo.commit({"out/staging/README.md": "by hand\n"})
    fails(repo.play(inputs, bot=True), "cannot be rendered")
    assert repo.tip() == tip


def downloads():
    """a range, a missing release and a wrong checksum stop the job before a binary is unpacked; private releases are fetched"""
    repo, exact = Repository("github"), {"version": VERSION}
    repo.commit({".hagen.yaml": CONFIG.replace(VERSION, ".".join(VERSION.split(".")[:2]))})

    def refused(inputs, why):
        assert not list(fails(repo.play(inputs), why).temp.rglob("hagen"))

    refused({}, "not an exact version")
    refused({"version": "99.0.0"}, "cannot be downloaded")
    refused(exact | {"sha256": "0" * 64}, "the input 'sha256'")
    for damage in {ARCHIVE: ASSETS[ARCHIVE] + b"\0"}, {"SHA256SUMS": b""}:
        repo.forge.assets = ASSETS | damage
        refused(exact, "that SHA256SUMS names")
    repo.forge.assets, repo.forge.private = ASSETS, True
    passes(repo.play(exact | {"releases-token": forge.RELEASES, "sha256": hashlib.sha256(ASSETS["SHA256SUMS"]).hexdigest()}))


def hooks():
    """pre-commit runs the hooks: each passes what is well and stops what it is for"""
    manifest = ROOT / ".pre-commit-hooks.yaml"
    source, repo = Repository("github", {manifest.name: manifest.read_text()}), Repository("github")
    config = {"repos": [{"repo": str(source.origin), "rev": source.first, "hooks": [{"id": it["id"]} for it in load(manifest)]}]}
    diff = next(it for it in config["repos"][0]["hooks"] if it["id"] == "hagen-diff")
    diff["args"] = ["--max-risk=rolling-restart", "--files=k8s"]
    repo.commit({".pre-commit-config.yaml": yaml.safe_dump(config), "k8s/old.yaml": FAULTY, "k8s/db.yaml": DATABASE})

    def hook(files, *name):
        repo.write(files)
        job = Job(repo.clone, ENV | {"PATH": f"{HAGEN.parent}:{ENV['PATH']}"})
        job.run("pre-commit", "run", *name)
        return job

    passes(hook({"k8s/notes.txt": "unrelated"}))
    fails(hook({"blueprint.yaml": NEW_DIGEST}, "hagen-render-check"), "exit code: 1")
    fails(hook({}, "hagen-render"), "files were modified")
    passes(hook({}))
    assert "old.yaml" not in fails(hook({"k8s/a new.yaml": FAULTY.replace("old", "new")}, "hagen-files"), "k8s/a new.yaml:").log
    fails(hook({"blueprint.yaml": INVALID}, "hagen-check"), "prot")
    del diff["args"]
    files = MANIFESTS | {".pre-commit-config.yaml": yaml.safe_dump(config), "k8s/db.yaml": None}
    fails(hook(files, "hagen-diff"), "notes-db", "data-loss")


def gate(kind):
    """the gate stops each harmful pull request and no other; a label accepts a risk, and inputs turn the gates off"""
    files = {".hagen.yaml": CONFIG, "blueprint.yaml": pull_requests.BLUEPRINT}
    pull_requests.play_all(Repository(kind, files), passes)


def guide_blocks(language):
    """The fenced blocks of one language in the guide to the gate."""
    page = (ROOT / "docs/guides/gate-pull-requests.md").read_text()
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", page)


def guide():
    """the guide shows the example pipelines without bots; they run its archive and write the comments that it quotes"""
    github = load(CI / "github.yml")
    gitlab = load(CI / "gitlab.yml")
    action_inputs = github["jobs"]["hagen"]["steps"][-1]["with"]
    del action_inputs["bots"], action_inputs["push-token"], gitlab["include"][0]["inputs"]["bots"]
    shown = [yaml.safe_load(block) for block in guide_blocks("yaml")]
    assert github in shown, "the guide's workflow differs from examples/ci/github.yml"
    assert gitlab in shown, "the guide's job differs from examples/ci/gitlab.yml"

    directory = Path(tempfile.mkdtemp(dir=WORK))
    (directory / "examples").symlink_to(ROOT / "examples")
    # As in LIGHT, the packed hagen only calls the real binary.
    (directory / "hagen").write_text(f'#!/bin/sh\nexec "{HAGEN}" "$@"\n')
    (directory / "hagen").chmod(0o755)
    (pack,) = guide_blocks("sh")
    run(directory, "env", f"PATH={directory}:{ENV['PATH']}", "sh", "-ec", pack.replace("x86_64", platform.machine()))

    sample = ROOT / "examples/guides/gate-pull-requests/k8s"
    files = {f"k8s/{path.name}": path.read_text() for path in sample.iterdir()}
    files[".hagen.yaml"] = guide_blocks("yaml")[0]
    stopped, accepted = guide_blocks("markdown")
    for kind in "github", "gitlab":
        repo = Repository(kind, files)
        repo.forge.assets = {path.name: path.read_bytes() for path in (directory / f"v{VERSION}").iterdir()}
        repo.commit({"k8s/db.yaml": None})
        answers(repo.play({"bots": ""}), "Do not merge:", stopped.strip())
        repo.forge.labels = ["hagen-accept-risk"]
        answers(repo.play({"bots": ""}), "May merge", accepted.strip())


def attempt(case, *kind):
    """Prints one line for a case, as lib.sh does."""
    what = ": ".join([*kind, case.__doc__])
    try:
        case(*kind)
    except Exception:
        print(f"    FAILED  {what}\n{traceback.format_exc()}", flush=True)
        return False
    print(f"    ok      {what}", flush=True)
    return True


def main():
    if not attempt(release):
        return 1
    on_both = gate, bots, one_comment, by_inputs, by_hand, deleted_database, bumps
    cases = [(case, kind) for case in on_both for kind in ("github", "gitlab")]
    cases += [(case,) for case in (without_output, own_waiver, beside_blueprint, own_jobs, definitions, downloads, hooks, guide)]
    cases = [case for case in cases if not sys.argv[3:] or case[0].__name__ in sys.argv[3:]]
    with ThreadPoolExecutor(3) as pool:
        return int(not all(list(pool.map(lambda case: attempt(*case), cases))))


if __name__ == "__main__":
    sys.exit(main())
