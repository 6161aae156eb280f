"""`labctl do --client NAME`: a background client that keeps its session and watches.

`do` and the client take turns with its status file: `do` writes a request there, and
the client writes back the result.  After an expiry, the next request opens a session.
"""

import asyncio
import contextlib
import json
import os
import re
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from labctl.clients.background import (
    read_status,
    running,
    set_stage,
    stage_of,
    start,
    status_file,
    status_path,
)
from labctl.clients.client import Client, ConnectionLost
from labctl.clients.endpoints import (
    TIMEOUT_S,
    addresses,
    nodes_by_port,
    record_result,
    record_unanswered,
)
from labctl.clients.execute import CommandResult, execute_command
from labctl.clients.grammar import parse_command
from labctl.clients.history import Call, History, ZnodeStat
from labctl.cluster.lab import OpenLab, open_lab
from labctl.console.console import Console
from labctl.errors import CONFLICT, TIMED_OUT, USAGE, LabError
from labctl.faults.client_targets import CLIENT_NAME_PATTERN, NAMED_CLIENT, session_name
from labctl.runtimes.base import wait_until
from labctl.system import clock

_POLL_S = 0.05
_STAGE_IDLE = "idle"
_STAGE_REQUESTED = "requested"


class ClientSpec(NamedTuple):
    """The background client's parameters."""

    lab: str
    name: str
    sids: Sequence[int]
    timeout_ms: int


def request(lab: OpenLab, spec: ClientSpec, line: str) -> CommandResult:
    """Send one request through a named client, starting the client if needed."""
    if not re.fullmatch(CLIENT_NAME_PATTERN, spec.name):
        raise LabError.of("data.client.name", USAGE, name=spec.name)
    path = status_path(lab.folder, NAMED_CLIENT, spec.name)
    if all(client.path != path for client in running(lab.folder)):
        start(lambda: _serve(spec), (__name__, json.dumps(spec)), Path(os.devnull))
    elif stage_of(path) == _STAGE_REQUESTED:
        raise LabError.of("data.client.busy", CONFLICT, name=spec.name)
    _wait_until_idle(path, spec)
    set_stage(path, _STAGE_REQUESTED, line=line)
    _wait_until_idle(path, spec)
    result = json.loads(read_status(path)["result"])
    if result is None:
        nodes = tuple(spec.sids)
        raise LabError.of("data.lost", TIMED_OUT, "data.silent.hint", nodes=nodes)
    fields, node, took_ms = result
    call = Call(*fields)
    call = call._replace(
        names=tuple(call.names), stat=call.stat and ZnodeStat(*call.stat)
    )
    return CommandResult(parse_command(line), call, node, took_ms)


def _wait_until_idle(path: Path, spec: ClientSpec) -> None:
    if not wait_until(lambda: stage_of(path) == _STAGE_IDLE, TIMEOUT_S, _POLL_S):
        nodes = tuple(spec.sids)
        raise LabError.of("data.silent", TIMED_OUT, nodes=nodes, limit=f"{TIMEOUT_S:g}")


async def _serve(spec: ClientSpec) -> None:
    """Send each request found in the status file, until that file is removed."""
    lab = open_lab(spec.lab, Console("en"))
    client = Client(0, addresses(lab, spec.sids), History(), spec.timeout_ms)
    with status_file(lab.folder, NAMED_CLIENT, spec.name, spec.name) as path:
        set_stage(path, _STAGE_IDLE)
        send_task: asyncio.Task[None] | None = None
        while path.exists():
            if send_task is None or send_task.done():
                if stage_of(path) == _STAGE_REQUESTED:
                    send_task = asyncio.create_task(_send(lab, client, spec.name, path))
                elif client.session and client.writer is None:
                    with contextlib.suppress(TimeoutError):
                        await client.try_next_server()
            await asyncio.sleep(_POLL_S)
        if send_task is not None:
            send_task.cancel()
        await client.close()


async def _send(lab: OpenLab, client: Client, name: str, path: Path) -> None:
    command = parse_command(read_status(path)["line"])
    nodes = nodes_by_port(lab)
    result = None
    try:
        answer = await execute_command(client, command, nodes)
    except (ConnectionLost, TimeoutError):
        record_unanswered(lab, command, nodes.get(client.endpoint, 0), name)
    else:
        record_result(lab, answer, name)
        result = (answer.call, answer.node, answer.took_ms)
    session = session_name(client.session)
    set_stage(path, _STAGE_IDLE, result=json.dumps(result), session=session)


if __name__ == "__main__":
    clock.run(_serve(ClientSpec(*json.loads(sys.argv[1]))))
