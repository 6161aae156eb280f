"""Step mode: every peer message waits in its sender until it is delivered.

In step mode no message leaves for a peer by itself, on election and quorum
connections alike, and the clock of the node stands still, so no time limit runs
out.  Connections still open and close, and clients are served: a write waits
for its PROPOSAL, ACK and COMMIT to be delivered one by one.

Link faults still apply to the messages that are delivered here. Step mode is controlled
by a fault command (`node.faults.commands`); outside a lab, connections are not wrapped.
"""

import time
from collections import Counter
from collections.abc import Callable
from typing import Any, NamedTuple, Protocol

from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.fault_events import MessageDelivered, SteppingChanged
from node.faults.commands import CommandRefused, document
from node.faults.link_faults import LinkFaults
from node.faults.tap import MessageTap
from node.faults.transport import SplitMessages, Transport

SHOWN_BYTES = 8192  # of a message's content
ADVANCE_MAX_MS = 3_600_000


class StoppableClock(Protocol):
    """The node's clock and its timers, as step mode needs them."""

    def pause(self) -> None:
        """Pause the clock."""

    def resume(self) -> None:
        """Resume the clock from the time at which it was paused."""

    def advance(self, by_ms: int) -> list[str]:
        """Advance a paused clock; fire and return the timers that are due."""

    def left_ms(self) -> dict[str, int]:
        """Return each timer's remaining time, earliest first."""


class PendingMessage(NamedTuple):
    """A message that waits to be delivered."""

    number: int  # position among the messages to this peer, from 1
    kind: str  # NOTIFICATION, PROPOSAL, …
    data: bytes
    tree_bytes: int  # of a tree behind a SNAP, which goes along with it
    at_ms: float  # wall clock: when it was written


class StepController:
    """Step mode of one node: the connections to its peers, and its clock."""

    def __init__(
        self,
        link_faults: LinkFaults,
        clock: StoppableClock,
        publish: Callable[[Note], object],
        wall_s: Callable[[], float] = time.time,
    ) -> None:
        """Start with step mode turned off."""
        self.link_faults = link_faults
        self.clock = clock
        self.wall_s = wall_s
        self.publish = publish
        self.tap = MessageTap(publish)
        self.on_clock_moved: Callable[[], None] = lambda: (
            None
        )  # a command moved our clock
        self.on = False
        self.numbers: Counter[int] = Counter()
        self.transports: list[SteppedTransport] = []

    # --- before the ports -------------------------------------------------------

    def wrap(self, transport: Transport, split: SplitMessages) -> "SteppedTransport":
        """Return the transport that a connection must write to."""
        stepped_transport = SteppedTransport(
            self, self.link_faults.wrap(transport, split), split
        )
        self.transports.append(stepped_transport)
        return stepped_transport

    def identify_peer(self, transport: Transport, sid: int) -> bool:
        """Identify a connection's peer; return False if a fault blocks that peer."""
        assert isinstance(transport, SteppedTransport), "wrapped elsewhere"
        transport.sid = sid
        return self.link_faults.identify_peer(transport.inner_transport, sid)

    def lost(self, transport: Transport | None) -> None:
        """Forget a closed connection and its pending messages."""
        if isinstance(transport, SteppedTransport):
            if transport in self.transports:
                self.transports.remove(transport)
            transport.queue.clear()
            self.link_faults.lost(transport.inner_transport)

    async def wait_reachable(self, sid: int) -> None:
        """Wait until a connection attempt would reach this peer."""
        await self.link_faults.wait_reachable(sid)

    # --- commands ---------------------------------------------------------------

    def handle(self, body: bytes) -> dict[str, Any]:
        """Apply `{"on": true}`, `{"deliver": N, "to": SID}` or `{"advance_ms": N}`.

        `{"on": false}` releases all messages. With `"out_of_order": true` a
        message may overtake those before it on its connection, which TCP would
        never let it.
        """
        match document(body):
            case {"on": bool(on)}:
                self.set_step_mode(on=on)
            case {"deliver": int(number), "to": int(to), **more}:
                self._deliver(to, number, out_of_order=bool(more.get("out_of_order")))
            case {"advance_ms": int(by_ms)} if 0 <= by_ms <= ADVANCE_MAX_MS:
                if not self.on:
                    raise CommandRefused("not stepping: the clock goes by itself")
                self.clock.advance(by_ms)
                self.on_clock_moved()
            case _:
                raise CommandRefused("on, deliver and to, or advance_ms")
        return self.list_active()

    def clear(self) -> None:
        """Leave step mode."""
        self.set_step_mode(on=False)

    def list_active(self) -> dict[str, Any]:
        """Return whether step mode is on, and the pending messages and timers."""
        waiting = [
            {
                "to": transport.sid,
                "number": message.number,
                "kind": message.kind,
                "data": message.data[:SHOWN_BYTES].hex(),
                "tree_bytes": message.tree_bytes,
                "at_ms": message.at_ms,
                "first": index == 0,
            }
            for transport in self.transports
            for index, message in enumerate(transport.queue)
        ]
        return {
            "on": self.on,
            "waiting": waiting,
            "timers": self.clock.left_ms() if self.on else {},
        }

    def set_step_mode(self, *, on: bool) -> None:
        """Enter step mode, or leave it, releasing all messages and the clock."""
        if on == self.on:
            return
        held_count = sum(len(transport.queue) for transport in self.transports)
        self.on = on
        if on:
            self.clock.pause()
        self.publish(note(SteppingChanged(on, held_count), EXTERNAL_CAUSE))
        if not on:
            for transport in [*self.transports]:
                transport.release()
            self.clock.resume()

    def _deliver(self, to: int, number: int, *, out_of_order: bool) -> None:
        for transport in self.transports:
            numbers = [message.number for message in transport.queue]
            if transport.sid != to or number not in numbers:
                continue
            index = numbers.index(number)
            if index and not out_of_order:
                raise CommandRefused(
                    f"not the first on its connection: #{numbers[0]} is"
                )
            kind = transport.queue[index].kind
            self.publish(note(MessageDelivered(to, number, kind), EXTERNAL_CAUSE))
            transport.deliver(index)
            return
        raise CommandRefused(f"no message #{number} waits for server {to}")


