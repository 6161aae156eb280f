"""The linearizability checker finds planted violations, and no others."""

import math
import random
from collections.abc import Iterator
from typing import Any

import pytest

from labctl.core.clients.history import Call, History, ZnodeStat
from labctl.core.clients.linearizability import (
    Operation,
    Znode,
    check,
    is_linearizable,
    operations_by_znode,
    step,
)
from node.wire.client import Err

STEPS_MAX = 50_000  # tried for a thousand calls; a blind search needs millions


def stat(version: int) -> ZnodeStat:
    return ZnodeStat(1, 1, version, 0, 0, 0, 1)


def make_operation(
    kind: str, called: float, returned: float, **more: object
) -> Operation:
    call = Call(1, 1, 1, kind, "/k", called, None)._replace(**more)  # type: ignore[arg-type]  # keywords by name
    return Operation(called, returned, call)


def create(
    called: float, returned: float, data: str = "a", **kwargs: object
) -> Operation:
    return make_operation("create", called, returned, data=data, **kwargs)


def write(called: float, returned: float, data: str, version: int) -> Operation:
    return make_operation("set", called, returned, data=data, stat=stat(version))


def read(called: float, returned: float, value: str, version: int) -> Operation:
    return make_operation("get", called, returned, value=value, stat=stat(version))


def check_linearizable(*operations: Operation) -> bool:
    return is_linearizable(operations, None, step)


def test_overlapping_calls_are_linearizable_in_either_order() -> None:
    first, second = write(2, 9, "b", 2), write(3, 8, "c", 1)
    assert check_linearizable(create(0, 1), first, second, read(10, 11, "b", 2))
    assert not check_linearizable(create(0, 1), first, second, read(10, 11, "c", 1))


def test_a_write_that_returned_cannot_come_after_a_later_call() -> None:
    assert not check_linearizable(
        create(0, 1), write(2, 3, "b", 2), write(4, 5, "c", 1)
    )


def test_stale_read_is_not_linearizable() -> None:
    assert not check_linearizable(create(0, 1), write(2, 3, "b", 1), read(4, 5, "a", 0))


def test_lost_write_is_not_linearizable() -> None:
    assert not check_linearizable(create(0, 1), create(2, 3, "c"))


def test_an_unanswered_write_may_have_happened_late_or_never() -> None:
    lost_write = make_operation("set", 2, math.inf, data="b")
    assert check_linearizable(create(0, 1), lost_write, read(3, 4, "a", 0))
    assert check_linearizable(
        create(0, 1), lost_write, read(3, 4, "a", 0), read(5, 6, "b", 1)
    )
    assert not check_linearizable(
        create(0, 1), lost_write, read(3, 4, "b", 1), read(5, 6, "a", 0)
    )


def test_an_unanswered_write_cannot_happen_twice() -> None:
    lost_write = make_operation("set", 2, math.inf, data="b")
    assert check_linearizable(
        create(0, 1), lost_write, write(3, 4, "c", 2), read(5, 6, "c", 2)
    )
    assert not check_linearizable(create(0, 1), lost_write, write(3, 4, "c", 3))


def test_only_reads_that_directly_follow_a_write_are_checked() -> None:
    first_create = Call(1, 7, 1, "create", "/k", 0.0, 1.0, data="a", stat=stat(0))
    later_write = first_create._replace(
        cxid=2, kind="set", called=2.0, returned=3.0, stat=stat(1)
    )
    stale_read = Call(2, 8, 9, "get", "/k", 4.0, 5.0, value="a", stat=stat(0))
    assert check(History([first_create, later_write, stale_read])) == []
    other = first_create._replace(
        session=8, cxid=8, path="/o", called=3.5, returned=3.8
    )
    read_after_own_write = stale_read._replace(behind=8)
    assert check(History([first_create, later_write, other, read_after_own_write])) == [
        "no order explains the 3 calls on /k"
    ]


def test_ephemeral_znodes_are_not_checked() -> None:
    create_call = Call(1, 7, 1, "create", "/k", 0.0, 1.0, flags=1)
    assert operations_by_znode(History([create_call])) == {}


def concurrent_operations(seed: int, size: int) -> Iterator[Operation]:
    """Generate a linearizable history of many concurrent clients."""
    rng, state, now = random.Random(seed), None, 0.0
    for number in range(size):
        now += 1
        start, end = now - rng.random() * 5, now + rng.random() * 5
        if rng.random() < 0.01:
            end = math.inf
        kind = rng.choice(("create", "set", "set", "set", "delete", "get"))
        operation = make_operation(kind, start, end, data=str(number))
        before: Znode = state
        state = step(before, operation._replace(returned=math.inf))
        if end == math.inf and rng.random() < 0.5:
            state = before  # it never arrived
        err = Err.OK
        if kind == "create" and before is not None:
            err = Err.NODE_EXISTS
        elif kind != "create" and before is None:
            err = Err.NO_NODE
        seen = None if err or state is None else stat(state[1])
        value = state[0] if state else None
        yield operation._replace(
            call=operation.call._replace(err=err, stat=seen, value=value)
        )


class CountingStep:
    """A model step function that counts its calls."""

    def __init__(self) -> None:
        self.steps = 0

    def __call__(self, state: Any, operation: Operation) -> Any:
        self.steps += 1
        return step(state, operation)


def test_large_concurrent_history_is_checked_in_bounded_steps() -> None:
    for seed in range(5):
        operations = list(concurrent_operations(seed, 1000))
        counting_step = CountingStep()
        assert is_linearizable(operations, None, counting_step), f"seed {seed}"
        assert counting_step.steps <= STEPS_MAX, f"seed {seed}"


@pytest.mark.system
def test_checker_finds_one_wrong_reply_among_a_thousand() -> None:
    for seed in range(5):
        operations = list(concurrent_operations(seed, 1000))
        reads = [
            a for a in operations if a.call.kind == "get" and a.call.stat is not None
        ]
        victim_read = random.Random(seed).choice([r for r in reads if r.returned < 1e9])
        bad_call = victim_read._replace(
            call=victim_read.call._replace(value="never written")
        )
        operations[operations.index(victim_read)] = bad_call
        assert not is_linearizable(operations, None, step), f"seed {seed}"
