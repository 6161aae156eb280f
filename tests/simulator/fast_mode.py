"""Runs fault schedules on the node's state machines, without I/O or a lab.

The faults, drills, clients and checkers are those of `labctl sim`. Without ports and
recordings a schedule is much cheaper, so the tests can run thousands of them.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import groupby, zip_longest
from operator import itemgetter
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from node.broadcast import effects
from node.clients import connection
from node.clients.connection import Connection
from node.config.config import Config
from node.config.dynamic_files import NEXT_SUFFIX, members_for_restart, version_of
from node.effects import Note, note
from node.events import events
from node.events.events import Record
from node.members.quorum import Ensemble, read_ensemble
from node.server import Server
from node.settings import started_event
from node.shell.config_files import ConfigFiles
from node.storage.snapshot import StreamReader
from node.wire.notification import Notification
from node.wire.quorum import BROADCAST_TYPES, Batch, PacketType
from simulator.disk import SimDisk
from simulator.drills.play import VOTERS_BY_DRILL
from simulator.host import (
    FSYNC_FAILURE,
    KILL,
    POWER_CUT,
    Crashed,
    Host,
    HostWorld,
    server_spec,
)
from simulator.network import (
    NORMAL_DELAY_MS,
    Channel,
    ConnectionClosed,
    FrameDecoder,
    Network,
)
from simulator.schedule import FaultKinds, Result, play
from simulator.world import Scenario, World


class Listener(NamedTuple):
    """A listener for server events and injected faults."""

    on_record: Callable[[Record], None]
    on_action: Callable[[int, str, tuple[int, ...]], None]  # at_ms, kind, servers


# Servers 4 and 5 form a quorum but 1, 2 and 3 do not, unlike in a head count.
GROUPS = (frozenset((1, 2, 3)), frozenset((4,)), frozenset((5,)))


def run_schedule(
    seed: int,
    *,
    nodes: int = 0,
    kinds: FaultKinds = None,
    biased: bool = True,
    purging: bool = False,
    expiring: bool = False,
    reconfiguring: bool = False,
    grouped: bool = False,
    relaying: bool = False,
    churning: bool = False,
    drill: str = "",
    listener: Listener | None = None,
) -> Result:
    """Run one schedule to its end, or to the first violated guarantee.

    `nodes` is the number of voters (0: random).  See `simulator.schedule.play` for
    `kinds`, `biased` and `drill`.  The flags add features: `purging` deletes old
    snapshots and logs, `expiring` adds container and TTL nodes, `reconfiguring` adds
    reconfigs, `grouped` uses hierarchical quorums, `relaying` adds three observers that
    connect to followers, and `churning` aims the faults at the protocol's steps.
    """
    rng = Random(seed)
    voters = nodes or VOTERS_BY_DRILL.get(drill, 0)
    scenario = Scenario.draw(rng, voters)
    if reconfiguring:
        scenario = Scenario(5, 0, scenario.snap_count, reconfiguring=True)
    elif grouped:
        scenario = Scenario(5, 0, scenario.snap_count, groups=GROUPS)
    elif relaying:
        scenario = Scenario(3, 3, scenario.snap_count, relaying=True)
    scenario = scenario._replace(purging=purging, expiring=expiring, churning=churning)
    return play(FastWorld(seed, scenario, listener), rng, kinds, drill, biased=biased)


class FastWorld(World):
    """A simulation of servers without ports or recordings."""

    def __init__(
        self, seed: int, scenario: Scenario, listener: Listener | None = None
    ) -> None:
        super().__init__(seed, scenario, FastHost)
        self.listener = listener
        self.vote_arrivals_ms: dict[tuple[int, int], int] = {}  # by sender and receiver

    def send_vote(
        self, sender: int, receiver: int, deliver: Callable[[], None]
    ) -> None:
        """Deliver a vote after the sender's earlier ones, unless it gets lost."""
        network = self.network
        if (
            network.cut(sender, receiver)
            or network.rng.random() < network.loss_probability
        ):
            return
        previous_ms = self.vote_arrivals_ms.get((sender, receiver), 0)
        at_ms = max(self.now_ms + network.delay_ms((sender, receiver)), previous_ms)
        self.vote_arrivals_ms[sender, receiver] = at_ms
        self.later(at_ms - self.now_ms, deliver)

    def published(self, host: Host, published: Note, name: str) -> None:
        """Show an event to the checkers, and to the narrator if there is one."""
        record = Record(
            name,
            "sim",
            host.sid,
            str(host.incarnation),
            host.seq,
            float(self.now_ms),
            tuple(c for c in published.cause if c) or host.cause_ids,
            published.src,
            published.event,
        )
        self.checker.on_event(host, record)
        if self.listener is not None:
            self.listener.on_record(record)

    def report(self, kind: str, *sids: int) -> None:
        """Pass an injected fault or other external action to the narrator."""
        if self.listener is not None:
            self.listener.on_action(self.now_ms, kind, sids)


