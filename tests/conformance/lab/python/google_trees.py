"""Reads a rendered tree for the consumer `google`."""
import json
import re
import runpy
import shlex
import subprocess
import sys
from pathlib import Path

# The faults, each with the alerts that it must fire. A series that a fault does not name stays healthy.
FAULTS = {
    "none": [],
    "errors": ["ErrorBudgetBurn14x", "ErrorBudgetBurn6x", "ErrorBudgetBurn3x", "RegionErrorsHigh"],
    "silence": ["RegionDown", "RedisDown"],
    "few unready": [],
    "unready": ["RegionUnready"],
    "bucket": ["BucketReplicationLag"],
    "one checker": [],
    "checkers": ["PublicEndpointDown"],
    "certificate": ["CertificateExpiresSoon"],
    "full": ["InstancesNearMaximum", "RedisMemoryHigh"],
    "degraded": ["DegradedModeOn", "FallbackInUse"],
}


def first(pattern, text):
    return re.search(pattern, text, re.S).group(1)


def series(out, fault):
    """What Google would report of the resources in the tree. The names come from the resources, not from the queries."""
    gauge = lambda value: f"{value}+0x40"
    counter = lambda step: f"0+{step}x40"
    failed = counter(50 if fault == "errors" else 0)
    text = "".join(file.read_text() for file in sorted(out.glob("*/terraform/*.tf")))
    project = first(r'project += "([^"]+)"', text)
    for block in text.split("\nresource ")[1:]:
        kind = block.split('"')[1]
        argument = lambda name: first(rf'\b{name} += "([^"]+)"', block)
        named = lambda metric, resource, **labels: metric + "{" + ",".join(
            f'{key}="{value}"' for key, value in {"monitored_resource": resource, "project_id": project, **labels}.items()) + "}"
        if "var.active ?" in block or (fault == "silence" and kind in ("google_cloud_run_v2_service", "google_redis_instance")):
            continue
        if kind == "google_cloud_run_v2_service":
            own = {"service_name": argument("name"), "location": argument("location")}
            count = first(r"max_instance_count = (\d+)", block) if fault == "full" else 1
            yield named("run_googleapis_com:container_instance_count", "cloud_run_revision", **own), gauge(count)
            unready = {"few unready": 2, "unready": 3}.get(fault, 0)
            for status, count in ("HEALTHY", 5 - unready), ("UNHEALTHY", unready):
                yield named("run_googleapis_com:container_instance_count_with_readiness", "cloud_run_revision", readiness_status=status, **own), gauge(count)
            for status, values in ("2xx", counter(100)), ("5xx", failed):
                yield named("run_googleapis_com:request_count", "cloud_run_revision", response_code_class=status, **own), values
        elif kind == "google_compute_backend_service":
            for status, values in (200, counter(100)), (500, failed):
                yield named("loadbalancing_googleapis_com:https_request_count", "https_lb_rule",
                            backend_target_name=argument("name"), response_code_class=status), values
        elif kind == "google_storage_bucket":
            yield named("storage_googleapis_com:replication_meeting_rpo", "gcs_bucket", bucket_name=argument("name")), gauge(int(fault != "bucket"))
        elif kind == "google_redis_instance":
            own = {"region": argument("region"), "instance_id": f"projects/{project}/locations/{argument('region')}/instances/{argument('name')}"}
            yield named("redis_googleapis_com:server_uptime", "redis_instance", **own), "60+60x40"
            yield named("redis_googleapis_com:stats_memory_system_memory_usage_ratio", "redis_instance", **own), gauge(0.9 if fault == "full" else 0.5)
        elif kind == "google_monitoring_uptime_check_config":
            for place in range(3):
                own = {"host": argument("host"), "check_id": argument("display_name"), "checker_location": place}
                passes = place >= {"one checker": 1, "checkers": 2}.get(fault, 0)
                yield named("monitoring_googleapis_com:uptime_check_check_passed", "uptime_url", **own), gauge(int(passes))
                yield named("monitoring_googleapis_com:uptime_check_time_until_ssl_cert_expires", "uptime_url", **own), gauge(5 if fault == "certificate" else 60)
        elif own := re.search(r'query += "(?:max\((\w+)\)|sum\(rate\((\w+)\[)', block):
            yield own[1] or own[2], (gauge if own[1] else counter)(int(fault == "degraded"))


