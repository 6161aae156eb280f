"""The request that is forwarded to the leader, and the exception that refuses one."""

from dataclasses import dataclass
from typing import Any

from node.wire.client import Id
from node.wire.operations import show_operation
from node.zxid import show


@dataclass(slots=True)  # one per write: twice as fast as a NamedTuple to make and read
class Request:
    """A write or sync request to be forwarded to the leader."""

    session: int
    cxid: int  # the client's own number for it
    op: int
    body: bytes  # what followed the request's header
    ids: tuple[Id, ...]  # the client's authenticated identities
    owner: Any  # who serves the session: the Service here, or a learner

    def __repr__(self) -> str:
        operation = show_operation(self.op, self.body)
        return f"Request({operation}, session={show(self.session)}, cxid={self.cxid})"


class Refused(Exception):
    """Raised to refuse a request; `err` is the error code sent to the client."""

    def __init__(self, err: int) -> None:
        super().__init__(err)
        self.err = err
