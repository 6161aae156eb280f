"""The election state machine: timeouts, rounds, votes and decisions."""

import pytest

from node.effects import StopTimer, TimerFired
from node.election.machine import Elected, ElectionTimeouts, SendVote, Start
from node.election.vote import NO_VOTE
from node.events.events import (
    ElectionDecided,
    ElectionStarted,
    NotificationReceived,
    NotificationTimedOut,
    QuorumAgreed,
    VoteChanged,
)
from node.rules import Vote
from node.wire.notification import Notification
from tests.node.election.voting import (
    FOLLOWING,
    LAST_ZXID,
    LEADING,
    LOOKING,
    OBSERVING,
    causes,
    elected,
    election,
    received_from,
    recipients,
    started,
    vote_for,
)
from tests.support.effects import events, of, timers

FINALIZE_TIMER, RESEND_TIMER = TimerFired("finalize"), TimerFired("resend")


def test_election_timeouts_match_zookeeper_defaults() -> None:
    assert ElectionTimeouts() == ElectionTimeouts(
        finalize_ms=200, resend_min_ms=200, resend_max_ms=60_000
    )


def test_election_starts_by_broadcasting_a_vote_for_self() -> None:
    machine = election(2)
    effects = machine.handle(Start(Vote(2, LAST_ZXID, 1), 1000))
    assert of(SendVote, effects) == [SendVote(1, vote_for(2)), SendVote(3, vote_for(2))]
    assert timers(effects) == {"resend": 200}
    assert events(ElectionStarted, effects) == [ElectionStarted(1, 2, LAST_ZXID, 1)]
    assert StopTimer("finalize") in effects, "one of three agrees with itself"


def test_new_election_increments_the_round_and_discards_old_votes() -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(2)))
    machine.handle(FINALIZE_TIMER)
    effects = machine.handle(Start(Vote(1, LAST_ZXID, 1), 9000))
    assert {send.notification.round for send in of(SendVote, effects)} == {2}
    assert events(QuorumAgreed, effects) == []
    assert machine.handle(FINALIZE_TIMER) == [], "nobody has agreed in this round"


def test_vote_is_resent_with_exponential_backoff() -> None:
    machine = started()
    delays = []
    for _ in range(10):
        effects = machine.handle(RESEND_TIMER)
        assert recipients(effects) == [2, 3]
        (timeout_event,) = events(NotificationTimedOut, effects)
        assert timers(effects) == {"resend": timeout_event.next_ms}
        delays.append(timeout_event.next_ms)
    assert delays[:8] == [400, 800, 1600, 3200, 6400, 12_800, 25_600, 51_200]
    assert delays[8:] == [60_000, 60_000]


def test_new_election_resets_the_resend_backoff() -> None:
    machine = started()
    machine.handle(RESEND_TIMER)
    assert timers(machine.handle(Start(Vote(1, LAST_ZXID, 1), 2000))) == {"resend": 200}


def test_received_vote_restarts_the_resend_timer() -> None:
    machine = started()
    machine.handle(RESEND_TIMER)
    assert timers(machine.handle(received_from(2, vote_for(1))))["resend"] == 400
    effects = machine.handle(received_from(3, vote_for(1), 1001))
    assert timers(effects) == {"resend": 400}, "and the last wait goes on"


@pytest.mark.parametrize("timer", [FINALIZE_TIMER, RESEND_TIMER, TimerFired("tick")])
def test_a_timer_of_an_election_that_has_ended_does_nothing(timer: TimerFired) -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(2)))
    assert elected(machine.handle(FINALIZE_TIMER)) is not None
    assert machine.handle(timer) == []


# --- a quorum and its last wait ----------------------------------------------------


def test_election_waits_200_ms_for_a_better_vote_after_a_quorum() -> None:
    machine = started(1)
    effects = machine.handle(received_from(2, vote_for(2), 1010))
    assert timers(effects)["finalize"] == 200
    assert events(QuorumAgreed, effects) == [QuorumAgreed(1, 2, (1, 2), 2, 3)]
    assert causes(QuorumAgreed, effects) == [("n2@1010",)]
    assert causes(VoteChanged, effects) == [("n2@1010",)]


