"""Tracks clients' writes, which the picture draws as labelled blocks.

A leader's `TxnsProposed` says what each zxid of a small batch holds. Java servers and
older recordings do not, so there a write appears when its client gets the reply.
Transactions that only open or close a session are not writes.
"""

import re
from collections.abc import Iterable, Iterator
from itertools import islice
from typing import Any, NamedTuple

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.log_comparison import (
    Spans,
    count,
    spans_contain,
    spans_up_to,
    stored,
)
from labctl.core.events.requests import request_of, shortened
from labctl.core.events.sessions import Sessions
from node.events import events
from node.events.client_events import ClientDid
from node.zxid import epoch_of

BLOCKS_MAX = 5  # per server and per message; the newest
_WRITES_MAX = 64
_LABEL_MAX = 16  # characters
_SEQUENTIAL_NAME_MAX = 9  # characters
_SEQUENCE_NUMBER = re.compile(r"\d{10}$")
_SMALL_BATCH_MAX = 8  # up to this size, a batch without contents may be sessions only

Block = dict[str, Any]


class Write(NamedTuple):
    """One write, or one large batch of them."""

    zxid: int
    path: str
    label: str  # "x=1"
    via_sid: int | None  # the server that its client talks to, if known
    safe: bool = False  # a majority has had it on disk
    session: int = 0  # of its client, if known

    def is_among(self, others: "Iterable[Write]") -> bool:
        """Return whether this write is one of these; a zxid may be used twice."""
        return any((w.zxid, w.label) == (self.zxid, self.label) for w in others)

    def block(self) -> Block:
        """Return the write as JSON data for the page to draw."""
        return {
            "zxid": hex(self.zxid),
            "path": self.path,
            "label": self.label,
            "epoch": epoch_of(self.zxid),
            "safe": self.safe,
        }


