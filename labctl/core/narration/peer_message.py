"""Decode a vote or packet between servers, and describe it."""

from typing import NamedTuple

from labctl.base.i18n.text import CATALOG, Text
from node.wire.client import Op
from node.wire.errors import ProtocolViolation
from node.wire.jute import MalformedRecord
from node.wire.notification import PeerState, unpack_notification
from node.wire.quorum import Batch, unpack_packet, unpack_request
from node.wire.txn import HEADER_BYTES, header_of
from node.zxid import epoch_of, show

_LENGTH_BYTES = 4
_OPS_WITH_PATH = frozenset((Op.CREATE, Op.CREATE2, Op.DELETE, Op.SET_DATA, Op.SET_ACL))
_OPS = {number: name.lower() for name, number in vars(Op).items() if name.isupper()}


class Message(NamedTuple):
    """A peer message that step mode is holding at its sender."""

    sender: int
    to: int
    number: int
    kind: str
    data: bytes
    at_ms: float
    first: bool  # nothing of its connection waits before it

    @property
    def id(self) -> str:
        """The message's id in step mode, such as `n1>n2#17`."""
        return f"n{self.sender}>n{self.to}#{self.number}"


def content(message: Message) -> Text:
    """Decode a message and describe its content."""
    try:
        if message.kind == "NOTIFICATION":
            return _describe_vote(message.data)
        packet, _ = unpack_packet(message.data, 0)
        if packet is not None:
            return _describe_packet(message.kind, packet)
    except (ProtocolViolation, MalformedRecord, ValueError, IndexError):
        pass
    return Text("step.bytes", {"bytes": len(message.data)})


def _describe_vote(data: bytes) -> Text:
    vote = unpack_notification(data[_LENGTH_BYTES:])
    params = {
        "leader": vote.leader,
        "zxid": show(vote.zxid),
        "epoch": vote.peer_epoch,
        "round": vote.round,
        "state": PeerState(vote.state).name,
    }
    key = "step.vote" if vote.leader >= 0 else "step.vote.none"
    return Text(key, params)


def _describe_packet(kind: str, packet: Batch) -> Text:
    params: dict[str, object] = {"zxid": show(packet.zxid)}
    params["epoch"] = epoch_of(packet.zxid)
    data = packet.data or b""
    if kind in ("PROPOSAL", "INFORM"):
        params["what"] = _describe_txn(data)
    elif kind == "REQUEST":
        params["what"] = op_name(unpack_request(packet.data).op)
    elif kind == "ACKEPOCH":
        params["current"] = int.from_bytes(data[:4], "big", signed=True)
    key = f"step.{kind}"
    return Text(key if key in CATALOG else "step.packet", params)


def _describe_txn(entry: bytes) -> str:
    """Describe a transaction by its type and path, such as `create /a`."""
    header = header_of(entry)
    name = op_name(header.type)
    if header.type not in _OPS_WITH_PATH:
        return name
    offset = HEADER_BYTES
    length = int.from_bytes(entry[offset : offset + 4], "big")
    path = entry[offset + 4 : offset + 4 + length].decode("utf-8", "replace")
    return f"{name} {path}"


def op_name(number: int) -> str:
    """Return the name of a request or transaction type."""
    return _OPS.get(number, f"op {number}")
