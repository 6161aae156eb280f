"""The majority check before a wipe, and the description of held messages."""

import struct

import pytest

from labctl.base.errors import CONFLICT, LabError
from labctl.base.i18n.text import LANGUAGES, text
from labctl.core.config.topology import OBSERVER, VOTER, Node
from labctl.core.faults.node_faults import check_wipe_is_safe
from labctl.core.lab.probe import NodeAnswer
from labctl.core.lab.status import NodeView
from labctl.core.narration.peer_message import Message, content
from labctl.core.runtimes.base import DOWN, UP, NodeRun
from node.wire.client import Op
from node.wire.notification import Notification, pack_notification
from node.wire.quorum import Batch, PacketType, pack_packets
from node.wire.txn import HEADER


def view(sid: int, *, up: bool = True, role: str = VOTER) -> NodeView:
    node = Node(sid, role, 1, 2, 3, 4, "/nowhere")
    answer = NodeAnswer("x", sid, "b", 1, "FOLLOWING", "broadcast", 2, 1, 5, True, 0)
    return NodeView(node, NodeRun(UP if up else DOWN), answer if up else None)


def test_wiping_a_minority_of_voters_is_allowed() -> None:
    views = [view(1), view(2), view(3), view(4, role=OBSERVER)]
    assert check_wipe_is_safe(views, [1, 4], out_of_model=False) is None


@pytest.mark.parametrize(("wiped_sids", "down"), [((1, 2), 0), ((1,), 3)])
def test_wiping_a_majority_requires_the_out_of_model_flag(
    wiped_sids: tuple[int, ...], down: int
) -> None:
    views = [view(sid, up=sid != down) for sid in (1, 2, 3)]
    with pytest.raises(LabError) as raised:
        check_wipe_is_safe(views, wiped_sids, out_of_model=False)
    assert raised.value.code == CONFLICT
    is_out_of_model = check_wipe_is_safe(views, wiped_sids, out_of_model=True)
    assert is_out_of_model is not None
    assert "every disk keeps what its server promised" in text(is_out_of_model, "en")


def describe_message(kind: str, data: bytes, lang: str = "en") -> str:
    return text(content(Message(1, 2, 17, kind, data, 0.0, first=True)), lang)


def test_held_vote_and_proposal_messages_are_decoded() -> None:
    vote = pack_notification(Notification(0, 3, 0x100000002, 2, 1))
    vote_frame = struct.pack(">i", len(vote)) + vote
    assert describe_message("NOTIFICATION", vote_frame) == (
        "votes for n3 (epoch 1, zxid 0x100000002), round 2; is LOOKING"
    )
    path = b"\0\0\0\2/a"
    entry = HEADER.pack(1, 1, 0x100000003, 0, Op.CREATE) + path
    proposal = pack_packets(Batch.of(PacketType.PROPOSAL, 0x100000003, entry))
    assert "0x100000003: create /a" in describe_message("PROPOSAL", proposal)


@pytest.mark.parametrize("lang", LANGUAGES)
@pytest.mark.parametrize("kind", list(PacketType))
def test_every_packet_type_is_described_even_when_malformed(
    kind: PacketType, lang: str
) -> None:
    assert describe_message(kind.name, pack_packets(Batch.of(kind, 0x200000001)), lang)
    assert describe_message(kind.name, b"\0\0\0\1", lang)
    assert describe_message(kind.name, pack_packets(Batch.of(kind, 1, b"x")), lang)
