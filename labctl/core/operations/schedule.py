"""A temporary simulated lab, driven by a random fault schedule.

The schedule chooses the faults; the lab injects and records them.
"""

import gc
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator
from contextlib import closing, contextmanager
from functools import partial
from itertools import permutations
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from labctl.base.console.console import Console
from labctl.base.console.line import STORY, Line
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.atomic import append_lines
from labctl.core.config.topology import SIM, LabSpec, plan
from labctl.core.events.fault_kinds import (
    ClockSkew,
    Cut,
    Delay,
    Hold,
    LinkFault,
    Lose,
    NodeFault,
    SlowDisk,
)
from labctl.core.events.lab_events import GuaranteeBroken, NodeEnded
from labctl.core.events.recording import Recording
from labctl.core.faults.inject import LinkFaultSpec, heal, set_links
from labctl.core.faults.node_faults import set_node_fault
from labctl.core.faults.pausing import forget_pauses, pause_nodes, resume_nodes
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.runs import current_recording
from labctl.core.narration.guarantees import record_verdicts, recorded_verdicts
from labctl.core.operations.prepare import prepare
from simulator.host import FSYNC_FAILURE, KILL, POWER_CUT, Host
from simulator.lab.hosted import ClientSocket, HostedProcess
from simulator.lab.machine import VirtualMachine
from simulator.network import NORMAL_DELAY_MS, Channel, ConnectionClosed, Links, Network
from simulator.world import TICK_MS, Scenario, World

# A lab has no events for these.
REMARK_KINDS = (
    "reset",
    "client",
    "repaired",
    "stall",
    "unrepaired",
    "futile-winner",
    "peace",
)
_SETTINGS = {"tickTime": str(TICK_MS), "syncLimit": "4", "standaloneEnabled": "false"}
_EXIT_KINDS = {KILL: "killed", POWER_CUT: "unsynced-lost", FSYNC_FAILURE: "died"}


@contextmanager
def scheduled_lab(
    seed: int, scenario: Scenario, console: Console
) -> Iterator["ScheduledLab"]:
    """Yield a lab whose servers have not started yet; remove it afterwards."""
    spec = LabSpec(scenario.voters, scenario.observers, settings=_SETTINGS)
    virtual = VirtualMachine(seed)
    with (
        TemporaryDirectory(prefix="labctl-") as folder,
        clock.use_clock(clock.VirtualClock(virtual)),
        closing(virtual),
    ):
        lab = OpenLab.at(
            plan(spec, f"sim-{seed}", SIM, Path(folder)), Path(folder), console
        )
        world = ScheduledLab(lab, virtual, scenario)
        try:
            yield world
        finally:  # a drill that was cut short must find nothing left to undo
            world.faults_over = True
            world.faults.clear()
    gc.unfreeze()  # a server that got a tree has exempted this lab from collection
    gc.collect()


class ScheduledLab(World):
    """A random fault schedule's simulation, run on a lab's nodes."""

    def __init__(
        self, lab: OpenLab, virtual: VirtualMachine, scenario: Scenario
    ) -> None:
        super().__init__(virtual.seed, scenario, _LabHost)
        self.lab = lab
        self.virtual = virtual
        self.network = _LabNetwork(self)
        self.faults: defaultdict[Hashable, list[str]] = defaultdict(list)  # their ids
        self.remarks: list[Line] = []
        prepare(lab, lab.topology.sids, fresh=True, together=True)
        lab.command_id = ""  # no command causes what follows
        for sid, host in self.hosts.items():
            lines = "".join(f"{k}={v}\n" for k, v in host.config.extra.items())
            append_lines(lab.folder / f"n{sid}/zoo.cfg", lines.encode())

    def run(self, for_ms: int) -> None:
        """Advance the servers and the fault schedule alternately, 1 ms at a time.

        Each has its own scheduler: injecting a fault runs the servers' scheduler, and
        the next fault must not start in the middle of that.
        """
        for _ in range(for_ms):
            self.virtual.scheduler.run((self.now_ms + 1) * 1000)
            super().run(1)

    def report(self, kind: str, *sids: int) -> None:
        """Add a narration line, unless the lab records this event itself."""
        if kind in REMARK_KINDS:
            words = Text(f"sim.{kind}"), Text(f"sim.{kind}.why")
            self.remarks += [
                Line(clock.now_ms(), n, STORY, *words) for n in sids or [None]
            ]

    def is_own_error(self, error: Exception) -> bool:
        """Return True also if the lab fails to inject or heal a fault."""
        return isinstance(error, LabError) or super().is_own_error(error)

    def heal_oldest(self, key: Hashable) -> None:
        """Heal the oldest fault stored under this key, if there is one."""
        if self.faults[key]:
            heal(self.lab, [self.faults[key].pop(0)])

    def record_verdicts(self) -> list[GuaranteeBroken]:
        """Record and return the client-visible violations caused by a planted bug."""
        record_verdicts(self.virtual, self.lab.folder)
        return recorded_verdicts(self.lab.folder)

    def recording(self) -> Recording:
        """Return the lab's event recording."""
        for server in self.virtual.servers.values():
            server.save()
        return current_recording(self.lab)


