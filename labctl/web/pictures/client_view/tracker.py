"""Follows every session through a recording."""

from collections import Counter
from fnmatch import fnmatchcase
from itertools import count
from math import inf

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.ensemble import links_of
from labctl.core.events.fault_kinds import ClientFault, Hold
from labctl.core.events.lab_events import ProgramChanged, ProgramPrinted, VerbGiven
from labctl.core.events.requests import client_of
from labctl.core.events.sessions import Sessions, is_of_program
from labctl.core.events.settled import blocked_links
from labctl.web.pictures.client_view.frame import Program
from labctl.web.pictures.client_view.session import Session
from labctl.web.pictures.client_view.trees import Tree, Trees
from node import client_events, events, fault_events, service_events
from node.client_events import ClientDid, ClientUnrecorded
from node.zxid import show

_SESSIONS_MAX = 100  # further ones are only counted, unless they are named


class SessionTracker:
    """The open sessions, and the ended ones that are still drawn."""

    def __init__(self) -> None:
        self.by_id: dict[int, Session] = {}
        self.former_names: dict[int, str] = {}  # of named clients' earlier sessions
        self.java: set[int] = set()  # these servers do not record their connections
        # By session and fault: how late its notifications are; 0 if they are held.
        self._delays: dict[tuple[int, str], int] = {}
        self._decided = Tree()
        self._requests: dict[str, str] = {}  # by client: the last one, as typed
        self._restarts: Counter[str] = Counter()  # by client, after a crash
        self._programs: dict[str, Program] = {}  # by name
        self.skipped: set[int] = set()  # open sessions beyond the limit

    def update(
        self, record: events.Record, state: ClusterState, trees: Trees, names: Sessions
    ) -> None:
        """Apply one record, which `state`, `trees` and `names` already include."""
        event = record.event
        peer = state.peers.get(record.node)
        match event:
            case VerbGiven(verb="do", words=("--client", name, request)):
                self._requests[name] = request
                self._set_aside_crashed(name)
            case ProgramChanged() | ProgramPrinted():
                self._update_program(event)
            case _:
                pass
        session_id = self.subject_of(event)
        if isinstance(event, events.SessionOpened):
            is_named = session_id in names.named
            self._open(event, record.node, names.names[session_id] if is_named else "")
        elif isinstance(event, events.SessionClosed) and not (peer and peer.serving):
            pass  # a server that stops serving also applies what was never committed
        elif isinstance(event, ClientUnrecorded) and session_id in self.by_id:
            self.by_id[session_id] = self.by_id[session_id].with_gap(event)
        elif session_id in self.by_id:
            self.by_id[session_id] = self._after(record, session_id, trees)
        elif isinstance(event, ClientDid) and session_id and not event.by_server:
            # A Java server records no session.
            self._add(session_id, Session(0, event.node).with_reply(event, trees))
        if isinstance(event, ClientDid) and client_of(event):
            self._name(session_id, event.client)
        if trees.decided is not self._decided:
            self._commit(trees.decided)
        self._number_active(event, trees.decided, names)
        self._delays = {
            key: ms for key, ms in self._delays.items() if key[1] in state.faults
        }
        for key, session in self.by_id.items():
            if not session.end:
                self.by_id[key] = _with_connection(key, session, record, state)
                self._deliver(key, record.at_ms, state, trees)

    def subject_of(self, event: object) -> int:
        """Return the session that an event is about; 0 for none."""
        match event:
            case VerbGiven(verb="do", words=("--client", name, _)):
                return self._session_of(name)
            case VerbGiven(verb="disconnect", words=(target, "--crash")):
                return self._session_of(target.removeprefix("client:"))
            case ProgramChanged(client=name) | ProgramPrinted(client=name):
                return self._session_of(name)
            case events.TxnsProposed():
                return self._refused_session(event)
            case _:
                session_id: int = getattr(event, "session", 0)
        if session_id or not isinstance(event, ClientDid) or event.client == "call":
            return session_id
        # An unanswered request has no session, and neither has one of an older release.
        if name := client_of(event):
            return self._session_of(name)
        for key, session in reversed(self.by_id.items()):
            if session.server == event.node and not session.is_named:
                return key
        return 0

    def _refused_session(self, event: events.TxnsProposed) -> int:
        """Return an expired session whose write the leader has turned into an error."""
        for key, changes in zip(event.sessions, event.changes, strict=False):
            session = self.by_id.get(key)
            if session and session.end in ("unnoticed", "expired") and not changes:
                return key
        return 0

    def _session_of(self, name: str) -> int:
        keys = (key for key, s in self.by_id.items() if s.is_named and s.name == name)
        return next(keys, 0)

    def _update_program(self, event: ProgramChanged | ProgramPrinted) -> None:
        """Apply an event to every session of the program's present run."""
        name = event.client
        program = self._programs.get(name, Program(name))
        has_ended = False
        if isinstance(event, ProgramPrinted):
            program = program._replace(last_line=event.line)
        elif event.state == "started":
            self._set_aside_crashed(name)
            self._programs[name] = Program(name)
            return
        else:
            program = program._replace(is_paused=event.state == "paused")
            has_ended = event.is_end
        self._programs[name] = program
        for key, session in self.by_id.items():
            is_its_own = session.program and session.program.name == name
            if is_its_own and not session.has_crashed:
                updated = session._replace(program=program)
                is_crash = has_ended and session.end != "closed"
                self.by_id[key] = updated.crashed() if is_crash else updated

    def _set_aside_crashed(self, name: str) -> None:
        """Free the name of a crashed client that starts again; A's card becomes A#1."""
        key = self._session_of(name)
        if key and self.by_id[key].has_crashed:
            self._restarts[name] += 1
            label = f"{name}#{self._restarts[name]}"
            self.by_id[key] = self.by_id[key]._replace(name=label, is_named=False)
            self.former_names[key] = label

    def _commit(self, tree: Tree) -> None:
        ended = self._decided.sessions - tree.sessions
        has_changed = tree.znodes != self._decided.znodes
        self._decided = tree
        self.skipped -= ended
        for key, session in self.by_id.items():
            if key in ended:
                self.by_id[key] = session.ended()
            elif has_changed and session.notice and session.reply is None:
                # Its requests are not recorded, so none would replace the old news.
                self.by_id[key] = session._replace(notice=None)

    def _open(self, event: events.SessionOpened, sid: int, name: str) -> None:
        if known := self.by_id.get(event.session):
            self.by_id[event.session] = known.connected_to(sid)._replace(
                timeout_ms=event.timeout_ms, is_expiring=False
            )
        elif name or len(self.by_id) < _SESSIONS_MAX:
            is_outside = event.recorded_by == client_events.BY_SERVER
            session = Session(event.timeout_ms, sid, is_outside=is_outside)
            if is_of_program(event):
                session = session._replace(program=self._programs.get(name))
            self._add(event.session, session)
            # Anybody may connect during a named client's command; its reply will tell.
            if name and all(s.end or s.name != name for s in self.by_id.values()):
                self._name(event.session, name)
                request = self._requests.pop(name, "")  # it came before its session
                session = self.by_id[event.session]
                self.by_id[event.session] = session._replace(request=request)
        else:
            self.skipped.add(event.session)

    def _add(self, session_id: int, session: Session) -> None:
        """Add a session, and forget the clients without a name that have left."""
        self.by_id = {
            key: other
            for key, other in self.by_id.items()
            if other.is_named or (other.timeout_ms and not other.end)
        }
        self.by_id[session_id] = session

    def _name(self, session_id: int, name: str) -> None:
        """Give a session its client's name, and the place of that client's last one."""
        session = self.by_id.get(session_id)
        if session is None or (session.is_named and session.name == name):
            return
        for key, other in list(self.by_id.items()):
            if other.name == name:
                if other.end:
                    self.former_names[key] = name
                self.by_id[key] = other._replace(
                    name="", is_named=False, request="", reply=None
                )
                session = session._replace(number=other.number + bool(other.end))
        self.by_id[session_id] = session._replace(name=name, is_named=True)

    def _number_active(self, event: object, tree: Tree, names: Sessions) -> None:
        """Name the sessions that have done something, so that they are drawn."""
        unnamed = {key: s for key, s in self.by_id.items() if not (s.name or s.end)}
        if not unnamed:
            return
        active = {stat.owner for stat in tree.znodes.values()}
        if isinstance(event, events.TxnsProposed):
            writes = zip(event.sessions, event.requests, strict=False)
            active.update(key for key, request in writes if request)
        for key, session in unnamed.items():
            is_taken = any(s.name == names.name_of(key) for s in self.by_id.values())
            if is_taken and session.program:  # it has several sessions at once
                label = self._free_label(session.program.name)
                self.by_id[key] = session._replace(name=label)
                continue
            if is_taken and key in names.named:
                names.renumber(key)
            is_active = session.reply or session.watches or key in active
            if is_active or session.is_outside or key in names.named:
                self.by_id[key] = session._replace(name=names.name_of(key))

    def _free_label(self, name: str) -> str:
        taken = {session.name for session in self.by_id.values()}
        labels = (f"{name}.{number}" for number in count(2))
        return next(label for label in labels if label not in taken)

    def _after(self, record: events.Record, session_id: int, trees: Trees) -> Session:
        session = self.by_id[session_id]
        match event := record.event:
            case VerbGiven(verb="disconnect"):
                return session.crashed()
            case VerbGiven(words=words):
                return session._replace(request=words[-1])
            case ClientDid():
                if event.session and not session.end and event.node in self.java:
                    session = session._replace(server=event.node)
                return session.with_reply(event, trees)
            case client_events.WatchRequested():
                return session.with_watch(event, trees.on(record.node))
            case client_events.WatchFired() if record.node == session.server:
                return session.with_fired(event, record.at_ms)
            case events.ClientLost() if record.node == session.server:
                return session.connected_to(None)
            case events.SessionExpired() | fault_events.SessionRevoked():
                return session._replace(is_expiring=True)
            case events.SessionClosed():
                return session.ended()
            case events.SessionRefused(why="expired") if not session.has_crashed:
                return session.told_of_expiry()
            case fault_events.MessageDelayed(messages="events" | "replies"):
                self._delays[session_id, event.fault] = event.delay_ms
            case _:
                pass
        return session

    def _deliver(
        self, session_id: int, now_ms: float, state: ClusterState, trees: Trees
    ) -> None:
        """Hand over the notifications that no fault keeps from the client."""
        session = self.by_id[session_id]
        tree = trees.on(session.server)
        sent = [watch for watch in session.watches if watch.is_on_its_way(tree)]
        if not sent or session.is_paused or is_cut_off(session_id, session, state):
            return
        for watch in sent:
            if now_ms - watch.fired_ms >= self._delay_ms(session_id, watch.path, state):
                session = session.with_notice(watch, tree)
        self.by_id[session_id] = session

    def _delay_ms(self, session_id: int, path: str, state: ClusterState) -> float:
        """Return how long a notification takes; it also queues behind a late reply."""
        delays = [ms for (key, _), ms in self._delays.items() if key == session_id]
        delays += [
            fault.delay.ms
            for fault in faults_of(session_id, self.by_id[session_id], state)
            if fault.messages == "events"
            and fnmatchcase(path, fault.selection.path or "*")
        ]
        return inf if 0 in delays else max(delays, default=-inf)


