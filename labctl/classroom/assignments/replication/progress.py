"""Finds the method at which a handshake or a write has come to a stop."""

from collections.abc import Collection, Iterator, Sequence

from labctl.classroom.assignments.replication.follower_checker import FollowerChecker
from labctl.classroom.assignments.replication.handshake import HANDSHAKE_METHODS
from labctl.classroom.assignments.replication.leader_checker import LeaderChecker
from labctl.classroom.assignments.replication.term_checker import TermChecker, Violation
from labctl.classroom.assignments.staged.tape import Call


def stalled_handshake(
    kind: str, waiting: Collection[int], calls: Sequence[tuple[TermChecker, Call]]
) -> Violation:
    """Blame the last call of a waiting server's handshake, which nothing followed."""

    def is_relevant(term: TermChecker, call: Call) -> bool:
        if call.method not in HANDSHAKE_METHODS:
            return False
        is_from_waiting = isinstance(term, LeaderChecker) and call.args[0] in waiting
        return term.sid in waiting or is_from_waiting

    relevant = [pair for pair in calls if is_relevant(*pair)]
    term, call = (relevant or calls)[-1]
    return Violation(kind, {"nodes": tuple(waiting)}, term, call.method)


def stalled_writes(terms: Sequence[TermChecker]) -> Iterator[Violation]:
    """Yield what a healthy majority still owes, in the order of a write's steps."""
    leader = next((term for term in terms if isinstance(term, LeaderChecker)), None)
    followers = [term for term in terms if isinstance(term, FollowerChecker)]
    if leader is None:
        return
    uncommitted_zxid = leader.zxid_after(leader.applied_zxid)
    for follower in followers:
        # A leader may keep later proposals back until this one is committed.
        if follower.received_zxid < (uncommitted_zxid or leader.applied_zxid):
            zxid = leader.zxid_after(follower.received_zxid)
            params = {"zxid": zxid, "peer": follower.sid}
            method = _latest(leader, "on_request", "on_ackepoch")
            yield Violation("never-proposed", params, leader, method)
    if uncommitted_zxid:
        yield _blame_uncommitted(uncommitted_zxid, leader, followers)
    for follower in followers:
        known_zxid = max(follower.committed_zxid, follower.applied_zxid)
        if zxid := leader.zxid_after(known_zxid):
            params = {"zxid": zxid, "peer": follower.sid}
            yield Violation("commit-unsent", params, leader, "on_ack")


def _blame_uncommitted(
    zxid: int, leader: LeaderChecker, followers: Sequence[FollowerChecker]
) -> Violation:
    params = {"zxid": zxid}
    if zxid in leader.unappended:
        return Violation("never-appended", params, leader, "on_request")
    for follower in followers:
        if leader.acked.get(follower.sid, 0) < zxid:
            return Violation("never-acked", params, follower, "on_logged")
    method = _latest(leader, "on_ack", "on_logged", "on_ackleader")
    return Violation("never-committed", params, leader, method)


def _latest(term: TermChecker, *methods: str) -> str:
    called = (call.method for call in reversed(term.calls) if call.method in methods)
    return next(called, methods[0])
