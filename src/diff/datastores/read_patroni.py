"""Prints the state of this pod's Patroni as JSON. Arguments: REST-PORT DATA-DIRECTORY PARAMETER..."""

import http.client
import json
import re
import ssl
import sys
import time
from pathlib import Path

PASSWORD_OPTION = re.compile(r"""((?:password|passwd|secrets?)\s*=\s*)(?!['"]?\$)(?:'[^']*'|"[^"]*"|\S+)""", re.IGNORECASE)
PASSWORD_IN_URL = re.compile(r"(://[^/:@\s]*:)(?!\$)[^@\s]+(?=@)")


def get(path: str) -> dict:
    port = int(sys.argv[1])
    # The mounted patroni.yml may be newer than the pod, but the volume of the certificates is as old as the pod.
    if Path("/etc/hagen/tls").is_dir():
        # The certificate need not name loopback, and the request carries no credentials.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        connection = http.client.HTTPSConnection("localhost", port, timeout=10, context=context)
    else:
        connection = http.client.HTTPConnection("localhost", port, timeout=10)
    connection.request("GET", path)
    response = connection.getresponse()
    if response.status != http.client.OK:
        sys.exit(f"Patroni answers {path} with status {response.status}")
    return json.load(response)


def hide_passwords(value: object, name: str = "") -> object:
    """Someone may have put a password into the dynamic configuration by hand."""
    if isinstance(value, dict):
        return {key: hide_passwords(item, key) for key, item in value.items()}
    if isinstance(value, list):
        return [hide_passwords(item, name) for item in value]
    if not isinstance(value, str):
        return value
    if name.endswith("password") and value not in ("on", "off"):
        return "(secret)"
    return PASSWORD_IN_URL.sub(r"\1(secret)", PASSWORD_OPTION.sub(r"\1(secret)", value))


def read_data_file(name: str) -> str:
    """A member that is still being created has no files."""
    file = Path(sys.argv[2], name)
    return file.read_text() if file.exists() else ""


def read_parameters(file: str) -> dict[str, str]:
    """Returns only the parameters that the arguments name, because others may contain passwords."""
    written = re.findall(r"^(\S+) = '(.*)'$", read_data_file(file), re.MULTILINE)
    values = {name.lower(): value.replace("''", "'") for name, value in written}
    return {name: values[name.lower()] for name in sys.argv[3:] if name.lower() in values}


def read_overrides() -> dict[str, str]:
    """ALTER SYSTEM overrides Patroni's postgresql.conf, but not the command line that Patroni gives the server."""
    options = read_data_file("postmaster.opts")
    return {name: value for name, value in read_parameters("postgresql.auto.conf").items() if f'"--{name}=' not in options}


def await_reload(config: dict) -> None:
    """Patroni saves this file after a reload. Until then, its status may lack a pending restart."""
    # A restored replica can have the file of its backup, so a lasting difference proves nothing.
    for _ in range(6):
        saved = read_data_file("patroni.dynamic.json")
        if not saved or json.loads(saved) == config:
            return
        time.sleep(0.5)


def main() -> None:
    config = get("/config")
    await_reload(config)
    state = {"config": config, "status": get("/patroni"), "file": Path("/etc/patroni/patroni.yml").read_text()}
    state["overrides"] = read_overrides()
    if read_data_file("postgresql.conf"):
        state["parameters"] = read_parameters("postgresql.conf")
        state["pg_hba"] = [line for line in read_data_file("pg_hba.conf").splitlines() if not line.startswith("#")]
    print(json.dumps(hide_passwords(state)))


try:
    main()
except (OSError, ValueError, http.client.HTTPException) as error:
    sys.exit(f"Patroni cannot be read: {error}")
