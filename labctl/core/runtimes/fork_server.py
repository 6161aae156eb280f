"""A fork server that preloads the node's modules, so nodes start in milliseconds.

    an API host ── a request on each line ──▶  fork server  ── fork ──▶  nodes
                ◀── its answer ─────────────

The server leads the process group of its nodes. When the host exits or is killed, the
server reads EOF and kills the whole group, so no node is left behind.
"""

import contextlib
import json
import os
import signal
import sys
import threading
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from subprocess import PIPE
from typing import Any, cast

from labctl.base.shipped import python
from labctl.base.system.processes.spawn import spawn
from labctl.core.runtimes.process import ProcessRuntime

assert sys.platform == "linux"


class ForkServer:
    """Starts the fork server and sends requests to it."""

    def __init__(self) -> None:
        """Start the fork server, which imports the node in the background."""
        command = python("-m", __name__)
        self.process = spawn(command, stdin=PIPE, stdout=PIPE, stderr=None, cwd="/")
        self.lock = threading.Lock()  # one request at a time is on the pipe

    def launch(self, folder: Path, environment: Mapping[str, str]) -> "ForkedNode":
        """Start a node in this folder, as `labctl.core.runtimes.process` does."""
        request = {"folder": str(folder), "environment": dict(environment)}
        return ForkedNode(self, cast(int, self.request(request)))

    def request(self, request: Mapping[str, object]) -> int | None:
        """Send a request and return the response; OSError if the server has exited."""
        assert self.process.stdin is not None
        assert self.process.stdout is not None
        with self.lock:
            self.process.stdin.write(json.dumps(request).encode() + b"\n")
            self.process.stdin.flush()
            response = self.process.stdout.readline()
        if not response:
            raise ConnectionResetError("the server that forks nodes has ended")
        return cast(int | None, json.loads(response))


@contextlib.contextmanager
def fork_nodes() -> Iterator[None]:
    """Start nodes through a fork server inside this block; kill them on exit."""
    server = ForkServer()
    ProcessRuntime.launcher = server.launch
    try:
        yield
    finally:
        with contextlib.suppress(BrokenPipeError):
            server.process.communicate()


@dataclass
class ForkedNode:
    """A node started by the fork server; it can be polled like a `Popen`."""

    server: ForkServer
    pid: int

    def poll(self) -> int | None:
        """Return the node's exit code; None while it is running."""
        return self.server.request({"poll": self.pid})


def serve() -> dict[str, Any] | None:
    """Serve fork requests; return the request in a child, or None at EOF."""
    exit_codes: dict[int, int | None] = {}  # by pid
    for line in sys.stdin:
        request: dict[str, Any] = json.loads(line)
        with contextlib.suppress(ChildProcessError):
            while (wait_result := os.waitpid(-1, os.WNOHANG))[0]:
                exit_codes[wait_result[0]] = os.waitstatus_to_exitcode(wait_result[1])
        if "poll" in request:
            response = exit_codes[request["poll"]]
        elif response := os.fork():
            exit_codes[response] = None
        else:
            return request
        sys.stdout.write(json.dumps(response) + "\n")
        sys.stdout.flush()
    return None


def set_up_child(folder: Path, environment: Mapping[str, str]) -> None:
    """Set up a forked child with a node's environment, directory and streams."""
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(folder)
    files = ((os.devnull, "rb"), ("node.log", "ab"), ("stderr.log", "wb"))
    for number, (name, mode) in enumerate(files):
        with Path(name).open(mode) as file:
            os.dup2(file.fileno(), number)
    sys.argv = ["node", str(folder / "zoo.cfg")]


def main() -> None:
    """Import the node once, then fork a child for each request."""
    import h11  # noqa: F401  (what a node imports when it starts is here already)

    from node import __main__ as program

    with contextlib.suppress(ImportError):
        import uvloop  # noqa: F401
    request = None
    try:
        request = serve()
    finally:
        if request is None:  # the input has ended, or the server has failed
            os.killpg(0, signal.SIGKILL)
    if request is not None:
        set_up_child(Path(request["folder"]), request["environment"])
        program.main()


if __name__ == "__main__":
    main()
