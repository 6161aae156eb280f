"""Random fault plans: which faults happen in a schedule, and when.

Each schedule draws its own mix, so that some runs are nothing but power cuts and
others nothing but partitions: a mix of everything everywhere finds less (Groce et
al., "Swarm testing", 2012).
"""

from collections.abc import Callable, Iterable, Mapping
from functools import partial
from random import Random
from typing import NamedTuple

from simulator.host import FSYNC_FAILURE, KILL, POWER_CUT, Host
from simulator.network import Links
from simulator.world import World

# These are reported when the process dies, not when they are planned.
CRASH_KINDS = (KILL, POWER_CUT, "ambush", FSYNC_FAILURE)
LASTING_KINDS = (KILL, POWER_CUT, "ambush", "pause", "slow", "partition", "partition")
DISK_DELAYS_MS = (30, 200, 1000)

TRIGGER_EVENTS = (  # events that can start a crash countdown
    "EpochAccepted",
    "EpochProposed",
    "EpochSaved",
    "NewLeaderReceived",
    "SyncReceived",
    "SyncPlanned",
    "UpToDate",
    "LeaderEstablished",
    "ServingClients",
    "TxnsLogged",
    "TxnsProposed",
    "ElectionDecided",
    "StateChanged",
    "SnapshotTaken",
)


class PlannedFault(NamedTuple):
    """One fault in a plan; `roll` seeds the choice of its target and duration."""

    at_ms: int
    kind: str
    roll: int


def draw_plan(rng: Random, for_ms: int, kinds: Iterable[str]) -> list[PlannedFault]:
    """Draw a random plan; the default mix always has crashes and partitions."""
    fault_kinds = list(kinds)
    if not fault_kinds:
        crash = rng.choice(("kill", "power", "ambush"))
        kind_probability = rng.choice((0.2, 0.5, 0.9))
        other_kinds = [kind for kind in KINDS if rng.random() < kind_probability]
        fault_kinds = list(dict.fromkeys((crash, "partition", *other_kinds)))
    plan = []
    for kind in fault_kinds:
        min_count = {"kill": 3, "power": 3, "ambush": 4, "partition": 2}.get(kind, 1)
        for _ in range(rng.randint(min_count, 2 * min_count + 2)):
            at_ms = rng.randint(300, for_ms)
            plan.append(PlannedFault(at_ms, kind, rng.getrandbits(32)))
    return sorted(plan)


