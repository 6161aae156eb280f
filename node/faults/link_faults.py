"""Link faults: a lab breaks the network between two servers, in the sender.

A link fault applies to one direction of one pair of servers, to both connections
that the pair has, election and quorum:

    cut     nothing is sent and no connection opens; written data waits as in TCP,
            so a connection that is still open when the fault ends resumes where
            it stopped, and a pending close is delivered then
    ignore  a cut of the opposite direction, for a peer that cannot carry it out
            (Apache's server): nothing is read from it, and no connection opens
    hold    written data waits, in order; new connections still open
    delay   written data is sent `delay_ms` later, give or take `jitter_ms`, in order;
            so are a connection attempt and a close
    lose    the next `times` messages of `from_type` are dropped and later ones
            are sent: TCP never does that, and Zab relies on it

With `from_type` a cut, hold or delay begins at the first message of that type on
a connection ("COMMIT", "NOTIFICATION"…), and nothing behind it overtakes it.  A
cut or held connection is silent, never reset: only timeouts detect it.

Link faults are set through the AdminServer, only if `quorumlab.lab` names the lab;
otherwise no connection is wrapped and they cost nothing.  The timers run in the
node, so a timed fault ends even if the tool that set it dies.
"""

import asyncio
import itertools
import math
import random
from collections import deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from typing import Any, NamedTuple, cast

from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.fault_events import (
    REPEATED_MESSAGES,
    LinkFaultCleared,
    LinkFaultSet,
    MessageLost,
    fault_id_of,
)
from node.faults.active import DURATION_MAX_MS, ActiveFaults
from node.faults.commands import (
    CommandRefused,
    checked,
    document,
    fault_name_to_clear,
    number,
    text,
)
from node.faults.transport import SplitMessages, Transport
from node.wire.quorum import PacketType, unpack_packet

ACTIONS = ("cut", "hold", "delay", "lose", "ignore")
BLOCKING_ACTIONS = ("cut", "hold")
NOTIFICATION = "NOTIFICATION"
MESSAGE_TYPES = frozenset({NOTIFICATION, *PacketType.__members__})
HELD_BYTES_MAX = 256 << 20  # bytes kept back on one connection before it is given up
FAULTS_MAX = 256
# When a delay ends, messages on their way keep their time. After a long delay, that
# would block the link until it times out, so they arrive soon instead.
LONG_DELAY_MS = 10_000
AFTER_LONG_DELAY_S = 1.0


class LinkFault(NamedTuple):
    """One link fault, as given in the command.

    An id such as `f1>3` names the part of fault f1 on the link to n3; clearing `f1`
    clears all of its parts.
    """

    id: str
    to: int  # sid of the server that will not hear us
    action: str  # cut | hold | delay | lose | ignore
    from_type: str = ""  # begin at the first message of this type; "": at once
    delay_ms: int = 0
    for_ms: int = 0  # end after so long; 0: when cleared
    jitter_ms: int = 0
    times: int = 1  # how many messages to lose
    kind: str = ""  # what the lab calls it: partition, cut, …
    detail: str = ""  # its description in the list of faults


