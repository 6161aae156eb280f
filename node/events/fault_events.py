"""Events that a node publishes about the faults that a lab injects into it.

Events like those of `events.py`, in the same envelope; a node outside a lab never
publishes one of them.
"""

from typing import NamedTuple

from node.outcome import Outcome


class NodeFaultSet(NamedTuple):
    """A fault of the disk or the wall clock begins; see `node.faults.node_faults`."""

    fault: str  # the lab's name of the fault: f1, f2, …
    action: str  # fsync-delay | full | torn-tail | clock
    ms: int  # how much longer, or how far off
    for_ms: int  # 0: until it is cleared
    after_syncs: int | None = None  # that a full disk still takes; None: not recorded


class NodeFaultCleared(NamedTuple):
    """A disk or clock fault was cleared."""

    fault: str
    action: str
    why: str  # asked | time-up


class PowerLost(NamedTuple):
    """A lab cut the power: unsynced data is lost, and the node exits."""

    txns: int  # that were written to the log and not yet synced
    bytes: int
    torn: bool  # half a record is left at the log's end


class SteppingChanged(NamedTuple):
    """Step mode, in which a lab delivers our messages one by one, starts or ends."""

    on: bool
    waiting: int  # messages that are released now


class MessageDelivered(NamedTuple):
    """In step mode: a lab delivered this message."""

    to: int
    number: int  # counts what we have written for that peer in step mode
    type: str  # COMMIT, NOTIFICATION, …


class LinkFaultSet(NamedTuple):
    """A fault of the link to one peer begins; see `node.faults.link_faults`."""

    fault: str  # "f1>3"; see `fault_id_of`
    to: int
    action: str  # cut | hold | delay | lose
    from_type: str  # from the first message of this type on; "": at once
    delay_ms: int
    for_ms: int  # 0: until it is cleared


class LinkFaultCleared(NamedTuple):
    """A fault of the link to one peer was cleared."""

    fault: str
    to: int
    action: str
    why: str  # asked | time-up | used-up


REPEATED_MESSAGES = ("NOTIFICATION", "PING")  # the next makes up for a lost one


class MessageLost(NamedTuple):
    """A link fault dropped a message but delivers later ones, which TCP never does."""

    fault: str
    to: int
    type: str  # COMMIT, NOTIFICATION, …


# --- between clients and servers; see `node.faults.client_faults` -------------


class ClientFaultSet(NamedTuple):
    """A fault between clients and this server begins."""

    fault: str
    action: str  # isolate | delay | hold | lose
    session: int  # 0: every client
    for_ms: int  # 0: until it is cleared


class ClientFaultCleared(NamedTuple):
    """A client fault was cleared, and affects no further messages."""

    fault: str
    action: str
    why: str  # asked | time-up | used-up


class SessionRevoked(NamedTuple):
    """A lab expires this session, although its timeout has not passed."""

    session: int


class ClientDisconnected(NamedTuple):
    """A lab drops this session's connection."""

    session: int


class ClientIsolated(NamedTuple):
    """Nothing passes on one of this session's connections."""

    fault: str
    session: int  # 0: the client is asking for a new session


class MessageDelayed(NamedTuple):
    """A fault delays a message; without a count, only the first is reported."""

    fault: str
    session: int
    messages: str  # requests | replies | events
    delay_ms: int  # 0: held until the fault is cleared


class RequestLost(NamedTuple):
    """A fault dropped a client's connection before the server saw this request."""

    fault: str
    session: int
    op: str  # create, set, multi, get, …
    path: str


class ReplyLost(NamedTuple):
    """A fault dropped a client's connection instead of sending this reply."""

    fault: str
    session: int
    op: str
    path: str
    result: str  # OK, NODE_EXISTS, …; unknown: the connection broke before the reply
    zxid: int

    @property
    def outcome(self) -> Outcome:
        """Whether the server had carried it out, or refused it."""
        return Outcome.parse(self.result)


def fault_id_of(part_id: str) -> str:
    """Return the lab's id of a fault, "f1", from that of one of its links, "f1>3"."""
    return part_id.partition(">")[0]