def alerts(out, directory):
    """Writes the policies as Prometheus rules, with a test for each fault."""
    rules = []
    for block in (out / "global/terraform/monitoring.tf").read_text().split('resource "google_monitoring_alert_policy" ')[1:]:
        if query := re.search(r'query += (".*")', block):
            rules.append({"alert": first(r'^"([A-Za-z0-9]+)_', block), "expr": json.loads(query[1]),
                          "for": first(r'duration += "(\w+)"', block), "labels": {"policy": block.split('"')[1]}})
    assert {rule["alert"] for rule in rules} <= {name for names in FAULTS.values() for name in names}, "an alert has no fault"
    tests = []
    for fault, names in FAULTS.items():
        firing = [{"labels": f'{{policy="{rule["labels"]["policy"]}"}}', "value": 1} for rule in rules if rule["alert"] in names]
        tests.append({"name": fault, "interval": "1m", "input_series": [{"series": name, "values": values} for name, values in series(out, fault)],
                      "promql_expr_test": [{"expr": 'group by (policy) (ALERTS{alertstate="firing"})', "eval_time": "30m", "exp_samples": firing}]})
    directory.mkdir()
    (directory / "rules.json").write_text(json.dumps({"groups": [{"name": "google", "rules": rules}]}))
    (directory / "tests.json").write_text(json.dumps({"rule_files": ["rules.json"], "tests": tests}))


def commands(out, sdk):
    """Looks each command up in the table that gcloud completes from. gcloud itself would ask the network."""
    root = runpy.run_path(str(sdk / "data/cli/gcloud_completions.py"))["STATIC_COMPLETION_CLI_TREE"]
    lines = {line for page in out.rglob("*.md") for line in re.findall(r"(?:^|`)gcloud ([^`|\n]+)", page.read_text(), re.M)}
    wrong = []
    for line in sorted(lines):
        node, flags, words = root, set(root["flags"]), shlex.split(line)
        while words and words[0] in node["commands"]:
            node = node["commands"][words.pop(0)]
            flags |= set(node["flags"])
        if node["commands"] or any(word.startswith("--") and word.split("=")[0] not in flags for word in words):
            wrong.append(line)
    sys.exit("\n".join(wrong) if wrong else len(lines) < 20)


def incident(out):
    """Writes the variable files as the page for the emptiest region says, and a test of their effect. Prints the root modules."""
    page = [*out.glob("runbooks/reserve-*.md"), *(page for page in out.glob("runbooks/region-*.md") if "active = true" in page.read_text())][0]
    lines = re.findall(r"^.* >(\S+)/terraform/incident.auto.tfvars$", page.read_text(), re.M)
    for line in re.findall(r"^.* >\S+/incident.auto.tfvars$", page.read_text(), re.M):
        subprocess.run(["bash", "-c", line], cwd=out, check=True)
    region = next(root for root in lines if root != "global")
    service = first(r'"google_compute_backend_service" "([^"]+)"', (out / "global/terraform/balancer.tf").read_text())
    backends = f"google_compute_backend_service.{service}.backend"
    for root, condition in [
        (region, f'length(google_compute_region_network_endpoint_group.{service}) == 1'),
        ("global", f'length({backends}) == 1 && strcontains(one({backends}).group, "/regions/{region}/")'),
    ]:
        (out / root / "terraform/incident.tftest.hcl").write_text(
            f'mock_provider "google" {{}}\nrun "incident" {{\n command = plan\n assert {{\n condition = {condition}\n error_message = "no effect"\n }}\n}}\n')
        print(root)


if __name__ == "__main__":
    {"alerts": alerts, "commands": commands, "incident": incident}[sys.argv[1]](*map(Path, sys.argv[2:]))
