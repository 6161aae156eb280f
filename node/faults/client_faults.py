"""Client faults: a lab breaks the network between clients and this server.

    isolate   nothing passes in either direction, not even a handshake or a close
    delay     requests, replies or watch events arrive late, in order
    hold      they wait, in order, until the fault is cleared
    lose      the connection drops instead of a request, or instead of its reply

While any client fault is active, a `ClientProxy` sits between each client's socket and
the client port. Otherwise there is no proxy, so requests take the same path as outside
a lab.

Besides a list of faults and `{"clear": id}`, the command takes `{"expire": sessions}`
and `{"disconnect": sessions}`, which act once, and `{"fault": id, "tickets": list}`
from other servers (`node.faults.shared_count`).
"""

import asyncio
from collections.abc import Callable, Iterable
from random import Random
from typing import Any, Protocol

from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.fault_events import (
    ClientDisconnected,
    ClientFaultCleared,
    ClientFaultSet,
    SessionRevoked,
)
from node.faults.active import ActiveFaults
from node.faults.client_fault import (
    COUNT_MAX,
    ClientFault,
    parse_client_fault,
    parse_session,
)
from node.faults.client_proxy import ClientProtocol, ClientProxy
from node.faults.client_records import shown_paths
from node.faults.commands import CommandRefused, document
from node.faults.shared_count import SharedCount
from node.server import Server

FAULTS_MAX = 64
TICKETS_MAX = 4 * COUNT_MAX


class ClientFaultsOwner(Protocol):
    """The node interface that client faults need."""

    @property
    def server(self) -> Server:
        """The server whose sessions may be expired."""

    def clients(self) -> Iterable[ClientProtocol]:
        """Return the open client connections."""

    def publish(self, published: Note, /) -> object:
        """Publish an event."""


