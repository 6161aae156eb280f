"""Starts a keeper's process: as a new Python, or as a fork of one that is ready.

A keeper's imports cost more than most programs do, so many keepers share them.
"""

import gc
import json
import os
import signal
import socket
import sys
import threading
from functools import cache
from pathlib import Path
from subprocess import PIPE
from typing import IO, NamedTuple

from labctl.base.shipped import python
from labctl.base.system.processes.spawn import spawn

_MAIN = "labctl.core.programs.keeper_main"
_MESSAGE_BYTES_MAX = 1 << 16

_uses_forks = threading.Event()
_lock = threading.Lock()


class Started(NamedTuple):
    """A keeper's process, with the pipes to its standard streams."""

    pid: int
    stdin: IO[bytes]
    stdout: IO[bytes]


def expect_many_keepers() -> None:
    """Fork the keepers from now on, where that is safe."""
    if sys.platform == "linux":
        _uses_forks.set()


def start_keeper(folder: Path, name: str) -> Started:
    """Start the keeper of this program; it outlives us."""
    if _uses_forks.is_set():
        return _fork(folder, name)
    command = python("-m", _MAIN, str(folder), name)
    keeper = spawn(command, stdin=PIPE, stdout=PIPE, cwd=folder.anchor)
    keeper.returncode = 0  # nobody waits for it
    assert keeper.stdin is not None
    assert keeper.stdout is not None
    return Started(keeper.pid, keeper.stdin, keeper.stdout)


@cache
def _fork_server() -> socket.socket:
    """Start the process that forks keepers; it exits when we do."""
    ours, theirs = socket.socketpair()
    with theirs:
        spawn(python("-m", _MAIN), stdin=theirs, cwd="/").returncode = 0
    return ours


def _fork(folder: Path, name: str) -> Started:
    if sys.platform != "linux":
        raise NotImplementedError
    (its_input, our_input), (our_output, its_output) = os.pipe(), os.pipe()
    request = json.dumps([str(folder), name]).encode()
    with _lock:
        socket.send_fds(_fork_server(), [request], [its_input, its_output])
        pid = int(_fork_server().recv(_MESSAGE_BYTES_MAX))
    os.close(its_input)
    os.close(its_output)
    return Started(pid, os.fdopen(our_input, "wb"), os.fdopen(our_output, "rb"))


def serve_forks() -> list[str]:
    """Fork for each request. Return its arguments in the child, and none at the end."""
    if sys.platform != "linux":
        raise NotImplementedError
    gc.freeze()  # or each fork's collector would copy all the memory
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)  # leaves no zombies
    with socket.socket(fileno=os.dup(sys.stdin.fileno())) as requests:
        while True:
            request, streams, _, _ = socket.recv_fds(requests, _MESSAGE_BYTES_MAX, 2)
            if not request:
                return []
            pid = os.fork()
            for number, stream in enumerate(streams):
                if not pid:
                    os.dup2(stream, number)
                os.close(stream)
            if not pid:
                os.setsid()
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                return list(json.loads(request))
            requests.sendall(str(pid).encode())