class Writes:
    """The newest writes of a recording, and which servers have them."""

    def __init__(self) -> None:
        self.by_zxid: dict[int, Write] = {}
        # By server and zxid: what a zxid that was used again still means there.
        self.replaced: dict[tuple[int, int], Write | None] = {}
        self.snapshots: dict[int, Spans] = {}  # by server: what its last SNAP held
        self.proposed: list[Write] = []  # by the last record
        self.newly_safe_writes: list[Write] = []  # with the last record
        self.dropped: list[Write] = []  # from a learner's disk, by the last record
        self.version = 0  # changes whenever a block does

    def update(
        self,
        record: events.Record,
        before: ClusterState,
        state: ClusterState,
        sessions: Sessions,
    ) -> None:
        """Apply one record, which led from `before` to `state`."""
        event = record.event
        self.proposed = []
        self.dropped = []
        self.newly_safe_writes = []
        if isinstance(event, events.TxnsProposed):
            self.proposed = list(_writes_in(event, sessions))
            self._set_aside(event, record.node, state)
            self._add(self.proposed)
        elif isinstance(event, events.SyncReceived) and record.node in state.peers:
            held = self.held_by(record.node, before)
            self.snapshots = dict(sessions.trees.snapshots)
            self._adopt_history(event, record.node, state)
            kept = self.held_by(record.node, state)
            self.dropped = [write for write in held if not write.is_among(kept)]
        elif isinstance(event, ClientDid):
            self._add_acknowledged_write(event, state)
        elif isinstance(event, _DISK_CHANGE_EVENTS):
            self._mark_safe(state)
        if isinstance(event, events.TxnsCommitted) and state.changed_rule:
            self._mark_committed(self.between(record.node, event.first, event.last))

    def between(self, sid: int, first: int, last: int) -> list[Write]:
        """Return the writes in this range of a server's zxids."""
        return [write for write in self.as_seen_by(sid) if first <= write.zxid <= last]

    def as_seen_by(self, sid: int) -> list[Write]:
        """Return the write that each zxid stands for in this server's history."""
        if not self.replaced:
            return list(self.by_zxid.values())
        own = {zxid: w for (holder, zxid), w in self.replaced.items() if holder == sid}
        return [write for write in (self.by_zxid | own).values() if write]

    def held_by(self, sid: int, state: ClusterState) -> list[Write]:
        """Return the writes on a server's disk, oldest first."""
        return sorted(
            w for w in self.as_seen_by(sid) if self._holds(sid, w.zxid, state)
        )

    def unlogged_on(self, sid: int, state: ClusterState) -> list[Write]:
        """Return the writes that a server has in memory only, oldest first."""
        unlogged = state.peers[sid].unlogged
        if not unlogged:
            return []
        return [w for w in self.as_seen_by(sid) if spans_contain(unlogged, w.zxid)]

    def known_to(self, sid: int, state: ClusterState) -> list[Write]:
        """Return the writes on a server's disk or in its memory, oldest first."""
        return [*self._known_newest_first(sid, state)][::-1]

    def blocks_on(self, sid: int, state: ClusterState) -> list[Block]:
        """Return a server's newest writes as JSON data for the page to draw."""
        unlogged = self.unlogged_on(sid, state)
        newest = islice(self._known_newest_first(sid, state), BLOCKS_MAX)
        return [
            write.block() | ({"unlogged": True} if write in unlogged else {})
            for write in reversed([*newest])
        ]

    def holders(self, write: Write, state: ClusterState) -> tuple[int, ...]:
        """Return the voters that have this write on disk."""
        return tuple(sid for sid in state.voters if self._has(sid, write, state))

    def missing_on(self, sid: int, source: int, state: ClusterState) -> list[Write]:
        """Return the writes that `source` has and server `sid` lacks."""
        unlogged = self.unlogged_on(sid, state)
        return [
            write
            for write in self.known_to(source, state)
            if not self._holds(sid, write.zxid, state) and write not in unlogged
        ]

    def sent_in_sync(self, sid: int, leader: int, state: ClusterState) -> list[Write]:
        """Return the missing writes that a leader's DIFF or TRUNC brings a learner."""
        skipped = self.skipped_in_sync(sid, leader, state)
        return [w for w in self.missing_on(sid, leader, state) if w not in skipped]

    def skipped_in_sync(
        self, sid: int, leader: int, state: ClusterState
    ) -> list[Write]:
        """Return the missing writes that a faulty leader did not send a learner."""
        gaps = state.peers[sid].sync_gaps
        missing = self.missing_on(sid, leader, state)
        return [write for write in missing if spans_contain(gaps, write.zxid)]

    def count_session_records(self, sid: int, state: ClusterState) -> int:
        """Count the transactions in a server's log after its last write."""
        peer = state.peers[sid]
        writes = self.known_to(sid, state)
        last_write = writes[-1].zxid if writes else 0
        spans = (*stored(peer.log, state.agreed), *peer.unlogged)
        return count(spans) - count(spans_up_to(spans, last_write))

    def _known_newest_first(self, sid: int, state: ClusterState) -> Iterator[Write]:
        unlogged = state.peers[sid].unlogged
        for write in sorted(self.as_seen_by(sid), reverse=True):
            zxid = write.zxid
            if self._holds(sid, zxid, state) or spans_contain(unlogged, zxid):
                yield write

    def _has(self, sid: int, write: Write, state: ClusterState) -> bool:
        return (sid, write.zxid) not in self.replaced and self._holds(
            sid, write.zxid, state
        )

    def _add(self, writes: Iterable[Write]) -> None:
        for write in writes:
            self.by_zxid[write.zxid] = write
            self.version += 1
        while len(self.by_zxid) > _WRITES_MAX:
            del self.by_zxid[next(iter(self.by_zxid))]

    def _holds(self, sid: int, zxid: int, state: ClusterState) -> bool:
        log = state.peers[sid].log
        snapshot = self.snapshots.get(sid, state.agreed)
        in_snapshot = zxid <= log.base and spans_contain(snapshot, zxid)
        return in_snapshot or spans_contain(log.logged, zxid)

    def _set_aside(
        self, event: events.TxnsProposed, leader: int, state: ClusterState
    ) -> None:
        """Keep the old meaning of the zxids that a leader reuses, as after a wipe."""
        zxids = {zxid for zxid in self.by_zxid if event.first <= zxid <= event.last}
        for zxid in zxids.union(write.zxid for write in self.proposed):
            old = self.by_zxid.pop(zxid, None)
            self.version += 1
            for sid, peer in state.peers.items():
                if peer.leader == leader:
                    self.replaced.pop((sid, zxid), None)
                elif self._holds(sid, zxid, state):
                    self.replaced.setdefault((sid, zxid), old)

    def _adopt_history(
        self, event: events.SyncReceived, sid: int, state: ClusterState
    ) -> None:
        """Give a learner its leader's writes, after the part of its log that stays."""
        leader = state.peers[sid].leader
        if leader is None or leader not in state.peers:
            return
        kept_zxid = 0 if event.mode == "SNAP" else min(event.was, event.zxid)
        for holder, zxid in list(self.replaced):
            if holder == sid and zxid > kept_zxid:
                del self.replaced[sid, zxid]
        for (holder, zxid), write in list(self.replaced.items()):
            if holder == leader and zxid > kept_zxid:
                self.replaced[sid, zxid] = write
        self.version += 1

    def _add_acknowledged_write(self, event: ClientDid, state: ClusterState) -> None:
        zxid = event.written_zxid
        if zxid and zxid not in self.by_zxid:
            self._add([_new_write(zxid, request_of(event), event.node)])
            self._mark_safe(state)

    def _mark_safe(self, state: ClusterState) -> None:
        """Mark writes on a quorum as safe, unless a newer epoch's leader lacks them."""
        for write in list(self.by_zxid.values()):
            if write.safe or not state.agree(self.holders(write, state)):
                continue
            if epoch_of(write.zxid) >= state.epoch or spans_contain(
                state.agreed, write.zxid
            ):
                self.newly_safe_writes.append(write._replace(safe=True))
        self._add(self.newly_safe_writes)

    def _mark_committed(self, committed: list[Write]) -> None:
        """Mark committed writes as safe, even if a planted bug lowered the quorum."""
        self._add([write._replace(safe=True) for write in committed if not write.safe])


