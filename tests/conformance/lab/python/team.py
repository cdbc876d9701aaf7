"""How a team deploys in the lab of regions.py: with its own patches over the tree, by kubectl or by Flux's libraries."""
import json
import re

from on_call import expect
from pods import LAB, run
from postgres import ok, wait
from regions import PATIENCE, SERVICE, SYSTEM

GROUP = "kustomize.toolkit.fluxcd.io"
# The Kustomization outlives the namespace of the system.
GITOPS = '{tool: flux, name: "shop-{region}", namespace: default, path: out}'
CONTAINERS = [
    {"name": SERVICE, "image": "registry.example.com/recover/shop:2.0.0"},
    {"name": "log-shipper", "image": "registry.example.com/log-shipper:1.0.0", "resources": {"requests": {"cpu": "10m", "memory": "16Mi"}},
     "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}},
]


def write_patches(me):
    """Makes the tree `team`: `out` with a newer image and a sidecar."""
    patch = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": SERVICE, "namespace": SYSTEM},
             "spec": {"template": {"spec": {"containers": CONTAINERS}}}}
    for region in me.east, me.west:
        directory = me.home / "team" / region.name / "kubernetes"
        directory.mkdir(parents=True)
        settings = {"resources": [f"../../../out/{region.name}/kubernetes"], "patches": [{"patch": json.dumps(patch)}]}
        (directory / "kustomization.yaml").write_text(json.dumps(settings), encoding="utf-8")


def patches_stay(me):
    service = me.west.api.get(f"/apis/apps/v1/namespaces/{SYSTEM}/deployments/{SERVICE}")
    images = [container["image"] for container in service["spec"]["template"]["spec"]["containers"]]
    expect(images == [container["image"] for container in CONTAINERS], "west keeps the team's image and sidecar", images)
    expect(service["status"].get("readyReplicas", 0) >= 3, "the service has its full size", service["status"])


def use_kustomize(me):
    write_patches(me)
    me.deploy = lambda region: region.apply(me.home / "team")


def use_flux(me):
    def deploy(region):
        create_kustomization(region)
        sync(me, region)

    write_patches(me)
    create_repository(me)
    me.deploy = deploy


def create_repository(me):
    me.type("git config --global user.name lab; git config --global user.email lab@example.com; git init -q --bare ../origin;"
            "git init -q -b main; git remote add origin $PWD/../origin; echo ours > out/OWNERS; git add .; git commit -qm first; git push -q origin main")


def create_kustomization(region):
    """No controller watches the object. `sync` reconciles it once."""
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    kind = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": f"kustomizations.{GROUP}"},
            "spec": {"group": GROUP, "scope": "Namespaced", "names": {"kind": "Kustomization", "plural": "kustomizations"},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}}
    region.kubectl("create", "--filename=-", given=json.dumps(kind))
    one = {"apiVersion": f"{GROUP}/v1", "kind": "Kustomization", "metadata": {"name": f"shop-{region.name}"},
           "spec": {"path": f"./team/{region.name}/kubernetes", "prune": True}}
    wait(f"{region.name} has a Kustomization", PATIENCE, lambda: region.kubectl("create", "--namespace=default", "--filename=-", given=json.dumps(one)))


def kustomization(region):
    return region.api.get(f"/apis/{GROUP}/v1/namespaces/default/kustomizations/shop-{region.name}")


def is_suspended(region):
    return kustomization(region)["spec"].get("suspend", False)


def sync(me, region, status=0, says=""):
    """Flux applies the checkout, from within the region. Returns its changes."""
    program = run("bash", "-c", '. "$0"; echo "$FLUX_DIR/flux-sync"', LAB.parent / "lib.sh").strip()
    (me.lab.scratch / "flux.json").write_text(json.dumps(kustomization(region)), encoding="utf-8")
    return me.type(f"mkdir -p ../inventories; KUBECONFIG={region.api.config} {program} ../flux.json . ../inventories", status, says)


def merge(me, text):
    """Merges the branch that a run names in its output."""
    branch = re.search(r"hagen/recover-[\w-]+", text)[0]
    me.type(f"git pull -q --ff-only origin {branch} && git push -q origin main && test -e out/OWNERS")
    me.files.append(re.search(r"out\.recovery\S*\.yaml", text)[0])
    me.type(f"hagen render {' '.join(me.files)} -o out --check")
    ok("the merged branch holds what the blueprint with the new overlay renders")


def stop_through_git(me, text):
    """Merges the stage of a failover, and lets east's own Flux apply it."""
    def volumes():
        return {claim["metadata"]["uid"] for claim in me.east.api.items(f"/api/v1/namespaces/{SYSTEM}/persistentvolumeclaims")
                if "deletionTimestamp" not in claim["metadata"]}

    before = volumes()
    merge(me, text)
    sync(me, me.east)
    wait("Flux stops the service in east", PATIENCE, lambda: not any(name.startswith(f"{SERVICE}-") for name in me.east.nodes.pods))
    expect(before and volumes() == before, "east keeps its volumes", (before, volumes()))
