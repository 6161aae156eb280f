"""Choose the nodes that a client connects to, and run its requests with timeouts."""

import asyncio
import contextlib
import re
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Sequence
from typing import Any, NamedTuple, TypeVar

from labctl.base.errors import (
    NO_MATCH,
    TIMED_OUT,
    USAGE,
    LabError,
    NoReply,
    ServerSilent,
)
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.clients.client import AllServersDown, Client, ConnectionLost
from labctl.core.clients.execute import CommandResult, execute_command
from labctl.core.clients.grammar import EPHEMERAL, SEQUENTIAL, Command
from labctl.core.clients.history import History
from labctl.core.clients.steps import run_in_steps
from labctl.core.config.fault_ledger import Ledger
from labctl.core.config.selectors import select
from labctl.core.events.verdict.patience import PATIENCE_S
from labctl.core.lab.conclusion import quorum_repair
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.spent_faults import full_disk
from labctl.core.lab.status import candidates, verdict
from labctl.core.narration.verdict import headline
from labctl.core.runtimes import servers
from labctl.core.runtimes.base import DOWN, UP
from labctl.core.runtimes.exits import exception_hint
from node.events.client_events import HIDDEN, ClientDid
from node.outcome import NO_REPLY, Outcome
from node.wire.operations import listing

T = TypeVar("T")
SESSION_MS = 10_000
TIMEOUT_S = 10.0  # how long a person waits for one answer
_MARGIN = 3  # for jitter, and for a request that waits behind another write
_PASSWORD_DIGEST = re.compile(r"[\w+/]{27}=")  # in an ACL of the scheme `digest`


class Timeouts(NamedTuple):
    """How long a client waits for one answer, and the timeout of its session."""

    answer_s: float
    session_ms: int


def timeouts_for(
    lab: OpenLab, sids: Sequence[int], session_ms: int = SESSION_MS
) -> Timeouts:
    """Return timeouts that outlast a write on the first of these nodes that takes one.

    Opening a session is a write too, and a client gives it a third of the session's
    timeout. So the default timeout grows; one that the caller has chosen stays.
    """
    write_ms = _write_ms(lab, sids) * _MARGIN
    if session_ms == SESSION_MS:
        session_ms = max(session_ms, 3 * write_ms)
    return Timeouts(max(TIMEOUT_S, write_ms / 1000), session_ms)


def _write_ms(lab: OpenLab, sids: Sequence[int]) -> int:
    effects = (entry.what.effect for entry in Ledger(lab.folder).in_force())
    if not any(effect.latency_ms or effect.fsync_ms for effect in effects):
        return 0  # without asking every server
    by_node = verdict(lab.look(), lab.changed_rule()).write_ms
    times_ms = (by_node[sid] for sid in sids if sid in by_node)
    return next((ms for ms in times_ms if ms < PATIENCE_S * 1000), 0)


def nodes_by_port(lab: OpenLab) -> dict[int, int]:
    """Return the node id for each client port; a shared port is the running node's."""
    nodes: dict[int, int] = {}
    for node in lab.topology.nodes:
        is_shared = node.client in nodes
        is_stopped = is_shared and node.client and lab.condition(node.sid) == DOWN
        if not is_stopped:
            nodes[node.client] = node.sid
    return nodes


def addresses(lab: OpenLab, sids: Iterable[int]) -> list[tuple[str, int]]:
    """Return the client addresses of these nodes."""
    nodes = [lab.topology.node(sid) for sid in sids]
    servers.check_command(lab.runtime, "connect", [node.sid for node in nodes])
    reachable = [node for node in nodes if node.client]
    return [(node.host, node.client) for node in reachable or nodes]


def select_nodes(lab: OpenLab, target: str | None) -> tuple[int, ...]:
    """Return the selected nodes; by default, those that are serving."""
    views = lab.look()
    if target is not None:
        return select([target], candidates(views))
    serving = tuple(view.node.sid for view in views if view.serving)
    if not serving:
        status = verdict(views, lab.changed_rule())
        hint = quorum_repair(lab, status) or Text("data.nobody.why")
        raise LabError(Text("data.nobody", {"now": headline(status)}), hint, NO_MATCH)
    return serving


def nodes_to_try(lab: OpenLab, target: str | None) -> tuple[int, ...]:
    """Return the nodes to try in turn: the named one, or else all of them.

    Serving nodes come first; the others are a fallback in case those go down.
    """
    if not lab.topology.connection:
        servers.check_command(lab.runtime, "connect", lab.topology.sids)
        raise LabError.of("data.tls-only", USAGE)
    sids = select_nodes(lab, target)
    others = () if target else tuple(s for s in lab.topology.sids if s not in sids)
    return (*sids, *others)


def exit_predicate(lab: OpenLab) -> Callable[[int], bool]:
    """Return a predicate: has the server process on a given port exited?"""
    nodes = nodes_by_port(lab)
    return lambda port: lab.condition(nodes[port]) == DOWN


@contextlib.asynccontextmanager
async def client_session(
    lab: OpenLab, sids: Sequence[int], timeout_ms: int = SESSION_MS
) -> AsyncIterator[Client]:
    """Yield a client connected to one of these nodes; close its session afterwards."""
    client = await connect(lab, sids, timeout_ms)
    try:
        yield client
    finally:
        await client.close_session()


def run_in_session(
    lab: OpenLab,
    sids: Sequence[int],
    work: Callable[[Client], Awaitable[T]],
    timeout_ms: int = SESSION_MS,
) -> T:
    """Run `work` in a session of its own with one of these nodes."""

    async def run() -> T:
        async with client_session(lab, sids, timeout_ms) as client:
            return await work(client)

    return clock.run(run())


