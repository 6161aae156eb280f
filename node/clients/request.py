"""A write on its way to the leader, and the exception that refuses one."""

from dataclasses import dataclass
from typing import Any

from node.wire.client import Id


@dataclass(slots=True)  # one per write: twice as fast as a NamedTuple to make and read
class Request:
    """A write, or a sync, on its way to the leader."""

    session: int
    cxid: int  # the client's own number for it
    op: int
    body: bytes  # what followed the request's header
    ids: tuple[Id, ...]  # the client's authenticated identities
    owner: Any  # who serves the session: the Service here, or a learner


class Refused(Exception):
    """A write that cannot be done; `err` is what the client will read."""

    def __init__(self, err: int) -> None:
        super().__init__(err)
        self.err = err
