"""A client-visible guarantee violation; its text is in `i18n/guarantees.txt`."""

from collections.abc import Callable
from typing import NamedTuple

from node.server import Server
from node.zxid import make_zxid


class Verdict(NamedTuple):
    """The kind of broken guarantee, and the values that its message shows."""

    kind: str
    nodes: tuple[int, ...]
    path: str = ""
    session: int = 0
    zxid: int = 0


ReportCallback = Callable[[Verdict], None]


def epoch(server: Server) -> int:
    """Return the epoch of a server's history."""
    return server.peer.history.current_epoch


def required_zxid_of(server: Server) -> int:
    """Return the zxid up to which a serving server must have every committed write."""
    return max(server.service.tree.processed_zxid, make_zxid(epoch(server), 0))
