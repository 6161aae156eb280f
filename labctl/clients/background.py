"""Background clients: each has a status file, and exits when that is removed.

labs/NAME/clients/ID.json holds the helper's pid and task. The helper checks for the
file several times a second and exits once it is removed, as `down` does.
"""

import contextlib
import json
import os
from collections.abc import Callable, Coroutine, Iterator, Sequence
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple, Protocol

from labctl.shipped import python
from labctl.system import clock
from labctl.system.atomic import write_atomically
from labctl.system.processes.here import is_alive, start_time
from labctl.system.processes.spawn import spawn
from node.system.sharing import retry_while_in_use

_GONE_S = 3.0
_POLL_S = 0.05
# The stages of an unawaited write: session open, told to send, sent.
OPEN = "open"
SEND_REQUESTED = "asked"
SENT = "sent"


class BackgroundClient(NamedTuple):
    """A background client of the lab."""

    path: Path
    pid: int  # 0: it lives in a simulated world
    what: str  # load | async
    detail: str
    stage: str = ""  # async: OPEN, ASKED or SENT


class ClientProcess(Protocol):
    """A helper's process, real or simulated."""

    pid: int

    def poll(self) -> int | None:
        """Return its exit code; None while it runs."""

    def kill(self) -> None:
        """Kill the process."""


def start(
    work: Callable[[], Coroutine[Any, Any, None]], module: Sequence[str], log: Path
) -> ClientProcess:
    """Start a background client: `work` in a simulation, else the module."""
    if simulated := clock.virtual():
        return simulated.world.spawn(work())
    with log.open("wb") as out:
        return spawn(python("-m", *module), stdout=out, stderr=out)


def status_path(folder: Path, what: str, name: str) -> Path:
    """Return where the helper of this name keeps its file."""
    return folder / "clients" / f"{what}-{name}.json"


@contextlib.contextmanager
def registered(folder: Path, what: str, detail: str, name: str = "") -> Iterator[Path]:
    """Create this client's status file, and remove it when the client is done."""
    path = status_path(folder, what, name or clock.token(3))
    path.parent.mkdir(parents=True, exist_ok=True)
    pid = 0 if clock.virtual() else os.getpid()
    identity = {"pid": pid, "started": pid and start_time(pid), "since": clock.now_ms()}
    write_atomically(
        path, json.dumps({**identity, "what": what, "detail": detail}).encode()
    )
    try:
        yield path
    finally:
        if not pid or stage_of(path) != SENT:  # `send` may not have read that yet
            path.unlink(missing_ok=True)


def set_stage(path: Path, stage: str, **more: str) -> None:
    """Record the stage of an unawaited write; `send` and its helper take turns."""
    if entry := read_status(path):
        with contextlib.suppress(OSError):
            write_atomically(
                path, json.dumps({**entry, "stage": stage, **more}).encode()
            )


def read_status(path: Path) -> dict[str, Any]:
    """Read a background client's status file; empty if it is gone."""
    with contextlib.suppress(OSError, ValueError, TypeError):
        return dict(json.loads(retry_while_in_use(path.read_bytes)))
    return {}


def stage_of(path: Path) -> str:
    """Return a background client's stage; "" if it has been cancelled."""
    return str(read_status(path).get("stage", ""))


def running(folder: Path) -> list[BackgroundClient]:
    """Return the living helpers, oldest first; a dead one's file is removed."""
    helpers = []
    entries = {path: read_status(path) for path in folder.glob("clients/*.json")}
    for path, entry in sorted(entries.items(), key=lambda e: e[1].get("since", 0)):
        with contextlib.suppress(OSError, ValueError, KeyError, TypeError):
            helper = BackgroundClient(
                path, int(entry["pid"]), entry["what"], entry["detail"]
            )
            if not helper.pid or is_alive(helper.pid, str(entry.get("started", ""))):
                helpers.append(helper._replace(stage=str(entry.get("stage", ""))))
            else:
                path.unlink(missing_ok=True)
    return helpers


def stop_all(folder: Path, what: str = "") -> int:
    """End the helpers of one kind, or all, and wait for them; return how many."""
    helpers = [helper for helper in running(folder) if what in ("", helper.what)]
    for helper in helpers:
        retry_while_in_use(partial(helper.path.unlink, missing_ok=True))

    def lingering() -> bool:
        if simulated := clock.virtual():
            return len(simulated.world.living_clients()) > len(running(folder))
        return any(helper.pid and is_alive(helper.pid) for helper in helpers)

    deadline = clock.monotonic() + _GONE_S
    while lingering() and clock.monotonic() < deadline:
        clock.sleep(_POLL_S)
    return len(helpers)
