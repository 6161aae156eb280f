"""Publishes one connection's writes and watches, for timelines and pictures."""

from collections.abc import Callable
from typing import Literal

from node.client_events import ClientWrote, WatchFired, WatchRequested
from node.effects import EXTERNAL_CAUSE, Note, note
from node.faults.client_messages import (
    RequestSummary,
    reply_xid,
    summarize_event,
    summarize_reply,
)
from node.wire.client import Xid

TraceMode = Literal["clients", "watches"]  # "clients" covers writes and watches


class ConnectionTrace:
    """Pairs the writes of one connection with their replies."""

    def __init__(self, publish: Callable[[Note], object]) -> None:
        self.publish = publish
        self._writes: dict[int, RequestSummary] = {}  # unanswered, by xid

    def request(self, session: int, request: RequestSummary) -> None:
        """Record a request that has reached the server."""
        if request.is_write:
            self._writes[request.xid] = request
        elif request.sets_watch:
            event = WatchRequested(session, request.name, request.path)
            self.publish(note(event, EXTERNAL_CAUSE))

    def response(self, session: int, frame: bytes) -> None:
        """Record a reply or a watch event that the server has produced."""
        xid = reply_xid(frame)
        if xid == Xid.EVENT:
            change, path, _ = summarize_event(frame)
            self.publish(note(WatchFired(session, change, path), EXTERNAL_CAUSE))
        elif write := self._writes.pop(xid, None):
            zxid, result, path = summarize_reply(write, frame)
            event = ClientWrote(
                session, write.name, path, _written_value(write), result, zxid
            )
            self.publish(note(event, EXTERNAL_CAUSE))

    def closed(self, session: int) -> None:
        """Record the writes left unanswered when the connection closed."""
        for write in self._writes.values():
            value = _written_value(write)
            event = ClientWrote(session, write.name, write.path, value, "unknown", 0)
            self.publish(note(event, EXTERNAL_CAUSE))
        self._writes.clear()


def _written_value(write: RequestSummary) -> str:
    return " ".join(part.value for part in write.operations if part.value)
