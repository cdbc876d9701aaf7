"""The API server and the power switches of lab/real-nodes/cluster, for a program that `cluster run` has started."""
import json
import os
import pathlib
import re
import subprocess
import urllib.request

from postgres import Failure

CLUSTER = pathlib.Path(os.environ["NODES_CLUSTER"])
SCRIPT = pathlib.Path(__file__).resolve().parents[1] / "real-nodes/cluster"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(method, path, body=None):
    content_type = "application/merge-patch+json" if method == "PATCH" else "application/json"
    data = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(f"http://127.0.0.1:8001{path}", data, {"Content-Type": content_type}, method=method)
    with DIRECT.open(request, timeout=60) as response:
        return json.load(response)


def items(path):
    return call("GET", path)["items"]


def run(*command, given="", status=0, cwd=None):
    """Returns both output streams as one text. The command must end with this status."""
    words = [str(word) for word in command]
    result = subprocess.run(words, input=given, cwd=cwd, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    if result.returncode != status:
        raise Failure(f"`{' '.join(words)[:300]}` exits with {result.returncode} instead of {status}:\n{result.stdout}")
    return result.stdout


def alias_image(image, name):
    """Lets one of the lab's images stand in for a published one, on every node. No registry is reachable."""
    # containerd looks up an image that has a digest without its tag.
    reference = re.sub(r":[^:/]+@", "@", name)
    for file in CLUSTER.glob("node*.pid"):
        run("nsenter", "--mount", "--target", file.read_text().strip(), "ctr", "--namespace=k8s.io", "images", "tag", "--force",
            f"registry.example.com/{image}", reference)


def cut_power(node):
    run(SCRIPT, "cut", CLUSTER, node.removeprefix("node"))


def boot(node):
    run(SCRIPT, "boot", CLUSTER, node.removeprefix("node"))
