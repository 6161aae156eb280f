"""The part of kazoo's `KazooClient` that recipes may use."""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any, NoReturn

from labctl.classroom.assignments.recipes.actions import (
    Reply,
    as_bytes,
    as_text,
    session_id,
)
from labctl.classroom.assignments.recipes.runtime import threads
from labctl.classroom.assignments.recipes.runtime.blocking import blocking, invoke
from labctl.classroom.assignments.recipes.runtime.connection import Callback, Connection
from labctl.classroom.assignments.recipes.runtime.exceptions import (
    ERROR_BY_CODE,
    ERROR_BY_NAME,
    KazooTimeoutError,
)
from labctl.classroom.assignments.recipes.runtime.logs import Logger
from labctl.classroom.assignments.recipes.runtime.process import Steps, current
from labctl.classroom.assignments.recipes.runtime.retry import KazooRetry
from labctl.classroom.assignments.recipes.runtime.stat import ZnodeStat
from labctl.classroom.assignments.recipes.runtime.unsupported import refuse
from labctl.classroom.assignments.recipes.runtime.watchers import (
    ChildrenWatch,
    DataWatch,
)
from labctl.core.clients.grammar import EPHEMERAL, SEQUENTIAL, Command
from node.wire.client import Err

_NO_NODE = ERROR_BY_CODE[Err.NO_NODE]


class _Handler:
    """`zk.handler`."""

    event_object = threads.Event
    lock_object = threads.Lock
    rlock_object = threads.RLock
    queue_impl = threads.Queue
    timeout_exception = KazooTimeoutError
    sleep_func = staticmethod(threads.sleep)

    @blocking
    def spawn(self, func: Callable[..., object], *args: Any, **options: Any) -> Steps:
        thread = threads.Thread(target=func, args=args, kwargs=options)
        yield from invoke(thread.start)
        return thread

    def __getattr__(self, name: str) -> NoReturn:
        refuse("zk.handler", name)


class KazooClient:
    """The `zk` that a recipe is given.  Signatures and results are kazoo's."""

    handler = _Handler()
    logger = Logger()
    chroot = ""

    def __init__(self, hosts: object = None, *_: object, **_options: object) -> None:
        if not isinstance(hosts, Connection):
            refuse("kazoo.client", "KazooClient()")
        self._connection = hosts

    def __getattr__(self, name: str) -> NoReturn:
        """Reject kazoo attributes that this stand-in does not support."""
        refuse("zk", name)

    @property
    def state(self) -> str:
        """The state of the connection, as far as the client knows."""
        return self._connection.state

    @property
    def client_state(self) -> str:
        """The state of the connection, by the names of `KeeperState`."""
        return "CONNECTED" if self.connected else "CONNECTING"

    @property
    def connected(self) -> bool:
        """Whether the client is connected, as far as it knows."""
        return self._connection.state == "CONNECTED"

    @property
    def client_id(self) -> tuple[int, bytes] | None:
        """The session's id and password; None while the client is not connected."""
        session = session_id(current().name, self._connection.expiry_count)
        return (session, bytes(16)) if self.connected else None

    @property
    def DataWatch(self) -> Callable[..., DataWatch]:  # noqa: N802
        """`DataWatch` for this client."""
        return partial(DataWatch, self)

    @property
    def ChildrenWatch(self) -> Callable[..., ChildrenWatch]:  # noqa: N802
        """`ChildrenWatch` for this client."""
        return partial(ChildrenWatch, self)

    def add_listener(self, listener: Callback) -> None:
        """Call a function with each new state of the connection."""
        if not callable(listener):
            raise ERROR_BY_NAME["ConfigurationError"]("listener must be callable")
        if listener not in self._connection.listeners:
            self._connection.listeners.append(listener)

    def remove_listener(self, listener: Callback) -> None:
        """Unregister a connection state listener."""
        self._connection.remove_listener(listener)

    @blocking
    def retry(self, func: Callable[..., Any], *args: Any, **options: Any) -> Steps:
        """Call a function, retrying on connection loss or session expiry."""
        return invoke(KazooRetry(max_tries=None), func, *args, **options)

    @blocking
    def create(  # noqa: PLR0913, PLR0917
        self,
        path: str,
        value: bytes = b"",
        acl: object = None,
        ephemeral: bool = False,
        sequence: bool = False,
        makepath: bool = False,
        include_data: bool = False,
    ) -> Steps:
        """Create a znode; return its path, and its Stat if asked."""
        command = _create(path, value, ephemeral=ephemeral, sequence=sequence)
        while True:
            try:
                _, created, stat = yield from self._connection.request(command)
                return (created, ZnodeStat(stat)) if include_data else created
            except _NO_NODE:
                if not makepath:
                    raise
            yield from invoke(self.ensure_path, command.path.rpartition("/")[0])

    @blocking
    def ensure_path(self, path: str, acl: object = None) -> Steps:
        """Create a znode and its ancestors unless they exist."""
        if (yield from invoke(self.exists, path)):
            return True
        yield from invoke(self.ensure_path, _path(path).rpartition("/")[0])
        with suppress(ERROR_BY_CODE[Err.NODE_EXISTS]):
            return (yield from invoke(self.create, path))
        return True

    @blocking
    def exists(self, path: str, watch: Callback | None = None) -> Steps:
        """Return a znode's Stat, or None; the watch is set in both cases."""
        try:
            return ZnodeStat((yield from self._read("exists", path, watch)).stat)
        except _NO_NODE:
            return None

    @blocking
    def get(self, path: str, watch: Callback | None = None) -> Steps:
        """Return a znode's data and Stat."""
        reply = yield from self._read("get", path, watch)
        return as_bytes(reply.value), ZnodeStat(reply.stat)

    @blocking
    def get_children(
        self, path: str, watch: Callback | None = None, include_data: bool = False
    ) -> Steps:
        """Return the names of a znode's children, and its Stat if asked."""
        reply = yield from self._read("children", path, watch)
        names = list(reply.value)
        return (names, ZnodeStat(reply.stat)) if include_data else names

    @blocking
    def set(self, path: str, value: bytes, version: int = -1) -> Steps:
        """Replace a znode's data."""
        command = Command("set", _path(path), _data(value), _version(version))
        return ZnodeStat((yield from self._connection.request(command)).stat)

    @blocking
    def delete(self, path: str, version: int = -1, recursive: bool = False) -> Steps:
        """Delete a znode."""
        command = Command("delete", _path(path), version=_version(version))
        if not recursive:
            yield from self._connection.request(command)
            return True
        with suppress(_NO_NODE):
            for child in (yield from invoke(self.get_children, path)):
                yield from invoke(self.delete, f"{path}/{child}", recursive=True)
            yield from invoke(self.delete, path)
        return None

    @blocking
    def sync(self, path: str) -> Steps:
        """Let the server catch up with its leader."""
        return (yield from self._connection.request(Command("sync", _path(path)))).value

    def transaction(self) -> "Transaction":
        """Begin a multi-operation transaction."""
        return Transaction(self._connection.request)

    def _read(self, kind: str, path: str, watch: Callback | None) -> Steps:
        if watch and not callable(watch):
            raise TypeError("Invalid type for 'watch' (must be a callable)")
        command = Command(kind, _path(path), watch=bool(watch))
        return self._connection.request(command, watch or None)


