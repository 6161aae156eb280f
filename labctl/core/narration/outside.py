"""Says in whole sentences what was last done to a server outside labctl."""

from collections.abc import Iterable, Sequence

from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import (
    FaultHealed,
    FaultSet,
    NodeEnded,
    NodePaused,
    NodeResumed,
    NodeStartedOutside,
    is_outside,
    silent_host_of,
    subject_of,
)
from node.events.events import NodeStarted, Record

_CHANGES = (
    NodeEnded,
    NodePaused,
    NodeResumed,
    NodeStartedOutside,
    FaultSet,
    FaultHealed,
)


def outside_actions(records: Sequence[Record], sids: Iterable[int]) -> list[Text]:
    """Name each server's last change and lasting outages, unless labctl made them."""
    sentences = []
    for sid in sids:
        latest = _latest(records, sid)
        earlier = [
            event for event in lasting_outages(records, sid) if event not in latest
        ]
        sentences += [outside_text(sid, event) for event in (*earlier, *latest)]
    return sentences


def outside_outages(records: Sequence[Record], sids: Iterable[int]) -> list[Text]:
    """Name only the changes that still keep a server from working."""
    return [
        outside_text(sid, event)
        for sid in sids
        for event in lasting_outages(records, sid)
    ]


def lasting_outages(records: Sequence[Record], sid: int) -> list[object]:
    """Return a disconnection, and then a pause or an end, as far as they last."""
    disconnection: object = None
    halt: object = None
    for record in records:
        event = record.event
        if not isinstance(event, (*_CHANGES, NodeStarted)) or subject_of(record) != sid:
            continue
        match event:
            case FaultSet():
                disconnection = event
            case FaultHealed(why=why):
                disconnection = disconnection if why == "node-gone" else None
            case NodeEnded() | NodePaused():
                halt = event
            case NodeResumed():
                halt = None
            case _:
                disconnection = halt = None
    return [event for event in (disconnection, halt) if event and is_outside(event)]


def _latest(records: Sequence[Record], sid: int) -> list[object]:
    """Return the last change; a start comes with the end before it."""
    latest: list[object] = []
    for record in records:
        event = record.event
        if isinstance(event, NodeStarted) and record.node == sid:
            if latest and isinstance(latest[-1], NodeEnded):
                latest = []
        elif isinstance(event, _CHANGES) and subject_of(record) == sid:
            if isinstance(event, FaultHealed) and event.why == "node-gone":
                continue
            is_restart = isinstance(event, NodeStartedOutside)
            latest = [*latest[-1:], event] if is_restart else [event]
    return list(filter(is_outside, latest))


def outside_text(sid: int, event: object) -> Text:
    """Say what was done to a server outside labctl."""
    if host := silent_host_of(event):
        return Text("outside.silent-host", {"sid": sid, "host": host})
    name = event.outside if isinstance(event, NodeEnded) else type(event).__name__
    return Text(f"outside.{name}", {"sid": sid})
