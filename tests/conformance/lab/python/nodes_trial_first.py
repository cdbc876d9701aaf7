"""The first deployment: enforced NetworkPolicies, both backups, an edit that needs only the apply, and a lost and returning zone."""
import nodes_faults
from nodes_system import PATIENCE, Writer, expect
from postgres import wait


def check_policies(system, client):
    """The service needs only the pool. The writer has shown that the pool reaches the database."""
    primary = system.leader()["status"]["podIP"]
    for host, port, allowed in ("postgres-main-pool", 6432, True), (primary, 5432, False), (primary, 8008, False):
        system.expect_connection(client, host, port, allowed)


def change_parameter(system):
    system.edit("postgres: {main: {parameters: {work_mem: 8MB}}}")
    report = system.hagen("diff", "--live", "patroni", status=1)
    expect("work_mem" in report, "`diff --live` reads the running value", report)
    system.apply()
    wait("the apply alone changes work_mem", PATIENCE, lambda: system.sql("SHOW work_mem") == "8MB")
    system.wait_until_ready()
    nodes_faults.expect_no_difference(system)


def trial(system):
    system.deploy()
    leader = system.leader()["spec"]["nodeName"]
    survivor = next(node for node in nodes_faults.NODES if node != leader)
    writers = [Writer(system, datastore, survivor) for datastore in ("postgres.main", "redis.sessions")]
    check_policies(system, writers[0].pod)
    nodes_faults.expect_same_zone_pools(system)
    nodes_faults.run_job(system, "postgres-main-full")
    nodes_faults.run_job(system, "redis-sessions-backup")
    change_parameter(system)
    nodes_faults.lose_zone_of_leader(system, writers, compared=writers)
