"""Plays a Java leader's part for a follower that joins during a write.

Java sends the proposals in flight before NEWLEADER. The simulator's leader sends them
after NEWLEADER, so no simulated run shows a follower this order.
"""

from contextlib import suppress
from typing import Any

from labctl.classroom.assignments.replication.follower_checker import FollowerChecker
from labctl.classroom.assignments.replication.term_checker import Violation
from labctl.classroom.assignments.staged.lab import CodeLab
from labctl.classroom.assignments.staged.tape import Call
from labctl.core.config.code_store import store_source
from node.usercode.replication_lab import FOLLOWER, Term
from node.usercode.runner import CodeFailure
from node.wire.txn import Proposal
from node.zxid import make_zxid

_SID = 1
_COMMITTED = Proposal(make_zxid(1, 1), b"")
_IN_FLIGHT = Proposal(make_zxid(1, 2), b"")
_FIRST_JOIN = (
    (FOLLOWER, Term(2, accepted_epoch=0, current_epoch=0, last_zxid=0)),
    ("on_connect",),
    ("on_leaderinfo", 1),
    ("on_proposal", _COMMITTED),
    ("on_commit", _COMMITTED.zxid),
)
_RETURN = (
    (FOLLOWER, Term(2, accepted_epoch=1, current_epoch=1, last_zxid=_IN_FLIGHT.zxid)),
    ("on_connect",),
    ("on_leaderinfo", 1),
    ("on_trunc", _COMMITTED.zxid),
)
_REST = (
    ("on_proposal", _IN_FLIGHT),
    ("on_newleader",),
    ("on_uptodate",),
    ("on_commit", _IN_FLIGHT.zxid),
)


def join_java_leader(lab: CodeLab) -> Violation | None:
    """Return the follower's first mistake."""
    violation = _join(lab, [*_FIRST_JOIN, *_REST], has_slow_disk=False)
    return violation or _join(lab, [*_RETURN, *_REST], has_slow_disk=True)


def _join(
    lab: CodeLab, calls: list[tuple[Any, ...]], *, has_slow_disk: bool
) -> Violation | None:
    """Make the calls, and `on_logged` after each append."""
    with lab.entered():
        code = lab.recorder(store_source(lab.source), _SID, (1, 2, 3))
    role, term = calls[0]
    checker = FollowerChecker(Call(_SID, role, (term,), []), meets_java=True)
    while calls:
        method, *args = calls.pop(0)
        with suppress(CodeFailure):  # the recorder has noted it
            code.call(method, *args)
        call = lab.recorder.calls[-1]
        if violation := checker.check(call):
            return violation
        if txns := [item.args[0] for item in call.actions if item.name == "append"]:
            is_overtaken = has_slow_disk and method == "on_proposal"  # by NEWLEADER
            calls.insert(1 if is_overtaken else 0, ("on_logged", txns[-1].zxid))
    return None
