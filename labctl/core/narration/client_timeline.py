"""Tells a recording from the clients' side: what they asked, and were told."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import dropwhile
from posixpath import dirname
from typing import NamedTuple

from labctl.core.events.fault_kinds import ClientFault
from labctl.core.events.lab_events import PROGRAM_EVENTS, FaultHealed, FaultSet
from labctl.core.events.requests import client_of, command_of, format_reply
from labctl.core.events.session_owners import Owners
from labctl.core.narration.harms.harm import Harm
from labctl.core.narration.story_rows import (
    ENSEMBLE_EVENTS,
    Beat,
    StoryRows,
)
from labctl.core.narration.timeline import Timeline, start_state
from labctl.core.narration.why import ChainStep
from node.events import events
from node.events.client_events import ClientDid, WatchFired
from node.zxid import show

_READS = ("get", "exists", "children", "watch")
_OVERTAKING_MS = 100
_START = (events.NodeStarted, events.LeaderEstablished, events.LeadershipLost)


class Subject(NamedTuple):
    """Whose story to tell; by default, that of all clients."""

    sessions: frozenset[int] = frozenset()  # of some clients
    path: str = ""  # a znode, with those below it
    programs: frozenset[str] = frozenset()  # among those clients


class Story(NamedTuple):
    """The rows about a subject, and the harm that holds at their end."""

    beats: list[Beat]  # none if no client's event is among them
    harms: list[Harm]


def story_of(timeline: Timeline, subject: Subject) -> Story:
    """Return the story of these clients, or of this znode."""
    rows, everything = _read(timeline)
    owners = rows.sessions.owners
    story = list(_about(subject, everything, owners))
    own = [n for n, beat in enumerate(story) if not _is_about_ensemble(beat)]
    if not own:
        return Story([], [])
    is_client = subject.sessions or subject.programs
    is_there = any(session.id in subject.sessions for session in rows.sessions.open())
    story = story[own[0] : own[-1] + 1 if is_client and not is_there else None]
    names = {*map(owners.name_of, subject.sessions)}
    harms = [
        harm
        for harm in rows.harm_search.harms(rows.cluster)
        if (
            harm.client in names
            if is_client
            else _is_at(harm.path, subject.path or "/")
        )
    ]
    return Story(_with_repeats_merged(_in_order_of_effect(story)), harms)


def story_after_start(timeline: Timeline) -> Story:
    """Return the story of all clients and faults, without the servers' first start."""
    rows, everything = _read(timeline)
    story = list(dropwhile(lambda it: isinstance(it.record.event, _START), everything))
    harms = list(rows.harm_search.harms(rows.cluster))
    return Story(_with_repeats_merged(_in_order_of_effect(story)), harms)


def _read(timeline: Timeline) -> tuple[StoryRows, list[Beat]]:
    """Return the state at the end of a recording, and all of its beats."""
    rows = StoryRows(start_state(timeline.recording))
    records = timeline.recording.records[: timeline.end]
    beats = [beat for record in records for beat in rows.update(record)]
    return rows, beats + rows.finish()


def steps(timeline: Timeline, story: Sequence[Beat]) -> Iterator[ChainStep]:
    """Narrate these beats."""
    for beat in story:
        number = timeline.number_of[beat.record.id]
        if line := beat.line(timeline.at(number - 1), timeline.owners.name_of):
            yield ChainStep(number, beat.record, line)


def _is_about_ensemble(beat: Beat) -> bool:
    """A server refuses some connections before it knows whose they are."""
    event = beat.record.event
    is_anonymous = isinstance(event, events.SessionRefused) and not event.session
    return is_anonymous or isinstance(event, ENSEMBLE_EVENTS)