class SteppedTransport:
    """One connection's sending side, whose messages wait to be delivered."""

    def __init__(
        self, stepping: StepController, inner_transport: Transport, split: SplitMessages
    ) -> None:
        self.sid = -1
        self.stepping = stepping
        self.inner_transport = inner_transport
        self.split = split
        self.queue: list[PendingMessage] = []
        self._closing = False

    def write(self, data: bytes) -> None:
        """Send the data, or queue it in step mode; a handshake is never queued."""
        if self.stepping.tap.open and data[:1] != b"\xff":
            self.stepping.tap.sent(self.sid, self.split(data))
        if (not self.stepping.on and not self.queue) or data[:1] == b"\xff":
            self.inner_transport.write(data)
            return
        for kind, message in self.split(data):
            if kind:
                self.stepping.numbers[self.sid] += 1
                number = self.stepping.numbers[self.sid]
                now_ms = self.stepping.wall_s() * 1000
                self.queue.append(PendingMessage(number, kind, message, 0, now_ms))
            elif self.queue:  # a piece of the tree that belongs to the SNAP before
                last = self.queue[-1]
                self.queue[-1] = last._replace(
                    data=last.data + message,
                    tree_bytes=last.tree_bytes + len(message),
                )
            else:
                self.inner_transport.write(message)

    def deliver(self, index: int = 0) -> None:
        """Send one pending message."""
        self.inner_transport.write(self.queue.pop(index).data)
        self._close_if_drained()

    def release(self) -> None:
        """Send all pending messages, in order."""
        while self.queue:
            self.deliver()

    def close(self) -> None:
        """Stop reading, and close once the last pending message is sent."""
        if self._closing:
            return
        self._closing = True
        if self.queue and not self.inner_transport.is_closing():
            self.inner_transport.pause_reading()
        self._close_if_drained()

    def abort(self) -> None:
        """Close at once, discarding pending messages."""
        self.inner_transport.abort()

    def pause_reading(self) -> None:
        """Pause reading from the connection."""
        self.inner_transport.pause_reading()

    def is_closing(self) -> bool:
        """Return whether this side is closing or closed."""
        return self._closing or self.inner_transport.is_closing()

    def get_write_buffer_size(self) -> int:
        """Return the transport's unsent bytes, not counting pending messages."""
        return self.inner_transport.get_write_buffer_size()

    def _close_if_drained(self) -> None:
        if self._closing and not self.queue:
            self.inner_transport.close()
