"""How a follower relays its observers' requests and routes the replies."""

from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

import pytest

from node.broadcast import effects as do
from node.relay import ObserverRelay
from node.wire.client import Op
from node.wire.quorum import (
    Batch,
    PacketType,
    pack_request,
    pack_touches,
)

ONE, OTHER = 1, 2  # two observers' links
S = 0x77  # a session
UP = do.UPSTREAM


class RelayHarness:
    """A relay, with a record of its sent packets and local callbacks."""

    def __init__(self) -> None:
        self.sent: list[tuple[int, int]] = []  # (link, packet type)
        self.heard: list[object] = []
        service: Any = SimpleNamespace(
            sync_done=lambda: self.heard.append("synced"),
            revalidated=lambda *said: self.heard.append(said),
            tree=SimpleNamespace(sessions={S: 4000}),
        )
        env: Any = self
        self.relay = ObserverRelay(env, service)

    def send(self, links: tuple[int, ...], runs: Sequence[Batch]) -> None:
        self.sent += [
            (link, run.type) for link in links for run in runs for _ in run.pairs
        ]

    def forward(self, link: int, op: int, session: int = S) -> None:
        data = pack_request(session, 1, op, b"")
        self.relay.forward(do.Relay(link, Batch.of(PacketType.REQUEST, -1, data)))

    def move(self, link: int) -> None:
        data = pack_touches({S: 4000})
        self.relay.forward(do.Relay(link, Batch.of(PacketType.REVALIDATE, -1, data)))


@pytest.fixture
def around() -> RelayHarness:
    return RelayHarness()


def test_sync_replies_are_routed_to_their_senders_in_order(
    around: RelayHarness,
) -> None:
    around.forward(OTHER, Op.SYNC)
    assert around.relay.may_forward(UP, S, Op.SYNC)
    around.forward(ONE, Op.SYNC)
    around.sent.clear()
    for _ in range(3):
        around.relay.sync_done(do.SyncDone())
    assert around.sent == [(OTHER, PacketType.SYNC), (ONE, PacketType.SYNC)]
    assert around.heard == ["synced"]


def test_revalidation_result_is_routed_to_the_requester(around: RelayHarness) -> None:
    around.move(ONE)
    around.sent.clear()
    around.relay.revalidated(do.Revalidated(S + 1, alive=True))
    around.relay.revalidated(do.Revalidated(S, alive=True))
    around.relay.revalidated(do.Revalidated(S, alive=False))
    assert around.sent == [(ONE, PacketType.REVALIDATE)]
    assert around.heard == [(S + 1, True), (S, False)]


def test_own_pending_revalidation_is_not_routed_to_an_observer(around):
    around.relay.claim(S, UP)
    around.move(ONE)
    around.sent.clear()
    around.relay.revalidated(do.Revalidated(S, alive=True))
    assert (around.sent, around.heard) == ([], [(S, True)])
    around.relay.revalidated(do.Revalidated(S, alive=True))
    assert around.sent == [(ONE, PacketType.REVALIDATE)]


def test_request_from_the_old_server_of_a_moved_session_is_dropped(
    around: RelayHarness,
) -> None:
    around.forward(ONE, Op.CREATE)
    around.move(OTHER)
    around.sent.clear()
    around.forward(ONE, Op.CREATE)
    assert not around.relay.may_forward(UP, S, Op.CREATE)
    assert around.sent == []
    around.forward(OTHER, Op.CREATE)
    around.forward(ONE, Op.CLOSE_SESSION)
    assert around.sent == [(UP, PacketType.REQUEST)] * 2


def test_sync_of_a_moved_session_is_still_answered(around: RelayHarness) -> None:
    """Otherwise each later answer would go to the sync before it."""
    around.move(OTHER)
    around.sent.clear()
    around.forward(ONE, Op.SYNC)
    around.relay.sync_done(do.SyncDone())
    assert around.sent == [(UP, PacketType.REQUEST), (ONE, PacketType.SYNC)]


def test_observer_session_touches_are_reported_once(around: RelayHarness) -> None:
    data = pack_touches({S: 4000})
    around.relay.forward(do.Relay(ONE, Batch.of(PacketType.PING, -1, data)))
    assert around.relay.take_touched() == {S: 4000}
    assert around.relay.take_touched() == {}


def test_pending_requests_are_dropped_when_the_leader_is_lost(
    around: RelayHarness,
) -> None:
    around.forward(OTHER, Op.SYNC)
    around.move(ONE)
    around.relay.forget()
    around.sent.clear()
    around.relay.sync_done(do.SyncDone())
    around.relay.revalidated(do.Revalidated(S, alive=True))
    assert around.sent == []
    assert around.heard == ["synced", (S, True)]
