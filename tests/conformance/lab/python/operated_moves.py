"""The parts of `hagen recover` on CloudNativePG. Each takes the person on call."""
import time

import restoring
from derived import Scenario, Stall
from on_call import expect
from operated import has_every_row, no_difference, start
from postgres import ok, wait
from regions import PATIENCE, POSTGRES


def is_leading(me, primary, standby):
    me.writes_again()
    for region in primary, standby:
        wait(f"{region.name} is healthy", PATIENCE, region.whole)
    wait(f"{standby.name} streams from {primary.name}", PATIENCE, lambda: standby.streams_from(primary))
    expect(primary.sql("SELECT pg_is_in_recovery()") == "f", f"{primary.name} is the primary")


def late_steps(me):
    steps = me.report()["steps"]
    late = [step["id"] for step in steps if step["expected"] and not step["people"] and step["measured"] > step["expected"]]
    ok(f"steps above their expectation: {', '.join(late) or 'none'}")


def move(me, old, new, directory, by_hand=()):
    since, volumes = time.monotonic(), lambda: old.kubectl("get", "pvc", "--output=jsonpath={.items[*].metadata.uid}")
    before = volumes()
    me.plan(f"--planned --to {new.name}", directory)
    me.run("--dry-run", 0, "the API server would accept the changes of this step")
    me.run(says=f"approve {directory} decide.move")
    me.approve("decide.move", confirm=new.name)
    if by_hand:
        me.type(f"hagen render {' '.join(me.files)} -o out --quiet")
        me.run("--until pg.far", None, "done    pg.far")
        me.follow(f"move-to-{new.name}.md", "pg.promote")
        wait("the runbook's command promotes with the token", PATIENCE, lambda: new.sql("SELECT pg_is_in_recovery()") == "f")
        expect(new.cluster()["spec"]["replica"]["promotionToken"] == old.cluster()["status"]["demotionToken"], "the token is that of the demotion")
    me.approve("git.merge")
    me.run(status=0)
    me.files.append(f"{directory}/overlays/moved.yaml")
    is_leading(me, new, old)
    ok(f"the client waited {me.writer.gap(since)} s")
    has_every_row(me, new, old)
    expect(volumes() == before, f"{old.name} follows on its old volumes")
    expect("promotionToken" not in new.cluster()["spec"]["replica"], "the token is gone")
    no_difference(me)
    late_steps(me)


def there(me):
    move(me, me.east, me.west, "there")


def back(me):
    """The promotion is pasted from the runbook."""
    move(me, me.west, me.east, "back", by_hand=True)


def lose_east(me):
    me.plan("--lost east")
    me.run("--dry-run", 0, "the API server would accept kubectl patch")
    me.run(says="FAILED  see.lost")
    me.type("hagen recover abort dr")
    ok("a region that answers is not given up")
    derived, stall = Scenario([me.home / file for file in me.files], "region-loss", "postgres.main", of="east"), Stall()
    arrived = int(me.west.sql(f"SELECT max(n) FROM written WHERE client = '{me.writer.title}'"))
    me.east.power_off()
    cut = time.monotonic()
    me.run(says="approve dr decide.lost")
    expect(me.west.sql("SELECT pg_is_in_recovery()") == "t", "nothing is promoted before people decide")
    me.approve("decide.lost", "tell", confirm="east")
    text = me.run("--phase failover", 0)
    expect("WARNING" not in text, "the archive is read", text)
    me.writes_again()
    derived.outage("power cut", me.writer.gap(cut - 5), me.writer.RESOLUTION, stall.end(), without=["notice", "respond", "decide.lost"])
    lost = me.missing_rows(me.west)
    derived.loss([at for at, _ in lost], len(me.writer.rows))
    expect(all(n > arrived and at < cut for at, n in lost), f"west lacks {len(lost)} acknowledged rows, and none beyond the lag at the cut", lost)
    me.lost = lost


def east_is_fenced(me):
    """It comes back with its old primary while a run waits."""
    run = me.start("exec hagen recover run dr --wait")
    wait("the run waits for people", PATIENCE, lambda: me.has("git.merge", "waits"))
    me.east.power_on()
    wait("the run fences the lost region", PATIENCE, lambda: "cnpg.io/fencedInstances" in me.east.cluster()["metadata"]["annotations"])
    answers = lambda pod: me.east.kubelet.enter(pod, ["pg_isready"]).returncode != 2
    wait("its members run, and their PostgreSQL does not", PATIENCE,
         lambda: all(pod in me.east.kubelet.processes for pod in me.east.members()) and not time.sleep(10) and not any(map(answers, me.east.members())))
    run.terminate()
    run.communicate(timeout=60)
    me.type("kubectl --context lab-west apply --server-side --field-manager=hagen --force-conflicts -k out/west/kubernetes", 1, "epoch")
    expect(me.west.cluster()["spec"]["replica"]["primary"] == "west", "west refuses the former tree, which would demote it")


def east_returns(me):
    """It is built again under its name, as a replica of west."""
    me.plan("--lost east --as east")
    me.approve("new.name")
    text = me.run("--take-over", says="FAILED  new.ready")
    old = restoring.volumes(me)
    me.type(next(line for line in text.splitlines() if f"delete clusters.postgresql.cnpg.io/{POSTGRES}" in line))
    wait("the old PVCs are gone", PATIENCE, lambda: not me.east.kubectl("get", "pvc", "--output=name"))
    policies = me.east.kubectl("get", "pv", *old, "--output=jsonpath={..persistentVolumeReclaimPolicy}").split()
    expect(policies == ["Retain"] * len(old) != [], "their volumes are retained", policies)
    finish(me, me.east)
    expect(me.west.backups()[f"{POSTGRES}-e2"] == "completed", "the new archive of west has a backup", me.west.backups())


def south_joins(me):
    me.plan("--lost east --as south --zones south-a,south-b,south-c")
    me.approve("new.name")
    start(me, me.south)
    me.south.provide(me.home / "dr/joining")
    finish(me, me.south)


def finish(me, new):
    me.run("--until svc.start", None, "done    svc.start")
    people = [step["id"] for step in me.procedure()["steps"] if step["approval"] and step["phase"] == "traffic"]
    me.approve(*people)
    me.run(status=0)
    me.files.append("dr/overlays/serving.yaml")
    is_leading(me, me.west, new)
    expect(me.missing_rows(new) == me.lost, f"{new.name} has every row that west has")
    wait(f"{new.name} backs up into its archive", PATIENCE, lambda: "completed" in new.backups().values())
    no_difference(me, me.west, new)
    late_steps(me)