class ClientFaults:
    """All client faults of one node, and the proxies that carry them out."""

    def __init__(
        self, owner: ClientFaultsOwner, counts: SharedCount, rng: Random
    ) -> None:
        self.owner = owner
        self.publish: Callable[[Note], object] = owner.publish
        self.counts = counts
        self.rng = rng
        self.proxies: dict[ClientProxy, None] = {}
        self.has_turns = False  # see `client_turns`
        self._active: ActiveFaults[ClientFault] = ActiveFaults(
            "client faults", FAULTS_MAX, self.clear
        )
        # Faults that have reached their count; a message may still be waiting in one.
        self._used_up_ids: set[str] = set()

    # --- for the client port and the proxies ------------------------------------

    @property
    def needs_proxies(self) -> bool:
        """Whether any new message could be affected."""
        return self.has_turns or len(self._active.by_id) > len(self._used_up_ids)

    def shown_path(self, path: str) -> str:
        """Return a request's paths as an event may show them."""
        return shown_paths(self.owner.server.service.tree, path.split(" "))

    def connected(self, client: ClientProtocol) -> None:
        """Put a proxy in front of a connection, if one is needed."""
        if self.needs_proxies and not isinstance(client.transport, ClientProxy):
            self.proxies[ClientProxy(self, client)] = None

    def for_client(self, session: int, tag: int) -> list[ClientFault]:
        """Return the faults that apply to this client's next message."""
        return [
            fault
            for fault in self._active.by_id.values()
            if fault.selects(session, tag) and fault.id not in self._used_up_ids
        ]

    def is_active(self, fault: ClientFault) -> bool:
        """Return whether the fault has not been cleared yet."""
        return fault.id in self._active.by_id

    async def count(self, fault: ClientFault) -> bool:
        """Count a matching message; return whether the fault affects it."""
        before = await self.counts.count(fault.id, fault.admin_ports)
        self._clear_used_up_faults()
        return fault.skip <= before < fault.skip + fault.count

    # --- commands ---------------------------------------------------------------

    def handle(self, body: bytes) -> Any:
        """Run one client fault command: set, clear, expire, disconnect or count."""
        match document(body):
            case {"clear": str(name)}:
                self.clear(name)
            case {"expire": list(sessions)}:
                return self._expire([*map(parse_session, sessions)])
            case {"disconnect": list(sessions)}:
                return self._disconnect([*map(parse_session, sessions)])
            case {"fault": str(name), "tickets": list(tickets)}:
                return self._merge_tickets(name, tickets)
            case list(commands):
                self._add([parse_client_fault(command) for command in commands])
            case command:
                self._add([parse_client_fault(command)])
        return self.list_active()

    def clear(self, name: str = "*", why: str = "asked") -> None:
        """End one fault, or all of them, and release the messages that they hold."""
        for fault in self._active.take(name):
            if fault.id not in self._used_up_ids:
                cleared_event = ClientFaultCleared(fault.id, fault.action, why)
                self.publish(note(cleared_event, EXTERNAL_CAUSE))
            self._used_up_ids.discard(fault.id)
        self.update_proxies()

    def list_active(self) -> list[dict[str, Any]]:
        """Return the faults as JSON, with the time that each has left."""
        return [
            {
                **fault._asdict(),
                "left_ms": self._active.left_ms(fault.id),
                "used_up": fault.id in self._used_up_ids,
                "holding": self._is_holding_messages(fault),
            }
            for fault in self._active.by_id.values()
        ]

    def update_proxies(self) -> None:
        """Add any missing proxies, and make each re-evaluate the active faults."""
        for client in self.owner.clients():
            self.connected(client)
        for proxy in self.proxies:
            asyncio.get_running_loop().call_soon(proxy.update)

    def _add(self, faults: list[ClientFault]) -> None:
        for name in sorted(self._used_up_ids):  # they must not fill the table
            fault = self._active.by_id[name]
            if len(self._active.by_id) >= FAULTS_MAX and not self._is_holding_messages(
                fault
            ):
                self.clear(name)
        self._active.add(faults)
        for fault in faults:
            event = ClientFaultSet(fault.id, fault.action, fault.session, fault.for_ms)
            self.publish(note(event, EXTERNAL_CAUSE))
        self._clear_used_up_faults()
        self.update_proxies()

    def _is_holding_messages(self, fault: ClientFault) -> bool:
        return any(proxy.holds_message_for(fault) for proxy in self.proxies)

    def _merge_tickets(self, name: str, tickets: list[Any]) -> list[str]:
        if self.counts.seen(name) + len(tickets) > 2 * TICKETS_MAX:
            raise CommandRefused(f"more than {TICKETS_MAX} tickets")
        merged = self.counts.merge(name, map(str, tickets))
        self._clear_used_up_faults()
        return merged

    def _clear_used_up_faults(self) -> None:
        for fault in self._active.by_id.values():
            if not fault.count or fault.id in self._used_up_ids:
                continue
            if self.counts.seen(fault.id) >= fault.skip + fault.count:
                self._used_up_ids.add(fault.id)
                cleared_event = ClientFaultCleared(fault.id, fault.action, "used-up")
                self.publish(note(cleared_event, EXTERNAL_CAUSE))
                self.update_proxies()

    def _expire(self, sessions: list[int]) -> list[int]:
        """Expire those sessions that this server has authority over; return them."""
        server = self.owner.server
        ended_sessions = [
            session for session in sessions if server.requests.may_end(session)
        ]
        for session in ended_sessions:
            self.publish(note(SessionRevoked(session), EXTERNAL_CAUSE))
            server.requests.end_session(session)
        server.settle()
        return ended_sessions

    def _disconnect(self, sessions: list[int]) -> list[int]:
        """Drop these sessions' connections; return those that were connected here."""
        dropped_sessions = []
        for client in self.owner.clients():
            if client.conn is not None and client.conn.session in sessions:
                dropped_sessions.append(client.conn.session)
                self.publish(
                    note(ClientDisconnected(client.conn.session), EXTERNAL_CAUSE)
                )
                client.transport.abort()
        return dropped_sessions
