"""Stand-ins for the classes of `threading` and `queue`."""

import heapq
import queue
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from types import GenericAlias
from typing import Any

from labctl.classroom.assignments.recipes.actions import MAIN_THREAD, MUTEX
from labctl.classroom.assignments.recipes.runtime.blocking import blocking, invoke
from labctl.classroom.assignments.recipes.runtime.process import (
    Steps,
    current,
    logging_errors,
    never,
)


def get_ident() -> int:
    """Return a number for the running thread."""
    task = current().task
    return (task.number if task else MAIN_THREAD) + 1


def _wait_for(ready: Callable[[], object], timeout: float | None) -> Steps:
    """Wait for a resource; a timeout of zero only looks."""
    if timeout is not None and timeout <= 0:
        return _look(ready)
    return current().wait(ready, timeout)


def _look(ready: Callable[[], object]) -> Steps:
    yield from current().switch()
    return bool(ready())


@blocking
def sleep(seconds: float) -> Steps:
    """`time.sleep`."""
    if seconds < 0:
        raise ValueError("sleep length must be non-negative")
    return current().wait(never, seconds)


class Event:
    """`threading.Event`."""

    def __init__(self) -> None:
        self._is_set = False
        self._waiters: list[list[bool]] = []

    def is_set(self) -> bool:
        """Return whether the flag is set."""
        return self._is_set

    isSet = is_set  # noqa: N815

    def set(self) -> None:
        """Set the flag. Threads that wait now wake up even if it is cleared again."""
        self._is_set = True
        for waiter in self._waiters:
            waiter.append(True)
        self._waiters = []

    @blocking
    def clear(self) -> Steps:
        """Reset the flag."""
        yield from current().switch()
        self._is_set = False

    @blocking
    def wait(self, timeout: float | None = None) -> Steps:
        """Block until the flag is set."""
        waiter = [True] if self._is_set else []
        return self._wait(waiter, current().wait(waiter.__len__, timeout))

    def _wait(self, waiter: list[bool], steps: Steps) -> Steps:
        self._waiters.append(waiter)
        is_set = yield from steps
        self._waiters = [other for other in self._waiters if other is not waiter]
        return is_set


class Semaphore:
    """`threading.Semaphore`."""

    def __init__(self, value: int = 1) -> None:
        self._value = value

    @blocking
    def acquire(self, blocking: bool = True, timeout: float | None = None) -> Steps:
        """Take one unit; return whether there was one in time."""
        yield from current().switch()
        return (yield from self.take(blocking, None if timeout == -1 else timeout))

    def take(self, blocking: bool = True, timeout: float | None = None) -> Steps:
        """Acquire without letting other threads go first."""
        if not self._value and blocking:
            yield from current().wait(lambda: self._value, timeout, MUTEX)
        if not self._value:
            return False
        self._value -= 1
        return True

    def release(self, n: int = 1) -> None:
        """Give units back."""
        self._value += n

    @blocking
    def __enter__(self) -> Steps:
        return invoke(self.acquire)

    def __exit__(self, *_: object) -> None:
        self.release()


class BoundedSemaphore(Semaphore):
    """`threading.BoundedSemaphore`."""

    def __init__(self, value: int = 1) -> None:
        super().__init__(value)
        self._value_max = value

    def release(self, n: int = 1) -> None:
        """Give units back; ValueError if they were not taken."""
        if self._value + n > self._value_max:
            raise ValueError("Semaphore released too many times")
        super().release(n)


class Lock(Semaphore):
    """`threading.Lock`: a thread that takes it twice waits for itself."""

    def __init__(self) -> None:
        super().__init__()

    def locked(self) -> bool:
        """Return whether the lock is held."""
        return not self._value

    def release(self) -> None:  # type: ignore[override]
        """Release the lock."""
        if self._value:
            raise RuntimeError("release unlocked lock")
        super().release()


class RLock(Lock):
    """`threading.RLock`."""

    def __init__(self) -> None:
        super().__init__()
        self.owner = 0
        self.depth = 0

    @blocking
    def acquire(self, blocking: bool = True, timeout: float | None = None) -> Steps:
        """Acquire the lock, unless this thread has it already."""
        if self.owner != get_ident():
            if not (yield from invoke(super().acquire, blocking, timeout)):
                return False
            self.owner = get_ident()
        self.depth += 1
        return True

    def release(self) -> None:  # type: ignore[override]
        """Undo one `acquire`."""
        if self.owner != get_ident():
            raise RuntimeError("cannot release un-acquired lock")
        self.depth -= 1
        if not self.depth:
            self.owner = 0
            super().release()


class Condition:
    """`threading.Condition`."""

    def __init__(self, lock: Lock | None = None) -> None:
        self._lock = lock or RLock()
        self._waiters: list[list[bool]] = []
        self.acquire = self._lock.acquire
        self.release = self._lock.release

    @blocking
    def __enter__(self) -> Steps:
        return invoke(self.acquire)

    def __exit__(self, *_: object) -> None:
        self.release()

    @blocking
    def wait(self, timeout: float | None = None) -> Steps:
        """Release the lock until a notification comes, and take it again."""
        self._require_lock("wait")
        waiter: list[bool] = []
        self._waiters.append(waiter)
        depth = self._lock.depth if isinstance(self._lock, RLock) else 1
        for _ in range(depth):
            self.release()
        is_notified = yield from current().wait(waiter.__len__, timeout)
        self._waiters = [other for other in self._waiters if other is not waiter]
        for _ in range(depth):
            yield from invoke(self.acquire)
        return is_notified

    @blocking
    def wait_for(
        self, predicate: Callable[[], Any], timeout: float | None = None
    ) -> Steps:
        """Wait until a predicate holds, and return its value."""
        while not (result := (yield from invoke(predicate))):
            if not (yield from invoke(self.wait, timeout)):
                return (yield from invoke(predicate))
        return result

    def notify(self, n: int = 1) -> None:
        """Wake up to `n` waiting threads."""
        self._require_lock("notify")
        for waiter in self._waiters[:n]:
            waiter.append(True)
        del self._waiters[:n]

    def notify_all(self) -> None:
        """Wake all waiting threads."""
        self.notify(len(self._waiters))

    notifyAll = notify_all  # noqa: N815

    def _require_lock(self, verb: str) -> None:
        lock = self._lock
        if not (
            lock.owner == get_ident() if isinstance(lock, RLock) else lock.locked()
        ):
            raise RuntimeError(f"cannot {verb} on un-acquired lock")


