"""backup_clients.py HAGEN: the logins and limits of the backup scripts, with the real Redis and rclone.

One server on loopback stands for S3, the agent of EKS Pod Identity, Cloud Storage and Google's token service.
`az` and `gcloud` are stand-ins that accept only what the real programs read.
"""
import base64
import contextlib
import hashlib
import http.server
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

import yaml

HAGEN = sys.argv[1]
MIB = 1 << 20
HEAD = """apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: desk}
regions: {us-east-1: {role: primary, zones: [a, b, c]}}
"""
OWN_CLIENT = "image: 'registry.example.com/redis-backup:1',"
S3 = "kind: s3, bucket: backups, region: us-east-1"
GOOGLE = "kind: gcs, bucket: backups, accessKey: {secret: google, key: key}"
AZURE = "kind: azure-blob, account: desk, container: backups"
AZ = r"""case "$1 $2" in
version*) echo 2.45.0 ;;
login*) mkdir -p "$AZURE_CONFIG_DIR" && touch "$AZURE_CONFIG_DIR/profile" && echo "$*" >logins ;;
*) [ -e "${AZURE_CONFIG_DIR:-none}/profile" ] ;;
esac"""
GCLOUD = r"""[ "$1" != version ] || exec echo 528.0.0
[ -z "${CLOUDSDK_AUTH_ACCESS_TOKEN:-}" ] || exec [ "$CLOUDSDK_AUTH_ACCESS_TOKEN" = a-token ]
jq -e .private_key "$CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE" >/dev/null"""
# The second query for the restarts fails, and only the third shows one.
KUBECTL = r"""case "$*" in
*statefulsets*) echo node ;;
*"probe.sh role") echo master ;;
*restartCount*) echo >>queries; count=$(wc -l <queries); [ "$count" != 2 ] && echo $((count / 3)) ;;
*--finish*) [ "$(wc -l <queries)" = 3 ] ;;
esac"""
uploaded = []


class Cloud(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def read_body(self):
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = b""
        while chunk := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]:
            body += chunk
        return body

    def decide(self, body):
        login = self.headers["Authorization"]
        if self.path == "/agent" and login == "pod-token":
            return json.dumps({"AccessKeyId": "id", "SecretAccessKey": "key", "Token": "session", "Expiration": "2099-01-01T00:00:00Z"})
        if self.path == "/token" and b"assertion=" in body:
            return json.dumps({"access_token": "exchanged", "token_type": "Bearer", "expires_in": 3600})
        if login == "Bearer exchanged" and self.command == "POST":
            uploaded.append(self.path)
            content = body.split(b"\r\n\r\n", 2)[2].rsplit(b"\r\n--", 1)[0]
            digest = base64.b64encode(hashlib.md5(content).digest()).decode()
            return json.dumps({"size": str(len(content)), "md5Hash": digest, "updated": "2030-01-01T00:00:00Z"})
        if self.headers["X-Amz-Security-Token"] == "session":
            uploaded.append(self.path)
            return "<ListBucketResult></ListBucketResult>" if self.command == "GET" else ""
        return None

    def answer(self):
        text = self.decide(self.read_body())
        self.send_response_only(403 if text is None else 200)
        self.send_header("Content-Length", str(len(text or "")))
        self.end_headers()
        self.wfile.write((text or "").encode())

    def do_HEAD(self):
        self.send_response_only(404)
        self.end_headers()

    do_GET = do_PUT = do_POST = answer


def run(*command, fails=False, **env):
    done = subprocess.run(command, capture_output=True, text=True, env=os.environ | env, check=False, timeout=120)
    assert bool(done.returncode) == fails, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def add_program(name, body):
    Path("bin", name).write_text(f"#!/bin/sh\n{body}\n")
    Path("bin", name).chmod(0o755)


def render(text):
    Path("blueprint.yaml").write_text(HEAD + text)
    shutil.rmtree("out", ignore_errors=True)
    run(HAGEN, "render", "blueprint.yaml", "-o", "out")


