"""Autopurge: delete the old snapshots and logs that recovery does not need.

The newest complete snapshots are kept, along with every log with transactions after the
oldest of these.  Snapshots are removed before logs, the oldest first: whenever a crash
happens, each snapshot that is left has the logs that follow it.  After PurgeTxnLog and
DatadirCleanupManager.
"""

from collections.abc import Callable, Collection, Iterator
from functools import partial
from typing import NamedTuple

from node.config.config import Config
from node.effects import Note, note
from node.events.events import OldFilesRemoved
from node.storage.disk import Disk
from node.storage.snapshot import looks_complete, snapshot_names, zxid_in
from node.storage.txnlog import first_zxid, log_names

RETAIN_MIN = 3


class PurgePlan(NamedTuple):
    """The files to remove, in order, and the oldest snapshot that is kept."""

    snapshots: list[str]
    logs: list[str]
    # A snapshot's zxid; -1: there is none, and nothing is removed.
    oldest_kept_zxid: int


def plan_purge(
    names: list[str], retain_count: int, broken_names: Collection[str] = ()
) -> PurgePlan:
    """Return the snapshots and logs that recovery no longer needs.

    A snapshot in `broken_names` does not count among those that are kept.
    """
    snapshots = snapshot_names(names)
    complete = [name for name in snapshots if name not in broken_names]
    kept_snapshots = complete[: max(retain_count, RETAIN_MIN)]
    if not kept_snapshots:
        return PurgePlan([], [], -1)
    oldest_zxid = zxid_in(kept_snapshots[-1]) or 0
    older_snapshots = [
        name for name in reversed(snapshots) if (zxid_in(name) or 0) < oldest_zxid
    ]
    before = [name for name in log_names(names) if first_zxid(name) <= oldest_zxid]
    return PurgePlan(older_snapshots, before[:-1], oldest_zxid)


class Autopurge:
    """Removes old files from time to time, one after another."""

    def __init__(
        self,
        config: Config,
        snap_disk: Disk,
        log_disk: Disk,
        publish: Callable[[Note], object],
    ) -> None:
        """Schedule the first purge now, then one per interval; 0 disables purging."""
        self.snap_disk = snap_disk
        self.log_disk = log_disk
        self.publish = publish
        self.retain_count = config.number("autopurge.snapRetainCount", RETAIN_MIN)
        self.interval_ms = config.interval_ms("autopurge.purgeInterval")
        self.running = False
        self._due_ms = 0

    def due(self, now_ms: int) -> bool:
        """Return whether a purge is due."""
        return self.interval_ms > 0 and now_ms >= self._due_ms

    def jobs(
        self, now_ms: int, damaged_snapshots: Collection[str] = ()
    ) -> Iterator[Callable[[], None]]:
        """Yield one job per file; a purge that is abandoned becomes due again.

        `damaged_snapshots` names the snapshots that are known to be damaged.
        """
        self.running = True
        plans: list[PurgePlan] = []
        yield lambda: plans.append(self._plan(damaged_snapshots))
        (plan,) = plans
        for disk, names in (
            (self.snap_disk, plan.snapshots),
            (self.log_disk, plan.logs),
        ):
            for name in names:
                yield partial(disk.remove, name)
        self.running = False
        self._due_ms = now_ms + self.interval_ms
        removed = len(plan.snapshots), len(plan.logs)
        self.publish(note(OldFilesRemoved(*removed, plan.oldest_kept_zxid)))

    def _plan(self, damaged_snapshots: Collection[str]) -> PurgePlan:
        disk = self.snap_disk
        snapshots = snapshot_names(disk.names())
        broken_names = [name for name in snapshots if not looks_complete(disk, name)]
        names = [*snapshots, *log_names(self.log_disk.names())]
        return plan_purge(names, self.retain_count, {*broken_names, *damaged_snapshots})
