"""A member of etcd loses its volume, and rejoin-etcd.sh brings it back while PostgreSQL keeps running."""
from nodes_system import PATIENCE, System, expect
from postgres import wait

BLUEPRINT = """{services: null, redis: null, backup: null, postgres: {main: {
    members: 2, backup: null, pool: {kind: none, image: null}, tls: {secret: main-tls},
    consensus: {kind: etcd, image: "registry.example.com/etcd:3.5"}, router: {image: "registry.example.com/haproxy:3.0"}}}}"""
SCRIPT = "out/home/patroni/main/rejoin-etcd.sh"
MEMBER = "postgres-main-etcd-2"


def volume(system: System) -> str:
    return system.kubectl("get", f"pvc/data-{MEMBER}", "--output=jsonpath={.metadata.uid}")


def trial(system: System) -> None:
    system.edit(BLUEPRINT)
    system.deploy()
    leader, first = system.leader()["metadata"]["name"], volume(system)
    started = system.sql("SELECT pg_postmaster_start_time()", leader)
    system.run(SCRIPT, MEMBER)
    expect(volume(system) == first, "a healthy member keeps its volume")

    system.kubectl("delete", f"pvc/data-{MEMBER}", "--wait=false")
    system.kubectl("delete", "pod", MEMBER)
    wait("the member has an empty volume", PATIENCE, lambda: volume(system) != first)
    expect("dry run: nothing was changed" in system.run(SCRIPT, MEMBER, "--dry-run"), "a dry run lists the steps")
    expect("has joined again" in system.run(SCRIPT, MEMBER), "the member joins again")
    system.wait_until_ready()
    expect("joining" not in system.kubectl("get", "configmaps"), "the script leaves no ConfigMap")
    expect(system.sql("SELECT pg_postmaster_start_time()", leader) == started, "the primary has not restarted")
    system.hagen("diff", "--live", "kubernetes")
