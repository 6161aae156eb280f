"""Tests each of a student's rules, on many inputs, against what the protocol needs.

No answer is compared with ours: any rule that meets these requirements is accepted.
"""

from collections.abc import Callable, Iterator, Sequence
from itertools import combinations, permutations
from typing import Any, NamedTuple

from labctl.base.usercode.rules import BUILT_IN, RuleCall, StudentRules, rule_call
from labctl.classroom.assignments.rules import inputs
from labctl.classroom.assignments.rules.decision import is_on_disk_before
from node.rules import Vote
from node.zxid import counter_of, epoch_of, make_zxid

VERSION = 1  # of the inputs; recorded with the answers


class Violation(NamedTuple):
    """Calls of one rule whose results break a requirement."""

    requirement: str  # its text is `rules.needs.REQUIREMENT`
    calls: tuple[RuleCall, ...]

    @property
    def rule(self) -> str:
        """The name of the function."""
        return self.calls[0].name


def sweep(student: StudentRules) -> list[Violation]:
    """Return the violations of all written rules, simplest first for each rule."""
    return [found for name in student.written for found in _CHECKS[name](student)]


def _ask(student: StudentRules, name: str, *args: Any) -> tuple[RuleCall, Any]:
    call = rule_call(name, *args)
    return call, student.answer(call)


def _check_is_quorum(student: StudentRules) -> Iterator[Violation]:
    """Once every majority is a quorum, only complements can be disjoint quorums."""
    for voters in (*inputs.ENSEMBLES, *inputs.LARGE_ENSEMBLES):
        for servers in inputs.subsets(voters):
            call, is_quorum = _ask(student, "is_quorum", servers, voters)
            if 2 * len(servers) > len(voters):
                if not is_quorum:
                    yield Violation("majority-decides", (call,))
            elif is_quorum:
                other, is_quorum = _ask(student, "is_quorum", voters - servers, voters)
                if is_quorum:
                    yield Violation("quorums-overlap", (call, other))


def _check_commit_point(student: StudentRules) -> Iterator[Violation]:
    for voters in inputs.ENSEMBLES:
        for on_disk in inputs.acknowledgments(voters):
            call, answer = _ask(student, "commit_point", on_disk, voters)
            committed = max(answer or 0, 0)
            if not _survives_elections(student, committed, on_disk, voters):
                yield Violation("commit-survives", (call,))
            elif committed < _due_zxid(on_disk, voters):
                yield Violation("majority-commits", (call,))


def _survives_elections(
    student: StudentRules, zxid: int, on_disk: dict[int, int], voters: frozenset[int]
) -> bool:
    """Return whether every quorum includes a server that has this zxid."""
    holders = {sid for sid, last in on_disk.items() if last >= zxid}
    if not holders:
        return False
    if counter_of(zxid) == 0 or holders == voters:  # the start of an epoch is no write
        return True
    if "is_quorum" in student.written:
        return not _ask(student, "is_quorum", voters - holders, voters)[1]
    return not BUILT_IN["is_quorum"](voters - holders, voters)


def _due_zxid(on_disk: dict[int, int], voters: frozenset[int]) -> int:
    """Return the last write of the leader's epoch that a majority has; 0 if none."""
    zxids = sorted(on_disk.values(), reverse=True)
    majority = len(voters) // 2 + 1
    if len(zxids) < majority:
        return 0
    zxid = zxids[majority - 1]
    return zxid if zxid > make_zxid(epoch_of(zxids[0]), 0) else 0


def _check_vote_beats(student: StudentRules) -> Iterator[Violation]:
    histories = inputs.histories()
    for pair in combinations(histories, 2):
        (old_epoch, old_zxid), (new_epoch, new_zxid) = sorted(pair)
        if old_epoch == new_epoch and epoch_of(new_zxid) < new_epoch:
            continue  # cannot happen: both adopted this epoch's history, and no more
        # A leader compares a follower's history with its own under a single id.
        for old_id, new_id in ((3, 1), (1, 3), (2, 2), (200, 1)):
            old = Vote(old_id, old_zxid, old_epoch)
            new = Vote(new_id, new_zxid, new_epoch)
            for a, b in ((old, new), (new, old)):
                call, beats = _ask(student, "vote_beats", a, b)
                if beats != (a is new):
                    yield Violation("newer-history-wins", (call,))
    for index, (epoch, zxid) in enumerate(histories):
        sids = inputs.CANDIDATE_IDS if index % 6 == 0 else inputs.CANDIDATE_IDS[:3]
        yield from _check_ties(student, [Vote(sid, zxid, epoch) for sid in sids])


