"""What is sent behind a SNAP's tree carries no digest: the tree may be ahead of it."""

import asyncio
from unittest.mock import Mock

import pytest

from node.shell.quorum_port import Link, QuorumPort
from node.wire.client import Op
from node.wire.jute import pack
from node.wire.quorum import PacketType, Run, pack_packets
from node.wire.txn import SetDataTxn, TxnHeader, pack_entry, with_digest

ENTRY = pack_entry(TxnHeader(1, 1, 7, 0, Op.SET_DATA), pack(SetDataTxn("/a", b"x", 1)))


@pytest.mark.parametrize("kind", [PacketType.PROPOSAL, PacketType.INFORM])
def test_only_the_learner_that_gets_a_tree_goes_without(kind):
    commit = Run.of(PacketType.COMMIT, 7)
    digested = [Run(kind, [(7, with_digest(ENTRY, 99)), (8, ENTRY)]), commit]
    bare = [Run(kind, [(7, ENTRY), (8, ENTRY)]), commit]
    port = QuorumPort(Mock(), Mock(), Mock(), Mock())
    written = {1: bytearray(), 2: bytearray()}
    for number, wire in written.items():
        link = port.links[number] = Link(port, number)
        link.transport = Mock(write=wire.extend, get_write_buffer_size=lambda: 0)
        link.drained.set()

    async def synchronize():
        port.links[1].send_tree(iter([b"tree"]))
        port.send((1, 2), digested)
        await port.links[1].streaming
        port.send((1, 2), digested)
        port.flush()

    asyncio.run(synchronize())
    assert written[1] == b"tree" + pack_packets(*bare, *digested)
    assert written[2] == pack_packets(*digested, *digested)
