"""Change the membership of a lab's ensemble, as its superuser."""

import asyncio
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

from labctl.clients.client import AllServersDown, Client, ConnectionLost
from labctl.clients.endpoints import run_in_session, with_timeout
from labctl.clients.execute import ERROR_NAMES
from labctl.config.config_files import server_line
from labctl.config.fault_ledger import token
from labctl.config.topology import Topology
from labctl.errors import ASKED_FALSE, TIMED_OUT, LabError, NoReply
from labctl.i18n.text import text_or_literal
from labctl.lab.open_lab import OpenLab
from node.members import parse_server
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
    roles: Mapping[int, str]  # participant | observer, by sid
    text: str  # as in the znode


def read_members(lab: OpenLab, sids: Sequence[int]) -> Members:
    """Read the ensemble's active configuration from one of these nodes."""
    return run_in_session(
        lab, sids, lambda client: with_timeout(_read_config(client), sids)
    )


def reconfigure(lab: OpenLab, sids: Sequence[int], target: Topology) -> Members | None:
    """Reconfigure the ensemble to these members; return the new configuration.

    Return None if it already had them.

    `sids` are tried in turn. A reply may be lost with its server, so each attempt first
    reads the configuration and makes its request conditional on that version.
    """
    return run_in_session(lab, sids, lambda client: _reconfigure(lab, client, target))


async def _reconfigure(
    lab: OpenLab, client: Client, target: Topology
) -> Members | None:
    roles = {node.sid: node.role for node in target.nodes}
    err = 0
    attempts = 0
    unanswered = 0  # requests that may still take effect
    with suppress(TimeoutError, AllServersDown):
        async with asyncio.timeout(LIMIT_S):
            while True:
                try:
                    await client.authenticate("digest", f"super:{token(lab.folder)}")
                    current = await _read_config(client)
                    if current.roles == roles:
                        return current if attempts else None
                    request = _request(target, current)
                    attempts += 1
                    unanswered += 1
                    err = (await client.request_raw(Op.RECONFIG, pack(request))).err
                    unanswered -= 1
                except ConnectionLost:
                    continue
                if err and err not in _TRANSIENT_ERRORS:
                    break
                await asyncio.sleep(_RETRY_DELAY_S * attempts if err else 0)
    if unanswered or not err:
        raise NoReply.of("reconfig.unanswered", TIMED_OUT)
    name = ERROR_NAMES.get(err, str(err))
    reason = text_or_literal(f"reconfig.err.{name}", name)
    code = TIMED_OUT if err in _TRANSIENT_ERRORS else ASKED_FALSE
    raise LabError.of("reconfig.refused", code, why=reason)


async def _read_config(client: Client) -> Members:
    text = (await client.call("get", CONFIG_PATH)).value or ""
    pairs = [line.partition("=")[::2] for line in text.splitlines()]
    servers = {
        int(key.removeprefix("server.")): parse_server(value)
        for key, value in pairs
        if key.startswith("server.")
    }
    roles = {sid: server.role for sid, server in servers.items() if server is not None}
    return Members(int(dict(pairs).get("version", "0"), 16), roles, text)


def _request(target: Topology, current: Members) -> ReconfigRequest:
    """Return the request that turns the current members into the wanted ones."""
    joining = [n for n in target.nodes if current.roles.get(n.sid) != n.role]
    leaving_sids = [sid for sid in current.roles if sid not in target.sids]
    to_add = ",".join(server_line(target, node) for node in joining)
    to_remove = ",".join(map(str, leaving_sids))
    return ReconfigRequest(to_add or None, to_remove or None, None, current.version)
