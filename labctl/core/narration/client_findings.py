"""What a clients' story ends with: unread notifications, and what it lacks."""

from collections.abc import Iterator, Sequence
from posixpath import dirname

from labctl.base.i18n.text import Text
from labctl.core.events.gaps import blind_servers
from labctl.core.events.lab_events import ProgramChanged
from labctl.core.events.sessions import Sessions
from labctl.core.narration.client_timeline import READS, Beat, Subject
from labctl.core.narration.narrator.requests import notification_text
from labctl.core.narration.program_findings import program_findings
from labctl.core.narration.timeline import Timeline
from node.client_events import BY_NOBODY, ClientDid, ClientUnrecorded, WatchFired
from node.events import SessionExpired, SessionOpened
from node.fault_events import ClientIsolated, MessageDelayed, SessionRevoked

_UNREAD_MAX = 3  # sentences


def findings(timeline: Timeline, story: Sequence[Beat]) -> Iterator[Text]:
    """Yield the story's notifications that no read has followed, or that never came."""
    numbers = {beat.number for beat in story}
    unread = [event for number, event in _unread(timeline) if number in numbers]
    for event in unread[-_UNREAD_MAX:]:
        name = timeline.sessions.name_of(event.session)
        yield Text("story.unread", {"name": name, "news": notification_text(event)})
    if len(unread) > _UNREAD_MAX:
        yield Text("story.unread.more", {"count": len(unread) - _UNREAD_MAX})
    if timeline.sessions.programs:
        events = (beat.record.event for beat in story)
        changes = (event for event in events if isinstance(event, ProgramChanged))
        names = {change.client for change in changes if change.state == "started"}
        for finding in program_findings(timeline.recording.records[: timeline.end]):
            if finding.number in numbers or finding.program in names:
                yield finding.text


def _unread(timeline: Timeline) -> list[tuple[int, WatchFired]]:
    """Return the last notification about each znode, if its client has not looked."""
    sessions = Sessions()
    unread: dict[int, dict[str, tuple[int, WatchFired]]] = {}  # by session and path
    unable: set[int] = set()  # to read: expired, or of a halted program
    for number, record in enumerate(timeline.recording.records[: timeline.end], 1):
        sessions.update(record)
        match event := record.event:
            case WatchFired(session=session) if session not in sessions.unrecorded:
                is_followed = session in sessions.outside or session in sessions.named
                if is_followed and session not in unable:
                    unread.setdefault(session, {})[event.path] = number, event
            case ClientDid(session=session) if event.op in READS:
                paths = unread.get(session, {})
                for path in [path for path in paths if _is_near(path, event.path)]:
                    del paths[path]
            case ClientUnrecorded() | ClientIsolated() | MessageDelayed(delay_ms=0):
                unread.pop(event.session, None)  # it may have read, or not heard
            case SessionExpired() | SessionRevoked():
                unable.add(event.session)
            case ProgramChanged(state="resumed"):
                unable -= sessions.of_client(event.client)
            case ProgramChanged():
                unable |= sessions.of_client(event.client)
                unread = {key: it for key, it in unread.items() if key not in unable}
            case _:
                pass
    return sorted(item for paths in unread.values() for item in paths.values())


def _is_near(path: str, read: str) -> bool:
    """Return whether a read is of this znode, its parent, or a sibling in a queue."""
    parent = dirname(path)
    return read in (path, parent) or dirname(read) == parent != "/"


def omissions(timeline: Timeline, subject: Subject) -> Iterator[Text]:
    """Yield what the recording lacks of a story."""
    gaps: dict[str, None] = {}
    is_summed_up = False
    for record in timeline.recording.records:
        event = record.event
        if subject.sessions and getattr(event, "session", 0) not in subject.sessions:
            continue
        if isinstance(event, ClientUnrecorded):
            gaps[timeline.sessions.name_of(event.session)] = None
        elif isinstance(event, SessionOpened):
            is_summed_up |= event.recorded_by == BY_NOBODY
    if gaps:
        yield Text("story.gap", {"names": tuple(gaps)})
    if is_summed_up:
        yield Text("story.summed-up")
    yield from blind_servers(timeline.recording.records)
