"""guide_assess_gitops.py DIRECTORY: follows docs/guides/assess-gitops.md with the real Kustomize and Helm."""
import sys

from guide import Guide
from postgres import Failure, ok

ASSESS = "hagen assess --from {} --build --charts ../charts --rto 30m --rpo 5m --overlay facts.yaml"
FAILS = "[exit status 1]"


def supply_variable(page):
    """The guide says that a ConfigMap in the clone supplies a Flux variable that only the cluster has."""
    cluster = page.directory / "apps/prod/db.yaml"
    cluster.write_text(cluster.read_text().replace("instances: 3", "instances: ${INSTANCES}"))
    with (page.directory / "clusters/prod/shop.yaml").open("a") as deployer:
        deployer.write("  postBuild: {substituteFrom: [{kind: ConfigMap, name: vars}]}\n")
    page.run(ASSESS.format("clusters/prod"), FAILS)

    (page.directory / "cluster-vars.yaml").write_text(
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: vars, namespace: flux-system}\ndata: {INSTANCES: '3'}\n")
    page.run(ASSESS.format("clusters/prod cluster-vars.yaml"), "")
    ok("a ConfigMap in the clone supplies a variable")


def main(directory):
    page = Guide("assess-gitops", directory)
    # The durations on this page are derived, not measured, so they must match too.
    page.volatile = []
    page.follow("Before you begin", "1. Find the entry", "2. Download the remote charts", "3. Run the assessment",
                "4. Check what hagen could not read", "5. Supply the missing facts")
    page.run(ASSESS.format("argocd"), FAILS)
    page.follow("6. Fix one failure", "7. Share the report")
    page.run(ASSESS.format("argocd"), "")
    ok("the entry for Argo CD also fails before the fix and passes after it")

    if "scenarios with an objective pass" not in (page.directory / "../report.html").read_text():
        raise Failure("the HTML report lacks the headline")
    supply_variable(page)
    page.follow("Clean up")
    page.finish()


if __name__ == "__main__":
    main(sys.argv[1])
