"""One simulated machine: a real `Server`, its links, and the world as it sees it.

A fuse is a countdown to a crash. If one is set, each call from the server to its world
decrements it; at zero the process dies on the spot, between two effects of one list or
in the middle of a disk operation.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from random import Random
from typing import Any, Protocol

from node import events, members
from node.broadcast.effects import UPSTREAM
from node.clients.connection import OPEN, Connection
from node.config import Config
from node.effects import Note, note
from node.quorum import Ensemble
from node.server import Server
from node.settings import started
from node.storage.snapshot import StreamReader
from node.storage.store import Store, StoreEnvironment
from node.wire.notification import Notification
from node.wire.quorum import PacketType, Run
from simulator.checkers import Checker
from simulator.disk import SimDisk, SimWorker
from simulator.network import USUAL_MS, Channel, Down, Frames, Network

KILL, POWER = "kill", "power"  # how a process ends: does the cache survive?
EIO = "fsync"
Entry = tuple[int, Callable[..., None], tuple[object, ...]]  # life, act, arguments


def member(sid: int, role: str = members.PARTICIPANT) -> members.Server:
    """Return a server's line in every configuration."""
    return members.Server(sid, f"n{sid}", 2888 + sid, 3888 + sid, role, "", 2181)


class Died(Exception):
    """The process ends here; `how` says what becomes of the disk's cache."""

    def __init__(self, how: str) -> None:
        """`how`: by a kill, a power cut or a failed fsync."""
        super().__init__(how)
        self.how = how


class HostWorld(Protocol):
    """The world as a simulated server or client sees it."""

    now_ms: int
    chance: Random
    network: Network
    checker: Checker
    hosts: "dict[int, Host]"

    def later(self, after_ms: int, act: Callable[..., None], *args: Any) -> None:
        """Schedule an action."""

    def published(self, host: "Host", published: Note, name: str) -> None:
        """Show an event to the checkers, and to the narrator if there is one."""

    def died(self, host: "Host", how: str) -> None:
        """End a process whose fuse has run out, and restart it soon."""