def test_decision_event_reports_the_voters_and_duration() -> None:
    machine = started(1, voters=(1, 2, 3, 4, 5), now_ms=1000)
    machine.handle(received_from(3, vote_for(5), 1020))
    machine.handle(received_from(5, vote_for(5), 1050))
    machine.handle(received_from(2, vote_for(2), 1070))
    effects = machine.handle(FINALIZE_TIMER)
    assert elected(effects) == Elected(FOLLOWING, Vote(5, LAST_ZXID, 1))
    (decision,) = events(ElectionDecided, effects)
    assert decision == ElectionDecided(
        *("FOLLOWING", 1, 5, LAST_ZXID, 1),
        votes=(1, 3, 5), need=3, voters=5, how="vote", took_ms=50 + 200,
    )  # fmt: skip
    assert causes(ElectionDecided, effects) == [("n3@1020", "n5@1050")]
    assert effects[:2] == [StopTimer("resend"), StopTimer("finalize")]


def test_server_with_the_best_vote_becomes_leader() -> None:
    machine = started(3)
    machine.handle(received_from(1, vote_for(3), 1030))
    effects = machine.handle(FINALIZE_TIMER)
    assert elected(effects) == Elected(LEADING, Vote(3, LAST_ZXID, 1))
    assert events(ElectionDecided, effects)[0].took_ms == 230


def test_quorum_lost_during_finalize_elects_nobody_and_can_form_again() -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(1)))
    assert machine.agreed
    machine.handle(
        received_from(2, vote_for(3))
    )  # better: our vote changes, 2's is 3 as well
    machine.handle(received_from(2, vote_for(2), 1100))  # and now it is not
    assert machine.handle(FINALIZE_TIMER) == []
    effects = machine.handle(received_from(3, vote_for(3), 1200))
    assert timers(effects)["finalize"] == 200, "the wait begins again"
    decision = elected(machine.handle(FINALIZE_TIMER))
    assert decision is not None
    assert decision.vote.leader == 3


def test_quorum_is_lost_when_a_supporter_follows_another_leader() -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(2)))
    machine.handle(received_from(2, vote_for(3, FOLLOWING)))
    assert machine.handle(FINALIZE_TIMER) == []
    effects = machine.handle(received_from(2, vote_for(2), 1400))
    assert timers(effects)["finalize"] == 200, "the wait begins again"


def test_better_vote_restarts_the_finalize_wait() -> None:
    machine = started(1, voters=(1, 2, 3, 4, 5))
    machine.handle(received_from(2, vote_for(3)))
    machine.handle(received_from(3, vote_for(3)))
    assert machine.agreed
    effects = machine.handle(received_from(4, vote_for(4)))
    assert StopTimer("finalize") in effects
    assert machine.handle(FINALIZE_TIMER) == [], "left over from the wait before"
    machine.handle(received_from(2, vote_for(4)))
    assert machine.agreed
    assert events(QuorumAgreed, machine.handle(received_from(3, vote_for(4)))) == []


def test_repeated_vote_does_not_restart_the_finalize_wait() -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(2)))
    assert "finalize" not in timers(machine.handle(received_from(2, vote_for(2), 1100)))


# --- rounds ---------------------------------------------------------------------


def test_newer_round_is_joined_unless_implausibly_far_ahead() -> None:
    far_round = 1 + (1 << 32)
    machine = started()
    effects = machine.handle(received_from(2, vote_for(2, round_=far_round + 1)))
    assert len(events(NotificationReceived, effects)) == len(effects) == 1
    assert machine.round == 1, "so far ahead is nobody"
    machine.handle(received_from(2, vote_for(2, round_=far_round)))
    assert machine.round == far_round


def test_newer_round_resets_the_quorum_and_keeps_the_better_vote() -> None:
    machine = started(3)
    machine.handle(received_from(1, vote_for(3)))
    assert machine.agreed
    effects = machine.handle(received_from(2, vote_for(2, round_=2), 1500))
    assert not machine.agreed
    assert StopTimer("finalize") in effects
    assert [t.notification.leader for t in of(SendVote, effects)] == [3, 3]
    assert events(VoteChanged, effects) == [], "it votes as before, in round 2"


