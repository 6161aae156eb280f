"""Finds the persistent znodes that a program's earlier run has left in a line.

A candidate that forgets the ephemeral flag keeps its place for ever, so the election
stays blocked even after its code has been fixed.
"""

from collections.abc import Collection
from posixpath import dirname, join

from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import Text
from node.client_events import ClientDid


class SequentialZnodes:
    """The sequential znodes that programs have created."""

    def __init__(self) -> None:
        self._creators: dict[str, int] = {}  # by persistent znode: the session
        self._lines: set[tuple[int, str]] = set()  # session, parent of its ephemeral

    def add(self, create: ClientDid) -> None:
        """Note a successful create."""
        self._creators.pop(create.created, None)  # names repeat under a new parent
        if create.sequential and create.ephemeral:
            self._lines.add((create.session, dirname(create.created)))
        elif create.sequential:
            self._creators[create.created] = create.session

    def leftovers(self, listing: ClientDid, live: Collection[int]) -> list[str]:
        """Return those in a line that the reader has joined, unless a creator lives."""
        if (listing.session, listing.path) not in self._lines:
            return []
        listed = {join(listing.path, child) for child in listing.children.split()}
        persistent = listed & self._creators.keys()
        return sorted(path for path in persistent if self._creators[path] not in live)


def leftovers_text(paths: list[str]) -> Text:
    """Name the znodes, and the command that deletes them."""
    deletes = [f"delete {path}" for path in paths]
    command = join_command(["labctl", "do", *deletes])
    params = {"paths": tuple(paths), "command": command}
    return Text("story.leftovers", params)
