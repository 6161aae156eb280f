"""A server's tree, sessions and watches, without a network or other servers.

Requests go through the node's own code, and take effect at once.  This is fast enough
to try every order in which a few clients' requests can arrive.
"""

from collections.abc import Iterable
from typing import NamedTuple

from node.clients.connection import Connection
from node.clients.prepare import Preparer
from node.clients.reads import Reads
from node.clients.request import Refused, Request
from node.tree.apply import Trigger, apply
from node.tree.watches import CHILD, Watches
from node.tree.znodes import Tree
from node.wire.client import STAT, Err, Stat
from node.zxid import make_zxid

Watch = tuple[int, str]  # its kind, as in node.tree.watches, and its path
WatchEvent = tuple[int, str]  # its type and its path
NOW_MS = 1_700_000_000_000  # the clock stands still: all writes share one millisecond


class WriteResult(NamedTuple):
    """The result of a write; a multi has one error code and path per operation."""

    server: "SingleServer"  # as it is afterwards
    errors: tuple[int, ...]
    paths: tuple[str, ...]
    triggers: tuple[Trigger, ...]


class SingleServer:
    """A server's state after some transactions; a write returns a new instance."""

    def __init__(self, log: tuple[bytes, ...] = ()) -> None:
        self.log = log
        self._tree = Tree()
        for entry in log:
            apply(self._tree, entry)

    def write(self, session: int, op: int, body: bytes) -> WriteResult:
        """Prepare and apply a write or a session close; return the new state."""
        request = Request(session, 0, op, body, (), None)
        zxid = make_zxid(1, len(self.log) + 1)
        entry = Preparer(self._tree).prepare(request, zxid, NOW_MS)
        server = SingleServer(self.log)
        server.log += (entry,)
        applied = apply(server._tree, entry)
        results = [applied] if applied.results is None else applied.results
        errors = tuple(result.err for result in results)
        paths = tuple(result.path for result in results)
        return WriteResult(server, errors, paths, applied.triggers)

    def read(self, op: int, body: bytes) -> tuple[int, bytes, frozenset[Watch]]:
        """Return a read's error code, its reply's body, and the watch that it set."""
        watches: Watches[Connection] = Watches()
        connection = Connection("127.0.0.1:0", 0)
        try:
            err, reply = Err.OK, Reads(self._tree, watches).answer(connection, op, body)
        except Refused as refused:
            err, reply = refused.err, b""
        return err, reply, frozenset(watches.by_watcher.get(connection, ()))

    def znodes(self) -> dict[str, tuple[bytes, Stat]]:
        """Return the data and the Stat of every znode outside /zookeeper."""
        return {
            path: (node.data or b"", Stat(*STAT.unpack(node.packed_stat())))
            for path, node in self._tree.nodes.items()
            if path and path.split("/")[1] != "zookeeper"
        }


def is_child_watch(watch: Watch) -> bool:
    """Return whether a watch is on a znode's children rather than on its data."""
    return watch[0] == CHILD


def fire(
    held: frozenset[Watch], triggers: Iterable[Trigger]
) -> tuple[tuple[WatchEvent, ...], frozenset[Watch]]:
    """Return the events that a write sends to one client, and its remaining watches."""
    watches: Watches[str] = Watches()
    for kind, path in held:
        watches.add(kind, path, "client")
    events = tuple(
        (event_type, path)
        for event_type, path, _acl in triggers
        if watches.fire(event_type, path)
    )
    return events, frozenset(watches.by_watcher.get("client", ()))
