"""Hierarchical quorums, checked against a brute-force reference."""

from itertools import chain, combinations

import pytest

from node.members.groups import Groups, parse_groups, read_groups
from node.members.quorum import HierarchicalMajority, read_ensemble

THREE_GROUPS = "group.1=1:2:3 group.2=4:5:6 group.3=7:8:9"
UNEVEN_GROUPS = "group.1=1:2 group.2=3:4:5 group.3=6 weight.2=0 weight.3=3 weight.6=0"
SERVERS = "\n".join(f"server.{n}=h{n}:1:2:participant" for n in range(1, 7))


def groups_from(text: str) -> Groups:
    groups = parse_groups(text)
    assert groups is not None
    return groups


def is_quorum(groups: Groups, sids: set[int]) -> bool:
    """Decide a quorum directly from the definition in ZooKeeper's guide."""
    weight_by_sid = dict(groups.weights)
    group_weights = {
        n: sum(weight_by_sid[s] for s in members) for n, members in groups.members
    }
    groups_with_majority = [
        n
        for n, members in groups.members
        if sum(weight_by_sid[s] for s in sids & set(members)) > group_weights[n] / 2
    ]
    return len(groups_with_majority) > sum(map(bool, group_weights.values())) / 2


@pytest.mark.parametrize("text", [THREE_GROUPS, UNEVEN_GROUPS, "group.7=1:2:3:4"])
def test_hierarchical_quorum_matches_a_brute_force_check(text: str) -> None:
    groups = groups_from(text)
    sids = [sid for sid, _ in groups.weights]
    subsets = chain.from_iterable(combinations(sids, n) for n in range(len(sids) + 1))
    quorums = [set(subset) for subset in subsets if is_quorum(groups, set(subset))]
    assert quorums
    hierarchy = HierarchicalMajority(groups)
    for size in range(len(sids) + 1):
        for subset in combinations(sids, size):
            assert hierarchy.agrees((*subset, 99)) is (set(subset) in quorums)
    assert all(first & other for first in quorums for other in quorums)
    assert hierarchy.need == min(map(len, quorums))


def test_with_groups_four_of_nine_can_be_a_quorum_while_five_may_not() -> None:
    quorum = HierarchicalMajority(groups_from(THREE_GROUPS))
    assert quorum.need == 4
    assert quorum.agrees({1, 2, 4, 5})
    assert not quorum.agrees({1, 2, 3, 4, 7})
    marks = {1: 9, 2: 8, 3: 1, 4: 7, 5: 6, 9: 9}
    assert quorum.quorum_zxid(marks) == 6
    assert quorum.quorum_zxid({1: 9, 2: 9, 3: 9}) == -1


def test_server_with_zero_weight_cannot_lead() -> None:
    assert groups_from(UNEVEN_GROUPS).candidates == {1, 3, 4, 5}


def test_group_and_weight_lines_round_trip() -> None:
    text = f"{SERVERS}\ngroup.1=1:2:3\ngroup.2=4:5:6\nweight.4=2\nversion=5"
    ensemble = read_ensemble(text)
    weights = "".join(f"weight.{n}={2 if n == 4 else 1}\n" for n in range(1, 7))
    message = f"{SERVERS}\ngroup.1=1:2:3\ngroup.2=4:5:6\n{weights}version=5"
    assert ensemble.config == message
    assert ensemble.with_version(6).quorum.groups == ensemble.quorum.groups
    assert parse_groups("") is None


@pytest.mark.parametrize(
    ("lines", "reason"),
    [
        ({"group.1": "1:2", "group.2": "2:3"}, "Server 2 is in multiple groups"),
        ({"group.1": "1:2"}, "Server 3 is not in a group"),
        ({"weight.1": "1"}, "Server 1 is not in a group"),
        ({"group.1": "1:2:3:4"}, "Server 4 has no vote"),
        ({"group.1": "1:2:3", "weight.9": "1"}, "Server 9 has no vote"),
        ({"group.1": "1,2,3"}, "group.1=1,2,3: a number is missing"),
        ({"group.1": "1:2:3", "weight.1": "-1"}, "weights must be 0 or more"),
        (
            {"group.1": "1:2:3", **{f"weight.{n}": "0" for n in (1, 2, 3)}},
            "not all of them 0",
        ),
    ],
)
def test_invalid_groups_are_rejected(lines: dict[str, str], reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        read_groups(lines, (1, 2, 3))
