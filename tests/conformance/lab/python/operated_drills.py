"""The test restore, the panels, the targets of the chaos experiments and a paused replay, under the real operator."""
import contextlib
import json
import re
import shlex
import time
import urllib.parse
import urllib.request

from boards import Boards
from on_call import HEAD, PROMETHEUS, PUSHGATEWAY, expect
from operated_checks import objects, query, targets
from operated_pages import ONE_REGION
from operator_pods import is_oldest
from operator_regions import CNPG
from postgres import Failure, wait
from regions import PATIENCE, POSTGRES, SYSTEM
from restoring import missing_file

COPY = "verified-main"
VERIFIED = ONE_REGION + f"""monitoring: {{prometheus: {{flavour: files}}, exporters: {{pushgateway: "{PUSHGATEWAY}"}}}}
postgres:
  main:
    crossRegion: null
    members: 1
    replication: asynchronous
    backup:
      archiveTimeout: 10s
      verify: "0 4 1 1 *"
      checks:
        nothing-wrong: {{sql: "SELECT to_regclass('wrong') IS NULL"}}
        text:
          database: postgres
          sql: |
            SELECT length($$'"$(id)`id`:USER$$) = 16 AND current_setting('hagen.moment')::timestamptz < now()
"""
WATCHED = "monitoring: {dashboards: true}\n"


def fetch(url):
    with urllib.request.urlopen(url, timeout=20) as answer:
        return answer.read().decode()


def archived():
    return set(re.findall("<Key>(.*?)</Key>", fetch("http://127.0.0.1:5000/lab-backups?list-type=2")))


def run_job(east, name, moment=None, meanwhile=lambda: None):
    """Runs the CronJob once. Returns whether it passed, and its log."""
    job = json.loads(east.kubectl("create", "job", name, f"--from=cronjob/{POSTGRES}-verify", "--dry-run=client", "--output=json"))
    if moment:
        job["spec"]["template"]["spec"]["containers"][0]["env"].append({"name": "HAGEN_MOMENT", "value": moment})
    jobs, served = f"/apis/batch/v1/namespaces/{SYSTEM}/jobs", set()
    east.api.call("POST", jobs, job)

    def ended():
        for one in east.api.items(f"/apis/discovery.k8s.io/v1/namespaces/{SYSTEM}/endpointslices"):
            if any(end["targetRef"]["name"].startswith((COPY, name)) for end in one["endpoints"] or []):
                served.add(one["metadata"]["labels"]["kubernetes.io/service-name"])
        for one in east.api.items(jobs):
            # Operator 1.30 would try a failed restore seven times.
            if one["metadata"]["name"].startswith(COPY) and one["spec"]["backoffLimit"]:
                east.api.call("PATCH", f"{jobs}/{one['metadata']['name']}", {"spec": {"backoffLimit": 0}}, "application/merge-patch+json")
        meanwhile()
        time.sleep(1)
        status = east.api.get(f"{jobs}/{name}")["status"]
        return (status.get("succeeded") or status.get("failed")) and status
    status = wait(f"the job {name} ends", 2 * PATIENCE, ended)
    expect(all(service.startswith(COPY) for service in served), "no Service of production led to the copy", served)
    return bool(status.get("succeeded")), east.kubelet.log(next(pod for pod in east.nodes.pods if pod.startswith(name)))


def present_moment():
    time.sleep(2)
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def test_restore(me):
    east = me.east
    me.start(f"exec prometheus-pushgateway --web.listen-address={PUSHGATEWAY} --persistence.file= &>../pushgateway.log")
    wait("the first backup completes", PATIENCE, lambda: "completed" in east.backups().values() and east.whole())

    def is_gone():
        return COPY not in east.kubectl("get", "clusters.postgresql.cnpg.io,pvc,pods", "--output=name")

    def reported():
        return re.findall("^hagen_.*", fetch(f"http://{PUSHGATEWAY}/metrics"), re.MULTILINE)
    before = archived()
    passed, log = run_job(east, "idle")
    expect(passed and log.count(" holds") == 2, "an idle database is restored to a random moment", log)
    wait("the copy and its volume are gone", PATIENCE, is_gone)
    report, first = reported(), re.search("the moment is (.*)", log)[1]
    expect(len(report) == 3, "the Pushgateway has the success, the drill and its duration", report)
    after = archived()
    expect(before <= after and all("/east/wals/00000001" in key for key in after - before), "the archive only gained the primary's WAL", before ^ after)

    east.sql("CREATE TABLE wrong ()")
    wrong = present_moment()
    passed, log = run_job(east, "wrong", wrong)
    expect(not passed and f"failed data checks at {wrong}: nothing-wrong" in log, "a false check fails the test", log)
    wait("its copy is gone, too", PATIENCE, is_gone)

    east.sql("DROP TABLE wrong")
    segment = east.sql("SELECT pg_walfile_name(pg_switch_wal())")
    wait("a segment is archived", PATIENCE, lambda: any(segment in key for key in archived()))
    with contextlib.ExitStack() as gap:
        gap.enter_context(missing_file(segment))
        passed, log = run_job(east, "gap", present_moment())
        expect(not passed and reported() == report, "a gap fails the test, and the failed tests reported nothing", log)
        if is_oldest():
            expect("have the cause in their logs" in log and not is_gone(), "the copy stays with its logs", log)
            passed, log = run_job(east, "again", first)
            expect(passed and "deleting the copy of an earlier run" in log, "the next run replaces that copy, and stops at its moment", log)
        else:
            expect("recovery ended before configured recovery target" in log, "the job's log has the cause", log)
            wait("the failed copy is gone", PATIENCE, is_gone)
            survive_one_failure(east, gap)


