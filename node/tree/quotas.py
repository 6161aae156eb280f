"""Quotas: limits on the number of nodes and bytes below a path.

A quota consists of two nodes: `/zookeeper/quota/a/zookeeper_limits` holds the limits
for `/a`, and `…/zookeeper_stats` the usage, which the tree keeps up to date without a
transaction of its own.  A write counts only against the nearest quota above it.  After
ZooKeeper's Quotas, StatsTrack and DataTree.
"""

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from node.tree.znodes import QUOTA_PATH, Tree, Znode

LIMITS_NODE = "zookeeper_limits"
_QUOTA_PREFIX = f"{QUOTA_PATH}/"
STATS_NODE = "zookeeper_stats"
COUNT, BYTES = "count", "bytes"
_HARD_LIMIT_KEYS = {COUNT: "countHardLimit", BYTES: "byteHardLimit"}
_KEY_VALUE_PATTERN = re.compile(r"([^=,;]+)=(-?\d{1,18})(?![^=,;])")


class QuotaViolation(NamedTuple):
    """A write that exceeds, or would exceed, a quota."""

    path: str  # the path that has the quota
    what: str  # count | bytes
    usage: int  # including this write
    limit: int
    hard: bool  # a hard limit refuses the write


def parse_quota(data: bytes | None) -> dict[str, int]:
    """Return the numbers in a limits or stats node, skipping invalid ones."""
    text = str(data or b"", "utf-8", "replace")
    return {name: int(value) for name, value in _KEY_VALUE_PATTERN.findall(text)}


def format_quota(numbers: Mapping[str, int]) -> bytes:
    """Format a quota node's data, starting with the two fields that 3.4 has."""
    fields = {COUNT: -1, BYTES: -1, **numbers}
    text = f"count={fields.pop(COUNT)},bytes={fields.pop(BYTES)}"
    extra_fields = "".join(f";{name}={value}" for name, value in sorted(fields.items()))
    return f"{text}={extra_fields}".encode() if extra_fields else text.encode()


def find_violations(
    tree: Tree, path: str, nodes: int, size: int
) -> Iterator[QuotaViolation]:
    """Yield the limits that adding this many nodes and bytes would exceed.

    As in ZooKeeper, only applied writes count, not those in flight.
    """
    quota = _nearest_quota(tree, path)
    limits_node = tree.nodes.get(f"{QUOTA_PATH}{quota}/{LIMITS_NODE}")
    stats_node = tree.nodes.get(f"{QUOTA_PATH}{quota}/{STATS_NODE}")
    if not quota or limits_node is None or stats_node is None:
        return
    limits = parse_quota(limits_node.data)
    stats = parse_quota(stats_node.data)
    for what, increase in ((COUNT, nodes), (BYTES, size)):
        limit, hard = _effective_limit(limits, what)
        usage = stats.get(what, -1) + increase
        if increase and -1 < limit < usage:
            yield QuotaViolation(quota, what, usage, limit, hard)


def created(tree: Tree, path: str, node: Znode) -> None:
    """Count a new node; if it defines a quota, start tracking that quota."""
    if path.startswith(_QUOTA_PREFIX):
        quota, _, name = path.removeprefix(QUOTA_PATH).rpartition("/")
        if quota and name == LIMITS_NODE:
            tree.quotas[quota] = None
        elif quota and name == STATS_NODE:
            _recount(tree, quota, node)
    if tree.quotas:
        changed(tree, path, 1, len(node.data or b""))


def on_node_deleted(tree: Tree, path: str, node: Znode) -> None:
    """Count a deleted node; deleting a limits node removes the quota."""
    if path.startswith(_QUOTA_PREFIX) and path.endswith(f"/{LIMITS_NODE}"):
        tree.quotas.pop(path.removeprefix(QUOTA_PATH).rpartition("/")[0], None)
    if tree.quotas:
        changed(tree, path, -1, -len(node.data or b""))


