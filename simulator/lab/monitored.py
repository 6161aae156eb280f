"""Connects the servers of a simulated lab to `simulator.monitor`."""

from collections.abc import Callable, Iterable
from functools import partial

from node.clients.connection import Connection
from node.effects import Note
from node.events.events import ServingClients, SessionExpired
from node.events.service_events import CodeFailed
from node.shell.server import Node
from node.tree.apply import TxnResult
from node.wire.client import Op
from simulator.lab.loop import Loop
from simulator.lab.server import ServerProcess
from simulator.monitor.replies import ConnectionMonitor, SharedClientState
from simulator.monitor.service import ServiceMonitor
from simulator.monitor.verdict import Verdict
from simulator.network import FrameDecoder

_INSPECT_INTERVAL_S = 0.1
_EXIT_BAD_DATA = 1


class Monitor:
    """Records the first broken guarantee of each kind in one lab."""

    def __init__(self, servers: dict[int, ServerProcess], loop: Loop) -> None:
        """Monitor `servers`, which may change later, using timers on `loop`."""
        self.servers = servers
        self.loop = loop
        self.verdicts: dict[str, tuple[float, Verdict]] = {}  # by kind, with its time
        self.clients = SharedClientState(self._report)
        self.service = ServiceMonitor(self._report, self.clients.sessions)
        self.committed_zxid = 0
        self.voters: frozenset[int] = frozenset()  # as the last node to start saw them
        self.failed_sids: set[int] = set()  # stopped by an error in a student's code
        self._inspect_regularly()

    @property
    def now_ms(self) -> float:
        """The milliseconds since the lab began."""
        return self.loop.time() * 1000

    def _report(self, verdict: Verdict) -> None:
        self.verdicts.setdefault(verdict.kind, (self.now_ms, verdict))

    def _inspect_regularly(self) -> None:
        self.inspect()
        self.loop.call_later(_INSPECT_INTERVAL_S, self._inspect_regularly)

    def inspect(self) -> None:
        """Check the running servers' client-visible state for violations."""
        now_ms = self.now_ms
        serving, healthy = {}, {}
        links: list[tuple[int, int]] = []
        refusing_sids = set()
        for sid, process in sorted(self.servers.items()):
            if process.exit_code == _EXIT_BAD_DATA and sid not in self.failed_sids:
                refusing_sids.add(sid)
            node = process.node
            if node is None or process.backlog is not None:
                continue
            if node.peer.serving:
                serving[sid] = node.server
            if not node.stepping.on and not node.node_faults.active.by_id:
                healthy[sid] = node.server
            if faults := node.link_faults.active.by_id:
                links += [(sid, fault.to) for fault in faults.values()]
        impaired_links = frozenset(links)
        for sid in (self.servers.keys() - healthy.keys()).union(*impaired_links):
            self.clients.sessions.last_fault_ms[sid] = now_ms
        self.service.check_starts(self.voters, refusing_sids)
        self.service.check_leaders(serving)
        self.clients.data.inspect(serving)
        self.service.check_progress(healthy, impaired_links, now_ms)

    def attach(self, node: Node) -> None:
        """Attach the monitor to a node's events, transactions and clients."""
        self.voters = frozenset(node.config.voters)
        self.failed_sids.discard(node.config.my_id)
        service = node.service
        vars(node)["publish"] = partial(self._publish, node, node.publish)
        vars(service)["deliver"] = partial(self._deliver, node, service.deliver)
        vars(service)["feed"] = partial(self._feed, node, service.feed)

    def _publish(
        self, node: Node, publish: Callable[..., str], note: Note, *args: str
    ) -> str:
        sid = node.config.my_id
        sessions = self.clients.sessions
        if isinstance(note.event, ServingClients):
            sessions.serving_since_ms[sid] = self.now_ms
            self.loop.call_soon(self.inspect)
        elif isinstance(note.event, SessionExpired):
            sessions.expired(sid, note.event.session, node.config.tick_ms, self.now_ms)
        elif isinstance(note.event, CodeFailed):
            self.failed_sids.add(sid)
        return publish(note, *args)  # last, because a schedule's checker may raise

    def _deliver(
        self,
        node: Node,
        deliver: Callable[..., list[TxnResult]],
        entries: Iterable[bytes],
        now_ms: int,
    ) -> list[TxnResult]:
        ephemerals = node.service.tree.ephemerals.items()
        owners = {path: session for session, paths in ephemerals for path in paths}
        txns = deliver(entries, now_ms)
        if node.service.serving:  # while it catches up, its tree may be fuzzy
            self.clients.data.check_closes(node.config.my_id, owners, txns)
        for txn in txns:
            if txn.zxid <= self.committed_zxid or not node.service.serving:
                continue
            self.committed_zxid = txn.zxid
            self.clients.sessions.committed(node.config.my_id, txn, self.now_ms)
            connection = self.clients.newest.get(txn.session)
            if connection and txn.triggers and txn.type != Op.CLOSE_SESSION:
                connection.committed(txn)
        return txns

    def _feed(
        self,
        node: Node,
        feed: Callable[..., None],
        conn: Connection,
        data: bytes,
        now_ms: int,
    ) -> None:
        client = node.client_port.clients.get(conn)
        if client is not None and not conn.closing:
            transport = client.transport
            if not isinstance(transport.write, _ConnectionTap):
                monitor = ConnectionMonitor(self.clients, node.server)
                transport.write = _ConnectionTap(monitor, transport.write)
            transport.write.received(data, self.now_ms)
        feed(conn, data, now_ms)


class _ConnectionTap:
    """Intercepts a connection's traffic, and splits it into messages."""

    def __init__(self, monitor: ConnectionMonitor, write: Callable[[bytes], None]):
        self.monitor = monitor
        self.requests = FrameDecoder()
        self.replies = FrameDecoder()
        self.write = write

    def received(self, data: bytes, now_ms: float) -> None:
        for message in self.requests.feed(data):
            self.monitor.request(message, now_ms)

    def __call__(self, data: bytes) -> None:
        if self.monitor.connect_request is not None:  # else: a four-letter word
            for message in self.replies.feed(data):
                self.monitor.reply(message)
        self.write(data)
