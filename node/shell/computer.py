"""A node's access to its host: clocks, randomness, disk and process.

A simulated lab substitutes its own, and runs the same I/O layer in virtual time.
"""

import asyncio
import os
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from random import Random, SystemRandom
from typing import TYPE_CHECKING, NoReturn, TypeVar

from node.config.config import Config
from node.faults.node_faults import NodeFaults
from node.shell.storage import StoreOwner, open_store
from node.shell.timers import monotonic_ms
from node.storage.store import Store

if TYPE_CHECKING:
    from node.usercode.actions import StudentCode

T = TypeVar("T")


class SystemServices:
    """The real host: system clocks, randomness and files."""

    def __init__(self) -> None:
        self.pid = os.getpid()
        self.variables: Mapping[str, str] = os.environ
        self.rng: Random = SystemRandom()
        self.wall_s = time.time
        self.monotonic_ms = monotonic_ms

    def open_store(
        self, config: Config, owner: StoreOwner, faults: NodeFaults | None
    ) -> Store:
        """Open the store in the directories that zoo.cfg names."""
        return open_store(config, owner, faults)

    def load_code(self, part: str, config: Config, filename: str) -> "StudentCode":
        """Return the student's file for a part, which a lab has put beside zoo.cfg."""
        from node.usercode.election import ElectionProgram  # few servers need these
        from node.usercode.parts import ELECTION
        from node.usercode.replication import ReplicationProgram

        program = ElectionProgram if part == ELECTION else ReplicationProgram
        text = Path(config.path).with_name(f"{part}.py").read_text("utf-8")
        return program(text, filename, config.my_id, tuple(config.servers))

    def run_in_thread(self, job: Callable[[], T], done: Callable[[T], None]) -> None:
        """Run a job in a thread; the event loop passes its result to `done`."""
        future = asyncio.get_running_loop().run_in_executor(None, job)
        future.add_done_callback(lambda _: done(future.result()))

    def print_error(self, line: str) -> None:
        """Write a line to standard error."""
        sys.stderr.write(f"{line}\n")
        sys.stderr.flush()

    def exit(self, code: int) -> NoReturn:
        """Exit the process immediately."""
        os._exit(code)
