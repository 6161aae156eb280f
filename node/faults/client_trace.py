"""In a lab, records what each client asks and is told.

A request is recorded with its reply, as a `ClientDid`, just before the reply leaves.
A client of labctl records its own requests, so only its watches are recorded here.

The cost is bounded. Repeats of a request with the same reply are folded into a count.
Past a budget, a connection's requests are only counted, which costs next to nothing,
until it has calmed down; `ClientUnrecorded` marks that gap. Watches have a budget of
their own, so they are recorded in such a gap too.
"""

from collections import deque
from collections.abc import Callable, Iterable
from typing import NamedTuple, Protocol

from node.budgets import Budget, Rate
from node.clients.connection import Connection
from node.clients.service import Service
from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.client_events import (
    BY_CLIENT,
    BY_NOBODY,
    BY_SERVER,
    HIDDEN,
    WATCH_KINDS,
    WRITE_OPS,
    ClientDid,
    ClientUnrecorded,
    WatchFired,
    WatchRemoved,
    WatchRequested,
    WatchRestored,
)
from node.faults.client_messages import reply_xid, split_frames, summarize_event
from node.faults.client_records import describe, shown_paths
from node.faults.trace_limits import Gap, Repeats
from node.tree.watches import RECURSIVE
from node.tree.znodes import Tree
from node.wire.client import (
    NAME_PREFIX,
    RECORDS_ITSELF,
    RECORDS_NOTHING,
    REPLY_HEADER,
    ConnectRequest,
    Op,
    Xid,
)
from node.wire.jute import INT, LONG

REQUESTS, WATCHES = "requests", "watches"
_LOOKS = "looks"  # requests that are compared, also the repeats
# For one connection, and for all those of a server together.
RATES = {
    REQUESTS: (Rate(4000, 10), Rate(6000, 50)),
    WATCHES: (Rate(4000, 10), Rate(12_000, 50)),
    _LOOKS: (Rate(2000, 5000), Rate(4000, 15_000)),
}
_RESUME_TOKENS = 5  # so that gaps cannot come and go faster than events
_RECORDERS = {RECORDS_ITSELF: BY_CLIENT, RECORDS_NOTHING: BY_NOBODY}
_EVENT_XID = INT.pack(Xid.EVENT)
_MULTI = INT.pack(Op.MULTI)
_AFTER_XID = 2 * INT.size  # in a request; before it are the length and the xid
_AFTER_ZXID = _AFTER_XID + LONG.size  # in a reply


class _Exchange(NamedTuple):
    """A request whose reply has not left yet."""

    request: bytes
    began_ms: float  # wall clock
    asked: ClientDid | None = None  # a multi, which may delete the ACL of its paths
    answered: ClientDid | None = None  # if a fault keeps its reply waiting


class TraceOwner(Protocol):
    """The node interface that tracing needs."""

    @property
    def service(self) -> Service:
        """The state machine that serves clients."""

    def publish_aside(self, event_note: Note, /) -> None:
        """Publish an event that is neither caused by another nor causes one."""


class TracedClient(Protocol):
    """The client port's side of one connection."""

    conn: Connection | None

    def has_hung_up(self) -> bool:
        """Return whether the client has closed its end."""


class ClientTraces:
    """The traces of one server's connections, and the budgets that they share."""

    def __init__(
        self, owner: TraceOwner, wall_s: Callable[[], float], now_ms: Callable[[], int]
    ) -> None:
        self.owner = owner
        self.wall_s = wall_s
        self.now_ms = now_ms
        self.budgets = {what: Budget(rate) for what, (_, rate) in RATES.items()}
        self.counting: dict[ConnectionTrace, None] = {}  # repeats, or in a gap

    def connected(self, client: TracedClient) -> None:
        """Trace a new connection."""
        if client.conn is not None:
            client.conn.trace = ConnectionTrace(self, client.conn, client.has_hung_up)

    def tick(self) -> None:
        """Record the counts that are due, and end the gaps of clients that are calm."""
        for trace in list(self.counting):
            if not trace.tick(self.now_ms()):
                del self.counting[trace]


