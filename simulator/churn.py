"""Faults that follow the protocol: many short terms, each step of which may be hit.

A handshake or a reconfig takes milliseconds, so a fault at a random time hardly ever
meets one. Here the servers' own events set off the faults. Between them, the ensemble
is kept restless: leaders are replaced with writes in flight, only a bare majority runs,
and each link and disk has a speed of its own.
"""

from collections.abc import Callable
from functools import partial
from itertools import permutations
from random import Random

from node.events import events
from simulator.clients import OPEN
from simulator.core import draw_core
from simulator.drills.steps import other_voters, send_writes
from simulator.faults import Faults
from simulator.host import KILL, POWER_CUT, Host
from simulator.world import World

STEPS = (
    events.ElectionDecided,
    events.LearnerJoined,
    events.EpochProposed,
    events.EpochAccepted,
    events.EpochAcked,
    events.SyncPlanned,
    events.SyncReceived,
    events.NewLeaderReceived,
    events.EpochSaved,
    events.NewLeaderAcked,
    events.LeaderEstablished,
    events.UpToDate,
    events.ConfigProposed,
    events.ConfigActivated,
    events.SnapshotTaken,
)
POLL_MS = 10
LINK_DELAYS_MS = (2, 2, 2, 10, 40)
DISK_DELAYS_MS = (3, 3, 15, 60)
SYNC_STEPS_MAX = 50  # more than a learner's crash points from SyncReceived to its ACK


