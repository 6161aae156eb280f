"""Random fault plans; the same seed and lab always give the same plan."""

import math
import random
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from operator import itemgetter
from typing import NamedTuple

from labctl.base.console.console import Console
from labctl.base.console.line import Action
from labctl.base.console.results import Json, Result
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.durations import duration_error
from labctl.core.config.capabilities import ContainerControl, has
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.fault_kinds import (
    ClockSkew,
    Cut,
    Delay,
    FaultKind,
    Hold,
    LinkFault,
    NodeFault,
    Partition,
    SlowDisk,
)
from labctl.core.events.settled import Goal, has_started_voting
from labctl.core.faults.active import faults
from labctl.core.faults.grammar import Link, links_between
from labctl.core.faults.inject import LinkFaultSpec, heal, set_links
from labctl.core.faults.node_faults import cut_power, set_node_fault
from labctl.core.faults.pausing import pause_nodes
from labctl.core.faults.signals import end_processes
from labctl.core.faults.waiting import CLOSE_GRACE_S, SETTLE_TIMEOUT_S, settle
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.next_start import next_files, record_starts
from labctl.core.lab.open_lab import OpenLab
from labctl.core.runtimes.base import DOWN, PAUSED, UP
from labctl.core.runtimes.servers import check_command

KINDS = tuple("kill crash pause partition cut hold delay disk clock".split())

_DELAYS_MS = (50, 200, 800)
_CLOCK_JUMPS_S = (30, -30, 300)


class ChaosStep(NamedTuple):
    """One fault of a plan."""

    at_ms: int  # from the beginning
    kind: str
    nodes: tuple[int, ...]  # its targets
    links: tuple[Link, ...]
    fault: FaultKind | None  # None: a node is killed, crashed or paused
    for_ms: int

    @property
    def detail(self) -> str:
        """The fault's parameters in the plan."""
        if isinstance(self.fault, SlowDisk):
            return f"{self.fault.ms} ms"
        return self.fault.detail if self.fault else ""

    def document(self) -> Json:
        """Return the step as JSON."""
        names = ("at_ms", "kind", "nodes", "links", "detail", "for_ms")
        return {name: getattr(self, name) for name in names}


class ChaosSpec(NamedTuple):
    """The options of `labctl chaos`."""

    seed: int
    kinds: tuple[str, ...]
    every_ms: int
    for_ms: int
    spare: tuple[int, ...]  # never killed, paused or put on a side of its own


def parse_kinds(argument: str) -> tuple[str, ...]:
    """Parse a comma-separated list of fault kinds, such as `kill,pause`."""
    names = tuple(name.strip() for name in argument.split(",") if name.strip())
    unknown = [name for name in names if name not in KINDS]
    if unknown or not names:
        params = {"words": ", ".join(unknown) or argument, "known": ",".join(KINDS)}
        raise LabError.of("chaos.unknown", USAGE, "chaos.hint", **params)
    return names


def random_seed() -> int:
    """Return a random seed that is short enough to type."""
    return int(clock.token(4), 16) % 100_000


