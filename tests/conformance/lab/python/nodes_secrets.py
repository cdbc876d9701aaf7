"""Creates the namespace and the Secrets that the README of a rendered output asks for. Existing Secrets stay.

    python3 -m nodes_secrets OUT REGION
"""
import pathlib
import re
import secrets
import sys
import tempfile

import yaml

from nodes_api import CLUSTER, call, items, run

# A row of the README's table begins with the Secret and its key.
REQUIRED_KEY = re.compile(r"^\| `([\w.-]+)` \| `([\w.-]+)` \|", re.MULTILINE)


def read_objects(region):
    files = sorted((region / "kubernetes").glob("*.yaml"))
    return [found for file in files for found in yaml.load_all(file.read_text(), yaml.CSafeLoader) if found and "metadata" in found]


def issue_certificate(directory, secret, namespace, objects):
    """The certificate names every Service and its pods. pgBackRest also requires the cluster's name as the common name."""
    services = [found["metadata"]["name"] for found in objects if found["kind"] == "Service"]
    domains = [f"{service}.{namespace}.{suffix}" for service in services for suffix in ("svc", "svc.cluster.local")]
    names = ",".join(f"DNS:{name}" for name in [*services, *domains, *(f"*.{domain}" for domain in domains)])
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
        "-keyout", directory / "tls.key", "-out", directory / "tls.crt", "-subj", f"/CN={secret.removesuffix('-pgbackrest')}",
        "-CA", CLUSTER / "ca.crt", "-CAkey", CLUSTER / "ca.key", "-addext", "basicConstraints=CA:FALSE", "-addext", f"subjectAltName={names}")
    (directory / "ca.crt").write_text((CLUSTER / "ca.crt").read_text())


def user_list(secret, values, objects):
    members = next(found for found in objects if found["kind"] == "StatefulSet" and found["metadata"]["name"] == secret)
    variables = members["spec"]["template"]["spec"]["containers"][0]["env"]
    user = next(variable["value"] for variable in variables if variable["name"] == "APPLICATION_USER")
    return f'"{user}" "{values["application-password"]}"\n"monitor" "{values["monitoring-password"]}"\n'


def generate(secret, keys, region, namespace, objects):
    with tempfile.TemporaryDirectory() as scratch:
        directory = pathlib.Path(scratch)
        if "tls.crt" in keys:
            issue_certificate(directory, secret, namespace, objects)
        if "users.acl" in keys:
            run("sh", region / "redis" / secret.removeprefix("redis-") / "secrets.sh", directory)
        values = {key: (directory / key).read_text() if (directory / key).exists() else secrets.token_hex(16) for key in keys}
    if "userlist.txt" in keys:
        values["userlist.txt"] = user_list(secret, values, objects)
    return values


def create(region):
    """Takes the directory of a region, and returns the name of the namespace."""
    objects = read_objects(region)
    namespace = next(found["metadata"]["name"] for found in objects if found["kind"] == "Namespace")
    if all(found["metadata"]["name"] != namespace for found in items("/api/v1/namespaces")):
        run("kubectl", "create", "namespace", namespace)

    required = {}
    for secret, key in REQUIRED_KEY.findall((region.parent / "README.md").read_text()):
        required.setdefault(secret, []).append(key)
    path = f"/api/v1/namespaces/{namespace}/secrets"
    for secret in required.keys() - {found["metadata"]["name"] for found in items(path)}:
        call("POST", path, {"metadata": {"name": secret}, "stringData": generate(secret, required[secret], region, namespace, objects)})
    return namespace


if __name__ == "__main__":
    create(pathlib.Path(*sys.argv[1:]))
