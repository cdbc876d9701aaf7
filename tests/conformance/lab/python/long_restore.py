"""A restore of one day of WAL files, timed against `hagen assess`, with either manager. Each part takes the person on call."""
import restoring
from derived import Scenario, Stall
from on_call import expect
from postgres import ok

# A daily backup, a file every three minutes and 16 MiB of WAL an hour: 480 + 24 files.
FILES = 504
OVERLAY = restoring.OVERLAY.replace("    backup: {", """    members: 1
    replication: asynchronous
    backup: {archiveTimeout: 3m, """)
# The server keeps 16 MiB in the lab's memory for each file that waits for the archiver.
BATCH = 24


def present_time(me):
    return me.east.sql("SELECT clock_timestamp()")


def write_a_day_of_files(me):
    """Each file has one numbered row."""
    me.writer.done.set()
    me.east.sql("CREATE TABLE one_per_file (n int PRIMARY KEY)")
    me.morning = present_time(me)
    for first in range(0, FILES, BATCH):
        me.east.sql(f"DO $$ BEGIN FOR n IN {first}..{first + BATCH - 1} LOOP "
                    "PERFORM pg_switch_wal(); INSERT INTO one_per_file VALUES (n); COMMIT; END LOOP; END $$")
        restoring.archive(me)
    me.evening = present_time(me)


def time_copy(me, moment, directory, rows):
    restoring.plan(me, moment, directory)
    me.run(says="WAITS   decide.replace")
    found = me.type(f'bash {directory}/steps/restore.sh psql -At -c "SELECT count(*) FROM one_per_file"').strip()
    expect(found == str(rows), f"the copy has exactly {rows} rows", found)
    return next(step["measured"] for step in me.report()["steps"] if step["id"] == "restore.copy") / 1000


def restore_the_day(me):
    """Two copies from one backup differ only by the files, so the allowance for starting pods cannot hide a slow fetch."""
    fetch = "barman-wal-fetch" if restoring.is_operated(me) else "pgbackrest-wal-fetch"
    # From here on, each fetch starts Python, as it does in the plugin's image.
    (me.lab.scratch / "warm/barman-cloud-wal-restore").unlink(missing_ok=True)
    without_files = time_copy(me, me.morning, "morning", 0)
    me.type("bash morning/steps/restore.sh end")
    stall = Stall()
    with_files = time_copy(me, me.evening, "evening", FILES)
    stalled = stall.end()
    ok(f"{with_files:.0f} s instead of {without_files:.0f} s: {(with_files - without_files) / FILES:.2f} s for each file")
    derived = Scenario([me.home / file for file in me.files], "data-corruption", "postgres.main")
    expect(f" {FILES} WAL files" in derived.step(fetch)["what"], "hagen assess counts as many files", derived.step(fetch))
    derived.outage(f"{FILES} WAL files", with_files - without_files, 5, stalled, only=(fetch, "replay"))
    derived.outage("the whole copy", with_files, 5, stalled, only=("restore.copy", "copy", fetch, "replay"))


TRIAL = (OVERLAY, [restoring.start, write_a_day_of_files, restore_the_day])
