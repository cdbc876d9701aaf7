"""What the trials of Redis's roll.sh share: the edit of a running Redis, its backup and its restore."""
import time

import boto3

from nodes_system import PATIENCE, expect
from postgres import say

SCRIPTS = "out/home/redis/sessions"


def deploy(system, settings):
    """Deploys the sample without PostgreSQL, and with TLS."""
    system.edit("{postgres: null, services: {api: {needs: {postgres.main: null}}}}")
    edit(system, "{tls: {secret: redis-tls}}")
    edit(system, settings)
    system.deploy()


def edit(system, settings):
    system.edit(f"redis: {{sessions: {settings}}}")


def roll(system, writer, nodes):
    """Runs the one command, after which so many nodes must be as declared."""
    began = time.monotonic()
    system.run("sh", f"{SCRIPTS}/roll.sh", "--apply", "out/home/kubernetes")
    say(f"roll.sh took {time.monotonic() - began:.0f} s; longest gap {writer.longest_gap(began):.1f} s, {len(writer.errors(began))} errors")
    claims = [claim["metadata"]["name"] for claim in system.objects("persistentvolumeclaims")]
    expect(len(claims) == nodes, f"{nodes} PVCs remain", claims)
    system.wait_until_ready()
    writer.expect_no_loss()
    report = system.hagen("diff", "--live", "kubernetes,redis")
    expect("no difference" in report, "the running Redis equals the blueprint", report)


def await_jobs(system):
    system.kubectl("wait", "--for=condition=Complete", f"--timeout={PATIENCE}s", "jobs", "--all")


def back_up(system):
    """Runs the backup Job, and downloads its set to the directory `set`."""
    system.kubectl("create", "job", "--from=cronjob/redis-sessions-backup", "backup")
    await_jobs(system)
    system.kubectl("delete", "job", "backup")

    store = boto3.client("s3", endpoint_url="http://127.0.0.1:5000", aws_access_key_id="lab", aws_secret_access_key="lab", region_name="us-east-1")
    keys = [item["Key"] for item in store.list_objects_v2(Bucket="shop-backups", Prefix=f"redis/{system.namespace}/")["Contents"]]
    prefix = max(key for key in keys if key.endswith("/manifest.json")).removesuffix("manifest.json")
    (system.directory / "set").mkdir(exist_ok=True)
    for key in keys:
        if key.startswith(prefix):
            store.download_file("shop-backups", key, str(system.directory / "set" / key.removeprefix(prefix)))


def restore(system, writer, saved):
    """Deletes the saved writes, and gets them back without the latest writes."""
    writer.stop()
    writer.delete(saved)
    system.run("sh", f"{SCRIPTS}/restore-all.sh", "set", status=3)
    system.run("sh", f"{SCRIPTS}/restore-all.sh", "--over", "set")
    system.wait_until_ready()
    expect(not writer.missing(saved), f"all {len(saved)} saved writes are back")
    latest = writer.acknowledged()[-20:]
    expect(writer.missing(latest) == latest, "the later writes are gone")
