"""Patroni's settings arrive by the apply alone, with etcd and TLS, and a member refuses another major version.

If HAGEN_FORMER names the binary of 0.5.0, that release creates the cluster. Otherwise the trial removes what 0.5.0 lacked.
"""
import os

import yaml

import nodes_secrets
from nodes_system import PATIENCE, System, expect, is_ready
from postgres import wait

ONLY_POSTGRES = "{services: null, redis: null, backup: null, postgres: {main: {members: 2, backup: null, pool: {kind: none, image: null}}}}"
ETCD_AND_TLS = """consensus: {kind: etcd, members: 1, image: "registry.example.com/etcd:3.5"},
    router: {image: "registry.example.com/haproxy:3.0"}, tls: {secret: main-tls}"""
DEPLOYMENT = "deployment/postgres-main-settings"
MEMBERS = ("postgres-main-0", "postgres-main-1")
# The seconds from an apply until every member uses the new value.
PROMISE = 90


def edit(system: System, fields: str) -> None:
    system.edit(f"postgres: {{main: {{{fields}}}}}")


def ctl(system: System, *words: str) -> str:
    return system.kubectl("exec", MEMBERS[0], "--container=patroni", "--", "patronictl", *words)


def await_value(system: System, name: str, value: str) -> None:
    wait(f"every member has {name} = {value!r}", PROMISE, lambda: all(system.sql(f"SHOW {name}", pod) == value for pod in MEMBERS))


def start_times(system: System) -> list[str]:
    return [system.sql("SELECT extract(epoch FROM pg_postmaster_start_time())", pod) for pod in MEMBERS]


def deploy_without_record(system: System) -> None:
    system.run(os.environ.get("HAGEN_FORMER", os.environ["HAGEN"]), "render", system.blueprint.name, "-o", "out", "--quiet")
    nodes_secrets.create(system.region)
    system.kubectl("apply", "--kustomize", system.region / "kubernetes")
    system.wait_until_ready(startup=True)
    system.kubectl("delete", DEPLOYMENT, "--ignore-not-found", "--cascade=foreground")
    ctl(system, "edit-config", "--force", "--set=hagen_last_applied=null", "--pg=work_mem=7MB")


def upgrade(system: System) -> None:
    edit(system, "parameters: {temp_buffers: 16MB}")
    system.apply()
    await_value(system, "temp_buffers", "16MB")
    expect(system.sql("SHOW work_mem") == "7MB", "the upgrade keeps a value that was set by hand")
    system.kubectl("exec", DEPLOYMENT, "--", "/opt/hagen/settings.sh", "--overwrite")
    await_value(system, "work_mem", "4MB")


def there_and_back(system: System) -> None:
    edit(system, "replication: asynchronous, parameters: {work_mem: 32MB, temp_buffers: null}")
    system.accept_data_loss()
    system.apply()
    await_value(system, "work_mem", "32MB")
    await_value(system, "temp_buffers", "8MB")
    await_value(system, "synchronous_standby_names", "")

    edit(system, "replication: synchronous, parameters: {work_mem: 4MB, temp_buffers: 16MB}")
    system.apply()
    await_value(system, "work_mem", "4MB")
    wait("a standby is synchronous again", PROMISE, lambda: "Sync Standby" in ctl(system, "list"))


def rejected_value(system: System) -> None:
    edit(system, "parameters: {timezone: Mars/Olympus}")
    system.apply()
    wait("the log names the rejected value", PROMISE, lambda: "timezone is rejected" in system.kubectl("logs", DEPLOYMENT))
    system.kubectl("rollout", "status", DEPLOYMENT, "--timeout=15s", status=1)
    parameters = yaml.safe_load(ctl(system, "show-config"))["postgresql"]["parameters"]
    expect("timezone" not in parameters, "the rollout fails, and Patroni has not got the value", parameters)

    edit(system, "parameters: {timezone: Europe/Berlin}")
    system.apply()
    await_value(system, "timezone", "Europe/Berlin")
    system.wait_until_ready()


def restart_with_etcd(system: System) -> None:
    edit(system, "image: 'registry.example.com/postgres-patroni:17-2', parameters: {shared_buffers: 96MB}")
    system.apply()
    system.run("out/home/patroni/main/roll.sh")
    await_value(system, "shared_buffers", "96MB")
    system.hagen("diff", "--live", "kubernetes,patroni")


def other_major_version(system: System) -> None:
    leader = system.leader()["metadata"]["name"]
    [replica] = [pod for pod in MEMBERS if pod != leader]
    edit(system, "version: 18")
    system.hagen("render", "-o", "out", "--quiet", "--accept-data-loss")
    system.apply()
    system.kubectl("delete", "pod", replica)
    wait("a restarted member refuses", PATIENCE, lambda: "has the data of PostgreSQL 17" in system.kubectl("logs", replica))
    expect(is_ready(system.leader()), "the primary still runs")

    edit(system, "version: 17")
    system.hagen("render", "-o", "out", "--quiet", "--accept-data-loss")
    system.apply()
    system.kubectl("delete", "pod", replica)
    system.wait_until_ready()
    found = system.kubectl("exec", replica, "--container=patroni", "--", "ls", "/var/lib/postgresql").split()
    expect("17" in found and "18" not in found, "the member returns, and has no second data directory", found)


def trial(system: System) -> None:
    system.edit(ONLY_POSTGRES)
    edit(system, ETCD_AND_TLS)
    deploy_without_record(system)
    before = start_times(system)
    upgrade(system)
    there_and_back(system)
    rejected_value(system)
    expect(start_times(system) == before, "no member has restarted")
    restart_with_etcd(system)
    other_major_version(system)
