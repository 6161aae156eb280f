"""One seeded simulation: its servers, clients, network and clock.

A seed always gives the same run, so it is enough for a bug report. The servers are
complete, from election to client service, and run the node's own log and recovery
code on simulated disks. Faults and clients are drawn from the seed as well.
"""

from collections.abc import Callable
from errno import ENOSPC
from random import Random
from typing import NamedTuple

from node.config.config import Config
from node.members.groups import Groups, read_groups
from node.storage.disk import StorageError
from node.wire.notification import PeerState
from simulator.checkers.protocol import Checker
from simulator.checkers.spec import VoterGroups
from simulator.checkers.violation import Violation
from simulator.clients import Client
from simulator.host import FSYNC_FAILURE, KILL, Crashed, Host, server_spec
from simulator.network import Network
from simulator.scheduler import US_PER_MS, Scheduler

TICK_MS = 400
SIZES = (3, 3, 3, 5, 5, 4, 4, 2)  # voters; only an even number can split into halves
JOINERS = 2  # voters that join by reconfig


class Scenario(NamedTuple):
    """The ensemble's size and settings, chosen before a schedule starts."""

    voters: int
    observers: int
    snap_count: int  # transactions between snapshots
    purging: bool = False  # whether each server removes old files when it starts
    expiring: bool = False  # whether there are containers and TTL nodes
    reconfiguring: bool = False  # whether the last two voters are to join first
    groups: VoterGroups = ()  # of voters, for hierarchical quorums
    relaying: bool = False  # whether followers serve observers
    churning: bool = False  # whether the faults are those of `simulator.churn`

    @classmethod
    def draw(cls, rng: Random, nodes: int = 0) -> "Scenario":
        """Choose a random ensemble size (unless given) and random settings."""
        voters = rng.choice(SIZES)
        observers = rng.choice((0, 0, 1))
        if nodes:
            voters = nodes
            observers = 0
        return cls(voters, observers, rng.choice((20, 60, 100_000)))


class World:
    """The servers, clients, network, disks and clock of one seeded schedule."""

    def __init__(self, seed: int, scenario: Scenario, host: Callable[..., Host]):
        """Build the world; no server is up before `boot_all`."""
        self.scheduler = Scheduler()
        self.later: Callable[..., None] = self.scheduler.later
        self.seed = seed
        self.scenario = scenario
        self.rng = Random(seed)
        network_rng = Random(seed + 1)
        self.network = Network(self.scheduler, network_rng, network_rng.random())
        self.hosts = {
            sid: host(self, _make_config(sid, scenario)) for sid in _sids(scenario)
        }
        self.voters = frozenset(range(1, scenario.voters + 1))
        initial_voters = scenario.voters - (JOINERS if scenario.reconfiguring else 0)
        self.checker = Checker(frozenset(range(1, initial_voters + 1)), scenario.groups)
        self.checker.watch_disks(self.hosts)
        self.clients: list[Client] = []
        self.deaths = 0
        self.faults_over = False
        self.kept_down: set[int] = set()  # servers that do not restart for now

    @property
    def now_ms(self) -> int:
        """The simulated time."""
        return self.scheduler.now_us // US_PER_MS

    def run(self, duration_ms: int) -> None:
        """Advance the simulation by `duration_ms` of virtual time."""
        self.scheduler.run(self.scheduler.now_us + duration_ms * US_PER_MS)

    # --- servers ------------------------------------------------------------------

    def boot_all(self) -> None:
        """Start every server."""
        self.boot(*self.hosts.values())

    def boot(self, *hosts: Host) -> None:
        """Start the servers that are down, repairing any power-cut damage."""
        for host in hosts:
            self._boot(host)

    def _boot(self, host: Host) -> None:
        if host.up or host.sid in self.kept_down:
            return
        try:
            host.boot()
        except Crashed as crash:
            self.crash_and_restart(host, crash.how)
        except OSError as error:
            if self.is_own_error(error):
                raise
            self.crash_and_restart(host, FSYNC_FAILURE)
        except StorageError as error:
            if not host.disk.durable_files:
                raise Violation(
                    f"n{host.sid} refuses its synced disk: {error}"
                ) from error
            host.disk.repair()
            self.report("repaired", host.sid)
            host.die(KILL)
            self.boot(host)
        else:
            host.disk.durable_files = {}  # a later refusal is not the power cut's fault
            self.checker.check_state(host)

    def crash_and_restart(self, host: Host, crash_mode: str) -> None:
        """Crash a server, and restart it after a random delay."""
        self.end(host, crash_mode)
        longest_ms = (50, 400) if self.scenario.churning else (200, 2500)
        downtime_ms = self.rng.randint(10, self.rng.choice(longest_ms))
        self.later(downtime_ms, self.boot, host)

    def end(self, host: Host, crash_mode: str, steps: int = -1) -> None:
        """Crash a server after `steps` steps of its current disk job (-1: random)."""
        if host.up:
            self.deaths += 1
            self.report(crash_mode, host.sid)
            host.die(crash_mode, steps)

    def kill(self, *hosts: Host) -> None:
        """Kill these servers; the data in their disk caches survives."""
        for host in hosts:
            self.end(host, KILL)

    def report(self, kind: str, *sids: int) -> None:
        """Record a fault that was applied to these servers; subclasses show it."""

    def is_own_error(self, error: Exception) -> bool:
        """Return whether an error comes from what runs the servers, not from them."""
        return getattr(error, "errno", 0) == ENOSPC  # the real disk, under a recording

    # --- current state --------------------------------------------------------------

    def leader(self) -> Host | None:
        """Return the serving leader of the newest epoch, if there is one."""
        leading = [
            host
            for host in self.hosts.values()
            if host.up
            and host.server.peer.serving
            and host.server.peer.state is PeerState.LEADING
        ]
        return max(
            leading, key=lambda h: h.server.peer.history.current_epoch, default=None
        )

    def locked_out_hosts(self) -> list[Host]:
        """Return the servers that accepted a newer epoch than the leader's."""
        leader = self.leader()
        if leader is None:
            return []
        epoch = leader.server.peer.history.current_epoch
        return [
            host
            for host in self.hosts.values()
            if host.up
            and not host.server.peer.serving
            and host.server.peer.history.accepted_epoch > epoch
        ]

    def converged(self) -> bool:
        """Return whether all servers are serving and hold the same history."""
        if not all(h.up and h.server.peer.serving for h in self.hosts.values()):
            return False
        zxids = {h.server.peer.history.committed_zxid for h in self.hosts.values()}
        return len(zxids) == 1