class Faults:
    """Injects the faults of a plan into a world, and heals them."""

    def __init__(self, world: World, plan: list[PlannedFault]) -> None:
        """Schedule the plan's faults."""
        self.world = world
        self.injected: dict[str, int] = {}
        for fault in plan:
            world.later(fault.at_ms, self._inject, fault)

    def repair(self, sids: frozenset[int]) -> None:
        """Repair these servers and the links among them; all other faults stay."""
        world = self.world
        world.faults_over = True
        world.kept_down = world.hosts.keys() - sids
        world.network.heal(world.kept_down)
        for sid in sorted(sids):
            host = world.hosts[sid]
            host.crash_countdown = -1
            host.crash_trigger = None
            host.disk.failing_syncs = 0
            host.resume()
            host.slow()
            host.stall_disk(0)
            host.skew_clock(0)
        world.boot_all()

    def add_lasting_fault(self, host: Host, rng: Random) -> None:
        """Add a fault that lasts until this server is repaired."""
        world = self.world
        kind = rng.choice(LASTING_KINDS)
        if kind in (KILL, POWER_CUT):
            world.end(host, kind)
        elif kind == "ambush":
            self._set_crash_trigger(host, rng)
        elif kind == "pause":
            host.pause()
        elif kind == "slow":
            host.slow(rng.choice(DISK_DELAYS_MS))
        else:
            others = [sid for sid in world.hosts if sid != host.sid]
            peers = rng.sample(others, rng.randint(1, len(others)))
            world.network.cut_links(_draw_cut({host.sid}, peers, rng))
        if kind not in CRASH_KINDS:
            world.report(kind, host.sid)

    def unless_repaired(
        self, after_ms: int, action: Callable[..., None], *args: object
    ) -> None:
        """Begin or end a fault later, unless `repair` has been called by then."""

        def act() -> None:
            if not self.world.faults_over:
                action(*args)

        self.world.later(after_ms, act)

    def count(self, kind: str, host: Host) -> None:
        """Count and report an injected fault."""
        self.injected[kind] = self.injected.get(kind, 0) + 1
        if kind not in CRASH_KINDS:
            self.world.report(kind, host.sid)

    def _inject(self, fault: PlannedFault) -> None:
        if self.world.faults_over:
            return
        rng = Random(fault.roll)
        host = self._choose_target(rng)
        if _INJECTORS[fault.kind](self, host, rng):
            self.count(fault.kind, host)

    def _choose_target(self, rng: Random) -> Host:
        """Choose a server to fault: the leader half of the time."""
        leader = self.world.leader()
        if leader is not None and rng.random() < 0.5:
            return leader
        return rng.choice(list(self.world.hosts.values()))

    def _inject_kill(self, host: Host, rng: Random, how: str = KILL) -> bool:
        """Arm a delayed crash on one server, or on several."""
        victims = [host]
        if rng.random() < 0.3:
            hosts = list(self.world.hosts.values())
            victims += rng.sample(hosts, rng.randint(1, len(hosts)))
        running = [victim for victim in dict.fromkeys(victims) if victim.up]
        for victim in running:
            victim.crash_countdown = rng.randint(0, 40)
            victim.crash_mode = how
        return bool(running)

    def _set_crash_trigger(self, host: Host, rng: Random) -> bool:
        crash_kind = rng.choice((KILL, POWER_CUT, POWER_CUT))
        host.crash_trigger = rng.choice(TRIGGER_EVENTS), rng.randint(0, 10), crash_kind
        return True

    def _inject_partition(self, host: Host, rng: Random) -> bool:
        sids = list(self.world.hosts)
        isolated_sids = {host.sid}
        if rng.random() < 0.6 and len(sids) > 1:
            isolated_sids |= set(rng.sample(sids, rng.randint(1, len(sids) // 2)))
        rest = [sid for sid in sids if sid not in isolated_sids]
        if not rest:
            return False
        cut = _draw_cut(isolated_sids, rest, rng)
        network = self.world.network
        network.cut_links(cut)
        self.unless_repaired(rng.randint(300, 4000), network.restore_links, cut)
        return True

    def _inject_reset(self, host: Host, rng: Random) -> bool:
        return host.reset()

    def _inject_delay(self, _host: Host, rng: Random) -> bool:
        network = self.world.network
        network.slow(rng.choice((20, 80, 300)), rng.choice((0.0, 0.1, 0.4)))
        self.unless_repaired(rng.randint(500, 4000), network.slow, 2)
        return True

    def _inject_pause(self, host: Host, rng: Random) -> bool:
        host.pause()
        self.unless_repaired(rng.randint(200, 4000), host.resume)
        return host.up

    def _inject_skew(self, host: Host, rng: Random) -> bool:
        host.skew_clock(rng.randint(-86_400_000, 86_400_000))
        return True

    def _fail_fsync(self, host: Host, _rng: Random) -> bool:
        host.disk.failing_syncs = 1
        return host.up

    def _slow_down_disk(self, host: Host, rng: Random) -> bool:
        host.slow(rng.choice(DISK_DELAYS_MS))
        self.unless_repaired(rng.randint(500, 3000), host.slow)
        return True

    def _disrupt_client(self, host: Host, rng: Random) -> bool:
        if not self.world.clients:
            return False
        client = rng.choice(self.world.clients)
        if rng.random() < 0.5:
            client.disconnect()
            return True
        pairs = [(client.number, host.sid), (host.sid, client.number)]
        cut = pairs if rng.random() < 0.5 else pairs[: rng.randint(1, 2)]
        self.world.network.cut_links(cut)
        outage_ms = rng.randint(300, 4000)
        self.unless_repaired(outage_ms, self.world.network.restore_links, cut)
        return True


def _draw_cut(sids: set[int], peers: list[int], rng: Random) -> Links:
    """Return the links between these servers and their peers, one way or both."""
    outbound = [(sid, peer) for sid in sids for peer in peers]
    inbound = [(peer, sid) for sid, peer in outbound]
    return rng.choice((outbound + inbound, outbound, inbound))


_INJECTORS: Mapping[str, Callable[[Faults, Host, Random], bool]] = {
    "kill": Faults._inject_kill,  # between two effects; its writes survive
    "power": partial(Faults._inject_kill, how=POWER_CUT),  # unsynced writes may be lost
    "ambush": Faults._set_crash_trigger,  # a crash soon after a certain event
    "partition": Faults._inject_partition,  # one way or both; partitions overlap
    "reset": Faults._inject_reset,  # a server's quorum connections break
    "delay": Faults._inject_delay,  # messages take long, votes get lost
    "pause": Faults._inject_pause,  # a server is paused, then resumed
    "clock": Faults._inject_skew,  # a server's wall clock jumps
    "fsync": Faults._fail_fsync,  # a sync fails: the server ends and recovers
    "slow": Faults._slow_down_disk,  # disk jobs are slow
    "client": Faults._disrupt_client,  # a client is disconnected or cut off
}
KINDS = tuple(_INJECTORS)
