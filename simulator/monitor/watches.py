"""Guarantees about one connection's watches: each fires once, and in time."""

from node.tree.znodes import Tree
from node.wire.client import EventType, SetWatches

DATA, EXISTS, CHILDREN = "data", "exists", "children"
_WATCH_KINDS = {
    EventType.NODE_CREATED: (DATA, EXISTS),
    EventType.NODE_DATA_CHANGED: (DATA, EXISTS),
    EventType.NODE_DELETED: (DATA, EXISTS, CHILDREN),
    EventType.NODE_CHILDREN_CHANGED: (CHILDREN,),
}


class Watches:
    """The one-time watches that a client has set; EXISTS waits for a creation."""

    def __init__(self) -> None:
        self.since: dict[tuple[str, str], int] = {}  # (kind, path): zxid
        self.restoring = False  # events that the client missed may still come

    def add(self, kind: str, path: str, zxid: int) -> None:
        """Note a watch that a reply with this zxid has set."""
        self.since.setdefault((kind, path), zxid)

    def restore(self, request: SetWatches) -> None:
        """Note the watches that a client brings from its last connection."""
        self.restoring = True
        lists = {DATA: request.data, EXISTS: request.exist, CHILDREN: request.child}
        for kind, paths in lists.items():
            for path in paths or ():
                self.add(kind, path or "", request.relative_zxid)

    def fire(self, event_type: int, path: str) -> bool:
        """Consume the watches that an event fires; return whether there were any."""
        keys = self.since.keys() & {(kind, path) for kind in _WATCH_KINDS[event_type]}
        for key in keys:
            del self.since[key]
        return bool(keys)

    def missed_event_path(self, tree: Tree, zxid: int) -> str:
        """Return a watched path whose event was due before a reply at this zxid."""
        if self.restoring:
            return ""
        for (kind, path), since in self.since.items():
            znode = tree.nodes.get(path)
            if znode is None:
                changed = kind != EXISTS and tree.processed_zxid <= zxid
            elif kind == EXISTS:
                changed = znode.czxid <= zxid
            else:
                changed = since < (znode.mzxid if kind == DATA else znode.pzxid) <= zxid
            if changed:
                return path
        return ""
