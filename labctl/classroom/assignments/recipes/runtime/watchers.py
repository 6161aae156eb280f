"""kazoo's `DataWatch` and `ChildrenWatch`: watches that renew themselves.

Both read under a lock of their own, first in the thread that creates them, then in the
callback thread, and after a reconnect in a new thread.
"""

from collections.abc import Callable
from functools import partial
from typing import Any

from labctl.classroom.assignments.recipes.runtime.blocking import blocking, invoke
from labctl.classroom.assignments.recipes.runtime.connection import WatchedEvent
from labctl.classroom.assignments.recipes.runtime.exceptions import (
    ERROR_BY_NAME,
    KazooException,
)
from labctl.classroom.assignments.recipes.runtime.process import (
    Steps,
    current,
    logging_errors,
)
from labctl.classroom.assignments.recipes.runtime.threads import Lock

_NO_NODE = ERROR_BY_NAME["NoNodeError"]
_Function = Callable[..., object]


class _RenewedWatch:
    def __init__(self, client: Any, path: str, *, listens: bool = True) -> None:
        self._client = client
        self._path = path
        self._listens = listens
        self._function: _Function | None = None
        self._lock = Lock()
        self._is_stopped = False

    @blocking
    def __call__(self, func: _Function) -> Steps:
        """Start watching; this makes the watch a decorator."""
        if self._function is not None:
            raise KazooException(
                "A function has already been associated with this watch"
            )
        self._function = func
        if self._listens:
            self._client.add_listener(self._on_state)
        yield from invoke(self._refresh)
        return func

    def _start_with(self, func: _Function | None) -> Steps:
        if func is not None:
            yield from invoke(self, func)

    @blocking
    def _refresh(self, event: WatchedEvent | None = None) -> Steps:
        yield from self._lock.take()
        try:
            if not self._is_stopped and (yield from self._read(event)) is False:
                self._is_stopped = True
                self._client.remove_listener(self._on_state)
        finally:
            self._lock.release()

    def _on_state(self, state: str) -> None:
        if state == "CONNECTED":
            self._refresh_in_new_thread()

    def _refresh_in_new_thread(self) -> None:
        current().spawn(logging_errors(partial(invoke, self._refresh)))

    def _read(self, event: WatchedEvent | None) -> Steps:
        """Read, watch, and return what the student's function returns."""
        raise NotImplementedError


class DataWatch(_RenewedWatch):
    """Calls a function with a znode's data and Stat; both are None if it is missing."""

    @blocking
    def __init__(  # type: ignore[misc]
        self,
        client: Any,
        path: str,
        func: _Function | None = None,
        *_: Any,
        **_old: Any,
    ) -> Steps:
        super().__init__(client, path)
        self._last_zxid: int | None = -1
        return self._start_with(func)  # noqa: PLE0101  (`blocking` runs these steps)

    def _read(self, event: WatchedEvent | None) -> Steps:
        zk = self._client
        try:
            data, stat = yield from invoke(zk.retry, zk.get, self._path, self._refresh)
        except _NO_NODE:
            data = stat = None
        if stat is None and (
            yield from invoke(zk.retry, zk.exists, self._path, self._refresh)
        ):
            self._refresh_in_new_thread()
            return None
        zxid = stat and stat.mzxid
        if zxid == self._last_zxid:
            return None
        self._last_zxid = zxid
        try:
            return (yield from invoke(self._function, data, stat, event))
        except TypeError:  # this is how kazoo finds out that it takes two arguments
            return (yield from invoke(self._function, data, stat))


class ChildrenWatch(_RenewedWatch):
    """Calls a function with a znode's children, until the znode is missing."""

    @blocking
    def __init__(  # type: ignore[misc]
        self,
        client: Any,
        path: str,
        func: _Function | None = None,
        allow_session_lost: bool = True,
        send_event: bool = False,
    ) -> Steps:
        super().__init__(client, path, listens=allow_session_lost)
        self._sends_event = send_event
        self._is_established = False
        self._last_children: list[str] | None = None
        return self._start_with(func)  # noqa: PLE0101  (`blocking` runs these steps)

    def _on_state(self, state: str) -> None:
        if state != "CONNECTED":
            self._is_established = False
        elif not self._is_established:
            self._refresh_in_new_thread()

    @blocking
    def _on_event(self, event: WatchedEvent) -> Steps:
        if event.type != "NONE":
            yield from invoke(self._refresh, event)

    def _read(self, event: WatchedEvent | None) -> Steps:
        zk = self._client
        try:
            names = yield from invoke(
                zk.retry, zk.get_children, self._path, self._on_event
            )
        except _NO_NODE:
            return False
        is_repeat = not self._is_established and names == self._last_children
        self._is_established = True
        if is_repeat:
            return None
        self._last_children = names
        arguments = (names, event) if self._sends_event else (names,)
        return (yield from invoke(self._function, *arguments))
