"""Streaming a snapshot to a slow learner, with a limit on buffered packets."""

import asyncio
from collections.abc import Iterator
from typing import Any

import pytest

from node.faults.link_faults import LinkFaults
from node.shell import quorum_port
from node.shell.quorum_port import Link, QuorumPort
from node.wire.quorum import Batch, PacketType

PACKET = Batch.of(PacketType.PROPOSAL, 1, bytes(105))  # 125 bytes on the wire


class StalledTransport:
    """A transport whose other end reads nothing."""

    def __init__(self) -> None:
        self.unsent_bytes = 0
        self.closed = False

    def write(self, data: bytes) -> None:
        self.unsent_bytes += len(data)

    def get_write_buffer_size(self) -> int:
        return self.unsent_bytes

    def get_extra_info(self, _name: str) -> None:
        return None

    def close(self) -> None:
        self.closed = True


class Server:
    """A stub for both `owner` and `server` that records link callbacks."""

    def __init__(self) -> None:
        self.server = self
        self.lost: list[tuple[int, str]] = []
        self.moved: list[int] = []  # by link

    def link_up(self, number: int) -> None:
        """Do nothing."""

    def tree_progressed(self, number: int) -> None:
        self.moved.append(number)

    def link_down(self, number: int, reason: str) -> None:
        self.lost.append((number, reason))


def connected(owner: Any) -> tuple[QuorumPort, Link, StalledTransport]:
    """Return a quorum port and one connected link, numbered 7."""
    port = QuorumPort.__new__(QuorumPort)
    port.links, port.owner, port.faults = {}, owner, LinkFaults("", 1)
    link, transport = Link(port, 7), StalledTransport()
    link.connection_made(transport)
    return port, link, transport


def test_each_sent_snapshot_chunk_reports_progress() -> None:
    async def send() -> list[int]:
        owner = Server()
        _, link, _ = connected(owner)
        link.send_tree(iter([b"one", b"two", b"three"]))
        assert link.stream_task is not None
        await link.stream_task
        return owner.moved

    assert asyncio.run(send()) == [7, 7, 7]


@pytest.mark.parametrize("receives_snapshot", [False, True])
def test_learner_that_does_not_read_is_disconnected_at_the_buffer_limit(
    monkeypatch: pytest.MonkeyPatch, receives_snapshot: bool
) -> None:
    monkeypatch.setattr(quorum_port, "UNSENT_BYTES_MAX", 999)

    def tree() -> Iterator[bytes]:
        yield bytes(100)

    async def keep_sending() -> tuple[Server, StalledTransport]:
        owner = Server()
        port, link, transport = connected(owner)
        if receives_snapshot:
            link.pause_writing()
            link.send_tree(tree())
        for _ in range(7):
            port.send((7,), [PACKET])
            port.flush()
            await asyncio.sleep(0)
        assert owner.lost == []
        port.send((7,), [PACKET])
        port.flush()
        return owner, transport

    owner, stalled_transport = asyncio.run(keep_sending())
    assert owner.lost == [(7, "unread")]
    assert stalled_transport.closed
