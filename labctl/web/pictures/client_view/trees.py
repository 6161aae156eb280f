"""Rebuilds each server's tree from a recording.

A leader records what each of its proposals changes, and every server records which
zxids it has committed. A server's tree is the result of those changes, in order.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.log_comparison import (
    Spans,
    count,
    spans_up_to,
    subtract_spans,
    union_spans,
)
from node import events
from node.wire.txn_changes import SUBTREE, UNKNOWN, Change, decode_changes
from node.zxid import counter_of

# Beyond these, a tree counts as incomplete.
_TXNS_MAX = 10_000
_ZNODES_MAX = 1000


class Stat(NamedTuple):
    """A znode on one server."""

    data: str = ""
    version: int = 0
    owner: int = 0  # the session of an ephemeral znode
    czxid: int = 0
    mzxid: int = 0
    pzxid: int = 0


class Tree(NamedTuple):
    """The znodes and sessions after some transactions."""

    znodes: Mapping[str, Stat] = {"/": Stat()}
    sessions: frozenset[int] = frozenset()
    applied: Spans = ()
    is_complete: bool = True  # the changes of all those transactions are known

    @property
    def zxid(self) -> int:
        """The last transaction that was applied."""
        return self.applied[-1][1] if self.applied else 0


def parent_of(path: str) -> str:
    """Return the path of a znode's parent."""
    return path.rpartition("/")[0] or "/"


class Trees:
    """Each server's tree, and the newest one that the ensemble has committed."""

    def __init__(self) -> None:
        self.changes: dict[int, tuple[Change, ...]] = {}  # by zxid
        self.by_server: dict[int, Tree] = {}
        self.decided = Tree()

    def on(self, sid: int | None) -> Tree:
        """Return a server's tree; the decided one if that is not known."""
        return self.decided if sid is None else self.by_server.get(sid, self.decided)

    def earlier_czxid(self, path: str, czxid: int) -> int:
        """Return the czxid of the path's previous znode; 0 if none is known."""
        earlier = _changes_in(
            self.changes, spans_up_to(self.decided.applied, czxid - 1)
        )
        creations = [at for at, it in earlier if it.op == "create" and it.path == path]
        return max(creations, default=0)

    def update(
        self, record: events.Record, state: ClusterState, snapshots: Mapping[int, Spans]
    ) -> None:
        """Apply one record; `snapshots` says what each server's last SNAP held."""
        sid = record.node
        match record.event:
            case events.TxnsProposed(first=first, changes=changes):
                self.changes.update(enumerate(map(decode_changes, changes), first))
                while len(self.changes) > _TXNS_MAX:
                    del self.changes[next(iter(self.changes))]
            case events.SyncReceived(mode="SNAP"):
                self.by_server[sid] = Tree()
            case (
                events.TxnsCommitted() | events.UpToDate() | events.LeaderEstablished()
            ):
                if sid in state.peers:
                    self._commit(record, state, snapshots.get(sid, state.agreed))
            case _:
                pass

    def _commit(
        self, record: events.Record, state: ClusterState, snapshot: Spans
    ) -> None:
        log = state.peers[record.node].log
        in_snapshot = spans_up_to(snapshot, log.base)
        before = self.by_server.get(record.node, Tree())
        tree = self._advance(before, union_spans(in_snapshot, log.committed))
        if counter_of(log.base) and not in_snapshot:  # older than the recording
            tree = tree._replace(is_complete=False)
        self.by_server[record.node] = tree
        is_newest = tree is not before and tree.zxid > self.decided.zxid
        if is_newest or isinstance(record.event, events.LeaderEstablished):
            self.decided = tree

    def _advance(self, tree: Tree, applied: Spans) -> Tree:
        if applied == tree.applied:
            return tree
        if spans_up_to(applied, tree.zxid) != tree.applied:  # its history was replaced
            tree = Tree()
        znodes, sessions = dict(tree.znodes), set(tree.sessions)
        is_complete = tree.is_complete
        for zxid, change in _changes_in(
            self.changes, subtract_spans(applied, tree.applied)
        ):
            is_full = change.op == "create" and len(znodes) > _ZNODES_MAX
            if change.op == UNKNOWN.op or is_full:
                is_complete = False
            else:
                _apply(change, zxid, znodes, sessions)
        return Tree(znodes, frozenset(sessions), applied, is_complete)


def final_znodes(
    records: Iterable[events.Record], state: ClusterState
) -> tuple[dict[str, Stat], set[str]]:
    """Return the znodes that a lab has committed, of any number.

    The set has the roots of the subtrees in which not all changes were recorded.
    """
    changes: dict[int, tuple[Change, ...]] = {}
    for record in records:
        if isinstance(record.event, events.TxnsProposed):
            decoded = map(decode_changes, record.event.changes)
            changes.update(enumerate(decoded, record.event.first))
    peers = state.leaders() or state.peers.values()
    log = max((peer.log for peer in peers), key=lambda log: log.last_committed)
    in_snapshot = spans_up_to(state.agreed, log.base)
    is_older = counter_of(log.base) and not in_snapshot  # than the recording
    has_no_log = any(peer.is_standalone for peer in state.peers.values())
    unknown = {"/"} if is_older or has_no_log else set()
    znodes = dict(Tree().znodes)
    for zxid, change in _changes_in(changes, union_spans(in_snapshot, log.committed)):
        if change.op == UNKNOWN.op:
            unknown.add(change.path or "/")
        else:
            _apply(change, zxid, znodes, set())
    return znodes, unknown


def _changes_in(
    changes: Mapping[int, tuple[Change, ...]], spans: Spans
) -> Iterator[tuple[int, Change]]:
    zxids: list[int] = []
    for first, last in spans:
        span = range(first, last + 1)
        if last - first < len(changes):
            zxids += [zxid for zxid in span if zxid in changes]
        else:
            zxids += sorted(zxid for zxid in changes if zxid in span)
    if len(zxids) < count(spans):
        yield 0, UNKNOWN
    for zxid in zxids:
        for change in changes[zxid]:
            yield zxid, change


def _apply(
    change: Change, zxid: int, znodes: dict[str, Stat], sessions: set[int]
) -> None:
    path = change.path
    match change.op:
        case "open":
            sessions.add(change.session)
        case "close":
            sessions.discard(change.session)
            owned = [p for p, stat in znodes.items() if stat.owner == change.session]
            for ephemeral in owned:
                _apply(Change("delete", ephemeral), zxid, znodes, sessions)
        case "create":
            znodes[path] = Stat(change.data, 0, change.session, zxid, zxid, zxid)
        case "delete":
            znodes.pop(path, None)
            if change.data == SUBTREE:
                for below in [p for p in znodes if p.startswith(f"{path}/")]:
                    del znodes[below]
        case "set" if path in znodes:
            znodes[path] = znodes[path]._replace(
                data=change.data, version=change.version, mzxid=zxid
            )
    if change.op in ("create", "delete") and parent_of(path) in znodes:
        znodes[parent_of(path)] = znodes[parent_of(path)]._replace(pzxid=zxid)