class Transaction:
    """Writes that take effect together or not at all."""

    def __init__(self, request: Callable[[Command], Steps]) -> None:
        self._request = request
        self._parts: list[Command] = []
        self.committed = False

    def __enter__(self) -> "Transaction":
        """Return the transaction."""
        return self

    @blocking
    def __exit__(self, error_type: object, *_: object) -> Steps:
        """Commit unless the block raised."""
        if error_type is None:
            yield from invoke(self.commit)

    def create(
        self,
        path: str,
        value: bytes = b"",
        acl: object = None,
        ephemeral: bool = False,
        sequence: bool = False,
    ) -> None:
        """Add a create operation to the transaction."""
        self._add(_create(path, value, ephemeral=ephemeral, sequence=sequence))

    def delete(self, path: str, version: int = -1) -> None:
        """Add a delete operation to the transaction."""
        self._add(Command("delete", _path(path), version=_version(version)))

    def set_data(self, path: str, value: bytes, version: int = -1) -> None:
        """Add a setData operation to the transaction."""
        self._add(Command("set", _path(path), _data(value), _version(version)))

    def check(self, path: str, version: int) -> None:
        """Add a check of a znode's version."""
        self._add(Command("check", _path(path), version=_version(version)))

    @blocking
    def commit(self) -> Steps:
        """Return each operation's result; all are exceptions if one has failed."""
        self._require_uncommitted()
        self.committed = True
        if not self._parts:
            return []
        command = Command("multi", self._parts[0].path, parts=tuple(self._parts))
        return multi_results(command, (yield from self._request(command)))

    def _add(self, part: Command) -> None:
        self._require_uncommitted()
        self._parts.append(part)

    def _require_uncommitted(self) -> None:
        if self.committed:
            raise ValueError("Transaction already committed")


def multi_results(command: Command, reply: Reply) -> list[object]:
    """Return a multi's reply as kazoo does."""
    if any(part.err for part in reply.value):
        return [ERROR_BY_CODE[part.err]() for part in reply.value]
    return [
        {"create": result.value, "set": ZnodeStat(result.stat)}.get(part.kind, True)
        for part, result in zip(command.parts, reply.value, strict=True)
    ]


def _create(path: str, value: bytes, *, ephemeral: object, sequence: object) -> Command:
    normalized = _path(path)
    if sequence and path.endswith("/") and normalized != "/":
        normalized += "/"
    if not isinstance(ephemeral, bool) or not isinstance(sequence, bool):
        raise TypeError("Invalid type for 'ephemeral' or 'sequence' (bool expected)")
    flags = EPHEMERAL * ephemeral + SEQUENTIAL * sequence
    return Command("create", normalized, _data(value), flags=flags)


def _path(path: object) -> str:
    if not isinstance(path, str):
        raise TypeError("Invalid type for 'path' (string expected)")
    if not path.isprintable():
        raise ValueError(f"invalid characters in the path {path!r}")
    return "/" + "/".join(filter(None, path.split("/")))


def _data(value: object) -> str:
    if value is not None and not isinstance(value, bytes):
        raise TypeError("Invalid type for 'value' (must be a byte string)")
    return as_text(value or b"")


def _version(version: object) -> int:
    if not isinstance(version, int) or not -(2**31) <= version < 2**31:
        raise TypeError("Invalid type for 'version' (must be an int of 32 bits)")
    return int(version)
