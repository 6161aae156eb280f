"""Chooses the rows of the clients' story, record by record.

A row about a session comes from a change that `Sessions` reports, and never from the
event of one server alone.
"""

from collections.abc import Iterator, Sequence
from math import inf
from typing import NamedTuple

from labctl.base.console.line import STORY, Line
from labctl.base.i18n.text import Text
from labctl.core.events import lab_events
from labctl.core.events.cluster_state import ClusterState, advance
from labctl.core.events.session import OVER, UNSEEN, Session, SessionChange
from labctl.core.events.sessions import Sessions
from labctl.core.narration.harms.search import HarmSearch
from labctl.core.narration.narrator.narrate import NameOf, narrate
from labctl.core.narration.narrator.requests import paths_text
from labctl.core.narration.summary import shorten
from labctl.core.narration.unanswered import UnansweredWrites
from node.events import client_events, events, fault_events
from node.events.client_events import ClientDid
from node.events.events import Record
from node.zxid import counter_of, show

_CLIENT_EVENTS = (
    *lab_events.PROGRAM_EVENTS,
    ClientDid,
    client_events.ClientWrote,
    client_events.ClientUnrecorded,
    fault_events.RequestLost,
    fault_events.ReplyLost,
    fault_events.MessageDelayed,
)
_OBVIOUS_REASONS = ("ClientDid.why", "ClientDid.refused", "SessionClosed.why")
_ENDINGS = (events.SessionExpired, fault_events.SessionRevoked, events.SessionClosed)
_LATE_MS = 2000  # far longer than a commit takes
ENSEMBLE_EVENTS = (
    lab_events.FaultSet,
    lab_events.FaultHealed,
    lab_events.NodeEnded,
    events.NodeStarted,
    lab_events.NodePaused,
    lab_events.NodeResumed,
    events.LeaderEstablished,
    events.LeadershipLost,
)


class Beat(NamedTuple):
    """One row of a story."""

    record: Record
    why: Text | None = None  # in place of the event's usual reason
    variant: str = ""  # of its wording: named | held | unread
    paths: tuple[str, ...] = ()  # of the watches and the znodes that end with it
    times: int = 1
    last_ms: float = 0.0  # of the last repeat

    def line(self, cluster: ClusterState, name_of: NameOf) -> Line | None:
        """Narrate it against the state before its record."""
        line = narrate(cluster, self.record, name_of)
        if line is None:
            return None
        if isinstance(line.event, events.SessionExpired):  # by now it is committed
            params = line.what.params
            reason = Text("SessionExpired.why", params)
            line = line._replace(what=Text("SessionExpired", params), why=reason)
        why: Text | None = self.why or line.why
        if self.times > 1 and self.last_ms and isinstance(line.event, ClientDid):
            seconds = f"{(self.last_ms - self.record.at_ms) / 1000:.1f}"
            why = Text("story.repeated", {"times": self.times, "seconds": seconds})
        elif self.times > 1 and self.last_ms:
            why = Text("story.repeated.why", {"times": self.times, "why": why})
        what = line.what.variant(f"story.{{}}.{self.variant}") if self.variant else None
        return line._replace(what=what or line.what, why=why)


