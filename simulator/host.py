"""One simulated host: a real `Server`, its disk, and the ways it can crash.

While a crash countdown is set, each call from the server to its environment
decrements it. At zero the process crashes at once, between two effects of one list
or in the middle of a disk operation.
"""

from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from random import Random
from typing import Any, Protocol

from node.config.config import Config
from node.members import members
from node.server import Server
from node.storage.store import Store, StoreEnvironment
from simulator.checkers.protocol import Checker
from simulator.disk import SimDisk, SimWorker
from simulator.network import NORMAL_DELAY_MS, Channel, ConnectionClosed, Network

KILL, POWER_CUT = "kill", "power"  # ways to crash; only a kill keeps the disk cache
FSYNC_FAILURE = "fsync"
Entry = tuple[int, Callable[..., None], tuple[object, ...]]  # incarnation, call, args


def server_spec(sid: int, role: str = members.PARTICIPANT) -> members.ServerSpec:
    """Return a simulated server's `server.N` entry."""
    return members.ServerSpec(sid, f"n{sid}", 2888 + sid, 3888 + sid, role, "", 2181)


@dataclass(eq=False)
class Crashed(Exception):
    """Raised to crash a simulated server; `how` decides if unsynced data survives."""

    how: str  # KILL, POWER_CUT or FSYNC_FAILURE


class HostWorld(Protocol):
    """The interface that a simulated server or client needs from its world."""

    rng: Random
    network: Network
    checker: Checker
    hosts: "dict[int, Host]"
    later: Callable[..., None]  # `Scheduler.later`

    @property
    def now_ms(self) -> int:
        """The simulated time."""

    def crash_and_restart(self, host: "Host", crash_mode: str) -> None:
        """Crash a server, and restart it after a random delay."""


