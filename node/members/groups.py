"""Hierarchical quorums: voters in groups, and votes of different weight.

    group.1=1:2:3        a quorum needs a majority of the groups, and within each
    group.2=4:5:6        of those groups more than half of the total weight
    group.3=7:8:9
    weight.3=0           server 3 has no vote and cannot lead; the default weight is 1

Any two such quorums share a group, and a server within it, so whatever one quorum
promised is known to a server in the other.  After ZooKeeper's QuorumHierarchical.
"""

from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

KEYS = GROUP_PREFIX, WEIGHT_PREFIX = "group.", "weight."


class Groups(NamedTuple):
    """The lines `group.N` and `weight.N` of a configuration."""

    members: tuple[tuple[int, tuple[int, ...]], ...]  # by the group's number
    weights: tuple[tuple[int, int], ...]  # of each member, by sid

    @property
    def weighted_groups(self) -> dict[int, tuple[int, ...]]:
        """The groups that have any weight; others do not count."""
        weight_by_sid = dict(self.weights)
        return {
            group: sids
            for group, sids in self.members
            if any(weight_by_sid[sid] for sid in sids)
        }

    @property
    def need(self) -> int:
        """The number of groups that form a majority."""
        return len(self.weighted_groups) // 2 + 1

    @property
    def candidates(self) -> frozenset[int]:
        """The servers that may lead: those whose vote has weight."""
        return frozenset(sid for sid, weight in self.weights if weight)

    def groups_won(self, sids: Collection[int]) -> tuple[int, ...]:
        """Return the groups in which these servers have more than half the weight."""
        weight_by_sid = dict(self.weights)
        return tuple(
            group
            for group, members in self.weighted_groups.items()
            if 2 * sum(weight_by_sid[sid] for sid in members if sid in sids)
            > sum(weight_by_sid[sid] for sid in members)
        )

    def agree(self, sids: Collection[int]) -> bool:
        """Return whether these servers are a quorum."""
        return len(self.groups_won(sids)) >= self.need

    def smallest_quorum_size(self) -> int:
        """Return how many servers the smallest quorum has."""
        weight_by_sid = dict(self.weights)
        sizes = []
        for members in self.weighted_groups.values():
            sorted_weights = sorted(
                (weight_by_sid[sid] for sid in members), reverse=True
            )
            sizes.append(
                next(
                    n
                    for n in range(len(sorted_weights) + 1)
                    if 2 * sum(sorted_weights[:n]) > sum(sorted_weights)
                )
            )
        return sum(sorted(sizes)[: self.need])

    @property
    def text(self) -> str:
        """The group and weight lines as one string, the input of `parse_groups`."""
        return " ".join(self.lines())

    def lines(self) -> list[str]:
        """Return the lines as ZooKeeper prints them."""
        groups = [
            f"{GROUP_PREFIX}{n}={':'.join(map(str, sids))}" for n, sids in self.members
        ]
        return groups + [
            f"{WEIGHT_PREFIX}{sid}={weight}" for sid, weight in self.weights
        ]


def parse_groups(text: str) -> Groups | None:
    """Parse the output of `Groups.text`; None if it is empty."""
    pairs = (line.partition("=") for line in text.split() if line.startswith(KEYS))
    lines = {key: value for key, _, value in pairs}
    group_text = ":".join(
        value for key, value in lines.items() if key.startswith(GROUP_PREFIX)
    )
    return read_groups(lines, map(int, group_text.split(":")) if group_text else ())


def read_groups(lines: Mapping[str, str], voters: Iterable[int]) -> Groups | None:
    """Parse the voters' groups from these lines; None if they define no group.

    Raises ValueError with a sentence about what is wrong.
    """
    groups: dict[int, tuple[int, ...]] = {}
    weights: dict[int, int] = {}
    for key, value in lines.items():
        kind, _, number = key.partition(".")
        try:
            if f"{kind}." == GROUP_PREFIX:
                groups[int(number)] = tuple(sorted(map(int, value.split(":"))))
            else:
                weights[int(number)] = int(value)
        except ValueError:
            raise ValueError(f"{key}={value}: a number is missing") from None
    if not lines:
        return None
    grouped_sids = [sid for sids in groups.values() for sid in sids]
    voter_sids = set(voters)
    if duplicate_sids := {sid for sid in grouped_sids if grouped_sids.count(sid) > 1}:
        raise ValueError(f"Server {min(duplicate_sids)} is in multiple groups")
    if ungrouped_sids := voter_sids - set(grouped_sids):
        raise ValueError(f"Server {min(ungrouped_sids)} is not in a group")
    if non_voters := (set(grouped_sids) | set(weights)) - voter_sids:
        raise ValueError(
            f"Server {min(non_voters)} has no vote, so it cannot have a group or weight"
        )
    if min(weights.values(), default=0) < 0 or not any(
        weights.get(sid, 1) for sid in grouped_sids
    ):
        raise ValueError("weights must be 0 or more, and not all of them 0")
    sid_weights = tuple((sid, weights.get(sid, 1)) for sid in sorted(grouped_sids))
    return Groups(tuple(sorted(groups.items())), sid_weights)
