"""Finds what a recording lacks of its clients' requests and watches."""

from collections.abc import Iterable, Iterator

from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import JavaStarted, NodeEnded
from node.events.client_events import ClientUnrecorded
from node.events.events import NodeStarted, Record, SessionOpened


def gaps_since(records: Iterable[Record], since_ms: float) -> list[Record]:
    """Return the first record of each gap that was not over at this time."""
    gaps: list[Record] = []
    unfinished: dict[tuple[int, int, str], Record] = {}  # by server, session and kind
    for record in records:
        ended: list[tuple[int, int, str]] = []
        match event := record.event:
            case ClientUnrecorded():
                key = record.node, event.session, event.what
                unfinished.setdefault(key, record)
                ended = [key] if event.is_over else []
            case NodeEnded() | NodeStarted():
                sid = getattr(event, "sid", record.node)
                ended = [key for key in unfinished if key[0] == sid]
            case _:
                pass
        for key in ended:
            first = unfinished.pop(key)
            if record.at_ms >= since_ms:
                gaps.append(first)
    return [*gaps, *unfinished.values()]


def blind_servers(records: Iterable[Record]) -> Iterator[Text]:
    """Yield a sentence on the servers that record no requests, if there were any."""
    java: set[int] = set()
    old: set[int] = set()
    for record in records:
        event = record.event
        if isinstance(event, JavaStarted):
            java.add(event.sid)
        elif isinstance(event, SessionOpened) and not event.recorded_by:
            old.add(record.node)
    if java:
        yield Text("story.java", {"nodes": tuple(sorted(java))})
    if old - java:
        yield Text("story.old", {"nodes": tuple(sorted(old - java))})
