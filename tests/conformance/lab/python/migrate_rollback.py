"""Trial 7: a forgotten client, two rollbacks and three migrations of one database. Each part takes the person on call."""
import re

import migrate_faults
import migrating
from migrating import source_sql
from migration_lab import SOURCES
from on_call import OnCall, expect
from postgres import say, wait
from regions import PATIENCE, SERVICE

OVERLAY = migrate_faults.OVERLAY
APPLY = "kubectl --context lab-east apply --server-side --field-manager=hagen --force-conflicts -k"
OPEN_BY_HAND = "ALTER DATABASE orders ALLOW_CONNECTIONS true; ALTER DATABASE orders RESET default_transaction_read_only"


def run_nightly(me: OnCall, name: str) -> str:
    """Returns Complete or Failed."""
    me.east.kubectl("create", "job", name, "--from=cronjob/nightly")
    query = '--output=jsonpath={.status.conditions[?(@.status=="True")].type}'

    def outcome() -> list[str]:
        return re.findall(r"Complete|Failed", me.east.kubectl("get", f"job/{name}", query))

    wait(f"the Job {name} has ended", PATIENCE, outcome)
    return outcome()[0]


def kept_sql(me: OnCall, database: str, query: str) -> str:
    return me.east.kubelet.execute(me.east.leader(), "psql", "-XAt", f"--dbname={database}", f"--command={query}").strip()


def start(me: OnCall) -> None:
    migrating.start_source(me, migrating.BITNAMI)
    source_sql(me, "CREATE TABLE nightly (n int)", me.source.user)
    migrating.deploy(me)
    me.east.kubectl("apply", f"--filename={SOURCES / 'nightly.yaml'}")
    expect(run_nightly(me, "before") == "Complete", "the forgotten CronJob writes to the source")
    migrating.expect_writes_to_source(me, "the service writes to the source")


def interrupt_after_the_cutover(me: OnCall) -> None:
    migrating.plan(me, "first")
    question = me.run(says="WAITS   decide.migrate")
    named = re.findall(r"(\S+) in \S+ refers to the source through (.*)\.", question)
    expect(named == [("cronjob/nightly", "the variable DB_HOST")], "7.1 the approval names the forgotten CronJob, and no other workload", named)
    me.approve("decide.migrate", confirm="main")
    me.run("--until migrate.switch", 0)
    expect(run_nightly(me, "after") == "Failed" and migrating.is_closed(me), "7.2 after the cutover, the source refuses that CronJob")


def roll_back_by_hand(me: OnCall) -> None:
    source_sql(me, OPEN_BY_HAND, database="postgres")
    expect(source_sql(me, "SELECT count(*) FROM nightly") == "20", "7.2 the source has no row of the refused Job")
    me.east.kubectl("scale", f"deployment/{SERVICE}", "--replicas=3")
    migrating.expect_writes_to_source(me, "after a rollback by hand, the service writes to the source")

    migrating.plan(me, "outdated")
    me.run(says="is writable again")
    expect(me.has("migrate.apply", "failed") and not me.has("migrate.apply", "acts"), "7.3 a new plan refuses the outdated copy", me.journal())
    migrating.expect_writes_to_source(me, "7.3 the service still writes to the source")


def record_that_rollback(me: OnCall) -> None:
    me.plan("--migrate postgres.main --rollback", "first-rollback")
    me.run(says="no row has changed")
    me.approve("decide.rollback", confirm="main")
    me.run("--until rollback.open", 0)
    me.type(f"{APPLY} first/settled/east/kubernetes", 1, "epoch")
    migrating.finish(me)
    migrating.expect_writes_to_source(me, "7.4 after the rollback of an interrupted migration, the source has every acknowledged write")
    me.type("hagen recover run first --keep-plan", 1, "the plan is stale")


def migrate_again(me: OnCall) -> None:
    migrating.plan(me, "second")
    migrating.rehearse_and_approve(me)
    migrating.finish(me)
    migrating.expect_every_write(me, me.east.sql, "7.4 the second migration has every acknowledged write")

    me.type("hagen recover leftovers second", 1, "cronjob/nightly")
    me.east.kubectl("delete", "cronjob/nightly")
    say(me.type("hagen recover leftovers second"))
    expect("temporary" not in me.east.kubectl("get", "networkpolicies", "--output=name"),
           "7.5 the check before the source's removal passes only without the CronJob, and leaves no NetworkPolicy")


def abort_a_rollback(me: OnCall) -> None:
    me.plan("--migrate postgres.main --rollback --from second", "aborted")
    me.run(says="WAITS   decide.rollback")
    me.approve("decide.rollback", confirm="main")
    me.run("--until rollback.close", 0)
    allowed = kept_sql(me, "postgres", f"SELECT datallowconn FROM pg_database WHERE datname = '{me.east.database}'")
    expect(allowed == "f" and migrating.is_closed(me), "7.6 the new cluster is closed before the source opens")

    commands = re.findall(r"^bash .*", me.type("hagen recover abort aborted"), re.MULTILINE)
    say(me.type(" && ".join(["cd aborted", *commands])))
    migrating.expect_every_write(me, me.east.sql, "7.6 after `abort`, the service writes to the new cluster again")


def roll_back_the_finished_migration(me: OnCall) -> None:
    me.type("cp -r out migrated")
    migrating.roll_back(me, "second-rollback", "--from second", says="added or changed")
    report = me.report()["rollback"]
    me.kept = re.search(r"hagen_kept_\d+", report["keptDatabases"])[0]

    behind = set(kept_sql(me, me.kept, "SELECT n FROM written").split()) - set(source_sql(me, "SELECT n FROM written").split())
    counted = f'"public"."written": {len(behind)} added or changed'
    expect(behind and len(report["losses"]) == 1 and counted in report["losses"][0], f"7.7 the report counts the {len(behind)} rows that stay behind", report)
    migrating.expect_every_write(me, lambda text: f"{source_sql(me, text)} {' '.join(behind)}", "7.7 the source has every other acknowledged write")

    first, last = kept_sql(me, me.kept, f"SELECT min(at), max(at) FROM written WHERE n IN ({', '.join(behind)})").split("|")
    both = source_sql(me, f"SELECT count(*) FROM written WHERE at BETWEEN '{first}' AND '{last}'")
    expect(both == "0", "7.7 the two servers have never both taken writes", both)

    me.type(f"{APPLY} migrated/east/kubernetes", 1, "epoch")
    migrating.expect_every_write(me, lambda text: f"{source_sql(me, text)} {' '.join(behind)}", "7.8 the migration's output is refused, and moves no client")


def migrate_beside_the_kept_rows(me: OnCall) -> None:
    migrating.plan(me, "third")
    me.run(says=me.kept)
    me.approve("decide.migrate", confirm="main")
    me.run("--until migrate.strays", 0)
    migrating.expect_every_write(me, lambda text: f"{me.east.sql(text)} {kept_sql(me, me.kept, text)}",
                                 "7.9 the third migration names and keeps the rows that stayed behind, and has all others")


PARTS = [start, interrupt_after_the_cutover, roll_back_by_hand, record_that_rollback, migrate_again, abort_a_rollback,
         roll_back_the_finished_migration, migrate_beside_the_kept_rows, migrating.no_password_is_shown]
