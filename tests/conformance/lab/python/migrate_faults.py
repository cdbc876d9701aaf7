"""Trial 6: faults during a migration. Each part takes the person on call."""
import json
import os
import time

import migrating
import takeover
from migrating import source_sql
from on_call import expect
from postgres import Failure, ok, say, wait
from regions import PATIENCE, POSTGRES, SERVICE

# The lab's Services hide the address of a client. Through the name of its pod, the source sees the real addresses.
SOURCE = """migrateFrom:
      host: orders-postgresql-0.orders-postgresql-hl.recover.svc
      database: orders
      user: clerk
      password: {secret: orders-postgresql, key: password}
      admin: {user: postgres, password: {secret: orders-postgresql, key: postgres-password}}
"""
OVERLAY = f"{migrating.OVERLAY}    {SOURCE}"


def start(me):
    migrating.start_source(me, migrating.BITNAMI)
    migrating.deploy(me)
    migrating.expect_writes_to_source(me, "the service writes to the source")
    migrating.plan(me, "migration")


def run_until(me, step):
    migrating.rehearse_and_approve(me)
    me.run(f"--until {step}", 0)
    expect(not migrating.client_pods(me) and migrating.is_read_only(me) == (step != "migrate.stop"), f"the run has reached the state after {step}")


def abort(me, when):
    say(me.type("hagen recover abort migration"))
    migrating.expect_writes_to_source(me, f"6.4 after `abort` {when}, the service writes to the source again")
    wait("the service has all its pods", PATIENCE, lambda: me.east.kubectl("get", f"deployment/{SERVICE}", "--output=jsonpath={.status.readyReplicas}") == "3")


def abort_and_expect_no_copy(me, when):
    abort(me, when)
    expect(not migrating.staging_databases(me), "the copy is dropped")


def start_copy(me):
    """Returns the running command once it is in the middle of a held copy."""
    process = me.start("exec hagen recover run migration --until migrate.copy &> copy.log")
    wait("the copy is under way", PATIENCE, lambda: migrating.is_copying(me))
    return process


def abort_after_the_stop(me):
    run_until(me, "migrate.stop")
    abort_and_expect_no_copy(me, "after migrate.stop")


def abort_without_the_new_cluster(me):
    run_until(me, "migrate.freeze")
    for pod in me.east.members():
        me.east.nodes.held.add(pod)
        me.east.kubelet.kill(pod)
    abort(me, "after migrate.freeze, while the new cluster is down")
    me.east.nodes.held.clear()
    wait_for_standby(me)


def wait_for_standby(me):
    wait("the new cluster is healthy again", PATIENCE, lambda: me.east.whole() and me.east.sql("SELECT state FROM pg_stat_replication") == "streaming")


def abort_during_the_copy(me):
    run_until(me, "migrate.freeze")
    with migrating.held_copy(me):
        me.kill(start_copy(me))
        abort_and_expect_no_copy(me, "in the middle of migrate.copy")


def fail_over_during_the_copy(me):
    east = me.east
    run_until(me, "migrate.freeze")
    with migrating.held_copy(me):
        process = start_copy(me)
        interrupted = migrating.staging_databases(me)
        primary = east.leader()
        east.nodes.held.add(primary)
        east.kubelet.kill(primary)
        wait("the operator promotes the standby", PATIENCE, lambda: east.leader() != primary)
        east.nodes.held.clear()
    status = process.wait(PATIENCE)
    say(me.type("cat copy.log"))
    copies = migrating.staging_databases(me)
    expect(status == 0 and len(copies) == 1 and copies != interrupted, "6.2 after a failover, the same run repeats the copy in a new database", copies)
    count = "SELECT count(*) FROM written"
    copied = east.kubelet.execute(east.leader(), "psql", "-XAt", "--dbname=hagen_copy_0", f"--command={count}").strip()
    expect(copied == source_sql(me, count), f"6.2 that copy has all {copied} rows")
    abort_and_expect_no_copy(me, "after migrate.copy")
    wait_for_standby(me)


def rename_a_customer(me, name):
    """Any client can override the freeze. This write changes no row count and no sequence."""
    source_sql(me, f"SET default_transaction_read_only = off; UPDATE sales.customers SET name = '{name}' WHERE id = 1", me.source.user)


