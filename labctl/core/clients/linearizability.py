"""A black-box linearizability checker: search for an order that fits the replies.

Wing and Gong's search with Lowe's memoization ("Testing for linearizability", 2017):
take any call that began before the first return, try it as the next to happen, and
backtrack when no call fits. It does not trust zxids at all.

ZooKeeper's writes are linearizable and its reads are not: a server may lag. But a read
sent right after a write in the same session sees that write or something newer, so the
pair is checked as one operation that began with the write.  Each znode is checked
separately (linearizability is compositional; no multi here spans two).
"""

import math
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator, Sequence
from typing import NamedTuple

from labctl.core.clients.history import WRITE_OPS, Call, History
from node.wire.client import Err

Znode = tuple[str, int] | None  # data and version; None: not there


class Operation(NamedTuple):
    """One operation on a znode; `returned` is infinite if it got no reply."""

    called: float
    returned: float
    call: Call

    @property
    def answered(self) -> bool:
        """Whether the operation got a reply."""
        return self.returned < math.inf


# Returns the state after a call, or raises ImpossibleReply.
Step = Callable[[Znode, Operation], Znode]


class ImpossibleReply(Exception):
    """A reply that the znode's current state could not have produced."""


def check(history: History) -> list[str]:
    """Return a message for each znode whose history is not linearizable."""
    return [
        f"no order explains the {len(operations)} calls on {path}"
        for path, operations in sorted(operations_by_znode(history).items())
        if not is_linearizable(operations, None, step)
    ]


def operations_by_znode(history: History) -> dict[str, list[Operation]]:
    """Group the writes and write-then-read pairs by znode, where checkable."""
    writes_by_key = {(w.session, w.cxid): w for w in history.writes}
    operations: dict[str, list[Operation]] = defaultdict(list)
    excluded_paths: set[str | None] = set()
    for call in history.calls:
        if call.flags:
            excluded_paths |= {call.path, call.value}  # sequential or ephemeral
        if call.err in (Err.SESSION_EXPIRED, Err.SESSION_MOVED, Err.NOT_EMPTY):
            continue
        end = math.inf if call.returned is None else call.returned
        if call.kind in WRITE_OPS:
            operations[call.path].append(Operation(call.called, end, call))
        elif call.behind and call.kind == "get" and end < math.inf:
            write = writes_by_key.get((call.session, call.behind))
            if write is not None and write.returned is not None:
                operations[call.path].append(Operation(write.called, end, call))
    return {path: ops for path, ops in operations.items() if path not in excluded_paths}


def step(state: Znode, operation: Operation) -> Znode:
    """Apply a call to a znode's state; ImpossibleReply if its reply does not fit."""
    call = operation.call
    err, after = _expected_reply(state, call)
    if not operation.answered:
        return after
    if call.err != err:
        raise ImpossibleReply
    if not err and call.stat is not None and after is not None:
        if call.stat.version != after[1]:
            raise ImpossibleReply
        if call.kind == "get" and call.value != after[0]:
            raise ImpossibleReply
    return after


def _expected_reply(state: Znode, call: Call) -> tuple[int, Znode]:
    if call.kind == "create":
        return (Err.OK, (call.data, 0)) if state is None else (Err.NODE_EXISTS, state)
    if state is None:
        return Err.NO_NODE, None
    if call.kind == "get":
        return Err.OK, state
    if call.version not in (-1, state[1]):
        return Err.BAD_VERSION, state
    return Err.OK, None if call.kind == "delete" else (call.data, state[1] + 1)


class _Position(NamedTuple):
    """A point in the search, after some of the operations have taken effect."""

    called: int  # how many have been called, in order of time
    waiting: tuple[int, ...]  # the indices of those that have yet to take effect
    state: Znode


def is_linearizable(operations: Sequence[Operation], state: Znode, step: Step) -> bool:
    """Return whether some order of the operations fits their times and replies.

    An operation without a reply may take effect at any time after its call, or never.
    """
    operations = sorted(operations, key=lambda operation: operation.called)
    keys = _equivalence_keys(operations)

    def successors(position: _Position) -> Iterator[_Position]:
        for index in _candidates(operations, position.waiting, keys):
            try:
                after = step(position.state, operations[index])
            except ImpossibleReply:
                continue
            if operations[index].answered or after != position.state:
                rest = tuple(other for other in position.waiting if other != index)
                yield _Position(position.called, rest, after)

    visited: set[_Position] = set()
    stack = [iter([_Position(0, (), state)])]  # the untried choices at each depth
    while stack:
        position = next(stack[-1], None)
        if position is None:
            stack.pop()
            continue
        position = _with_overlapping_calls(operations, position)
        if not any(operations[index].answered for index in position.waiting):
            return True
        if position not in visited:
            visited.add(position)
            stack.append(successors(position))
    return False


def _with_overlapping_calls(operations: list[Operation], start: _Position) -> _Position:
    """Add to `waiting` each operation called before any waiting operation returned."""
    called, waiting, state = start
    first_return = min((operations[i].returned for i in waiting), default=math.inf)
    while called < len(operations) and operations[called].called <= first_return:
        first_return = min(first_return, operations[called].returned)
        waiting += (called,)
        called += 1
    return _Position(called, waiting, state)


def _candidates(
    operations: list[Operation], waiting: Sequence[int], keys: list[Hashable]
) -> list[int]:
    """Return the operations that may take effect next, answered ones first.

    Among indistinguishable unanswered operations, only the oldest is tried.
    """
    answered = []
    oldest_unanswered: dict[Hashable, int] = {}
    for index in waiting:
        if operations[index].answered:
            answered.append(index)
        else:
            oldest_unanswered.setdefault(keys[index], index)
    return [*answered, *oldest_unanswered.values()]


def _equivalence_keys(operations: Sequence[Operation]) -> list[Hashable]:
    """Return a key per operation, equal for interchangeable operations."""
    calls = [operation.call for operation in operations]
    values_read = {call.value for call in calls if call.kind == "get"}
    return [
        (call.kind, call.version, call.data if call.data in values_read else None)
        for call in calls
    ]
