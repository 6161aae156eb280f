"""The protocol specification checks real ensembles as well as simulated ones."""

from pathlib import Path

import pytest

from node.events import events
from node.events.events import Record, decode
from simulator.checkers.spec import SpecChecker
from simulator.checkers.violation import Violation
from tools.harness.ensemble import Ensemble, ours
from tools.harness.kazoos import connected


def record(node: int, event: object) -> Record:
    return Record("id", "lab", node, "boot", 1, 0.0, (), "", event)


def check_events(*expected_events: tuple[int, object]) -> None:
    spec = SpecChecker((1, 2, 3))
    for node, event in expected_events:
        spec.feed(record(node, event))
    spec.finish()


EMPTY_RECOVERY = events.Recovered(0, 0, 0, 0, 0, torn=False)


def test_forgetting_the_accepted_epoch_on_restart_is_illegal() -> None:
    accepted = events.EpochAccepted(5, 2, already=False)
    with pytest.raises(Violation, match="forgot acceptedEpoch 5"):
        check_events((1, EMPTY_RECOVERY), (1, accepted), (1, EMPTY_RECOVERY))


def test_losing_the_log_on_restart_is_illegal() -> None:
    log_event = events.TxnsLogged(0x100000001, 0x100000004, 4)
    with pytest.raises(Violation, match="lost its log"):
        check_events((1, EMPTY_RECOVERY), (1, log_event), (1, EMPTY_RECOVERY))


def test_two_leaders_of_one_epoch_are_illegal() -> None:
    def leader_events(sid: int) -> list[tuple[int, object]]:
        return [
            (sid, EMPTY_RECOVERY),
            (sid, events.EpochAccepted(1, sid, already=False)),
            (sid, events.EpochSaved(1, "LEADING")),
            (sid, events.LeaderEstablished(1, (1, 2), 2, 3)),
        ]

    with pytest.raises(Violation, match="Leadership"):
        check_events(*leader_events(1), *leader_events(2))


def test_late_ack_is_counted_by_the_voters_before_later_reconfigs() -> None:
    def establish_after_a_reconfig(epoch: int, sids: tuple[int, ...]) -> None:
        spec = SpecChecker((1, 2, 3))
        for sid, own_epoch, acks in ((2, 2, (1, 2)), (3, epoch, sids)):
            spec.feed(record(sid, events.EpochAccepted(own_epoch, sid, already=False)))
            spec.feed(record(sid, events.EpochSaved(own_epoch, "LEADING")))
            spec.feed(record(sid, events.LeaderEstablished(own_epoch, acks, 2, 3)))
            spec.voters = frozenset((1, 2, 4))

    establish_after_a_reconfig(1, (1, 3))
    for epoch, sids in ((1, (3, 4)), (3, (1, 3))):
        with pytest.raises(Violation, match="no majority"):
            establish_after_a_reconfig(epoch, sids)


def test_a_commit_that_skips_a_transaction_is_illegal() -> None:
    first = events.TxnsCommitted(0x100000001, 0x100000001, 1)
    third = events.TxnsCommitted(0x100000003, 0x100000003, 1)
    with pytest.raises(Violation, match="skipped"):
        check_events((1, EMPTY_RECOVERY), (1, first), (1, third))


def test_interrupted_diff_may_claim_its_epoch_once_the_log_has_reached_it() -> None:
    def restart_at(zxid: int) -> None:
        check_events(
            (1, events.PhaseChanged("FOLLOWING", "discovery", 2)),
            (1, events.SyncReceived("DIFF", 0x200000005, 0)),
            (1, events.Recovered(0, zxid, 1, 2, 2, torn=False)),
        )

    restart_at(0x200000001)
    with pytest.raises(Violation, match="is due"):
        restart_at(0x100000001)


def test_vote_may_claim_the_whole_log_only_if_its_truncation_failed() -> None:
    def vote_after(why: str) -> None:
        check_events(
            (1, events.TxnsLogged(0x100000001, 0x100000004, 4)),
            (1, events.SyncReceived("TRUNC", 0x100000002, 0x100000004)),
            (1, events.LeaderLost(2, why, 0)),
            (1, events.ElectionStarted(2, 1, 0x100000004, 1)),
        )

    vote_after("cannot-truncate")
    with pytest.raises(Violation, match="its disk ends at 0x100000002"):
        vote_after("closed")


def test_later_leader_may_lack_what_was_applied_only_during_a_sync() -> None:
    def lose_commit_after(*phases: str) -> None:
        check_events(
            *((1, events.PhaseChanged("FOLLOWING", phase, 2)) for phase in phases),
            (1, events.TxnsCommitted(0x100000001, 0x100000001, 1)),
            (2, events.EpochAccepted(3, 3, already=False)),
            (3, events.EpochAccepted(3, 3, already=False)),
            (2, events.EpochSaved(3, "FOLLOWING")),
            (3, events.EpochSaved(3, "LEADING")),
            (3, events.LeaderEstablished(3, (2, 3), 2, 3)),
        )

    lose_commit_after("discovery", "synchronization")
    with pytest.raises(Violation, match="led epoch 3 without 0x100000001"):
        lose_commit_after("discovery", "synchronization", "broadcast")


@pytest.mark.e2e
def test_events_of_a_real_failover_satisfy_the_spec(tmp_path: Path) -> None:
    with Ensemble(tmp_path, [ours] * 3) as ensemble:
        leader = ensemble.start()
        with connected(ensemble.hosts) as client:
            client.create("/spec")
            for number in range(30):
                client.set("/spec", b"%d" % number)
            leader.kill()
            ensemble.wait_serving(*(s.sid for s in ensemble.servers if s is not leader))
            for number in range(30):
                client.retry(client.set, "/spec", b"again %d" % number)
            ensemble.start(leader.sid)
        for server in ensemble.servers:
            server.stop()
        spec = SpecChecker((1, 2, 3))
        for server in ensemble.servers:
            for line in server.events.read_text().splitlines():
                expected_events = decode(line)
                if expected_events is not None:
                    spec.feed(expected_events)
    spec.finish()
    assert len(spec.leaders) == 2, "void: it should have had two leaders"
    assert spec.event_count > 100
    assert sum(last & 0xFFFFFFFF for _, last in spec.committed.values()) >= 60