def redis_job(port, destination, image=""):
    """Writes the scripts of a standalone Redis to this directory, and returns the pod of its backup."""
    render(f"""backup: {{store: {{{destination}, immutable: 30d}}}}
redis:
  jobs:
    topology: standalone
    use: queue
    memory: 512Mi
    auth: {{enabled: false}}
    ports: {{redis: {port}}}
    backup: {{{image} snapshot: "0 * * * *", to: [backup.store]}}
""")
    objects = list(yaml.safe_load_all(next(Path("out").rglob("redis-jobs.yaml")).read_text()))
    scripts = next(it["data"] for it in objects if "backup.sh" in it.get("data", {}))
    for name in {"snapshot.sh", "backup.sh", "restore.sh"}.intersection(scripts):
        text = re.sub(r"redis-cli -e -h \S+", "redis-cli -e -h 127.0.0.1", scripts[name])
        Path(name).write_text(text.replace("=/data/", "=").replace("/run/redis/", ""))
    run("shellcheck", "backup.sh")
    return next(it for it in objects if it["kind"] == "CronJob")["spec"]["jobTemplate"]["spec"]["template"]["spec"]


def secret_variable(pod):
    return next(it["name"] for it in pod["containers"][0]["env"] if "valueFrom" in it)


def upload_with_rclone(**env):
    uploaded.clear()
    run("sh", "snapshot.sh")
    run("sh", "backup.sh", **env)
    assert len(uploaded) == 2, uploaded


def azure_identities(port):
    add_program("az", AZ)
    redis_job(port, AZURE, OWN_CLIENT)
    run("sh", "backup.sh")
    assert "--identity" in Path("logins").read_text()
    run("sh", "backup.sh", AZURE_CLIENT_ID="client", AZURE_TENANT_ID="tenant", AZURE_FEDERATED_TOKEN_FILE="token")
    assert "--username client --tenant tenant --federated-token @token" in Path("logins").read_text()


def google_key(port, cloud):
    run("openssl", "genrsa", "-out", "google.key", "2048")
    fields = {"client_email": "backup@desk.example", "private_key": Path("google.key").read_text(), "token_uri": f"{cloud}/token"}
    key = json.dumps({"type": "service_account", **fields}, indent=2)

    add_program("gcloud", GCLOUD)
    variable = secret_variable(redis_job(port, GOOGLE, OWN_CLIENT))
    for value in key, "a-token":
        run("sh", "backup.sh", **{variable: value})

    # The script asks for a newer rclone than Debian's because of access tokens, which this does not use.
    add_program("rclone", f'[ "$1" != version ] || exec echo 1.73.3\nexec {shutil.which("rclone")} "$@"')
    variable = secret_variable(redis_job(port, GOOGLE))
    upload_with_rclone(**{variable: key}, RCLONE_CONFIG_STORE_ENDPOINT=f"{cloud}/storage/v1/")
    Path("bin/rclone").unlink()


def pod_identity(port, cloud):
    Path("token").write_text("pod-token")
    agent = {"AWS_CONTAINER_CREDENTIALS_FULL_URI": f"{cloud}/agent", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "token"}
    redis_job(port, S3)
    # For AWS itself, rclone would put the bucket's name before the address.
    Path("backup.sh").write_text(Path("backup.sh").read_text().replace("PROVIDER=AWS", "PROVIDER=Other"))
    upload_with_rclone(**agent, RCLONE_CONFIG_STORE_ENDPOINT=cloud)

    render(f"""backup: {{store: {{{S3}, workloadIdentity: 'arn:aws:iam::123456789012:role/backup'}}}}
platform: {{supabase: {{project: abcdefghijklmnopqrst, region: us-east-1}}}}
postgres: {{main: {{manager: supabase, version: 15, backup: {{tool: pg-dump, full: "0 2 * * *", to: [backup.store]}}}}}}
""")
    uploaded.clear()
    run("bash", "out/global/backups/postgres-main.sh", "list", **agent, RCLONE_CONFIG_STORE1_ENDPOINT=cloud, RCLONE_CONFIG_STORE1_PROVIDER="Other")
    assert uploaded