def _sids(scenario: Scenario) -> range:
    return range(1, scenario.voters + scenario.observers + 1)


def _make_config(sid: int, scenario: Scenario) -> Config:
    servers = {}
    for number in _sids(scenario):
        role = "participant" if number <= scenario.voters else "observer"
        is_joiner = scenario.reconfiguring and number > scenario.voters - JOINERS
        if is_joiner and number != sid:
            role = "observer"
        if not is_joiner or sid > scenario.voters - JOINERS:
            servers[number] = server_spec(number, role)
    extra_settings = {
        "preAllocSize": "8",
        "snapCount": str(scenario.snap_count),
        "fastleader.maxNotificationInterval": "1000",
    }
    if sid % 2:  # as a leader it sends its tree where others read their log
        extra_settings["snapshotSizeFactor"] = "-1"
    if scenario.expiring:
        extra_settings["extendedTypesEnabled"] = "true"
        extra_settings["znode.container.checkIntervalMs"] = "300"
    if scenario.reconfiguring:
        extra_settings["reconfigEnabled"] = "true"
    if scenario.relaying:
        extra_settings["observerMasterPort"] = "2191"
    if scenario.churning:  # short elections; DIFFs from the log, and many SNAPs
        extra_settings["quorumlab.finalizeWaitMs"] = "30"
        extra_settings["commitLogCount"] = "500" if sid % 3 else "15"
        extra_settings.setdefault("snapshotSizeFactor", "10")
    if scenario.purging:
        extra_settings["autopurge.purgeInterval"] = "1"
    return Config(
        path="simulated",
        data_dir="",
        data_log_dir="",
        client_host="",
        client_port=2181,
        servers=servers,
        my_id=sid,
        tick_ms=TICK_MS,
        init_limit=10,
        sync_limit=4,
        connect_limit=10,
        min_session_ms=2 * TICK_MS,
        max_session_ms=20 * TICK_MS,
        max_client_cnxns=0,
        listen_on_all_ips=False,
        extra=extra_settings,
        key_locations={},
        warnings=(),
        groups=_quorum_groups(scenario),
    )


def _quorum_groups(scenario: Scenario) -> Groups | None:
    lines = {
        f"group.{number}": ":".join(map(str, sorted(group)))
        for number, group in enumerate(scenario.groups, 1)
    }
    return read_groups(lines, range(1, scenario.voters + 1))
