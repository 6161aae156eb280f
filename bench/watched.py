"""Runs a node and records every stall of its event loop.

Run as `python -m bench.watched zoo.cfg`.  Each late timer adds a line to `stalls.jsonl`
beside zoo.cfg: when the stall ended, how long it took, and how much of that was CPU
time.  The rest was spent waiting for the disk or for a processor.
"""

import asyncio
import json
import socket
import time
from collections.abc import Sequence
from pathlib import Path

from node import __main__ as program
from node.shell.server import Node
from node.system import collector

INTERVAL_S = 0.002
STALL_MIN_MS = 10.0


class StallMonitor:
    """Detects stalls with a timer that fires every two milliseconds."""

    def __init__(self, path: Path) -> None:
        """Append the stalls to this file."""
        self.file = path.open("a", encoding="ascii", buffering=1)
        self.loop = asyncio.get_running_loop()
        self.ended_s, self.computed_s = time.monotonic(), time.thread_time()

    def check(self) -> None:
        """Record a stall if this call is late, and schedule the next call."""
        ended_s, computed_s = time.monotonic(), time.thread_time()
        took_ms = (ended_s - self.ended_s - INTERVAL_S) * 1000
        if took_ms > STALL_MIN_MS:
            busy_ms = (computed_s - self.computed_s) * 1000
            line = {"at_s": ended_s, "ms": took_ms, "busy_ms": busy_ms}
            self.file.write(json.dumps(line) + "\n")
        self.ended_s, self.computed_s = ended_s, computed_s
        self.loop.call_later(INTERVAL_S, self.check)


class WatchedNode(Node):
    """A node whose event loop is monitored from the end of its recovery."""

    async def start(self, client_sockets: Sequence[socket.socket] = ()) -> None:
        """Start the monitor, then the node."""
        path = Path(self.config.path).with_name("stalls.jsonl")
        asyncio.get_running_loop().call_soon(StallMonitor(path).check)
        await super().start(client_sockets)


if __name__ == "__main__":
    collector.limit_nursery()
    vars(program)["Node"] = WatchedNode
    program.main()
