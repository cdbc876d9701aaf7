"""Follows docs/guides/take-over-cloudnative-pg.md with its own samples. takeover_chart.py runs its section on in-tree Barman."""
import shutil
import time

import restoring
import takeover
import takeover_chart
from guide import Guide
from on_call import expect
from postgres import say, wait
from regions import PATIENCE, SYSTEM, ZONE
from takeover_plugin import SETTLING_SECONDS

CLUSTER = "shop-db"
SAMPLES = "examples/guides/take-over"


def open_the_guide(me):
    me.east.postgres = CLUSTER
    me.east.database = "shop"
    shutil.rmtree(me.home)
    me.page = Guide("take-over-cloudnative-pg", me.home, me.lab.env)
    for form in "-n {}", "--namespace {}", "namespace: {}", "namespace/{}", "from {} namespace", " {}/shop":
        me.page.substitutions[form.format("shop")] = form.format(SYSTEM)
    me.page.substitutions |= {"shop-backups": "lab-backups", "s3.example.com": f"store.{SYSTEM}.{ZONE}"}
    me.page.volatile.append(r"by-hand-\w+")
    for sample in (me.home / SAMPLES).rglob("*.yaml"):
        sample.write_text(me.page.to_lab(sample.read_text()))


def running_instances(region):
    return {pod: region.sql("SELECT pg_postmaster_start_time()", pod) for pod in region.members()}


def install_the_sample(me):
    takeover.prepare_region(me, me.east)
    takeover_chart.provide_helm(me)
    shutil.copytree(me.home / SAMPLES / "manifests", me.home / "chart/templates")
    (me.home / "chart/Chart.yaml").write_text("{apiVersion: v2, name: shop, version: 1.0.0}\n")
    me.type(f"helm install shop ./chart --namespace {SYSTEM}")
    takeover.wait_for_production(me)
    # The plugin skips this record if its write conflicts with another, and step 7 would then see no backup.
    if "lastSuccessfulBackupTime" not in me.east.kubectl("get", "objectstores", "--output=yaml"):
        takeover.back_up(me.east, "second")
    me.instances = running_instances(me.east)
    me.since = time.monotonic()


def take_over(me):
    me.page.follow("1. Import the Cluster", "2. Review the changes", "Taking over from Helm", "4. Render the manifests",
                   "5. Apply the manifests", "6. Remove the former field manager", "7. Verify the takeover")
    managers = {entry["manager"] for entry in me.east.cluster()["metadata"]["managedFields"]}
    expect("hagen" in managers and "helm" not in managers, "hagen has replaced Helm as the field manager", managers)


def database_is_undisturbed(me):
    time.sleep(SETTLING_SECONDS)
    expect(running_instances(me.east) == me.instances, "no instance has restarted")
    faults = [why for at, why in me.writer.refused if at > me.since] + me.missing_rows(me.east)
    expect(not faults, f"none of {len(me.writer.rows)} writes has failed or is missing", faults)
    missing = takeover.missing_segments(CLUSTER, restoring.archive(me))
    expect(not missing, "the archive has no gap", missing)


def undo(me):
    me.page.follow("Undo the takeover")
    labels = me.east.cluster()["metadata"].get("labels", {})
    expect("hagen.dev/region" not in labels, "the Cluster has lost hagen's labels", labels)


def start_again_without_a_backup(me):
    me.writer.done.set()
    me.type(f"kubectl delete --filename=manifests/database.yaml && kubectl delete backups --all --namespace {SYSTEM}")
    wait("the first Cluster is gone", PATIENCE, lambda: not me.east.uids("pods,pvc,secrets,services", f"--selector=cnpg.io/cluster={CLUSTER}"))
    me.type(f"kubectl apply --filename={SAMPLES}/no-backup.yaml")
    wait("the Cluster is healthy", PATIENCE, me.east.whole, startup=True)
    restoring.write(me)
    me.page.follow("A Cluster without a backup")
    me.type("cd first-backup && hagen render blueprint.yaml -o out"
            " && kubectl apply --server-side --field-manager=hagen --force-conflicts -k out/main/kubernetes")


def add_a_backup(me):
    me.page.follow("Add the archive")
    wait("both instances run with the plugin", 2 * PATIENCE, lambda: takeover_chart.has_sidecars(me.east) and me.east.whole())
    me.writes_again()
    say(f"the schedule's immediate backup: {me.east.backups()}")
    me.page.follow("Take the first backup")
    lost = me.missing_rows(me.east)
    expect(not lost, "the restart has lost no row", lost)
    me.page.finish()


def first_backup_restores(me):
    takeover.mark_moment(me)
    restoring.archive(me)
    me.files = ["first-backup/blueprint.yaml"]
    takeover.add_overlay(me, "context.yaml", "regions: {main: {kubeContext: lab-east, zones: [east-a, east-b, east-c]}}\n")
    found = takeover.restore_copy(me)
    expect(found == me.earlier, f"a restored copy has exactly the {len(found)} rows of the chosen time", found ^ me.earlier)


PARTS = [open_the_guide, install_the_sample, take_over, database_is_undisturbed, undo, database_is_undisturbed,
         start_again_without_a_backup, add_a_backup, first_backup_restores]
