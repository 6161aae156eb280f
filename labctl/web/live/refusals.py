"""The receipt for a request that no server took.

Without a session nothing is sent or recorded, so a page learns of such a request only
from the command that it ran.
"""

from collections.abc import Sequence

from labctl.base.errors import NO_MATCH, PARTLY, TIMED_OUT, LabError
from labctl.core.execution.parser import parse
from labctl.web.pictures.client import Receipt, new_receipt
from labctl.web.pictures.writes import label_of


def refusal_receipt(args: Sequence[str], code: int | None) -> Receipt | None:
    """Return a receipt if this is a client's command that exited without a reply."""
    if code not in (NO_MATCH, PARTLY, TIMED_OUT):
        return None
    from labctl.core.clients.grammar import (  # not needed to start
        as_lines,
        parse_command,
    )

    try:
        invocation = parse(args)
        if invocation.name not in ("do", "call") or invocation.shared.lab:
            return None
        request = parse_command(as_lines(invocation.arguments)[0])
    except LabError:
        return None
    label = label_of(f"{request.kind} {request.path} {request.data}")
    node = (invocation.values.get("node") or "").removeprefix("n")
    return new_receipt(label, "refused", 0, request.path) | {
        "client": invocation.values.get("client", ""),
        "node": int(node) if node.isdecimal() else None,
    }
