"""Rebuilds each server's tree from a recording.

A leader records what each of its proposals changes, and every server records which
zxids it has committed. A server's tree is the result of those changes, in order.
"""

from collections.abc import Iterable, Iterator, Mapping
from itertools import chain
from typing import NamedTuple

from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.lab_events import JavaStarted, NodeEnded
from labctl.core.events.log_comparison import (
    Spans,
    count,
    spans_up_to,
    stored,
    subtract_spans,
    union_spans,
)
from node.events import events
from node.events.client_events import ClientDid, WatchFired
from node.wire.txn_changes import SUBTREE, UNKNOWN, Change, decode_changes
from node.zxid import counter_of

SEQUENCE_DIGITS = 10
# Beyond these, a tree counts as incomplete.
_TXNS_MAX = 10_000
_ZNODES_MAX = 1000  # and as many again, if they are ephemeral
_UNKNOWN_MAX = 20  # subtrees; then all is unknown


class Stat(NamedTuple):
    """A znode on one server."""

    data: str = ""
    version: int = 0
    owner: int = 0  # the session of an ephemeral znode
    czxid: int = 0
    mzxid: int = 0
    pzxid: int = 0
    creator: int = 0  # the session


class Tree(NamedTuple):
    """The znodes and sessions after some transactions."""

    znodes: Mapping[str, Stat] = {"/": Stat()}
    sessions: frozenset[int] = frozenset()
    ephemerals: Mapping[str, int] = {}  # their owners, the oldest znode first
    applied: Spans = ()
    # The subtrees with changes that are not known, and the latest such zxid of each.
    unknown: Mapping[str, int] = {}

    @property
    def is_complete(self) -> bool:
        """Whether the changes of all its transactions are known."""
        return not self.unknown

    @property
    def zxid(self) -> int:
        """The last transaction that was applied."""
        return self.applied[-1][1] if self.applied else 0

    def continues(self, earlier: "Tree") -> bool:
        """Return whether it has all that an earlier tree had; if not, data was lost."""
        return spans_up_to(self.applied, earlier.zxid) == earlier.applied

    def knows(self, path: str, since_zxid: int = 0) -> bool:
        """Return whether it has every change of a znode after this transaction."""
        return not any(
            zxid > since_zxid and f"{path}/".startswith(f"{root.rstrip('/')}/")
            for root, zxid in self.unknown.items()
        )

    def lacks(self, path: str) -> bool:
        """Return whether a znode is known not to exist."""
        is_built_in = f"{path}/".startswith("/zookeeper/")  # no transaction has made it
        return path not in self.znodes and self.knows(path) and not is_built_in

    def line(self, parent: str) -> list[str]:
        """Return the sequential children of a znode, the oldest first."""
        below = (path for path in self.znodes if path.startswith(parent))
        return [
            path for path in below if is_sequential(path) and parent_of(path) == parent
        ]

    def first_in_line(self, parent: str) -> int:
        """Return the owner of a znode's oldest sequential child; 0 if there is none."""
        line = self.line(parent)
        return self.znodes[line[0]].owner if line else 0


def is_sequential(path: str) -> bool:
    """Return whether a znode's name ends with a sequence number."""
    return path[-SEQUENCE_DIGITS:].isdecimal()


def parent_of(path: str) -> str:
    """Return the path of a znode's parent."""
    return path.rpartition("/")[0] or "/"


