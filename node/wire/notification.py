"""The election wire format: the connection greeting and vote notifications.

Two servers share one TCP connection.  The side that opens it says who it is
(`Greeting`); then both sides send `Notification`s, each preceded by a 4-byte length.
Format: docs/design/protocol/election.md.
"""

import struct
from enum import IntEnum
from typing import NamedTuple

from node.wire.errors import ProtocolViolation
from node.zxid import show_value

GREETING_ONE_ADDRESS = -65536  # 3.5.0 and later
GREETING_MANY_ADDRESSES = -65535  # 3.6.0 and later, addresses joined by "|"
GREETING_MAX = 2048  # bytes of address text
NOTIFICATION_MAX = 512 * 1024
NOTIFICATION_VERSION = 2

_GREETING_HEADER = struct.Struct(">qqi")
_NOTIFICATION_HEADER = struct.Struct(">iqqqq")  # 36 bytes: "version 1", before configs
_VERSION_AND_LENGTH = struct.Struct(">ii")
_OLD_NOTIFICATION = struct.Struct(">iqqq")  # 28 bytes, without peerEpoch


class PeerState(IntEnum):
    """A server's state, with ZooKeeper's wire values."""

    LOOKING = 0
    FOLLOWING = 1
    LEADING = 2
    OBSERVING = 3


class Greeting(NamedTuple):
    """The first message of a connection: the initiator's id and election addresses."""

    sid: int
    addresses: tuple[str, ...]  # "host:electionPort"


class Notification(NamedTuple):
    """One vote: who should lead, with what history, and the sender's state."""

    state: int  # of the sender
    leader: int
    zxid: int
    round: int  # the sender's election round ("electionEpoch" in ZooKeeper)
    peer_epoch: int
    version: int = NOTIFICATION_VERSION
    config: str = ""  # the sender's member list

    def __repr__(self) -> str:
        state = next((s.name for s in PeerState if s == self.state), self.state)
        zxid = show_value("zxid", self.zxid)
        return (
            f"Notification({state}, leader={self.leader}, zxid={zxid},"
            f" round={self.round}, peer_epoch={self.peer_epoch})"
        )


def pack_greeting(greeting: Greeting) -> bytes:
    """Encode a greeting; with one address, in the form that all releases read."""
    has_many_addresses = len(greeting.addresses) > 1
    text = "|".join(greeting.addresses).encode()
    version = GREETING_MANY_ADDRESSES if has_many_addresses else GREETING_ONE_ADDRESS
    return _GREETING_HEADER.pack(version, greeting.sid, len(text)) + text


def unpack_greeting(data: bytes) -> tuple[Greeting, int] | None:
    """Decode a greeting, and return it with its length; None if incomplete.

    A first number that is not negative is the whole greeting of 3.4: the sid.
    """
    if len(data) < 8:
        return None
    (version,) = struct.unpack_from(">q", data)
    if version >= 0:
        return Greeting(version, ()), 8
    if version not in (GREETING_ONE_ADDRESS, GREETING_MANY_ADDRESSES):
        raise ProtocolViolation(f"Got unrecognized protocol version {version}")
    if len(data) < _GREETING_HEADER.size:
        return None
    _, sid, length = _GREETING_HEADER.unpack_from(data)
    if not 0 < length <= GREETING_MAX:
        raise ProtocolViolation(f"Unreasonable buffer length: {length}")
    end = _GREETING_HEADER.size + length
    if len(data) < end:
        return None
    try:
        text = data[_GREETING_HEADER.size : end].decode()
    except UnicodeDecodeError as error:
        raise ProtocolViolation(f"Badly formed address: {error}") from None
    addresses = tuple(text.split("|"))
    for address in addresses:
        host, colon, port = address.rpartition(":")
        if not colon or not host:
            raise ProtocolViolation(f"No port number in: {address}")
        if not port.isascii() or not port.isdigit() or int(port) > 65535:
            raise ProtocolViolation(f"Bad port number: {address}")
    if len(addresses) > 1 and version == GREETING_ONE_ADDRESS:
        raise ProtocolViolation(f"Badly formed address: {text}")
    return Greeting(sid, addresses), end


def pack_notification(notification: Notification) -> bytes:
    """Return the notification's bytes, without the length in front."""
    config = notification.config.encode()
    ballot = _NOTIFICATION_HEADER.pack(
        notification.state,
        notification.leader,
        notification.zxid,
        notification.round,
        notification.peer_epoch,
    )
    if notification.version == 0:
        return ballot + struct.pack(">i", 0)
    if notification.version < NOTIFICATION_VERSION:
        return ballot + _VERSION_AND_LENGTH.pack(notification.version, 0)
    return ballot + _VERSION_AND_LENGTH.pack(notification.version, len(config)) + config


def unpack_notification(data: bytes) -> Notification:
    """Decode any version of the notification; ProtocolViolation if malformed.

    28 bytes carry no peer epoch (the zxid's epoch stands in), 36 and 40 bytes
    no config; a 40-byte one counts as version 0 although it names a version.
    """
    if len(data) < _OLD_NOTIFICATION.size:
        raise ProtocolViolation(f"Got a short response: {len(data)}")
    if len(data) < _NOTIFICATION_HEADER.size:
        state, leader, zxid, round_ = _OLD_NOTIFICATION.unpack_from(data)
        return _validate_state(Notification(state, leader, zxid, round_, zxid >> 32, 0))
    state, leader, zxid, round_, peer_epoch = _NOTIFICATION_HEADER.unpack_from(data)
    if len(data) < _NOTIFICATION_HEADER.size + _VERSION_AND_LENGTH.size:
        return _validate_state(Notification(state, leader, zxid, round_, peer_epoch, 0))
    version, length = _VERSION_AND_LENGTH.unpack_from(data, _NOTIFICATION_HEADER.size)
    if version < NOTIFICATION_VERSION:
        return _validate_state(
            Notification(state, leader, zxid, round_, peer_epoch, version)
        )
    start = _NOTIFICATION_HEADER.size + _VERSION_AND_LENGTH.size
    if not 0 <= length <= len(data) - start:
        raise ProtocolViolation(f"config of {length} bytes in {len(data)}")
    try:
        config = data[start : start + length].decode()
    except UnicodeDecodeError as error:
        raise ProtocolViolation(f"config is not text: {error}") from None
    return _validate_state(
        Notification(state, leader, zxid, round_, peer_epoch, version, config)
    )


def config_version(config: str) -> int:
    """Return the number in the member list's last line, `version=<hex>`; 0 if none."""
    last = config.rpartition("\n")[2]
    if not last.startswith("version="):
        return 0
    try:
        return int(last.removeprefix("version="), 16)
    except ValueError:
        return 0


def _validate_state(notification: Notification) -> Notification:
    if notification.state not in PeerState._value2member_map_:
        raise ProtocolViolation(f"unknown peer state {notification.state}")
    return notification
