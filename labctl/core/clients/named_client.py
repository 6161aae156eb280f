"""`labctl do --client NAME`: a background client that keeps its session and watches.

`do` and the client take turns with its status file: `do` writes a request there, and
the client writes back the result, with the notices that it has received since the last
one.  After an expiry, one request fails, and the next one opens a session.
"""

import asyncio
import contextlib
import json
import os
import re
import sys
from collections.abc import Callable, Sequence
from copy import copy
from functools import partial
from pathlib import Path
from pickle import PicklingError
from typing import Any, NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import CONFLICT, NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.processes.local import is_alive
from labctl.core.clients.background import (
    create_status_file,
    read_status,
    running,
    set_stage,
    stage_of,
    start,
    status_path,
)
from labctl.core.clients.client import Client, ConnectionLost
from labctl.core.clients.endpoints import (
    TIMEOUT_S,
    addresses,
    lost_reply_error,
    nodes_by_port,
    record_result,
    record_unanswered,
    silence_error,
    timeouts_for,
)
from labctl.core.clients.execute import CommandResult, execute_command
from labctl.core.clients.grammar import Command, parse_command
from labctl.core.clients.history import EVENT_NAMES, Call, Event, History, ZnodeStat
from labctl.core.clients.interval import Interval
from labctl.core.clients.steps import run_in_steps
from labctl.core.clients.stored_input import Input
from labctl.core.faults.client_targets import (
    CLIENT_NAME_PATTERN,
    NAMED_CLIENT,
    session_name,
)
from labctl.core.files.program_files import program_names
from labctl.core.lab.open_lab import OpenLab, open_lab
from labctl.core.runtimes.base import wait_until
from node.wire.client import password_of

_POLL_S = 0.05
_STAGE_IDLE = "idle"
_STAGE_REQUESTED = "requested"
_EXPIRED = "expired"


class ClientSpec(NamedTuple):
    """The background client's parameters."""

    lab: str
    name: str
    sids: Sequence[int]  # where it opens its first session
    timeout_ms: int
    session: int = 0  # that it continues


class Notice(NamedTuple):
    """Something that the client was told without asking: a watch event, or expiry."""

    kind: str  # created, deleted, changed, children or expired
    path: str  # of the watch; empty for an expiry
    session: str

    @classmethod
    def of(cls, event: Event) -> "Notice":
        """Return the notice of a watch event."""
        kind = EVENT_NAMES.get(event.kind, "changed")
        return cls(kind, event.path, session_name(event.session))

    def text(self, client: str) -> Text:
        """Describe the notice in one line."""
        if self.kind == _EXPIRED:
            return Text("data.client.expired", {"name": client, "id": self.session})
        return Text(f"data.event.{self.kind}", {"path": self.path})


def request(
    lab: OpenLab,
    spec: ClientSpec,
    line: str,
    on_notice: Callable[[Notice], None],
    source: Input,
) -> CommandResult:
    """Send one request through a named client, starting the client if needed.

    `on_notice` gets each notice that arrived before the reply, even if that is lost.
    """
    if not re.fullmatch(CLIENT_NAME_PATTERN, spec.name):
        raise LabError.of("data.client.name", USAGE, name=spec.name)
    if spec.name in program_names(lab.folder):
        raise LabError.of("program.name.program", CONFLICT, name=spec.name)
    path = status_path(lab.folder, NAMED_CLIENT, spec.name)
    if all(client.path != path for client in running(lab.folder)):
        start_client(spec)
    elif stage_of(path) == _STAGE_REQUESTED:
        raise LabError.of("data.client.busy", CONFLICT, name=spec.name)
    command = parse_command(line)
    _wait_until_idle(lab, path, spec, writes=False)
    reports_expiry = json.dumps(not source.renews_session)
    set_stage(path, _STAGE_REQUESTED, line=line, reports_expiry=reports_expiry)
    _wait_until_idle(lab, path, spec, writes=command.writes)
    status = read_status(path)
    for notice in json.loads(status.get("notices", "[]")):
        on_notice(Notice(*notice))
    set_stage(path, _STAGE_IDLE, notices="[]")
    result = json.loads(status["result"])
    if result is None:
        nodes = _awaited_nodes(path, spec)
        raise lost_reply_error(writes=command.writes, nodes=nodes)
    fields, node, took_ms = result
    call = Call(*fields)
    call = call._replace(
        names=tuple(call.names), stat=call.stat and ZnodeStat(*call.stat)
    )
    return CommandResult(command, call, node, took_ms)