def _check_ties(student: StudentRules, votes: Sequence[Vote]) -> Iterator[Violation]:
    """Check that votes with equal histories are in a strict total order."""
    calls = {}
    beats = {}
    for a in votes:
        for b in votes:
            calls[a, b], beats[a, b] = _ask(student, "vote_beats", a, b)
        if beats[a, a]:
            yield Violation("vote-keeps-itself", (calls[a, a],))
    for a, b in combinations(votes, 2):
        if beats[a, b] == beats[b, a]:
            yield Violation("one-winner", (calls[a, b], calls[b, a]))
    for a, b, c in permutations(votes, 3):
        if beats[a, b] and beats[b, c] and beats[c, a]:
            yield Violation("one-winner", (calls[a, b], calls[b, c], calls[c, a]))


def _check_new_epoch(student: StudentRules) -> Iterator[Violation]:
    """Only the leader's own promise is required, since it counts itself unasked.

    A follower that has promised as much does not confirm the epoch; the leader then
    fails, and proposes a higher one next time.
    """
    for own in inputs.epochs():
        for reported in inputs.reported_epochs(own):
            call, epoch = _ask(student, "new_epoch", own, reported)
            if epoch <= own.accepted:
                yield Violation("epoch-is-new", (call,))


def _check_may_follow(student: StudentRules) -> Iterator[Violation]:
    for own in inputs.epochs():
        for offered in inputs.offered_epochs(own):
            call, follows = _ask(student, "may_follow", offered, own)
            if follows and offered < own.accepted:
                yield Violation("promise-kept", (call,))
            elif not follows and offered >= own.accepted:
                yield Violation("leader-joined", (call,))


def _check_sync_mode(student: StudentRules) -> Iterator[Violation]:
    for last_zxid, history in inputs.follower_positions():
        call, mode = _ask(student, "sync_mode", last_zxid, history)
        if mode == "SNAP":
            continue
        if last_zxid in history:
            # Until the write is sent again, a crash leaves it on too few disks.
            if mode == "TRUNC" and last_zxid:
                yield Violation("committed-stays", (call,))
        elif last_zxid > history[0]:
            if mode == "DIFF":
                yield Violation("uncommitted-goes", (call,))
        elif mode == "TRUNC" or not _directly_precedes(last_zxid, history):
            yield Violation("no-gap", (call,))


def _directly_precedes(last_zxid: int, history: Sequence[int]) -> bool:
    """Return whether the leader is sure to have every write after `last_zxid`."""
    if len(history) == 1:  # it may be a snapshot's zxid, with no write to send
        return False
    return history[0] == (last_zxid + 1 if last_zxid else make_zxid(1, 1))


def _check_proposal_steps(student: StudentRules) -> Iterator[Violation]:
    call, steps = _ask(student, "proposal_steps")
    if not is_on_disk_before("ack", steps):
        yield Violation("ack-after-disk", (call,))


def _check_newleader_steps(student: StudentRules) -> Iterator[Violation]:
    call, steps = _ask(student, "newleader_steps")
    if not is_on_disk_before("save_epoch", steps):
        yield Violation("epoch-after-history", (call,))
    elif steps.index("ack") < steps.index("save_epoch"):
        yield Violation("ack-after-disk", (call,))


def _check_session_expiry(student: StudentRules) -> Iterator[Violation]:
    for now_ms, timeout_ms, tick_ms in inputs.session_times():
        call, expiry_ms = _ask(student, "session_expiry", now_ms, timeout_ms, tick_ms)
        if not 0 <= expiry_ms - (now_ms + timeout_ms) <= tick_ms:
            yield Violation("expiry-on-time", (call,))


_CHECKS: dict[str, Callable[[StudentRules], Iterator[Violation]]] = {
    "is_quorum": _check_is_quorum,
    "vote_beats": _check_vote_beats,
    "new_epoch": _check_new_epoch,
    "may_follow": _check_may_follow,
    "sync_mode": _check_sync_mode,
    "newleader_steps": _check_newleader_steps,
    "proposal_steps": _check_proposal_steps,
    "commit_point": _check_commit_point,
    "session_expiry": _check_session_expiry,
}
