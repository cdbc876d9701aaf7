"""Imports a namespace, and migrates its PostgreSQL to CloudNativePG while both clients write.

The client `api` gets hagen's NetworkPolicy. The client `worker` stays without one, as `import` leaves it.
"""
import os

import yaml

import nodes_operator
from nodes_api import SCRIPT, run
from nodes_system import SERVER_SIDE, Writer, expect

NAMESPACE = "orders"
CLIENTS = ("api", "worker")


class ServiceWriter(Writer):
    """Writes from a pod of the service itself, so it stops when the migration stops that service."""

    def choose_pod(self, service):
        return f"deployment/{service}"


def import_namespace(system):
    run("kubectl", "label", "nodes", "--all", "--overwrite", "topology.kubernetes.io/region=home")
    run("kubectl", "create", "namespace", NAMESPACE)
    system.edit(f"metadata: {{name: {NAMESPACE}}}")
    system.kubectl("apply", "--filename", SCRIPT.with_name("unmanaged.yaml"))
    system.wait_until_ready(startup=True)

    system.blueprint.unlink()
    system.run(os.environ["HAGEN"], "import", "--live", "--namespace", NAMESPACE, "--managed", "--rpo", "5m", "-o", "blueprint.yaml")


def accept_proposal(system):
    proposal = yaml.safe_load((system.directory / "blueprint.migration.yaml").read_text())
    del proposal["kind"]
    proposal["backup"]["databases"].update(bucket="shop-backups", region="us-east-1", endpoint="s3.example.com", encryption="none")
    proposal["services"]["api"]["kubernetes"]["keep"].remove("network")
    system.edit(yaml.safe_dump(proposal))

    system.hagen("render", "-o", "out", "--quiet")
    nodes_operator.provide_images(system)
    system.apply()
    nodes_operator.wait_until_protected(system)
    system.wait_until_ready()
    system.hagen("preflight")


def migrate(system):
    system.recover("plan", "blueprint.yaml", "--migrate", "postgres.main", "-o", "migration")
    system.recover("run", "migration", status=1)
    system.recover("approve", "migration", "decide.migrate", "--because", "the rehearsal has passed", "--confirm", "main")
    system.recover("run", "migration", status=1)
    system.recover("commit", "migration")
    system.apply()
    system.recover("approve", "migration", "git.merge", "--because", "the blueprint is committed")
    system.recover("run", "migration")
    system.wait_until_ready()


def trial(system):
    system.apply_options = (*SERVER_SIDE, "--force-conflicts")
    nodes_operator.install()
    import_namespace(system)
    accept_proposal(system)

    writers = {client: ServiceWriter(system, "postgres.main", client) for client in CLIENTS}
    migrate(system)

    for client, writer in writers.items():
        writer.stop()
        writer.start(client)
        writer.stop()
    acknowledged = {attempt["value"] for writer in writers.values() for attempt in writer.acknowledged()}
    lost = acknowledged - set(nodes_operator.sql(system, "SELECT value FROM written").split())
    expect(not lost, f"the new cluster has all {len(acknowledged)} acknowledged writes", lost)
    system.expect_connection("deployment/api", "db", 5433, allowed=False)
    system.expect_connection("deployment/worker", "db", 5433, allowed=True)
