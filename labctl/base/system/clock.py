"""Time and randomness for commands: real, unless a simulated lab supplies its own.

Commands call this module's functions, never `time` or `asyncio.run`. In a simulated
lab, virtual time passes only while a command waits.
"""

import os
import time
from collections.abc import Callable, Coroutine, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any, TypeVar

if TYPE_CHECKING:
    from simulator.lab.machine import VirtualMachine
    from simulator.lab.monitored import Monitor

T = TypeVar("T")
Runner = Callable[[Coroutine[Any, Any, Any]], Any]


class Clock:
    """The real clock."""

    def monitor(self) -> "Monitor | None":
        """Return the invariant monitor of a simulated lab with modified servers."""
        return None

    def record_input(self, line: str) -> None:
        """Note a line that a command has read, if the command may be replayed."""

    def pid(self) -> int:
        """Return the pid of the process in which clients run; 0 if simulated."""
        return os.getpid()

    def now_ms(self) -> float:
        """Return the milliseconds since 1970."""
        return time.time() * 1000

    def stamp_ms(self) -> float:
        """Return the time for a new event."""
        return self.now_ms()

    def monotonic(self) -> float:
        """Return monotonic time in seconds."""
        return time.monotonic()

    def sleep(self, seconds: float) -> None:
        """Sleep for this many seconds."""
        time.sleep(seconds)

    def token(self, size: int) -> str:
        """Return this many random bytes in hex, for use in a name."""
        return os.urandom(size).hex()

    def run(self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Run a coroutine to completion."""
        import asyncio  # most commands have no client

        return asyncio.run(coroutine)

    @contextmanager
    def runner(self) -> Iterator[Runner]:
        """Yield a coroutine runner whose connections stay open between calls."""
        import asyncio
        import threading

        loop = asyncio.new_event_loop()
        thread = threading.Thread(target=loop.run_forever, daemon=True)
        thread.start()
        try:
            yield lambda coro: asyncio.run_coroutine_threadsafe(coro, loop).result()
        finally:
            loop.call_soon_threadsafe(loop.stop)
            thread.join(2)
            loop.close()


class VirtualClock(Clock):
    """The clock of one command in a simulated lab; it also records its input."""

    def __init__(self, machine: "VirtualMachine", *, is_replay: bool = False) -> None:
        self.machine = machine
        self.is_replay = is_replay
        self.omits_settings = False  # see `Script.omits_settings`
        self.input_lines: list[str] = []
        self.files: dict[str, str] = {}

    def monitor(self) -> "Monitor | None":
        """Return the simulation's monitor."""
        return self.machine.monitor

    def record_input(self, line: str) -> None:
        """Record an input line in the simulated lab's script."""
        self.input_lines.append(line)

    def pid(self) -> int:
        """Return 0, since simulated clients have no real process."""
        return 0

    def now_ms(self) -> float:
        """Return the virtual time."""
        return self.machine.now_ms

    def stamp_ms(self) -> float:
        """Return a unique virtual timestamp for a new event."""
        return self.machine.stamp_s() * 1000

    def monotonic(self) -> float:
        """Return the seconds since the lab began."""
        return self.machine.now_s

    def sleep(self, seconds: float) -> None:
        """Advance the simulation by this many seconds."""
        self.machine.run(seconds)

    def token(self, size: int) -> str:
        """Return random bytes in hex, derived from the seed."""
        return self.machine.token(size)

    def run(self, coroutine: Coroutine[Any, Any, T]) -> T:
        """Advance the simulation until the coroutine finishes."""
        with self.runner() as run:
            result: T = run(coroutine)
        return result

    @contextmanager
    def runner(self) -> Iterator[Runner]:
        """Yield a function that runs coroutines in one simulated client process."""
        from simulator.lab.sockets import Process

        process = Process(self.machine.network)

        def run(coroutine: Coroutine[Any, Any, T]) -> Any:
            task = process.create_task(coroutine)
            while not task.done():
                self.machine.run(1, task.done)
            return task.result()

        try:
            yield run
        finally:
            process.kill(0)


_clocks = [Clock()]


@contextmanager
def use_clock(clock: Clock) -> Iterator[None]:
    """Use another clock temporarily."""
    _clocks.append(clock)
    try:
        yield
    finally:
        _clocks.pop()


def current() -> Clock:
    """Return the clock in use."""
    return _clocks[-1]


def current_virtual() -> VirtualClock | None:
    """Return the current virtual clock; None unless the lab is simulated."""
    clock = current()
    return clock if isinstance(clock, VirtualClock) else None


def now_ms() -> float:
    """Return the milliseconds since 1970."""
    return current().now_ms()


def monotonic() -> float:
    """Return monotonic time in seconds."""
    return current().monotonic()


def sleep(seconds: float) -> None:
    """Sleep, in virtual time if the lab is simulated."""
    current().sleep(seconds)


def token(size: int) -> str:
    """Return this many random bytes in hex, for use in a name."""
    return current().token(size)


def run(coroutine: Coroutine[Any, Any, T]) -> T:
    """Run a coroutine to completion."""
    return current().run(coroutine)
