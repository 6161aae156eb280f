"""Behind a proxy, a keeper claims a connection only if it is its program's."""

from itertools import count
from random import Random

import pytest

from labctl.core.programs.matching import Answer, Caller, Matcher

PROXY = ("172.17.0.1", 40_000)


def final_answer(matcher, callers, sockets, sessions=()):
    answers = (matcher.answer(callers, sockets, sessions) for _ in range(100))
    return next(answer for answer in answers if any(answer))


def test_an_address_decides_at_once():
    callers = [Caller(1, ("127.0.0.1", 5), 0), Caller(2, ("127.0.0.1", 6), 0)]
    answer = Matcher(sees_addresses=True).answer(callers, {("127.0.0.1", 6)}, ())
    assert answer == Answer([2], [1])


@pytest.mark.parametrize(
    ("sessions_wanted", "socket_count", "own"),
    [
        ([0], 0, []),
        ([0], 1, [0]),
        ([0, 0], 2, [0, 1]),
        ([0, 0], 1, []),
        ([0], 2, []),
        ([0, 7, 8], 1, [1]),
        ([0, 7], 2, [0, 1]),
    ],
)
def test_counting_decides_behind_a_proxy(sessions_wanted, socket_count, own):
    callers = [Caller(n, PROXY, session) for n, session in enumerate(sessions_wanted)]
    sockets = {("127.0.0.1", port) for port in range(socket_count)}
    answer = final_answer(Matcher(sees_addresses=False), callers, sockets, {7})
    assert answer.own == own
    assert len(answer.own + answer.others) == len(callers)
    assert [*answer.unsure] == (answer.others if len(own) < socket_count else [])


def test_a_later_caller_does_not_wait_for_an_earlier_doubt():
    matcher, sockets = Matcher(sees_addresses=False), {("127.0.0.1", 5)}
    callers = [Caller(number, PROXY, 0) for number in range(3)]
    for _ in range(3):
        assert matcher.answer(callers[:2], sockets, ()) == Answer([], [])
    assert matcher.answer(callers, sockets, ()) == Answer([], [2])
    assert matcher.answer(callers[1:], sockets, ()) == Answer([1], [2])


@pytest.mark.parametrize("seed", range(10))
def test_no_connection_of_another_client_is_ever_claimed(seed):
    """A, B and a stranger connect and leave; the proxy takes up to two rounds."""
    rng, numbers = Random(seed), count()
    matchers = {name: Matcher(sees_addresses=False) for name in "AB"}
    owners, arrivals, answered = {}, {}, {name: set() for name in matchers}
    claimed, sockets = set(), {}
    for now in range(3000):
        if rng.random() < 0.1:
            number = next(numbers)
            owners[number], arrivals[number] = rng.choice("ABx"), now + rng.randrange(3)
        if owners and rng.random() < 0.08:
            del owners[rng.choice([*owners])]
        for name, matcher in matchers.items():
            waiting = owners.keys() - claimed - answered[name]
            callers = [
                Caller(n, PROXY, 0) for n in sorted(waiting) if arrivals[n] <= now
            ]
            if callers:
                if matcher.needs_sockets(callers):
                    sockets[name] = {("", n) for n in owners if owners[n] == name}
                answer = matcher.answer(callers, sockets[name], ())
                assert {owners[number] for number in answer.own} <= {name}
                claimed.update(answer.own)
                answered[name].update(answer.others)
    assert len(claimed) > next(numbers) / 3  # two thirds are A's or B's