def start_client(spec: ClientSpec) -> None:
    """Start a named client in the background."""
    module = (__name__, json.dumps(spec))
    start(_NamedClient(spec), module, Path(os.devnull), resumable=True)


def crash_client(lab: OpenLab, target: str) -> None:
    """Kill a named client's process, which leaves its session open."""
    match = re.fullmatch(f"client:({CLIENT_NAME_PATTERN})", target)
    if not match:
        raise LabError.of("client.crash-unnamed", USAGE, target=target)
    name = match[1]
    path = status_path(lab.folder, NAMED_CLIENT, name)
    pids = {client.path: client.pid for client in running(lab.folder)}
    if path not in pids:
        raise LabError.of("client.no-name", NO_MATCH, target=target)
    lab.record_command("disconnect", [target, "--crash"], ())
    if simulated := clock.current_virtual():
        for process, work in simulated.machine.resumable.items():
            if isinstance(work, _NamedClient) and work.spec.name == name:
                process.kill()
    else:
        _kill_process(pids[path])
    path.unlink(missing_ok=True)
    lab.console.result(Mark.GOOD, Text("client.crashed", {"name": name}))


def _kill_process(pid: int) -> None:
    from labctl.base.system.processes import table  # a browser has no psutil

    table.kill(pid)
    wait_until(lambda: not is_alive(pid), TIMEOUT_S, _POLL_S)


def _wait_until_idle(
    lab: OpenLab, path: Path, spec: ClientSpec, *, writes: bool
) -> None:
    def is_idle() -> bool:
        return stage_of(path) == _STAGE_IDLE

    if wait_until(is_idle, TIMEOUT_S, _POLL_S):
        return
    nodes = _awaited_nodes(path, spec)  # the client has named them by now
    limit_s = timeouts_for(lab, nodes).answer_s
    if not wait_until(is_idle, limit_s - TIMEOUT_S, _POLL_S):
        raise silence_error(writes=writes, nodes=nodes, limit=f"{limit_s:g}")


def _awaited_nodes(path: Path, spec: ClientSpec) -> tuple[int, ...]:
    """Return the server that has the client's request, or those that it is trying."""
    return tuple(json.loads(read_status(path).get("nodes", "[]")) or spec.sids)


