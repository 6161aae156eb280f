"""A simple model of ZooKeeper's tree, and the history of every znode.

The model computes the correct reply to each write. `ZnodeHistory` keeps every past
state of each znode, so that reads can be verified.
"""

from bisect import bisect_right
from collections import defaultdict
from itertools import takewhile

from labctl.core.clients.grammar import EPHEMERAL, SEQUENTIAL
from labctl.core.clients.history import Call, ZnodeStat
from node.wire.client import Err

ZnodeView = tuple[str, ZnodeStat] | None  # data and stat; None: there is no such znode
Result = tuple[int, str | None, ZnodeStat | None]  # err, path made, stat


class ZnodeHistory:
    """Every state that each znode has had, indexed by zxid."""

    def __init__(self) -> None:
        self.zxids: dict[str, list[int]] = defaultdict(list)
        self.views: dict[str, list[ZnodeView]] = defaultdict(list)
        self.changes: dict[str, list[int]] = defaultdict(list)
        self.child_changes: dict[str, list[int]] = defaultdict(list)
        self.children: dict[str, list[tuple[int, str, bool]]] = defaultdict(list)

    def explains_read(self, call: Call, since: int) -> bool:
        """Return whether a read matches the znode at a zxid from `since` to its own."""
        zxids = self.zxids[call.path]
        views = self.views[call.path]
        first = bisect_right(zxids, since) - 1
        last = bisect_right(zxids, call.zxid) - 1
        if first < 0 and call.err == Err.NO_NODE:
            return True
        return any(
            self._matches(
                call, views[index], zxids[index + 1] - 1 if index < last else call.zxid
            )
            for index in range(max(first, 0), last + 1)
        )

    def _matches(self, call: Call, view: ZnodeView, until: int) -> bool:
        if view is None or call.err:
            return view is None and call.err == Err.NO_NODE
        data, stat = view
        if call.stat != stat or (call.kind == "get" and call.value != data):
            return False
        return call.kind != "children" or set(call.names) == self._names(call, until)

    def _names(self, call: Call, until: int) -> set[str]:
        changes = takewhile(lambda change: change[0] <= until, self.children[call.path])
        exists_by_name = {name: exists for _, name, exists in changes}
        return {name for name, exists in exists_by_name.items() if exists}


class Model:
    """A reference model of the tree; each write returns the correct reply."""

    def __init__(self, znodes: ZnodeHistory) -> None:
        self.nodes = {"/": ("", _new_stat(0, 0))}
        self.znodes = znodes

    def write(self, zxid: int, call: Call) -> Result:
        """Apply one write, and return the reply that a correct server would give."""
        if call.kind == "create":
            return self._create(zxid, call)
        if call.path not in self.nodes:
            return Err.NO_NODE, None, None
        _, stat = self.nodes[call.path]
        if call.version not in (-1, stat.version):
            return Err.BAD_VERSION, None, None
        if call.kind == "set":
            stat = stat._replace(mzxid=zxid, version=stat.version + 1)
            self.nodes[call.path] = (call.data, stat)
            self._record_state(zxid, call.path)
            self.znodes.changes[call.path].append(zxid)
            return Err.OK, None, stat
        if stat.num_children:
            return Err.NOT_EMPTY, None, None
        self._remove(zxid, call.path)
        return Err.OK, None, None

    def close(self, zxid: int, session: int) -> None:
        """Close a session and delete its ephemeral znodes."""
        owned_paths = [
            path for path, (_, stat) in self.nodes.items() if stat.owner == session
        ]
        if session:
            for path in owned_paths:
                self._remove(zxid, path)

    def _create(self, zxid: int, call: Call) -> Result:
        parent_path = _parent_path(call.path)
        if parent_path not in self.nodes:
            return Err.NO_NODE, None, None
        _, parent = self.nodes[parent_path]
        path = call.path
        if call.flags & SEQUENTIAL:
            # The number of children ever created: cversion counts deletions, too.
            path += f"{(parent.cversion + parent.num_children) // 2:010d}"
        if path in self.nodes:
            return Err.NODE_EXISTS, None, None
        if parent.owner:
            return Err.NO_CHILDREN_FOR_EPHEMERALS, None, None
        owner = call.session if call.flags & EPHEMERAL else 0
        stat = _new_stat(zxid, owner)
        self.nodes[path] = (call.data, stat)
        self._update_parent(zxid, path, exists=True)
        return Err.OK, path, stat

    def _remove(self, zxid: int, path: str) -> None:
        del self.nodes[path]
        self.znodes.child_changes[path].append(zxid)
        self._update_parent(zxid, path, exists=False)

    def _update_parent(self, zxid: int, path: str, *, exists: bool) -> None:
        """Update the parent and the history when a znode is created or deleted."""
        parent_path = _parent_path(path)
        name = path.rpartition("/")[2]
        data, stat = self.nodes[parent_path]
        count = stat.num_children + (1 if exists else -1)
        stat = stat._replace(cversion=stat.cversion + 1, num_children=count, pzxid=zxid)
        self.nodes[parent_path] = (data, stat)
        znodes = self.znodes
        znodes.changes[path].append(zxid)
        znodes.child_changes[parent_path].append(zxid)
        znodes.children[parent_path].append((zxid, name, exists))
        self._record_state(zxid, path)
        self._record_state(zxid, parent_path)

    def _record_state(self, zxid: int, path: str) -> None:
        self.znodes.zxids[path].append(zxid)
        self.znodes.views[path].append(self.nodes.get(path))


def _new_stat(zxid: int, owner: int) -> ZnodeStat:
    return ZnodeStat(zxid, zxid, 0, 0, owner, num_children=0, pzxid=zxid)


def _parent_path(path: str) -> str:
    return path.rpartition("/")[0] or "/"
