"""Translates between the ids that servers use and the lab's nodes.

A node is a folder and a process, such as n1. Its id is the number in its myid, which a
user may edit. Servers name each other by ids, and the lab names nodes.
"""

from collections.abc import Iterable
from typing import Any, NamedTuple

# The fields in which events and answers name servers. Lists of members keep their ids.
_ID_FIELDS = frozenset(
    """
    sid leader old_leader new_leader heard_from sender to master votes heard sids synced
    vote failed_under acked
    """.split()
)


class NamedNode(int):
    """A node's number, with the id that a server has named it by.

    Votes are ordered by that id, and a second translation leaves the number alone.
    """

    server_id: int


def named_id(node: int) -> int:
    """Return the id that was translated into this node."""
    return node.server_id if isinstance(node, NamedNode) else node


class IdHolder(NamedTuple):
    """A node, and the id that it last started with."""

    sid: int
    server_id: int
    is_up: bool
    is_leading: bool


class NodeIds:
    """Finds the nodes that one server means by its ids."""

    def __init__(self, holders: Iterable[IdHolder], speaker: int) -> None:
        def likelihood(holder: IdHolder) -> tuple[bool, ...]:
            return holder.sid == speaker, holder.is_up, holder.is_leading

        # Several nodes may have one id; the likeliest comes last, and wins.
        self._nodes = {h.server_id: h.sid for h in sorted(holders, key=likelihood)}

    def node(self, server_id: int) -> int:
        """Return the node with this id; the id itself if no node has it."""
        if isinstance(server_id, NamedNode):
            return server_id
        node = NamedNode(self._nodes.get(server_id, server_id))
        node.server_id = server_id
        return node

    def translate(self, event: Any) -> Any:
        """Return a server's event or answer with nodes in the place of ids."""
        fields: dict[str, object] = {}
        for name in _ID_FIELDS.intersection(event._fields):
            value = getattr(event, name)
            if isinstance(value, tuple):
                fields[name] = tuple(sorted(map(self.node, value)))
            elif value is not None:
                fields[name] = self.node(value)
        return event._replace(**fields)