class _NamedClient:
    """The background client. Between requests, a simulated lab can pickle it."""

    lab: OpenLab
    client: Client
    notices: list[Notice]
    path: Path

    def __init__(self, spec: ClientSpec) -> None:
        self.spec = spec
        self.poll = Interval()
        self.send_task: asyncio.Task[None] | None = None

    def __getstate__(self) -> dict[str, Any]:
        if self._is_sending or not self.poll.is_sleeping:
            raise PicklingError("the client is waiting for a server")
        lab = copy(self.lab)
        del lab.console  # it holds open files
        return vars(self) | {"lab": lab, "send_task": None}

    @property
    def _is_sending(self) -> bool:
        return self.send_task is not None and not self.send_task.done()

    async def __call__(self) -> None:
        """Send each request found in the status file, until that file is removed."""
        is_resumed = self.poll.is_sleeping
        if is_resumed:
            self.lab.console = Console("en")
            self.client.resume()
        else:
            self._open()
        try:
            if is_resumed:
                await self.poll.sleep(_POLL_S)
            while self.path.exists():
                await self._step()
                await self.poll.sleep(_POLL_S)
            if self.send_task is not None:
                self.send_task.cancel()
            await self.client.close()
        finally:
            self.path.unlink(missing_ok=True)

    def _open(self) -> None:
        spec = self.spec
        self.lab = lab = open_lab(spec.lab, Console("en"))
        self.client = Client(0, addresses(lab, spec.sids), History(), spec.timeout_ms)
        self.client.name = spec.name
        self.notices = _collect_notices(self.client)
        self.path = create_status_file(lab.folder, NAMED_CLIENT, spec.name, spec.name)
        set_stage(self.path, _STAGE_IDLE)
        if spec.session:
            self.client.session = spec.session
            self.client.password = password_of(spec.session)
            set_stage(self.path, _STAGE_IDLE, session=session_name(spec.session))

    async def _step(self) -> None:
        client = self.client
        if self._is_sending:
            _publish_awaited_nodes(self.lab, client, self.path)
        elif stage_of(self.path) == _STAGE_REQUESTED:
            client.history = History()  # nobody reads it, and it would grow for ever
            sending = _send(self.lab, client, self.spec.name, self.path, self.notices)
            self.send_task = asyncio.create_task(sending)
        elif client.session and client.writer is None:
            with contextlib.suppress(TimeoutError):
                await client.try_next_server()


def _collect_notices(client: Client) -> list[Notice]:
    """Return a list to which the client appends its notices from now on."""
    notices: list[Notice] = []

    def on_event(event: Event) -> None:
        notices.append(Notice.of(event))

    def on_expired(session: int) -> None:
        notices.append(Notice(_EXPIRED, "", session_name(session)))

    client.on_event = on_event
    client.on_expired = on_expired
    return notices


def _publish_awaited_nodes(lab: OpenLab, client: Client, path: Path) -> None:
    ports = [port for _, port in client.addresses]
    if client.writer is not None:
        ports = [client.endpoint]
    sid_by_port = nodes_by_port(lab)
    nodes = json.dumps(sorted(sid_by_port[port] for port in ports))
    if read_status(path).get("nodes") != nodes:
        set_stage(path, _STAGE_REQUESTED, nodes=nodes)


def _allow_failover(lab: OpenLab, client: Client) -> None:
    """Let the session move to any server; `--node` only chooses where it begins."""
    everywhere = addresses(lab, lab.topology.sids)
    others = [address for address in everywhere if address not in client.addresses]
    client.addresses = [*others, *client.addresses]


async def _send(
    lab: OpenLab, client: Client, name: str, path: Path, notices: list[Notice]
) -> None:
    status = read_status(path)
    command = parse_command(status["line"])
    client.reports_expiry = json.loads(status["reports_expiry"])
    # If `do` had given up on the last request, it has not seen how that ended.
    unread = [Notice(*notice) for notice in json.loads(status.get("notices", "[]"))]
    if not client.session and any(notice.kind == _EXPIRED for notice in unread):
        client.has_expired = True
    nodes = nodes_by_port(lab)
    result = None

    async def send(step: Command) -> CommandResult:
        try:
            return await execute_command(client, step, nodes)
        except (ConnectionLost, TimeoutError):
            record_unanswered(lab, step, nodes.get(client.endpoint, 0), name)
            raise

    with contextlib.suppress(ConnectionLost, TimeoutError):
        answer = await run_in_steps(
            command, send, partial(record_result, lab, client=name)
        )
        result = (answer.call, answer.node, answer.took_ms)
    _allow_failover(lab, client)
    set_stage(
        path,
        _STAGE_IDLE,
        result=json.dumps(result),
        session=session_name(client.session),
        notices=json.dumps([*unread, *notices]),
    )
    notices.clear()


if __name__ == "__main__":
    serve = _NamedClient(ClientSpec(*json.loads(sys.argv[1])))
    clock.run(serve())