def only_a_standstill_ends_a_snapshot(port):
    def configure(*settings):
        run("redis-cli", "-e", "-p", str(port), "config", "set", *settings)

    redis_job(port, S3)
    Path("impatient.sh").write_text(Path("snapshot.sh").read_text().replace("ask 900 ", "ask 2 "))
    run("redis-cli", "-e", "-p", str(port), "eval", "for i = 1, 10 do redis.call('setrange', i, 100000, 'x') end", "0")
    configure("rdbcompression", "no", "rdb-key-save-delay", "400000")
    run("sh", "impatient.sh")
    configure("rdb-key-save-delay", "0", "repl-diskless-sync-delay", "600")
    assert "made no progress" in run("sh", "impatient.sh", fails=True)
    assert "connected_slaves:0" in run("redis-cli", "-p", str(port), "info", "replication")
    configure("rdbcompression", "yes", "repl-diskless-sync-delay", "0")


def long_queue(port):
    """A limit on the data of each process stands for the limit of the container."""
    def restore(limit, fails=False):
        digest = hashlib.sha256(snapshot.read_bytes()).hexdigest()
        return run("prlimit", f"--data={limit}", "sh", "-c", f"sh restore.sh --dry-run {digest} now <{snapshot}", fails=fails)

    pod = redis_job(port, S3)
    limit = int(pod["initContainers"][0]["resources"]["limits"]["memory"].removesuffix("Mi")) * MIB
    fill = "local job = string.rep('x', 900) for i = 1, 300000 do redis.call('lpush', 'celery', i .. job) end"
    run("redis-cli", "-e", "-p", str(port), "eval", fill, "0")
    assert "note" not in run("prlimit", f"--data={limit}", "sh", "snapshot.sh")

    # Beside a full server there is no room for the queue.
    snapshot = next(Path(os.environ["TMPDIR"], "backup").rglob("shard-0.rdb"))
    Path("redis.conf").write_text(f"maxmemory {512 * MIB}\n")
    assert "not all keys" in restore(128 * MIB)
    intact = snapshot.read_bytes()
    middle = len(intact) // 2
    snapshot.write_bytes(intact[:middle] + bytes(64) + intact[middle + 64:])
    assert "could not load" in restore(limit, fails=True)


def a_failed_query_is_no_restart():
    add_program("kubectl", KUBECTL)
    render(f"""backup: {{store: {{{S3}}}}}
redis:
  jobs: {{topology: sentinel, replicasPerShard: 2, use: queue, memory: 64Mi, backup: {{snapshot: "0 * * * *", to: [backup.store]}}}}
""")
    Path("set").mkdir()
    Path("set/manifest.json").write_text("{}")
    run("sh", next(Path("out").rglob("restore-all.sh")), "set")


def start_redis(stack):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    arguments = ["--bind", "127.0.0.1", "--port", str(port), "--save", "", "--repl-diskless-sync-delay", "0"]
    server = stack.enter_context(subprocess.Popen(["redis-server", *arguments], stdout=subprocess.DEVNULL))
    stack.callback(server.terminate)
    while server.poll() is None and subprocess.run(["redis-cli", "-p", str(port), "ping"], capture_output=True, check=False).returncode:
        time.sleep(0.1)
    return port


def main(stack):
    directory = stack.enter_context(tempfile.TemporaryDirectory())
    os.chdir(directory)
    Path("bin").mkdir()
    # No client may find a login or an address other than those of the stand-ins.
    path = f"{directory}/bin:{os.environ['PATH']}"
    os.environ.clear()
    os.environ.update(PATH=path, HOME=directory, TMPDIR=directory, AWS_EC2_METADATA_DISABLED="true")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Cloud)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    cloud = f"http://127.0.0.1:{server.server_port}"

    port = start_redis(stack)
    azure_identities(port)
    google_key(port, cloud)
    pod_identity(port, cloud)
    only_a_standstill_ends_a_snapshot(port)
    long_queue(port)
    a_failed_query_is_no_restart()


if __name__ == "__main__":
    with contextlib.ExitStack() as cleanup:
        main(cleanup)