class Thread:
    """`threading.Thread`. Its private names are mangled, since students subclass it."""

    def __init__(  # noqa: PLR0913
        self,
        group: None = None,
        target: Callable[..., object] | None = None,
        name: str | None = None,
        args: Iterable[object] = (),
        kwargs: Mapping[str, object] | None = None,
        *,
        daemon: bool | None = None,
    ) -> None:
        self.name = name or "Thread"
        self.daemon = bool(daemon)
        self.ident: int | None = None
        self.__call = target and partial(target, *args, **(kwargs or {}))
        self.__has_ended = False

    @blocking
    def start(self) -> Steps:
        """Start the thread; it may run before this returns."""
        if self.ident is not None:
            raise RuntimeError("threads can only be started once")
        self.ident = current().spawn(self.__main(), owner=self).number + 1
        yield from current().switch()

    @blocking
    def run(self) -> Steps:
        """Call the target."""
        if self.__call is not None:
            yield from invoke(self.__call)

    @blocking
    def join(self, timeout: float | None = None) -> Steps:
        """Wait for the thread to end."""
        if self.ident is None:
            raise RuntimeError("cannot join thread before it is started")
        yield from current().wait(lambda: self.__has_ended, timeout)

    def is_alive(self) -> bool:
        """Return whether the thread has started and not ended."""
        return self.ident is not None and not self.__has_ended

    def __main(self) -> Steps:
        yield from logging_errors(partial(invoke, self.run))
        self.__has_ended = True


class Timer(Thread):
    """`threading.Timer`."""

    def __init__(
        self,
        interval: float,
        function: Callable[..., object],
        args: Iterable[object] | None = None,
        kwargs: Mapping[str, object] | None = None,
    ) -> None:
        super().__init__(None, function, None, args or (), kwargs)
        self.interval = interval
        self.finished = Event()
        self.cancel = self.finished.set

    @blocking
    def run(self) -> Steps:
        """Call the function after the interval, unless the timer is canceled."""
        if not (yield from invoke(self.finished.wait, self.interval)):
            yield from invoke(super().run)


def current_thread() -> object:
    """Return the running thread; those of kazoo and the main thread get a name."""
    task = current().task
    if task is None:
        return Thread(name="MainThread")
    if task.owner is None:
        task.owner = Thread(name="Thread" if task.number else "MainThread")
    return task.owner


class Queue:
    """`queue.Queue`."""

    __class_getitem__: Any = classmethod(GenericAlias)

    def __init__(self, maxsize: int = 0) -> None:
        self.maxsize = maxsize
        self.queue: list[Any] = []
        self.unfinished_tasks = 0

    def qsize(self) -> int:
        """Return the number of items."""
        return len(self.queue)

    def empty(self) -> bool:
        """Return whether there is no item."""
        return not self.queue

    def full(self) -> bool:
        """Return whether `put` would block."""
        return 0 < self.maxsize <= len(self.queue)

    @blocking
    def put(
        self, item: object, block: bool = True, timeout: float | None = None
    ) -> Steps:
        """Add an item; Full if there is no room in time."""
        if self.full() and block:
            yield from _wait_for(lambda: not self.full(), timeout)
        if self.full():
            raise queue.Full
        self._put(item)
        if "task_done" in current().attributes_used:
            self.unfinished_tasks += 1

    @blocking
    def get(self, block: bool = True, timeout: float | None = None) -> Steps:
        """Remove and return an item; Empty if there is none in time."""
        if not (yield from _wait_for(self.qsize, timeout if block else 0)):
            raise queue.Empty
        return self._get()

    @blocking
    def put_nowait(self, item: object) -> Steps:
        """Add an item without waiting."""
        return invoke(self.put, item, block=False)

    @blocking
    def get_nowait(self) -> Steps:
        """Remove and return an item without waiting."""
        return invoke(self.get, block=False)

    def task_done(self) -> None:
        """Count an item as handled."""
        if not self.unfinished_tasks:
            raise ValueError("task_done() called too many times")
        self.unfinished_tasks -= 1

    @blocking
    def join(self) -> Steps:
        """Wait until every item has been handled."""
        yield from current().wait(lambda: not self.unfinished_tasks)

    def _put(self, item: object) -> None:
        self.queue.append(item)

    def _get(self) -> object:
        return self.queue.pop(0)


class LifoQueue(Queue):
    """`queue.LifoQueue`."""

    def _get(self) -> object:
        return self.queue.pop()


class PriorityQueue(Queue):
    """`queue.PriorityQueue`."""

    def _put(self, item: object) -> None:
        heapq.heappush(self.queue, item)

    def _get(self) -> object:
        return heapq.heappop(self.queue)
