"""The packet and state pairs, and the sync plans, that a full run must cover.

Each entry of `ALWAYS_REACHED` occurs in at least one schedule in thirty, so a run of
190 schedules must reach them all. The entries of `RARELY_REACHED` are rare, or
impossible with our own servers; each has a reason that says which.
"""

ALWAYS_REACHED = frozenset(
    line.strip()
    for line in """
    FOLLOWING <- FOLLOWING, same round
    FOLLOWING <- LEADING, same round
    FOLLOWING <- LOOKING, newer round
    FOLLOWING <- LOOKING, older round
    FOLLOWING <- LOOKING, same round
    LEADING <- LOOKING, newer round
    LEADING <- LOOKING, older round
    LEADING <- LOOKING, same round
    LOOKING <- FOLLOWING, newer round
    LOOKING <- FOLLOWING, older round
    LOOKING <- FOLLOWING, same round
    LOOKING <- LEADING, newer round
    LOOKING <- LEADING, older round
    LOOKING <- LEADING, same round
    LOOKING <- LOOKING, newer round
    LOOKING <- LOOKING, older round
    LOOKING <- LOOKING, same round
    OBSERVING <- FOLLOWING, same round

    leader in broadcast, learner broadcasting <- ACK
    leader in broadcast, learner broadcasting <- PING
    leader in broadcast, learner broadcasting <- REQUEST
    leader in broadcast, learner broadcasting <- REVALIDATE
    leader in broadcast, learner connected <- FOLLOWERINFO
    leader in broadcast, learner connected <- OBSERVERINFO
    leader in broadcast, learner known <- ACKEPOCH
    leader in broadcast, learner synchronizing <- ACK
    leader in broadcast, observer broadcasting <- ACK
    leader in broadcast, observer broadcasting <- PING
    leader in broadcast, observer broadcasting <- REQUEST
    leader in broadcast, observer broadcasting <- REVALIDATE
    leader in broadcast, observer known <- ACKEPOCH
    leader in broadcast, observer synchronizing <- ACK
    leader in discovery, learner connected <- FOLLOWERINFO
    leader in discovery, learner connected <- OBSERVERINFO
    leader in discovery, learner known <- ACKEPOCH
    leader in discovery, observer known <- ACKEPOCH
    leader in synchronization, learner connected <- FOLLOWERINFO
    leader in synchronization, learner connected <- OBSERVERINFO
    leader in synchronization, learner known <- ACKEPOCH
    leader in synchronization, learner synchronizing <- ACK
    leader in synchronization, observer known <- ACKEPOCH
    leader in synchronization, observer synchronizing <- ACK

    follower in NEWLEADER acked <- COMMIT
    follower in NEWLEADER acked <- PROPOSAL
    follower in NEWLEADER acked <- UPTODATE
    follower in broadcast <- COMMIT
    follower in broadcast <- PING
    follower in broadcast <- PROPOSAL
    follower in broadcast <- REVALIDATE
    follower in broadcast <- SYNC
    follower in discovery <- LEADERINFO
    follower in synchronization <- COMMIT
    follower in synchronization <- DIFF
    follower in synchronization <- NEWLEADER
    follower in synchronization <- PROPOSAL
    follower in synchronization <- SNAP
    follower in synchronization <- TRUNC

    observer in NEWLEADER acked <- INFORM
    observer in NEWLEADER acked <- UPTODATE
    observer in broadcast <- INFORM
    observer in broadcast <- PING
    observer in broadcast <- REVALIDATE
    observer in broadcast <- SYNC
    observer in discovery <- LEADERINFO
    observer in synchronization <- COMMIT
    observer in synchronization <- DIFF
    observer in synchronization <- NEWLEADER
    observer in synchronization <- PROPOSAL
    observer in synchronization <- SNAP

    sync DIFF behind
    sync DIFF behind + outstanding
    sync DIFF same
    sync DIFF same + outstanding
    sync SNAP other-epoch
    sync SNAP other-epoch + outstanding
    sync SNAP too-far-behind
    sync SNAP too-far-behind + outstanding
    sync TRUNC ahead
    sync TRUNC ahead + outstanding
    """.splitlines()
    if line.strip()
)

VOTES_CROSSED_REASON = "two votes crossed on the way"
LATE_DECISION_REASON = "a decision of an earlier election was on its way for long"
OBSERVER_ANSWERS_REASON = (
    "an observer answers whoever looks for a leader, sometimes late"
)
LEARNER_BEHIND_REASON = (
    "the learner is behind the window, and what it lacks is small beside the tree"
)

RARELY_REACHED = {
    **{
        f"{state} <- OBSERVING, {age} round": OBSERVER_ANSWERS_REASON
        for state in ("FOLLOWING", "LEADING", "LOOKING", "OBSERVING")
        for age in ("newer", "older", "same")
    },
    "FOLLOWING <- FOLLOWING, newer round": LATE_DECISION_REASON,
    "FOLLOWING <- FOLLOWING, older round": LATE_DECISION_REASON,
    "FOLLOWING <- LEADING, newer round": LATE_DECISION_REASON,
    "FOLLOWING <- LEADING, older round": LATE_DECISION_REASON,
    "LEADING <- FOLLOWING, newer round": LATE_DECISION_REASON,
    "LEADING <- FOLLOWING, older round": LATE_DECISION_REASON,
    "LEADING <- FOLLOWING, same round": VOTES_CROSSED_REASON,
    "LEADING <- LEADING, newer round": LATE_DECISION_REASON,
    "LEADING <- LEADING, older round": LATE_DECISION_REASON,
    "LEADING <- LEADING, same round": VOTES_CROSSED_REASON,
    "OBSERVING <- FOLLOWING, newer round": LATE_DECISION_REASON,
    "OBSERVING <- FOLLOWING, older round": LATE_DECISION_REASON,
    "OBSERVING <- LEADING, newer round": LATE_DECISION_REASON,
    "OBSERVING <- LEADING, older round": LATE_DECISION_REASON,
    "OBSERVING <- LEADING, same round": VOTES_CROSSED_REASON,
    "OBSERVING <- LOOKING, newer round": LATE_DECISION_REASON,
    "OBSERVING <- LOOKING, older round": LATE_DECISION_REASON,
    "OBSERVING <- LOOKING, same round": VOTES_CROSSED_REASON,
    "observer in synchronization <- INFORM": "a commit while a SNAP is written",
    "observer in synchronization <- TRUNC": "its last leader was never established",
    "sync DIFF in-log": LEARNER_BEHIND_REASON,
    "sync DIFF in-log + outstanding": LEARNER_BEHIND_REASON,
    "sync TRUNC unknown-tail": "zxids of one epoch have no holes: a foreign log only",
}
