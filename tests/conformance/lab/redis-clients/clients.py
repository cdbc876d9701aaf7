"""Ordinary clients, which get only an address and a password. Each event is a line of JSON.

    clients.py write            writes with redis-py, and queues tasks with Celery
    clients.py work             runs a Celery worker
    clients.py watch ROUTER...  reports which server takes the writes of each router, and when a blocked connection closes
"""
import itertools
import json
import os
import sys
import threading
import time

import celery
import kombu.exceptions
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

PASSWORD = os.environ.get("PASSWORD")
CA_FILE = os.environ.get("CA_FILE")


def url(host):
    """Database 1 makes the clients send SELECT."""
    place = f":{PASSWORD}@{host}:{os.environ['PORT']}/1"
    return f"rediss://{place}?ssl_cert_reqs=required&ssl_ca_certs={CA_FILE}" if CA_FILE else f"redis://{place}"


app = celery.Celery(broker=url(os.environ["HOST"]))


def report(client, event, value):
    # A worker redirects sys.stdout to its log.
    os.write(1, json.dumps({"client": client, "event": event, "value": str(value)}).encode() + b"\n")


@app.task(name="note")
def note(number):
    report("celery-worker", "done", number)


def repeat(client, write):
    for number in itertools.count():
        try:
            report(client, "done", write(number))
        # After a refused connection, kombu may use a channel that it has closed, and raise AttributeError.
        except (redis.RedisError, kombu.exceptions.OperationalError, AttributeError) as error:
            report(client, "error", repr(error))
        time.sleep(0.1)


def start(client, write):
    threading.Thread(target=repeat, args=(client, write)).start()


def write():
    connection = redis.Redis.from_url(url(os.environ["HOST"]))

    def add_member(number):
        connection.sadd("redis-py", number)
        return number

    def queue_task(number):
        note.delay(number)
        return number

    start("redis-py", add_member)
    start("celery", queue_task)


def watch(router):
    """Without timeouts and retries, only the router can end these connections."""
    options = {"ssl_check_hostname": False} if CA_FILE else {}
    connection = redis.Redis.from_url(url(router), socket_timeout=None, retry=Retry(NoBackoff(), 0), **options)
    start("witness", lambda _: connection.pipeline().incr("witness").info("server").execute()[1]["run_id"])
    start("blocked", lambda _: connection.blpop("nothing"))


if sys.argv[1] == "write":
    write()
elif sys.argv[1] == "work":
    app.worker_main(["--quiet", "worker", "--concurrency=1"])
else:
    for address in sys.argv[2:]:
        watch(address)