def write_through_the_freeze(me):
    run_until(me, "migrate.copy")
    rename_a_customer(me, "Zora")
    me.run(says="customers")
    last = me.journal()[-1]
    expect((last["step"], last["event"]) == ("migrate.verify", "failed"), "6.3 a write through the freeze fails migrate.verify, which names the table", last)
    me.run("--until migrate.verify", 0)
    ok("6.3 the next run copies again, and passes")
    abort_and_expect_no_copy(me, "after migrate.verify")


def next_line(journal, position, process):
    """Waits for a whole line, or returns None when the process has ended. A run can replace the file, so it is opened each time."""
    while True:
        has_ended = process.poll() is not None
        with journal.open("rb") as file:
            file.seek(position)
            line = file.readline()
        if line.endswith(b"\n"):
            return line
        if has_ended:
            return None
        time.sleep(0.005)


def run_with_kills(me, killed, flags=""):
    """Kills the run after each line of the journal, and starts it again, until it ends by itself.

    `killed` collects the step and event of those lines. Each pair counts once: a repeated step notes new facts, so `OnCall.kills`
    would never get past it.
    """
    command = f"exec hagen recover run migration {flags} &>> killed.log"
    journal = me.home / "migration/journal.jsonl"
    position = journal.stat().st_size
    process = me.start(command)
    while line := next_line(journal, position, process):
        position += len(line)
        entry = json.loads(line)
        if entry["event"] == "failed":
            raise Failure(f"a step has failed after a kill: {entry}")
        if (entry["step"], entry["event"]) not in killed:
            killed.add((entry["step"], entry["event"]))
            me.kill(process)
            # Two lines can follow each other faster than the signal. The next run sees only the first.
            os.truncate(journal, position)
            process = me.start(command)


def kill_at_each_step(me):
    killed = set()
    run_with_kills(me, killed)
    migrating.rehearse_and_approve(me)
    run_with_kills(me, killed, "--until migrate.freeze")
    with migrating.held_copy(me):
        me.kill(start_copy(me))
    run_with_kills(me, killed, "--until migrate.verify")

    rename_a_customer(me, "Zelda")
    me.run(says="the copy differs from the source")
    ok("6.3 a write between the verification and the cutover stops the cutover")

    run_with_kills(me, killed)
    say(me.type("cat killed.log"))
    migrating.finish(me)
    spared = {entry["step"] for entry in me.journal() if entry["step"].startswith("migrate.")} - {step for step, _ in killed}
    expect(not spared, f"6.1 the run has resumed after {len(killed)} kills, in every step, and after one in the middle of the copy", spared)
    migrating.expect_every_write(me, me.east.sql, "6.1 the new cluster has every acknowledged write")
    expect(me.east.sql("SELECT name FROM sales.customers WHERE id = 1") == "Zelda", "6.3 it also has the write through the freeze")
    me.report()


def second_migration(me):
    """The user sets `migrateFrom` again and makes the source writable, so only the tables are in the way."""
    source_sql(me, "ALTER DATABASE orders ALLOW_CONNECTIONS true; ALTER DATABASE orders RESET default_transaction_read_only", database="postgres")
    takeover.add_overlay(me, "again.yaml", f"postgres:\n  main:\n    {SOURCE}")
    takeover.render(me)
    migrating.deploy(me)
    rows = me.east.sql("SELECT count(*) FROM written")
    pods = migrating.client_pods(me)
    since = time.time()

    migrating.plan(me, "second")
    me.run(says="tables")
    expect(me.has("migrate.target", "failed"), f"6.5 a second migration refuses {POSTGRES}, which has tables", me.journal())
    me.type("hagen recover abort second", 2, "this attempt has stopped nothing")

    me.east.kubectl("delete", f"configmap/{POSTGRES}.migrate")
    me.run(says="tables")
    expect(not me.has("migrate.target", "done"), "6.5 it is also refused without the record of the first migration", me.journal())
    say(me.type("hagen recover abort second"))
    expect(me.east.sql("SELECT count(*) FROM written") == rows, f"6.5 its {rows} rows stay, also after `abort`")
    migrating.expect_undisturbed(me, pods, since, "the service has not noticed it")


PARTS = [start, abort_after_the_stop, abort_without_the_new_cluster, abort_during_the_copy, fail_over_during_the_copy, write_through_the_freeze,
         kill_at_each_step, second_migration, migrating.no_password_is_shown]
