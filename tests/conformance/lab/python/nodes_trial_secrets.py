"""Patroni, etcd, PgBouncer, pgBackRest and Redis run with TLS on what secrets.sh generates, and later runs keep every value."""
import nodes_secrets
from nodes_system import PATIENCE, System, Writer, expect

WITH_TLS = """
postgres:
  main:
    members: 2
    consensus: {kind: etcd, members: 3, image: "registry.example.com/etcd:3.5"}
    router: {image: "registry.example.com/haproxy:3.0"}
    tls: {secret: main-tls}
redis:
  sessions: {replicasPerShard: 0, backup: null, tls: {secret: sessions-tls}}
backup:
  store: {encryption: aes-256-cbc, passphrase: {secret: backups, key: passphrase}}
"""


def values(system: System) -> dict[str, dict[str, str]]:
    return {secret["metadata"]["name"]: secret["data"] for secret in system.objects("secrets")}


def use_datastores(system: System) -> None:
    for datastore in ("postgres.main", "redis.sessions"):
        writer = Writer(system, datastore)
        writer.stop()
        writer.expect_no_loss()
    system.kubectl("create", "job", "encrypted", "--from=cronjob/postgres-main-full")
    system.kubectl("wait", "job/encrypted", "--for=condition=complete", f"--timeout={PATIENCE}s")


def keep_values(system: System) -> None:
    before = values(system)
    system.run("out/secrets.sh", "colleague")
    system.kubectl("apply", "--server-side", "--filename", system.directory / "colleague/home")
    expect(values(system) == before, "an empty directory gets the values of the cluster")

    system.kubectl("patch", "secret/backups", "--type=merge", '--patch={"data": {"passphrase": null}}')
    system.kubectl("delete", "secret", "main-tls", "main-tls-authority")
    said = system.run("out/secrets.sh", "--apply", "empty", status=3)
    expect("--new backups/passphrase --new main-tls/tls.crt" in said, "lost values are not generated again", said)
    nodes_secrets.create(system.region)
    expect(values(system) == before, "the first directory brings them back")


def trial(system: System) -> None:
    system.edit(WITH_TLS)
    system.deploy()
    use_datastores(system)
    keep_values(system)
