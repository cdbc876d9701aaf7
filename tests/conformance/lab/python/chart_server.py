"""Usage: chart_server.py DIRECTORY CERTIFICATE KEY

Serves DIRECTORY over HTTPS on 127.0.0.1, and prints the port. Its NAME-VERSION.tgz files are also an OCI registry.
"""

import hashlib
import io
import json
import os
import ssl
import sys
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

MANIFEST = "application/vnd.oci.image.manifest.v1+json"


def digest_of(content):
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def describe(kind, content):
    return {"mediaType": f"application/vnd.cncf.helm.{kind}", "digest": digest_of(content), "size": len(content)}


def registry_answers(name):
    """The bodies of one chart's tags, manifests and blobs, by the last part of their paths."""
    answers = {}
    tags = []
    for path in sorted(Path().glob(f"{name}-*.tgz")):
        version = path.stem.removeprefix(f"{name}-")
        archive = path.read_bytes()
        config = json.dumps({"apiVersion": "v2", "name": name, "version": version}).encode()
        parts = {"config": describe("config.v1+json", config), "layers": [describe("chart.content.v1.tar+gzip", archive)]}
        manifest = json.dumps({"schemaVersion": 2, **parts}).encode()
        tags.append(version.replace("+", "_"))
        answers[tags[-1]] = manifest
        answers |= {digest_of(content): content for content in (archive, config, manifest)}
    return answers | {"list": json.dumps({"name": name, "tags": tags}).encode()}


class ChartHandler(SimpleHTTPRequestHandler):
    def send_head(self):
        if not self.path.startswith("/v2/"):
            return super().send_head()
        name, kind, reference = self.path.split("/")[-3:]
        body = registry_answers(name).get(reference)
        if body is None:
            return self.send_error(404)
        self.send_response(200)
        self.send_header("Content-Type", MANIFEST if kind == "manifests" else "application/octet-stream")
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Docker-Content-Digest", digest_of(body))
        self.end_headers()
        return io.BytesIO(body)


if __name__ == "__main__":
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*sys.argv[2:])
    os.chdir(sys.argv[1])
    server = ThreadingHTTPServer(("127.0.0.1", 0), ChartHandler)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    print("port", server.server_port, flush=True)
    server.serve_forever()
