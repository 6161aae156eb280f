"""Resolve client selectors: `clients`, a session id, `owner:/path`, `client:NAME`."""

import json
import re
from collections.abc import Container
from contextlib import suppress
from pathlib import Path
from typing import Any

from labctl.base.errors import ENVIRONMENT, NO_MATCH, USAGE, LabError
from labctl.core.events.fault_kinds import ALL_CLIENTS
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.session_names import read_owners
from labctl.core.lab.status import verdict

ALL_CLIENTS_ID = 0
NAMED_CLIENT = "named"  # the kind of background client that `do --client` starts
CLIENT_NAME_PATTERN = "[A-Za-z0-9]{1,20}"
_OWNER_PREFIX = "owner:"
_SESSION_ID_PATTERN = re.compile(r"0[xX][0-9a-fA-F]{1,16}")
_SESSION_ID_MODULUS = 1 << 64


def is_client_target(target: str) -> bool:
    """Return whether this names clients, rather than a link between servers."""
    return target.lower().startswith(("client", "0x", "owner", "/"))


def session_name(session: int) -> str:
    """Return a session id as logs write it."""
    return f"{session % _SESSION_ID_MODULUS:#x}"


def resolve_client(lab: OpenLab, target: str) -> int:
    """Resolve a client selector to a session id, or to ALL_CLIENTS_ID."""
    if target in (ALL_CLIENTS, "all"):
        return ALL_CLIENTS_ID
    if target.startswith(f"{_OWNER_PREFIX}/"):
        return _owner_of(lab, target.removeprefix(_OWNER_PREFIX))
    if match := re.fullmatch(f"client:({CLIENT_NAME_PATTERN})", target):
        target = _named_client_session(lab, match[1])
    if not _SESSION_ID_PATTERN.fullmatch(target):
        raise LabError.of("client.unknown", USAGE, target=target)
    session = int(target, 16)
    if session >= _SESSION_ID_MODULUS // 2:
        session -= _SESSION_ID_MODULUS  # ids are signed
    if session not in {*live_sessions(lab), *connected_sessions(lab)}:
        raise LabError.of("client.no-session", NO_MATCH, target=target)
    return session


def live_sessions(lab: OpenLab, excluded: Container[int] = ()) -> dict[int, list[str]]:
    """Return the sessions that any serving node knows, with their ephemeral znodes."""
    sessions: dict[int, list[str]] = {}
    for sid, dump in _query_serving_nodes(lab, "dump").items():
        if sid in excluded:
            continue
        ephemerals = dump["session_id_to_ephemeral_paths"]
        for session in dump["session_id_to_timeout_ms"]:
            sessions.setdefault(int(session), ephemerals.get(session, []))
    return sessions


def connected_sessions(lab: OpenLab) -> dict[int, int]:
    """Return the id of the node that each session is connected to."""
    return {
        int(connection["session_id"]): sid
        for sid, listing in _query_serving_nodes(lab, "cons").items()
        for connection in (
            *listing["connections"],
            *listing.get("secure_connections", ()),
        )
        if connection.get("session_id")
    }


def _query_serving_nodes(lab: OpenLab, command: str) -> dict[int, dict[str, Any]]:
    serving = [view.node.sid for view in lab.look() if view.serving]
    responses = {sid: lab.admin.fetch_json(sid, command) for sid in serving}
    if silent := [sid for sid, response in responses.items() if not response]:
        still_serving = [view.node.sid for view in lab.look() if view.serving]
        if sids := tuple(sid for sid in silent if sid in still_serving):
            raise LabError.of("client.unlisted", ENVIRONMENT, nodes=sids)
    return {sid: response for sid, response in responses.items() if response}


def named_client_path(lab_folder: Path, name: str) -> Path:
    """Return the status file of a client of `do --client`."""
    return lab_folder / "clients" / f"{NAMED_CLIENT}-{name}.json"


def _named_client_session(lab: OpenLab, name: str) -> str:
    """Return the session id of a named client, or of the session with this number."""
    with suppress(OSError, ValueError, KeyError):
        status = named_client_path(lab.folder, name).read_bytes()
        return str(json.loads(status)["session"])
    owners = read_owners(lab.runtime)
    for session, own_name in owners.names.items():
        if own_name == name and session not in owners.named:
            return session_name(session)
    raise LabError.of("client.no-name", NO_MATCH, target=f"client:{name}")


def _owner_of(lab: OpenLab, path: str) -> int:
    """Return the owner of an ephemeral znode, or of a znode's oldest ephemeral child.

    In the lock and election recipes, the lock holder or leader owns the oldest child.
    """
    leader = verdict(lab.look()).leader
    if leader is None:
        raise LabError.of("client.no-leader", NO_MATCH)
    path = path.rstrip("/") or "/"
    znodes = lab.admin.send(leader, "glance", {"path": path, "deep": True})["znodes"]
    if path not in znodes:
        raise LabError.of("client.no-znode", NO_MATCH, path=path)
    children = [f"{path.rstrip('/')}/{name}" for name in znodes[path]["names"]]
    if not znodes.keys() >= {*children}:  # the oldest may be among the missing
        raise LabError.of("client.too-large", NO_MATCH, path=path)
    sessions = live_sessions(lab)
    owned_znodes = [
        znodes[candidate]
        for candidate in (path, *children)
        if znodes[candidate]["ephemeral_owner"] in sessions
    ]
    if not owned_znodes:
        raise LabError.of("client.no-owner", NO_MATCH, path=path)
    return int(min(owned_znodes, key=lambda znode: znode["czxid"])["ephemeral_owner"])
