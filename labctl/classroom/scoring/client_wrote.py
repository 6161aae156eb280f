"""Lets exercise files that name `ClientWrote` mark recordings that lack that event."""

from collections.abc import Iterable, Iterator

from node.events.client_events import WRITE_OPS, ClientDid, ClientWrote
from node.events.events import Record
from node.events.fault_events import ReplyLost

_VALUE_MAX = 40  # characters


def with_client_wrote(records: Iterable[Record]) -> Iterator[Record]:
    """Yield the records, and before each write the event that 0.9.0 had for it."""
    lost_replies: dict[tuple[int, str], ReplyLost] = {}  # by server and operation
    for record in records:
        event = record.event
        if isinstance(event, ReplyLost):
            lost_replies[record.node, event.op] = event
        # A request without a zxid is from 0.9.0 or earlier, which had the event.
        elif isinstance(event, ClientDid) and event.op in WRITE_OPS and event.zxid >= 0:
            wrote = _as_written(event)
            if event.outcome.is_unknown and (
                lost := lost_replies.pop((event.node, wrote.op), None)
            ):
                wrote = ClientWrote(
                    lost.session,
                    lost.op,
                    lost.path,
                    wrote.value,
                    lost.result,
                    lost.zxid,
                )
            yield record._replace(event=wrote)
        yield record


def _as_written(request: ClientDid) -> ClientWrote:
    has_no_data = request.value == request.created  # labctl then records the reply
    return ClientWrote(
        request.session,
        request.op.lower(),
        request.created or request.path,
        "" if has_no_data else request.value[:_VALUE_MAX],
        "OK" if request.outcome.is_ok else request.result,
        request.zxid,
    )
