"""One restore overtakes another, and a former archive gets newer WAL. Each part takes the person on call."""
import json
import re

import restoring
from on_call import expect
from postgres import wait
from regions import PATIENCE, POSTGRES, SYSTEM

CLUSTER = f"clusters.postgresql.cnpg.io/{POSTGRES}"


def cluster_field(me, path):
    return me.east.kubectl("get", CLUSTER, "--ignore-not-found", f"--output=jsonpath={{{path}}}")


def current_server(me):
    return json.loads(me.east.kubectl("get", "configmap/hagen-recover", r"--output=jsonpath={.data.current\.json}"))["main"]


def expect_every_row(me, writer, when):
    lost = restoring.acknowledged(writer) - restoring.numbers(me.east.sql, writer)
    expect(not lost, f"the database has all {len(writer.rows)} rows that were acknowledged {when}", lost)


def interrupt_a_restore(me):
    """The person notices the wrong time when the Cluster is already being deleted."""
    uid = cluster_field(me, ".metadata.uid")
    restoring.plan(me, me.moment, "wrong")
    me.run(says=f"deletes the Cluster with the UID {uid}")
    me.approve("decide.replace", confirm="main")
    me.run("--until restore.keep", 0)
    me.writer.done.set()
    restoring.kill_during(me, lambda: cluster_field(me, ".metadata.deletionTimestamp") or not cluster_field(me, ".metadata.uid"))
    wait("the Cluster is gone", PATIENCE, lambda: not cluster_field(me, ".metadata.uid"))
    me.type("hagen recover abort wrong", 2, "finish the recovery")


def finish_another_restore(me):
    first = me.writer
    restoring.plan(me, "latest", "right")
    me.run("--take-over", says="WAITS   decide.replace")
    restoring.finish(me)
    expect_every_row(me, first, "before the first restore")

    server = current_server(me)
    wanted = {"uid": cluster_field(me, ".metadata.uid"), "archive": "east-g1", "epoch": 1, "title": "Restore PostgreSQL main to latest"}
    expect(wanted.items() <= server.items(), "the record names the restored Cluster", server)
    restoring.write(me)


def first_plan_can_only_be_closed(me):
    uid = cluster_field(me, ".metadata.uid")
    me.directory = "wrong"
    me.run(says="close it with `hagen recover abort wrong`")
    me.type("hagen recover status wrong", 1, "this plan is stale")
    me.type("bash wrong/steps/restore.sh replace", 1, "has been created again")

    # Without the record and the shared journal, the UID alone stops the plan.
    saved = json.loads(me.east.kubectl("get", "configmap/hagen-recover", "--output=json"))
    me.east.kubectl("delete", "configmap/hagen-recover")
    me.run(says="has been created again")
    me.east.kubectl("patch", "configmap/hagen-recover", "--patch-file=/dev/stdin", given=json.dumps({"data": saved["data"]}))

    text = me.type("hagen recover abort wrong", 0, "The plan is closed")
    expect("restore.sh" not in text, "the abort names no command of the closed plan", text)
    me.run(says="refused")
    me.type("bash wrong/steps/restore.sh replace", 1, "refused")
    expect(me.report()["restore"]["keptVolumes"], "the closed plan still reports its retained volumes")

    restoring.write_more(me)
    expect(cluster_field(me, ".metadata.uid") == uid and not me.writer.refused, "production has kept its Cluster, and refused no write")
    expect_every_row(me, me.writer, "since the second restore")


def former_segments():
    keys = re.findall(r"<Key>(.*?)</Key>", restoring.s3("GET", "").decode())
    return {key for key in keys if "/east/wals/" in key}


def archive_to_the_former_generation(me):
    """As an old manifest would on a Kubernetes without the admission policy."""
    before = former_segments()
    me.east.kubectl("delete", f"validatingadmissionpolicybinding/hagen-epoch-{SYSTEM}")
    change = [{"op": "replace", "path": "/spec/plugins/0/parameters/serverName", "value": "east"}]
    wait("the Cluster takes the former archive", PATIENCE, lambda: me.east.kubectl("patch", CLUSTER, "--type=json", f"--patch={json.dumps(change)}"))
    wait("WAL reaches the former archive", PATIENCE, lambda: restoring.archive(me) and former_segments() - before)
    restoring.write_more(me)
    restoring.plan(me, "latest", "diverted")
    me.run(says="archives to the former archive east")
    restoring.abort(me)

    me.writer.done.set()
    me.writer.join()
    restoring.archive(me)
    me.east.kubectl("delete", CLUSTER, "--cascade=foreground")
    me.diverted = former_segments() - before


def restore_names_the_former_archive(me):
    writer = me.writer
    text = me.run(says="WAITS   decide.replace")
    expect("THE FORMER ARCHIVE east HAS NEWER WAL that east-g1 lacks, with commits until" in text, "the decision names the missing WAL", text)

    # The person follows the advice.
    for key in me.diverted:
        restoring.s3("PUT", "/" + key.replace("/east/", "/east-g1/"), restoring.s3("GET", f"/{key}"))
    restoring.abort(me)
    text = me.run(says="WAITS   decide.replace")
    expect("FORMER ARCHIVE" not in text, "with the copied files, nothing is missing", text)
    restoring.finish(me)
    expect_every_row(me, writer, "while the WAL went to the former archive")


PARTS = [restoring.start, restoring.damage, interrupt_a_restore, finish_another_restore, first_plan_can_only_be_closed,
         archive_to_the_former_generation, restore_names_the_former_archive]
