"""Stands in for the storage driver of a cloud: it creates, expands and deletes volumes that are bound to one zone.

A volume is a directory on its node, so its size is only a number. The class `standard` allows expansion, and `fixed` does not.
A trial may create the class `fillable`. Each of its volumes is a file system in memory, which can run out of space.
"""
import http.client
import os
import shutil
import time

from nodes_api import CLUSTER, call, items, run

PROVISIONER = "example.com/zonal"
CLASSES = "/apis/storage.k8s.io/v1/storageclasses"
VOLUMES = "/api/v1/persistentvolumes"
ZONE = "topology.kubernetes.io/zone"
FILLABLE = "fillable"
FILLABLE_SIZE = "2G"


def create_classes():
    existing = {found["metadata"]["name"] for found in items(CLASSES)}
    for name in {"standard", "fixed"} - existing:
        is_standard = name == "standard"
        call("POST", CLASSES, {
            "metadata": {"name": name, "annotations": {"storageclass.kubernetes.io/is-default-class": str(is_standard).lower()}},
            "provisioner": PROVISIONER,
            "volumeBindingMode": "WaitForFirstConsumer",
            "allowVolumeExpansion": is_standard,
        })


def provision(claim, name, node):
    directory = CLUSTER / node / "volumes" / name
    directory.mkdir(parents=True, exist_ok=True)
    if claim["spec"]["storageClassName"] == FILLABLE and not directory.is_mount():
        run("mount", "--types=tmpfs", f"--options=size={FILLABLE_SIZE},mode=755", "tmpfs", directory)
    # The root of a new ext4 file system is not empty.
    (directory / "lost+found").mkdir(exist_ok=True)
    zone = call("GET", f"/api/v1/nodes/{node}")["metadata"]["labels"][ZONE]
    call("POST", VOLUMES, {
        "metadata": {"name": name, "annotations": {"pv.kubernetes.io/provisioned-by": PROVISIONER}},
        "spec": {
            "accessModes": claim["spec"]["accessModes"],
            "capacity": claim["spec"]["resources"]["requests"],
            "claimRef": {key: claim["metadata"][key] for key in ("name", "namespace", "uid")},
            "local": {"path": str(directory)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": ZONE, "operator": "In", "values": [zone]}]}]}},
            "persistentVolumeReclaimPolicy": "Delete",
            "storageClassName": claim["spec"]["storageClassName"],
        },
    })


def make_fillable_the_default():
    """Of several default classes, Kubernetes takes the newest."""
    if all(found["metadata"]["name"] != FILLABLE for found in items(CLASSES)):
        standard = call("GET", f"{CLASSES}/standard")
        call("POST", CLASSES, standard | {"metadata": {"name": FILLABLE, "annotations": standard["metadata"]["annotations"]}})


def expand(claim):
    size = claim["spec"]["resources"]["requests"]
    metadata = claim["metadata"]
    call("PATCH", f"{VOLUMES}/{claim['spec']['volumeName']}", {"spec": {"capacity": size}})
    call("PATCH", f"/api/v1/namespaces/{metadata['namespace']}/persistentvolumeclaims/{metadata['name']}/status", {"status": {"capacity": size}})


def reconcile():
    create_classes()
    volumes = {volume["metadata"]["name"]: volume for volume in items(VOLUMES)}
    for claim in items("/api/v1/persistentvolumeclaims"):
        name = f"pvc-{claim['metadata']['uid']}"
        node = claim["metadata"].get("annotations", {}).get("volume.kubernetes.io/selected-node")
        if node and name not in volumes and not claim["spec"].get("volumeName"):
            provision(claim, name, node)
        elif claim["status"]["phase"] == "Bound" and claim["status"]["capacity"] != claim["spec"]["resources"]["requests"]:
            expand(claim)

    for name, volume in volumes.items():
        if volume["status"]["phase"] == "Released" and volume["spec"]["persistentVolumeReclaimPolicy"] == "Delete":
            call("DELETE", f"{VOLUMES}/{name}")
            if os.path.ismount(directory := volume["spec"]["local"]["path"]):
                run("umount", "--lazy", directory)
            shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    while True:
        try:
            reconcile()
        except (OSError, http.client.HTTPException) as error:
            print(error, flush=True)
        time.sleep(2)
