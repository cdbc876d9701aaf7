"""Every rendered alert on a healthy system under CloudNativePG. Each part takes the person on call.

The instances, the pool, kube-state-metrics, Prometheus and Alertmanager are real. The lab has no kubelet and runs no service, so
a web server gives fixed metrics for the volumes and the service. The operator runs outside the cluster, so its Deployment has a
simulated pod.
"""
import json
import time

from nodes import MERGE
from on_call import PROMETHEUS, expect
from operated_checks import objects, query, targets
from pods import LAB, run
from postgres import Failure, wait
from regions import PATIENCE, POSTGRES, SERVICE, SYSTEM

# With three instances, the operator also keeps a disruption budget for the standbys.
OVERLAY = "postgres: {main: {members: 3}}\n"
STATE_PORT, TELEMETRY_PORT, FILES_PORT, ALERTMANAGER_PORT = 9191, 9192, 9193, 9194
DEAD_MANS_SWITCH = "Watchdog"
# Longer than the archive's timeout and the cache of the operator's metrics.
OBSERVED_SECONDS = 75


def job(name, port, path="/metrics", **labels):
    return {"job_name": name, "metrics_path": path, "static_configs": [{"targets": [f"127.0.0.1:{port}"], "labels": labels}]}


def volume_metrics(region):
    for claim in region.api.items(f"/api/v1/namespaces/{SYSTEM}/persistentvolumeclaims"):
        labels = f'{{namespace="{SYSTEM}",persistentvolumeclaim="{claim["metadata"]["name"]}"}}'
        yield f"kubelet_volume_stats_capacity_bytes{labels} 10e9\nkubelet_volume_stats_available_bytes{labels} 9e9\n"


def simulate_operator_deployment(region):
    """The lab runs probes only in the system's namespace, so this reports the pod as ready."""
    pods = "/api/v1/namespaces/cnpg-system/pods"
    region.api.kubectl("--namespace=cnpg-system", "create", "deployment", "cnpg-controller-manager", "--image=operator")
    (pod,) = wait("the operator's pod runs", PATIENCE, lambda: [one for one in region.api.items(pods) if one["status"]["phase"] == "Running"])
    region.api.call("PATCH", f"{pods}/{pod['metadata']['name']}/status", {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}, MERGE)


def instances(region):
    return {region.nodes.pods[name]["metadata"]["uid"] for name in region.members()}


def start_monitoring(me, region):
    """Returns the processes, and the names of the region's alerts."""
    rendered = [one for file in sorted((me.home / "out" / region.name / "kubernetes").rglob("*.yaml")) for one in objects(file)]
    monitor = next(one for one in rendered if one["kind"] == "PodMonitor" and one["metadata"]["name"] == POSTGRES)
    groups = [{**group, "interval": "5s"} for one in rendered if one["kind"] == "PrometheusRule" for group in one["spec"]["groups"]]
    jobs = [{"job_name": "postgres", "static_configs": list(targets(region, monitor))}, job("kube-state-metrics", STATE_PORT),
            job("prometheus", PROMETHEUS.rpartition(":")[2]), job("alertmanager", ALERTMANAGER_PORT),
            job("kubelet", FILES_PORT, "/volumes.txt"), job(SERVICE, FILES_PORT, "/service.txt", namespace=SYSTEM)]
    alerting = {"alertmanagers": [{"static_configs": [{"targets": [f"127.0.0.1:{ALERTMANAGER_PORT}"]}]}]}
    files = {
        "rules.json": json.dumps({"groups": groups}),
        "prometheus.json": json.dumps({"global": {"scrape_interval": "5s"}, "rule_files": ["rules.json"], "scrape_configs": jobs, "alerting": alerting}),
        "alertmanager.json": json.dumps({"route": {"receiver": "nobody"}, "receivers": [{"name": "nobody"}]}),
        "volumes.txt": "".join(volume_metrics(region)),
        "service.txt": "",
    }
    directory = me.lab.scratch / f"monitoring-{region.name}"
    directory.mkdir()
    for name, text in files.items():
        (directory / name).write_text(text, encoding="utf-8")
    installed = run("bash", "-c", '. "$0"; printf %s "$KUBE_STATE_DIR"', LAB.parent / "lib.sh")
    commands = [
        (f"{installed}/kube-state-metrics --kubeconfig={region.api.config} '--metric-labels-allowlist=nodes=[topology.kubernetes.io/zone]' "
         f"--host=127.0.0.1 --port={STATE_PORT} --telemetry-host=127.0.0.1 --telemetry-port={TELEMETRY_PORT}"),
        f"python3 -m http.server --bind 127.0.0.1 {FILES_PORT}",
        (f"prometheus-alertmanager --config.file=alertmanager.json --storage.path=state --web.listen-address=127.0.0.1:{ALERTMANAGER_PORT} "
         "--cluster.listen-address="),
        f"prometheus --web.listen-address={PROMETHEUS} --config.file=prometheus.json --storage.tsdb.path=series",
    ]
    processes = [me.start(f"cd {directory}; exec {command} &>>monitoring.log") for command in commands]
    return processes, {rule["alert"] for group in groups for rule in group["rules"] if "alert" in rule}


def only_the_switch_is_active():
    """Pending alerts count too, so the trial need not wait for each `for`."""
    time.sleep(3)
    active = [one["metric"] for one in query("ALERTS")]
    if [labels["alertname"] for labels in active] != [DEAD_MANS_SWITCH]:
        raise Failure(f"active alerts: {active}")
    return True


def observe(region, alerts, state):
    end = time.monotonic() + OBSERVED_SECONDS
    while time.monotonic() < end:
        only_the_switch_is_active()
    down = query("up == 0")
    expect(not down, f"{region.name}, {state}: every target is up, and of {len(alerts)} alerts only {DEAD_MANS_SWITCH} is active", down)


def lose_a_pod(region):
    """The replacement finds no node, so the service's budget stays exhausted."""
    region.kubectl("taint", "nodes", "--all", "full=yes:NoSchedule")
    region.kubectl("delete", "pod", next(name for name in region.nodes.pods if name.startswith(f"{SERVICE}-")), "--wait=false")
    found = wait("a budget's alert is pending", PATIENCE, lambda: time.sleep(3) or query('ALERTS{alertname="DisruptionBudgetExhausted"}'))
    budgets = [one["metric"]["poddisruptionbudget"] for one in found]
    expect(budgets == [SERVICE], "the alert names only the service that lacks a pod", budgets)


def evaluate_all_alerts(me):
    for region in me.west, me.east:
        before = instances(region)
        region.kubectl("patch", f"objectstore/{POSTGRES}", "--type=merge", '--patch={"spec": {"configuration": {"wal": {"maxParallel": 3}}}}')
        simulate_operator_deployment(region)
        processes, alerts = start_monitoring(me, region)
        closed = f'kube_poddisruptionbudget_status_pod_disruptions_allowed{{poddisruptionbudget="{POSTGRES}-primary"}} == 0'
        wait(f"{region.name}: the primary's budget allows no eviction", PATIENCE, lambda closed=closed: time.sleep(3) or query(closed))
        wait(f"{region.name}: the alerts for missing series end", PATIENCE / 2, only_the_switch_is_active)
        writer = region.writer()
        observe(region, alerts, "while a client writes")
        for client in writer, me.writer:
            client.done.set()
        observe(region, alerts, "while the database is idle")
        expect(instances(region) == before, "a change of maxParallel has restarted no instance")
        lose_a_pod(region)
        for process in processes:
            me.kill(process)
