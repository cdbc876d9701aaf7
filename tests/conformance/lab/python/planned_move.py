"""The parts of a planned move to west and back, under writes and under GitOps. Each takes the person on call."""
import json
import time

from on_call import PROMETHEUS, PUSHGATEWAY, expect
from postgres import wait
from regions import PATIENCE
from renewing import served
from team import create_kustomization, create_repository, is_suspended, merge

OVERLAY = f"""postgres: {{main: {{consensus: {{members: 3}}}}}}
monitoring:
  prometheus: {{flavour: files}}
  runbooks: https://runbooks.example.com
  exporters: {{pushgateway: "{PUSHGATEWAY}"}}
operations:
  drills: {{region-failover: quarterly}}
  gitops: {{tool: flux, name: "shop-{{region}}", namespace: default, path: out}}
"""


def repository(me):
    """A real repository, and an object of Flux's kind in each region. Flux itself does not run."""
    me.monitor()
    create_repository(me)
    for region in me.east, me.west:
        create_kustomization(region)


def has_moved(me, primary, standby, since):
    me.writes_again()
    wait(f"{primary.name} leads, and {standby.name} follows", PATIENCE, lambda: primary.whole() and standby.whole("Standby Leader"))
    expect(not me.missing_rows(primary) + me.missing_rows(standby),
           f"both regions have all {len(me.writer.rows)} acknowledged rows; the client waited {me.writer.gap(since)} s")
    expect(not is_suspended(me.east) and not is_suspended(me.west), "GitOps is released")
    me.report()


def there(me):
    """As a drill, applied directly."""
    since = time.monotonic()
    me.plan("--planned --to west", "there")
    me.run("--drill", says="approve there decide.move")
    wait("the drill has announced itself", PATIENCE, lambda: (me.value("hagen_drill_until_timestamp_seconds") or 0) > time.time())
    me.run(says="began as a drill")
    me.approve("decide.move", confirm="west")
    text = me.run("--drill", says="open a pull request")
    expect(is_suspended(me.east) and is_suspended(me.west), "GitOps is held until the repository has the new tree")
    merge(me, text)
    me.run("--drill", 0)
    has_moved(me, me.west, me.east, since)
    wait("the drill is over and recorded", PATIENCE,
         lambda: me.value("hagen_drill_until_timestamp_seconds") <= time.time() and me.value("hagen_drill_duration_seconds"))


def back(me):
    """Through git: the test applies the branch where hagen has resumed the tool."""
    since = time.monotonic()
    me.plan("--planned --to east", "back")
    history = json.loads(me.type(f"hagen recover report back --prometheus http://{PROMETHEUS} --format json"))
    expect(history["events"][0]["took"] and history["drills"][0]["due"], "Prometheus alone tells the last drill and the next", history)
    me.approve("decide.move", confirm="east")
    merge(me, me.run("--apply git", says="open a pull request"))
    run = me.start("exec hagen recover run back --apply git")
    for region in me.east, me.west:
        wait(f"hagen resumes the tool in {region.name}", PATIENCE, lambda: not is_suspended(region))
        region.kubectl("apply", "--server-side", "--force-conflicts", "--field-manager=hagen", "-k", me.home / "out" / region.name / "kubernetes")
    text = run.communicate(timeout=1200)[0]
    expect(run.returncode == 0, "the run waits for the same checks, and ends", text)
    has_moved(me, me.east, me.west, since)
    me.type("hagen recover run there --drill", 1, "the plan is stale")


def renew_certificates(me):
    """The Secrets get other certificates, and each program serves its own without help."""
    shows = {"patroni": None, "client": None, "postgres": "postgres"}
    ports = {(pod["status"]["podIP"], port["containerPort"], shows[port["name"]]) for _, pod, _ in me.east.kubelet.processes.values()
             for container in pod["spec"]["containers"] for port in container.get("ports", []) if port["name"] in shows}
    before = {port: served(*port) for port in ports}
    me.east.provide(me.home / "out")
    wait(f"{len(ports)} ports serve the renewed certificates", 120, lambda: all(served(*port) not in ("", old) for port, old in before.items()))


def back_to_a_moment(me):
    """recover.sh after two promotions, with the leader key in etcd and the admission policy in force."""
    me.writer.done.set()
    me.west.power_off()
    sql = me.east.sql
    sql("CREATE TABLE kept AS SELECT generate_series(1, 100) n")
    moment = sql("SELECT clock_timestamp()")
    sql("DELETE FROM kept WHERE n < 50")
    segment = sql("SELECT pg_walfile_name(pg_switch_wal())")
    wait("the WAL behind the moment is archived", PATIENCE, lambda: sql(f"SELECT substr(last_archived_wal, 1, 24) >= '{segment}' FROM pg_stat_archiver") == "t")
    me.type(f"out/east/patroni/main/recover.sh --time '{moment}' --replace && out/east/patroni/main/recover.sh --go-on")
    wait("all members have the rows of that moment", PATIENCE, lambda: me.east.whole() and sql("SELECT count(*) FROM kept") == "100")