class Churn:
    """Disturbs a world until its faults are repaired."""

    def __init__(self, world: World, faults: Faults, rng: Random) -> None:
        """Choose the steps that this schedule hits most often."""
        self.world = world
        self.faults = faults
        self.rng = rng
        self.odds = dict.fromkeys(STEPS, 0.01)
        self.odds[events.ConfigProposed] = 0.08
        self.odds |= dict.fromkeys(rng.sample(STEPS, 2), 0.25)
        for host in world.hosts.values():
            host.on_event = partial(self._on_event, host)
        world.later(0, self._await_leader)

    def _on_event(self, host: Host, event: object) -> None:
        odds = self.odds.get(type(event))
        if not odds or self.world.faults_over:
            return
        is_elected = (
            isinstance(event, events.ElectionDecided) and event.leader == host.sid
        )
        if is_elected and self.rng.random() < 0.3:
            self._stall_handshake(host)
        if self.rng.random() >= odds:
            return
        roll = self.rng.random()
        if isinstance(event, events.ConfigProposed | events.UpToDate) and roll > 0.7:
            self._resynchronize(host)
        elif roll < (0.5 if isinstance(event, events.ConfigProposed) else 0.1):
            self._strand(host)
        elif roll < 0.6:  # within the effects of this step
            host.crash_countdown = self.rng.randint(0, 9)
            host.crash_mode = self.rng.choice((KILL, POWER_CUT))
        else:
            hit = self.rng.choice((self._isolate, self._reset, self._restart_some))
            self._later(self.rng.choice((0, 0, 2, 5)), hit, host)

    def _later(self, after_ms: int, action: Callable[..., None], *args: object) -> None:
        self.faults.unless_repaired(after_ms, action, *args)

    def _await_leader(self) -> None:
        """Bring the clients to a new leader at once, and let it serve for a moment."""
        leader = self.world.leader()
        if leader is None:
            self._later(POLL_MS, self._await_leader)
            return
        for client in self.world.clients:
            if client.state != OPEN:
                client.move(leader)
        self._later(
            self.rng.randint(30, self.rng.choice((150, 500))), self._stir, leader
        )

    def _stir(self, leader: Host) -> None:
        """Draw new speeds, and disturb the leader with writes in flight."""
        world, rng = self.world, self.rng
        links = permutations(world.hosts, 2)
        world.network.link_delays_ms = {x: rng.choice(LINK_DELAYS_MS) for x in links}
        for host in world.hosts.values():
            host.slow(rng.choice(DISK_DELAYS_MS))
        for client in world.clients[:3]:
            send_writes(client, rng, 1)
        hits = (
            self._isolate,
            self._strand,
            self._restart_some,
            self._leave_bare_majority,
        )
        self._later(rng.choice((0, 3, 10, 20)), rng.choice(hits), leader)
        self._later(rng.randint(20, 100), self._await_leader)

    def _isolate(self, host: Host) -> None:
        """Hold back what a server sends to some of the others; then reset its links."""
        world, rng = self.world, self.rng
        peers = [sid for sid in world.hosts if sid != host.sid and rng.random() < 0.75]
        cut = [(host.sid, sid) for sid in peers]
        if rng.random() < 0.5:
            cut += [(sid, host.sid) for sid in peers]
        world.network.cut_links(cut)
        self.faults.count("partition", host)
        self._later(rng.randint(20, 600), world.network.restore_links, cut)
        if rng.random() < 0.7:  # else it believes in its role until a timeout
            self._later(
                rng.randint(5, 60), self._reset, rng.choice([host, *self._up()])
            )

    def _strand(self, host: Host) -> None:
        """Let a server's next step reach nobody, perhaps not even its own log."""
        world, rng = self.world, self.rng
        peers = [other for other in world.hosts.values() if other is not host]
        cut = [(host.sid, peer.sid) for peer in peers]
        world.network.cut_links(cut)
        self.faults.count("partition", host)
        if host.up and rng.random() < 0.5:
            host.disk.failing_syncs = 1
        after_ms = rng.randint(10, 80)
        for victim in (*peers, host):
            self._later(after_ms, self._crash, victim)
        self._later(after_ms, world.network.restore_links, cut)

    def _stall_handshake(self, leader: Host) -> None:
        """Hold back one step of all learners, until some of them have begun again."""
        world, rng = self.world, self.rng
        packet = rng.choice(("FOLLOWERINFO", "ACKEPOCH", "ACKEPOCH", "ACK"))
        for host in world.hosts.values():
            link = [(host.sid, leader.sid)]
            if host is leader or not host.up or link[0] in world.network.held_links:
                continue  # a server that is down may return, and overtake the others
            world.network.hold(link, packet)
            after_ms = rng.randint(150, 300)
            if rng.random() < 0.4:
                after_ms = rng.randint(40, 100)
                self._later(after_ms, self._reset, host)
            self._later(after_ms, world.network.release, link)
        self._later(rng.randint(0, 50), world.boot_all)

    def _resynchronize(self, host: Host) -> None:
        """Hold the commits, and crash a learner at any step of another sync."""
        world, rng = self.world, self.rng
        leader = world.leader()
        if leader is None or leader is host:
            return
        links = [(sid, leader.sid) for sid in world.hosts if sid != host.sid]
        links = [link for link in links if link not in world.network.held_links]
        world.network.hold(links, "ACK")
        self._later(rng.randint(150, 400), world.network.release, links)
        leader.server.peer.history.force_snap_sync = rng.random() < 0.7
        steps = rng.randint(0, SYNC_STEPS_MAX)
        host.crash_trigger = "SyncReceived", steps, rng.choice((KILL, POWER_CUT))
        self._later(rng.randint(5, 60), self._reset, host)

    def _crash(self, host: Host) -> None:
        self.world.crash_and_restart(host, self.rng.choice((KILL, POWER_CUT)))

    def _up(self) -> list[Host]:
        return [host for host in self.world.hosts.values() if host.up]

    def _reset(self, host: Host) -> None:
        if host.up and host.reset():
            self.faults.count("reset", host)

    def _restart_some(self, host: Host) -> None:
        """Crash a server, often together with others."""
        share = self.rng.choice((0, 0.3, 1))
        others = other_voters(self.world, host)
        for victim in [host, *(h for h in others if self.rng.random() < share)]:
            self._crash(victim)

    def _leave_bare_majority(self, _leader: Host) -> None:
        """Stop all servers that a quorum can spare, and start the others."""
        world = self.world
        world.kept_down = world.hosts.keys() - draw_core(world, self.rng, frozenset())
        world.kill(*(world.hosts[sid] for sid in sorted(world.kept_down)))
        world.boot_all()
        self._later(self.rng.randint(200, 900), self._start_all)

    def _start_all(self) -> None:
        self.world.kept_down = set()
        self.world.boot_all()
