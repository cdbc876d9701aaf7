"""A mock of GitHub and GitLab on 127.0.0.1: release downloads, one request with its comments and pipelines, and git pushes."""

import base64
import json
import os
import re
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

# No log may show one of these.
TOKENS = WORKFLOW, READER, PROJECT, PUSH, RELEASES = [f"secret-{name}" for name in "workflow reader project push releases".split()]
ACCOUNTS = {WORKFLOW: "github-actions[bot]", READER: "github-actions[bot]", PROJECT: "project_bot"}
BRANCH_PIPELINE, REQUEST_PIPELINE = "41", "42"


def basic(token):
    """The token as git sends it."""
    return base64.b64encode(f"x-access-token:{token}".encode()).decode()


class Forge(ThreadingHTTPServer):
    """Serves the repositories below `root`, and `assets` (name: bytes) as the release of `version`."""

    def __init__(self, root, version, assets):
        super().__init__(("127.0.0.1", 0), Handler)
        self.root, self.version, self.assets = root, version, dict(assets)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.comments = []  # (account, text); the id is the index
        self.labels = []
        self.jobs = {}  # the names of the jobs, by the id of their pipeline
        self.branch_pipeline = {}  # its `ref`, `sha` and `source`
        self.branch_states = []  # each request takes one, and the last one stays
        self.private = False
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Handler(BaseHTTPRequestHandler):
    """Each route returns the status, the body, and perhaps headers."""

    def log_message(self, *_):
        pass

    def answer(self):
        status, body, *headers = self.route(urlsplit(self.path), self.rfile.read(int(self.headers.get("Content-Length", 0))))
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for header in [*headers, ("Content-Length", len(body))]:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = do_PUT = do_PATCH = answer

    def route(self, url, body):
        token = self.headers.get("Authorization", "").removeprefix("Bearer ")
        if ".git/" in url.path:
            return self.git(url, body)
        if "/releases/" in url.path:
            return self.release(url.path, token)
        if token not in ACCOUNTS:
            return 401, {}
        if url.path.endswith("/user"):
            return (200, {"username": ACCOUNTS[token]}) if url.path == "/v4/user" else (403, {})
        if url.path == "/v3/repos/shop/infra/pulls/7":
            return 200, {"labels": [{"name": name} for name in self.server.labels]}
        if url.path == "/v4/projects/1/merge_requests/7":
            return 200, {"labels": self.server.labels}
        if found := re.fullmatch(r"/v4/projects/1/pipelines(?:/(\d+)(?:/(jobs|bridges))?)?", url.path):
            return self.pipeline(*found.groups(), parse_qs(url.query))
        return self.comment(url, body, token)

    def pipeline(self, number, part, query):
        forge = self.server
        if not number:
            matches = all([forge.branch_pipeline.get(name)] == values for name, values in query.items())
            return 200, [{"id": int(BRANCH_PIPELINE)}] if matches else []
        if part:
            return 200, [{"name": name, "allow_failure": False} for name in forge.jobs[number] if part == "jobs"]
        assert number == BRANCH_PIPELINE, number
        return 200, {"status": forge.branch_states.pop(0) if forge.branch_states[1:] else forge.branch_states[0]}

    def release(self, path, token):
        forge, api = self.server, "/v3/repos/OWNER/hagen/releases"
        if token != (RELEASES if forge.private else ""):
            return 404, {}
        if path == f"{api}/tags/v{forge.version}":
            return 200, {"assets": [{"id": i, "name": name} for i, name in enumerate(forge.assets)]}
        for i, (name, data) in enumerate(forge.assets.items()):
            if path == f"/OWNER/hagen/releases/download/v{forge.version}/{name}" and not forge.private:
                return 302, b"", ("Location", f"{api}/assets/{i}")
            if path == f"{api}/assets/{i}":
                return 200, data if self.headers["Accept"] == "application/octet-stream" else {}
        return 404, {}

    def comment(self, url, body, token):
        comments, issues, notes = self.server.comments, "/v3/repos/shop/infra/issues", "/v4/projects/1/merge_requests/7/notes"
        routes = rf"(GET|POST) ({issues}/7/comments|{notes})|(PATCH {issues}/comments|PUT {notes})/\d+"
        if not re.fullmatch(routes, f"{self.command} {url.path}"):
            return 404, {}
        if self.command == "GET":
            query = parse_qs(url.query)
            size, page = min(100, int(query.get("per_page", [20])[0])), int(query.get("page", [1])[0])
            who, name = ("author", "username") if url.path == notes else ("user", "login")
            listed = [{"id": i, who: {name: account}, "body": text} for i, (account, text) in enumerate(comments)]
            return 200, listed[(page - 1) * size : page * size]
        if token == READER:
            return 403, {}
        text = json.loads(body)["body"]
        if len(text) > 65536:
            return 422, {}
        if self.command == "POST":
            comments.append((ACCOUNTS[token], text))
        else:
            # As on GitHub, who may write may change the comments of others.
            i = int(url.path.rpartition("/")[2])
            comments[i] = (comments[i][0], text)
        return 200, {}

    def git(self, url, body):
        if self.headers.get_all("Authorization") != [f"Basic {basic(PUSH)}"]:
            return 403, {}
        env = dict(PATH=os.environ["PATH"], GIT_PROJECT_ROOT=self.server.root, GIT_HTTP_EXPORT_ALL="1", REMOTE_USER="app",
                   PATH_INFO=url.path, QUERY_STRING=url.query, REQUEST_METHOD=self.command,
                   CONTENT_TYPE=self.headers.get("Content-Type", ""))
        said = subprocess.run(["git", "http-backend"], input=body, env=env, capture_output=True, check=True).stdout
        head, _, rest = said.partition(b"\r\n\r\n")
        return 200, rest, *(line.split(": ", 1) for line in head.decode().splitlines())
