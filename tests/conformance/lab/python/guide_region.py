"""Follows docs/guides/second-region.md while a client writes: a new region, a failover drill and the failback."""
import shutil
import urllib.request

import operated
from guide import Guide
from on_call import PUSHGATEWAY, expect
from operated_moves import is_leading
from postgres import wait
from regions import PATIENCE, POSTGRES, SYSTEM, ZONE


def start_one_region(me):
    """east runs the guide's blueprint, and west is an empty cluster with the operator."""
    for region in me.east, me.west:
        region.context = region.name
    shutil.rmtree(me.home / "out")
    me.page = Guide("second-region", me.home, me.lab.env)
    me.page.substitutions.update({"shop-backups": "lab-backups", "pushgateway.example.com:9091": PUSHGATEWAY})
    blueprint = me.home / "examples/guides/second-region/blueprint.yaml"
    blueprint.write_text(me.page.to_lab(blueprint.read_text()))
    me.page.follow("Before you begin")

    # The clusters get the CRDs that this output uses.
    me.lab.tree = me.home / "out"
    operated.start(me, me.east, me.west)
    me.start(f"exec prometheus-pushgateway --web.listen-address={PUSHGATEWAY} --persistence.file= &>../pushgateway.log")
    me.east.provide()
    me.deploy(me.east)
    wait("east is healthy", PATIENCE, me.east.whole, startup=True)
    wait("east has a backup", PATIENCE, lambda: "completed" in me.east.backups().values())
    operated.write(me)


def issue_certificate(me):
    hosts = [f"{POSTGRES}-rw", f"{POSTGRES}-pool", f"*.east.{SYSTEM}.{ZONE}", f"*.west.{SYSTEM}.{ZONE}"]
    files = me.east.certificate("guide", POSTGRES, hosts)
    for file, name in zip(files, ("tls.key", "tls.crt", "ca.crt"), strict=True):
        shutil.copy(file, me.home / name)


def add_west(me):
    me.page.follow("1. Describe the region", "2. Assess and review the change", "3. Create the Secrets")
    me.page.follow("4. Apply the primary region", "5. Apply the new region")
    is_leading(me, me.east, me.west)
    operated.backups(me)
    me.writer.done.set()
    operated.has_every_row(me, me.west)
    me.writer = me.west.writer()
    me.page.follow("6. Plan the failover and check readiness")


def fail_over(me):
    me.page.follow("7. Fail over")
    me.writes_again()
    expect(me.west.sql("SELECT pg_is_in_recovery()") == "f", "west is the primary")
    operated.has_every_row(me, me.west)
    with urllib.request.urlopen(f"http://{PUSHGATEWAY}/metrics", timeout=10) as answer:
        metrics = answer.read().decode()
    expect('hagen_drill_last_success_timestamp_seconds{drill="region-failover"' in metrics, "the drill is recorded")


def rebuild_east(me):
    me.page.follow("8. Rebuild the old region as a standby")
    wait("the old PVCs are gone", PATIENCE, lambda: not me.east.kubectl("get", "pvc", "--output=name"))
    me.page.follow("Clone the new primary")
    is_leading(me, me.west, me.east)


def fail_back(me):
    me.page.follow("9. Fail back")
    is_leading(me, me.east, me.west)
    operated.has_every_row(me, me.east, me.west)
    me.page.follow("10. Verify and record the drill")
    me.files = ["blueprint.yaml", "west.yaml"]
    operated.no_difference(me)


def remove_west(me):
    me.writer.done.set()
    me.page.follow("Undo")
    me.east.kubectl("rollout", "status", f"deployment/{POSTGRES}-pool")
    operated.has_every_row(me, me.east)
    operated.write(me)
    me.writes_again()
    me.page.finish()


PARTS = [start_one_region, issue_certificate, add_west, fail_over, rebuild_east, fail_back, remove_west]
