"""An application with ordinary clients. It runs in a pod, and knows only the variables that hagen gives to a service.

    client.py write ENGINE PREFIX WRITER   writes numbered values until its input ends, and prints one line of JSON for each attempt
    client.py serve ENGINE PREFIX          the same as the main process of a pod, with a writer for each shard of Redis
    client.py missing ENGINE PREFIX        reads values from its input, and prints those that the datastore lacks
    client.py delete ENGINE PREFIX         reads values from its input, and deletes them

ENGINE is `postgres` or `redis`. PREFIX begins the names of the variables, as `MAIN` does in MAIN_HOST.
"""
import itertools
import json
import os
import secrets
import select
import sys
import threading
import time

import psycopg
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

INTERVAL = 0.2
TIMEOUT = 2
# In a Redis Cluster of three shards, each of these hash tags belongs to another shard.
SHARD_TAGS = ("a", "b", "c")


def setting(name):
    return os.environ.get(f"{sys.argv[3]}_{name}")


class Postgres:
    def __init__(self):
        self.connection = psycopg.connect(
            host=setting("HOST"), port=setting("PORT"), user=setting("USER"), password=setting("PASSWORD"), dbname=setting("DATABASE"),
            sslmode=setting("SSLMODE"), sslrootcert=setting("CA_FILE"), autocommit=True, prepare_threshold=None,
            connect_timeout=TIMEOUT, tcp_user_timeout=1000 * TIMEOUT, keepalives_idle=1, keepalives_interval=1)
        self.connection.execute("CREATE TABLE IF NOT EXISTS written (value text PRIMARY KEY)")

    def write(self, value):
        """Returns the timeline of the server. Each promotion begins a new one."""
        statement = "INSERT INTO written VALUES (%s) RETURNING left(pg_walfile_name(pg_current_wal_lsn()), 8)"
        return int(self.connection.execute(statement, [value]).fetchone()[0], 16)

    def missing(self, values):
        return set(values) - {value for (value,) in self.connection.execute("SELECT value FROM written")}

    def delete(self, values):
        self.connection.execute("DELETE FROM written WHERE value = ANY (%s)", [values])


class Redis:
    def __init__(self):
        options = {"username": setting("USER"), "password": setting("PASSWORD"), "socket_timeout": TIMEOUT, "socket_connect_timeout": TIMEOUT,
                   "retry": Retry(NoBackoff(), 0)}
        if setting("CA_FILE"):
            options |= {"ssl": True, "ssl_ca_certs": setting("CA_FILE")}
        if setting("SENTINELS"):
            sentinels = [address.rsplit(":", 1) for address in setting("SENTINELS").split(",")]
            self.connection = redis.Sentinel(sentinels, sentinel_kwargs=options, **options).master_for(setting("SENTINEL_MASTER"))
        elif setting("MODE") == "standalone":
            self.connection = redis.Redis(host=setting("HOST"), port=int(setting("PORT")), **options)
        else:
            self.connection = redis.RedisCluster(host=setting("HOST"), port=int(setting("PORT")), **options)

    def write(self, value):
        self.connection.set(value, value)

    def missing(self, values):
        pipeline = self.connection.pipeline(transaction=False)
        for value in values:
            pipeline.get(value)
        return {value for value, found in zip(values, pipeline.execute(), strict=True) if found != value.encode()}

    def delete(self, values):
        for value in values:
            self.connection.delete(value)


def write(connect, writer, tag=None):
    """A failed write is repeated under the same number, so that one unavailable shard shows as an outage.

    A writer with a tag stays with one shard, and so goes on while only the others are unavailable.
    """
    datastore = None
    number = 0
    for attempt in itertools.count():
        if select.select([sys.stdin], [], [], INTERVAL)[0]:
            return
        # Redis chooses the shard by the part in braces.
        value = f"{{{tag}}}{writer}-{attempt}" if tag else f"{{{writer}-{number}}}{attempt}"
        began, timeline, error = time.monotonic(), None, None
        try:
            datastore = datastore or connect()
            timeline = datastore.write(value)
            number += 1
        except (psycopg.Error, redis.RedisError, redis.exceptions.RedisClusterException, OSError) as failure:
            datastore = None
            error = repr(failure)[:200]
        record = {"began": began, "at": time.monotonic(), "value": value, "tag": tag, "timeline": timeline, "error": error}
        # One call, so that the lines of several threads do not mix.
        os.write(sys.stdout.fileno(), f"{json.dumps(record)}\n".encode())


def serve(connect):
    """The container may restart, so each start has a name of its own."""
    writer = secrets.token_hex(4)
    if connect is Redis and setting("MODE") == "cluster":
        for tag in SHARD_TAGS:
            threading.Thread(target=write, args=(connect, writer, tag), daemon=True).start()
    write(connect, writer)


def main():
    command = sys.argv[1]
    connect = {"postgres": Postgres, "redis": Redis}[sys.argv[2]]
    if command == "write":
        write(connect, sys.argv[4])
    elif command == "serve":
        serve(connect)
    elif command == "missing":
        print(*sorted(connect().missing(sys.stdin.read().split())))
    else:
        connect().delete(sys.stdin.read().split())


main()
