"""Keeps a card for each session of a recording that is drawn."""

from collections import Counter
from collections.abc import Sequence
from itertools import count
from math import inf

from labctl.base.console.glyphs import one_line
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.fault_kinds import Hold
from labctl.core.events.lab_events import ProgramChanged, ProgramPrinted, VerbGiven
from labctl.core.events.requests import client_of
from labctl.core.events.session import CHILDREN, Session, SessionChange, spent_by
from labctl.core.events.session_owners import Owners
from labctl.core.events.sessions import Sessions
from labctl.core.events.settled import blocked_links
from labctl.core.events.trees import Tree
from labctl.core.events.verdict.ensemble import links_of
from labctl.web.pictures.client_view.card import Card, Notification
from labctl.web.pictures.client_view.frame import Notice, Program
from node.events import events
from node.events.client_events import ClientDid, ClientUnrecorded, WatchFired

_NOTIFICATIONS_MAX = 200  # that wait for one client
_CARDS_MAX = 100  # further sessions are only counted, unless they are named


class Cards:
    """The cards of the open sessions, and of the ended ones that are still drawn."""

    def __init__(self) -> None:
        self.by_id: dict[int, Card] = {}
        self.former_names: dict[int, str] = {}  # of named clients' earlier sessions
        self.skipped: set[int] = set()  # open sessions beyond the limit
        self.programs: dict[str, Program] = {}  # the latest run of each, by name
        self._decided = Tree()
        self._requests: dict[str, str] = {}  # by client: the last one, as typed
        self._restarts: Counter[str] = Counter()  # by client, after a crash

    def update(
        self,
        record: events.Record,
        changes: Sequence[SessionChange],
        state: ClusterState,
        sessions: Sessions,
    ) -> None:
        """Apply one record, which `state` and `sessions` already include."""
        event = record.event
        self._drop_old_notices(sessions.trees.decided)
        match event:
            case VerbGiven(verb="do", words=("--client", name, request)):
                self._requests[name] = request
                self._set_aside_crashed(name)
            case ProgramChanged() | ProgramPrinted():
                self._update_program(event)
            case _:
                pass
        for change in changes:
            self._apply_change(change, sessions.owners)
        self._apply_request(event, sessions)
        for key, card in self.by_id.items():
            if card.session is not sessions.by_id.get(key, card.session):
                self.by_id[key] = card.following(sessions.by_id[key])
        self._number_active(event, sessions.trees.decided, sessions.owners)
        for key, card in self.by_id.items():
            if not card.end:
                counted = _with_silence(card, record, state, sessions)
                self.by_id[key] = _delivered(counted, record.at_ms, state, sessions)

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
        for key, card in reversed(self.by_id.items()):
            if card.server == event.node and not card.is_named:
                return key
        return 0

    def _refused_session(self, event: events.TxnsProposed) -> int:
        """Return an expired session whose write the leader has turned into an error."""
        for key, changes in zip(event.sessions, event.changes, strict=False):
            card = self.by_id.get(key)
            if card and card.end in ("unnoticed", "expired") and not changes:
                return key
        return 0

    def _session_of(self, name: str) -> int:
        keys = (key for key, s in self.by_id.items() if s.is_named and s.name == name)
        return next(keys, 0)

    def _update_program(self, event: ProgramChanged | ProgramPrinted) -> None:
        """Apply an event to every session of the program's present run."""
        name = event.client
        program = self.programs.get(name, Program(name))
        if isinstance(event, ProgramPrinted):
            program = program._replace(last_line=event.line)
        elif event.state == "started":
            self._set_aside_crashed(name)
            self.programs[name] = Program(name)
            return
        elif event.is_end:
            program = program._replace(
                is_paused=False,
                end=_end_of(program, event),
                code=abs(event.code),
                error=one_line(event.last_error),
            )
        elif event.state == "stopping":
            program = program._replace(is_paused=False, is_stopping=True)
        else:
            program = program._replace(is_paused=event.state == "paused")
        self.programs[name] = program
        for key, card in self.by_id.items():
            if card.session.program == name and not card.is_given_up:
                self.by_id[key] = card._replace(program=program)

    def _set_aside_crashed(self, name: str) -> None:
        key = self._session_of(name)
        if key and self.by_id[key].has_crashed:
            self._set_aside(name)

    def _set_aside(self, name: str) -> None:
        """Free a client's name for its next session; A's card becomes A#1."""
        key = self._session_of(name)
        self._restarts[name] += 1
        label = f"{name}#{self._restarts[name]}"
        self.by_id[key] = self.by_id[key]._replace(name=label, is_named=False)
        self.former_names[key] = label

    def _drop_old_notices(self, tree: Tree) -> None:
        """No request replaces the news of a client whose requests are not recorded."""
        before, self._decided = self._decided, tree
        if tree is not before and tree.znodes != before.znodes:
            for key, card in self.by_id.items():
                if card.notice and card.reply is None:
                    self.by_id[key] = card._replace(notice=None)

    def _apply_change(self, change: SessionChange, owners: Owners) -> None:
        event, session = change.record.event, change.after
        card = self.by_id.get(session.id)
        if session.is_over:
            self.skipped.discard(session.id)
        if card is None and isinstance(event, events.SessionOpened):
            if not (event.is_abandoned or session.is_over):
                is_named = session.id in owners.named
                self._open(session, owners.name_of(session.id) if is_named else "")
        elif card and isinstance(event, WatchFired):
            spent = change.before.watches & spent_by(event)
            is_for_children = {watch.kind for watch in spent} == {CHILDREN}
            notice = Notice(event.path, event.change)
            sent = Notification(
                notice, is_for_children, change.record.at_ms, event.zxid
            )
            notifications = (*card.notifications, sent)[-_NOTIFICATIONS_MAX:]
            self.by_id[session.id] = card._replace(notifications=notifications)

    def _apply_request(self, event: object, sessions: Sessions) -> None:
        key = self.subject_of(event)
        is_own_reply = isinstance(event, ClientDid) and not event.by_server
        if key and key not in self.by_id and is_own_reply:  # as on a Java server
            self._add(Card(sessions.get(key)))
        if (card := self.by_id.get(key)) is None:
            return
        match event:
            case VerbGiven(verb="do", words=words):
                self.by_id[key] = card._replace(request=words[-1])
            case ClientUnrecorded():
                self.by_id[key] = card.with_gap(event)
            case ClientDid() if not card.has_crashed:
                self.by_id[key] = card.with_reply(event, sessions.trees)
                if client_of(event):
                    self._name(key, event.client)
            case _:
                pass

    def _open(self, session: Session, name: str) -> None:
        if not name and len(self.by_id) >= _CARDS_MAX:
            self.skipped.add(session.id)
            return
        earlier = self.by_id.get(self._session_of(name))
        # Up to 0.9.0, the name of a new session is only a guess.
        if (
            session.recorded_by
            and earlier
            and earlier.server is None
            and not earlier.end
        ):
            self._set_aside(name)
        self._add(Card(session, program=self.programs.get(session.program)))
        # Anybody may connect during a named client's command; its reply will tell.
        others = (card for card in self.by_id.values() if card.name == name)
        if name and all(card.end for card in others):
            self._name(session.id, name)
            request = self._requests.pop(name, "")  # it came before its session
            self.by_id[session.id] = self.by_id[session.id]._replace(request=request)

    def _add(self, card: Card) -> None:
        """Add a card, and forget the clients without a name that have left."""
        self.by_id = {
            key: other
            for key, other in self.by_id.items()
            if other.is_named or (other.session.timeout_ms and not other.end)
        }
        self.by_id[card.session.id] = card

    def _name(self, session_id: int, name: str) -> None:
        """Give a session its client's name, and the place of that client's last one."""
        card = self.by_id.get(session_id)
        if card is None or (card.is_named and card.name == name):
            return
        for key, other in list(self.by_id.items()):
            if other.name == name:
                if other.end:
                    self.former_names[key] = name
                self.by_id[key] = other._replace(
                    name="", is_named=False, request="", reply=None
                )
                card = card._replace(number=other.number + bool(other.end))
        self.by_id[session_id] = card._replace(name=name, is_named=True)

    def _number_active(self, event: object, tree: Tree, owners: Owners) -> None:
        """Name the sessions that have done something, so that they are drawn."""
        unnamed = {key: s for key, s in self.by_id.items() if not (s.name or s.end)}
        if not unnamed:
            return
        active = {stat.owner for stat in tree.znodes.values()}
        if isinstance(event, events.TxnsProposed):
            writes = zip(event.sessions, event.requests, strict=False)
            active.update(key for key, request in writes if request)
        for key, card in unnamed.items():
            is_taken = any(s.name == owners.name_of(key) for s in self.by_id.values())
            if is_taken and card.program:  # it has several sessions at once
                label = self._free_label(card.program.name)
                self.by_id[key] = card._replace(name=label)
                continue
            if is_taken and key in owners.named:
                owners.renumber(key)
            is_active = card.reply or card.watches or key in active
            if is_active or card.session.is_outside or key in owners.named:
                self.by_id[key] = card._replace(name=owners.name_of(key))

    def _free_label(self, name: str) -> str:
        taken = {card.name for card in self.by_id.values()}
        labels = (f"{name}.{number}" for number in count(2))
        return next(label for label in labels if label not in taken)


