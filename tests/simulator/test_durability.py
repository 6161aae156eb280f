"""Each check of the disks finds a wrong step without waiting for a lost write."""

import pytest

from node.broadcast import effects as do
from node.broadcast.agreement import Agreement
from node.broadcast.leader import Leader
from node.broadcast.learner import Learner
from node.broadcast.learner_config import LearnerConfig
from node.storage.store import Store
from node.wire.notification import PeerState
from node.wire.quorum import PacketType
from simulator.host import KILL
from simulator.world import Scenario
from tests.simulator.fast_mode import FastWorld, run_schedule

SEEDS_MAX = 20  # it ends with the first that finds it


def without(kind):
    return lambda effects: [e for e in effects if not isinstance(e, kind)]


def first(kind):
    return lambda effects: sorted(effects, key=lambda e: not isinstance(e, kind))


def first_violation(seeds=SEEDS_MAX):
    runs = (
        run_schedule(seed, churning=True, reconfiguring=True) for seed in range(seeds)
    )
    return next((run.broken for run in runs if run.broken), "")


@pytest.mark.parametrize(
    ("owner", "method", "change", "message"),
    [
        (Learner, "_accept_epoch", first(do.Send), "sends ACKEPOCH for epoch"),
        (Learner, "_log", first(do.Send), "acknowledges"),
        (Learner, "_log", without(do.Configure), "under the members"),
        (Learner, "_accept_history", first(do.Send), "acknowledges"),
        (LearnerConfig, "accept", without(do.Configure), "under the members"),
        (Agreement, "propose", first(do.OwnAck), "is committed, and on the disks of"),
        (Leader, "_propose_epoch", first(do.Send), "sends LEADERINFO for epoch"),
    ],
)
def test_effects_in_a_wrong_order_are_found(
    owner, method, change, message, monkeypatch
):
    original = getattr(owner, method)
    monkeypatch.setattr(owner, method, lambda *args: change(original(*args)))
    assert message in first_violation()


def test_epoch_without_a_quorum_of_promises_is_found(monkeypatch):
    original = Leader._start_synchronization

    def count_all_who_reported(self):
        self.epoch_acked |= {learner.sid for learner in self.learners.values()}
        return original(self)

    monkeypatch.setattr(Leader, "_start_synchronization", count_all_who_reported)
    assert "with the promises of" in first_violation()


@pytest.mark.slow
@pytest.mark.full
def test_members_that_go_before_their_reconfig_are_found(monkeypatch):
    def write_members_first(self, config):
        return self.config.accept(config), []

    monkeypatch.setattr(Learner, "_accept_members", write_members_first)
    assert "loses the members" in first_violation(seeds=200)


def test_truncation_that_misses_the_disk_is_found(monkeypatch):
    monkeypatch.setattr(Store, "_discard_after", lambda *_: None)
    assert "disk" in first_violation()


def test_newleader_is_ignored_by_a_server_that_has_left_its_leader(monkeypatch):
    """It can arrive in one read with a TRUNC that the server cannot carry out."""
    world = FastWorld(1, Scenario(5, 0, 100, reconfiguring=True))  # three voters
    check, offers = world.checker.durability.received, []

    def record(sid, batch):
        if batch.type == PacketType.NEWLEADER:
            offers.append(batch)
        check(sid, batch)

    monkeypatch.setattr(world.checker.durability, "received", record)
    follower, leader = world.hosts[1], world.hosts[2]
    world.boot(follower, leader)
    world.run(3000)
    leader.die(KILL)
    world.run(3000)
    assert offers[0].data

    world.checker.received(follower, do.UPSTREAM, offers[0])
    follower.server.received(do.UPSTREAM, offers[0])
    assert follower.server.peer.state == PeerState.LOOKING
