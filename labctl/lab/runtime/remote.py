"""Follow a remote node's output across restarts.

The runtime pushes chunks and a daemon thread per run receives them, so `read` never
blocks.
"""

import queue
import threading
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

_LOOK_S = 0.2  # asking for the present run costs milliseconds


class Output(NamedTuple):
    """What one run of a node writes."""

    run: str  # another one after each start
    # Yields its chunks from this time on (None: all), and ends when the run does.
    chunks: Callable[[float | None], Iterator[bytes]]


class OutputTail:
    """Lines from the node's current run."""

    def __init__(self, find: Callable[[], Output | None]) -> None:
        """Follow the present run from now, later ones from their start."""
        self.find = find
        self.arrived: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self.half = b""
        self.followed = ""
        self.since = time.time()
        self.closed = False
        self.next_look = 0.0
        self.pump: threading.Thread | None = None
        self._follow()

    def read(self) -> list[str]:
        """Return the complete lines that arrived."""
        self._follow()
        while not self.arrived.empty():
            self.half += self.arrived.get_nowait()
        *whole, self.half = self.half.split(b"\n")
        return [line.decode("utf-8", "replace") for line in whole]

    def close(self) -> None:
        """Stop following; the threads end with their runs or with us."""
        self.closed = True

    def _follow(self) -> None:
        """Switch to the node's current run if it has changed."""
        now = time.monotonic()
        running = self.pump is not None and self.pump.is_alive()
        if running or now < self.next_look:  # while it runs its stream is open
            return
        self.next_look = now + _LOOK_S
        output = self.find()
        if output is None or output.run == self.followed:
            return
        first, self.followed = not self.followed, output.run
        since = self.since if first else None
        self.pump = threading.Thread(
            target=self._pump, args=(output, since), daemon=True
        )
        self.pump.start()

    def _pump(self, output: Output, since: float | None) -> None:
        for chunk in output.chunks(since):
            if self.closed:
                return
            self.arrived.put(chunk)