class ConnectionTrace:
    """Records one connection; it implements `node.clients.connection.Trace`."""

    def __init__(
        self, traces: ClientTraces, conn: Connection, has_hung_up: Callable[[], bool]
    ) -> None:
        self.has_hung_up = has_hung_up
        self.asked_ms = 0
        self.wants_requests = False
        self.is_proxied = False
        self.recorded_by = ""
        self.name = ""
        self.tag = 0
        self._traces = traces
        self._conn = conn
        self._budgets = {
            what: Budget(rate, traces.budgets[what])
            for what, (rate, _) in RATES.items()
        }
        self._gaps: dict[str, Gap] = {}
        self._repeats = Repeats()
        self._unanswered: dict[int, _Exchange] = {}  # by xid
        self._notes: list[Note] = []  # the service does no I/O, so these wait
        # Each with the number of bytes of output that come before it.
        self._watch_events: deque[tuple[int, object]] = deque()
        self._has_greeted = False

    # --- from the service ---------------------------------------------------------

    def greeted(self, request: ConnectRequest) -> None:
        """Learn from the handshake whether the client is one of labctl's."""
        self.recorded_by = _RECORDERS.get(request.protocol_version, BY_SERVER)
        self.wants_requests = self.recorded_by == BY_SERVER
        self.tag = request.protocol_version
        self.asked_ms = request.timeout_ms
        password = request.password or b""
        name = password.removeprefix(NAME_PREFIX)
        if not request.session and name != password and name.isalnum():
            self.name = name.decode()

    def requested(self, xid: int, frame: bytes) -> None:
        """Keep a request until its reply; pings and logins have negative xids."""
        if xid >= 0 and self._is_within_budget(_LOOKS, REQUESTS):
            is_multi = frame.startswith(_MULTI, _AFTER_XID)
            asked = describe(self._tree, frame, None) if is_multi else None
            self._unanswered[xid] = _Exchange(
                frame, self._traces.wall_s() * 1000, asked
            )

    def skipped(self, count: int) -> None:
        """Count requests in a gap."""
        if gap := self._gaps.get(REQUESTS):
            gap.missed += count

    def watch_set(self, op: str, kind: int, path: str) -> None:
        """Note a new watch."""
        event = WatchRequested(self._conn.session, op, path, kind == RECURSIVE)
        self._queue_watch_event(event)

    def watch_restored(self, kind: int, path: str) -> None:
        """Note a watch of an earlier connection that is set again."""
        event = WatchRestored(self._conn.session, WATCH_KINDS[kind], path)
        self._queue_watch_event(event)

    def watch_removed(self, kind: int, path: str) -> None:
        """Note a watch that has ended without a notification."""
        event = WatchRemoved(self._conn.session, WATCH_KINDS[kind], path)
        self._queue_watch_event(event)

    # --- from the client port and the proxy -----------------------------------------

    def produced(self, output: bytes) -> None:
        """Record the notifications in the server's output, and unhindered replies."""
        if self._unanswered or _EVENT_XID in output or not self._has_greeted:
            offset = 0
            for frame in split_frames(output):
                self._note_watch_events(offset)
                offset += len(frame)
                if not self._has_greeted:  # the handshake's response has no xid
                    self._has_greeted = True
                elif reply_xid(frame) == Xid.EVENT:
                    self._note_notification(frame)
                elif self.is_proxied:
                    self._describe_early(frame)
                else:
                    self._note_reply(frame)
        self._note_watch_events(len(output))
        if self._notes:
            self._publish()

    def delivered(self, frame: bytes) -> None:
        """Record a reply that has passed all faults."""
        self._note_reply(frame)
        self._publish()

    def closed(self) -> None:
        """Record the counts, and the requests that will get no reply."""
        self._note_requests(self._repeats.end())
        while self._unanswered:
            exchange = self._unanswered.pop(next(iter(self._unanswered)))
            if event := describe(self._tree, exchange.request, None):
                self._note_requests([self._completed(event, exchange)])
        for what in list(self._gaps):
            self._end_gap(what)
        self._publish()

    def tick(self, now_ms: int) -> bool:
        """Record what is due; return whether anything is still being counted."""
        if self._repeats.due_ms is not None and now_ms >= self._repeats.due_ms:
            self._note_requests(self._repeats.take())
        for what, gap in list(self._gaps.items()):
            budget = self._budgets[what]
            is_calm = gap.has_calmed(now_ms, budget.rate) and not self._conn.pending
            if is_calm and budget.take(now_ms, _RESUME_TOKENS):
                self._end_gap(what)
            elif gap.is_report_due(now_ms):
                self._note_gap(what, is_over=False)
        self._publish()
        return bool(self._gaps) or self._repeats.due_ms is not None

    # --- events ---------------------------------------------------------------------

    def _queue_watch_event(
        self, event: WatchRequested | WatchRestored | WatchRemoved
    ) -> None:
        """Keep its place among the notifications, which are noted as they leave."""
        if self._is_within_budget(WATCHES, WATCHES):
            shown = event._replace(path=shown_paths(self._tree, [event.path]))
            self._watch_events.append((sum(map(len, self._conn.out)), shown))

    def _note_watch_events(self, offset: int) -> None:
        while self._watch_events and self._watch_events[0][0] <= offset:
            self._note(self._watch_events.popleft()[1])

    def _note_notification(self, frame: bytes) -> None:
        self._note_requests(self._repeats.end())
        if self._is_within_budget(WATCHES, WATCHES) and not self.has_hung_up():
            change, path, *_ = summarize_event(frame)
            shown = shown_paths(self._tree, [path])
            zxid = REPLY_HEADER.unpack_from(frame)[2]
            self._note(WatchFired(self._conn.session, change, shown, zxid))

    def _describe_early(self, reply: bytes) -> None:
        """Describe a reply now; when it is delivered, its znode may be gone."""
        xid = reply_xid(reply)
        if exchange := self._unanswered.get(xid):
            event = describe(self._tree, exchange.request, reply)
            self._unanswered[xid] = exchange._replace(answered=event)

    def _note_reply(self, reply: bytes) -> None:
        _, xid, zxid, _ = REPLY_HEADER.unpack_from(reply)
        exchange = self._unanswered.pop(xid, None)
        if exchange is None:
            return
        now_ms = self._traces.now_ms()
        keys = hash(exchange.request[_AFTER_XID:]), hash(reply[_AFTER_ZXID:])
        if self._repeats.fold(keys, now_ms, exchange.began_ms, zxid):
            self._traces.counting[self] = None
        elif self.has_hung_up():  # `closed` records that it got no reply
            self._unanswered[xid] = exchange
        elif event := exchange.answered or describe(
            self._tree, exchange.request, reply
        ):
            event = self._completed(event, exchange)
            if event.op in WRITE_OPS and event.outcome.is_ok:
                earlier = self._repeats.end()
            else:
                earlier = self._repeats.remember(keys, event, now_ms)
            self._note_requests([*earlier, event])

    def _completed(self, event: ClientDid, exchange: _Exchange) -> ClientDid:
        if (asked := exchange.asked) and HIDDEN in asked.path + "".join(asked.parts):
            event = event._replace(path=asked.path, parts=asked.parts)
        return event._replace(
            node=self._traces.owner.service.settings.sid,
            session=self._conn.session,
            began_ms=round(exchange.began_ms, 3),
            took_ms=round(self._traces.wall_s() * 1000 - exchange.began_ms, 3),
        )

    def _note_requests(self, events: Iterable[ClientDid]) -> None:
        for event in events:
            if self._is_within_budget(REQUESTS, REQUESTS, event.times):
                self._note(event)

    @property
    def _tree(self) -> Tree:
        return self._traces.owner.service.tree

    def _note(self, event: object) -> None:
        self._notes.append(note(event, EXTERNAL_CAUSE))

    def _publish(self) -> None:
        notes, self._notes = self._notes, []
        for event_note in notes:
            self._traces.owner.publish_aside(event_note)

    # --- gaps -----------------------------------------------------------------------

    def _is_within_budget(self, budget: str, what: str, count: int = 1) -> bool:
        """Take one token, or else count messages of this kind as missed."""
        if what not in self._gaps:
            now_ms = self._traces.now_ms()
            if self._budgets[budget].take(now_ms):
                return True
            self._begin_gap(what, now_ms)
        self._gaps[what].missed += count
        return False

    def _begin_gap(self, what: str, now_ms: int) -> None:
        gap = self._gaps[what] = Gap(now_ms)
        self._note_gap(what, is_over=False)
        self._traces.counting[self] = None
        if what == REQUESTS:
            self.wants_requests = False
            gap.missed += sum(event.times for event in self._repeats.end())
            gap.missed += len(self._unanswered)
            self._unanswered.clear()

    def _end_gap(self, what: str) -> None:
        self._note_gap(what, is_over=True)
        del self._gaps[what]
        if what == REQUESTS:
            self.wants_requests = True

    def _note_gap(self, what: str, *, is_over: bool) -> None:
        missed = self._gaps[what].missed
        self._note(ClientUnrecorded(self._conn.session, what, missed, is_over))