def _about(subject: Subject, story: Iterable[Beat], owners: Owners) -> Iterator[Beat]:
    """Yield the beats that concern the subject, and those of the ensemble."""
    names = {owners.name_of(session) for session in subject.sessions}
    others_faults: set[str] = set()
    for beat in story:
        event = beat.record.event
        if isinstance(event, FaultSet) and _spares(event, subject, names):
            others_faults.add(event.fault)
        elif isinstance(event, FaultHealed) and event.fault in others_faults:
            others_faults.remove(event.fault)
        elif subject == Subject() or _is_about_ensemble(beat):
            yield beat
        elif isinstance(event, PROGRAM_EVENTS):
            if event.client in subject.programs:
                yield beat
        elif not subject.path:
            is_its_request = isinstance(event, ClientDid) and client_of(event) in names
            if event.session in subject.sessions or is_its_request:
                yield beat
        elif any(
            _is_at(path, subject.path) for path in (*beat.paths, *_paths_of(event))
        ):
            yield beat


def _spares(event: FaultSet, subject: Subject, names: set[str]) -> bool:
    """Return whether a fault is only on other clients than those of the story."""
    fault = event.what
    if not (isinstance(fault, ClientFault) and (subject.sessions or subject.programs)):
        return False
    by_id = (fault.selects(show(session), "") for session in subject.sessions)
    by_name = (fault.selects("", name) for name in names | subject.programs)
    return not (any(by_id) or any(by_name))


def _paths_of(event: object) -> tuple[str, ...]:
    paths = getattr(event, "path", "")  # a multi has several
    return paths, *paths.split(" "), getattr(event, "created", "")


def _is_at(path: str, root: str) -> bool:
    """Return whether a path is this znode's, or below it."""
    return bool(path) and f"{path}/".startswith(f"{root.rstrip('/')}/")


def _in_order_of_effect(story: Sequence[Beat]) -> list[Beat]:
    """Move the requests that are recorded late to where they took effect."""
    ordered: list[Beat] = []
    for beat in story:
        event, place = beat.record.event, len(ordered)
        at_ms = beat.record.at_ms
        if isinstance(event, ClientDid) and event.times > 1:  # a count, up to 8 s late
            at_ms = event.began_ms
            while place and ordered[place - 1].record.at_ms > at_ms:
                place -= 1
        elif isinstance(event, ClientDid) and _may_have_changed(event):
            place = _before_notifications(event, at_ms, ordered)
            if place < len(ordered):
                at_ms = ordered[place].record.at_ms
        ordered.insert(place, beat._replace(record=beat.record._replace(at_ms=at_ms)))
    return ordered


def _before_notifications(write: ClientDid, at_ms: float, story: Sequence[Beat]) -> int:
    """Return the place of a write, whose notifications may leave before its reply."""
    path, place = write.created or write.path, len(story)
    since_ms = max(write.began_ms, at_ms - _OVERTAKING_MS)
    for index in reversed(range(len(story))):
        earlier = story[index].record
        if earlier.at_ms < since_ms:
            break
        is_news = isinstance(earlier.event, WatchFired)
        if is_news and earlier.event.path in (path, dirname(path)):
            place = index
    return place


def _with_repeats_merged(story: Sequence[Beat]) -> list[Beat]:
    """Count what is repeated with the same answer, while nothing happens."""
    merged: list[Beat] = []
    places: dict[object, tuple[int, str]] = {}  # by attempt: its place, and its answer
    for beat in story:
        event = beat.record.event
        attempt: object
        if isinstance(event, events.SessionRefused):
            attempt, answer, times = (event.session, beat.record.node), event.why, 1
        elif isinstance(event, ClientDid) and not _may_have_changed(event):
            attempt = event.session, event.client, event.node, command_of(event)
            answer, times = format_reply(event), event.times
        else:
            merged.append(beat)
            places.clear()
            continue
        place, earlier_answer = places.get(attempt, (0, None))
        if answer == earlier_answer:
            times += merged[place].times
            merged[place] = merged[place]._replace(
                times=times, last_ms=beat.record.at_ms
            )
        else:
            places[attempt] = len(merged), answer
            merged.append(beat._replace(times=times))
    return merged


def _may_have_changed(request: ClientDid) -> bool:
    return request.op not in _READS and not request.outcome.error
