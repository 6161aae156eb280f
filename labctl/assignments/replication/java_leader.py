"""Plays a Java leader's part for a follower that joins during a write.

Java sends the proposals in flight before NEWLEADER. The simulator's leader sends them
after NEWLEADER, so no simulated run shows a follower this order.
"""

from contextlib import suppress
from typing import Any

from labctl.assignments.replication.follower_checker import FollowerChecker
from labctl.assignments.replication.term_checker import Violation
from labctl.assignments.staged.lab import CodeLab
from labctl.assignments.staged.tape import Call
from labctl.config.code_store import store_source
from node.usercode.replication_lab import FOLLOWER, Term
from node.usercode.runner import CodeFailure
from node.wire.txn import Proposal
from node.zxid import make_zxid

_SID = 1
_COMMITTED = Proposal(make_zxid(1, 1), b"")
_IN_FLIGHT = Proposal(make_zxid(1, 2), b"")
_TERM = Term(2, accepted_epoch=0, current_epoch=0, last_zxid=0)
_CALLS = (
    (FOLLOWER, _TERM),
    ("on_connect",),
    ("on_leaderinfo", 1),
    ("on_proposal", _COMMITTED),
    ("on_commit", _COMMITTED.zxid),
    ("on_proposal", _IN_FLIGHT),
    ("on_newleader",),
    ("on_uptodate",),
    ("on_commit", _IN_FLIGHT.zxid),
)


def join_java_leader(lab: CodeLab) -> Violation | None:
    """Return the follower's first mistake."""
    with lab.entered():
        code = lab.recorder(store_source(lab.source), _SID, (1, 2, 3))
    checker = FollowerChecker(Call(_SID, FOLLOWER, (_TERM,), []), meets_java=True)
    calls: list[tuple[Any, ...]] = list(_CALLS)
    while calls:
        method, *args = calls.pop(0)
        with suppress(CodeFailure):  # the recorder has noted it
            code.call(method, *args)
        call = lab.recorder.calls[-1]
        if violation := checker.check(call):
            return violation
        if txns := [item.args[0] for item in call.actions if item.name == "append"]:
            calls.insert(0, ("on_logged", txns[-1].zxid))
    return None