class StoryRows:
    """Follows a recording, with its sessions and the harm that they come to."""

    def __init__(self, start: ClusterState) -> None:
        self.cluster = start
        self.sessions = Sessions()
        self.harm_search = HarmSearch(self.sessions)
        self._unanswered = UnansweredWrites(self.sessions)
        self._isolations: set[fault_events.ClientIsolated] = set()

    def update(self, record: Record) -> list[Beat]:
        """Apply the next record, and return its rows."""
        record = self.sessions.as_received(record)
        before, self.cluster = self.cluster, advance(self.cluster, record)
        changes = self.sessions.update(record, self.cluster)
        self.harm_search.update(record, changes)
        self._unanswered.update(record)
        moved = {it.after.id for it in changes if it.before != it.after}
        beats = [*map(Beat, self._unanswered.certain(record.at_ms, moved))]
        if self._is_told_as_it_is(record, before):
            beats.append(Beat(record, self._remark_on(record)))
        elif self.cluster.faults is not before.faults:
            beats += _ends_of_faults(record, before, self.cluster)
        end = record.event
        is_killed = isinstance(end, lab_events.NodeEnded) and end.how != "terminated"
        for change in changes:
            if change.before.server is not None and change.after.server is None:
                self._unanswered.note_loss(change, is_killed=is_killed)
            beats += self._rows_of(change)
        return beats

    def finish(self) -> list[Beat]:
        """Return the rows that were waiting for later records."""
        return [*map(Beat, self._unanswered.certain(inf, ()))]

    def _remark_on(self, record: Record) -> Text | None:
        """Say where a server's answer is not the ensemble's."""
        match event := record.event:
            case ClientDid() if self.sessions.trees.is_stale(event):
                return Text("story.stale", {"node": event.node})
            case events.SessionRefused(why="saw-newer-zxid"):
                zxids = {"seen": show(event.seen_zxid), "last": show(event.last_zxid)}
                is_write = counter_of(event.seen_zxid) > 0
                return None if is_write else Text("story.refused.epoch", zxids)
            case events.SessionRefused(why="expired"):
                is_over = self.sessions.get(event.session).is_over
                return (
                    None
                    if is_over
                    else Text("story.refused.early", {"node": record.node})
                )
            case _:
                return None

    def _is_told_as_it_is(self, record: Record, before: ClusterState) -> bool:
        match event := record.event:
            case lab_events.FaultHealed():  # a server may have reported its end
                return event.fault in before.faults
            case events.SessionRefused():
                is_gone = self.sessions.get(event.session).is_orphan
                return not (event.is_abandoned or is_gone)
            case lab_events.ProgramConnected():
                return bool(event.unnamed_on)
            case fault_events.ClientIsolated():  # there is one for each attempt
                is_first = event not in self._isolations
                self._isolations.add(event)
                return is_first
            case _:
                return isinstance(event, _CLIENT_EVENTS + ENSEMBLE_EVENTS)

    def _rows_of(self, change: SessionChange) -> Iterator[Beat]:
        record, before, after, _ = change
        match event := record.event:
            case events.SessionOpened():
                why = _why_opened(record, before) or self._earlier_session(event)
                yield Beat(record, why, self._naming(after))
            case events.SessionClosed():
                naming, paths = (
                    self._naming(after),
                    (*change.deleted, *_watched(before)),
                )
                if after.expiry and not after.is_lost:
                    expiry = after.expiry._replace(at_ms=record.at_ms)
                    yield Beat(expiry, _why_late(after.expiry, record), naming, paths)
                yield Beat(record, _why_ended(change), naming, paths)
            case _ if after.is_orphan:
                pass
            case events.ClientLost() if event.why == OVER:
                pass
            case events.ClientLost() | fault_events.ClientDisconnected():
                why = _why_lost(getattr(event, "why", ""), before)
                yield Beat(record, why, self._naming(after), _watched(before))
            case client_events.WatchFired():
                yield self._notification(record, after)
            case client_events.WatchRestored():
                yield Beat(record)
            case client_events.WatchRequested():  # usually, its request says so
                if after.is_unrecorded or not after.recorded_by:
                    yield Beat(record)
            case _:
                pass

    def _earlier_session(self, event: events.SessionOpened) -> Text | None:
        """Name a session that its client has left, and whose znodes are still there."""
        sessions = self.sessions
        name = sessions.name_of(event.session)
        if event.reattached or event.session not in sessions.owners.named:
            return None
        for other in sessions.open():
            if other.is_replaced and sessions.name_of(other.id) == name:
                return Text("story.opened.another", {"other": show(other.id)})
        return None

    def _naming(self, session: Session) -> str:
        """Choose the wording with the session's id, if its client has another."""
        sessions = self.sessions
        if session.id not in sessions.owners.named:
            return ""
        name = sessions.name_of(session.id)
        rivals = (sessions.latest_of(name), *sessions.open())
        has_rival = any(
            other.id != session.id and sessions.name_of(other.id) == name
            for other in rivals
        )
        run = sessions.programs.get(session.program)
        is_of_earlier_run = session.is_orphan and run is not None and not run.is_end
        return "named" if has_rival or is_of_earlier_run else ""

    def _notification(self, record: Record, session: Session) -> Beat:
        if self.sessions.is_paused(session):
            if session.expiry or session.is_over:
                return Beat(record, Text("story.unread.paused"), "unread")
            return Beat(record, Text("story.held.paused"), "held")
        delays_ms = self.sessions.delays_ms(session, record.event.path, self.cluster)
        if not delays_ms:
            return Beat(record)
        return Beat(record, Text("story.held.fault", {"faults": (*delays_ms,)}), "held")


