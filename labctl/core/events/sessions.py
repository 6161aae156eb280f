"""Follows the sessions of a recording. Every view of clients reads them here.

One server's event is only evidence, and `update` returns what has really changed:

- A session ends when its close is committed. An expiry is only a proposal, and a server
  that stops serving also applies the uncommitted tail of its log.
- A session has one connection, the latest. A server that was paused or cut off goes on
  reporting older ones, and handshakes that their clients gave up long ago.
- That connection lasts until its own server learns of the session's end.
- A paused server does not see a client leave, so it cannot say when or why that was.
- Watches belong to that connection, and end with it unless the client sets them again.
"""

from collections.abc import Collection, Iterable
from copy import copy
from fnmatch import fnmatchcase
from math import inf
from typing import Self

from labctl.core.events.cluster_state import ClusterState, advance
from labctl.core.events.lab_events import (
    NodeEnded,
    NodePaused,
    NodeResumed,
    NodeWiped,
    ProgramChanged,
    ProgramConnected,
    VerbGiven,
)
from labctl.core.events.requests import client_of
from labctl.core.events.session import (
    LEFT,
    OVER,
    PAUSED,
    Session,
    SessionChange,
    Watch,
    spent_by,
)
from labctl.core.events.session_owners import Owners
from labctl.core.events.trees import Trees
from node.events import events, fault_events, service_events
from node.events.client_events import (
    ClientDid,
    ClientUnrecorded,
    WatchFired,
    WatchRemoved,
    WatchRequested,
    WatchRestored,
)
from node.events.events import ClientLost, Record, SessionClosed, SessionOpened
from node.outcome import NO_REPLY

_CATCHING_UP_MS = 2000  # for a server that resumes to find its closed connections


