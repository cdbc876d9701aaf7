"""Trial 1 of a takeover: a Cluster with the plugin, a WAL volume, a Pooler and a generated Secret. Each part takes the person on call."""
import pathlib
import time

import operated
import restoring
import takeover
from on_call import PUSHGATEWAY, expect
from operated_checks import query
from operated_drills import Prometheus
from pods import LAB, run
from postgres import ok, wait
from regions import PATIENCE, SYSTEM
from takeover import CLUSTER, POOLER, SERVER

DATABASE_PODS = ("pods", f"--selector=cnpg.io/cluster={CLUSTER},!job-name")
# The operator begins a rollout within seconds. The last part compares the pods again, minutes later.
SETTLING_SECONDS = 30
TEST_RESTORE = f"""monitoring: {{exporters: {{pushgateway: "{PUSHGATEWAY}"}}}}
postgres:
  {CLUSTER}:
    backup:
      verify: "0 4 1 1 *"
      checks: {{right-database: {{sql: "SELECT current_database() = 'order-book'"}}}}
"""


def compare_sources(me):
    """Both imports get the nodes, which name the region and its zones."""
    kinds = "deploy,svc,pdb,cm,clusters.postgresql.cnpg.io,objectstores,scheduledbackups,backups,poolers,podmonitors"
    me.type(f"kubectl --context lab-east get {kinds} --namespace {SYSTEM} -o yaml > dump")
    me.type("kubectl --context lab-east get nodes -o yaml > nodes.yaml")
    for source in "manifests", "dump":
        me.type(f"mkdir from-{source} && cd from-{source} && hagen import --managed ../{source} ../nodes.yaml -o blueprint.yaml"
                " && hagen render blueprint.yaml ../own.yaml -o out --quiet")
    me.type("diff --recursive --unified from-manifests/out from-dump/out")
    me.type(f"diff --unified {{from-manifests/out,out}}/east/kubernetes/postgres-{CLUSTER}.yaml")
    ok("1.1 the manifests and a dump render the same files, and `import --live` renders the same database")


def running_processes(region):
    """The operator can restart PostgreSQL inside a pod, so the pods' UIDs are not enough."""
    return region.uids(*DATABASE_PODS) | {pod: region.sql("SELECT pg_postmaster_start_time()", pod) for pod in region.members()}


def note_the_state(me):
    password = me.lab.password("reports", "password")
    me.east.sql(f"CREATE ROLE reports LOGIN PASSWORD '{password}'; GRANT \"order-clerk\" TO reports")
    me.unlisted = takeover.start_client(me, "unlisted", "orders-office", user="reports", password=password, sslmode="disable")
    me.clients = [me.writer, me.unlisted, takeover.start_client(me, "pooled", POOLER)]
    me.processes = running_processes(me.east)
    me.schedules = me.east.uids("scheduledbackups")
    me.archived = takeover.archived_files()
    me.since = time.monotonic()


def nothing_restarts(me):
    time.sleep(SETTLING_SECONDS)
    labels = me.east.cluster()["metadata"]["labels"]
    expect(labels["app.kubernetes.io/managed-by"] == "hagen" and me.east.whole(), "the Cluster is hagen's, and healthy", labels)
    now = running_processes(me.east)
    expect(now == me.processes, "1.2 the instances and the pool keep their UIDs, and PostgreSQL has not restarted", (me.processes, now))
    for client in me.clients:
        faults = [why for at, why in client.refused if at > me.since] + me.missing_rows(me.east, client)
        expect(not faults, f"1.2 none of the {len(client.rows)} writes of the client {client.title} has failed or is missing", faults)
    operated.no_difference(me, me.east)


def unlisted_client_connects(me):
    count = len(me.unlisted.rows)
    wait("1.3 an unlisted client connects with its own role and without TLS", 30, lambda: len(me.unlisted.rows) > count + 5)
    # The lab enforces no NetworkPolicy, so the connection alone does not prove that none is in its way.
    policies = me.east.uids("networkpolicies")
    expect(not policies, "1.3 the namespace has no NetworkPolicy", policies)


def archive_continues(me):
    takeover.back_up(me.east, "after-takeover")
    missing = takeover.missing_segments(SERVER, restoring.archive(me))
    files = takeover.archived_files()
    expect(not missing and me.archived < files, "1.4 WAL continues in gzip and without a gap, and the earlier files stay", (missing, files))
    expect(takeover.archive_directories() == {f"databases/{SERVER}"}, "1.4 the bucket has no second directory", files)
    times = [one["spec"]["schedule"] for one in me.east.objects("scheduledbackups")]
    expect(me.east.uids("scheduledbackups") == me.schedules and times == ["0 30 1 * * *"], "1.4 the one schedule is the same, at the same time", times)


def start_pushgateway(me):
    """hagen renders a ScrapeConfig for it. The control plane has started without that kind."""
    me.start(f"exec prometheus-pushgateway --web.listen-address={PUSHGATEWAY} --persistence.file= &>../pushgateway.log")
    definitions = pathlib.Path(run("bash", "-c", '. "$0"; printf %s "$CRDS_DIR/crds.yaml"', LAB.parent / "lib.sh"))
    (definition,) = [text for text in definitions.read_text(encoding="utf-8").split("\n---\n") if "name: scrapeconfigs." in text]
    me.east.kubectl("create", "--filename=-", given=definition)
    wait("the cluster has the kind ScrapeConfig", PATIENCE, lambda: me.east.kubectl("get", "scrapeconfigs", "--output=json"))


def test_restore(me):
    start_pushgateway(me)
    takeover.add_overlay(me, "verify.yaml", TEST_RESTORE)
    takeover.render(me)
    me.type(takeover.APPLY)
    me.east.kubectl("create", "job", "test-restore", f"--from=cronjob/postgres-{CLUSTER}-verify")

    def ended():
        # The job waits for its moment to be archived, which would take the operator's five minutes.
        me.east.sql("SELECT pg_switch_wal()")
        time.sleep(10)
        return [pod for pod in me.east.objects("pods", "--selector=job-name=test-restore") if pod["status"]["phase"] in ("Succeeded", "Failed")]

    (pod,) = wait("the test restore ends", 2 * PATIENCE, ended)
    log = me.east.kubelet.log(pod["metadata"]["name"])
    expect(pod["status"]["phase"] == "Succeeded" and "right-database" in log, "the scheduled test restore passes its check", log)


def broken_archive_pages(me):
    prometheus = Prometheus(me, me.east)
    wait("Prometheus scrapes the instances", PATIENCE, lambda: len(query('cnpg_collector_up{region="east"} == 1')) == 2)
    time.sleep(15)
    active = query('ALERTS{alertname=~"PostgresArchive.*"}')
    expect(not active, "no alert about the working archive is active", active)
    with restoring.checked_signatures():
        me.east.sql("SELECT pg_switch_wal()")
        firing = 'ALERTS{alertname="PostgresArchiveFailing",alertstate="firing"}'
        wait("1.5 PostgresArchiveFailing fires when the bucket refuses the key", PATIENCE, lambda: time.sleep(2) or query(firing))
    me.kill(prometheus.process)


PARTS = [takeover.start_without_hagen, takeover.apply_manifests, takeover.wait_for_production, takeover.import_live, compare_sources, note_the_state,
         takeover.take_over, nothing_restarts, unlisted_client_connects, archive_continues, test_restore, broken_archive_pages, nothing_restarts]