def changed(tree: Tree, path: str, nodes: int, size: int) -> None:
    """Update the usage of the nearest quota above a path."""
    quota = _nearest_quota(tree, path)
    stats_path = f"{QUOTA_PATH}{quota}/{STATS_NODE}"
    if not quota or stats_path not in tree.nodes:
        return
    stats_node = tree.begin_change(stats_path)
    stats = parse_quota(stats_node.data)
    stats[COUNT] = stats.get(COUNT, -1) + nodes
    stats[BYTES] = stats.get(BYTES, -1) + size
    _write_stats(stats_node, stats)


def load_quotas(tree: Tree) -> None:
    """Find the quotas of a loaded tree and recount their usage.

    A snapshot is written while the tree changes, so its usage figures may be
    inconsistent.
    """
    tree.quotas.clear()
    for node_path in _descendants(tree, QUOTA_PATH):
        quota, _, name = node_path.removeprefix(QUOTA_PATH).rpartition("/")
        if quota and name == LIMITS_NODE and not tree.nodes[node_path].children:
            tree.quotas[quota] = None
    for quota in tree.quotas:
        stats_node = tree.nodes.get(f"{QUOTA_PATH}{quota}/{STATS_NODE}")
        if stats_node is not None:
            _recount(tree, quota, stats_node)


def namespace_metrics(tree: Tree) -> dict[str, dict[str, int]]:
    """Return ZooKeeper's four quota metrics, by top-level namespace."""
    metrics: dict[str, dict[str, int]] = {
        f"quota_{what}_{limit_or_usage}_per_namespace": {}
        for what in (COUNT, BYTES)
        for limit_or_usage in ("limit", "usage")
    }
    for quota in tree.quotas:
        namespace = top_namespace(quota)
        for limit_or_usage, name in (("limit", LIMITS_NODE), ("usage", STATS_NODE)):
            node = tree.nodes.get(f"{QUOTA_PATH}{quota}/{name}")
            if node is None:
                continue
            numbers = parse_quota(node.data)
            for what in (COUNT, BYTES):
                value = numbers.get(what, -1)
                if limit_or_usage == "limit":
                    value = _effective_limit(numbers, what)[0]
                namespace_totals = metrics[
                    f"quota_{what}_{limit_or_usage}_per_namespace"
                ]
                namespace_totals[namespace] = namespace_totals.get(namespace, 0) + value
    return metrics


def top_namespace(path: str) -> str:
    """Return a path's first component, by which ZooKeeper groups metrics."""
    return path.split("/")[1]


def _effective_limit(limits: Mapping[str, int], what: str) -> tuple[int, bool]:
    """Return the effective limit, -1 if there is none, and whether it is hard."""
    hard = limits.get(_HARD_LIMIT_KEYS[what], -1)
    return (hard, True) if hard > -1 else (limits.get(what, -1), False)


def _nearest_quota(tree: Tree, path: str) -> str:
    """Return the nearest path at or above this one with a quota; "" if none."""
    while path and path not in tree.quotas:
        path = path.rpartition("/")[0]
    return path


def _recount(tree: Tree, quota: str, stats_node: Znode) -> None:
    paths = [quota, *_descendants(tree, quota)] if quota in tree.nodes else []
    size = sum(len(tree.nodes[path].data or b"") for path in paths)
    _write_stats(stats_node, {COUNT: len(paths), BYTES: size})


def _write_stats(stats_node: Znode, stats: Mapping[str, int]) -> None:
    stats_node.data = format_quota(stats)
    stats_node.stat = None  # its length may have changed


def _descendants(tree: Tree, path: str) -> Iterator[str]:
    """Yield the paths of all nodes below this one."""
    unvisited_paths = [path]
    while unvisited_paths:
        paths = list(tree.nodes[unvisited_paths.pop()].children or ())
        unvisited_paths += paths
        yield from paths
