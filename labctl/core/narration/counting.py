"""Describe a vote count, as a simple majority, by groups, or by two lists."""

from collections.abc import Collection
from typing import TypeVar

from labctl.base.i18n.text import Text
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.quorum import Quorum, need_text
from node.events import events

T = TypeVar("T")  # a phrase, or its key


class FollowerCount(Text):
    """A leader's plain count of the servers that remain; a later count replaces it."""


def count_text(cluster: ClusterState, count_text: T, sids: Collection[int]) -> T | Text:
    """Return `count_text`, unless groups or a reconfig in flight change the count."""
    if cluster.quorum.proposed:
        return _joint_count(cluster, sids)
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


def _joint_count(cluster: ClusterState, sids: Collection[int]) -> Text:
    quorum = cluster.quorum
    ids = {*map(cluster.server_id, sids)}
    params = {
        "have": len(ids.intersection(quorum.voters)),
        "voters": len(quorum.voters),
        "need": need_text(quorum._replace(proposed=())),
        "new_have": len(ids.intersection(quorum.proposed)),
        "proposed": quorum.proposed,
        "new_need": Quorum(quorum.proposed).need,
    }
    return Text("counted.joint", params)


def vote_count(event: events.ElectionDecided | events.QuorumAgreed) -> Text:
    """Describe the votes that a server counted, without drawing a conclusion."""
    includes_leader = event.leader in event.votes
    key = "ElectionDecided.for" if includes_leader else "ElectionDecided.for-others"
    return Text(key, {**event._asdict(), "have": len(event.votes)})