class _LabNetwork(Network):
    """Injects a schedule's server-to-server network faults as lab faults."""

    def __init__(self, world: ScheduledLab) -> None:
        rng = world.network.rng
        super().__init__(world.scheduler, rng, rng.random())
        self.world = world
        self.fault_keys: list[Hashable] = []

    def _inject(self, what: LinkFault, pairs: Links) -> None:
        if links := tuple(pair for pair in pairs if min(pair) > 0):
            name = set_links(self.world.lab, LinkFaultSpec(what, links))
            key = tuple(pairs) if what == Cut() else what.kind  # cuts heal in any order
            self.world.faults[key].append(name)
            self.fault_keys.append(key)

    def cut_links(self, pairs: Links) -> None:
        super().cut_links(pairs)
        self._inject(Cut(), pairs)

    def restore_links(self, pairs: Links) -> None:
        super().restore_links(pairs)
        self.world.heal_oldest(tuple(pairs))

    def hold(self, pairs: Links, from_type: str) -> None:
        self._inject(Hold(from_type), pairs)

    def release(self, _pairs: Links) -> None:
        self.world.heal_oldest("hold")

    def slow(self, delay_max_ms: int, loss: float = 0.0) -> None:
        super().slow(delay_max_ms, loss)
        self.world.heal_oldest("delay")
        self.world.heal_oldest("lose")
        pairs = list(permutations(self.world.hosts, 2))
        if delay_max_ms > NORMAL_DELAY_MS:
            ms = delay_max_ms // 2
            self._inject(Delay(ms, ms), pairs)
        lossy = [pair for pair in pairs if self.rng.random() < loss]
        self._inject(Lose("NOTIFICATION"), lossy)

    def _clear(self) -> None:
        super()._clear()
        for key in self.fault_keys:
            while self.world.faults[key]:
                self.world.heal_oldest(key)


class _LabHost(Host):
    """A simulated host whose process is started, stopped and impaired via the lab."""

    world: ScheduledLab

    def boot(self) -> None:
        self.incarnation += 1
        self.up = True
        virtual = self.world.virtual
        virtual.process = partial(HostedProcess, self)
        self.world.lab.runtime.start(self.sid)
        self.process = virtual.servers[self.sid]
        while self.up and self.process.node is None:
            virtual.run(0)

    def _disconnect(self, how: str) -> None:
        lab = self.world.lab
        lab.runtime.send_signal(self.sid, "KILL")
        lab.record_event(NodeEnded(self.sid, _EXIT_KINDS[how]))
        forget_pauses(lab, [self.sid])
        self.process.save()

    def run(
        self, incarnation: int, callback: Callable[..., None], *args: object
    ) -> None:
        if incarnation == self.incarnation:
            self.later(0, callback, *args)

    def later(
        self, after_ms: int, callback: Callable[..., None], *args: object
    ) -> None:
        self.process.call_later(after_ms / 1000, callback, *args)

    def now_ms(self) -> int:
        return self.process.monotonic_ms()

    def pause(self) -> None:
        if self.up and self.inbox is None:
            super().pause()
            pause_nodes(self.world.lab, [self.sid], 0)

    def resume(self) -> None:
        if self.inbox is not None:
            super().resume()
            resume_nodes(self.world.lab, [self.sid])

    def slow(self, by_ms: int = NORMAL_DELAY_MS) -> None:
        delay_ms = by_ms // 2 if by_ms > NORMAL_DELAY_MS else 0
        self._set_node_fault(SlowDisk(delay_ms), delay_ms)

    def _disk_job(self, callback: Callable[..., None], *args: object) -> None:
        node = self.process.node
        delay_ms = node.node_faults.fsync_delay_ms if node else 0
        super()._disk_job(self.later, delay_ms, callback, *args)

    def skew_clock(self, by_ms: int) -> None:
        self._set_node_fault(ClockSkew(by_ms), by_ms)

    def _set_node_fault(self, fault: NodeFault, ms: int) -> None:
        self.world.heal_oldest((fault.kind, self.sid))
        if ms:
            name = set_node_fault(self.world.lab, [self.sid], fault, 0)
            self.world.faults[fault.kind, self.sid].append(name)

    def reset(self) -> bool:
        links = self.process.node.quorum_port.links if self.process.node else {}
        for link in links.values():
            link.socket.abort()
        return bool(links)

    def accept(self, address: str, replies: Channel) -> Any:
        port = self.world.lab.topology.node(self.sid).client
        return ClientSocket(self.process, port, address, replies)

    def feed(self, conn: Any, chunk: bytes | ConnectionClosed) -> None:
        if chunk:
            conn.arrive(b"" if isinstance(chunk, ConnectionClosed) else chunk)
