"""Maps each event to the lines that ZooKeeper would log for it."""

from collections.abc import Callable, Iterator, Mapping
from typing import Any

from node.wording import election, service, zab
from node.wording.line import Line, LogContext

FORMATTERS: Mapping[type[Any], Callable[[LogContext, Any], Iterator[Line]]] = {
    **election.FORMATTERS,
    **zab.FORMATTERS,
    **service.FORMATTERS,
}


def lines_for(context: LogContext, event: Any) -> list[Line]:
    """Return what ZooKeeper would log for this event of that server; often nothing.

    The server's events must come in order: a line may use facts from an earlier event.
    """
    formatter = FORMATTERS.get(type(event))
    if formatter is None or context.has_code_failed:
        return []
    return list(formatter(context, event))
