"""How a vote count is shown: as a head count, or by groups and weights."""

from collections.abc import Collection
from typing import TypeVar

from labctl.events.cluster_state import ClusterState
from labctl.i18n.text import Text
from node import events

T = TypeVar("T")  # a phrase, or its key


def count_text(cluster: ClusterState, by_heads: T, sids: Collection[int]) -> T | Text:
    """Return `by_heads`, or its variant if votes are counted by groups."""
    groups = cluster.groups
    if groups is None:
        return by_heads
    won = groups.won(sids)
    params = {
        "votes": tuple(sids),
        "won": ", ".join(map(str, won)),
        "have": len(won),
        "need": groups.need,
        "groups": len(groups.weighted_groups),
    }
    return Text("counted.groups" if won else "counted.no-group", params)


def vote_count(event: events.ElectionDecided | events.QuorumAgreed) -> Text:
    """Describe the votes that a server counted, without drawing a conclusion."""
    whole = event.leader in event.votes
    key = "ElectionDecided.for" if whole else "ElectionDecided.for-others"
    return Text(key, {**event._asdict(), "have": len(event.votes)})
