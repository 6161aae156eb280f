"""Merges the event streams of a lab and its nodes into one.

Each event counts once: the streams are opened before the nodes are asked for their
state, and `StartPoint.includes` drops the events that their answers already cover.
Events are released in causal order, otherwise by time.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from math import inf
from typing import NamedTuple

from labctl.base.errors import LabError
from labctl.base.system import clock
from labctl.core.events.cluster_state import ClusterState, advance
from labctl.core.events.lab_events import NodeAdded, NodeWiped, is_lab_event, is_outside
from labctl.core.events.order import ReorderBuffer, causal_order
from labctl.core.lab.change_detector import ChangeDetector
from labctl.core.lab.status import NodeView
from labctl.core.runtimes.base import Runtime
from labctl.core.runtimes.record_tails import RecordTail, node_tail
from node.events.events import NodeStarted, NodeStopped, PeerLost, Record, TxnsCommitted

REORDER_WINDOW_MS = 60.0  # a slower stream may still deliver earlier events
_CAUSE_WAIT_MS = 3000.0  # an engine reports an exit later than the peers do
_DISKS_WAIT_MS = 250.0  # a server flushes its events about writes every 200 ms

Tails = dict[int, RecordTail]  # of each node


class StartPoint(NamedTuple):
    """Where a monitor begins: the event streams, and the state known so far."""

    tails: Tails
    cluster: ClusterState
    views: Sequence[NodeView] = ()  # the nodes' answers, if the state is made of them
    known: Collection[str] = ()  # the ids of the records that the state is made of
    lab_tail: RecordTail | None = None  # of the lab's own events

    def includes(self, record: Record) -> bool:
        """Return whether the initial state already includes this event."""
        if self.views and is_lab_event(record.event):
            return not is_outside(record.event)  # a command narrates its own actions
        return record.id in self.known or any(
            (view.node.sid, view.run.boot) == (record.node, record.boot)
            and record.seq <= view.answer.seq
            for view in self.views
            if view.answer
        )


class EventStreams:
    """Reads the streams, and holds each event back until its turn has come."""

    def __init__(self, lab: str, runtime: Runtime, start: StartPoint) -> None:
        self._lab = lab
        self._runtime = runtime
        self._start = start
        self._buffer = ReorderBuffer(REORDER_WINDOW_MS)
        self._checked: set[str] = set()  # ids of starts, stops and outside actions
        self.is_closed = False

    def read(self) -> None:
        """Take in what the streams have gained."""
        for tail in self._tails():
            if records := tail.read():
                self.add(records)

    def add(self, records: Iterable[Record]) -> None:
        """Take in those of these records that are new."""
        for record in records:
            if record.lab != self._lab or self._start.includes(record):
                continue
            if is_outside(record.event) or isinstance(record.event, NodeWiped):
                if record.id in self._checked:
                    continue
                self._checked.add(record.id)
            self._buffer.add([record])

    def held(self) -> Sequence[Record]:
        """Return the records that are held back, in order."""
        return causal_order(self._buffer.held)

    def release(self, now_ms: float) -> Iterator[Record]:
        """Yield the records that are due, and follow any node that is added."""
        tails = self._start.tails
        for record in self._buffer.release(now_ms):
            if isinstance(record.event, NodeAdded) and record.event.sid not in tails:
                tails[record.event.sid] = node_tail(self._runtime, record.event.sid)
            yield record

    def unexplained_since_ms(
        self, cluster: ClusterState, detector: ChangeDetector
    ) -> float:
        """Return the time of the first held event whose cause may be yet to come."""
        oldest_ms = clock.now_ms() - _CAUSE_WAIT_MS
        for record in sorted(self._buffer.held, key=lambda record: record.at_ms):
            is_change = isinstance(record.event, NodeStarted | NodeStopped)
            if is_change and record.id not in self._checked:
                self._checked.add(record.id)
                with suppress(LabError, OSError):
                    detector.record()
                return record.at_ms  # until its findings are read
            is_commit = isinstance(record.event, TxnsCommitted)
            if is_commit and record.at_ms > clock.now_ms() - _DISKS_WAIT_MS:
                return record.at_ms
            if record.at_ms > oldest_ms and _contradicts(cluster, record):
                return record.at_ms
            cluster = advance(cluster, record)
        return inf

    def close(self) -> None:
        """Close the streams."""
        self.is_closed = True
        for tail in self._tails():
            tail.close()

    def _tails(self) -> list[RecordTail]:
        return [*self._start.tails.values(), *filter(None, [self._start.lab_tail])]


def _contradicts(cluster: ClusterState, record: Record) -> bool:
    """Return whether a node's event suggests an exit or a resume that is not known."""
    peer = cluster.peers.get(record.node)
    if peer is None or is_lab_event(record.event):
        return False
    match record.event:
        case PeerLost(sid=sid, why="closed" | "reset") if sid in cluster.peers:
            return cluster.peers[sid].up
        case NodeStopped():
            return peer.up
        case _:
            return peer.paused