def _end_of(program: Program, event: ProgramChanged) -> str:
    """Return how a program has ended, as `Program.end` names it."""
    if event.state != "exited":
        return "killed"
    if program.is_stopping and not event.last_error:
        return "stopped"
    if event.code < 0:
        return "signal"
    return "exited" if event.code else "finished"


def _delivered(
    card: Card, now_ms: float, state: ClusterState, sessions: Sessions
) -> Card:
    """Hand over the notifications that no fault keeps from the client."""
    if not card.notifications or sessions.is_paused(card.session):
        return card
    for sent in card.notifications:
        delays_ms = sessions.delays_ms(card.session, sent.notice.path, state)
        if now_ms - sent.sent_ms >= max(delays_ms.values(), default=-inf):
            card = card.receiving(sent)
    return card


def _with_silence(
    card: Card, record: events.Record, state: ClusterState, sessions: Sessions
) -> Card:
    """Start or stop the timeout."""
    since_ms = card.silent_since_ms
    if _is_heard(card.session, state, sessions):
        return card if since_ms is None else card._replace(silent_since_ms=None)
    if since_ms is None or isinstance(record.event, events.LeaderEstablished):
        return card._replace(silent_since_ms=record.at_ms)
    return card


def _is_heard(session: Session, state: ClusterState, sessions: Sessions) -> bool:
    """Return whether a client's pings reach the leader."""
    sid = session.server
    if sid is None or state.peers[sid].paused or sessions.is_silent(session, state):
        return False
    if not state.faults:
        return True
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
