"""Parses ZOO_SERVERS and determines which member this container is.

In the official image a container's id defaults to 1, and three servers with id 1 never
form a quorum (docker-library/zookeeper #115).  Here an ensemble member takes its id
from ZOO_MY_ID, from its volume, or from the entry with its own host name.  It refuses
to start if it finds no id, or conflicting ones.
"""

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from node.members.members import ServerSpec, parse_server

_SERVER_LINE = re.compile(r"server\.(\d+)=(.*)")
_SERVER_ID_PATTERN = re.compile(r"(.+)::(\d+)")  # Bitnami's: host:port:port::id
_WILDCARD_HOSTS = ("0.0.0.0", "::")


class ImageError(Exception):
    """The container's variables are invalid; the message is one line for the user."""


class OwnIdentity(NamedTuple):
    """This container's server id within the ensemble."""

    sid: str  # "": standalone
    has_client_port: bool
    warnings: tuple[str, ...]


def members(variable: str, *, is_bitnami: bool = False) -> dict[int, str]:
    """Parse ZOO_SERVERS; return each server's address text by its id."""
    servers: dict[int, str] = {}
    hosts: dict[tuple[str, int], int] = {}
    for sid, text in (
        _split_bitnami(variable) if is_bitnami else _split_official(variable)
    ):
        server = parse_server(text)
        if server is None:
            raise ImageError(f"ZOO_SERVERS: {text!r} is no host:port:port")
        if sid in servers:
            raise ImageError(f"ZOO_SERVERS: server.{sid} is there twice")
        other = hosts.setdefault((server.host, server.election_port), sid)
        if other != sid:
            address = f"{server.host}:{server.election_port}"
            raise ImageError(
                f"ZOO_SERVERS: server.{other} and server.{sid} are both {address}"
            )
        servers[sid] = text
    return servers


def server_lines(servers: Mapping[int, str]) -> list[str]:
    """Return the `server.N` lines of zoo.cfg."""
    return [f"server.{sid}={text}" for sid, text in servers.items()]


def resolve_identity(
    servers: Mapping[int, str], variable: str, host: str = "", stored_id: str = ""
) -> OwnIdentity:
    """Determine this member's id; ImageError if it is unknown or contradictory."""
    variable = variable.strip()
    stored_id = stored_id.strip()
    if variable and stored_id and variable != stored_id:
        raise ImageError(
            f"the volume's myid says {stored_id}, the variable {variable}: mount the"
            f" volume of server {variable}, or correct the variable"
        )
    warnings = [
        f"server.{sid} is 0.0.0.0, an address that others cannot call: write its host"
        for sid, text in servers.items()
        if _parse_valid_server(text).host in _WILDCARD_HOSTS
    ]
    sid = variable or stored_id
    if len(servers) > 1 and not sid:
        sid = _sid_by_host(servers, host)
        warnings.append(f"no id is given: {host} is server.{sid}, so it is {sid}")
    if sid and not sid.isdecimal():
        raise ImageError(f"the id must be a number from 1 to 255, not {sid!r}")
    if len(servers) > 1 and int(sid) not in servers:
        id_list = ", ".join(map(str, servers))
        raise ImageError(f"ZOO_SERVERS has no server.{sid}: it lists {id_list}")
    own_line = servers.get(int(sid or 1), "")
    return OwnIdentity(sid, ";" in own_line, tuple(warnings))


def _sid_by_host(servers: Mapping[int, str], host: str) -> str:
    """Return the id of the only `server.N` line whose host name is ours."""
    hosts = {sid: _parse_valid_server(text).host for sid, text in servers.items()}
    matches = [
        sid
        for sid, hostname in hosts.items()
        if host and hostname.partition(".")[0] == host
    ]
    if len(matches) == 1:
        return str(matches[0])
    id_list = ", ".join(f"{sid} ({name})" for sid, name in hosts.items())
    raise ImageError(
        f"ZOO_SERVERS names an ensemble: say which of {id_list} this is by ZOO_MY_ID"
    )


def _split_official(variable: str) -> Iterator[tuple[int, str]]:
    """Split the official image's list: space-separated `server.N=…` entries."""
    for entry in variable.split():
        match = _SERVER_LINE.fullmatch(entry)
        if match is None or "," in entry:
            raise ImageError(
                f"ZOO_SERVERS: {entry!r} is no server.N=host:port:port;client port;"
                " between two of them there is a space"
            )
        yield int(match[1]), match[2]


def _split_bitnami(variable: str) -> Iterator[tuple[int, str]]:
    """Split Bitnami's list: entries end in `::id`, or are numbered from 1."""
    for position, entry in enumerate(filter(None, re.split(r"[;,\s]+", variable)), 1):
        id_match = _SERVER_ID_PATTERN.fullmatch(entry)
        yield (int(id_match[2]), id_match[1]) if id_match else (position, entry)


def _parse_valid_server(text: str) -> ServerSpec:
    server = parse_server(text)
    assert server is not None, "members() has looked"
    return server
