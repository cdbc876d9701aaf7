"""east is cut off from west and from the person on call. It still serves its own client, and archives. Each part takes the person on call."""
import time

import team
from on_call import expect
from postgres import ok, wait
from regions import PATIENCE, POSTGRES, SYSTEM

# Nobody is asked if the witnesses agree, so only the evidence can stop the promotion.
OVERLAY = f"""operations:
  decision: {{regionFailover: automatic}}
  recovery: {{witness: 2m}}
  gitops: {team.GITOPS}
"""
# In seconds: the blueprint's archiveTimeout, and the time that `hagen assess` allows for an upload.
UNARCHIVED = 60 + 10


def cut_off(me):
    me.local = me.east.writer()
    wait("east archives", PATIENCE, lambda: me.east.sql("SELECT archived_count > 0 FROM pg_stat_archiver") == "t")
    me.plan("--lost east")
    me.run("--dry-run", 0)
    me.east.cut_off()
    me.cut = time.monotonic()
    wait("the stream to west ends", PATIENCE, lambda: not me.west.sql("SELECT 1 FROM pg_stat_wal_receiver WHERE status = 'streaming'"))


def is_standby(me):
    return me.west.sql("SELECT pg_is_in_recovery()") == "t" and not me.has("pg.promote", "acts")


def refuse(me):
    me.run(says="FAILED  see.lost")
    newest = int(me.west.sql(f"SELECT max(n) FROM written WHERE client = '{me.local.title}'"))
    replayed = sum(at > me.cut and n <= newest for at, n in me.local.rows)
    expect(replayed and is_standby(me), f"west has replayed {replayed} rows from after the cut, and is not promoted")


def fence_and_approve(me):
    me.approve("see.lost", "tell", confirm="east")
    me.run(says="FAILED  fence.try")
    expect(is_standby(me), "an approval without a fence promotes nothing")
    me.east.api.kubectl("--namespace", SYSTEM, "scale", f"statefulset/{POSTGRES}", "--replicas=0")
    wait("somebody inside east stops its PostgreSQL", PATIENCE, lambda: not me.east.pods)
    me.approve("fence.try", confirm="east")
    me.output = me.run(says="open a pull request")
    me.writes_again()


def count_rows(me):
    in_east, in_west = ([at for at, _ in writer.rows if at > me.cut + 1] for writer in (me.local, me.writer))
    expect(in_east[-1] < in_west[0], f"after the cut east acknowledged {len(in_east)} rows, and west {len(in_west)}; they never wrote at the same time")
    lost = sorted(at for writer in (me.local, me.writer) for at, _ in me.missing_rows(me.west, writer))
    expect(all(at < in_west[0] for at in lost), "west has every row that it acknowledged itself", lost)
    span = in_east[-1] - lost[0] if lost else 0
    expect(span <= UNARCHIVED, f"west lacks {len(lost)} rows, all from the last {span:.0f} s of east, which its archive may lack")
    report = me.report()
    bounds = {report["losses"][0][name] for name in ("atMost", "atMostIfDown")}
    expect(report["signsOfLife"] and bounds == {None}, "the report has the sign of life, and no bound, because hagen never saw east stop", report["losses"])


def git_keeps_the_fence(me):
    count = len(me.local.rows)
    expect(not team.sync(me, me.west), "Flux is held in west")
    team.stop_through_git(me, me.output)
    me.east.reconnect()
    me.approve("fence.end")
    me.run(status=0)
    expect(not team.is_suspended(me.west), "Flux is released in west")
    team.sync(me, me.west)
    me.writes_again()
    team.patches_stay(me)
    me.type("git revert --no-edit HEAD")
    for region in me.east, me.west:
        team.sync(me, region, 1, "epoch")
    ok("both regions refuse a revert")
    me.writes_again()
    expect(not me.east.pods and len(me.local.rows) == count, "east stays stopped")
