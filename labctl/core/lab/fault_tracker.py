"""Keeps a command's cluster state in step with the ledger, whoever writes to it."""

from collections.abc import Collection
from math import inf

from labctl.core.config.fault_ledger import Entry, Ledger
from labctl.core.events.cluster_state import ClusterState, with_pause
from labctl.core.lab.liveness import Liveness
from labctl.core.runtimes.base import UP, Runtime


class FaultTracker:
    """Notices the faults that begin or end while a command waits."""

    def __init__(self, runtime: Runtime, liveness: Liveness) -> None:
        self._runtime = runtime
        self._liveness = liveness
        self._is_following = False  # a watcher learns of faults from their events
        self._entries: list[Entry] = []  # the ledger's faults, as the state has them
        self._pauses: dict[int, Entry] = {}  # each node's latest
        # What has ended while the command watched; its wait narrates these.
        self.ended_pauses: dict[int, Entry] = {}
        self.ended_cuts: list[Entry] = []

    @property
    def has_endings(self) -> bool:
        """Whether a cut or a pause has ended, and that is yet to be narrated."""
        return bool(self.ended_cuts or self.ended_pauses)

    def begin(self) -> None:
        """Follow the ledger from now on; the state has its present faults."""
        self._entries = Ledger(self._runtime.folder).in_force()
        self._is_following = True

    def update(self, cluster: ClusterState) -> ClusterState:
        """Return the state with the ledger's faults, and without ended pauses."""
        if not self._is_following:
            return cluster
        ledger = Ledger(self._runtime.folder)
        if (entries := ledger.in_force()) != self._entries:
            cluster = self._replace_faults(cluster, entries)
        self._pauses |= {sid: entry for entry in ledger for sid in entry.paused}
        for sid, pause in self._lifted_pauses(cluster).items():
            if self._runtime.process_state(sid).condition == UP:
                cluster = with_pause(cluster, sid, paused=False)
                self.ended_pauses[sid] = pause
        return cluster

    def ends_within(
        self, cluster: ClusterState, faults: Collection[str], seconds: float
    ) -> bool:
        """Return whether a pause, or one of these faults, ends by itself so soon."""
        if any(
            not pause.has_expired for pause in self._lifted_pauses(cluster).values()
        ):
            return True  # another command is about to resume the node
        relevant = (e for e in self._entries if e.paused or e.id in faults)
        return any((entry.left_ms or inf) <= seconds * 1000 for entry in relevant)

    def _lifted_pauses(self, cluster: ClusterState) -> dict[int, Entry]:
        """Return the pauses that are over in the ledger, but not yet in the state."""
        return {
            sid: pause
            for sid, pause in self._pauses.items()
            if pause not in self._entries
            and sid in self._liveness.expected
            and cluster.peers[sid].paused
        }

    def _replace_faults(
        self, cluster: ClusterState, entries: list[Entry]
    ) -> ClusterState:
        faults = dict(cluster.faults)
        for old in self._entries:
            if all(old.id != entry.id for entry in entries):
                faults.pop(old.id, None)
                if old.what.effect.disconnects:
                    self.ended_cuts.append(old)
        for entry in entries:
            if entry not in self._entries and not entry.paused:
                faults[entry.id] = entry.as_event(cluster.peers)
        self._entries = entries
        timed = {e.id: e.as_timed(cluster.peers) for e in entries if e.until_ms}
        return cluster._replace(faults=faults, timed=timed)
