"""Divides the servers into the sides of a partition, for the picture."""

from itertools import combinations
from typing import Any

from labctl.core.events.cluster_state import ClusterState


def sides(state: ClusterState) -> list[dict[str, Any]]:
    """Return the groups of servers that no link joins; none if the network is whole.

    `have` counts a side's running voters. `quorum` is by the correct rule, whatever
    bug is planted. A side that is not `whole` may fail to commit even so.
    """
    running = {peer.sid for peer in state.alive()}.intersection(state.voters)
    faults = (fault for fault in state.faults.values() if fault.what.effect.disconnects)
    cut_links = {link for fault in faults for link in fault.links}
    groups = _connected_groups(state, cut_links)
    return [
        {
            "nodes": sorted(group),
            "have": len(group & running),
            "stopped": len(group.intersection(state.voters) - running),
            "quorum": state.agree(group & running),
            "whole": cut_links.isdisjoint(f"{a}>{b}" for a in group for b in group),
            "weighted": state.quorum.groups is not None,
        }
        for group in sorted(groups, key=min)
        if len(groups) > 1
    ]


def _connected_groups(state: ClusterState, cut_links: set[str]) -> list[set[int]]:
    if not cut_links:
        return []
    group_of = {sid: frozenset([sid]) for sid in state.peers}
    for a, b in combinations(state.peers, 2):
        if not {f"{a}>{b}", f"{b}>{a}"} <= cut_links:
            joined = group_of[a] | group_of[b]
            group_of |= dict.fromkeys(joined, joined)
    return [set(group) for group in set(group_of.values())]
