"""Change the membership of a lab's ensemble, as its superuser."""

import asyncio
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from labctl.base.errors import ASKED_FALSE, TIMED_OUT, LabError, NoReply
from labctl.base.i18n.text import text_or_literal
from labctl.core.clients.client import AllServersDown, Client, ConnectionLost
from labctl.core.clients.endpoints import run_in_session, with_timeout
from labctl.core.clients.execute import ERROR_NAMES
from labctl.core.config.config_files import server_spec
from labctl.core.config.fault_ledger import token
from labctl.core.config.server_config import listed_members
from labctl.core.config.server_files import settings_in
from labctl.core.config.topology import Topology
from labctl.core.lab.open_lab import OpenLab
from node.members.members import OBSERVER, ServerSpec
from node.wire.client import Err, Op, ReconfigRequest
from node.wire.jute import pack

CONFIG_PATH = "/zookeeper/config"  # the znode that lists the members
LIMIT_S = 30.0
_RETRY_DELAY_S = 0.1  # per attempt so far, since each refusal takes a zxid
_TRANSIENT_ERRORS = (  # a retry may succeed
    Err.NEW_CONFIG_NO_QUORUM,
    Err.RECONFIG_IN_PROGRESS,
    Err.BAD_VERSION,
    Err.NO_AUTH,  # the connection is a new one
)


class Members(NamedTuple):
    """The ensemble's active membership configuration."""

    version: int
    servers: Mapping[int, ServerSpec]
    text: str  # as in the znode

    def with_role(self, role: str) -> tuple[int, ...]:
        """Return the ids of the participants, or of the observers."""
        return tuple(sid for sid, server in self.servers.items() if server.role == role)


def read_members(lab: OpenLab, sids: Sequence[int]) -> Members:
    """Read the ensemble's active configuration from one of these nodes."""
    return run_in_session(
        lab, sids, lambda client: with_timeout(_read_config(client), sids)
    )


def reconfigure(
    lab: OpenLab, sids: Sequence[int], target: Topology, changed: Collection[int]
) -> Members | None:
    """Give the `changed` servers their places in `target`; return the new members.

    Return None if they already had them. All other members stay as they are.

    `sids` are tried in turn. A reply may be lost with its server, so each attempt first
    reads the configuration and makes its request conditional on that version.
    """
    return run_in_session(
        lab, sids, lambda client: _reconfigure(lab, client, target, changed)
    )


async def _reconfigure(
    lab: OpenLab, client: Client, target: Topology, changed: Collection[int]
) -> Members | None:
    err = 0
    attempts = 0
    unanswered = 0  # requests that may still take effect
    with suppress(TimeoutError, AllServersDown):
        async with asyncio.timeout(LIMIT_S):
            while True:
                was_denied = err == Err.NO_AUTH
                try:
                    await client.authenticate("digest", f"super:{token(lab.folder)}")
                    current = await _read_config(client)
                    request = _request(target, changed, current)
                    if not (request.joining or request.leaving):
                        return current if attempts else None
                    attempts += 1
                    unanswered += 1
                    err = (await client.request_raw(Op.RECONFIG, pack(request))).err
                    unanswered -= 1
                except ConnectionLost:
                    continue
                if err == Err.NO_AUTH and was_denied:
                    raise _login_error(request)
                if err and err not in _TRANSIENT_ERRORS:
                    break
                await asyncio.sleep(_RETRY_DELAY_S * attempts if err else 0)
    if unanswered or not err:
        raise NoReply.of("reconfig.unanswered", TIMED_OUT)
    name = ERROR_NAMES.get(err, str(err))
    reason = text_or_literal(f"reconfig.err.{name}", name)
    code = TIMED_OUT if err in _TRANSIENT_ERRORS else ASKED_FALSE
    observers = current.with_role(OBSERVER)
    promoted = [sid for sid in changed if sid in observers and sid in target.voters]
    if err == Err.NEW_CONFIG_NO_QUORUM and promoted:
        ids = ",".join(map(str, sorted(promoted)))
        raise LabError.of("reconfig.observer", code, why=reason, ids=ids)
    raise LabError.of("reconfig.refused", code, why=reason)


def _login_error(request: ReconfigRequest) -> LabError:
    changes = {"-add": request.joining, "-remove": request.leaving}
    args = " ".join(f"{flag} {value}" for flag, value in changes.items() if value)
    return LabError.of("reconfig.no-login", ASKED_FALSE, args=args)


async def _read_config(client: Client) -> Members:
    text = (await client.call("get", CONFIG_PATH)).value or ""
    settings = settings_in(text)
    return Members(
        int(settings.get("version", "0"), 16), listed_members(settings), text
    )


def _request(
    target: Topology, changed: Collection[int], current: Members
) -> ReconfigRequest:
    """Return the request for these changes; a member keeps its addresses."""
    joining = []
    for node in target.nodes:
        listed = current.servers.get(node.sid)
        server = (listed or server_spec(target, node))._replace(role=node.role)
        if node.sid in changed and server != listed:
            joining.append(f"server.{node.sid}={server.describe()}")
    leaving = (current.servers.keys() & {*changed}) - {*target.sids}
    to_add, to_remove = ",".join(joining), ",".join(map(str, sorted(leaving)))
    return ReconfigRequest(to_add or None, to_remove or None, None, current.version)
