"""The leader's cleaner: finds containers and TTL nodes that are due for deletion.

A container is due once its last child is deleted; a TTL node is due when it has no
children and its data has not been set within its TTL. Only the leader scans, and it
proposes each deletion like any other write, so all servers delete together. Based on
ZooKeeper's ContainerManager.
"""

from collections import deque
from typing import NamedTuple

from node.tree.znodes import CONTAINER_OWNER, TTL_OWNER_BASE, Tree, Znode

MINUTE_MS = 60_000
SCAN_BATCH_MAX = 10_000  # nodes scanned per turn, so a large tree cannot stall us


class CleanerLimits(NamedTuple):
    """Limits on how often the cleaner scans and how much it deletes."""

    interval_ms: int = MINUTE_MS  # znode.container.checkIntervalMs
    max_per_minute: int = 10_000  # znode.container.maxPerMinute
    never_used_ms: int = 0  # znode.container.maxNeverUsedIntervalMs; 0: never
    ttl_nodes: bool = False  # extendedTypesEnabled


class Cleaner:
    """Periodically scans the leader's tree, in slices, for expired znodes."""

    def __init__(self, tree: Tree, limits: CleanerLimits, now_ms: int) -> None:
        """Schedule the first scan one interval from now."""
        self.tree = tree
        self.limits = limits
        self._next_scan_ms = now_ms + limits.interval_ms
        self._last_run_ms = now_ms  # when `due_paths` last ran
        self._budget_ms = 0  # a time budget in milliseconds; each deletion uses some
        self._unscanned_paths: deque[str] = deque()  # paths left in this scan

    def due_paths(self, now_ms: int, wall_ms: int) -> list[str]:
        """Return the paths of the nodes to delete now.

        `now_ms` is a monotonic clock, `wall_ms` the one that nodes are stamped with.
        """
        if not self._unscanned_paths and now_ms >= self._next_scan_ms:
            self._unscanned_paths.extend(self.tree.cleanable_paths)
            self._next_scan_ms = now_ms + self.limits.interval_ms
            self._budget_ms = MINUTE_MS  # allow one deletion immediately
        else:
            saved = min(self._budget_ms, MINUTE_MS)  # cap it, to avoid a burst later
            added_budget_ms = (now_ms - self._last_run_ms) * self.limits.max_per_minute
            self._budget_ms = saved + added_budget_ms
        self._last_run_ms = now_ms
        return self._scan(wall_ms)

    def _scan(self, wall_ms: int) -> list[str]:
        unscanned_paths = self._unscanned_paths
        nodes = self.tree.nodes
        paths: list[str] = []
        for _ in range(min(len(unscanned_paths), SCAN_BATCH_MAX)):
            if self._budget_ms < MINUTE_MS:
                break
            path = unscanned_paths.popleft()
            node = nodes.get(path)
            if node is not None and self._is_due(node, wall_ms):
                paths.append(path)
                self._budget_ms -= MINUTE_MS
        return paths

    def _is_due(self, node: Znode, wall_ms: int) -> bool:
        """Return whether a container or TTL node is due for deletion."""
        if node.children:
            return False
        age_ms = wall_ms - node.mtime
        if node.owner == CONTAINER_OWNER:
            if node.cversion > 0:  # it had children
                return True
            return 0 < self.limits.never_used_ms < age_ms
        return self.limits.ttl_nodes and age_ms > node.owner - TTL_OWNER_BASE