def _ends_of_faults(
    record: Record, before: ClusterState, after: ClusterState
) -> Iterator[Beat]:
    """Yield the faults that a server has reported as over, or a `heal` has emptied."""
    for fault in sorted(before.faults.keys() - after.faults.keys()):
        healed = lab_events.FaultHealed(fault, getattr(record.event, "why", "asked"))
        yield Beat(record._replace(event=healed))


def _why_opened(record: Record, before: Session) -> Text | None:
    event: events.SessionOpened = record.event
    if event.is_abandoned:
        return Text("story.opened.abandoned")
    if event.reattached and before.is_over:
        return Text("story.opened.ended", {"node": record.node})
    if event.reattached or event.asked_ms in (-1, event.timeout_ms):
        return None
    is_raised = event.asked_ms < event.timeout_ms
    setting = "minSessionTimeout" if is_raised else "maxSessionTimeout"
    params = {"asked": event.asked_ms, "setting": setting, "limit": event.timeout_ms}
    return Text("story.opened.limited", params)


def _watched(session: Session) -> tuple[str, ...]:
    return tuple(sorted({watch.path for watch in session.watches}))


def _why_lost(why: str, session: Session) -> Text | None:
    """Name the watches that go, unless the server has a reason that matters more."""
    if not session.watches:
        return None
    params = {"paths": paths_text(_watched(session))}
    if why in (*UNSEEN, "moved"):
        reason = Text(f"ClientLost.{why}", {"me": session.server})
        return Text("story.watches-gone.unseen", {"why": reason, **params})
    return Text("story.watches-gone", params) if why in ("", "not-serving") else None


def _why_late(expiry: Record, close: Record) -> Text | None:
    """Say when a leader decided on an expiry, if that was well before its commit."""
    waited_ms = close.at_ms - expiry.at_ms
    if waited_ms < _LATE_MS or not isinstance(expiry.event, events.SessionExpired):
        return None
    params = {"me": expiry.node, "timeout_ms": expiry.event.timeout_ms}
    return Text("story.expired.late", {"seconds": f"{waited_ms / 1000:.1f}", **params})


def _why_ended(change: SessionChange) -> Text | None:
    count: int = change.record.event.ephemerals
    deleted: Sequence[str] = change.deleted
    if change.after.is_lost:
        return Text("story.ended.lost")
    if count and count == len(deleted):
        return Text("story.ended.deleted", {"paths": paths_text(deleted)})
    if count:
        return Text("story.ended.count", {"count": count})
    return Text("story.ended.empty") if change.after.has_expired else None


def story_line(line: Line) -> Line:
    """Reword a line for a row that begins with its client, and drop what is obvious."""
    why = line.why and _reworded(line.why)
    if isinstance(line.event, lab_events.FaultSet):
        why = line.why  # its short form lacks the fault's target
    elif why and why.key in _OBVIOUS_REASONS:
        why = None
    if isinstance(line.event, _ENDINGS):  # these are not its own server's
        line = line._replace(node=None)
    what = _reworded(line.what) if line.client else shorten(line.what)
    return line._replace(level=STORY, what=what, why=why)


def _reworded(message: Text) -> Text:
    return message.variant("story.{}") or shorten(message)
