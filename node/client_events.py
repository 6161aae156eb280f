"""Events about what clients ask and are told. Only a lab records them."""

from typing import NamedTuple


class ClientDid(NamedTuple):
    """A client request finished, with a response or with an unknown outcome."""

    client: str
    node: int
    op: str  # create | set | get | delete | sync | …
    path: str
    value: str
    result: str  # "ok …", or the error's name; "unknown" if the answer was lost
    began_ms: float  # wall clock
    took_ms: float
    session: int = 0  # 0: none, or not recorded
    children: str = ""  # the first names that `children` returned, space-separated


class ClientWrote(NamedTuple):
    """While a lab traces clients: the server has answered a write."""

    session: int
    op: str
    path: str
    value: str  # the first bytes of its data
    result: str  # as in ReplyLost
    zxid: int


class WatchRequested(NamedTuple):
    """While a lab traces clients: a read asks for a watch."""

    session: int
    op: str  # get | exists | children | addwatch
    path: str


class WatchFired(NamedTuple):
    """While a lab traces clients: the server sends a watch event."""

    session: int
    change: str  # NODE_CREATED | NODE_DELETED | NODE_DATA_CHANGED | …
    path: str