def faults_of(
    session_id: int, session: Session, state: ClusterState
) -> list[ClientFault]:
    """Return the active faults between a client and the servers."""
    kinds = (fault.what for fault in state.faults.values())
    client_faults = (kind for kind in kinds if isinstance(kind, ClientFault))
    name = session.program.name if session.program else ""
    return [fault for fault in client_faults if fault.selects(show(session_id), name)]


def cuts_of(session_id: int, session: Session, state: ClusterState) -> list[str]:
    """Return the ids of the faults that isolate a client."""
    cuts = [f for f in faults_of(session_id, session, state) if f.action == "isolate"]
    return [name for name, fault in state.faults.items() if fault.what in cuts]


def is_cut_off(session_id: int, session: Session, state: ClusterState) -> bool:
    """Return whether nothing passes between a client and any server."""
    return bool(cuts_of(session_id, session, state))


def _with_connection(
    session_id: int, session: Session, record: events.Record, state: ClusterState
) -> Session:
    """Drop a connection whose server has stopped, and start or stop the timeout."""
    if session.server is not None:
        peer = state.peers.get(session.server)
        stops = isinstance(
            record.event, events.ServingStopped | service_events.ReadOnlyStopped
        )
        if not (peer and peer.up) or (stops and record.node == session.server):
            session = session.connected_to(None)
    since_ms = session.silent_since_ms
    if _is_heard(session_id, session, state):
        return session if since_ms is None else session._replace(silent_since_ms=None)
    if since_ms is None or isinstance(record.event, events.LeaderEstablished):
        return session._replace(silent_since_ms=record.at_ms)
    return session


def _is_heard(session_id: int, session: Session, state: ClusterState) -> bool:
    """Return whether a client's pings reach the leader."""
    sid = session.server
    if sid is None or state.peers[sid].paused or session.is_paused:
        return False
    if not state.faults:
        return True
    if any(fault.stops_pings for fault in faults_of(session_id, session, state)):
        return False
    leader = state.leader()
    if leader is None:
        return True
    # A follower reports its sessions in its answer to the leader's ping.
    links = {(sid, leader.sid), (leader.sid, sid)}
    held = {
        (leader.sid, to) for fault, to in leader.held_commits if fault in state.faults
    }
    for link_fault in state.faults.values():
        if link_fault.what == Hold():
            held |= links_of(link_fault)
    return links.isdisjoint(held | blocked_links(state))