def test_newer_round_resets_the_vote_to_self() -> None:
    machine = started(2, voters=(1, 2, 3, 4, 5))
    machine.handle(received_from(4, vote_for(4)))
    effects = machine.handle(received_from(1, vote_for(1, round_=2), 1500))
    (vote_change,) = events(VoteChanged, effects)
    assert (vote_change.old_leader, vote_change.new_leader) == (4, 2)
    assert vote_change.because == "newer round"


def test_peer_in_an_older_round_is_sent_the_current_round() -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(2, round_=4)))
    effects = machine.handle(received_from(3, vote_for(3, round_=3)))
    assert of(SendVote, effects) == [SendVote(3, vote_for(2, round_=4))]
    assert 3 not in machine.ballots


def test_a_worse_vote_is_answered_and_an_equal_one_is_not() -> None:
    machine = started(2)
    assert recipients(machine.handle(received_from(1, vote_for(1)))) == [1]
    assert recipients(machine.handle(received_from(1, vote_for(2)))) == []


# --- who takes no part --------------------------------------------------------------


def test_vote_with_zxid_minus_one_is_ignored() -> None:
    machine = started(1)
    empty_vote = Notification(LOOKING, 2, -1, 1, 1)
    effects = machine.handle(received_from(2, empty_vote))
    assert recipients(effects) == []
    assert not machine.ballots


def test_a_server_without_history_does_not_lead_its_former_followers() -> None:
    machine = election(1)
    machine.handle(Start(Vote(1, -1, 0), 0))
    for sid in (2, 3):
        machine.handle(received_from(sid, Notification(FOLLOWING, 1, LAST_ZXID, 1, 1)))
    assert machine.state is LOOKING


@pytest.mark.parametrize("zxid", [0, 1, -2])
def test_vote_with_a_valid_zxid_is_compared(zxid: int) -> None:
    machine = election(1)
    machine.handle(Start(Vote(1, zxid, 1), 0))
    machine.handle(received_from(2, Notification(LOOKING, 2, zxid, 1, 1)))
    assert machine.vote == Vote(2, zxid, 1)


def test_server_without_history_does_not_change_its_vote() -> None:
    machine = election(1)
    machine.handle(Start(Vote(1, -1, 1), 0))
    machine.handle(received_from(2, vote_for(2)))
    assert machine.vote.leader == 1


def test_non_member_is_answered_but_not_counted() -> None:
    machine = started(1, observers=(4,))
    effects = machine.handle(received_from(9, vote_for(9)))
    assert of(SendVote, effects) == [SendVote(9, vote_for(1))]
    assert (machine.vote.leader, machine.ballots) == (1, {})
    (received,) = events(NotificationReceived, effects)
    assert received.sender == 9
    assert causes(NotificationReceived, effects) == [("n9@1000",)]


def test_a_vote_for_an_observer_does_not_count() -> None:
    machine = started(1, observers=(4,))
    effects = machine.handle(received_from(2, vote_for(4)))
    assert len(events(NotificationReceived, effects)) == len(effects) == 1
    assert machine.vote.leader == 1
    assert not machine.ballots


def test_observer_gets_a_reply_but_its_vote_is_not_counted() -> None:
    machine = started(1, observers=(4, 5))
    effects = machine.handle(received_from(4, vote_for(NO_VOTE)))
    assert of(SendVote, effects) == [SendVote(4, vote_for(1))]
    assert not machine.ballots
    assert (
        recipients(
            started(5, observers=(4, 5)).handle(received_from(4, vote_for(NO_VOTE)))
        )
        == []
    )


def test_observer_falls_back_to_an_older_round_only_once_per_resend() -> None:
    """Without this limit, peers in two rounds make an observer resend endlessly."""
    machine = started(4, observers=(4,))
    for sid, expects_send in ((2, True), (1, True), (2, True), (1, False), (2, False)):
        effects = machine.handle(received_from(sid, vote_for(sid, round_=2 + sid)))
        assert (recipients(effects) != []) is expects_send, sid
    machine.handle(TimerFired("resend"))
    assert recipients(machine.handle(received_from(1, vote_for(1, round_=3)))) == [
        1,
        2,
        3,
    ]