class Host:
    """A machine with a disk that outlives its processes."""

    def __init__(self, world: HostWorld, config: Config) -> None:
        self.world = world
        self.config = config
        self.sid = config.my_id
        self.disk = SimDisk(self.burn)
        self.nonce = lambda: f"{world.chance.getrandbits(64):x}"  # for logins
        self.up = False
        self.life = 0  # what is meant for an older life is lost
        self.inbox: deque[Entry] | None = None  # what a paused server will find
        self.skew_ms = 0  # of the wall clock
        self.slow_ms = USUAL_MS  # how much longer a disk job may take
        self.fuse = -1  # so many calls until the process dies; -1: no countdown
        self.fuse_how = KILL
        self.ambush: tuple[str, int, str] | None = None  # starts the countdown
        self.port_taken = False  # by somebody outside the ensemble
        self.token = 0  # of the latest timer that was set
        self.workers: tuple[SimWorker, ...] = ()

    @property
    def disks(self) -> Mapping[int, SimDisk]:
        """Return the disks of all servers, by sid."""
        return {sid: host.disk for sid, host in self.world.hosts.items()}

    # --- life -------------------------------------------------------------------

    def boot(self) -> None:
        """Start a process on what the disk holds; StorageError if it refuses."""
        self.life += 1
        self.up = True
        self.seq = 0  # events of this life
        self.because_ids: tuple[str, ...] = ()
        self.links: dict[int, Link] = {}
        self.link_count = UPSTREAM
        self.listening = ""  # a leader for "learners", a follower for "observers"
        self.timers: dict[str, int] = {}
        self.settling = False
        self.clients: dict[Connection, Channel] = {}  # the way back to each
        self.frames: defaultdict[Connection, Frames] = defaultdict(Frames)
        self.publish(note(started(self.config, self.life)))
        self.store = self.open_store(self.config, self)
        self.server = Server(self.config, self)
        self.server.boot()
        self.later(self.config.tick_ms // 2, self._half_tick)

    def open_store(self, config: Config, owner: Any) -> Store:
        """Return a store on this machine's disk; it reports to `owner`."""
        self.workers = SimWorker(self._disk_job), SimWorker(self._disk_job)
        env = StoreEnvironment(
            snap_disk=self.disk,
            log_disk=self.disk,
            syncer=self.workers[0],
            snapper=self.workers[1],
            publish=owner.publish,
            fail=owner.disk_failed,
            logged=owner.logged,
            settle=owner.settle,
            now_ms=self.now_ms,
            draw=lambda most: self.world.chance.randint(0, most),
        )
        return Store(config, env)

    def _disk_job(self, act: Callable[..., None], *args: object) -> None:
        self.burn()
        self.later(1 + self.world.chance.randint(0, self.slow_ms), act, *args)

    def die(self, how: str, steps: int = -1) -> None:
        """End the process this many steps into a disk job; -1 picks at random."""
        chance = self.world.chance
        self.fuse = -1
        self.ambush = None
        for worker in self.workers:
            if worker.job is not None and how != EIO:
                self._interrupt(worker, chance.randint(0, 6) if steps < 0 else steps)
        self.up = False
        self.inbox = None
        if how != KILL:
            self.disk.lose_power(chance)
        self.disk.failing_syncs = 0
        self._disconnect(how)

    def _disconnect(self, how: str) -> None:
        late_ms = self.world.chance.randint(0, 1500) if how == POWER else 0
        for link in list(self.links.values()):
            link.break_off("closed", losing=how == POWER, after_ms=late_ms)
        for channel in self.clients.values():
            channel.end(Down("closed"), losing=how == POWER, after_ms=late_ms)

    def _interrupt(self, worker: SimWorker, steps: int) -> None:
        """Run only part of a worker's current job."""
        self.fuse = steps
        with suppress(Died, OSError):  # in the middle of it
            worker.finish()
        self.fuse = -1

    def run(self, life: int, act: Callable[..., None], *args: object) -> None:
        """Run an action in that incarnation of the process, then check it."""
        if life != self.life or not self.up:
            return
        if self.inbox is not None:
            self.inbox.append((life, act, args))
            return
        try:
            act(*args)
        except Died as died:
            self.world.checker.look(self, dying=True)
            self.world.died(self, died.how)
        else:
            self.world.checker.look(self)

    def pause(self) -> None:
        """Pause the process; everything waits."""
        if self.inbox is None:
            self.inbox = deque()

    def resume(self) -> None:
        """Resume, and handle the backlog in order."""
        waiting = self.inbox
        self.inbox = None
        for life, act, args in waiting or ():
            self.run(life, act, *args)

    def slow(self, by_ms: int = USUAL_MS) -> None:
        """Set how much longer a disk job may take."""
        self.slow_ms = by_ms

    def skew(self, by_ms: int) -> None:
        """Set how far off the wall clock is."""
        self.skew_ms = by_ms

    def reset(self) -> bool:
        """Break the quorum connections; return whether there were any."""
        links = list(self.links.values())
        for link in links:
            link.break_off("reset", losing=True)
            self.later(0, self.server.link_down, link.number, "reset")
        return bool(links)

    def later(self, after_ms: int, act: Callable[..., None], *args: object) -> None:
        """Schedule an action, to run only if this process is still alive."""
        self.world.later(after_ms, self.run, self.life, act, *args)

    def burn(self) -> None:
        """Count the fuse down by one step."""
        if self.fuse >= 0:
            self.fuse -= 1
            if self.fuse < 0:
                raise Died(self.fuse_how)

    def _half_tick(self) -> None:
        self.later(self.config.tick_ms // 2, self._half_tick)
        self.server.half_tick()

    def logged(self, first: int, last: int, txns: int) -> None:
        """The disk holds these transactions now."""
        self.server.logged(first, last, txns)

    def disk_failed(self, error: OSError) -> None:
        """End the process."""
        self.publish(note(events.NodeStopped(f"disk: {error}", 10)))
        raise Died(EIO)

    # --- the environment, as `node.environment` names it ----------------------------

    def now_ms(self) -> int:
        """Return the simulated time."""
        return self.world.now_ms

    def wall_ms(self) -> int:
        """Return a wall clock that may jump."""
        return 1_700_000_000_000 + self.world.now_ms + self.skew_ms

    def publish(self, published: Note, message_id: str = "") -> str:
        """Let the checkers see an event; an ambush may wait for it."""
        self.burn()
        self.seq += 1
        name = message_id or f"{self.sid}.{self.life}.{self.seq}"
        self.world.published(self, published, name)
        self.because_ids = (name,)
        self.spring(published.event)
        return name

    def spring(self, event: object) -> None:
        """Light the fuse if an ambush waits for this event."""
        if self.ambush and type(event).__name__ == self.ambush[0]:
            _, self.fuse, self.fuse_how = self.ambush
            self.ambush = None

    def because(self, cause: tuple[str, ...]) -> None:
        """Name the cause of the events that follow."""
        self.because_ids = cause

    def set_timer(self, name: str, after_ms: int) -> None:
        """Set a timer that wakes the server."""
        self.burn()
        self.token += 1
        self.timers[name] = self.token
        self.later(after_ms, self._fire, name, self.token)

    def stop_timer(self, name: str) -> None:
        """Cancel a timer."""
        self.timers.pop(name, None)

    def _fire(self, name: str, token: int) -> None:
        if self.timers.get(name) == token:
            del self.timers[name]
            self.server.fire(name)

    def settle_soon(self) -> None:
        """Settle once everything that is ready now has been handled."""
        if not self.settling:
            self.settling = True
            self.later(0, self.settle)

    def publish_soon(self) -> None:
        """Leave it to the next step: virtual time passes by steps alone."""

    def settle(self) -> None:
        """Let the server empty its queues."""
        self.settling = False
        self.server.settle()

    def configure(self, committed: Ensemble, last_seen: Ensemble) -> None:
        """Save the membership, which outlives the process."""
        self.burn()
        self.config = self.config._replace(
            servers={one.sid: one for one in committed.servers},
            version=committed.version,
            groups=committed.quorum.groups,
            next_ensemble=last_seen if last_seen != committed else None,
        )

    def tell(self, to: int, notification: Notification) -> None:
        """Send a vote."""
        self.burn()
        peer = self.world.hosts.get(to)
        if peer is None:
            return
        self.world.checker.notified(self, notification)

        def hear() -> None:
            peer.run(peer.life, peer.hear, self.sid, notification)

        self.world.network.notify(self.sid, to, hear)

    def hear(self, sid: int, notification: Notification) -> None:
        """Receive a vote."""
        self.world.checker.coverage.heard(self.server.peer, notification)
        self.server.heard(sid, notification, "")

    def send(self, links: tuple[int, ...], runs: Sequence[Run]) -> None:
        """Queue packets."""
        self.burn()
        for run in runs:
            self.world.checker.sent(self, run)
        for link in filter(None, map(self.links.get, links)):
            link.out += runs

    def send_tree(self, link: int, chunks: Iterator[bytes]) -> None:
        """Stream a tree to a learner."""
        self.burn()
        if link in self.links:
            self.links[link].send_tree(chunks)

    def listen(self, *, observers: bool) -> None:
        """Accept learners from now on, unless somebody else has the port."""
        if self.port_taken:
            self.server.listen_failed(f"n{self.sid}", 2888, "Address already in use")
            return
        self.listening = "observers" if observers else "learners"
        self.server.listening()

    def dial(self, sid: int, *, follower: bool) -> None:
        """Call a leader or a follower; it takes a moment, and may fail."""
        peer = self.world.hosts[sid]
        listening = "observers" if follower else "learners"
        self.later(1 + 2 * self.world.network.delay_ms(), self._dialed, peer, listening)

    def _dialed(self, peer: "Host", listening: str) -> None:
        if self.server.peer.called != peer.sid or UPSTREAM in self.links:
            return  # an older call
        cut = self.world.network.cut
        away = cut(self.sid, peer.sid) or cut(peer.sid, self.sid)
        if away or not peer.up or peer.listening != listening:
            self.server.dial_failed(f"n{peer.sid}", 2888, "Connection refused")
            return
        self.publish(note(events.LeaderDialed(peer.sid, f"n{peer.sid}", 2888)))
        connect(self, peer)

    def hang_up(self, link: int) -> None:
        """Close one link."""
        self.burn()
        if link in self.links:
            self.links[link].hang_up()

    def close_links(self) -> None:
        """Close all links and the quorum port."""
        self.burn()
        self.listening = ""
        for link in list(self.links.values()):
            link.hang_up()

    def flush(self) -> None:
        """Send what is queued for peers and clients."""
        for link in list(self.links.values()):
            link.flush()
        service = self.server.service
        while service.dirty:
            conn, _ = service.dirty.popitem()
            self._flush_client(conn)

    # --- clients ----------------------------------------------------------------

    def accept(self, address: str, answers: Channel) -> Connection | None:
        """Accept a client's connection."""
        conn = self.server.service.connect(address, self.world.now_ms)
        if conn is not None:
            self.clients[conn] = answers
        return conn

    def feed(self, conn: Connection, chunk: bytes | Down) -> None:
        """Bytes came from a client, or the end of its connection."""
        if conn not in self.clients:
            return
        if isinstance(chunk, Down):
            del self.clients[conn]
            self.server.service.disconnect(conn)
        else:
            whole = self.frames[conn].feed(chunk)
            if whole and conn.state == OPEN and not conn.closing:
                self.world.checker.client_heard(self, conn.session)
            self.server.service.feed(conn, chunk, self.world.now_ms)
        self.settle_soon()

    def _flush_client(self, conn: Connection) -> None:
        if conn not in self.clients:
            return
        channel = self.clients[conn]
        if conn.out:
            channel.send(b"".join(conn.out))
            conn.out.clear()
        if conn.closing:
            del self.clients[conn]
            channel.end(Down("closed"), losing=False)
            self.later(0, self.server.service.disconnect, conn)


class Link:
    """One server's end of a quorum connection, as `node.shell.quorum_port` has it."""

    def __init__(self, host: Host, number: int, peer: int) -> None:
        """Link UPSTREAM (0) is ours to the leader; others are learners'."""
        self.host = host
        self.number = number
        self.peer = peer
        self.channel: Channel
        self.out: list[Run] = []
        self.chunks: Iterator[bytes] | None = None  # of a tree that is being sent
        self.reader: StreamReader | None = None
        self.tree_zxid = 0

    def flush(self) -> None:
        """Send what is queued, unless a tree has to go first."""
        if self.out and self.chunks is None:
            passing = self.host.world.network.begins(self.channel.ends, self.out)
            for part in (self.out[:passing], self.out[passing:]):
                if part:
                    self.channel.send(part)
            self.out = []

    def send_tree(self, chunks: Iterator[bytes]) -> None:
        """Stream a tree in chunks; queued packets wait behind it."""
        self.flush()
        self.chunks = chunks
        self.stream()

    def stream(self) -> None:
        """Send one more piece."""
        if self.chunks is None:
            return
        chunk = next(self.chunks, None)
        if chunk is None:
            self.chunks = None
            self.flush()
        else:
            self.channel.send(chunk)
            self.host.server.tree_moved(self.number)
            self.host.later(1, self.stream)

    def hang_up(self) -> None:
        """End the connection; our owner knows."""
        if self.chunks is None:
            self.flush()
        self.break_off("closed", losing=False)

    def break_off(self, why: str, *, losing: bool, after_ms: int = 0) -> None:
        """End it at our end; the peer will hear."""
        self.host.links.pop(self.number, None)
        self.chunks = None
        self.channel.end(Down(why), losing=losing, after_ms=after_ms)

    def arrived(self, item: Any) -> None:
        """Deliver an item, unless it was meant for an earlier incarnation."""
        self.host.run(self.host.life, self._take, item)

    def _take(self, item: Any) -> None:
        if self.host.links.get(self.number) is not self:
            return
        if isinstance(item, Down):
            self.break_off("closed", losing=False)
            self.host.server.link_down(self.number, item.why)
        elif isinstance(item, bytes):
            self._read_tree(item)
        else:
            self._read_packets(item)
        self.host.settle_soon()

    def _read_packets(self, sent: list[Run]) -> None:
        for run in self.host.world.network.parted(sent):
            if self.host.links.get(self.number) is not self:
                return  # an earlier packet made us hang up
            if run.type == PacketType.SNAP:
                self.reader = StreamReader()
                self.tree_zxid = run.zxid
            self.host.world.checker.received(self.host, self.number, run)
            self.host.server.received(self.number, run)

    def _read_tree(self, chunk: bytes) -> None:
        assert self.reader is not None, "a tree without SNAP"
        rest = self.reader.feed(chunk)
        self.host.server.tree_moved(self.number)
        if rest is not None:
            tree = self.reader.tree
            self.reader = None
            self.host.server.tree_received(self.number, self.tree_zxid, tree)


def connect(learner: Host, leader: Host) -> None:
    """Join two servers by a quorum connection."""
    network = learner.world.network
    leader.link_count += 1
    here = Link(learner, UPSTREAM, leader.sid)
    there = Link(leader, leader.link_count, learner.sid)
    here.channel = Channel(network, (learner.sid, leader.sid), there.arrived)
    there.channel = Channel(network, (leader.sid, learner.sid), here.arrived)
    learner.links[UPSTREAM] = here
    leader.links[there.number] = there
    leader.run(leader.life, leader.server.link_up, there.number)
    learner.run(learner.life, learner.server.link_up, UPSTREAM)