class Sessions:
    """The sessions of a recording, up to the last record that was applied."""

    def __init__(self) -> None:
        self.owners = Owners()
        self.trees = Trees()
        self.by_id: dict[int, Session] = {}  # also those that are over
        self.programs: dict[str, ProgramChanged] = {}  # the latest event of each
        self.unnamed: set[str] = set()  # programs whose latest session is not known
        self._present: dict[int, None] = {}  # open or connected; the oldest first
        self._latest: dict[str, int] = {}  # by short name
        self._tails: dict[int, tuple[SessionClosed, ...]] = {}  # by server
        self._delayed: set[tuple[int, str]] = set()  # a session, and its fault
        self._changes: list[SessionChange] = []  # by the last record

    @classmethod
    def of(cls, records: Iterable[Record], cluster: ClusterState) -> Self:
        """Return the sessions after these records, which begin with this state."""
        sessions = cls()
        for record in records:
            cluster = advance(cluster, record)
            sessions.update(record, cluster)
        return sessions

    def fork(self) -> Self:
        """Return an independent copy."""
        fork = copy(self)
        parts = fork.owners, fork.trees = copy(self.owners), copy(self.trees)
        for part in (*parts, fork):
            vars(part).update({key: copy(value) for key, value in vars(part).items()})
        return fork

    # --- questions ------------------------------------------------------------------

    def get(self, session_id: int) -> Session:
        """Return a session; a blank one if the recording lacks its start."""
        return self.by_id.get(session_id) or Session(session_id)

    def name_of(self, session_id: int) -> str:
        """Return a session's short name; "" if the recording lacks the session."""
        return self.owners.name_of(session_id)

    def latest_of(self, name: str) -> Session:
        """Return the newest session that the client of this name has learned of."""
        return self.get(self._latest.get(name, 0))

    def open(self) -> list[Session]:
        """Return the sessions that are not over, the oldest first."""
        return [session for session in self._all_present() if not session.is_over]

    def count(self) -> int:
        """Return how many sessions are open or have a connection."""
        return len(self._present)

    def connected(self) -> list[Session]:
        """Return the sessions that have a connection."""
        return [it for it in self._all_present() if it.server is not None]

    def of_programs(self, names: Collection[str]) -> list[Session]:
        """Return the open sessions of these programs, also of their earlier runs."""
        return [session for session in self.open() if session.program in names]

    def ephemerals_of(self, session_id: int) -> list[str]:
        """Return the committed znodes of a session, the oldest first."""
        ephemerals = self.trees.decided.ephemerals
        return [path for path, owner in ephemerals.items() if owner == session_id]

    def confirms(self, record: Record) -> bool:
        """Return False if a record reports the end of a session that is not over."""
        event = record.event
        return not isinstance(event, SessionClosed) or self.get(event.session).is_over

    def as_received(self, record: Record) -> Record:
        """Return a request without its reply, if its client had left that server."""
        event = record.event
        if not (isinstance(event, ClientDid) and event.by_server and event.times == 1):
            return record
        if self.get(event.session).last_server in (None, record.node):
            return record
        lost = event._replace(result=str(NO_REPLY), created="", children="", zxid=0)
        return record._replace(event=lost)

    def is_lasting(self, session: Session) -> bool:
        """Return whether its client is one to follow, unlike that of a single `do`."""
        return session.is_outside or session.id in self.owners.named

    def is_paused(self, session: Session) -> bool:
        """Return whether its program is paused."""
        latest = self.programs.get(session.program)
        return latest is not None and latest.state == "paused" and not session.is_orphan

    def is_silent(self, session: Session, cluster: ClusterState) -> bool:
        """Return whether its client sends no pings that could reach a server."""
        faults = session.faults(cluster).values()
        is_held = any(fault.stops_pings for fault in faults)
        is_gone = session.is_orphan or session.is_replaced
        return is_gone or self.is_paused(session) or is_held

    def delays_ms(
        self, session: Session, path: str, cluster: ClusterState
    ) -> dict[str, float]:
        """Return the faults that keep a notification from its client, and how long."""
        delays: dict[str, float] = {}
        for name, fault in session.faults(cluster).items():
            is_selected = fnmatchcase(path, fault.selection.path or "*")
            is_behind_reply = (session.id, name) in self._delayed
            if fault.action == "isolate":
                delays[name] = inf
            elif is_behind_reply or (fault.messages == "events" and is_selected):
                delays[name] = fault.delay.ms or inf
        return delays

    # --- records --------------------------------------------------------------------

    def update(self, record: Record, cluster: ClusterState) -> list[SessionChange]:
        """Apply the record that has led to this state; return what it has changed."""
        self._changes = []
        self.owners.update(record)
        self._commit(record, cluster)
        if getattr(record.event, "session", 0):
            self._apply_to_session(record, self.get(record.event.session), cluster)
        else:
            self._apply_to_all(record)
        return self._changes

    def _commit(self, record: Record, cluster: ClusterState) -> None:
        """End the sessions whose closes the trees show to be committed."""
        before = self.trees.decided
        self.trees.update(record, cluster)
        after = self.trees.decided
        # Otherwise a `SessionClosed` follows, with the right number of znodes.
        is_known = after.is_complete or isinstance(
            record.event, events.LeaderEstablished
        )
        if after is before or not is_known:
            return
        for session_id in sorted(before.sessions - after.sessions):
            if not after.continues(before) and not self.get(session_id).is_over:
                self._put(self.get(session_id)._replace(is_lost=True))
            count = len(self._deleted_with(session_id))
            self._end(record, SessionClosed(session_id, count))

    def _apply_to_session(
        self, record: Record, session: Session, cluster: ClusterState
    ) -> None:
        peer = cluster.peers.get(record.node)
        match record.event:
            case SessionOpened():
                self._connect(record, session, is_up=peer is None or peer.up)
            case events.SessionExpired() | fault_events.SessionRevoked():
                if not (session.is_over or is_deposed(record.node, cluster)):
                    self._put(session._replace(expiry=record))
            case SessionClosed():
                is_serving = peer is None or peer.serving
                is_local = session.kept_by == record.node
                self._close(record, is_committed=is_serving or is_local)
                if record.node == session.server:
                    self._disconnect(record, self.get(session.id), OVER)
            case events.SessionRefused(why="expired", is_abandoned=False):
                self._refuse(record, session, cluster)
            case service_events.SessionKept():
                self._put(session._replace(kept_by=record.node))
            case service_events.SessionUpgraded():
                self._put(session._replace(kept_by=None))
            case ClientDid(by_server=False):
                self._apply_own_request(record, session)
            case WatchFired() if peer and not peer.up:  # sent as its server was killed
                self._change(record, session, session)
            case _ if record.node == session.server:
                self._apply_to_connection(record, session)
            case _:
                pass

    def _apply_to_connection(self, record: Record, session: Session) -> None:
        """Apply an event of the server that a session is connected to."""
        match event := record.event:
            case ClientLost() if event.client != session.address:
                pass
            case ClientLost(why="" | "not-serving" | "moved"):
                self._disconnect(record, session, event.why)
            case ClientLost() | fault_events.ClientDisconnected():
                self._change(record, session, session.disconnected())
            case fault_events.MessageDelayed(messages="events" | "replies"):
                self._delayed.add((session.id, event.fault))
            case ClientUnrecorded():
                self._put(_with_gap(session, event))
            case WatchRequested(op="get" | "children") if (
                not session.recorded_by and self.trees.on(record.node).lacks(event.path)
            ):
                pass  # up to 0.9.0, servers recorded it although the read failed
            case WatchRequested() | WatchRestored() | WatchRemoved() | WatchFired():
                watches = _watches_after(session.watches, event)
                self._change(record, session, session._replace(watches=watches))
            case _:
                pass

    def _apply_to_all(self, record: Record) -> None:
        match event := record.event:
            case ProgramChanged():
                self._apply_to_program(event)
            case ProgramConnected() if event.unnamed_on:
                self.unnamed.add(event.client)
            case VerbGiven(verb="disconnect", words=(target, "--crash")):
                self._orphan([self.latest_of(target.removeprefix("client:"))])
            case ClientDid() if event.outcome.error == "SESSION_EXPIRED":
                self._apply_own_request(record, self.latest_of(client_of(event)))
            case NodeEnded(sid=sid):
                self._drop_clients(record._replace(node=sid))
            case NodePaused(sid=sid):
                self._lose_sight(sid, inf)
            case NodeResumed(sid=sid):
                self._lose_sight(sid, record.at_ms + _CATCHING_UP_MS)
            case events.NodeStarted():
                self._drop_clients(record)
            case events.ServingStopped() | service_events.ReadOnlyStopped():
                self._drop_clients(record, why="not-serving")
            case events.SyncReceived(mode="TRUNC" | "SNAP") | NodeWiped():
                self._tails.pop(getattr(event, "sid", record.node), None)
            case events.LeaderEstablished() | events.ServingClients():
                self._commit_tail(record)
            case _:
                pass

    def _apply_to_program(self, event: ProgramChanged) -> None:
        self.programs[event.client] = event
        if event.is_end or event.state == "started":
            self.unnamed.discard(event.client)
            known = [*self.by_id.values()]
            self._orphan(it for it in known if it.program == event.client)

    def _connect(self, record: Record, session: Session, *, is_up: bool) -> None:
        event: SessionOpened = record.event
        opened = session._replace(
            timeout_ms=event.timeout_ms,
            recorded_by=event.recorded_by,
            program=self.owners.program_of.get(session.id, ""),
        )
        if event.is_abandoned:
            if not event.reattached:
                self._change(record, session, opened._replace(is_orphan=True))
            elif record.node == session.server:
                self._disconnect(record, session)  # the attempt has displaced it
            return
        if session.server is not None:
            self._disconnect(record._replace(node=session.server), session, LEFT)
        if session.id not in self.by_id:
            self._begin(session.id)
            latest = self.programs.get(opened.program)
            opened = opened._replace(is_orphan=latest is not None and latest.is_end)
        # Up to 0.10.0, servers recorded neither `asked_ms` nor restored watches.
        is_blind = event.reattached and event.asked_ms < 0
        opened = opened.disconnected()._replace(
            last_server=record.node,
            is_replaced=False,
            is_in_gap=False,
            has_unknown_watches=is_blind,
        )
        opened = opened._replace(server=record.node, address=event.client)
        self._change(record, session.disconnected(), opened)
        if not is_up:  # its server has answered in its last moment
            self._disconnect(record, opened)

    def _begin(self, session_id: int) -> None:
        """Make a new session its client's latest."""
        name = self.name_of(session_id)
        earlier = self.latest_of(name)
        if earlier.id and earlier.server is None:
            self._put(earlier._replace(is_replaced=True))
        self._latest[name] = session_id
        self.unnamed.discard(name)

    def _refuse(self, record: Record, session: Session, cluster: ClusterState) -> None:
        """Apply a server's answer that a session has expired."""
        if session.server is not None and session.is_over:
            self._disconnect(record._replace(node=session.server), session, LEFT)
        told = self.get(session.id)._replace(is_told=True)
        self._put(told)
        if not (told.is_over or told.expiry or is_deposed(record.node, cluster)):
            self._put(
                told._replace(is_lost=not self.trees.java)
            )  # Java's close is unseen
            self._end(record, SessionClosed(session.id, 0))

    def _apply_own_request(self, record: Record, session: Session) -> None:
        """Apply what a client of labctl has recorded; a Java server records nothing."""
        request: ClientDid = record.event
        if not session.id:
            return
        if request.outcome.error == "SESSION_EXPIRED":
            self._put(session._replace(is_told=True))
            if self.trees.java:
                self._end(record, SessionClosed(session.id, 0))
        elif request.node in self.trees.java and not session.is_over:
            self._latest[self.name_of(session.id)] = session.id
            moved = session.disconnected()._replace(server=request.node)
            self._put(moved._replace(has_unknown_watches=True))

    def _orphan(self, sessions: Iterable[Session]) -> None:
        for session in sessions:
            if session.id:
                self._put(session._replace(is_orphan=True))

    def _drop_clients(self, record: Record, why: str = "") -> None:
        """End the connections and the local sessions of the record's server."""
        for session in self._all_present():
            if session.server == record.node:
                self._disconnect(record, session, why)
            if session.kept_by == record.node:
                self._put(self.get(session.id)._replace(is_lost=True))
                self._end(record, SessionClosed(session.id, 0))

    def _lose_sight(self, sid: int, until_ms: float) -> None:
        for session in self._all_present():
            if session.server == sid:
                self._put(session._replace(unseen_until_ms=until_ms))

    def _disconnect(self, record: Record, session: Session, why: str = "") -> None:
        if record.at_ms < session.unseen_until_ms and why not in (LEFT, OVER):
            why = PAUSED
        lost = ClientLost(session.id, session.address, why)
        self._change(record._replace(event=lost), session, session.disconnected())

    def _close(self, record: Record, *, is_committed: bool) -> None:
        if is_committed:
            self._end(record, record.event)
        else:
            self._tails[record.node] = (*self._tails.get(record.node, ()), record.event)

    def _commit_tail(self, record: Record) -> None:
        """A server serves again, so all that it has applied is committed."""
        for close in self._tails.pop(record.node, ()):
            self._end(record, close)
        if isinstance(record.event, events.LeaderEstablished):
            for session in self.open():  # a new leader gives each a whole timeout
                self._put(session._replace(expiry=None))

    def _end(self, record: Record, close: SessionClosed) -> None:
        session = self.get(close.session)
        if not session.is_over:
            ended = session._replace(is_over=True)
            if session.server in self.trees.java:  # it will report nothing
                ended = ended.disconnected()
            deleted = self._deleted_with(session.id)
            self._change(record._replace(event=close), session, ended, deleted)

    def _deleted_with(self, session_id: int) -> tuple[str, ...]:
        """Return its ephemeral znodes, whether or not the trees have its close yet."""
        gone = (p for p, owner in self.trees.deleted.items() if owner == session_id)
        return (*gone, *self.ephemerals_of(session_id))

    def _change(
        self,
        record: Record,
        before: Session,
        after: Session,
        deleted: tuple[str, ...] = (),
    ) -> None:
        self._put(after)
        self._changes.append(SessionChange(record, before, after, deleted))

    def _put(self, session: Session) -> None:
        self.by_id[session.id] = session
        if session.is_over and session.server is None:
            self._present.pop(session.id, None)
        else:
            self._present[session.id] = None

    def _all_present(self) -> list[Session]:
        return [self.by_id[session_id] for session_id in self._present]


def is_deposed(sid: int, cluster: ClusterState) -> bool:
    """Return whether a server has yet to learn of a newer leader."""
    epochs = {it: peer.epoch for it, peer in cluster.peers.items()}
    # Not the lab's highest epoch ever, since wiped servers begin again with 1.
    return 0 < epochs.get(sid, 0) < max(epochs.values(), default=0)


def _watches_after(
    watches: frozenset[Watch],
    event: WatchRequested | WatchRestored | WatchRemoved | WatchFired,
) -> frozenset[Watch]:
    match event:
        case WatchRequested():
            return watches | {Watch.set_by(event)}
        case WatchRestored():
            return watches | {Watch(event.path, event.kind)}
        case WatchRemoved():
            return watches - {Watch(event.path, event.kind)}
        case WatchFired():
            return watches - spent_by(event)


def _with_gap(session: Session, gap: ClientUnrecorded) -> Session:
    if gap.what == "requests":
        return session._replace(is_in_gap=not gap.is_over)
    return session._replace(watches=frozenset(), has_unknown_watches=True)