def test_observer_casts_no_vote_and_follows_the_elected_leader() -> None:
    machine = election(4, observers=(4,))
    effects = machine.handle(Start(Vote(4, LAST_ZXID, 1), 1000))
    assert {t.notification.leader for t in of(SendVote, effects)} == {NO_VOTE}
    assert recipients(effects) == [1, 2, 3]
    machine.handle(received_from(3, vote_for(3, LEADING), 1010))
    effects = machine.handle(received_from(1, vote_for(3, FOLLOWING), 1040))
    assert elected(effects) == Elected(OBSERVING, Vote(3, LAST_ZXID, 1))
    (decision,) = events(ElectionDecided, effects)
    assert (decision.votes, decision.how, decision.took_ms) == ((1, 3), "join", 40)
    assert recipients(machine.handle(received_from(1, vote_for(1)))) == [1], (
        "who decided helps who looks"
    )


def test_an_observer_does_not_count_itself_for_a_quorum() -> None:
    machine = started(4, observers=(4,))
    machine.handle(received_from(3, vote_for(3, LEADING)))
    assert machine.state is LOOKING
    machine.handle(received_from(1, vote_for(1)))
    assert not machine.agreed


# --- an ensemble that has a leader ---------------------------------------------------


def test_late_starting_server_adopts_the_election_round_of_the_leader() -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(3, FOLLOWING, round_=7), 1010))
    effects = machine.handle(received_from(3, vote_for(3, LEADING, round_=7), 1025))
    assert elected(effects) == Elected(FOLLOWING, Vote(3, LAST_ZXID, 1))
    assert causes(ElectionDecided, effects) == [("n2@1010", "n3@1025")]
    assert events(ElectionDecided, effects)[0].took_ms == 25
    assert machine.round == 7


def test_joining_requires_a_notification_from_the_leader_itself() -> None:
    machine = started(1, voters=(1, 2, 3, 4, 5))
    for sender in (2, 3, 4):
        effects = machine.handle(
            received_from(sender, vote_for(5, FOLLOWING, round_=7))
        )
        assert elected(effects) is None
        assert timers(effects) == {"resend": 200}
    assert (
        elected(machine.handle(received_from(5, vote_for(5, LEADING, round_=7))))
        is not None
    )


def test_decided_peers_of_the_same_round_count_toward_the_quorum() -> None:
    """The quorum is three of five: two decided peers, and one still LOOKING."""
    machine = started(1, voters=(1, 2, 3, 4, 5))
    machine.handle(received_from(2, vote_for(5)))
    assert elected(machine.handle(received_from(5, vote_for(5, LEADING)))) is None
    assert elected(machine.handle(received_from(3, vote_for(5, FOLLOWING)))) is not None


def test_decided_peer_of_another_round_is_not_counted_as_a_vote() -> None:
    machine = started(1)
    machine.handle(received_from(3, vote_for(3, LEADING, round_=7)))
    assert not machine.ballots
    assert not machine.agreed


def test_decision_from_an_older_round_is_not_counted() -> None:
    machine = started(1, voters=(1, 2, 3, 4, 5))
    machine.handle(received_from(5, vote_for(5, LEADING)))
    machine.handle(received_from(2, vote_for(5, round_=2)))
    assert (
        elected(machine.handle(received_from(3, vote_for(5, FOLLOWING, round_=2))))
        is None
    )


def test_new_election_discards_earlier_decisions() -> None:
    """The leader named in the previous election's votes may have just died."""
    machine = started(1, voters=(1, 2, 3, 4, 5))
    machine.handle(received_from(2, vote_for(5, FOLLOWING, round_=7)))
    machine.handle(received_from(5, vote_for(5, LEADING, round_=7)))
    assert (
        elected(machine.handle(received_from(3, vote_for(5, FOLLOWING, round_=7))))
        is not None
    )
    machine.handle(Start(Vote(1, LAST_ZXID, 1), 9000))
    assert (
        elected(machine.handle(received_from(4, vote_for(5, FOLLOWING, round_=7))))
        is None
    )