def survive_one_failure(east, gap):
    """The archive is repaired as soon as the operator calls the copy unrecoverable."""
    def repair():
        if any("unrecoverable" in one.get("status", {}).get("phase", "") for one in east.api.items(f"{CNPG}/clusters")):
            gap.close()

    passed, log = run_job(east, "again", present_moment(), repair)
    expect(passed and "unrecoverable" in log, "a fault that passes does not fail the test", log)


def chaos_targets(me):
    for region in me.east, me.west:
        directory = me.home / "out" / region.name / "chaos"
        words = re.search(rf"primary-loss-{POSTGRES}\) set -- (.*?) ;;", (directory / "run.sh").read_text(encoding="utf-8"), re.DOTALL)[1]
        selector, _, question = shlex.split(words.replace("\\\n", ""))[-3:]
        labels = objects(directory / f"consensus-loss-{POSTGRES}.yaml")[0]["spec"]["selector"]["labelSelectors"]
        for one in selector, ",".join(f"{key}={value}" for key, value in labels.items()):
            pods = region.kubectl("get", "pods", f"--selector={one}", "--field-selector=status.phase=Running", "--output=jsonpath={.items[*].metadata.name}")
            expect(pods.split() == region.members(), f"{region.name}: {one} selects the members", pods)
        leaders = [pod for pod in region.members() if region.kubelet.enter(pod, ["sh", "-c", question]).returncode == 0]
        expect(leaders == [region.leader()], f"{region.name}: run.sh finds the leader", leaders)


class Prometheus:
    """Scrapes the members of a region, and evaluates its rules."""

    query = staticmethod(query)

    def __init__(self, me, region):
        everything = [one for file in sorted((me.home / "out" / region.name / "kubernetes").rglob("*.yaml")) for one in objects(file)]
        monitor = region.api.get(f"/apis/monitoring.coreos.com/v1/namespaces/{SYSTEM}/podmonitors/{region.postgres}")
        groups = [{**group, "interval": "5s"} for one in everything if one["kind"] == "PrometheusRule" for group in one["spec"]["groups"]]
        config = {"global": {"scrape_interval": "3s"}, "rule_files": ["rules.json"],
                  "scrape_configs": [{"job_name": "pods", "static_configs": list(targets(region, monitor))}]}
        (me.lab.scratch / "rules.json").write_text(json.dumps({"groups": groups}), encoding="utf-8")
        (me.lab.scratch / "watch.json").write_text(json.dumps(config), encoding="utf-8")
        self.process = me.start(f"cd ..; exec prometheus --web.listen-address={PROMETHEUS} --config.file=watch.json "
                                '--storage.tsdb.path="$(mktemp -d -p .)" &>prometheus.log')

    @staticmethod
    def ask(what, **arguments):
        return json.loads(fetch(f"http://{PROMETHEUS}/api/v1/{what}?{urllib.parse.urlencode(arguments)}"))["data"]


def panels(me):
    for region in me.east, me.west:
        prometheus = Prometheus(me, region)
        boards = Boards(me.home / "out" / region.name, prometheus)
        # This lab has no kube-state-metrics. A standby region has no history of the loss.
        boards.panels = [one for one in boards.panels if re.search("cnpg_|barman_|postgres:rpo", one.expression) and "kube_" not in one.expression]
        boards.tiles = [one for one in boards.tiles if one in boards.panels]
        boards.healthy(empty=("Loss on restore",) if region is me.west else ())
        me.kill(prometheus.process)


def paused_replay(me):
    """Raises max_connections in the wrong order, then follows the runbook."""
    (me.home / "raised.yaml").write_text(HEAD + "postgres: {main: {parameters: {max_connections: 120}}}\n", encoding="utf-8")
    me.files.append("raised.yaml")
    me.type(f"hagen diff {' '.join(me.files)} --live kubernetes --region east", None, "change the standby regions (west) first")
    me.type(f"hagen render {' '.join(me.files)} -o out --quiet")
    Prometheus(me, me.west)
    me.east.apply(me.home / "out")
    wait("west pages", 2 * PATIENCE, lambda: time.sleep(2) or query('ALERTS{alertname="PostgresReplayPaused",alertstate="firing"}'))
    me.west.apply(me.home / "out")

    def replays():
        states = [me.west.sql("SELECT current_setting('max_connections'), pg_is_wal_replay_paused()", pod) for pod in me.west.members()]
        if states != ["120|f"] * 2:
            raise Failure(str(states))
        return True
    wait("the operator restarts west, which replays again", 2 * PATIENCE, replays)
