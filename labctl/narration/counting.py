"""Describe a vote count, as a simple majority or by groups and weights."""

from collections.abc import Collection
from typing import TypeVar

from labctl.events.cluster_state import ClusterState
from labctl.i18n.text import Text
from node import events

T = TypeVar("T")  # a phrase, or its key


class FollowerCount(Text):
    """A leader's plain count of the servers that remain; a later count replaces it."""


def count_text(cluster: ClusterState, count_text: T, sids: Collection[int]) -> T | Text:
    """Return `count_text`, or the count by groups if the ensemble has groups."""
    groups = cluster.quorum.groups
    if groups is None:
        return count_text
    won_groups = groups.groups_won([*map(cluster.server_id, sids)])
    params = {
        "votes": tuple(sids),
        "won": ", ".join(map(str, won_groups)),
        "have": len(won_groups),
        "need": groups.need,
        "groups": len(groups.weighted_groups),
    }
    return Text("counted.groups" if won_groups else "counted.no-group", params)


def vote_count(event: events.ElectionDecided | events.QuorumAgreed) -> Text:
    """Describe the votes that a server counted, without drawing a conclusion."""
    includes_leader = event.leader in event.votes
    key = "ElectionDecided.for" if includes_leader else "ElectionDecided.for-others"
    return Text(key, {**event._asdict(), "have": len(event.votes)})
