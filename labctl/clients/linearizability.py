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
from collections.abc import Callable, Hashable, Sequence
from typing import NamedTuple, TypeVar

from labctl.clients.history import WRITES, Call, History
from node.wire.client import Err

S = TypeVar("S", bound=Hashable)
Znode = tuple[str, int] | None  # data and version; None: not there


class Operation(NamedTuple):
    """One operation on a znode; `returned` is infinite if it got no reply."""

    called: float
    returned: float
    call: Call


# Returns the state after a call, or raises ImpossibleReply.
Step = Callable[[S, Operation], S]


class ImpossibleReply(Exception):
    """A reply that the znode's current state could not have produced."""


def check(history: History) -> list[str]:
    """Return a message for each znode whose history is not linearizable."""
    return [
        f"no order explains the {len(operations)} calls on {path}"
        for path, operations in sorted(by_znode(history).items())
        if not is_linearizable(operations, None, step)
    ]


def by_znode(history: History) -> dict[str, list[Operation]]:
    """Group the writes and write-then-read pairs by znode, where checkable."""
    writes_by_key = {(w.session, w.cxid): w for w in history.writes}
    operations: dict[str, list[Operation]] = defaultdict(list)
    excluded: set[str | None] = set()
    for call in history.calls:
        if call.flags:
            excluded |= {call.path, call.value}  # sequential or ephemeral
        if call.err in (Err.SESSION_EXPIRED, Err.SESSION_MOVED, Err.NOT_EMPTY):
            continue
        end = math.inf if call.returned is None else call.returned
        if call.kind in WRITES:
            operations[call.path].append(Operation(call.called, end, call))
        elif call.behind and call.kind == "get" and end < math.inf:
            write = writes_by_key.get((call.session, call.behind))
            if write is not None and write.returned is not None:
                operations[call.path].append(Operation(write.called, end, call))
    return {path: ops for path, ops in operations.items() if path not in excluded}


def step(state: Znode, operation: Operation) -> Znode:
    """Apply a call to a znode's state; ImpossibleReply if its reply does not fit."""
    call = operation.call
    err, after = _expected_reply(state, call)
    if operation.returned == math.inf:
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


def is_linearizable(operations: Sequence[Operation], state: S, step: Step[S]) -> bool:
    """Return whether some order of the operations fits their times and replies.

    An operation without a reply may take effect at any time after its call, or never.
    """
    events = _EventList(operations)
    pending = sum(operation.returned < math.inf for operation in operations)
    done_mask = 0  # the operations taken, as a bit set
    visited: set[tuple[int, S]] = set()
    stack: list[tuple[list[int], int, S]] = []  # still to try, what we took, before
    choices = events.candidates()
    while pending:
        choice = _choose(operations, choices, (done_mask, state), step, visited)
        if choice is not None:
            chosen_index, after = choice
            stack.append((choices, chosen_index, state))
            events.remove(chosen_index)
            state = after
            pending -= operations[chosen_index].returned < math.inf
            choices = events.candidates()
        elif stack:
            choices, chosen_index, state = stack.pop()
            events.restore(chosen_index)
            pending += operations[chosen_index].returned < math.inf
        else:
            return False
        done_mask ^= 1 << chosen_index
    return True


def _choose(
    operations: Sequence[Operation],
    choices: list[int],
    current: tuple[int, S],
    step: Step[S],
    tried: set[tuple[int, S]],
) -> tuple[int, S] | None:
    """Pop choices until one is possible and leads to an untried state."""
    done_mask, state = current
    while choices:
        chosen_index = choices.pop()
        try:
            after = step(state, operations[chosen_index])
        except ImpossibleReply:
            continue
        has_returned = operations[chosen_index].returned < math.inf
        key = done_mask | 1 << chosen_index, after
        if key not in tried and (has_returned or after != state):
            tried.add(key)
            return chosen_index, after
    return None


def _equivalence_keys(operations: Sequence[Operation]) -> list[Hashable]:
    """Return a key per operation, equal for interchangeable operations."""
    read = {
        operation.call.value for operation in operations if operation.call.kind == "get"
    }
    return [
        (call.kind, call.version, call.data if call.data in read else None)
        for call in (operation.call for operation in operations)
    ]


class _EventList:
    """Calls and returns in time order, as a list from which pairs can be removed."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self.acts = operations
        self.equivalence_keys = _equivalence_keys(operations)
        events_by_time = [
            (operation.called, 0, index) for index, operation in enumerate(operations)
        ]
        events_by_time += [
            (operation.returned, 1, index)
            for index, operation in enumerate(operations)
            if operation.returned < math.inf
        ]
        self.head = len(events_by_time)
        self.events_by_time = sorted(events_by_time)
        self.where: dict[tuple[int, int], int] = {
            (is_return, index): position
            for position, (_, is_return, index) in enumerate(self.events_by_time)
        }
        size = self.head + 1
        self.after = [(position + 1) % size for position in range(size)]
        self.before = [(position - 1) % size for position in range(size)]

    def candidates(self) -> list[int]:
        """Return the calls that may be linearized next, completed ones last.

        Among indistinguishable unanswered operations, only the oldest is tried.
        """
        offered: set[Hashable] = set()
        known: list[int] = []
        unknown: list[int] = []
        position = self.after[self.head]
        while position != self.head and not self.events_by_time[position][1]:
            index = self.events_by_time[position][2]
            position = self.after[position]
            if self.acts[index].returned < math.inf:
                known.append(index)
            elif self.equivalence_keys[index] not in offered:
                offered.add(self.equivalence_keys[index])
                unknown.append(index)
        return unknown[::-1] + known[::-1]

    def remove(self, operation: int) -> None:
        """Remove an operation's call and return from the list."""
        for position in self._places(operation):
            self.after[self.before[position]] = self.after[position]
            self.before[self.after[position]] = self.before[position]

    def restore(self, operation: int) -> None:
        """Undo the last `remove`."""
        for position in reversed(self._places(operation)):
            self.after[self.before[position]] = position
            self.before[self.after[position]] = position

    def _places(self, operation: int) -> list[int]:
        return [
            self.where[k, operation] for k in (0, 1) if (k, operation) in self.where
        ]