def plan(spec: ChaosSpec, sids: Sequence[int]) -> tuple[ChaosStep, ...]:
    """Return the faults, in order; they depend only on the spec and the ids."""
    if not spec.every_ms:
        raise duration_error("", "800ms, 8s, 2m")
    rng = random.Random(f"{spec}|{sorted(sids)}")
    targets = [sid for sid in sorted(sids) if sid not in spec.spare]
    if not targets:
        raise LabError.of("chaos.nobody", USAGE, hint="chaos.hint-spare")
    steps = []
    for at_ms in range(spec.every_ms // 2, spec.for_ms, spec.every_ms):
        max_duration_ms = min(spec.every_ms, spec.for_ms - at_ms)
        for_ms = max(100, round(max_duration_ms * rng.uniform(0.4, 0.9)))
        kind = rng.choice(spec.kinds)
        nodes: tuple[int, ...] = (rng.choice(targets),)
        links: tuple[Link, ...] = ()
        fault: FaultKind | None = {"cut": Cut(), "hold": Hold()}.get(kind)
        if kind == "partition":
            size = rng.randint(1, min(len(targets), max(1, len(sids) // 2)))
            nodes = tuple(sorted(rng.sample(targets, size)))
            sides = (nodes, tuple(sorted({*sids} - {*nodes})))
            links = links_between(sides)
            fault = Partition(sides)
        elif kind in ("cut", "hold", "delay"):
            links = ((nodes[0], rng.choice(sorted({*sids} - {*nodes}))),)
        if kind == "disk":
            fault = SlowDisk(rng.choice(_DELAYS_MS))
        elif kind == "delay":
            fault = Delay(rng.choice(_DELAYS_MS))
        elif kind == "clock":
            fault = ClockSkew(rng.choice(_CLOCK_JUMPS_S) * 1000)
        steps.append(ChaosStep(at_ms, kind, nodes, links, fault, for_ms))
    return tuple(steps)


@dataclass
class ChaosPlan(Result):
    """The fault plan of a chaos run, already printed before it ran."""

    spec: ChaosSpec
    steps: Sequence[ChaosStep]

    def document(self, console: Console) -> Json:
        """Return the fault plan as JSON."""
        return {
            "seed": self.spec.seed,
            "faults": self.spec.kinds,
            "every_ms": self.spec.every_ms,
            "for_ms": self.spec.for_ms,
            "spare": self.spec.spare,
            "steps": [step.document() for step in self.steps],
        }


def print_plan(lab: OpenLab, spec: ChaosSpec, steps: Sequence[ChaosStep]) -> None:
    """Print the plan before carrying it out."""
    params = {"seed": spec.seed, "n": len(steps), "for": f"{spec.for_ms / 1000:g}"}
    lab.console.heading(Text("chaos.plan", params))
    lab.console.gap()
    lab.console.table(
        [
            {
                "time": f"t+{step.at_ms / 1000:.1f}",
                "fault": step.kind,
                "fault-place": _describe_targets(step),
                "lasts": Text("fault.seconds", {"s": f"{step.for_ms / 1000:.1f}"}),
            }
            for step in steps
        ]
    )
    lab.console.gap()


def run(lab: OpenLab, steps: Sequence[ChaosStep], for_ms: int) -> None:
    """Run and narrate the plan, then heal all faults and report the outcome."""
    if java_sids := lab.topology.java:
        can_cut = len(java_sids) == 1 or has(lab.topology.runtime, ContainerControl)
        possible_kinds = ["kill", "pause", *(["partition", "cut"] if can_cut else [])]
        if any(step.kind not in possible_kinds for step in steps):
            raise LabError.of("java.chaos", USAGE, kinds=",".join(possible_kinds))
    ending = [step for step in steps if step.kind in ("kill", "crash")]
    check_command(lab.runtime, "exit", sorted({step.nodes[0] for step in ending}))
    with lab.monitor() as monitor:
        lab.record_command("chaos", (), lab.topology.sids)
        timer = _PlanTimer(monitor)
        actions = []
        for step in steps:
            actions.append((step.at_ms, _begin_step, step))
            if step.kind in ("kill", "crash", "pause"):  # the others end by themselves
                actions.append((step.at_ms + step.for_ms, _end_step, step))
        try:
            for due_ms, action, step in sorted(actions, key=itemgetter(0)):
                timer.wait_until(due_ms)
                action(lab, monitor, step)
            timer.wait_until(for_ms)
        finally:
            _heal_all(lab, monitor)
        what = Text("long-wait.start", {"nodes": lab.topology.sids})
        monitor.until(partial(_all_voting, monitor), SETTLE_TIMEOUT_S, what=what)
        settle(lab, monitor, Goal(stable_s=CLOSE_GRACE_S))
        params = {"n": len(steps), "leaderless": f"{timer.leaderless_max_s:.1f}"}
    conclude(lab, Text("chaos.over", {**params, "votes": monitor.commentary.elections}))


def _all_voting(monitor: EventMonitor, cluster: ClusterState) -> bool:
    """Return whether every node that should be running has started to vote."""
    return all(has_started_voting(cluster, sid) for sid in monitor.liveness.expected)


def _describe_targets(step: ChaosStep) -> str:
    if step.kind == "partition":
        return step.detail
    targets = [f"n{a}→n{b}" for a, b in step.links] or [f"n{sid}" for sid in step.nodes]
    return " ".join((*targets, step.detail)).strip()


class _PlanTimer:
    """Waits for a plan's steps, and measures the longest time without a leader."""

    def __init__(self, monitor: EventMonitor) -> None:
        self.monitor = monitor
        self.start_s = clock.monotonic()
        self.leaderless_since_s = math.inf
        self.leaderless_max_s = 0.0

    def wait_until(self, at_ms: int) -> None:
        due_s = self.start_s + at_ms / 1000

        def is_due(cluster: ClusterState) -> bool:
            now_s = clock.monotonic()
            if cluster.leader() is None:
                self.leaderless_since_s = min(self.leaderless_since_s, now_s)
                leaderless_s = now_s - self.leaderless_since_s
                self.leaderless_max_s = max(self.leaderless_max_s, leaderless_s)
            else:
                self.leaderless_since_s = math.inf
            return now_s >= due_s

        self.monitor.until(is_due, max(0.0, due_s - clock.monotonic()) + 1.0)


def _begin_step(lab: OpenLab, monitor: EventMonitor, step: ChaosStep) -> None:
    running_sids = lab.nodes(UP, among=step.nodes)
    if step.kind == "kill":
        for sid in running_sids:
            monitor.liveness.expect_exit(sid)
            with monitor.noting(sid, Text("NodeEnded.killed"), action=Action.KILL):
                end_processes(lab, [sid], graceful=False)
            _await_exit(lab, monitor, sid)
    elif step.kind == "crash":
        for sid in cut_power(lab, monitor, running_sids, torn=False):
            _await_exit(lab, monitor, sid)
    elif step.kind == "pause":
        pause_nodes(lab, running_sids, step.for_ms)
        for sid in running_sids:
            monitor.note(sid, Text("NodePaused"), Text("NodePaused.why"), Action.PAUSE)
            monitor.set_paused(sid, paused=True)
    elif running_sids or step.kind not in ("disk", "clock"):
        fault = _inject_fault(lab, step, running_sids)
        params = {"fault": fault, "kind": step.kind, "where": _describe_targets(step)}
        monitor.note(None, Text("chaos.does", params))


def _await_exit(lab: OpenLab, monitor: EventMonitor, sid: int) -> None:
    """Wait for a node to exit; otherwise its restart would be skipped."""
    monitor.until(lambda _cluster: lab.condition(sid) == DOWN, SETTLE_TIMEOUT_S)
    monitor.mark_down(sid)


def _inject_fault(lab: OpenLab, step: ChaosStep, sids: Sequence[int]) -> str:
    """Set a fault on a disk, a clock or some links; return its id."""
    if isinstance(step.fault, NodeFault):
        return set_node_fault(lab, sids, step.fault, step.for_ms)
    assert isinstance(step.fault, LinkFault)
    return set_links(lab, LinkFaultSpec(step.fault, step.links, step.for_ms))


def _end_step(lab: OpenLab, monitor: EventMonitor, step: ChaosStep) -> None:
    """Restart the node that a step killed, or wait for a paused one to resume."""
    (sid,) = step.nodes
    if step.kind == "pause":
        if monitor.until(lambda _cluster: lab.condition(sid) != PAUSED, 2.0):
            monitor.set_paused(sid, paused=False)
            monitor.note(
                sid, Text("NodeResumed"), Text("NodeResumed.alone"), Action.RESUME
            )
    elif lab.startable([sid]):
        _restart(lab, monitor, sid)


def _restart(lab: OpenLab, monitor: EventMonitor, sid: int) -> None:
    files = next_files(lab.runtime, sid, lab.runtime.server_files(sid))
    record_starts(monitor, {sid: files}, lab.command_id)
    lab.start_node(sid)
    monitor.liveness.expect_running(sid)


def _heal_all(lab: OpenLab, monitor: EventMonitor) -> None:
    """Heal every fault, and resume or start every node."""
    with monitor.noting(None, Text("chaos.heals")):
        heal(lab, [fault.id for fault in faults(lab)])
    for sid in lab.topology.sids:
        monitor.set_paused(sid, paused=False)
        if lab.startable([sid]):
            _restart(lab, monitor, sid)
