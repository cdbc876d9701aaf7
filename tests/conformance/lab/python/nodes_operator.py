"""CloudNativePG and its Barman Cloud plugin as pods on the real nodes, from the manifests of their releases."""
import os
import pathlib
import re
import tempfile

import yaml

from nodes_api import alias_image, run
from nodes_system import PATIENCE
from postgres import Failure, wait

RELEASE = pathlib.Path(os.environ["NODES_CNPG"])
KUBECTL = ("kubectl", "--namespace=cnpg-system")
GROUP = "apis/postgresql.cnpg.io/v1"
# The lab has one major version, so no image of another version gets a stand-in.
STAND_INS = {r"ghcr\.io/cloudnative-pg/postgresql:17\.[\w.@:-]+": "instance:17", r"ghcr\.io/cloudnative-pg/pgbouncer:[\w.@:-]+": "pooler:1.24"}


def install():
    operator = read_manifest("operator.yaml")
    container = controller_of(operator)
    container["imagePullPolicy"] = "IfNotPresent"
    alias_image("operator:1.0", container["image"])

    # The manifest in the plugin's source names development images.
    plugin = read_manifest("plugin.yaml")
    image = f"ghcr.io/cloudnative-pg/plugin-barman-cloud:{os.environ['NODES_PLUGIN_VERSION']}"
    controller_of(plugin).update(image=image, env=[{"name": "SIDECAR_IMAGE", "value": image}])
    alias_image("barman:1.0", image)

    certificates = [issue(found) for found in plugin if found["kind"] == "Certificate"]
    objects = [found for found in operator + certificates + plugin if not found["apiVersion"].startswith("cert-manager.io/")]
    run(*KUBECTL, "apply", "--server-side", "--filename=-", given=yaml.dump_all(objects, Dumper=yaml.CSafeDumper))
    wait("the operator and its plugin run", PATIENCE, lambda: run(*KUBECTL, "wait", "--for=condition=Available", "deployments", "--all"), startup=True)


def read_manifest(name):
    return list(yaml.load_all((RELEASE / name).read_text(), yaml.CSafeLoader))


def controller_of(objects):
    (deployment,) = (found for found in objects if found["kind"] == "Deployment")
    return deployment["spec"]["template"]["spec"]["containers"][0]


def issue(certificate):
    """Stands in for cert-manager: returns the Secret of a self-signed Certificate."""
    name = certificate["spec"]["commonName"]
    with tempfile.TemporaryDirectory() as directory:
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", f"/CN={name}",
            "-addext", f"subjectAltName=DNS:{name}", "-keyout", "tls.key", "-out", "tls.crt", cwd=directory)
        files = {file.name: file.read_text() for file in pathlib.Path(directory).iterdir()}
    return {"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/tls", "metadata": {"name": certificate["spec"]["secretName"]},
            "stringData": files}


def provide_images(system):
    """The rendered output keeps the names of the published images."""
    manifests = (system.region / "kubernetes/postgres-main.yaml").read_text()
    for pattern, image in STAND_INS.items():
        for name in set(re.findall(pattern, manifests)):
            alias_image(image, name)


def cluster(system):
    return next(found for found in system.objects("clusters", GROUP) if found["metadata"]["name"] == "postgres-main")


def sql(system, query):
    """Runs a query on the primary, in the database that has the system's name."""
    primary = cluster(system)["status"]["currentPrimary"]
    return system.kubectl("exec", primary, "--container=postgres", "--", "psql", "-XAt", "--command", query, system.namespace).strip()


def wait_until_protected(system):
    def check():
        status = cluster(system)["status"]
        conditions = {condition["type"] for condition in status["conditions"] if condition["status"] == "True"}
        if not conditions >= {"Ready", "ContinuousArchiving", "LastBackupSucceeded"}:
            raise Failure(status["conditions"])
        return True

    wait("the Cluster is ready, archives its WAL and has a backup", PATIENCE, check)