async def connect(lab: OpenLab, sids: Sequence[int], timeout_ms: int) -> Client:
    """Open a session, or explain why no server granted one."""
    limit_s, timeout_ms = timeouts_for(lab, sids, timeout_ms)
    client = Client(0, addresses(lab, sids), History(), timeout_ms, exit_predicate(lab))
    faults = Ledger(lab.folder).active()
    full = lab.nodes(UP, among=[s for s in lab.topology.sids if full_disk(faults, s)])
    try:
        await with_timeout(client.connect(), sids, limit_s)
    except LabError as error:
        if exited := tuple(lab.nodes(DOWN, among=full)):
            error.hint = Text("data.silent.full", {"nodes": exited})
        elif isinstance(error, ServerSilent):
            error.hint = _no_session_hint(lab, sids)
        raise
    return client


def _no_session_hint(lab: OpenLab, sids: Sequence[int]) -> Text:
    views = [view for view in lab.look() if view.node.sid in sids]
    if any(view.answer and view.answer.stepping for view in views):
        return Text("data.silent.step", {"lab": lab.suffix})
    if all(view.is_silent for view in views):
        return Text("data.silent.unreachable", {"lab": lab.suffix})
    if file := lab.topology.replication_file:
        return Text("replication.no-session", {"file": file})
    if not clock.current_virtual() and (hint := exception_hint(lab.runtime)):
        return hint
    if not any(view.serving for view in views):
        return Text("data.silent.alone", {"lab": lab.suffix})
    return Text("data.silent.unsent", {"lab": lab.suffix})


async def run_and_record(
    lab: OpenLab, client: Client, command: Command, client_name: str
) -> CommandResult:
    """Run a command, with a timeout for each of its steps, and record them."""
    return await run_in_steps(
        command,
        lambda step: run_command(lab, client, step, client_name),
        lambda result: record_result(lab, result, client_name),
    )


async def run_command(
    lab: OpenLab, client: Client, command: Command, client_name: str
) -> CommandResult:
    """Run a command with a timeout; a read may fail over, a write is sent once.

    A write whose answer was lost may have happened; sent again it might happen
    twice.
    """
    nodes = nodes_by_port(lab)
    sids = [nodes[port] for _, port in client.addresses]

    async def retry_until_answered() -> CommandResult:
        while True:
            try:
                return await execute_command(client, command, nodes)
            except ConnectionLost:
                if command.writes:
                    record_unanswered(
                        lab, command, nodes.get(client.endpoint, 0), client_name
                    )
                    raise

    limit_s = timeouts_for(lab, [nodes.get(client.endpoint, 0), *sids]).answer_s
    return await with_timeout(
        retry_until_answered(), sorted(sids), limit_s, writes=command.writes
    )


async def with_timeout(
    reply: Awaitable[T],
    sids: Sequence[int],
    limit_s: float = TIMEOUT_S,
    *,
    writes: bool = False,
) -> T:
    """Await a reply; raise LabError (exit 6) on a timeout or a lost connection."""
    params: dict[str, Any] = {"nodes": tuple(sids), "limit": f"{limit_s:g}"}
    try:
        async with asyncio.timeout(limit_s):
            return await reply
    except TimeoutError:
        raise silence_error(writes=writes, **params) from None
    except ConnectionLost:
        raise lost_reply_error(writes=writes, **params) from None
    except AllServersDown:
        raise LabError.of("data.gone", TIMED_OUT, **params) from None


def silence_error(*, writes: bool, **params: Any) -> ServerSilent:
    """Return the error for a reply that did not come in time."""
    return ServerSilent.of("data.silent", TIMED_OUT, _doubt(writes=writes), **params)


def lost_reply_error(*, writes: bool, **params: Any) -> NoReply:
    """Return the error for a connection that ended before the reply."""
    return NoReply.of("data.lost", TIMED_OUT, _doubt(writes=writes), **params)


def _doubt(*, writes: bool) -> str:
    """Return the hint for a missing reply; only a write leaves anything in doubt."""
    return "data.silent.hint" if writes else "data.silent.read"


def record_result(lab: OpenLab, result: CommandResult, client: str) -> None:
    """Record the result of a client command as a lab event."""
    command, call = result.command, result.call
    value, children = call.value or "", listing(call.names)
    if result.is_private:
        value, children = value and HIDDEN, children and HIDDEN
    if command.kind == "getAcl":
        value = _PASSWORD_DIGEST.sub(HIDDEN, value)
    event = _unanswered(command, result.node, client)._replace(
        value=command.data or value,
        result=str(Outcome.ok(call.zxid)) if result.ok else result.result,
        began_ms=clock.now_ms() - result.took_ms,
        took_ms=result.took_ms,
        session=call.session,
        children=children,
        created=value if command.kind == "create" else "",
        zxid=max(0, call.zxid),
    )
    lab.recorder.record(event)


def record_unanswered(lab: OpenLab, command: Command, node: int, client: str) -> None:
    """Record a request that got no answer."""
    lab.recorder.record(_unanswered(command, node, client))


def _unanswered(command: Command, node: int, client: str) -> ClientDid:
    return ClientDid(
        client,
        node,
        command.kind,
        command.path,
        command.data,
        result=str(NO_REPLY),
        began_ms=clock.now_ms(),
        took_ms=0.0,
        ephemeral=bool(command.flags & EPHEMERAL),
        sequential=bool(command.flags & SEQUENTIAL),
        watch=command.watch,
        version=command.version,
        zxid=0,
        parts=tuple(f"{part.kind} {part.path}" for part in command.parts),
    )
