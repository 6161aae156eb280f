"""Encoding of quorum packets."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from node.wire.client import Op
from node.wire.errors import ProtocolViolation
from node.wire.jute import pack
from node.wire.limits import packet_max, proposal_max
from node.wire.quorum import (
    Batch,
    ForwardedRequest,
    LearnerInfo,
    PacketType,
    pack_learner_info,
    pack_packets,
    pack_request,
    pack_revalidation,
    pack_touches,
    unpack_learner_info,
    unpack_packets,
    unpack_request,
    unpack_revalidation,
    unpack_touches,
)
from node.wire.txn import (
    CloseSessionTxn,
    TxnHeader,
    digest_in,
    header_of,
    with_digest,
)
from tests.support.packets import single_packets
from tests.support.txns import pack_entry

LONGS = st.integers(-(2**63), 2**63 - 1)
AUTH_IDS = st.lists(st.tuples(st.text(max_size=9), st.text(max_size=9))).map(tuple)
PACKETS = st.tuples(LONGS, st.none() | st.binary(max_size=40)), st.none() | AUTH_IDS
BATCHES = st.builds(
    lambda kind, packets: Batch(
        kind, [pair for pair, _ in packets], [ids for _, ids in packets]
    ),
    st.integers(1, 14),
    st.lists(st.tuples(*PACKETS), min_size=1, max_size=4),
)


@pytest.mark.slow
@given(st.lists(BATCHES, max_size=6))
def test_packets_round_trip_in_any_chunk_size(runs: list[Batch]) -> None:
    data, sent = pack_packets(*runs), [*single_packets(runs)]
    packets, end = unpack_packets(data)
    assert ([*single_packets(packets)], end) == (sent, len(data))
    buffer, batches = b"", list[Batch]()
    for byte in data:
        buffer += bytes([byte])
        batch, end = unpack_packets(buffer)
        batches += single_packets(batch)
        buffer = buffer[end:]
    assert batches == sent
    assert buffer == b""


def test_only_adjacent_packets_of_a_batchable_type_are_batched() -> None:
    kinds = "PROPOSAL PROPOSAL COMMIT COMMIT NEWLEADER NEWLEADER PROPOSAL".split()
    sent = [Batch.of(PacketType[kind], index) for index, kind in enumerate(kinds)]
    runs, _ = unpack_packets(pack_packets(*sent))
    assert [[zxid for zxid, _ in run.pairs] for run in runs] == [
        [0, 1], [2, 3], [4], [5], [6],
    ]  # fmt: skip


def test_packet_parsing_stops_after_snap() -> None:
    data = pack_packets(Batch.of(PacketType.SNAP, 5))
    assert unpack_packets(data + bytes(100)) == ([Batch.of(15, 5)], len(data))


@pytest.mark.parametrize(
    "data",
    [
        pack_packets(Batch.of(1, 1))[:12]
        + (packet_max() + 1).to_bytes(4, "big")
        + bytes(8),
        pack_packets(Batch.of(2, 1))[:12]
        + (proposal_max() + 1).to_bytes(4, "big")
        + bytes(8),
        pack_packets(Batch.of(2, 1, bytes(packet_max() + 1))),
        pack_packets(Batch.of(2, 1))[:12] + b"\xff\xff\xff\xfe" + bytes(8),
        pack_packets(Batch.of(1, 1))[:16] + b"\x7f\xff\xff\xff",
        pack_packets(Batch.of(1, 1))[:16]
        + b"\0\0\0\1"
        + b"\x7f\xff\xff\xff"
        + bytes(8),
        pack_packets(Batch.of(1, 1))[:16] + b"\0\0\0\1" + b"\0\0\0\1\xff\0\0\0\0",
    ],
)
def test_out_of_range_length_is_a_protocol_violation(data: bytes) -> None:
    with pytest.raises(ProtocolViolation):
        unpack_packets(data)


def test_oversized_close_session_proposal_is_shortened_on_receipt() -> None:
    """Java's leader lists every ephemeral, even if that exceeds the packet limit."""
    paths = tuple(f"/services/{n:090}" for n in range(25_000))
    header = TxnHeader(5, 0, 7, 1000, Op.CLOSE_SESSION)
    full_entry = with_digest(pack_entry(header, pack(CloseSessionTxn(paths))), 77)
    assert len(full_entry) > packet_max()
    ((run,), _) = unpack_packets(
        pack_packets(Batch.of(PacketType.PROPOSAL, 7, full_entry))
    )
    assert run.data is not None
    assert len(run.data) < packet_max()
    assert (header_of(run.data), digest_in(run.data)) == (header, 77)


def test_packet_payloads_round_trip() -> None:
    info = LearnerInfo(3, 0x10000, 7)
    assert unpack_learner_info(pack_learner_info(info)) == info
    assert unpack_learner_info(pack_learner_info(info)[:8]) == LearnerInfo(3, 0, 0)
    request = ForwardedRequest(9, 1, 5, b"body")
    assert unpack_request(pack_request(*request[:4])) == request
    assert unpack_touches(pack_touches({5: 4000, -6: 8000})) == {5: 4000, -6: 8000}
    assert unpack_revalidation(pack_revalidation(5, alive=True)) == (5, True)


@pytest.mark.parametrize(
    "decode", [unpack_learner_info, unpack_request, unpack_touches, unpack_revalidation]
)
@pytest.mark.parametrize("data", [None, b"", b"short", bytes(13)])
def test_wrong_size_payload_is_a_protocol_violation(
    decode: object, data: bytes | None
) -> None:
    if decode is unpack_touches and data == b"":
        assert unpack_touches(b"") == {}
        return
    with pytest.raises(ProtocolViolation):
        decode(data)  # type: ignore[operator]