def test_server_accepts_leadership_only_from_followers_of_its_own_round() -> None:
    machine = started(3)
    machine.handle(received_from(1, vote_for(3, FOLLOWING, round_=2)))
    assert (
        elected(machine.handle(received_from(2, vote_for(3, FOLLOWING, round_=2))))
        is None
    )
    effects = machine.handle(received_from(1, vote_for(3, FOLLOWING)))
    assert elected(effects) == Elected(LEADING, Vote(3, LAST_ZXID, 1))


def test_observing_notifications_are_ignored() -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(3, OBSERVING)))
    machine.handle(received_from(3, vote_for(3, OBSERVING)))
    assert machine.state is LOOKING
    assert not machine.ballots
    assert not machine.decisions


def test_a_decided_server_answers_candidates_with_its_decision() -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(2)))
    machine.handle(FINALIZE_TIMER)
    machine.set_established_epoch(4)
    effects = machine.handle(received_from(3, vote_for(3, round_=2)))
    (send,) = of(SendVote, effects)
    assert send == SendVote(3, Notification(FOLLOWING, 2, LAST_ZXID, 1, 4))
    assert recipients(machine.handle(received_from(2, vote_for(2, LEADING)))) == []


def test_a_notification_carries_the_member_list() -> None:
    machine = election(1, config="server.1=a:1:2:participant\nversion=100000000")
    effects = machine.handle(Start(Vote(1, LAST_ZXID, 1), 0))
    assert {t.notification.config for t in of(SendVote, effects)} == {
        machine.membership.committed.config
    }
    received = machine.handle(
        received_from(
            2, vote_for(1)._replace(config=machine.membership.committed.config)
        )
    )
    (event,) = events(NotificationReceived, received)
    assert event.config_version == 0x100000000
    assert (event.state, event.version, event.my_state) == ("LOOKING", 2, "LOOKING")


@pytest.mark.parametrize(("successor", "state"), [(1, LEADING), (3, FOLLOWING)])
def test_a_designated_leader_replaces_the_elected_one(successor, state) -> None:
    machine = started(1)
    machine.handle(received_from(2, vote_for(2)))
    machine.handle(FINALIZE_TIMER)
    assert machine.accept_designated_leader(Vote(successor, LAST_ZXID, 1)) is state
    (send,) = of(SendVote, machine.handle(received_from(2, vote_for(2, round_=2))))
    assert send == SendVote(2, vote_for(successor, state))


@pytest.mark.parametrize(("zxid", "wins"), [(0, True), (-1, False)])
def test_a_server_that_lost_its_data_does_not_count_its_own_vote(zxid, wins) -> None:
    machine = election(1, voters=(1,))
    assert (
        bool(events(QuorumAgreed, machine.handle(Start(Vote(1, zxid, 1), 0)))) is wins
    )


def test_followers_decision_and_our_own_vote_make_a_quorum() -> None:
    machine = election(1)
    machine.handle(Start(Vote(1, LAST_ZXID, 1), 0))
    machine.handle(received_from(2, Notification(FOLLOWING, 1, LAST_ZXID, 1, 1)))
    machine.handle(FINALIZE_TIMER)
    assert machine.state is LEADING


def test_observer_does_not_correct_a_worse_vote() -> None:
    observer = started(4, observers=(4,))
    observer.handle(received_from(3, vote_for(3)))
    assert recipients(observer.handle(received_from(1, vote_for(1)))) == []


@pytest.mark.parametrize(
    ("sender", "round_"), [(1, 1), (1, 0), (4, 1)], ids=["worse", "older", "observer"]
)
def test_one_answer_is_left_out_of_a_long_exchange(sender, round_) -> None:
    machine = started(3, observers=(4,))
    vote = received_from(sender, vote_for(1, round_=round_))
    answers = [recipients(machine.handle(vote)) for _ in range(52)]
    assert answers == [[sender]] * 50 + [[], [sender]]