_DISK_CHANGE_EVENTS = (
    events.TxnsLogged,
    events.TxnsCommitted,
    events.LeaderEstablished,
    events.UpToDate,
    events.SnapshotTaken,
)


def blocks(writes: list[Write]) -> list[Block]:
    """Return the newest of these writes as JSON data for the page to draw."""
    return [write.block() for write in writes[-BLOCKS_MAX:]]


def label_of(request: str) -> str:
    """Return a block's label: `x=1` for `set /x 1`, `x` for `create /x`."""
    op, _, arguments = request.partition(" ")
    if op == "multi":
        return op
    path, _, data = arguments.partition(" ")
    # Sequential znodes differ only at the end, which a narrow block would cut off.
    name = path.rpartition("/")[2] or path or op
    if _SEQUENCE_NUMBER.search(name):
        name = shortened(name, _SEQUENTIAL_NAME_MAX)
    if op == "delete":
        name = f"−{name}"
    label = f"{name}={data}" if data else name
    return label if len(label) <= _LABEL_MAX else label[: _LABEL_MAX - 1] + "…"


def _writes_in(event: events.TxnsProposed, sessions: Sessions) -> Iterator[Write]:
    if event.txns > _SMALL_BATCH_MAX:
        yield Write(event.last, "", f"×{event.txns}", None)
    for index, (request, session) in enumerate(
        zip(event.requests, event.sessions, strict=False)
    ):
        if request and request != "reconfig":  # a change of members is not a write
            via_sid = sessions.get(session).server
            write = _new_write(event.first + index, request, via_sid)
            yield write._replace(session=session)


def _new_write(zxid: int, request: str, via: int | None) -> Write:
    path = request.partition(" ")[2].partition(" ")[0]
    return Write(zxid, path, label_of(request), via)
