"""Narrates a captured peer message: its bytes beside the fields they encode."""

import struct
from collections.abc import Iterator, Sequence

from labctl.base.console.line import WIRE
from labctl.core.events.cluster_state import ClusterState
from labctl.core.narration.narrator.narration import Narration
from labctl.core.narration.peer_message import Message, content, op_name
from node.events import events
from node.wire.notification import PeerState
from node.wire.quorum import PacketType
from node.zxid import show

Field = tuple[str, str]  # struct's letter, and ZooKeeper's name
_VOTE: Sequence[Field] = (
    ("i", "length"),
    ("i", "state"),
    ("q", "leader"),
    ("q", "zxid"),
    ("q", "electionEpoch"),
    ("q", "peerEpoch"),
    ("i", "version"),
    ("i", "configLength"),
)
_PACKET: Sequence[Field] = (("i", "type"), ("q", "zxid"), ("i", "dataLength"))
_TXN: Sequence[Field] = (
    ("q", "session"),
    ("i", "cxid"),
    ("q", "zxid"),
    ("q", "time"),
    ("i", "txnType"),
)
_TXN_PACKETS = ("PROPOSAL", "INFORM")
_HEX_FIELD_NAMES = ("zxid", "session", "electionEpoch", "peerEpoch")
_RAW_BYTES_SHOWN = 8  # bytes shown of data that we do not decode
_NO_AUTHINFO_BYTES = 4  # bytes: -1, there is no authinfo


def narrate_captured_message(
    _cluster: ClusterState, sid: int, event: events.MessageTapped
) -> Narration:
    """Narrate a captured peer message, with its bytes decoded field by field."""
    data = _decode_hex(event.data)
    message = Message(sid, event.to, 0, event.type, data, 0.0, first=True)
    text_key = "MessageTapped.more" if event.left_out else "MessageTapped"
    dump_lines = tuple(
        f"{part.hex(' '):<24}{name}"
        for part, name in fields(event.type, data, event.size)
    )
    return Narration(WIRE, text_key, content(message), below=dump_lines)


def fields(kind: str, data: bytes, size: int) -> Iterator[tuple[bytes, str]]:
    """Yield each field's bytes with its name and value; `size` is the full length."""
    vote = kind == "NOTIFICATION"
    layout = [*(_VOTE if vote else _PACKET), *(_TXN if kind in _TXN_PACKETS else ())]
    offset = 0
    for format_char, name in layout:
        end = offset + struct.calcsize(f">{format_char}")
        if end > len(data):
            break
        (value,) = struct.unpack_from(f">{format_char}", data, offset)
        yield data[offset:end], f"{name} {_format_value(name, value)}"
        offset = end
    remaining_bytes = size - offset
    if not remaining_bytes:
        return
    rest = "config" if vote else "data, authinfo"
    if remaining_bytes == _NO_AUTHINFO_BYTES and not vote:  # no data, and no authinfo
        rest = "authinfo none"
    suffix = f", {remaining_bytes} bytes" if remaining_bytes > _RAW_BYTES_SHOWN else ""
    yield data[offset : offset + _RAW_BYTES_SHOWN], rest + suffix


def _decode_hex(hexadecimal: str) -> bytes:
    """Decode hexadecimal text; return empty bytes if it is invalid."""
    try:
        return bytes.fromhex(hexadecimal)
    except ValueError:
        return b""


def _format_value(name: str, value: int) -> str:
    if name == "state" and value in PeerState._value2member_map_:
        return PeerState(value).name
    if name == "type" and value in PacketType._value2member_map_:
        return f"{value} {PacketType(value).name}"
    if name == "txnType":
        return f"{value} {op_name(value)}"
    return show(value) if name in _HEX_FIELD_NAMES else str(value)
