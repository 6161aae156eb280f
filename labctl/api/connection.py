"""Starts the process that hosts labs (`labctl.api.host`), and sends it requests.

    a program  ── a connection for each request ──▶  host  ──▶  its labs

In the host, `import node` finds quorumlab's package, not the calling program's.
"""

import atexit
import threading
from contextlib import suppress
from functools import cache
from multiprocessing.connection import Client
from pathlib import Path
from secrets import token_bytes
from subprocess import PIPE, TimeoutExpired
from typing import Any

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.shipped import python
from labctl.base.system.processes.spawn import spawn

KEY_BYTES = 32
IDLE_FOLDER = "/"  # between requests: Windows cannot delete a working directory
_EXIT_TIMEOUT_S = 10


class SwitchedOff(str):
    """The flag of a switch that was given as False; the host knows its opposite."""

    __slots__ = ()


class Host:
    """A host process. It exits with its labs when this program does, killed or not."""

    def __init__(self, runtime: str) -> None:
        self._key = token_bytes(KEY_BYTES)
        command = python("-m", "labctl.api.host", runtime)
        self._process = spawn(
            command, stdin=PIPE, stdout=PIPE, stderr=None, cwd=IDLE_FOLDER
        )
        assert self._process.stdin is not None
        assert self._process.stdout is not None
        self._process.stdin.write(self._key)
        self._process.stdin.flush()
        self._address = self._process.stdout.readline().decode().rstrip()

    def close(self, timeout_s: float) -> None:
        """Close the pipes, which ends the process."""
        with suppress(TimeoutExpired):  # a fork of this program may hold them open
            self._process.communicate(timeout=timeout_s)

    def request(self, lab: str, method: str, *args: object, **options: bool) -> Any:
        """Call a `HostedLab` method remotely; return its result or raise its error."""
        try:
            with Client(self._address, authkey=self._key) as connection:
                connection.send((_working_folder(), (lab, method, args, options)))
                response = connection.recv()
        except (OSError, EOFError) as error:
            raise LabError.of("api.closed", ENVIRONMENT) from error
        if isinstance(response, Exception):
            raise response
        return response


def _working_folder() -> str:
    try:
        return str(Path.cwd())
    except FileNotFoundError:  # it was deleted
        return IDLE_FOLDER


@cache
def _start_shared_host() -> Host:
    host = Host("process")
    atexit.register(host.close, _EXIT_TIMEOUT_S)
    return host


_start_lock = threading.Lock()  # `cache` alone lets two threads start one each


def shared_host() -> Host:
    """Return the host process that a test run's labs share to save startup time."""
    with _start_lock:
        return _start_shared_host()
