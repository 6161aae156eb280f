"""Event loops in virtual time: one per process, all on one scheduler.

Callbacks take no virtual time, because their number varies between Python versions.
"""

import asyncio
import math
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, cast

from simulator.scheduler import US_PER_S, Scheduler


class ProcessExited(BaseException):
    """Raised when a simulated process exits in the middle of a callback."""


@dataclass(slots=True, eq=False)
class Handle:
    """A scheduled callback, like asyncio's `TimerHandle`."""

    loop: "Loop"
    due_us: int
    callback: Callable[..., Any] | None
    args: tuple[Any, ...]

    def cancel(self) -> None:
        """Cancel the callback."""
        self.callback = None
        self.args = ()

    def cancelled(self) -> bool:
        """Return whether the callback was cancelled."""
        return self.callback is None

    def when(self) -> float:
        """Return the time at which the callback is due, in seconds."""
        return self.due_us / US_PER_S

    def schedule(self) -> "Handle":
        """Add the callback to the scheduler's queue."""
        self.loop.scheduler.at(self.due_us, Handle._run, self)
        return self

    def _run(self) -> None:
        loop = self.loop
        if self.callback is None or loop.exit_code is not None:
            return
        if loop.backlog is not None:
            loop.backlog.append(self)
            return
        # A `Loop` has only a part of asyncio's API, and `cast` would add a call.
        asyncio._set_running_loop(loop)  # type: ignore[arg-type]
        loop.perform(self.callback, self.args)


class LoopScheduler(Scheduler):
    """Runs the callbacks of loops, each of which makes its own the running loop."""

    def run(self, until_us: int, done: Callable[[], bool] = lambda: False) -> None:
        """Run the callbacks that are due; then restore the caller's loop and task."""
        outer_loop = asyncio._get_running_loop()  # a browser always has one
        # Since Python 3.14, the loops of a thread share one current task.
        outer_task = asyncio.current_task(outer_loop) if outer_loop else None
        if outer_loop and outer_task:
            asyncio._leave_task(outer_loop, outer_task)
        try:
            super().run(until_us, done)
        finally:
            asyncio._set_running_loop(outer_loop)
            if outer_loop and outer_task:
                asyncio._enter_task(outer_loop, outer_task)


class Loop:
    """The part of asyncio's event loop API that servers and clients use."""

    def __init__(self, scheduler: Scheduler) -> None:
        self.scheduler = scheduler
        self.exit_code: int | None = None
        self.backlog: list[Handle] | None = None  # while it is paused
        self.tasks: dict[asyncio.Task[Any], None] = {}

    def perform(self, callback: Callable[..., Any], args: tuple[Any, ...]) -> None:
        """Run one callback."""
        callback(*args)

    def pause(self) -> None:
        """Pause; callbacks that become due are deferred."""
        self.backlog = self.backlog or []

    def resume(self) -> None:
        """Resume, starting with the deferred callbacks."""
        for call in self.backlog or ():
            call.schedule()
        self.backlog = None

    def kill(self, code: int = -9) -> None:
        """Stop the process, and close its coroutines so that none runs later."""
        self.exit_code = code
        self.backlog = None
        for task in list(self.tasks):
            with suppress(RuntimeError, ValueError):  # it awaits again, or runs now
                cast(Any, task.get_coro()).close()
        self.tasks.clear()

    # --- asyncio's interface ------------------------------------------------------

    def time(self) -> float:
        """Return the virtual time in seconds."""
        return self.scheduler.now_us / US_PER_S

    def call_soon(self, callback: Callable[..., Any], *args: Any, **_: Any) -> Handle:
        """Schedule a callback after those that are already due."""
        return Handle(self, self.scheduler.now_us, callback, args).schedule()

    def call_later(
        self, delay: float, callback: Callable[..., Any], *args: Any, **_: Any
    ) -> Handle:
        """Schedule a callback after a delay in seconds."""
        due_us = self.scheduler.now_us + math.ceil(max(delay, 0) * US_PER_S)
        return Handle(self, due_us, callback, args).schedule()

    def call_at(
        self, when: float, callback: Callable[..., Any], *args: Any, **_: Any
    ) -> Handle:
        """Schedule a callback for an absolute time."""
        return self.call_later(when - self.time(), callback, *args)

    def create_future(self: Any) -> "asyncio.Future[Any]":
        """Return a future of this loop."""
        return asyncio.Future(loop=self)

    def create_task(
        self: Any, work: Coroutine[Any, Any, Any], **_: Any
    ) -> "asyncio.Task[Any]":
        """Schedule a coroutine as a task."""
        task = asyncio.Task(work, loop=self)
        self.tasks[task] = None
        task.add_done_callback(self._on_task_done)
        return task

    def _on_task_done(self, task: "asyncio.Task[Any]") -> None:
        del self.tasks[task]

    def call_exception_handler(self, _context: dict[str, Any]) -> None:
        """Do nothing: asyncio reports here the tasks that `kill` has cut short."""

    def get_debug(self) -> bool:
        """Return False: asyncio's debug mode is not supported."""
        return False

    def is_closed(self) -> bool:
        """Return whether the simulated process has ended."""
        return self.exit_code is not None
