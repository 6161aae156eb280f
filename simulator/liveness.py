"""Demands progress at the end of a schedule, in two steps of 30 simulated seconds.

1. Only a core is repaired (`simulator.core`). The core must acknowledge a write.
2. Everything is repaired. There must be one leader, every server in sync with it, and
   the sessions of dead clients expired. If a server cannot join because it accepted a
   newer epoch, the leader is killed to force a new epoch, as an operator would do.
"""

from random import Random

from simulator.checkers.violation import Violation
from simulator.clients import OPEN, TIMEOUTS_MS, Client
from simulator.core import FutileWinners, draw_core, is_core
from simulator.faults import Faults
from simulator.host import KILL
from simulator.world import World

RECOVERY_MS = 30_000
POLL_MS = 200


class _Probe(Client):
    """A client that only tries to get one write acknowledged."""

    def __init__(self, world: World) -> None:
        super().__init__(world, -100, Random(world.seed))
        self.busy = False
        self.timeout_ms = max(TIMEOUTS_MS)  # the leader may have a slow disk
        self.attempts = 0

    def begin(self, sids: frozenset[int]) -> None:
        """Start over, using only these servers."""
        self.hosts = [self.world.hosts[sid] for sid in sorted(sids)]
        self.acked = 0
        self.disconnect()

    def try_write(self) -> None:
        """Send a write, unless one is under way or has been acknowledged."""
        if self.state == OPEN and not (self.pending or self.acked):
            self.attempts += 1  # the last one may have been lost with its connection
            self.create(f"/probe{self.attempts}", b"peace")


class Liveness:
    """Repairs a world in two steps, and checks its progress after each."""

    def __init__(self, world: World, faults: Faults, *, adds_faults: bool) -> None:
        """With `adds_faults`, each server outside the core gets one more fault."""
        self.world = world
        self.faults = faults
        self.adds_faults = adds_faults
        self.rng = Random(f"core {world.seed}")
        self.probe = _Probe(world)

    def check(self) -> None:
        """Check that a core serves, and then that all servers recover."""
        world = self.world
        for client in world.clients:
            client.busy = False
            client.reconnect()
        self._check_core_serves(self._repair_core())
        world.report("peace")
        self.faults.repair(frozenset(world.hosts))
        self._check_all_recover()

    def _repair_core(self) -> frozenset[int]:
        world = self.world
        core = draw_core(world, self.rng, frozenset())
        self.faults.repair(core)
        for sid in sorted(world.hosts.keys() - core):
            if self.adds_faults:
                self.faults.add_lasting_fault(world.hosts[sid], self.rng)
            if self.adds_faults or not world.hosts[sid].up:  # else it may be intact
                world.report("unrepaired", sid)
        return core

    def _check_core_serves(self, core: frozenset[int]) -> None:
        world, probe = self.world, self.probe
        probe.begin(core)
        winners = FutileWinners(world)
        end_ms = world.now_ms + RECOVERY_MS
        while not probe.acked:
            if world.now_ms >= end_ms:
                names = ", ".join(f"n{sid}" for sid in sorted(core))
                raise Violation(
                    f"Progress: the connected majority {names} acknowledged no write"
                    f" in {RECOVERY_MS // 1000} s: {_describe_servers(world)}"
                )
            if not is_core(world, core):  # a reconfig was on its way to the leader
                core = draw_core(world, self.rng, core)
                self.faults.repair(core)
                probe.begin(core)
            if winner := winners.poll(core):
                world.report("futile-winner", winner.sid)
                world.kill(winner)
                end_ms = world.now_ms + RECOVERY_MS
            probe.try_write()
            world.run(POLL_MS)

    def _check_all_recover(self) -> None:
        world, probe = self.world, self.probe
        probe.begin(frozenset(world.hosts))
        for _ in range(RECOVERY_MS // POLL_MS):
            probe.try_write()
            world.run(POLL_MS)
            if not probe.acked:
                continue
            is_idle = not any(host.is_writing_log for host in world.hosts.values())
            if world.converged() and is_idle and not self._abandoned_sessions():
                return
            leader = world.leader()
            if leader is not None and world.locked_out_hosts():
                world.crash_and_restart(leader, KILL)
        raise Violation(
            f"Liveness: {RECOVERY_MS // 1000} s after the last fault:"
            f" {_describe_servers(world)};"
            f" probe {'acked' if probe.acked else probe.state};"
            f" {len(self._abandoned_sessions())} dead sessions"
        )

    def _abandoned_sessions(self) -> set[int]:
        """Return the sessions that no live client holds, which should expire."""
        world = self.world
        live_sessions = {client.session for client in (*world.clients, self.probe)}
        return world.checker.agreed_history.model.sessions.keys() - live_sessions


def _describe_servers(world: World) -> str:
    return ", ".join(
        f"n{sid} {host.server.peer.state.name}/{host.server.peer.phase}"
        if host.up
        else f"n{sid} down"
        for sid, host in world.hosts.items()
    )
