"""east and the backup store lose their power, and return after hagen has ended. Only its own fence stops east. Each part takes the person on call."""
import json
import time

import team
from on_call import expect
from patroni_pods import Writer
from postgres import ok, wait
from regions import PATIENCE, POSTGRES, SYSTEM

PATRONI = "postgres: {main: {fence: true}}\n"
OPERATOR = f"""{PATRONI}strategy: pilot-light
services: {{shop: {{replicas: {{min: 3, max: 6}}, autoscale: {{cpu: 60%}}}}}}
operations: {{gitops: {team.GITOPS}}}
"""
UNPOOLED = """postgres: {main: {fence: true, pool: {kind: none, mode: null, size: null, replicas: null}, crossRegion: {poolEndpoints: null}}}
services: {shop: {needs: {postgres.main: {via: null}}}}
"""
DIRECT = f"{PATRONI}services: {{shop: {{needs: {{postgres.main: {{via: direct}}}}}}}}\n"
CLIENT_GATE = "fence-gate-main"
# Seconds for which a client keeps trying beside the old primary.
TRYING = 60


def first_backup(me):
    wait("east archives", PATIENCE, lambda: me.east.sql("SELECT archived_count > 0 FROM pg_stat_archiver") == "t")
    me.east.kubectl("create", "job", "first", f"--from=cronjob/{POSTGRES}-full")
    wait("east has a full backup", PATIENCE, lambda: me.east.kubectl("get", "job/first", "--output=jsonpath={.status.succeeded}") == "1")


def quiet_day(me):
    me.local = me.east.writer()
    wait("the fence is armed", PATIENCE, lambda: "hagen-fence" in me.west.sql("SELECT shobj_description(oid, 'pg_database') FROM pg_database"))
    me.plan("--lost east")
    results = json.loads(me.type("hagen recover ready dr --format json 2>/dev/null"))["results"]
    topics = {result["topic"] for result in results if result["state"] == "ok"}
    expect(topics >= {"standby", "witness", "archive", "tree", "room", "tools"}, "hagen finds the system ready to fail over", results)
    # The lab has no GatewayClass and no Deployment of these controllers, and hagen rightly warns about that.
    absent = ["GatewayClass istio", "metrics-server", "CloudNativePG", "Barman Cloud plugin", "Prometheus Operator"]
    warned = {result["subject"] for result in results if result["warning"]}
    expect(warned <= {f"{name} in west" for name in absent}, "it warns about no version", results)


def fail_over(me):
    me.lab.store.freeze()
    me.east.power_off()
    me.cut = time.monotonic()
    me.run(says="approve dr decide.lost")
    me.approve("decide.lost", "tell", confirm="east")
    me.output = me.run("--phase failover", None, "done    svc.size")
    expect("backup.store does not answer" in me.output, "the run says that it leaves the archive out")
    me.writes_again()
    steps = {step["id"]: step for step in me.report()["steps"]}
    took = ", ".join(f"{name} {steps[name]['measured'] / 1000:.0f} s" for name in ("pg.replay", "pg.promote") if name in steps)
    ok(f"the client in west waited {me.writer.gap(me.cut - 5)} s ({took})")


def restore_power(me):
    """Returns the client that starts with the region."""
    # The client from before the cut may wait for its last answer for ever, so another one starts with the region.
    restarted = Writer("restarted", me.local.login, keep=True)
    me.lab.stack.callback(restarted.done.set)
    restarted.start()
    me.lab.store.thaw()
    me.east.power_on()
    wait("PostgreSQL in east is a primary again", PATIENCE, lambda: me.east.sql("SELECT pg_is_in_recovery()") == "f")
    return restarted


def power_returns(me):
    count = len(me.local.rows)
    restarted = restore_power(me)
    since = time.monotonic()
    time.sleep(TRYING)
    attempts, in_west = (sum(at > since for at, _ in events) for events in (restarted.refused, me.writer.rows))
    in_east = len(restarted.rows) + len(me.local.rows) - count
    expect(attempts and not in_east, f"east's pool acknowledged {in_east} rows, and refused {attempts} attempts")
    logs = "".join(log.read_text(errors="replace") for log in me.east.kubelet.scratch.glob("*fence*.log"))
    expect("fenced" in logs, "the fence is the reason", logs)
    expect(in_west and me.writer.gap(since) < TRYING / 4, f"west acknowledged {in_west} rows in those {TRYING} s", me.writer.refused[-3:])
    lost = [at for writer in (me.local, me.writer) for at, _ in me.missing_rows(me.west, writer)]
    expect(all(at < me.cut for at in lost), f"west lacks {len(lost)} of {count + len(me.writer.rows)} acknowledged rows, and none from after the cut", lost)


def start_client_gate(region):
    """Runs the gate in a pod of the service, whose own container the lab only simulates. Returns its process and its log."""
    def gated_pod():
        pods = region.api.items(f"/api/v1/namespaces/{SYSTEM}/pods")
        return next((pod for pod in pods if "podIP" in pod["status"] and pod["spec"].get("initContainers", [{}])[0].get("name") == CLIENT_GATE), None)
    wait(f"{region.name} has a pod with the gate", PATIENCE, gated_pod)
    pod = gated_pod()
    region.kubelet.start(SYSTEM, pod["metadata"]["name"], CLIENT_GATE)
    key = region.kubelet.key(pod, CLIENT_GATE)
    return region.kubelet.processes[key][0], region.kubelet.scratch / f"{key}.log"


def client_starts_in(region):
    gate, log = start_client_gate(region)
    began = time.monotonic()
    expect(gate.wait(PATIENCE) == 0 and "open: " in log.read_text(), f"the gate lets a client start in {region.name}", log.read_text())
    ok(f"that took {time.monotonic() - began:.1f} s")


def client_starts_in_east(me):
    client_starts_in(me.east)


def client_starts_in_west(me):
    client_starts_in(me.west)


def power_returns_without_pool(me):
    """The service's pod starts with the region, before the old primary. Its own container would start when its gate ends."""
    # This client was in the region, and has lost its power too.
    me.local.done.set()
    me.lab.store.thaw()
    me.east.power_on()
    gate, log = start_client_gate(me.east)
    record = "SELECT shobj_description(oid, 'pg_database') FROM pg_database"
    wait("east records the fence", PATIENCE, lambda: " fenced" in me.east.sql(record))

    # The fence ends the open sessions half a second after its record.
    time.sleep(2)
    outsider = Writer("outsider", me.local.login, keep=True)
    me.lab.stack.callback(outsider.done.set)
    outsider.start()
    since = time.monotonic()
    time.sleep(TRYING)
    said = log.read_text()
    expect(gate.poll() is None and "held: west takes writes" in said and "fenced: " in said, "the gate holds the client before and after PostgreSQL starts", said)
    expect(outsider.refused and not outsider.rows, "east refuses a client without a gate too", outsider.rows)
    expect(any(at > since for at, _ in me.writer.rows), "west still takes rows", me.writer.refused[-3:])


def backups_resume(me):
    me.approve("fence.end", "git.merge")
    me.run(status=0)
    expect(not me.east.pods and me.has("pg.saved", "done", "found"), "the next run stops east, and west has a backup in the returned store")
    me.writes_again()


def flux_stops_east(me):
    team.stop_through_git(me, me.output)
    wait("the operator stops PostgreSQL in east", PATIENCE, lambda: all(me.east.kubelet.enter(pod, ["pg_isready"]).returncode == 2 for pod in me.east.members()))
    me.approve("fence.end")
    me.run(status=0)
    team.sync(me, me.west)
    me.writes_again()
    team.patches_stay(me)
