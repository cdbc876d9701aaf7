"""The kubelet's side of `pods/exec`, for programs that ask the API server themselves. The operator starts each backup in this way.

A node that declares the feature gets the caller's WebSocket unchanged. Each message starts with its channel. There is no input.
"""
import base64
import contextlib
import hashlib
import http.server
import json
import ssl
import struct
import threading
import urllib.parse

from bootstrapping import BOOTSTRAP
from nodes import MERGE

# RFC 6455 has this text in every handshake.
WEBSOCKET = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
STDOUT, STDERR, STATUS = 1, 2, 3


class Exec(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        url, kubelet = urllib.parse.urlsplit(self.path), self.server.kubelet
        pod, container = url.path.split("/")[-2:]
        if url.path.startswith("/containerLogs/") and container == BOOTSTRAP:
            options = dict(urllib.parse.parse_qsl(url.query))
            self.send_log(kubelet.bootstraps[pod].log("previous" in options, int(options["tailLines"])).encode())
            return
        if pod not in kubelet.processes:
            self.send_error(404)
            return
        self.send_response(101)
        accept = base64.b64encode(hashlib.sha1((self.headers["Sec-WebSocket-Key"] + WEBSOCKET).encode()).digest()).decode()
        for name, value in ("Upgrade", "websocket"), ("Connection", "Upgrade"), ("Sec-WebSocket-Accept", accept), ("Sec-WebSocket-Protocol", "v5.channel.k8s.io"):
            self.send_header(name, value)
        self.end_headers()
        done = kubelet.enter(kubelet.key(kubelet.processes[pod][1], container), urllib.parse.parse_qs(url.query)["command"])
        cause = {"reason": "ExitCode", "message": str(done.returncode)}
        status = {"status": "Failure", "reason": "NonZeroExitCode", "details": {"causes": [cause]}} if done.returncode else {"status": "Success"}
        for channel, text in (STDOUT, done.stdout), (STDERR, done.stderr), (STATUS, json.dumps(status)):
            data = bytes([channel]) + text.encode()
            self.wfile.write(struct.pack("!BBQ", 0x82, 127, len(data)) + data)
        self.wfile.write(struct.pack("!BBH", 0x88, 2, 1000))
        self.close_connection = True

    def send_log(self, log):
        self.send_response(200)
        self.send_header("Content-Length", str(len(log)))
        self.end_headers()
        self.wfile.write(log)

    def log_message(self, *_):
        """Keeps requests out of the test's output."""


@contextlib.contextmanager
def serving(kubelet, port, key, certificate):
    """Answers for all nodes of the kubelet's cluster."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    status = {"declaredFeatures": ["ExtendWebSocketsToKubelet"], "daemonEndpoints": {"kubeletEndpoint": {"Port": port}}}
    for node in kubelet.api.items("/api/v1/nodes"):
        kubelet.api.call("PATCH", f"/api/v1/nodes/{node['metadata']['name']}/status", {"status": status}, MERGE)
    with http.server.ThreadingHTTPServer(("127.0.0.1", port), Exec) as server:
        server.kubelet, server.socket = kubelet, tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()