class LinkFaults:
    """All link faults of one node, and the connections they apply to."""

    def __init__(
        self,
        lab: str,
        my_id: int,
        publish: Callable[[Note], object] = lambda _note: None,
        rng: random.Random | None = None,
    ) -> None:
        """Create the fault table; faults can be set only if `lab` is named."""
        self.publish = publish
        self.rng = rng or random.Random()
        self.enabled = bool(lab)
        self.my_id = my_id
        self.active: ActiveFaults[LinkFault] = ActiveFaults(
            "link faults", FAULTS_MAX, self.clear
        )
        self.transports: dict[FaultyTransport, None] = {}  # oldest first
        self._faults_changed = asyncio.Event()
        self._id_counter = itertools.count(1)

    def wrap(self, transport: Transport, split: SplitMessages) -> Transport:
        """Return the transport to write to; in a lab, it applies link faults."""
        return FaultyTransport(self, transport, split) if self.enabled else transport

    def identify_peer(self, transport: Transport, sid: int) -> bool:
        """Identify a connection's peer; return False if a fault blocks that peer."""
        return not isinstance(transport, FaultyTransport) or transport.identify_peer(
            sid
        )

    def lost(self, transport: Transport | None) -> None:
        """Forget a connection that has ended."""
        if isinstance(transport, FaultyTransport):
            transport.lost()

    def faults_to(self, sid: int) -> list[LinkFault]:
        """Return the faults of the link to a peer."""
        return [fault for fault in self.active.by_id.values() if fault.to == sid]

    def cut(self, sid: int) -> bool:
        """Return whether the link to this peer is cut."""
        return any(
            fault.action in ("cut", "ignore") and not fault.from_type
            for fault in self.faults_to(sid)
        )

    def delay_s(self, sid: int) -> float:
        """Return how long this link delays a connection attempt or a close."""
        delays = (f for f in self.faults_to(sid) if f.delay_ms and not f.from_type)
        return max((_random_delay_ms(f, self.rng) for f in delays), default=0) / 1000

    async def wait_reachable(self, sid: int) -> None:
        """Wait until a connection attempt would arrive; the caller sets the timeout.

        When the faults change, the attempt starts over, as TCP repeats its SYN.
        """
        with suppress(TimeoutError):  # the delay has passed
            while (delay_s := self.delay_s(sid)) or self.cut(sid):
                async with asyncio.timeout(None if self.cut(sid) else delay_s):
                    await self._faults_changed.wait()

    def drops_message(self, faults: Iterable[LinkFault], kind: str) -> str:
        """Return the `lose` fault that drops this message, if any; count the drop."""
        for fault in faults:
            if fault.action != "lose" or fault.from_type not in ("", kind):
                continue
            self.publish(note(MessageLost(fault.id, fault.to, kind)))
            if fault.times <= 1:
                self.clear(fault.id, "used-up")
            else:
                self.active.by_id[fault.id] = fault._replace(times=fault.times - 1)
                self._apply_faults()
            return fault_id_of(fault.id)
        return ""

    def losses(self) -> list[tuple[str, int, str]]:
        """Return the fault, peer and type of what the open connections have lost."""
        return sorted(
            (fault, transport.sid, kind)
            for transport in self.transports
            if not transport.is_closing()
            for fault, kind in transport.losses
        )

    # --- commands -------------------------------------------------------------

    def handle(self, body: bytes) -> list[dict[str, Any]]:
        """Apply a JSON command: a list of faults to set, or `{"clear": id | "*"}`.

        A fault replaces any active fault with the same id. If one is invalid, none is
        set and CommandRefused is raised. Returns the active faults.

        `{"reset": id}` closes the connections from which that fault dropped a message.
        """
        command = document(body)
        name = fault_name_to_clear(command)
        if name is not None:
            self.clear(name)
            return self.list_active()
        if isinstance(command, dict) and set(command) == {"reset"}:
            for transport in list(self.transports):
                if any(fault == command["reset"] for fault, _ in transport.losses):
                    transport.abort()
            return self.list_active()
        entries = command if isinstance(command, list) else [command]
        faults = [self._parse(entry) for entry in entries]
        self.active.add(faults)
        for fault in faults:
            where = (fault.id, fault.to, fault.action)
            how = (fault.from_type, fault.delay_ms, fault.for_ms)
            self.publish(note(LinkFaultSet(*where, *how), EXTERNAL_CAUSE))
        self._apply_faults()
        return self.list_active()

    def clear(self, name: str = "*", why: str = "asked") -> None:
        """Clear a fault, one part of it, or all faults; unknown ids are ignored."""
        for fault in self.active.take(name):
            self.publish(
                note(
                    LinkFaultCleared(fault.id, fault.to, fault.action, why),
                    EXTERNAL_CAUSE,
                )
            )
        self._apply_faults()

    def list_active(self) -> list[dict[str, Any]]:
        """Return all faults as JSON values, each with its remaining time."""
        rows = []
        for fault in self.active.by_id.values():
            transports = [t for t in self.transports if t.sid == fault.to]
            more = {
                "left_ms": self.active.left_ms(fault.id),
                "held_bytes": sum(transport.held for transport in transports),
                "holding": any(
                    t.is_held_by(fault) and not t.is_closing() for t in transports
                ),
            }
            rows.append({**fault._asdict(), **more})
        return rows

    def _parse(self, entry: Any) -> LinkFault:
        fields = checked(entry, "a link fault", LinkFault._fields)
        action = text(fields, "action")
        to = fields.get("to")
        if action not in ACTIONS:
            raise CommandRefused(f"action {action!r} is none of {', '.join(ACTIONS)}")
        # The peer need not be a member: this server may have missed a reconfig.
        if type(to) is not int or to < 0 or to == self.my_id:
            raise CommandRefused(f"there is no other server {to!r}")
        from_type = text(fields, "from_type")
        if from_type and from_type not in MESSAGE_TYPES:
            raise CommandRefused(f"from_type {from_type!r} is no type of message")
        delay_ms, for_ms, jitter_ms = (
            number(fields, key, DURATION_MAX_MS)
            for key in ("delay_ms", "for_ms", "jitter_ms")
        )
        if (action == "delay") != bool(delay_ms) or jitter_ms > delay_ms:
            raise CommandRefused("delay_ms goes with delay, jitter_ms is less than it")
        times = number(fields, "times", FAULTS_MAX) or 1
        name = str(fields.get("id") or f"fault{next(self._id_counter)}")
        if name == "*" or len(name) > 64:
            raise CommandRefused(f"{name[:64]!r} cannot be a fault's id")
        numbers = (delay_ms, for_ms, jitter_ms, times)
        kind_and_detail = (text(fields, "kind", action), text(fields, "detail"))
        return LinkFault(name, to, action, from_type, *numbers, *kind_and_detail)

    def _apply_faults(self) -> None:
        """Apply changed faults to every connection and pending connection attempt."""
        for transport in list(self.transports):
            transport.reload_faults()
        self._faults_changed.set()
        self._faults_changed = asyncio.Event()


