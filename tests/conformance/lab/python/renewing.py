"""The certificates of Redis become other ones, of another authority, while it runs and clients write.

What lies on disk changes as the pages say, in three steps; after each of them every port must show what lies there now.
"""
import os
import pathlib
import ssl
import subprocess
import tempfile

from redis_cluster import certificates, check, wait

FILES = ("ca.crt", "tls.crt", "tls.key")


def authority(directory, nodes):
    """The files of the directory after each of the three changes: {name: text}."""
    old = {name: (directory / name).read_text(encoding="utf-8") for name in FILES}
    with tempfile.TemporaryDirectory() as scratch:
        certificates(pathlib.Path(scratch) / "new", nodes)
        new = {name: (pathlib.Path(scratch) / "new" / name).read_text(encoding="utf-8") for name in FILES}
    both = {"ca.crt": old["ca.crt"] + new["ca.crt"]}
    return [("both authorities are trusted", old | both), ("the certificate is of the new one", new | both), ("the new one stands alone", new)]


def put(directory, files):
    """In the place of the old ones, with their owner and mode."""
    for name, text in files.items():
        beside, status = directory / f"{name}.new", (directory / name).stat()
        beside.write_text(text, encoding="utf-8")
        os.chown(beside, status.st_uid, status.st_gid)
        beside.chmod(status.st_mode)
        os.replace(beside, directory / name)


def serial(text):
    return subprocess.run(["openssl", "x509", "-noout", "-serial", "-issuer"], input=text, capture_output=True, text=True, check=False).stdout


def served(host, port, starttls=None):
    """The certificate that is shown there to whoever connects."""
    call = ["openssl", "s_client", "-connect", f"{host}:{port}", "-no-CAfile", *(["-starttls", starttls] if starttls else [])]
    return serial(subprocess.run(call, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=20).stdout)


def shows(port, wanted):
    """Whether a port shows exactly this certificate. It is asked for minutes, so no program is started."""
    try:
        return ssl.get_server_certificate(port, timeout=20) == wanted
    except OSError:
        return False


def renew(directories, nodes, ports, take, limit=5, at_once=False):
    """All three changes, or `at_once`: `take` is what people do after each, `ports` says where something listens: [(host, port)]."""
    for what, files in authority(directories[0], nodes)[2 if at_once else 0:]:
        for directory in directories:
            put(directory, files)
        take()
        wanted = files["tls.crt"]
        check(wanted, "no certificate was made")
        took = wait(f"{what}: not every port shows the certificate that lies there", lambda: all(shows(port, wanted) for port in ports()), limit=limit)
        print(f"    {what}; every port shows the certificate after {took:.0f} s")
