"""Validation of reconfig requests, and the configuration that they produce.

    joining="server.4=host:2888:3888;2181"   leaving="2"     incremental
    newMembers="server.1=...,server.4=..."                   the whole list

After ZooKeeper's PrepRequestProcessor and QuorumPeerConfig.
"""

from collections.abc import Callable
from typing import NamedTuple

from node.members.groups import KEYS, read_groups
from node.members.members import (
    OBSERVER,
    PARTICIPANT,
    ServerSpec,
    parse_server,
    server_problem,
)
from node.members.membership import Membership
from node.members.quorum import Ensemble, Majority, ensemble_of
from node.wire.client import Err, ReconfigRequest
from node.wire.jute import read

VOTERS_MIN = 2  # unless standaloneEnabled is false


class Reconfig(NamedTuple):
    """The inputs that a leader needs to validate a reconfig."""

    membership: Membership
    has_synced_quorum: Callable[
        [Majority], bool
    ]  # is a majority of these voters up to date?
    standalone: bool  # standaloneEnabled
    multi_address: bool = False  # multiAddress.enabled
    enabled: bool = True  # reconfigEnabled


def requested_config(reconfig: Reconfig, body: bytes, version: int) -> Ensemble | int:
    """Return the configuration that a request asks for, or an error."""
    membership = reconfig.membership
    if membership.reconfig_pending:
        return Err.RECONFIG_IN_PROGRESS
    request = read(ReconfigRequest, body, 0)[0]
    if request.version not in (-1, membership.committed.version):
        return Err.BAD_VERSION
    ensemble = _new_ensemble(membership.committed, request, version)
    minimum = VOTERS_MIN if reconfig.standalone else 1
    if ensemble is None or len(ensemble.quorum.voters) < minimum:
        return Err.BAD_ARGUMENTS
    if not reconfig.multi_address and any(server.more for server in ensemble.servers):
        return Err.BAD_ARGUMENTS  # no server would start with them again
    return (
        ensemble
        if reconfig.has_synced_quorum(ensemble.quorum)
        else Err.NEW_CONFIG_NO_QUORUM
    )


def _new_ensemble(
    old: Ensemble, request: ReconfigRequest, version: int
) -> Ensemble | None:
    """Return the configuration that a request asks for; None if it is invalid."""
    groups = None
    try:
        if request.new_members is not None:
            lines = request.new_members.replace("\n", ",").split(",")
            group_lines = [line for line in lines if line.strip().startswith(KEYS)]
            others = (*KEYS, "version=")  # `reconfig -file` sends a version, too
            servers = _parse_servers(
                [s for s in lines if not s.strip().startswith(others)]
            )
            voters = [
                server.sid for server in servers.values() if server.role == PARTICIPANT
            ]
            pairs = (line.strip().partition("=") for line in group_lines)
            groups = read_groups({key: value for key, _, value in pairs}, voters)
        elif old.quorum.groups:
            return None  # as in ZooKeeper: it is unclear which groups they would join
        else:
            leaving = set(map(int, _split_list(request.leaving)))
            remaining_servers = {
                server.sid: server
                for server in old.servers
                if server.sid not in leaving
            }
            joining = _split_list((request.joining or "").replace("\n", ","))
            joining_servers = _parse_servers(
                [_add_server_prefix(line) for line in joining]
            )
            if not all(server.client_port for server in joining_servers.values()):
                return None  # as in ZooKeeper: three ports each
            servers = {**remaining_servers, **joining_servers}
    except ValueError:
        return None
    if any(server_problem(server, servers.values()) for server in servers.values()):
        return None
    return ensemble_of(servers.values(), version, groups)


def _split_list(text: str | None) -> list[str]:
    return [word.strip() for word in (text or "").split(",") if word.strip()]


def _add_server_prefix(line: str) -> str:
    """Add the `server.` prefix to a joining server written as `5=…`."""
    return f"server.{line.removeprefix('server.')}"


def _parse_servers(lines: list[str]) -> dict[int, ServerSpec]:
    """Return the servers of these lines, by sid; ValueError if one is malformed."""
    servers = {}
    for line in lines:
        if not line.strip():
            continue
        key, _, value = line.strip().partition("=")
        server = parse_server(value)
        if not key.startswith("server.") or server is None:
            raise ValueError(line)
        sid = int(key.removeprefix("server."))
        if server.role not in (PARTICIPANT, OBSERVER) or sid < 0:
            raise ValueError(line)
        servers[sid] = server._replace(sid=sid)
    return servers
