"""Link an event of a session to the client fault that caused it."""

from collections.abc import Callable, Sequence

from labctl.core.events.lab_events import FaultSet, VerbGiven
from node.events import events, fault_events
from node.events.events import Record

_LOOKBACK_RECORDS = 500  # records; a lab may open and close thousands of sessions
_DISCONNECT_EVENTS = (
    fault_events.ClientDisconnected,
    fault_events.RequestLost,
    fault_events.ReplyLost,
)
_SILENCING_EVENTS = (fault_events.ClientIsolated, fault_events.MessageDelayed)
_FAULT_EFFECTS = (*_SILENCING_EVENTS, fault_events.RequestLost, fault_events.ReplyLost)
# The events that can explain each event of the same session.
_CAUSES_BY_EVENT: dict[type, tuple[type, ...]] = {
    events.ClientLost: (*_DISCONNECT_EVENTS, *_SILENCING_EVENTS),
    events.SessionOpened: _DISCONNECT_EVENTS,
    events.SessionExpired: _SILENCING_EVENTS,
    events.SessionClosed: (fault_events.SessionRevoked, events.SessionExpired),
    events.SessionRefused: (fault_events.SessionRevoked, events.SessionExpired),
}


def client_fault_cause(records: Sequence[Record], index: int) -> int | None:
    """Return the index of this record's cause, if a client fault caused it."""
    event = records[index].event
    if isinstance(event, _FAULT_EFFECTS):
        return _latest_index(
            records, index, lambda e: isinstance(e, FaultSet) and e.fault == event.fault
        )
    if isinstance(event, fault_events.SessionRevoked | fault_events.ClientDisconnected):
        return _latest_index(records, index, lambda e: isinstance(e, VerbGiven))
    if type(event) not in _CAUSES_BY_EVENT:
        return None
    for prior_index in range(index - 1, max(-1, index - _LOOKBACK_RECORDS), -1):
        other = records[prior_index].event
        if getattr(other, "session", None) != event.session:
            continue
        if isinstance(other, events.SessionOpened):
            return None  # it had a working connection since
        if isinstance(other, _CAUSES_BY_EVENT[type(event)]):
            timed_out = isinstance(other, events.SessionExpired)
            if timed_out and client_fault_cause(records, prior_index) is None:
                return None
            return prior_index
    return None


def _latest_index(
    records: Sequence[Record], index: int, matches: Callable[[object], bool]
) -> int | None:
    indexes = range(index - 1, -1, -1)
    return next((index for index in indexes if matches(records[index].event)), None)
