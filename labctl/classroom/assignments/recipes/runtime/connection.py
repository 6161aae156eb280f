"""kazoo's connection thread and callback thread.

When the connection drops, kazoo fails the requests in flight, tells the listeners, and
fires every watch with type NONE. When it then learns that the session has expired, it
tells the listeners, fails the requests made since, and opens a new session.
"""

from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from labctl.classroom.assignments.recipes.actions import (
    CALLBACK,
    CALLBACK_THREAD,
    CONNECTION_LOSS,
    CONNECTION_THREAD,
    DEADLOCK,
    LOST,
    REPLIED,
    REQUEST,
    STATE_NAMES,
    SUSPENDED,
    WAKE,
    Action,
    Event,
    Reply,
)
from labctl.classroom.assignments.recipes.runtime.blocking import invoke
from labctl.classroom.assignments.recipes.runtime.exceptions import ERROR_BY_CODE
from labctl.classroom.assignments.recipes.runtime.process import (
    Pause,
    Steps,
    current,
    logging_errors,
)
from labctl.core.clients.grammar import Command
from node.wire.client import Err, EventType

EVENT_TYPES: dict[int, str] = {
    EventType.NODE_CREATED: "CREATED",
    EventType.NODE_DELETED: "DELETED",
    EventType.NODE_DATA_CHANGED: "CHANGED",
    EventType.NODE_CHILDREN_CHANGED: "CHILD",
}
Callback = Callable[[Any], object]


class WatchedEvent(NamedTuple):
    """The argument of a watch callback."""

    type: str
    state: str
    path: str | None


class Connection:
    """A client's state, listeners and watches."""

    def __init__(self) -> None:
        self.state = "CONNECTED"
        self.expiry_count = 0
        self.listeners: list[Callback] = []
        self._watchers: dict[tuple[bool, str], list[Callback]] = {}  # on children?
        self._fired: list[tuple[Callback, WatchedEvent]] = []

    def may_call_back(self, pause_kind: str) -> bool:
        """Return whether kazoo could call the student's code at such a pause."""
        return bool(self._watchers or (self.listeners and pause_kind != REPLIED))

    @property
    def can_change(self) -> bool:
        """Whether an event could end a loop that only looks at variables."""
        return bool(self._watchers or self.listeners) or self.state != "CONNECTED"

    def remove_listener(self, listener: Callback) -> None:
        """Unregister a listener, if it is registered."""
        with suppress(ValueError):
            self.listeners.remove(listener)

    def request(self, command: Command, watch: Callback | None = None) -> Steps:
        """Send a request and return its reply, or raise its error."""
        if _running_thread() == CONNECTION_THREAD:
            if self.state == "LOST":
                raise ERROR_BY_CODE[Err.SESSION_EXPIRED]
            yield Pause(DEADLOCK, command)  # only this thread could send the request
        reply = yield Pause(REQUEST, command)
        is_missing = reply.err == Err.NO_NODE and command.kind == "exists"
        if watch is not None and (is_missing or not reply.err):
            self._add_watcher((command.kind == "children", command.path), watch)
        if reply.err not in (CONNECTION_LOSS, Err.SESSION_EXPIRED):
            yield from current().switch(REPLIED)
        if reply.err:
            raise ERROR_BY_CODE[reply.err]
        return reply

    def receive(self, event: Event, failed: tuple[Action, ...]) -> None:
        """Handle a watch event or a change of state."""
        if event in STATE_NAMES:
            numbers = tuple(action.thread for action in failed)
            steps = self._change_state(event, numbers)
            current().resume(current().spawn(steps, CONNECTION_THREAD))
            return
        event_type, path = event
        keys = [(event_type == EventType.NODE_CHILDREN_CHANGED, path)]
        if event_type == EventType.NODE_DELETED:
            keys.append((True, path))
        self._fire(keys, WatchedEvent(EVENT_TYPES[event_type], "CONNECTED", path))

    def _add_watcher(self, key: tuple[bool, str], watch: Callback) -> None:
        callbacks = self._watchers.setdefault(key, [])
        if watch not in callbacks:
            callbacks.append(watch)

    def _change_state(self, event: Event, failed: tuple[int, ...]) -> Steps:
        self.state = STATE_NAMES[event]
        if event == SUSPENDED:
            _fail_requests(failed, CONNECTION_LOSS)
        for listener in self.listeners[:]:
            if (
                yield from logging_errors(partial(invoke, listener, self.state))
            ) is True:
                self.remove_listener(listener)
        if event == LOST:
            _fail_requests(failed, Err.SESSION_EXPIRED)
            self.expiry_count += "client_id" in current().attributes_used
        if event == SUSPENDED:
            self._fire(list(self._watchers), WatchedEvent("NONE", "CONNECTING", None))

    def _fire(self, keys: list[tuple[bool, str]], event: WatchedEvent) -> None:
        for key in keys:
            self._fired += [(watch, event) for watch in self._watchers.pop(key, ())]
        process = current()
        if self._fired and CALLBACK_THREAD not in process.tasks:
            process.spawn(self._call_watches(), CALLBACK_THREAD).pause = Pause(CALLBACK)

    def _call_watches(self) -> Steps:
        while True:
            yield from logging_errors(partial(invoke, *self._fired.pop(0)))
            if not self._fired:
                return
            yield Pause(CALLBACK)


def _running_thread() -> int | None:
    task = current().task
    return task.number if task else None


def _fail_requests(threads: tuple[int, ...], err: int) -> None:
    for number in threads:
        task = current().tasks[number]
        task.pause = Pause(WAKE)
        task.failure = Reply(err)
