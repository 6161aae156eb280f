"""The request that is forwarded to the leader, and the exception that refuses one."""

from dataclasses import dataclass
from typing import Any

from node.wire.client import Id, Op
from node.wire.operations import show_operation
from node.zxid import show

_OPTIONS_BY_MODE = {1: "-e", 2: "-s", 3: "-e -s", 6: "-s"}


@dataclass(slots=True)  # one per write: twice as fast as a NamedTuple to make and read
class Request:
    """A write or sync request to be forwarded to the leader."""

    session: int
    cxid: int  # the client's own number for it
    op: int
    body: bytes  # what followed the request's header
    ids: tuple[Id, ...]  # the client's authenticated identities
    owner: Any  # who serves the session: the Service here, or a learner

    def options(self) -> str:
        """Return the options of a valid write as zkCli takes them, such as `-e -s`."""
        # Each of these requests ends with its mode or its version, but for a TTL.
        fields = self.body[:-8] if self.op == Op.CREATE_TTL else self.body
        last = int.from_bytes(fields[-4:], signed=True)
        if self.op in (Op.CREATE, Op.CREATE2, Op.CREATE_TTL):
            return _OPTIONS_BY_MODE.get(last, "")
        has_version = self.op in (Op.SET_DATA, Op.DELETE) and last >= 0
        return f"-v {last}" if has_version else ""

    def __repr__(self) -> str:
        operation = show_operation(self.op, self.body)
        return f"Request({operation}, session={show(self.session)}, cxid={self.cxid})"


class Refused(Exception):
    """Raised to refuse a request; `err` is the error code sent to the client."""

    def __init__(self, err: int) -> None:
        super().__init__(err)
        self.err = err
