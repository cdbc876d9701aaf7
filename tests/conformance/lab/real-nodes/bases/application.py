"""Writes one row with the variables that hagen gives to a service, and only then answers its probes."""
import http.server
import os
import socket
import time

import psycopg


class Probe(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()


def record_start():
    names = {"host": "HOST", "port": "PORT", "user": "USER", "password": "PASSWORD", "dbname": "DATABASE", "sslmode": "SSLMODE"}
    options = {option: os.environ.get(f"MAIN_{name}") for option, name in names.items()}
    with psycopg.connect(**options, connect_timeout=5) as connection:
        connection.execute("CREATE TABLE IF NOT EXISTS started (pod text)")
        connection.execute("INSERT INTO started VALUES (%s)", [socket.gethostname()])


while True:
    try:
        record_start()
        break
    except psycopg.Error as error:
        print(error, flush=True)
        time.sleep(3)
http.server.HTTPServer(("", 8080), Probe).serve_forever()
