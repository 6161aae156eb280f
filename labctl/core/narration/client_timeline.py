"""Tells a recording from the clients' side: what they asked, and were told."""

from collections.abc import Iterator, Sequence
from posixpath import dirname
from typing import NamedTuple

from labctl.base.console.line import STORY, Line
from labctl.base.i18n.text import Text
from labctl.core.events import lab_events
from labctl.core.events.requests import client_of, command_of, format_reply
from labctl.core.events.sessions import Sessions
from labctl.core.narration.summary import shorten
from labctl.core.narration.timeline import Timeline
from labctl.core.narration.why import ChainStep
from node import events, fault_events
from node.client_events import (
    ClientDid,
    ClientUnrecorded,
    ClientWrote,
    WatchFired,
    WatchRequested,
)
from node.events import Record

READS = ("get", "exists", "children", "watch")
_OVERTAKING_MS = 100
_PATH_EVENTS = (
    ClientDid,
    ClientWrote,
    WatchRequested,
    WatchFired,
    fault_events.RequestLost,
    fault_events.ReplyLost,
)
_ENDINGS = (events.SessionExpired, fault_events.SessionRevoked, events.SessionClosed)
_PROGRAM_EVENTS = (
    lab_events.ProgramChanged,
    lab_events.ProgramPrinted,
    lab_events.OutputUnrecorded,
)
_CLIENT_EVENTS = (
    *_PROGRAM_EVENTS,
    *_PATH_EVENTS,
    *_ENDINGS,
    ClientUnrecorded,
    events.SessionOpened,
    events.SessionRefused,
    events.ClientLost,
    fault_events.ClientDisconnected,
    fault_events.ClientIsolated,
    fault_events.MessageDelayed,
)
_ENSEMBLE_EVENTS = (
    lab_events.FaultSet,
    lab_events.FaultHealed,
    lab_events.NodeEnded,
    lab_events.NodePaused,
    lab_events.NodeResumed,
    events.LeaderEstablished,
    events.LeadershipLost,
)
_STORY_EVENTS = _CLIENT_EVENTS + _ENSEMBLE_EVENTS


class Subject(NamedTuple):
    """Whose story to tell; by default, that of all clients."""

    sessions: frozenset[int] = frozenset()  # of some clients
    path: str = ""  # a znode, with those below it
    programs: frozenset[str] = frozenset()  # among those clients


class Beat(NamedTuple):
    """One line of a story: a record, and the repeats of its request."""

    number: int
    record: Record
    times: int = 1
    last_ms: float = 0.0  # of the last repeat


def beats(timeline: Timeline, subject: Subject) -> list[Beat]:
    """Return what a story consists of; nothing if no client's event is part of it."""
    story = list(_about(subject, _relevant(timeline), timeline.sessions))
    own = [
        n for n, it in enumerate(story) if isinstance(it.record.event, _CLIENT_EVENTS)
    ]
    if not own:
        return []
    is_client = subject.sessions or subject.programs
    has_left = is_client and not subject.sessions & {*timeline.sessions.servers}
    story = story[own[0] : own[-1] + 1 if has_left else None]
    return _with_repeats_merged(_with_writes_first(story))


def steps(timeline: Timeline, story: Sequence[Beat]) -> Iterator[ChainStep]:
    """Narrate these beats."""
    for beat in story:
        if line := timeline.line(beat.number):
            if beat.times > 1 and beat.last_ms:
                seconds = f"{(beat.last_ms - beat.record.at_ms) / 1000:.1f}"
                repeated = {"times": beat.times, "seconds": seconds}
                line = line._replace(why=Text("story.repeated", repeated))
            line = line._replace(at_ms=beat.record.at_ms)
            yield ChainStep(beat.number, beat.record, line)


def story_line(line: Line) -> Line:
    """Reword a line for a row that begins with its client, and drop what is obvious."""
    why = line.why and _reworded(line.why)
    match line.event:
        case ClientDid(times=1, result=result) if result != "unknown":
            why = why if why and "seconds" in why.params else None  # of its repeats
        case events.SessionClosed(ephemerals=0) | events.SessionOpened():
            why = None
        case _:
            pass
    if isinstance(line.event, events.SessionClosed):  # every server reports it
        line = line._replace(node=None)
    what = _reworded(line.what) if line.client else shorten(line.what)
    return line._replace(level=STORY, what=what, why=why)


