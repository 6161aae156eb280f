"""Majority quorums, checked against a brute-force reference."""

from itertools import chain, combinations

import pytest

from node.members.quorum import Majority, OracleMajority


def subsets(sids: range) -> list[tuple[int, ...]]:
    """Return every subset."""
    return list(
        chain.from_iterable(combinations(sids, n) for n in range(len(sids) + 1))
    )


@pytest.mark.parametrize("voters", range(1, 8))
def test_majority_is_more_than_half_and_ignores_non_members(voters: int) -> None:
    quorum = Majority(range(1, voters + 1))
    for sids in subsets(range(1, voters + 1)):
        assert quorum.agrees(sids) is (2 * len(sids) > voters)
        assert quorum.agrees((*sids, 98, 99)) is (2 * len(sids) > voters)


@pytest.mark.parametrize("voters", range(1, 7))
def test_any_two_majorities_share_a_server(voters: int) -> None:
    quorum = Majority(range(voters))
    majorities = [set(s) for s in subsets(range(voters)) if quorum.agrees(s)]
    assert majorities
    assert all(first & other for first in majorities for other in majorities)


@pytest.mark.parametrize(
    ("voters", "marks", "reached"),
    [(3, [], -1), (3, [9], -1), (3, [9, 4], 4), (3, [9, 4, 7], 7), (5, [1, 9, 9], 1)],
)
def test_reached_by_returns_the_highest_zxid_on_a_majority(
    voters: int, marks: list[int], reached: int
) -> None:
    assert Majority(range(voters)).quorum_zxid(dict(enumerate(marks))) == reached


@pytest.mark.parametrize(
    ("alone", "marks", "reached"),
    [
        (False, {1: 9}, -1),
        (False, {1: 9, 2: 4}, 4),
        (True, {1: 9}, 9),
        (True, {1: 9, 2: 4}, 4),  # who is there must have it
        (True, {7: 9}, -1),  # an unknown id
    ],
)
def test_oracle_lets_one_of_two_proceed_only_if_the_other_is_down(
    alone: bool, marks: dict[int, int], reached: int
) -> None:
    oracle_quorum = OracleMajority([1, 2], alone=alone)
    assert oracle_quorum.quorum_zxid(marks) == reached
    assert oracle_quorum.agrees(marks) is (reached >= 0)
    assert oracle_quorum.confirms_leader(marks) is (marks.keys() != {7})
