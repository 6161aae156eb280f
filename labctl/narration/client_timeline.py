"""Narrates a recording from the clients' side: sessions, writes, watches, faults."""

from collections.abc import Iterator

from labctl.console.line import Line
from labctl.events import lab_events
from labctl.events.client_causes import client_fault_cause
from labctl.events.recording import Recording
from labctl.narration.timeline import narrated
from node import client_events, events, fault_events

_SESSION_EVENTS = (
    events.SessionOpened,
    events.SessionRefused,
    events.SessionExpired,
    events.SessionClosed,
    events.ClientLost,
    client_events.ClientWrote,
    client_events.WatchRequested,
    client_events.WatchFired,
    fault_events.SessionRevoked,
    fault_events.ClientDisconnected,
    fault_events.ClientIsolated,
    fault_events.MessageDelayed,
    fault_events.RequestLost,
    fault_events.ReplyLost,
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


def client_timeline(recording: Recording) -> Iterator[Line]:
    """Yield one line for each event that matters to clients."""
    closed: set[int] = set()
    for _, record, line in narrated(recording):
        event = record.event
        if isinstance(event, events.SessionClosed):  # every server reports it
            if event.session in closed:
                continue
            closed.add(event.session)
        if isinstance(event, (*_SESSION_EVENTS, *_ENSEMBLE_EVENTS)):
            yield line


def latest_session_event(recording: Recording, session: str) -> int:
    """Return the number of the latest event of this session, or of any; 0 if none.

    An event that a client fault has caused is preferred.
    """
    latest_number = 0
    for number in range(len(recording.records), 0, -1):
        event = recording.records[number - 1].event
        if not isinstance(event, _SESSION_EVENTS):
            continue
        if session in ("", f"{event.session % (1 << 64):#x}"):
            if client_fault_cause(recording.records, number - 1) is not None:
                return number
            latest_number = latest_number or number
    return latest_number


def healed_fault_id(recording: Recording, number: int) -> str:
    """Return the fault that caused this event, if it was healed later; else ""."""
    fault = getattr(recording.records[number - 1].event, "fault", "")
    for record in recording.records[number:]:
        event = record.event
        if isinstance(event, lab_events.FaultHealed) and event.fault == fault:
            return event.fault
    return ""