class Trees:
    """Each server's tree, and the newest one that the ensemble has committed."""

    def __init__(self) -> None:
        self.changes: dict[int, tuple[Change, ...]] = {}  # by zxid
        self.authors: dict[int, int] = {}  # by zxid: the session
        self.by_server: dict[int, Tree] = {}
        self.decided = Tree()
        # The ephemeral znodes that its last step has deleted, with their owners.
        self.deleted: Mapping[str, int] = {}
        self.snapshots: dict[int, Spans] = {}  # by server: what its last SNAP held
        self.java: set[int] = set()  # the running servers that record no changes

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

    def is_certain(self, path: str) -> bool:
        """Return whether no change that the recording lacks may have hit a znode."""
        return self.decided.knows(path, self.decided.znodes.get(path, Stat()).czxid)

    def is_stale(self, reply: ClientDid) -> bool:
        """Return whether a read missed a committed change of what it asked for."""
        outcome = reply.outcome
        is_answered = outcome.is_ok or outcome.error == "NO_NODE"
        if reply.op not in ("get", "exists", "children") or not is_answered:
            return False
        if reply.times > 1:  # repeats are recorded later than they were answered
            return False
        if outcome.zxid == self.decided.zxid:  # its server has yet to record the commit
            return False
        read = self.on(reply.node).znodes.get(reply.path)
        decided = self.decided.znodes.get(reply.path)
        if read is None or decided is None:
            existed, exists = read is not None, decided is not None
            return outcome.is_ok == existed and existed != exists
        if reply.op == "children":
            return max(read.pzxid, reply.zxid) < decided.pzxid
        return max(read.mzxid, reply.zxid) < decided.mzxid

    def update(self, record: events.Record, state: ClusterState) -> None:
        """Apply the record that has led to this state."""
        sid = record.node
        match event := record.event:
            case JavaStarted():
                self.java.add(event.sid)
                self.by_server.pop(event.sid, None)
            case NodeEnded():
                self.java.discard(event.sid)
            case _ if sid not in state.peers:
                pass
            case events.SyncReceived(mode="SNAP"):
                self._note_snapshot(sid, state)
                if sid not in self.java:
                    self.by_server[sid] = Tree()
            case _ if sid in self.java:
                pass
            case events.TxnsProposed():
                self._propose(event)
            case (
                events.TxnsCommitted() | events.UpToDate() | events.LeaderEstablished()
            ):
                self._commit(record, state)
            case WatchFired(zxid=zxid) if zxid > 0:
                self._commit_early(sid, zxid)
            case _:
                pass

    def _propose(self, event: events.TxnsProposed) -> None:
        self.changes.update(enumerate(map(decode_changes, event.changes), event.first))
        self.authors.update(enumerate(event.sessions, event.first))
        for by_zxid in (self.changes, self.authors):
            while len(by_zxid) > _TXNS_MAX:
                del by_zxid[next(iter(by_zxid))]

    def _note_snapshot(self, sid: int, state: ClusterState) -> None:
        leader = state.peers[sid].leader
        if leader is None or leader not in state.peers:
            return
        source = state.peers[leader]
        on_disk = stored(source.log, self.snapshots.get(leader, state.agreed))
        self.snapshots[sid] = (*on_disk, *source.unlogged)
        if not source.log.last:  # its log is not known, as on a Java server
            del self.snapshots[sid]

    def _commit(self, record: events.Record, state: ClusterState) -> None:
        sid = record.node
        log = state.peers[sid].log
        in_snapshot = spans_up_to(self.snapshots.get(sid, state.agreed), log.base)
        before = self.by_server.get(sid, Tree())
        tree = self._advance(before, union_spans(in_snapshot, log.committed))
        if counter_of(log.base) and not in_snapshot:  # older than the recording
            tree = tree._replace(unknown={**tree.unknown, "/": log.base})
        self.by_server[sid] = tree
        is_newest = tree is not before and tree.zxid > self.decided.zxid
        if is_newest or isinstance(record.event, events.LeaderEstablished):
            self._decide(tree)

    def _commit_early(self, sid: int, zxid: int) -> None:
        """Apply the commit behind a notification, which its server records later."""
        tree = self.by_server.get(sid, Tree())
        first = max(tree.zxid, zxid - counter_of(zxid)) + 1
        if first > zxid or not all(at in self.changes for at in range(first, zxid + 1)):
            return
        tree = self._advance(tree, union_spans(tree.applied, ((first, zxid),)))
        self.by_server[sid] = tree
        if tree.zxid > self.decided.zxid:
            self._decide(tree)

    def _decide(self, tree: Tree) -> None:
        before = self.decided.ephemerals
        self.deleted = {
            path: owner
            for path, owner in before.items()
            if tree.ephemerals.get(path) != owner
        }
        self.decided = tree

    def _advance(self, tree: Tree, applied: Spans) -> Tree:
        if applied == tree.applied:
            return tree
        if spans_up_to(applied, tree.zxid) != tree.applied:  # its history was replaced
            tree = Tree()
        znodes, sessions = dict(tree.znodes), set(tree.sessions)
        unknown = dict(tree.unknown)
        for zxid, change in _changes_in(
            self.changes, subtract_spans(applied, tree.applied)
        ):
            limit = 2 * _ZNODES_MAX if change.session else _ZNODES_MAX
            is_full = change.op == "create" and len(znodes) > limit
            if change.op == UNKNOWN.op:
                unknown[change.path or "/"] = zxid
            elif is_full:
                unknown[parent_of(change.path)] = zxid
            else:
                _apply(change, zxid, znodes, sessions, self.authors.get(zxid, 0))
        if len(unknown) > _UNKNOWN_MAX:
            unknown = {"/": max(unknown.values())}
        ephemerals = {path: stat.owner for path, stat in znodes.items() if stat.owner}
        return Tree(znodes, frozenset(sessions), ephemerals, applied, unknown)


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
        yield _last_missing(spans, changes), UNKNOWN
    for zxid in zxids:
        for change in changes[zxid]:
            yield zxid, change


def _last_missing(spans: Spans, changes: Mapping[int, object]) -> int:
    newest_first = (range(last, first - 1, -1) for first, last in reversed(spans))
    return next(zxid for zxid in chain(*newest_first) if zxid not in changes)


def _apply(
    change: Change,
    zxid: int,
    znodes: dict[str, Stat],
    sessions: set[int],
    author: int = 0,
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
            znodes[path] = Stat(
                change.data, 0, change.session, zxid, zxid, zxid, author
            )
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
