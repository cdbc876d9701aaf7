"""A system that hagen 0.6.0 has deployed takes the output of this version while clients write to its three datastores."""
import shutil
import time

import nodes_faults
import nodes_operator
import nodes_secrets
from nodes_system import ROOT, SERVER_SIDE, System, Writer, expect
from postgres import ok

SAMPLE = ROOT / "tests/released/systems/0.6.0.tar.xz"
# docs/upgrade.md announces both kinds of change that the user must review.
REVIEWED = (
    # The service no longer admits the namespace `monitoring`, and only the user knows that nothing there calls it.
    "NetworkPolicy shop/api",
    # These contain scripts that have changed since 0.6.0.
    "ConfigMap shop/postgres-ledger-config",
    "ConfigMap shop/redis-sessions-0",
    "ConfigMap shop/redis-sessions-1",
    "ConfigMap shop/redis-sessions-2",
    "ConfigMap shop/redis-sessions-scripts",
)


def deploy_sample(system: System) -> None:
    shutil.unpack_archive(SAMPLE, system.directory)
    nodes_operator.install()
    nodes_operator.provide_images(system)
    nodes_secrets.create(system.region)
    system.kubectl("apply", *SERVER_SIDE, "--kustomize", system.region / "kubernetes")
    system.kubectl("wait", "--for=condition=Ready", "--timeout=10m", "cluster/postgres-main")
    system.wait_until_ready(startup=True)


def operator_starts(system: System) -> str:
    return nodes_operator.sql(system, "SELECT pg_postmaster_start_time()")


def pool_pods(system: System) -> str:
    return system.kubectl("get", "pods", "--selector=cnpg.io/poolerName=postgres-main-pool", "--output=name")


def trial(system: System) -> None:
    system.apply_options = SERVER_SIDE
    deploy_sample(system)
    writers = [Writer(system, datastore) for datastore in ("postgres.main", "postgres.ledger", "redis.sessions")]
    started, pools, since = operator_starts(system), pool_pods(system), time.monotonic()

    expect("hagen upgrade" in system.hagen("render", "-o", "out", status=1), "`render` asks for the upgrade")
    system.hagen("upgrade")
    system.hagen("diff", "--live", "--max-risk", "failover", *(f"--accept-unrated={name}" for name in REVIEWED))
    system.apply()
    system.run(system.region / "patroni/ledger/roll.sh")
    system.run(system.region / "redis/sessions/roll.sh")
    system.wait_until_ready()

    for writer in writers:
        writer.wait_for_writes()
        ok(f"{writer.datastore} took no write for {writer.longest_gap(since):.1f} s")
        writer.expect_no_loss()
    expect(operator_starts(system) == started, "the primary under CloudNativePG has not restarted")
    expect(pools and pool_pods(system) == pools, "neither has its pool")
    distribution = system.kubectl("get", "service/postgres-main-pool", "--output=jsonpath={.spec.trafficDistribution}")
    expect(distribution.strip() == "PreferSameZone", "the operator has changed the pool's Service", distribution)
    nodes_faults.expect_no_difference(system)
