"""A client for a node's AdminServer: faults, step mode and the wire tap."""

import json
from collections.abc import Callable
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

import h11

from labctl.base.errors import CONFLICT, ENVIRONMENT, AdminUnheard, LabError
from labctl.base.system import clock
from labctl.core.config.fault_ledger import token
from labctl.core.config.topology import Node, Topology
from labctl.core.runtimes.admin_http import Exchange, NoAdminServerError, over_tcp
from labctl.core.runtimes.base import UP, Runtime
from labctl.core.runtimes.servers import running_topology

TIMEOUT_S = 5.0
QUERY_TIMEOUT_S = 1.0  # a probe of a node's state gives up quickly
STARTUP_S = 30.0  # how long a new process may take to open its AdminServer
_POLL_S = 0.05
LAB = "quorumlab"  # our own command, which ZooKeeper does not have


def transport_of(runtime: Runtime) -> Exchange:
    """Return the function that sends HTTP requests to this runtime's nodes."""
    return getattr(runtime, "exchange", over_tcp)


def fetch_json(
    node: Node,
    command: str,
    exchange: Exchange = over_tcp,
    limit_s: float = QUERY_TIMEOUT_S,
) -> dict[str, Any] | None:
    """Return the JSON response to `/commands/COMMAND`; None if it is invalid."""
    try:
        status, body = exchange(node, limit_s, ("GET", f"/commands/{command}"), b"", "")
        reply = json.loads(body) if status == HTTPStatus.OK else None
    except (OSError, h11.ProtocolError, ValueError):
        return None
    return reply if isinstance(reply, dict) and not reply.get("error") else None


@dataclass(repr=False)  # it holds a secret
class AdminClient:
    """Sends fault commands over HTTP; every request carries the lab's token.

    A command has a kind (`link-faults`, `node-faults`, `step`, …); its body is JSON.
    A node that does not answer, or refuses, is a LabError that names it.
    """

    topology: Topology
    token: str
    is_up: Callable[[int], bool] = lambda _sid: False  # whether a node's process runs
    exchange: Exchange = over_tcp

    def fetch_json(self, sid: int, command: str) -> dict[str, Any] | None:
        """Return a node's response to an AdminServer command, or None.

        Callers merge the responses of all nodes, so a slow node must not be left out.
        """
        if not self.is_up(sid) or self._has_lost_port(sid):
            return None
        return fetch_json(self.topology.node(sid), command, self.exchange, TIMEOUT_S)

    def send(self, sid: int, kind: str, body: object) -> Any:
        """Send one command; return the active faults of its kind."""
        return self._request(sid, "POST", kind, body)

    def clear(self, sid: int, kind: str, fault: str) -> Any:
        """Remove a fault from this node, or only one link of it, such as `f1>3`."""
        try:
            return self._request(sid, "DELETE", kind, {"clear": fault})
        except AdminUnheard:
            if self.is_up(sid):
                raise
            return []  # it has just exited, and its faults with it

    def listed(self, sid: int, kind: str) -> Any:
        """Return the active faults of one kind."""
        return self._request(sid, "GET", kind)

    def active_faults(self, sid: int) -> dict[str, list[dict[str, Any]]] | None:
        """Return the active faults, by kind; None if the node does not answer."""
        try:
            listing = self._request(sid, "GET", "active")
        except LabError:
            return None
        kinds: dict[str, Any] = listing if isinstance(listing, dict) else {}
        return {kind: rows for kind, rows in kinds.items() if isinstance(rows, list)}

    def _request(self, sid: int, method: str, kind: str, body: object = None) -> Any:
        self.topology.require_python([sid], kind)
        if self._has_lost_port(sid):
            raise LabError.of("admin.no-admin", ENVIRONMENT, sid=sid)
        text = b"" if body is None else json.dumps(body).encode()
        path = f"/commands/{LAB}/{kind}"
        try:
            status, reply = self._exchange(sid, (method, path), text)
            if status == HTTPStatus.OK:
                return json.loads(reply)
        except NoAdminServerError:
            raise LabError.of("admin.no-admin", ENVIRONMENT, sid=sid) from None
        except (OSError, h11.ProtocolError, ValueError) as error:
            raise AdminUnheard.of(
                "admin.unheard", ENVIRONMENT, sid=sid, why=error
            ) from error
        reason = reply.decode("utf-8", "replace").strip() or status
        raise LabError.of("admin.refused", CONFLICT, sid=sid, why=reason)

    def _has_lost_port(self, sid: int) -> bool:
        """Return whether a peer whose zoo.cfg has the same port would answer for it."""
        node = self.topology.node(sid)
        rivals = [
            peer.sid
            for peer in self.topology.nodes
            if peer.sid != sid and (peer.host, peer.admin) == (node.host, node.admin)
        ]
        reply = fetch_json(node, LAB, self.exchange) if rivals and node.admin else None
        return reply is not None and reply.get("node") in rivals

    def _exchange(
        self, sid: int, request_line: tuple[str, str], body: bytes
    ) -> tuple[int, bytes]:
        """Send one request; a modifying request waits for the port to open.

        A node that has just started opens its port a little later.
        """
        node = self.topology.node(sid)
        deadline = clock.monotonic() + (STARTUP_S if request_line[0] != "GET" else 0.0)
        while True:
            try:
                return self.exchange(node, TIMEOUT_S, request_line, body, self.token)
            except ConnectionError:
                if clock.monotonic() >= deadline or not self.is_up(sid):
                    raise
            clock.sleep(_POLL_S)


def admin_client(runtime: Runtime) -> AdminClient:
    """Return the client of a lab's AdminServers."""
    return AdminClient(
        running_topology(runtime),
        token(runtime.folder),
        lambda sid: runtime.process_state(sid).condition == UP,
        transport_of(runtime),
    )
