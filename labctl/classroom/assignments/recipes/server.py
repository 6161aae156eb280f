"""Caches the server states that a search reaches, and the replies in each state.

Equal states are one object, and each request is executed only once in a state.
"""

from typing import NamedTuple

from labctl.classroom.assignments.recipes.actions import Reply, StatFields
from labctl.core.clients.client import Children, request_body
from labctl.core.clients.execute import multi_body
from labctl.core.clients.grammar import Command
from node.wire.client import STAT, Op, Stat
from node.wire.jute import read, read_buffer
from simulator.single_server import SingleServer, Watch, WriteResult

# kazoo's names for the fields of a Stat, in their order.
STAT_FIELDS = (
    *("czxid", "mzxid", "ctime", "mtime", "version", "cversion", "aversion"),
    *("ephemeralOwner", "dataLength", "numChildren", "pzxid"),
)
_READ_OPS = {"get": Op.GET_DATA, "exists": Op.EXISTS, "children": Op.GET_CHILDREN2}
_WRITE_OPS = {"create": Op.CREATE2, "set": Op.SET_DATA, "delete": Op.DELETE}


class Outcome(NamedTuple):
    """The effects of a request or of a session's end."""

    reply: Reply
    tree: "TreeState"
    triggers: tuple[tuple[int, str, int], ...] = ()  # empty unless the tree changed
    watches: frozenset[Watch] = frozenset()  # that the request set


class TreeState:
    """One state of the server's tree, as reached by the search.

    Replies hold only the Stat fields that the student's code reads. States that differ
    only in other fields, usually zxids, are treated as equal.
    """

    def __init__(
        self,
        fields: frozenset[str],
        server: SingleServer | None = None,
        known_states: "dict[object, TreeState] | None" = None,
        *,
        lists_ascending: bool = False,
    ) -> None:
        self._lists_ascending = lists_ascending
        self._fields = fields
        self._server = server or SingleServer()
        self._known_states = {} if known_states is None else known_states
        self._outcomes: dict[tuple[int, Command | None], Outcome] = {}
        self.znodes = self._server.znodes()
        self.owners = {stat.ephemeral_owner for _, stat in self.znodes.values()}

    def execute(self, session: int, command: Command | None) -> Outcome:
        """Return the outcome of a request; None ends the session."""
        outcome = self._outcomes.get((session, command))
        if outcome is None:
            if command is None:
                outcome = self._close(session)
            elif command.writes:
                outcome = self._write(session, command)
            else:
                outcome = self._read(command)
            self._outcomes[session, command] = outcome
        return outcome

    def _close(self, session: int) -> Outcome:
        if session not in self.owners:
            return Outcome(Reply(), self)
        result = self._server.write(session, Op.CLOSE_SESSION, b"")
        return Outcome(Reply(), self._after_write(result), result.triggers)

    def _write(self, session: int, command: Command) -> Outcome:
        if command.kind == "multi":
            op, body = Op.MULTI, multi_body(command)
        else:
            op, body = _WRITE_OPS[command.kind], request_body(command)
        result = self._server.write(session, op, body)
        tree = self._after_write(result) if result.triggers else self
        replies = tuple(
            Reply(err, path, tree.stat_of(path))
            for err, path in zip(result.errors, result.paths, strict=True)
        )
        reply = Reply(value=replies) if command.kind == "multi" else replies[0]
        return Outcome(reply, tree, result.triggers)

    def _read(self, command: Command) -> Outcome:
        if command.kind == "sync":
            return Outcome(Reply(value=command.path), self)
        op = _READ_OPS[command.kind]
        err, body, watches = self._server.read(op, request_body(command))
        if err:
            return Outcome(Reply(err), self, watches=watches)
        value: object = None
        if command.kind == "get":
            value = (read_buffer(body, 0)[0] or b"").decode()
        elif command.kind == "children":
            # ZooKeeper promises no order, so code that relies on one must fail.
            names = read(Children, body, 0)[0].names
            value = tuple(sorted(names, reverse=not self._lists_ascending))
        stat = self._visible_stat(Stat(*STAT.unpack(body[-STAT.size :])))
        return Outcome(Reply(0, value, stat), self, watches=watches)

    def _after_write(self, written: WriteResult) -> "TreeState":
        tree = TreeState(
            self._fields,
            written.server,
            self._known_states,
            lists_ascending=self._lists_ascending,
        )
        znodes = frozenset(
            (path, data, stat.cversion, stat.ephemeral_owner, self._visible_stat(stat))
            for path, (data, stat) in tree.znodes.items()
        )
        reads_zxids = any(field.endswith("zxid") for field in self._fields)
        key = (znodes, len(written.server.log) if reads_zxids else 0)
        return self._known_states.setdefault(key, tree)

    def ephemerals(self, session: int) -> tuple[str, ...]:
        """Return the paths of a session's ephemeral znodes."""
        stats = ((path, stat) for path, (_, stat) in self.znodes.items())
        return tuple(path for path, stat in stats if stat.ephemeral_owner == session)

    def stat_of(self, path: str) -> StatFields:
        """Return the visible Stat of a znode; () if there is none."""
        return self._visible_stat(self.znodes[path][1]) if path in self.znodes else ()

    def _visible_stat(self, stat: Stat) -> StatFields:
        return tuple(
            (name, value)
            for name, value in zip(STAT_FIELDS, stat, strict=True)
            if name == "version" or name in self._fields
        )