class Host(ABC):
    """A simulated host, whose disk outlives its server processes."""

    def __init__(self, world: HostWorld, config: Config) -> None:
        self.world = world
        self.config = config
        self.sid = config.my_id
        self.disk = SimDisk(self.crash_point)
        self.disk.on_change = lambda: world.checker.on_disk_changed(self.sid)
        self.up = False
        self.incarnation = 0  # callbacks for an older incarnation are dropped
        self.inbox: deque[Entry] | None = None  # callbacks queued while paused
        self.disk_delay_max_ms = NORMAL_DELAY_MS  # how much longer a disk job may take
        self.stalled_until_ms = 0  # no disk job ends before then
        self.crash_countdown = -1  # calls until the crash; -1 for none
        self.crash_mode = KILL
        self.crash_trigger: tuple[str, int, str] | None = None  # starts the countdown
        self.on_event: Callable[[object], None] = lambda _event: None
        self.server: Server
        self.workers: tuple[SimWorker, ...] = ()

    @property
    def is_running(self) -> bool:
        """Whether the process is up and not paused."""
        return self.up and self.inbox is None

    @property
    def is_writing_log(self) -> bool:
        """Whether a write to the log is under way."""
        return self.up and self.workers[0].job is not None

    # --- process ----------------------------------------------------------------

    def open_store(self, config: Config, owner: Any) -> Store:
        """Return a store on this machine's disk; it reports to `owner`."""
        self.workers = SimWorker(self._disk_job), SimWorker(self._disk_job)
        env = StoreEnvironment(
            snap_disk=self.disk,
            log_disk=self.disk,
            sync_worker=self.workers[0],
            snapshot_worker=self.workers[1],
            publish=owner.publish,
            fail=owner.disk_failed,
            logged=owner.logged,
            settle=owner.settle,
            now_ms=self.now_ms,
            draw=lambda maximum: self.world.rng.randint(0, maximum),
        )
        return Store(config, env)

    def _disk_job(self, callback: Callable[..., None], *args: object) -> None:
        self.crash_point()
        stall_ms = max(0, self.stalled_until_ms - self.world.now_ms)
        duration_ms = 1 + self.world.rng.randint(0, self.disk_delay_max_ms)
        self.later(stall_ms + duration_ms, callback, *args)

    def stall_disk(self, duration_ms: int) -> None:
        """Stall the disk, so that no new job finishes for `duration_ms`."""
        self.stalled_until_ms = self.world.now_ms + duration_ms

    def die(self, crash_mode: str, steps: int = -1) -> None:
        """Crash the process `steps` steps into its disk job (-1: a random number)."""
        rng = self.world.rng
        self.crash_countdown = -1
        self.crash_trigger = None
        for worker in self.workers:
            if worker.job is not None and crash_mode != FSYNC_FAILURE:
                self._interrupt(worker, rng.randint(0, 6) if steps < 0 else steps)
        self.up = False
        self.inbox = None
        if crash_mode != KILL:
            self.disk.lose_power(rng)
        self.disk.failing_syncs = 0
        self._disconnect(crash_mode)

    def _interrupt(self, worker: SimWorker, steps: int) -> None:
        """Run only part of a worker's current job."""
        self.crash_countdown = steps
        with suppress(Crashed, OSError):  # in the middle of it
            worker.finish()
        self.crash_countdown = -1

    def run(
        self, incarnation: int, callback: Callable[..., None], *args: object
    ) -> None:
        """Run a callback unless the process has restarted, then run the checkers."""
        if incarnation != self.incarnation or not self.up:
            return
        if self.inbox is not None:
            self.inbox.append((incarnation, callback, args))
            return
        try:
            callback(*args)
        except Crashed as crash:
            self.world.checker.check_state(self, is_exiting=True)
            self.world.crash_and_restart(self, crash.how)
        else:
            self.world.checker.check_state(self)

    def pause(self) -> None:
        """Pause the process and queue its callbacks."""
        if self.inbox is None:
            self.inbox = deque()

    def resume(self) -> None:
        """Resume, and handle the backlog in order."""
        backlog = self.inbox
        self.inbox = None
        for incarnation, callback, args in backlog or ():
            self.run(incarnation, callback, *args)

    def crash_point(self) -> None:
        """Count one step toward an armed crash, and crash when the count runs out."""
        if self.crash_countdown >= 0:
            self.crash_countdown -= 1
            if self.crash_countdown < 0:
                raise Crashed(self.crash_mode)

    def check_crash_trigger(self, event: object) -> None:
        """Arm the delayed crash if this is the event that it waits for."""
        self.on_event(event)
        if self.crash_trigger and type(event).__name__ == self.crash_trigger[0]:
            _, self.crash_countdown, self.crash_mode = self.crash_trigger
            self.crash_trigger = None

    # --- how its process is run ---------------------------------------------------

    @abstractmethod
    def boot(self) -> None:
        """Start a server from the disk's data; StorageError if that is corrupt."""

    @abstractmethod
    def _disconnect(self, crash_mode: str) -> None:
        """Close the crashed process's connections."""

    @abstractmethod
    def now_ms(self) -> int:
        """Return the time on the server's monotonic clock."""

    @abstractmethod
    def later(
        self, after_ms: int, callback: Callable[..., None], *args: object
    ) -> None:
        """Schedule an action, to run only if this process is still alive."""

    @abstractmethod
    def slow(self, offset_ms: int = NORMAL_DELAY_MS) -> None:
        """Set how much longer a disk job may take."""

    @abstractmethod
    def skew_clock(self, offset_ms: int) -> None:
        """Set the offset of the server's wall clock."""

    @abstractmethod
    def reset(self) -> bool:
        """Break the quorum connections; return whether there were any."""

    @abstractmethod
    def accept(self, address: str, reply_channel: Channel) -> Any:
        """Accept a client's connection, and return it; None if it is refused."""

    @abstractmethod
    def feed(self, conn: Any, chunk: bytes | ConnectionClosed) -> None:
        """Deliver bytes from a client, or the end of its connection."""
