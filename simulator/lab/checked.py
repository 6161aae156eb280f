"""A lab's server, monitored by the simulator's checkers."""

from collections import defaultdict
from collections.abc import Callable, Sequence
from typing import Any

from node.clients.connection import OPEN, Connection
from node.config.config import Config
from node.effects import Note
from node.events.events import Record
from node.shell.eventlog import EventLog
from node.shell.server import Node
from node.shell.zklog import ZkLog
from node.wire.notification import Notification
from node.wire.quorum import Batch
from simulator.checkers.protocol import Checker
from simulator.checkers.violation import Violation
from simulator.lab.server import ServerProcess
from simulator.network import FrameDecoder


class LabChecker:
    """The checkers of one lab, and the first violation that they found."""

    def __init__(self) -> None:
        self.checker: Checker | None = None  # from the first server's start on
        self.verdict = ""

    def check(self, rule: Callable[..., None], *args: object) -> None:
        """Call a method of `Checker`, and record a violation instead of raising it."""
        if not self.verdict:
            try:
                rule(self.checker, *args)
            except Violation as violation:
                self.verdict = str(violation)


class CheckedProcess(ServerProcess):
    """A server that is checked after every step; it is the checkers' CheckedServer."""

    def __init__(self, lab_checker: LabChecker, *args: Any) -> None:
        super().__init__(*args)
        self.lab_checker = lab_checker
        self.incarnation = self.boot

    def make_node(self, config: Config, events: EventLog, log: ZkLog) -> Node:
        """Create a node that reports its events and messages to the checkers."""
        if self.lab_checker.checker is None:
            self.lab_checker.checker = Checker(frozenset(config.voters))
        self.sid = config.my_id
        node = CheckedNode(self._check, config, events, log, self)
        self.server = node.server
        self.now_ms = node.now_ms
        return node

    def _check(self, rule: Callable[..., None], *args: object) -> None:
        self.lab_checker.check(rule, self, *args)

    def perform(self, callback: Callable[..., Any], args: tuple[Any, ...]) -> None:
        """Run one callback, then the invariant checks."""
        super().perform(callback, args)
        if self.node is not None:
            self._check(Checker.check_state)

    def compare(self) -> None:
        """Compare this server's tree with the agreed history, if it is serving."""
        if self.node is not None and self.node.peer.serving:
            self._check(Checker.compare)


class CheckedNode(Node):
    """A node that passes its events and messages to `check`."""

    def __init__(self, check: Callable[..., None], *args: Any) -> None:
        self._check = check
        super().__init__(*args)
        original_received = self.server.received
        feed = self.service.feed
        frames: defaultdict[Connection, FrameDecoder] = defaultdict(FrameDecoder)

        def received(link: int, batch: Batch, event_id: str = "") -> None:
            self._check(Checker.received, link, batch)
            original_received(link, batch, event_id)

        def checked_feed(conn: Connection, data: bytes, now_ms: int) -> None:
            if frames[conn].feed(data) and conn.state == OPEN and not conn.closing:
                self._check(Checker.on_client_request, conn.session)
            feed(conn, data, now_ms)

        vars(self.server)["received"] = received
        vars(self.service)["feed"] = checked_feed

    def publish(self, published: Note, message_id: str = "") -> str:
        """Check an event, then publish it."""
        envelope = ("", "", self.config.my_id, "", 0, 0, ())
        self._check(Checker.on_event, Record(*envelope, published.src, published.event))
        return super().publish(published, message_id)

    def send_vote(self, to: int, notification: Notification) -> None:
        """Record a vote with the checkers, then send it."""
        self._check(Checker.on_vote_sent, notification)
        super().send_vote(to, notification)

    def send(self, links: tuple[int, ...], batches: Sequence[Batch]) -> None:
        """Check packets, then send them."""
        for batch in batches:
            self._check(Checker.sent, batch)
        super().send(links, batches)
