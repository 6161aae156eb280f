"""The virtual machine of one simulated lab: its clock, network and processes."""

import asyncio
import math
from collections import defaultdict
from collections.abc import Callable, Coroutine, Mapping
from hashlib import sha256
from pathlib import Path
from random import Random
from typing import TYPE_CHECKING, Any

from node.events.events import Record
from node.members.quorum import Majority
from simulator.lab import EPOCH_MS
from simulator.lab.budget import WorkBudget
from simulator.lab.loop import LoopScheduler
from simulator.lab.output import ServerOutput
from simulator.lab.server import CodeLoader, ServerProcess
from simulator.lab.sockets import Process
from simulator.network import Network
from simulator.scheduler import US_PER_S

if TYPE_CHECKING:
    from simulator.lab.checked import LabChecker
    from simulator.lab.monitored import Monitor

Work = Callable[[], Coroutine[Any, Any, None]]
Events = Mapping[int, list[Record]]  # by server
_TIMESTAMP_STEP_US = 2  # no two events have the same time


class TimeLimitExceeded(Exception):
    """A command ran past its limit of virtual time."""


class VirtualMachine:
    """Runs a lab's processes; the seed and the commands determine every event."""

    def __init__(self, seed: int, origin_ms: float = 0) -> None:
        """`origin_ms` is the start time; it affects only timestamps and event ids."""
        self.seed = seed
        self.origin_ms = int(origin_ms) or EPOCH_MS
        self.scheduler = LoopScheduler()
        self.network = Network(self.scheduler, Random(seed))
        # Continue after the client ports that earlier labs have used.
        self.network.connections = (self.origin_ms - EPOCH_MS) // 10
        self.servers: dict[int, ServerProcess] = {}
        # What each server has published, in all its runs, since `take_events`.
        self.events: defaultdict[int, list[Record]] = defaultdict(list)
        self.writes_logs = True  # False: no events.jsonl and no node.log
        self.clients: list[Process] = []  # that outlive their command
        self.resumable: dict[Process, Work] = {}  # some of the clients
        self.timers = Process(self.network)
        self.deadline_s = math.inf
        self.budget: WorkBudget | None = None  # of the current command
        self.process: Callable[..., ServerProcess] = ServerProcess
        self.lab_checker: LabChecker | None = None
        self.monitor: Monitor | None = None
        self.code_loaders: Mapping[str, CodeLoader] = {}  # by part

    @property
    def now_s(self) -> float:
        """The virtual seconds since the lab started."""
        return self.scheduler.now_us / US_PER_S

    @property
    def now_ms(self) -> float:
        """The current time in ms since 1970, as events record it."""
        return self.origin_ms + self.scheduler.now_us / 1000

    def skip_to(self, at_ms: float) -> None:
        """Set the clock of a new machine that continues another machine's run."""
        self.scheduler.now_us = round((at_ms - self.origin_ms) * 1000)
        self.network.connections = int(at_ms - EPOCH_MS) // 10

    def stamp_s(self) -> float:
        """Return the timestamp for a new event, in seconds."""
        self.scheduler.now_us += _TIMESTAMP_STEP_US
        return self.now_ms / 1000

    def token(self, size: int) -> str:
        """Return `size` deterministic bytes in hex, unique to the virtual time."""
        self.stamp_s()
        hash_input = f"{self.seed} {self.origin_ms} {self.scheduler.now_us}"
        return sha256(hash_input.encode()).hexdigest()[: 2 * size]

    def run(self, seconds: float, done: Callable[[], bool] = lambda: False) -> None:
        """Advance time by this much, or until `done`."""
        if self.now_s + seconds > self.deadline_s:
            raise TimeLimitExceeded
        if self.budget is not None:
            done = self.budget.enforced_in(done)
        self.scheduler.run(self.scheduler.now_us + math.ceil(seconds * US_PER_S), done)
        for server in self.servers.values():
            server.save()

    def start(self, sid: int, folder: Path, variables: Mapping[str, str]) -> None:
        """Start a server on the zoo.cfg in this folder."""
        variables = {**variables, "QUORUMLAB_BOOT": self.token(4)}
        output = ServerOutput(folder, self.events[sid], writes_logs=self.writes_logs)
        self.servers[sid] = self.process(self.network, output, variables, self.stamp_s)
        self.servers[sid].code_loaders = self.code_loaders
        if self.monitor is not None:
            self.servers[sid].on_node = self.monitor.attach

    def take_events(self) -> Events:
        """Remove and return the events that the servers have published."""
        taken = {sid: records.copy() for sid, records in self.events.items()}
        for records in self.events.values():
            records.clear()
        return taken

    def put_events(self, taken: Events) -> None:
        """Undo `take_events`."""
        for sid, records in taken.items():
            self.events[sid] += records

    @staticmethod
    def votes_needed(voters: tuple[int, ...]) -> int:
        """Return the servers' quorum size, which a planted bug may have changed."""
        return Majority(voters).need

    def start_monitor(self, *, strict: bool = False) -> None:
        """Monitor servers launched from now on; `strict` adds liveness checks."""
        from simulator.lab.monitored import Monitor  # few labs need it

        self.monitor = Monitor(self.servers, self.timers)
        self.monitor.service.strict = strict

    def spawn(self, work: Work, *, resumable: bool = False) -> Process:
        """Start a background client, which runs whenever virtual time passes.

        A checkpoint stores a `resumable` one as its `work`, and calls that again.
        """
        process = Process(self.network)
        _run_client(process, work)
        self.clients = [*self.live_clients(), process]
        if resumable:
            self.resumable[process] = work
        return process

    def resume_clients(self) -> None:
        """Let the clients of a checkpoint wait again, before anything else runs."""
        scheduler = self.scheduler
        queue, scheduler.queue = scheduler.queue, []
        for process, work in self.resumable.items():
            _run_client(process, work)
        scheduler.run(scheduler.now_us)
        assert not scheduler.queue  # they wait for their stored timers
        scheduler.queue = queue

    def live_clients(self) -> list[Process]:
        """Return the background clients that have not exited."""
        return [client for client in self.clients if client.exit_code is None]

    def verdict(self) -> str:
        """Return the first violation that the checkers found; "" if none."""
        from simulator.lab.checked import CheckedProcess

        for server in self.servers.values():
            if isinstance(server, CheckedProcess):
                server.compare()
        return self.lab_checker.verdict if self.lab_checker else ""

    def close(self) -> None:
        """Kill every process."""
        for process in (*self.clients, *self.servers.values()):
            process.kill()


def _run_client(process: Process, work: Work) -> None:
    def end(task: asyncio.Task[None]) -> None:
        process.kill(0)
        task.result()

    process.create_task(work()).add_done_callback(end)
