"""The annotated hex dump of peer messages that `--level wire` shows."""

from hypothesis import given
from hypothesis import strategies as st

from labctl.base.console.line import WIRE
from labctl.core.events.cluster_state import initial_state
from labctl.core.narration.narrator.wire import fields, narrate_captured_message
from node.events.events import MessageTapped
from node.wire.notification import Notification, pack_notification
from node.wire.quorum import Batch, PacketType, pack_packets
from node.wire.txn import TxnHeader
from tests.support.txns import pack_entry

EPOCH_1 = 1 << 32
CLUSTER_STATE = initial_state((1, 2, 3), ())


def names(kind: str, data: bytes) -> list[str]:
    return [name for _, name in fields(kind, data, len(data))]


def test_vote_bytes_are_annotated_with_field_names() -> None:
    payload = pack_notification(Notification(0, 3, EPOCH_1 + 5, 2, 1))
    data = len(payload).to_bytes(4, "big") + payload
    assert names("NOTIFICATION", data) == [
        *("length 44", "state LOOKING", "leader 3", "zxid 0x100000005"),
        *("electionEpoch 0x2", "peerEpoch 0x1", "version 2", "configLength 0"),
    ]


def test_every_byte_of_a_commit_packet_is_annotated() -> None:
    data = pack_packets(Batch.of(PacketType.COMMIT, EPOCH_1 + 5))
    rows = list(fields("COMMIT", data, len(data)))
    assert [name for _, name in rows] == [
        *("type 4 COMMIT", "zxid 0x100000005", "dataLength -1", "authinfo none"),
    ]
    assert b"".join(part for part, _ in rows) == data


def test_a_proposal_shows_its_transaction() -> None:
    entry = pack_entry(
        TxnHeader(7, 1, EPOCH_1 + 5, 1000, 15), b"\x00\x00\x00\x02/a" * 9
    )
    data = pack_packets(Batch.of(PacketType.PROPOSAL, EPOCH_1 + 5, entry))
    field_names = names("PROPOSAL", data)
    assert "txnType 15 create2" in field_names
    assert "session 0x7" in field_names
    assert field_names[-1].startswith("data, authinfo, ")


def test_tapped_message_is_narrated_at_wire_level_with_a_hex_dump() -> None:
    data = pack_packets(Batch.of(PacketType.COMMIT, EPOCH_1 + 5))
    event = narrate_captured_message(
        CLUSTER_STATE, 2, MessageTapped(3, "COMMIT", len(data), data.hex(), 0)
    )
    assert event.level == WIRE
    assert event.why is not None
    assert event.why.key == "step.COMMIT"
    assert event.below[0].startswith("00 00 00 04")
    assert all(len(row) <= 64 for row in event.below)


@given(st.binary(max_size=80), st.sampled_from(["NOTIFICATION", "PROPOSAL", "ACK"]))
def test_hex_dump_keeps_byte_order_and_counts_omitted_bytes(
    data: bytes, kind: str
) -> None:
    event = narrate_captured_message(
        CLUSTER_STATE, 2, MessageTapped(3, kind, len(data), data.hex(), 0)
    )
    rows = list(fields(kind, data, len(data)))
    assert len(event.below) == len(rows)
    shown_bytes = b"".join(part for part, _ in rows)
    assert data.startswith(shown_bytes)
    if shown_bytes != data:
        last, name = rows[-1]
        omitted_bytes = len(data) - len(shown_bytes) + len(last)
        assert name.endswith(f", {omitted_bytes} bytes")
