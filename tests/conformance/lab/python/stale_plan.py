"""A region is lost after a guided restore, and the plan for that loss is older than the restore. Each part takes the person on call."""
import shutil

import operated
import restoring
from on_call import HEAD, expect
from postgres import wait
from regions import PATIENCE, SYSTEM

OVERLAY = """strategy: backup-and-restore
postgres: {main: {crossRegion: null, pool: {replicas: 1}}}
"""


def start(me):
    """east serves, and west has only its part of the tree. The plans for the loss of east are made now."""
    me.west.provide(me.home / "out")
    me.deploy(me.west)
    wait("all members run", PATIENCE, me.east.whole, startup=True)
    restoring.write(me)
    wait("the first backup completes", PATIENCE, lambda: "completed" in me.east.backups().values())
    me.east.sql("CREATE TABLE keyless AS SELECT n, 'text' AS note FROM generate_series(1, 1000) n")
    restoring.write_more(me)
    me.plan("--lost east", "old")
    (me.home / "alone.yaml").write_text(f"{HEAD}regions: {{west: null}}\nstrategy: null\n", encoding="utf-8")
    me.type(f"hagen recover plan {' '.join(me.files)} alone.yaml --lost east --as south --zones south-a,south-b,south-c -o rebuild")


def restore(me):
    restoring.plan(me, me.moment, "restore")
    me.run(says="WAITS   decide.replace")
    me.approve("decide.replace", confirm="main")
    me.run(says="WAITS   decide.open")
    me.writer.done.set()
    me.approve("decide.open", "git.merge")
    me.run(status=0)
    shutil.copy(me.home / "restore/overlays/settled.yaml", me.home / "restored.yaml")
    me.files.append("restored.yaml")
    me.type(f"hagen render {' '.join(me.files)} -o restored --quiet")
    me.west.apply(me.home / "restored")


def write_and_lose_east(me):
    restoring.write(me)
    me.writer.done.set()
    me.writer.join()
    restoring.archive(me)
    me.east.power_off()


def old_plan_is_refused(me):
    me.directory = "old"
    me.run(says="refused: the plan is stale")
    expect(not me.has("", "started"), "the old plan does not start while west has the epoch of the restore")

    # Now west is as if nobody had applied the overlay there, so only the archive shows the restore.
    me.west.kubectl("delete", f"validatingadmissionpolicybinding/hagen-epoch-{SYSTEM}")
    wait("west takes the tree from before the restore", PATIENCE, lambda: me.deploy(me.west) is None)
    me.run(says="approve old decide.lost")
    me.approve("decide.lost", confirm="east")
    text = me.run(says="FAILED  restore.source")
    expect('it prints "east-g1"' in text, "the run names the archive that has replaced its own", text)
    expect(not me.west.kubectl("get", "clusters.postgresql.cnpg.io", "--output=name"), "west has begun no restore")


def old_rebuild_is_refused(me):
    """A region that is built anew has no epoch at all."""
    me.directory = "rebuild"
    operated.start(me, me.south)
    me.south.provide(me.home / "rebuild/joining")
    me.run(says="approve rebuild decide.lost")
    me.approve("decide.lost", confirm="east")
    me.approve("tell", "new.name")
    text = me.run(says="FAILED  restore.source")
    expect('it prints "east-g1"' in text, "the run names the archive that has replaced its own", text)
    expect(not me.south.kubectl("get", "clusters.postgresql.cnpg.io", "--output=name"), "south has begun no restore")


def new_plan_has_every_row(me):
    me.plan("--lost east", "new")
    me.run(says="approve new decide.lost")
    me.approve("decide.lost", confirm="east")
    me.run("--until svc.size", 0)
    lost = restoring.acknowledged(me.writer) - restoring.numbers(me.west.sql, me.writer)
    expect(not lost, f"west has all {len(me.writer.rows)} rows from after the restore", lost)
    expect(me.west.sql("SELECT count(note) FROM keyless") == "1000", "the bad DELETE has not returned")


PARTS = [start, restoring.damage, restore, write_and_lose_east, old_plan_is_refused, old_rebuild_is_refused, new_plan_has_every_row]
