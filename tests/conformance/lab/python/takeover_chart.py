"""Trial 2 of a takeover: a Helm release whose Cluster archives with in-tree Barman. Each part takes the person on call."""
import re
import time

import operated
import restoring
import takeover
from on_call import expect
from operator_pods import SIDECAR, installed
from pods import LAB, run
from postgres import ok, wait
from regions import PATIENCE, SYSTEM
from takeover import CLUSTER

# The manual's commands name this release.
RELEASE = "shop"
LASTING_KINDS = "clusters.postgresql.cnpg.io,scheduledbackups,backups,deployments,services,pvc,secrets"


def provide_helm(me):
    (me.lab.bin / "helm").symlink_to(run("bash", "-c", '. "$0"; printf %s "$HELM_DIR/${HELM_VERSIONS%% *}/bin/helm"', LAB.parent / "lib.sh"))
    # The manual's commands use the current context.
    me.type("kubectl config use-context lab-east")


def install_release(me):
    provide_helm(me)
    me.type(f"helm install {RELEASE} {takeover.EXISTING}/chart --namespace {SYSTEM} && kubectl apply --filename=manifests/shop.yaml")


def rate_the_change(me):
    me.type(f"helm get manifest {RELEASE} --namespace {SYSTEM} > chart.yaml")
    for source in "--against chart.yaml manifests/shop.yaml", "--live kubernetes":
        found = takeover.diff(me, source)
        expect(found["rated"] and found["risk"] == "brief-outage", f"2.1 diff {source} says brief-outage", found["risk"])


def paste_handover(me, *names):
    """Runs blocks of the manual, with the lab's namespace and region."""
    me.type(f". {LAB.parent}/lib.sh; write_handover_scripts")
    for name in names:
        block = (me.home / f"{name}.sh").read_text(encoding="utf-8")
        commands = block.replace("-n shop", f"-n {SYSTEM}").replace("out/main", "out/east").replace("blueprint.yaml", " ".join(me.files))
        me.type(f"set -euo pipefail\n{commands}")


def leave_helm(me):
    me.lasting = me.east.uids(LASTING_KINDS, "--selector=owner!=helm")
    paste_handover(me, "protect", "whole")


def hand_over_the_archiver(me):
    """An apply removes only the fields that hagen owns, and the operator refuses a Cluster with both archivers."""
    me.type(f"{takeover.APPLY} --dry-run=server", 1, "Cannot enable a WAL archiver plugin")
    manual = (LAB.parents[2] / "docs/guides/take-over-cloudnative-pg.md").read_text(encoding="utf-8")
    (block,) = [block for block in re.findall(r"```sh\n(.*?)```", manual, re.DOTALL) if "f:barmanObjectStore" in block]
    me.type(block.replace("shop-db", CLUSTER).replace("-n shop", f"-n {SYSTEM}"))


def dry_run_needs_the_plugin(me):
    dry_run = f"{takeover.APPLY} --dry-run=server"
    me.type("kubectl delete crd objectstores.barmancloud.cnpg.io && rm -r ~/.kube/cache")
    me.type(dry_run, 1, 'no matches for kind "ObjectStore"')
    ok("2.5 without the plugin's CRD, a server-side dry run fails")
    me.type(f"kubectl create --filename={installed()['plugin']}/bases")
    wait("2.5 with it, the same dry run passes", 60, lambda: me.type(dry_run))


def has_sidecars(region):
    pods = [region.nodes.pods[name] for name in region.members()]
    return len(pods) == 2 and all(SIDECAR in [one["name"] for one in pod["spec"]["initContainers"]] for pod in pods)


def change_to_the_plugin(me):
    me.reconnecting = takeover.start_client(me, "reconnecting", f"{CLUSTER}-rw")
    me.since = time.monotonic()
    paste_handover(me, "apply")

    def has_restarted():
        # These WAL files end while the archiver changes, so they are the ones that could be lost.
        me.east.sql("SELECT pg_switch_wal()")
        time.sleep(5)
        return has_sidecars(me.east) and me.east.whole()

    wait("both instances run with the plugin", 2 * PATIENCE, has_restarted)
    me.writes_again()


def nothing_is_lost(me):
    gone = me.lasting.items() - me.east.uids(LASTING_KINDS).items()
    expect(not gone, f"2.2 the handover has replaced none of {len(me.lasting)} objects", gone)
    expect(not me.type(f"helm list --short --namespace {SYSTEM}").strip(), "2.2 Helm has no release")
    last = restoring.archive(me)
    missing = takeover.missing_segments(CLUSTER, last)
    expect(not missing and takeover.archive_directories() == {f"databases/{CLUSTER}"}, f"2.3 the one archive has every WAL file up to {last}", missing)
    for client, kind in (me.writer, "an open connection"), (me.reconnecting, "new connections"):
        lost = me.missing_rows(me.east, client)
        expect(not lost, f"2.3 the client with {kind} waited {client.gap(me.since)} s, and has lost no row", lost)
    me.reconnecting.done.set()
    methods = [one["spec"]["method"] for one in me.east.objects("scheduledbackups")]
    expect(methods == ["plugin"], "the one schedule uses the plugin", methods)
    operated.no_difference(me, me.east)


def restore_an_earlier_time(me):
    found = takeover.restore_copy(me)
    expect(found == me.earlier, f"2.4 a copy from before the takeover has exactly the {len(found)} rows of that time", found ^ me.earlier)
    me.run("--drill", 0)
    takeover.back_up(me.east, "with-the-plugin")


PARTS = [takeover.start_without_hagen, install_release, takeover.wait_for_production, takeover.mark_moment, takeover.import_live, rate_the_change,
         leave_helm, hand_over_the_archiver, dry_run_needs_the_plugin, change_to_the_plugin, nothing_is_lost, restore_an_earlier_time]
