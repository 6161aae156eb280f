"""The `glance` command: reads this node's local tree without a session.

Opening a session is itself a write, which a lab's fault may be holding back.  This
command needs no write and adds nothing to the transaction log.  It checks no ACLs, so
it is available only in a lab.
"""

import json
from collections.abc import Callable
from typing import Any

from node.faults.commands import CommandRefused
from node.tree.znodes import Tree
from node.wire.client import STAT, Stat

ZNODES_MAX = 50_000  # the server does nothing else meanwhile
DATA_MAX = 4096  # bytes of each znode of a subtree


class TreeQuery:
    """Handles `{"path": "/a", "deep": true}` by returning znodes; it has no state."""

    def __init__(self, tree: Callable[[], Tree]) -> None:
        """`tree` is a function that returns the node's current tree."""
        self.tree = tree

    def handle(self, body: bytes) -> dict[str, Any]:
        """Return the znode, and with `recursive` everything below it."""
        try:
            request = json.loads(body)
            path = request["path"]
            recursive = bool(request.get("deep"))
        except (ValueError, KeyError, TypeError, AttributeError):
            raise CommandRefused('{"path": "/a", "deep": true} is asked for') from None
        if not isinstance(path, str) or not path.startswith("/"):
            raise CommandRefused(f"{path!r} is no path of a znode")
        tree = self.tree()
        znodes: dict[str, Any] = {}
        data_max = DATA_MAX if recursive else None
        stack = [path]
        while stack and len(znodes) < ZNODES_MAX:
            current_path = stack.pop()
            if current_path in tree.nodes:
                znodes[current_path] = _describe_znode(tree, current_path, data_max)
                prefix = current_path.rstrip("/")
                stack += [
                    f"{prefix}/{n}" for n in znodes[current_path]["names"] if recursive
                ]
        return {"zxid": tree.processed_zxid, "znodes": znodes}

    def clear(self) -> None:
        """Do nothing: this command has no state to clear."""

    def list_active(self) -> dict[str, Any]:
        """Return an empty listing: this command has no state."""
        return {}


def _describe_znode(tree: Tree, path: str, data_max: int | None) -> dict[str, Any]:
    node = tree.nodes[path]
    stat = Stat(*STAT.unpack(node.packed_stat()))
    data = (node.data or b"")[:data_max].decode("utf-8", "replace")
    fields = {"data": data, "names": sorted(node.names()), **stat._asdict()}
    if data_max is not None and len(node.data or b"") > data_max:
        fields["shortened"] = True
    return fields if tree.acls.world_may_read(node.acl) else fields | {"private": True}