def _reworded(message: Text) -> Text:
    return message.variant("story.{}") or shorten(message)


class Relevance:
    """Selects the events that matter to clients, unless another one says the same."""

    def __init__(self) -> None:
        self._sessions = Sessions()
        self._closed: set[int] = set()
        self._recorded: set[int] = set()  # their requests say that they set a watch

    def accepts(self, record: Record) -> bool:
        """Apply the next record, and return whether it belongs in a story."""
        event = record.event
        if not isinstance(event, _STORY_EVENTS):
            return False
        self._sessions.update(record)
        match event:
            case events.SessionOpened() if event.recorded_by:
                self._recorded.add(event.session)
            case events.SessionClosed():  # every server reports it
                is_first = event.session not in self._closed
                self._closed.add(event.session)
                return is_first
            case WatchRequested() if event.session in self._recorded:
                return event.session in self._sessions.unrecorded
            case _:
                pass
        return True


def _relevant(timeline: Timeline) -> Iterator[Beat]:
    relevance = Relevance()
    for number, record in enumerate(timeline.recording.records[: timeline.end], 1):
        if relevance.accepts(record):
            yield Beat(number, record)


def _about(
    subject: Subject, story: Iterator[Beat], sessions: Sessions
) -> Iterator[Beat]:
    """Yield the beats that concern the subject, and those of the ensemble."""
    names = {sessions.name_of(session) for session in subject.sessions}
    owners: set[int] = set()  # of ephemeral znodes at the subject's path
    for beat in story:
        event = beat.record.event
        if subject == Subject() or not isinstance(event, _CLIENT_EVENTS):
            yield beat
        elif isinstance(event, _PROGRAM_EVENTS):
            if event.client in subject.programs:
                yield beat
        elif not subject.path:
            is_its_request = isinstance(event, ClientDid) and client_of(event) in names
            if event.session in subject.sessions or is_its_request:
                yield beat
        elif isinstance(event, _PATH_EVENTS) and _is_at(event, subject.path):
            if isinstance(event, ClientDid) and event.ephemeral and event.created:
                owners.add(event.session)
            yield beat
        elif isinstance(event, _ENDINGS) and event.session in owners:
            yield beat


def _is_at(event: object, path: str) -> bool:
    """Return whether an event is about this znode, or one below it."""
    paths = getattr(event, "path", "")
    prefix = f"{path.rstrip('/')}/"
    candidates = (paths, *paths.split(" "), getattr(event, "created", ""))
    return any(f"{other}/".startswith(prefix) for other in candidates if other)


def _with_writes_first(story: Sequence[Beat]) -> list[Beat]:
    """Put a write before its notifications, which may leave just before its reply."""
    ordered: list[Beat] = []
    for beat in story:
        event, place = beat.record.event, len(ordered)
        if isinstance(event, ClientDid) and _may_have_changed(event):
            path = event.created or event.path
            since_ms = max(event.began_ms, beat.record.at_ms - _OVERTAKING_MS)
            for index in reversed(range(len(ordered))):
                earlier = ordered[index].record
                if earlier.at_ms < since_ms:
                    break
                is_news = isinstance(earlier.event, WatchFired)
                if is_news and earlier.event.path in (path, dirname(path)):
                    place = index
        ordered.insert(place, beat)
        if later := ordered[place + 1 : place + 2]:
            record = beat.record._replace(at_ms=later[0].record.at_ms)
            ordered[place] = beat._replace(record=record)
    return ordered


def _with_repeats_merged(story: Sequence[Beat]) -> list[Beat]:
    """Count a request that is repeated with the same reply, while nothing happens."""
    merged: list[Beat] = []
    places: dict[object, int] = {}  # by request, since anything last happened
    for beat in story:
        event = beat.record.event
        if not isinstance(event, ClientDid) or _may_have_changed(event):
            merged.append(beat)
            places.clear()
            continue
        key = event.session, event.client, event.node, command_of(event)
        earlier = merged[places[key]] if key in places else None
        if earlier and format_reply(earlier.record.event) == format_reply(event):
            times, last_ms = earlier.times + event.times, beat.record.at_ms
            merged[places[key]] = earlier._replace(times=times, last_ms=last_ms)
        else:
            places[key] = len(merged)
            merged.append(beat._replace(times=event.times))
    return merged


def _may_have_changed(request: ClientDid) -> bool:
    return request.op not in READS and request.result.startswith(("ok", "unknown"))
