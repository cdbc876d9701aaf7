"""Follows docs/guides/restore-after-delete.md on a Cluster that hagen has never managed. Each part takes the person on call."""
import datetime
import re
import shutil
import time

import restoring
import takeover
from guide import ROOT, SESSION, Guide
from on_call import expect
from postgres import wait
from regions import PATIENCE, SYSTEM, ZONE
from takeover_recovery import nothing_is_left_stopped

CLUSTER = "shop-db"
SAMPLE = ROOT / "examples/guides/take-over/manifests"
IN_THE_LAB = {"shop-backups": "lab-backups", "s3.example.com": f"store.{SYSTEM}.{ZONE}"}
VOLUME_NAME = r"standard-east-[\w-]+"


def deploy(me):
    east = me.east
    east.postgres = CLUSTER
    east.database = "shop"
    takeover.prepare_region(me, east)
    for name in "database.yaml", "shop.yaml":
        text = (SAMPLE / name).read_text(encoding="utf-8")
        for shown, real in IN_THE_LAB.items():
            text = text.replace(shown, real)
        east.kubectl("apply", "--filename=-", given=text)
    wait("the Cluster is healthy", PATIENCE, east.whole, startup=True)
    wait("the first backup completes", PATIENCE, lambda: "completed" in east.backups().values())


def delete_orders(me):
    """The pause leaves whole seconds between the good rows and the damage."""
    sql = me.east.sql
    sql("SET ROLE shop; CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders SELECT generate_series(1, 1000)")
    time.sleep(3)
    sql("DELETE FROM orders WHERE id <= 100")
    sql("INSERT INTO orders SELECT generate_series(1001, 1005)")


def substitute(me, pattern, real):
    """The lab has another value for the one that the pattern finds on the page."""
    me.page.substitutions[re.search(pattern, me.page.path.read_text())[1]] = real


def import_the_cluster(me):
    shutil.rmtree(me.home)
    me.page = Guide("restore-after-delete", me.home, me.lab.env)
    me.page.volatile += [VOLUME_NAME, r"(?<=with the UID )[\w-]+"]
    for flag in "-n", "--namespace":
        me.page.substitutions[f" {flag} shop"] = f" --context {me.east.context} {flag} {SYSTEM}"
    me.page.follow("If you have no blueprint")
    me.type(f"sed -i 's/role: primary,/& kubeContext: {me.east.context},/' blueprint.yaml && grep kubeContext blueprint.yaml")


def find_the_time(me):
    """The recovery target comes from the output of the page's own command."""
    heading = "Find the time in the WAL"
    substitute(me, r"/(\d+) blk", me.east.sql("SELECT pg_relation_filenode('orders')"))
    _, last_block = me.page.remaining[heading][-1]
    me.page.follow(heading)
    (line,) = me.page.run(*SESSION.search(last_block).groups())
    me.moment = line.partition(".")[0] + "Z"
    substitute(me, r"--at (\S+Z)", me.moment)


def expect_orders(me, last, what):
    found = me.east.sql("SELECT count(*), min(id), max(id) FROM orders")
    expect(found == f"{last}|1|{last}", what, found)
    nothing_is_left_stopped(me)
    expect(len(me.east.uids("clusters.postgresql.cnpg.io")) == 1, "the restored copy is gone")


def copy_the_rows_back(me):
    production = ("pods", f"--selector=cnpg.io/cluster={CLUSTER},cnpg.io/podRole=instance")
    pods = me.east.uids(*production)
    me.page.follow("3. Restore a copy", "4. Inspect the restored copy")
    plan_id = re.search(r"^id=(\w+)", (me.home / "dr/steps/restore.sh").read_text(), re.MULTILINE)[1]
    substitute(me, r"restored_(\w+)\.orders", plan_id)
    me.page.follow("5a. Copy the rows back")
    expect_orders(me, 1005, "production has the deleted orders and the later ones")
    expect(me.east.uids(*production) == pods, "production has kept its pods")


def replace_production(me):
    """A reader takes only one of the two repairs, so this one starts again, with the damage and a plan of its own."""
    me.east.sql("DELETE FROM orders WHERE id <= 100")
    shutil.rmtree(me.home / "dr")
    moment = f"{datetime.datetime.fromisoformat(me.moment) - datetime.timedelta(seconds=1):%FT%TZ}"
    substitute(me, r"--at (\S+Z)", moment)
    me.files = ["blueprint.yaml"]
    me.plan(f"--restore postgres.{CLUSTER} --at {moment}")
    me.run(says="WAITS   decide.replace")
    me.page.follow("5b. Replace production", "Open the database", "Record the restore in Git", "Undo")
    expect_orders(me, 1000, "production has the deleted orders, and none of the later ones")


def read_the_discarded_rows(me):
    me.plan(f"--restore postgres.{CLUSTER} --at {me.report()['restore']['undo']}", "undo")
    me.run(says="WAITS   decide.replace")
    found = me.type("bash undo/steps/restore.sh psql -At -c 'SELECT count(*), max(id) FROM orders'").strip()
    expect(found == "905|1005", "a copy from the time in the report has the discarded orders", found)
    export = re.search(r"```sh\n(bash dr/.*?)\n```", me.page.path.read_text(), re.DOTALL)[1]
    me.type(export.replace("dr/", "undo/").replace("id <= 100", "id > 1000"))
    expect(len((me.home / "orders.tsv").read_text().splitlines()) == 5, "the page's export has these orders")
    restoring.abort(me)
    expect_orders(me, 1000, "the cancelled restore has left production as it was")
    me.page.finish()


PARTS = [deploy, delete_orders, import_the_cluster, find_the_time, copy_the_rows_back, replace_production, read_the_discarded_rows]
