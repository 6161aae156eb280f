"""Background clients: each has a status file, and exits when that is removed.

labs/NAME/clients/ID.json holds the client's pid and task. The client checks for the
file several times a second and exits once it is removed, as `down` does.
"""

import contextlib
import json
from collections.abc import Callable, Coroutine, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple, Protocol

from labctl.base.shipped import python
from labctl.base.system import clock
from labctl.base.system.atomic import write_atomically
from labctl.base.system.processes.local import is_alive, start_time
from labctl.base.system.processes.spawn import spawn
from labctl.base.system.small_files import read_file
from node.system.sharing import retry_while_in_use

_EXIT_TIMEOUT_S = 3.0
_POLL_S = 0.05
# The stages of an unawaited write: session open, told to send, sent.
OPEN = "open"
SEND_REQUESTED = "asked"
SENT = "sent"


class BackgroundClient(NamedTuple):
    """A background client of the lab."""

    path: Path
    pid: int  # 0 in a simulated lab
    what: str  # load | async
    detail: str
    stage: str = ""  # async: OPEN, SEND_REQUESTED or SENT


class ClientProcess(Protocol):
    """The process of a background client, real or simulated."""

    pid: int

    def poll(self) -> int | None:
        """Return the process's exit code; None while it is running."""

    def kill(self) -> None:
        """Kill the process."""


def start(
    work: Callable[[], Coroutine[Any, Any, None]],
    module: Sequence[str],
    log: Path,
    *,
    resumable: bool = False,
) -> ClientProcess:
    """Start a client: as a coroutine in a simulated lab, or else as a process.

    If `work` is `resumable`, it can be pickled, and then continues where it was.
    """
    if simulated := clock.current_virtual():
        return simulated.machine.spawn(work, resumable=resumable)
    with log.open("wb") as log_file:
        return spawn(python("-m", *module), stdout=log_file, stderr=log_file)


def status_path(folder: Path, what: str, name: str) -> Path:
    """Return the path of a background client's status file."""
    return folder / "clients" / f"{what}-{name}.json"


def create_status_file(folder: Path, what: str, detail: str, name: str = "") -> Path:
    """Create this client's status file."""
    path = status_path(folder, what, name or clock.token(3))
    path.parent.mkdir(parents=True, exist_ok=True)
    pid = clock.current().pid()
    identity = {"pid": pid, "started": pid and start_time(pid), "since": clock.now_ms()}
    write_atomically(
        path, json.dumps({**identity, "what": what, "detail": detail}).encode()
    )
    return path


@contextlib.contextmanager
def status_file(folder: Path, what: str, detail: str, name: str = "") -> Iterator[Path]:
    """Create this client's status file, and remove it when the client is done."""
    path = create_status_file(folder, what, detail, name)
    is_simulated = not clock.current().pid()
    try:
        yield path
    finally:
        if is_simulated or stage_of(path) != SENT:  # `send` may not have read that yet
            path.unlink(missing_ok=True)


def set_stage(path: Path, stage: str, **extra_fields: str) -> None:
    """Record an asynchronous write's progress in its status file."""
    if entry := read_status(path):
        with contextlib.suppress(OSError):
            write_atomically(
                path, json.dumps({**entry, "stage": stage, **extra_fields}).encode()
            )


def read_status(path: Path) -> dict[str, Any]:
    """Read a background client's status file; empty if it is gone."""
    with contextlib.suppress(OSError, ValueError, TypeError):
        read = partial(read_file, path.parent, path.name)
        return dict(json.loads(retry_while_in_use(read).decode()))
    return {}


def stage_of(path: Path) -> str:
    """Return the progress in a client's status file; "" if it was cancelled."""
    return str(read_status(path).get("stage", ""))


def running(folder: Path) -> list[BackgroundClient]:
    """Return the running clients, oldest first; remove the files of dead ones."""
    clients = []
    entries = {path: read_status(path) for path in folder.glob("clients/*.json")}
    for path, entry in sorted(entries.items(), key=lambda e: e[1].get("since", 0)):
        with contextlib.suppress(OSError, ValueError, KeyError, TypeError):
            client = BackgroundClient(
                path, int(entry["pid"]), entry["what"], entry["detail"]
            )
            if not client.pid or is_alive(client.pid, str(entry.get("started", ""))):
                clients.append(client._replace(stage=str(entry.get("stage", ""))))
            else:
                path.unlink(missing_ok=True)
    return clients


def stop_all(folder: Path, what: str = "") -> int:
    """Stop the clients of one kind, or all of them; return how many there were."""
    clients = [client for client in running(folder) if what in ("", client.what)]
    for client in clients:
        retry_while_in_use(partial(client.path.unlink, missing_ok=True))

    def still_running() -> bool:
        if simulated := clock.current_virtual():
            return len(simulated.machine.live_clients()) > len(running(folder))
        return any(client.pid and is_alive(client.pid) for client in clients)

    deadline = clock.monotonic() + _EXIT_TIMEOUT_S
    while still_running() and clock.monotonic() < deadline:
        clock.sleep(_POLL_S)
    return len(clients)
