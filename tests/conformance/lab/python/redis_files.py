"""The files that a power loss leaves in the data directory of Redis, and what the rendered start scripts make of them."""

import contextlib
import pathlib
import subprocess
import tempfile
from collections.abc import Iterator

from redis_cluster import check, run, wait

UNFINISHED = ("temp-41.rdb", "temp-1700000000.41.rdb", "temp-rewriteaof-57.aof", "temp-rewriteaof-bg-57.aof")
# More than one of the blocks that the scripts read.
ZEROS = bytes(70_000)
COMMAND = b"*3\r\n$3\r\nset\r\n$4\r\nlast\r\n$2\r\n\0\0\r\n"


def newest_file(data: pathlib.Path) -> pathlib.Path:
    manifest = (data / "appendonlydir/appendonly.aof.manifest").read_text().splitlines()
    return data / "appendonlydir" / [line.split()[1] for line in manifest if " type i" in line][-1]


def lose_power(data: pathlib.Path) -> None:
    """Damages the directory of a stopped server, so that Redis alone would not start."""
    with newest_file(data).open("ab") as file:
        file.write(COMMAND[:-9] + ZEROS)
    for name in UNFINISHED:
        (data / name).touch()


def expect_repaired(data: pathlib.Path) -> None:
    check(not any((data / name).exists() for name in UNFINISHED), f"{data} still has unfinished files")
    check(any(copy.read_bytes().endswith(ZEROS) for copy in data.glob("damaged-*")), f"{data} has no copy of the damaged file")


@contextlib.contextmanager
def serving(data: pathlib.Path) -> Iterator[subprocess.Popen[bytes]]:
    options = ["--port", "0", "--unixsocket", data / "socket", "--dir", data, "--appendonly", "yes", "--save", ""]
    with subprocess.Popen(["redis-server", *options], stdout=subprocess.DEVNULL) as server:
        try:
            wait("the server neither starts nor ends", lambda: server.poll() is not None or count_keys(data) >= 0)
            yield server
        finally:
            server.terminate()


def count_keys(data: pathlib.Path) -> int:
    return int(run(["redis-cli", "-e", "-s", str(data / "socket"), "dbsize"]))


def repair_only_the_end(prepare: pathlib.Path) -> None:
    """Runs prepare.sh on each kind of damage, and starts a server on the result."""
    # Each case has the bytes in the file, whether a person asks for the cut, and the keys afterwards (None: Redis refuses).
    middle = COMMAND + ZEROS + COMMAND.replace(b"last", b"more")
    cases = [(COMMAND, False, 1), (ZEROS, False, 0), (middle, False, None), (middle + ZEROS, False, None), (middle, True, 1)]
    cases += [(COMMAND + COMMAND[:length] + ZEROS, False, 1) for length in (0, 1, 3, 5, len(COMMAND) - 2, len(COMMAND) - 1)]
    with tempfile.TemporaryDirectory() as directory:
        data = pathlib.Path(directory)
        with serving(data):
            pass
        for content, is_asked, keys in cases:
            newest_file(data).write_bytes(content)
            if is_asked:
                (data / "cut-at-damage").touch()
            said = run(["sh", str(prepare), str(data)])
            with serving(data) as server:
                found = count_keys(data) if server.poll() is None else None
            check(found == keys, f"{found} keys instead of {keys} from {content.replace(ZEROS, b'<zeros>')!r}: {said}")
            check(not (data / "cut-at-damage").exists(), "the request for a cut stays")

            copies = list(data.glob("damaged-*"))
            is_changed = newest_file(data).read_bytes() != content
            check([copy.read_bytes() for copy in copies] == [content] * is_changed, f"the copy is wrong: {said}")
            for copy in copies:
                copy.unlink()