class FastHost(Host):
    """A simulated host that provides its server's disk, clock and network."""

    streams_events = True
    skew_ms = 0  # wall clock offset
    port_taken = False  # by a third-party process
    token = 0  # of the latest timer that was set

    def __init__(self, world: HostWorld, config: Config) -> None:
        super().__init__(world, config)
        self.config_disk = SimDisk(lambda: None)
        self.config_disk.replace(config.path, b"")
        self.config_disk.crash_point = self.crash_point
        self.config_disk.on_change = self._read_members
        self.config_files = ConfigFiles(config, self.config_disk)

    def nonce(self) -> str:
        return f"{self.world.rng.getrandbits(64):x}"

    def boot(self) -> None:
        """Start the server from its disk; raise StorageError if recovery fails."""
        self.config_disk.sync(
            self.config.path
        )  # a killed process may have left a rename
        self._readmit_if_removed()
        self.incarnation += 1
        self.up = True
        self.seq = 0  # events of this life
        self.cause_ids: tuple[str, ...] = ()
        self.links: dict[int, Link] = {}
        self.link_count = effects.UPSTREAM
        self.listening = ""  # a leader for "learners", a follower for "observers"
        self.timers: dict[str, int] = {}
        self.settle_scheduled = False
        self.clients: dict[Connection, Channel] = {}  # the way back to each
        self.frames: defaultdict[Connection, FrameDecoder] = defaultdict(FrameDecoder)
        self.publish(note(started_event(self.config, self.incarnation)))
        self.store = self.open_store(self.config, self)
        self.server = Server(self.config, self)
        self.server.boot()
        self.later(self.config.tick_ms // 2, self._on_half_tick)

    def _disconnect(self, mode: str) -> None:
        if mode != KILL and self.config_disk.journal:
            self.config_disk.lose_power(self.world.rng)
        delay_ms = self.world.rng.randint(0, 1500) if mode == POWER_CUT else 0
        for link in list(self.links.values()):
            link.abort_stream(
                "closed", drop_in_flight=mode == POWER_CUT, after_ms=delay_ms
            )
        for channel in self.clients.values():
            channel.end(
                ConnectionClosed("closed"),
                drop_in_flight=mode == POWER_CUT,
                after_ms=delay_ms,
            )

    def slow(self, by_ms: int = NORMAL_DELAY_MS) -> None:
        """Set the extra delay of disk jobs."""
        self.disk_delay_max_ms = by_ms

    def skew_clock(self, by_ms: int) -> None:
        """Set the wall clock's offset."""
        self.skew_ms = by_ms

    def reset(self) -> bool:
        """Break the quorum connections; return whether there were any."""
        links = list(self.links.values())
        for link in links:
            link.abort_stream("reset", drop_in_flight=True)
            self.later(0, self.server.link_down, link.number, "reset")
        return bool(links)

    def later(
        self, after_ms: int, callback: Callable[..., None], *args: object
    ) -> None:
        """Schedule an action, to run only if this process is still alive."""
        self.world.later(after_ms, self.run, self.incarnation, callback, *args)

    def _on_half_tick(self) -> None:
        self.later(self.config.tick_ms // 2, self._on_half_tick)
        self.server.half_tick()

    def logged(self, first: int, last: int, txns: int) -> None:
        """Report that these transactions are durable."""
        self.server.txn_ranges.logged.add(first, last, txns)

    def disk_failed(self, error: OSError) -> None:
        """Crash the server after a disk failure."""
        self.publish(note(events.NodeStopped(f"disk: {error}", 10)))
        raise Crashed(FSYNC_FAILURE)

    # --- the environment, as `node.environment` names it ----------------------------

    def now_ms(self) -> int:
        """Return the simulated time."""
        return self.world.now_ms

    def wall_ms(self) -> int:
        """Return a wall clock that may jump."""
        return 1_700_000_000_000 + self.world.now_ms + self.skew_ms

    def publish(self, published: Note, message_id: str = "") -> str:
        """Pass an event to the checkers and the crash triggers."""
        self.crash_point()
        self.seq += 1
        name = message_id or f"{self.sid}.{self.incarnation}.{self.seq}"
        self.world.published(self, published, name)
        self.cause_ids = (name,)
        self.check_crash_trigger(published.event)
        return name

    def because(self, cause: tuple[str, ...]) -> None:
        """Name the cause of the events that follow."""
        self.cause_ids = cause

    def set_timer(self, name: str, after_ms: int) -> None:
        """Set a timer that wakes the server."""
        self.crash_point()
        self.token += 1
        self.timers[name] = self.token
        self.later(after_ms, self._fire_timer, name, self.token)

    def stop_timer(self, name: str) -> None:
        """Cancel a timer."""
        self.timers.pop(name, None)

    def _fire_timer(self, name: str, token: int) -> None:
        if self.timers.get(name) == token:
            del self.timers[name]
            self.server.fire(name)

    def settle_soon(self) -> None:
        """Schedule `settle` after all currently ready events have been handled."""
        if not self.settle_scheduled:
            self.settle_scheduled = True
            self.later(0, self.settle)

    def publish_soon(self) -> None:
        """Do nothing: virtual time advances only between steps."""

    def settle(self) -> None:
        """Let the server empty its queues."""
        self.settle_scheduled = False
        self.server.settle()

    def run_in_background(self, job: Callable[[], Any], on_done: Callable) -> None:
        """Run a job that reads the disk, while the server goes on."""
        self._disk_job(lambda: on_done(job()))

    def configure(self, committed: Ensemble, last_seen: Ensemble) -> None:
        """Save the membership; while we serve, in the log's worker, as a node does."""
        save = partial(self.config_files.save, committed, last_seen)
        if self.server.service.serving:
            self.store.run_before_next_write(save, lambda _error: None)
        else:
            save()

    def _readmit_if_removed(self) -> None:
        """Prepare a removed server as `labctl add` does, or else as our image does."""
        configs = (host.config for host in self.world.hosts.values())
        newest = max(configs, key=lambda config: config.version)
        is_removed = self.config.version and self.sid not in newest.servers
        if is_removed and self.world.rng.random() < 0.5:
            known = newest.membership()
        elif self.sid not in self.config.servers:
            known = self.config.membership()
        else:
            return
        members = read_ensemble(members_for_restart(known, server_spec(self.sid)))
        self.config_disk.replace(self.config.path, b"")  # zoo.cfg is written anew
        self.config_files.save(members, self.config.next_ensemble or members)

    def _read_members(self) -> None:
        """Take the members from the files that a power cut would leave."""
        files = self.config_disk.journaled_files
        texts = {name: file.durable.decode() for name, file in files.items()}
        config = self.config
        if name := Path(texts[config.path].strip()).name:  # of the dynamic file
            members = read_ensemble(texts[name])
            config = config._replace(
                servers={server.sid: server for server in members.servers},
                version=version_of(name),
                groups=members.quorum.groups,
            )
        proposed = read_ensemble(texts.get(config.path + NEXT_SUFFIX, ""))
        is_pending = proposed.version > config.version
        self.config = config._replace(next_ensemble=proposed if is_pending else None)
        self.world.checker.on_members_changed(self.sid)

    def send_vote(self, receiver: int, notification: Notification) -> None:
        """Send a vote."""
        self.crash_point()
        peer = self.world.hosts.get(receiver)
        if peer is None:
            return
        self.world.checker.on_vote_sent(self, notification)

        def deliver() -> None:
            peer.run(peer.incarnation, peer.receive, self.sid, notification)

        self.world.send_vote(self.sid, receiver, deliver)

    def receive(self, sid: int, notification: Notification) -> None:
        """Receive a vote."""
        self.world.checker.coverage.heard(self.server.peer, notification)
        self.server.vote_received(sid, notification, "")

    def send(self, links: tuple[int, ...], batches: Sequence[Batch]) -> None:
        """Queue packets on these links."""
        self.crash_point()
        for run in batches:
            self.world.checker.sent(self, run)
        for link in filter(None, map(self.links.get, links)):
            link.out += batches

    def send_tree(self, link: int, chunks: Iterator[bytes]) -> None:
        """Stream a tree to a learner."""
        self.crash_point()
        if link in self.links:
            self.links[link].send_tree(chunks)

    def listen(self, *, observers: bool) -> None:
        """Start accepting learners, unless the port is taken."""
        if self.port_taken:
            self.server.listen_failed(f"n{self.sid}", 2888, "Address already in use")
            return
        self.listening = "observers" if observers else "learners"
        self.server.listening()

    def dial(self, sid: int, *, follower: bool) -> None:
        """Connect to a leader or a follower, after a delay; it may fail."""
        peer = self.world.hosts[sid]
        listening = "observers" if follower else "learners"
        delay_ms = 1 + 2 * self.world.network.delay_ms((self.sid, sid))
        self.later(delay_ms, self._on_dialed, peer, listening)

    def _on_dialed(self, peer: "FastHost", listening: str) -> None:
        if self.server.peer.upstream_sid != peer.sid or effects.UPSTREAM in self.links:
            return  # an older call
        cut = self.world.network.cut
        is_cut = cut(self.sid, peer.sid) or cut(peer.sid, self.sid)
        if is_cut or not peer.up or peer.listening != listening:
            self.server.dial_failed(f"n{peer.sid}", 2888, "Connection refused")
            return
        self.publish(note(events.LeaderDialed(peer.sid, f"n{peer.sid}", 2888)))
        connect(self, peer)

    def disconnect(self, link: int) -> None:
        """Close one quorum connection."""
        self.crash_point()
        if link in self.links:
            self.links[link].disconnect()

    def close_links(self) -> None:
        """Close all links and the quorum port."""
        self.crash_point()
        self.listening = ""
        for link in list(self.links.values()):
            link.disconnect()

    def flush(self) -> None:
        """Send what is queued for peers and clients."""
        for link in list(self.links.values()):
            link.flush()
        service = self.server.service
        while service.dirty:
            conn, _ = service.dirty.popitem()
            self._flush_client(conn)

    # --- clients ----------------------------------------------------------------

    def accept(self, address: str, reply_channel: Channel) -> Connection | None:
        """Accept a client's connection."""
        conn = self.server.service.connect(address, self.world.now_ms)
        if conn is not None:
            self.clients[conn] = reply_channel
        return conn

    def feed(self, conn: Connection, chunk: bytes | ConnectionClosed) -> None:
        """Handle bytes from a client, or the end of its connection."""
        if conn not in self.clients:
            return
        if isinstance(chunk, ConnectionClosed):
            del self.clients[conn]
            self.server.service.disconnect(conn)
        else:
            frames = self.frames[conn].feed(chunk)
            if frames and conn.state == connection.OPEN and not conn.closing:
                self.world.checker.on_client_request(self, conn.session)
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
            channel.end(ConnectionClosed("closed"), drop_in_flight=False)
            self.later(0, self.server.service.disconnect, conn)


class Link:
    """One end of a simulated quorum connection, like `node.shell.quorum_port`'s."""

    def __init__(self, host: FastHost, number: int, peer: int) -> None:
        """Link number UPSTREAM (0) leads to the leader; others lead to learners."""
        self.host = host
        self.number = number
        self.peer = peer
        self.channel: Channel
        self.out: list[Batch] = []
        self.chunks: Iterator[bytes] | None = None  # of a tree that is being sent
        self.reader: StreamReader | None = None
        self.tree_zxid = 0

    def flush(self) -> None:
        """Send the queued packets, unless a snapshot must be sent first."""
        if self.out and self.chunks is None:
            expiring = _count_before_hold(
                self.host.world.network, self.channel.endpoints, self.out
            )
            for part in (self.out[:expiring], self.out[expiring:]):
                if part:
                    self.channel.send(part)
            self.out = []

    def send_tree(self, chunks: Iterator[bytes]) -> None:
        """Stream a tree in chunks; queued packets wait behind it."""
        self.flush()
        self.chunks = chunks
        self.stream()

    def stream(self) -> None:
        """Send the next chunk of the tree."""
        if self.chunks is None:
            return
        chunk = next(self.chunks, None)
        if chunk is None:
            self.chunks = None
            self.flush()
        else:
            self.channel.send(chunk)
            self.host.server.tree_progressed(self.number)
            self.host.later(1, self.stream)

    def disconnect(self) -> None:
        """Close the connection without notifying our own server."""
        if self.chunks is None:
            self.flush()
        self.abort_stream("closed", drop_in_flight=False)

    def abort_stream(
        self, reason: str, *, drop_in_flight: bool, after_ms: int = 0
    ) -> None:
        """Close our end of the connection, and notify the peer."""
        self.host.links.pop(self.number, None)
        self.chunks = None
        self.channel.end(
            ConnectionClosed(reason), drop_in_flight=drop_in_flight, after_ms=after_ms
        )

    def on_arrival(self, item: Any) -> None:
        """Deliver an item, unless the receiver has restarted since it was sent."""
        self.host.run(self.host.incarnation, self._handle_item, item)

    def _handle_item(self, item: Any) -> None:
        if self.host.links.get(self.number) is not self:
            return
        if isinstance(item, ConnectionClosed):
            self.abort_stream("closed", drop_in_flight=False)
            self.host.server.link_down(self.number, item.why)
        elif isinstance(item, bytes):
            self._read_tree(item)
        else:
            self._read_packets(item)
        self.host.settle_soon()

    def _read_packets(self, sent: list[Batch]) -> None:
        for run in _split_randomly(sent, self.host.world.network.batch_rng):
            if self.host.links.get(self.number) is not self:
                return  # an earlier packet closed the connection
            if run.type == PacketType.SNAP:
                self.reader = StreamReader()
                self.tree_zxid = run.zxid
            self.host.world.checker.received(self.host, self.number, run)
            self.host.server.received(self.number, run)

    def _read_tree(self, chunk: bytes) -> None:
        assert self.reader is not None, "a tree without SNAP"
        rest = self.reader.feed(chunk)
        self.host.server.tree_progressed(self.number)
        if rest is not None:
            tree = self.reader.tree
            self.reader = None
            self.host.server.tree_received(self.number, self.tree_zxid, tree)


def connect(learner: FastHost, leader: FastHost) -> None:
    """Join two servers by a quorum connection."""
    network = learner.world.network
    leader.link_count += 1
    local_end = Link(learner, effects.UPSTREAM, leader.sid)
    remote_end = Link(leader, leader.link_count, learner.sid)
    local_end.channel = Channel(
        network, (learner.sid, leader.sid), remote_end.on_arrival
    )
    remote_end.channel = Channel(
        network, (leader.sid, learner.sid), local_end.on_arrival
    )
    learner.links[effects.UPSTREAM] = local_end
    leader.links[remote_end.number] = remote_end
    leader.run(leader.incarnation, leader.server.link_up, remote_end.number)
    learner.run(learner.incarnation, learner.server.link_up, effects.UPSTREAM)


def _count_before_hold(
    network: Network, link: tuple[int, int], batches: list[Batch]
) -> int:
    """Return how many batches pass before a hold fault blocks the link."""
    for index, run in enumerate(batches):
        if PacketType(run.type).name == network.held_links.get(link):
            del network.held_links[link]
            network.cut_links([link])
            return index
    return len(batches)


def _split_randomly(sent: list[Batch], rng: Random) -> Iterator[Batch]:
    """Split packets into batches of random size, as a byte stream would."""
    for kind, pairs, authinfos in merge_batches(sent):
        start = 0
        while start < len(pairs):
            end = start + rng.randint(1, len(pairs) - start)
            yield Batch(kind, pairs[start:end], authinfos[start:end])
            start = end


def merge_batches(batches: list[Batch]) -> Iterator[Batch]:
    """Merge adjacent packets of a batchable type, as the stream reader does."""
    for kind, group in groupby(batches, itemgetter(0)):
        if kind not in BROADCAST_TYPES:
            yield from group
            continue
        packets = [
            packet for run in group for packet in zip_longest(run.pairs, run.authinfos)
        ]
        yield Batch(kind, [pair for pair, _ in packets], [ids for _, ids in packets])
