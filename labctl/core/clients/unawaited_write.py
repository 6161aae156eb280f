"""A background client that sends one write and does not wait for the reply.

`labctl do --async` starts `python -m labctl.core.clients.unawaited_write SPEC NAME`. It
opens a session, sends the request (with `--later`: when `labctl send` asks for it; with
`--after`: when that time is over), and then keeps the session alive for a while (its
time-out, unless `--hold` names another), so that no closeSession transaction appears
while the user examines the write. Then it stops pinging, and the session expires.
"""

import asyncio
import contextlib
import json
import math
import os
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.system import clock
from labctl.core.clients.background import (
    OPEN,
    SEND_REQUESTED,
    SENT,
    ClientProcess,
    set_stage,
    stage_of,
    start,
    status_file,
)
from labctl.core.clients.client import Client, ConnectionLost
from labctl.core.clients.endpoints import (
    addresses,
    nodes_by_port,
    record_result,
    record_unanswered,
)
from labctl.core.clients.execute import CommandResult, execute_command
from labctl.core.clients.grammar import Command, parse_command
from labctl.core.clients.history import History
from labctl.core.clients.steps import run_in_steps
from labctl.core.lab.open_lab import OpenLab, open_lab
from node.zxid import show

_POLL_S = 0.1
_GIVE_UP_AFTER_S = 3600.0  # without any server: the lab will not come back


class WriteSpec(NamedTuple):
    """The parameters of a background write."""

    lab: str
    line: str
    node: int
    timeout_ms: int
    after_s: float  # from the session to the request; infinite: until `labctl send`
    hold_s: float  # from the request until the session is left alone


def start_writer(spec: WriteSpec, name: str) -> ClientProcess:
    """Start the background writer, which reports its stage in a status file."""
    module = (__name__, json.dumps(spec), name)
    return start(lambda: run_writer(spec, name), module, Path(os.devnull))


async def run_writer(spec: WriteSpec, name: str) -> None:
    """Open a session, send the write, keep the session alive, then abandon it."""
    lab = open_lab(spec.lab, Console("en"))
    first = addresses(lab, [spec.node])
    client = Client(0, first, History(), spec.timeout_ms)
    with status_file(lab.folder, "async", spec.line, name) as path:
        await client.connect()
        later = math.isinf(spec.after_s)
        set_stage(path, OPEN if later else SEND_REQUESTED, session=show(client.session))

        def is_too_early() -> bool:
            return stage_of(path) == OPEN if later else path.exists()

        alive = await _keep_alive(client, is_too_early, spec.after_s)
        others = [node.sid for node in lab.topology.nodes if node.sid != spec.node]
        client.addresses = [*addresses(lab, others), *first]
        if alive:  # what is sent without a connection would be lost

            def is_disconnected() -> bool:
                return client.writer is None and path.exists()

            alive = await _keep_alive(client, is_disconnected, math.inf)
        if not alive or not path.exists():  # it expired, or the lab went down
            return
        request = asyncio.create_task(_send(lab, client, spec))
        await asyncio.sleep(_POLL_S)  # the request is on the socket
        set_stage(path, SENT)
        await _keep_alive(client, path.exists, spec.hold_s)
        request.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await request
        await client.close()


async def _keep_alive(
    client: Client, should_continue: Callable[[], bool], seconds: float
) -> bool:
    """Keep the session alive for this long, while `should_continue` holds.

    Return whether the session survived: it may expire, or the lab may be gone.
    """
    session = client.session
    deadline = clock.monotonic() + seconds
    give_up_at = clock.monotonic() + _GIVE_UP_AFTER_S
    while clock.monotonic() < deadline and should_continue():
        if client.writer is None:
            if clock.monotonic() > give_up_at:
                return False
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(max(1.0, client.timeout_ms / 3000)):
                    await client.connect()
        else:
            give_up_at = clock.monotonic() + _GIVE_UP_AFTER_S
        if client.session not in (session, 0):  # it expired; nobody asked for another
            await client.close_session()
            return False
        await asyncio.sleep(_POLL_S)
    return True


async def _send(lab: OpenLab, client: Client, spec: WriteSpec) -> None:
    """Send the write once, and record its result or that it is unknown."""

    async def send(step: Command) -> CommandResult:
        try:
            return await execute_command(client, step, nodes_by_port(lab))
        except (ConnectionLost, asyncio.CancelledError):
            record_unanswered(lab, step, spec.node, "async")
            raise

    record = partial(record_result, lab, client="async")
    with contextlib.suppress(ConnectionLost, asyncio.CancelledError):
        await run_in_steps(parse_command(spec.line), send, record)


if __name__ == "__main__":
    clock.run(run_writer(WriteSpec(*json.loads(sys.argv[1])), sys.argv[2]))
