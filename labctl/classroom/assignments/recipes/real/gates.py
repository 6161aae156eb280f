"""Holds the threads of real clients until it is their turn."""

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any


@dataclass(eq=False)
class Arrival:
    """A thread that is about to do something."""

    name: str  # of its client
    kind: str  # of an action, or of what kazoo's connection thread is about to handle
    detail: object = None  # a request's kind, or a state
    result: Any = None  # kazoo's AsyncResult of a request
    thread: int = field(default_factory=threading.get_ident)
    is_admitted: bool = False
    is_done: bool = False
    is_lost: bool = False  # a watch event that goes down with its connection


class Gates:
    """The threads that wait, and the rules by which they go on."""

    def __init__(self) -> None:
        self.waiting: list[Arrival] = []
        self.arrival_count = 0
        self._changed = threading.Condition()
        self._held: set[int] = set()
        self._stopped: set[str] = set()
        self._is_open = False

    @contextmanager
    def turn(self, arrival: Arrival) -> Iterator[None]:
        """Block until the arrival is admitted; it is done when the block ends."""
        with self._changed:
            self.waiting.append(arrival)
            self.arrival_count += 1
            self._changed.notify_all()
            self._changed.wait_for(lambda: self._may_go(arrival))
            self.waiting.remove(arrival)
        try:
            yield
        finally:
            with self._update():
                arrival.is_done = True

    def wait_while_held(self) -> None:
        """Block the calling thread for as long as it is held."""
        thread = threading.get_ident()
        with self._changed:
            self._changed.wait_for(lambda: thread not in self._held or self._is_open)

    def wait_for(self, condition: Callable[[], Any], timeout_s: float) -> Any:
        """Return the condition's value as soon as it is true, or when time is up."""
        with self._changed:
            return self._changed.wait_for(condition, timeout_s)

    def admit(self, arrival: Arrival, *, hold: bool = False) -> None:
        """Let a thread go on; with `hold`, only to the end of its call."""
        with self._update():
            arrival.is_admitted = True
            if hold:
                self._held.add(arrival.thread)

    def release(self, thread: int) -> None:
        """End the hold on a thread."""
        with self._update():
            self._held.discard(thread)

    def stop(self, name: str) -> None:
        """Never admit this client again."""
        with self._update():
            self._stopped.add(name)

    def open(self) -> None:
        """Let all clients run freely, except those that are stopped."""
        with self._update():
            self._is_open = True

    def _may_go(self, arrival: Arrival) -> bool:
        return arrival.is_admitted or (
            self._is_open and arrival.name not in self._stopped
        )

    @contextmanager
    def _update(self) -> Iterator[None]:
        with self._changed:
            yield
            self._changed.notify_all()
