"""The values of the write path are legible in any debugger, however malformed."""

import pytest

from node.clients.connection import Pending
from node.clients.request import Request
from node.effects import note
from node.events.events import SyncReceived
from node.wire.client import Op
from node.wire.quorum import Batch, PacketType, pack_request
from node.wire.txn import Proposal, TxnHeader
from tests.support.txns import pack_entry
from tools.harness.client_messages import create, set_data

ZXID = 0x200000001


def entry(op: int, record: bytes) -> bytes:
    return pack_entry(TxnHeader(7, 1, ZXID, 0, op), record)


@pytest.mark.parametrize(
    ("data", "shown"),
    [
        (entry(Op.CREATE2, create("/a")), "create /a"),
        (entry(Op.SET_DATA, set_data("/数据")), "set /数据"),
        (entry(Op.CREATE_SESSION, b"\0\0\0\1x"), "create_session"),
        (entry(Op.MULTI, b"\0\0\0\1x"), "multi"),
        (entry(Op.DELETE, b"\0\0\0\7/"), "delete"),
        (entry(999, b""), "op 999"),
        (b"x", "malformed: b'x'"),
        (None, "malformed: None"),
    ],
)
def test_proposal_shows_zxid_operation_and_path(data, shown):
    assert repr(Proposal(ZXID, data)) == f"Proposal(0x200000001, {shown})"
    for kind in (PacketType.PROPOSAL, PacketType.INFORM):
        assert f"Proposal(0x200000001, {shown})" in repr(Batch.of(kind, ZXID, data))


def test_request_shows_operation_and_path_at_every_stage():
    body = create("/a")
    forwarded = Batch.of(PacketType.REQUEST, -1, pack_request(7, 1, Op.CREATE, body))
    pending = Pending(1, Op.CREATE, body, 0)
    for request in (pending, Request(7, 1, Op.CREATE, body, (), None), forwarded):
        assert "(create /a, " in repr(request)
    assert repr(Batch.of(PacketType.REQUEST, -1)) == "Batch(REQUEST, zxids=[-1])"


def test_note_shows_its_event_with_zxids_in_hex():
    assert repr(note(SyncReceived("DIFF", ZXID, ZXID - 1))) == (
        "Note(SyncReceived(mode='DIFF', zxid=0x200000001, was=0x200000000))"
    )