class FaultyTransport:
    """One connection's sending side, with the faults of its link.

    No fault applies until `identify_peer` identifies the peer.
    """

    def __init__(
        self, faults: LinkFaults, transport: Transport, split: SplitMessages
    ) -> None:
        self.sid = -1
        self.faults = faults
        self.transport = transport
        self.split = split
        self.opened_across_cut = False  # it connected across a cut, so ignore its bytes
        self.held = 0  # bytes
        self.losses: set[tuple[str, str]] = set()  # by which fault, of which type
        self._link_faults: list[LinkFault] = []
        self._triggered_faults: set[str] = (
            set()
        )  # faults whose `from_type` has been seen
        self._queue: deque[tuple[float, bytes]] = deque()  # when due, bytes
        self._timer: asyncio.TimerHandle | None = None
        self._closing = False
        self._reading_paused = False
        faults.transports[self] = None

    def identify_peer(self, sid: int) -> bool:
        """Identify the peer; return False if it connected across a cut."""
        self.sid = sid
        if self.faults.cut(sid):
            self.opened_across_cut = True
            self.transport.pause_reading()
        self.reload_faults()
        return not self.opened_across_cut

    def lost(self) -> None:
        """Forget a connection that has ended."""
        self.faults.transports.pop(self, None)
        self._queue.clear()
        self.held = 0
        if self._timer is not None:
            self._timer.cancel()

    def reload_faults(self) -> None:
        """Reload the link's faults, and send the data that none of them holds."""
        had_long_delay = self._has_long_delay()
        self._link_faults = self.faults.faults_to(self.sid) if self.sid >= 0 else []
        if had_long_delay and not self._has_long_delay():
            self._shorten_delays()
        self._triggered_faults &= {fault.id for fault in self._link_faults}
        if self.opened_across_cut and not self.faults.cut(self.sid):
            self._closing = True  # the peer may connect again
        self._send_due_data()
        if self._reading_paused != any(
            fault.action == "ignore" for fault in self._link_faults
        ):
            self._reading_paused = not self._reading_paused
            self._update_reading()
            # A busy link resumes once by itself.
            _loop().call_soon(self._update_reading)

    def _has_long_delay(self) -> bool:
        return any(fault.delay_ms >= LONG_DELAY_MS for fault in self._link_faults)

    def _shorten_delays(self) -> None:
        """Keep a delay that has ended from blocking the messages behind its last."""
        latest_s = _loop().time() + AFTER_LONG_DELAY_S
        self._queue = deque(
            (latest_s if latest_s < due < math.inf else due, message)
            for due, message in self._queue
        )
        if self._timer is not None and self._timer.when() > latest_s:
            self._timer.cancel()

    def _update_reading(self) -> None:
        if self.opened_across_cut or self.is_closing():
            return
        if self._reading_paused:
            self.transport.pause_reading()
        else:
            cast("asyncio.Transport", self.transport).resume_reading()

    def write(self, data: bytes) -> None:
        """Send the data, or queue it if a fault applies."""
        if not self._link_faults and not self._queue:
            self.transport.write(data)
            return
        now = _loop().time()
        for kind, message in self.split(data):
            if dropped_by := self.faults.drops_message(self._link_faults, kind):
                if kind not in REPEATED_MESSAGES:
                    self.losses.add((dropped_by, kind))
                continue
            delay_ms = 0.0
            for fault in self._link_faults:
                if fault.from_type in ("", kind):
                    self._triggered_faults.add(fault.id)
                    delay_ms = max(delay_ms, _random_delay_ms(fault, self.faults.rng))
            # A message behind one that a fault holds waits, too.
            due = math.inf if self._shut_down() else now + delay_ms / 1000
            self._queue.append((due, message))
            self.held += len(message)
        self._send_due_data()
        if self.held > HELD_BYTES_MAX:
            self.transport.abort()

    def close(self) -> None:
        """Close once everything was sent; a peer that is cut off does not notice."""
        if self._closing:
            return
        self._closing = True
        if delay_s := self.faults.delay_s(self.sid):
            self._queue.append((_loop().time() + delay_s, b""))
        self._send_due_data()
        if not self.transport.is_closing() and not self.opened_across_cut:
            self.transport.pause_reading()  # a side that has closed does not listen

    def abort(self) -> None:
        """Close at once, discarding queued data."""
        self.transport.abort()

    def pause_reading(self) -> None:
        """Pause reading from the connection."""
        self.transport.pause_reading()

    def is_closing(self) -> bool:
        """Return whether this side is closing or closed."""
        return self._closing or self.transport.is_closing()

    def get_write_buffer_size(self) -> int:
        """Return the number of unsent bytes, queued here or in the transport."""
        return self.held + self.transport.get_write_buffer_size()

    def is_held_by(self, fault: LinkFault) -> bool:
        """Return whether this fault has begun to keep messages back here."""
        return fault.action in BLOCKING_ACTIONS and fault.id in self._triggered_faults

    def _shut_down(self) -> bool:
        return any(map(self.is_held_by, self._link_faults))

    def _send_due_data(self) -> None:
        """Send the data that is due, then finish a pending close."""
        now = _loop().time()
        is_blocked = any(
            f.action in BLOCKING_ACTIONS and not f.from_type for f in self._link_faults
        )
        while self._queue and not is_blocked:
            due, message = self._queue[0]
            if due == math.inf and self._shut_down():
                return
            if now < due < math.inf:
                self._set_timer(due)
                return
            self._queue.popleft()
            self.held -= len(message)
            self.transport.write(message)
        if self._closing and not is_blocked and not self._shut_down():
            self.transport.close()

    def _set_timer(self, due_s: float) -> None:
        if self._timer is None or self._timer.cancelled():
            self._timer = _loop().call_at(due_s, self._on_timer)

    def _on_timer(self) -> None:
        self._timer = None
        self._send_due_data()


def split_notifications(data: bytes) -> Iterable[tuple[str, bytes]]:
    """Treat a write on an election connection as one message: a greeting or a vote."""
    is_greeting = data.startswith(b"\xff")  # a negative version, instead of a length
    return (("" if is_greeting else NOTIFICATION, data),)


def split_packets(data: bytes) -> Iterable[tuple[str, bytes]]:
    """Split a write on a quorum connection into packets; a SNAP's tree has no type."""
    at = 0
    while at < len(data):
        packet, end = unpack_packet(data, at)
        if packet is None:
            raise AssertionError("half a packet was written")
        yield PacketType(packet.type).name, data[at:end]
        if packet.type == PacketType.SNAP and end < len(data):
            yield "", data[end:]
            return
        at = end


def _random_delay_ms(fault: LinkFault, rng: random.Random) -> float:
    """Return how long this fault delays a message, in milliseconds."""
    jitter_ms = fault.jitter_ms
    return fault.delay_ms + rng.uniform(-jitter_ms, jitter_ms)


def _loop() -> asyncio.AbstractEventLoop:
    return asyncio.get_running_loop()
