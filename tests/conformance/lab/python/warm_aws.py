"""The real AWS CLI without its start-up, which takes most of the time of a call.

One process imports the CLI and reads its models. Each call of `aws` is a fork of that process with the caller's arguments,
environment, directory and standard streams, so no call sees anything of another.
"""
import contextlib
import functools
import gc
import marshal
import os
import signal
import socket
import subprocess
import sys
import threading

CLIENT = """#!{python} -IS
import _socket, marshal, os, struct, sys
line = _socket.socket(_socket.AF_UNIX)
line.connect({address!r})
line.sendmsg([b"."], [(_socket.SOL_SOCKET, _socket.SCM_RIGHTS, struct.pack("3i", 0, 1, 2))])
line.sendall(marshal.dumps((sys.argv, dict(os.environ), os.getcwd())))
status = line.recv(1)
sys.exit(status[0] if status else "aws ended without a status")
"""


@contextlib.contextmanager
def serving(tools, directory):
    """Puts `aws` into a private directory. `tools` holds the Python that has the CLI."""
    python, address = tools / "python3", str(directory / "aws.socket")
    (directory / "aws").write_text(CLIENT.format(python=python, address=address), encoding="utf-8")
    (directory / "aws").chmod(0o755)
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(address)
        listener.listen()
        server = subprocess.Popen([python, "-I", __file__], stdin=listener, stdout=subprocess.DEVNULL, env={"HOME": directory, "LANG": "C.UTF-8"})
    try:
        yield
    finally:
        server.kill()
        server.wait()


def load():
    """Returns the CLI's main function. This reads only files: it makes no client and looks for no account."""
    from awscli import clidriver
    from botocore.loaders import JSONFileLoader, Loader

    # The models and their list are the same for every call.
    read, services = functools.cache(JSONFileLoader().load_file), {}
    JSONFileLoader.load_file = lambda _, path: read(path)
    loader = clidriver.create_clidriver().session.get_component("data_loader")
    for kind in "service-2", "paginators-1", "waiters-2", "endpoint-rule-set-1":
        loader.load_service_model("route53", kind)
        services[kind] = loader.list_available_services(kind)
    Loader.list_available_services = lambda _, type_name: services[type_name]
    loader.load_data("endpoints")
    return clidriver.main


def end_with_caller(line):
    """A caller that is killed or timed out takes its call with it."""
    with contextlib.suppress(OSError):
        line.recv(1)
    os._exit(1)


def answer(line, cli):
    for number, stream in enumerate(socket.recv_fds(line, 1, 3)[1]):
        os.dup2(stream, number)
    sys.argv, environment, directory = marshal.load(line.makefile("rb"))
    threading.Thread(target=end_with_caller, args=(line,), daemon=True).start()
    # The CLI sets this variable when it is imported.
    environment["AWS_DATA_PATH"] = os.environ["AWS_DATA_PATH"]
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(directory)
    try:
        status = cli()
    except SystemExit as ending:
        status = ending.code
    sys.stdout.flush()
    sys.stderr.flush()
    line.send(bytes([status or 0]))


def main():
    # A collection in a fork would copy every page.
    gc.disable()
    listener, cli = socket.socket(fileno=0), load()
    signal.signal(signal.SIGCHLD, reap)
    while True:
        with listener.accept()[0] as line:
            if os.fork() == 0:
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                answer(line, cli)
                os._exit(0)


def reap(*_):
    """Waits for the forks that have ended. Otherwise their CPU time would be missing from the figures of tests/run."""
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass


if __name__ == "__main__":
    main()
