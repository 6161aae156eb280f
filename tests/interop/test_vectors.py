"""Compares our codecs byte for byte with messages recorded from Java 3.8.0.

Every recorded message is decoded and encoded again; then a few are built from
values we know, so that a codec cannot cheat by keeping bytes it never read.
"""

import struct

import pytest

from node.wire import notification, quorum
from node.wire.notification import Greeting, Notification, PeerState
from node.wire.quorum import LearnerInfo, PacketType
from tests.support.packets import single_packets
from tests.vectors.load import conversation
from tests.vectors.raw import RecordedMessage

QUORUM = ("follower-snap", "follower-diff", "follower-trunc", "observer", "leader")


def recorded_message(name: str, description: str, sender: str = "java") -> bytes:
    """Return the first recorded message of this type."""
    return next(
        m.data
        for m in conversation(name)
        if m.by == sender and m.what.partition(":")[0] == description
    )


# --- the election port --------------------------------------------------------


def test_java_greeting_decodes_to_its_sid_and_address():
    data = conversation("election")[0].data
    greeting, end = notification.unpack_greeting(data) or pytest.fail("not whole")
    assert end == len(data)
    assert greeting.sid == 1
    assert greeting.addresses[0].startswith("127.0.0.1:")
    assert notification.pack_greeting(greeting) == data
    assert notification.pack_greeting(Greeting(1, greeting.addresses)) == data


@pytest.mark.parametrize(
    "message",
    [m for m in conversation("election") if "initial" not in m.what],
    ids=lambda m: f"{m.by}: {m.what}",
)
def test_a_notification_survives_decoding_and_encoding(message: RecordedMessage):
    (length,) = struct.unpack_from(">i", message.data)
    body = message.data[4:]
    assert length == len(body)
    assert (
        notification.pack_notification(notification.unpack_notification(body)) == body
    )


def test_a_candidate_first_votes_for_itself():
    body = recorded_message("election", "LOOKING")[4:]
    ballot = notification.unpack_notification(body)
    assert ballot._replace(config="") == Notification(
        state=PeerState.LOOKING, leader=1, zxid=0, round=1, peer_epoch=0
    )
    lines = ballot.config.splitlines()
    assert [line[:9] for line in lines] == [
        "server.1=",
        "server.2=",
        "server.3=",
        "version=0",
    ]
    assert notification.config_version(ballot.config) == 0


def test_leader_replies_to_a_looking_server_with_its_vote_and_state():
    body = recorded_message("election", "LEADING")[4:]
    ballot = notification.unpack_notification(body)
    assert (ballot.state, ballot.leader, ballot.peer_epoch) == (PeerState.LEADING, 2, 1)


# --- the quorum port ------------------------------------------------------------


@pytest.mark.parametrize("name", QUORUM)
def test_every_quorum_packet_survives_decoding_and_encoding(name: str):
    packets = [m for m in conversation(name) if m.what != "snapshot stream"]
    assert len(packets) > 10
    for message in packets:
        packet, end = quorum.unpack_packet(message.data, 0)
        assert packet is not None, message.what
        assert end == len(message.data)
        assert PacketType(packet.type).name == message.what
        assert quorum.pack_packets(packet) == message.data


@pytest.mark.parametrize("name", QUORUM)
def test_packets_parse_the_same_in_one_chunk_or_byte_by_byte(name: str):
    stream = b"".join(
        m.data for m in conversation(name) if m.by == "java" and "SNAP" not in m.what
        and m.what != "snapshot stream"
    )  # fmt: skip
    complete, end = quorum.unpack_packets(stream)
    assert end == len(stream)
    bytewise_packets, rest = [], b""
    for offset in range(len(stream)):
        rest += stream[offset : offset + 1]
        packets, consumed = quorum.unpack_packets(rest)
        bytewise_packets += packets
        rest = rest[consumed:]
    assert [*single_packets(bytewise_packets)] == [*single_packets(complete)]
    assert rest == b""


def test_learner_packets_built_from_values_match_the_recording():
    info = quorum.pack_learner_info(LearnerInfo(sid=1))
    assert quorum.pack_packets(
        quorum.Batch.of(PacketType.FOLLOWERINFO, 0, info)
    ) == recorded_message("leader", "FOLLOWERINFO")
    epoch = struct.pack(">i", 0)
    assert quorum.pack_packets(
        quorum.Batch.of(PacketType.ACKEPOCH, 0, epoch)
    ) == recorded_message("leader", "ACKEPOCH")
    assert quorum.pack_packets(
        quorum.Batch.of(PacketType.ACK, 6 << 32)
    ) == recorded_message("leader", "ACK")


def test_leader_packets_built_from_values_match_the_recording():
    version = struct.pack(">i", 0x10000)
    assert quorum.pack_packets(
        quorum.Batch.of(PacketType.LEADERINFO, 1 << 32, version)
    ) == recorded_message("observer", "LEADERINFO")
    assert quorum.pack_packets(
        quorum.Batch.of(PacketType.UPTODATE, -1)
    ) == recorded_message("observer", "UPTODATE")
    assert quorum.pack_packets(quorum.Batch.of(PacketType.SYNC, 0)) == recorded_message(
        "follower-diff", "SYNC"
    )


def test_ping_carries_the_touched_sessions():
    packet, _ = quorum.unpack_packet(recorded_message("leader", "PING"), 0)
    assert packet is not None
    session_touches = quorum.unpack_touches(packet.data)
    assert list(session_touches.values()) == [10_000]
    assert quorum.pack_touches(session_touches) == packet.data


def test_a_forwarded_request_names_session_and_operation():
    packet, _ = quorum.unpack_packet(recorded_message("leader", "REQUEST"), 0)
    assert packet is not None
    request = quorum.unpack_request(packet.data)
    assert (request.cxid, request.op) == (0, -10)
    assert request.body == struct.pack(">i", 10_000)
    assert quorum.pack_request(*request[:4]) == packet.data
