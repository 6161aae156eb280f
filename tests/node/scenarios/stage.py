"""A few in-memory servers whose messages and timers a scenario controls."""

from collections import deque
from itertools import product
from typing import Any

from node.broadcast import effects as do
from node.broadcast import events as on
from node.effects import Note, SetTimer, StopTimer
from node.election.machine import SendVote, VoteReceived
from node.members.quorum import Majority
from node.wire.client import Op
from node.wire.quorum import Batch, PacketType, pack_touches
from tests.node.scenarios.notation import SidPair, describe, format_vote, show
from tests.simulator.in_memory import Server
from tests.support.packets import single_packets

_HIDDEN_EVENTS = ("NotificationReceived", "ServingClients")


class Stage:
    """The servers, the message queues between them, and their output so far."""

    def __init__(self) -> None:
        self.servers: dict[int, Server] = {}
        self.quorum = Majority(())
        self.message_queues: dict[SidPair, deque[tuple[str, Any]]] = {}
        self.answers: list[str] = []
        self.links: dict[SidPair, int] = {}  # (server, peer) -> link number there
        self.last_link_number = do.UPSTREAM
        self.cut_pairs: set[SidPair] = set()
        self.sessions: dict[int, dict[int, int]] = {}  # touched since the last PING
        self.now_ms = 0

    def print_line(self, text: str) -> None:
        """Append a line to the scenario's output."""
        self.answers.append(text)

    # --- messages ---

    def send_event(self, server: Server, event: Any) -> None:
        """Pass an event to a server, and perform the resulting effects."""
        self.perform(server, server.peer.handle(event, self.now_ms))

    def send(self, sender: int, receiver: int, kind: str, message: Any) -> None:
        """Queue a message, unless its link is cut."""
        if (sender, receiver) not in self.cut_pairs and receiver in self.servers:
            self.message_queues.setdefault((sender, receiver), deque()).append(
                (kind, message)
            )

    def deliver(self, sender: int, receiver: int, kind: str, message: Any) -> None:
        """Deliver one message."""
        server = self.servers[receiver]
        if not server.up:
            return
        link = self.links.get((receiver, sender))
        if kind == "vote":
            self.send_event(server, VoteReceived(sender, message, "", self.now_ms))
        elif kind == "down":
            self.send_event(server, on.LinkDown(message, "closed"))
        elif link is None:
            return
        elif kind == "tree":
            server.incoming_tree = message
            last = message[-1][0] if message else 0
            self.send_event(server, on.TreeReceived(last))
        else:
            self.send_event(server, on.Received(link, message))

    def dial(self, caller: int, leader: int, listening: str = "learners") -> None:
        """Open a quorum connection immediately; its messages still await delivery."""
        callee = self.servers[leader]
        reason = "" if callee.up and callee.listening == listening else "refused"
        if (caller, leader) in self.cut_pairs:
            reason = "unreachable"
        if reason:
            self.send_event(self.servers[caller], on.DialFailed("", leader, reason))
            return
        self.last_link_number += 1
        self.links[caller, leader] = do.UPSTREAM
        self.links[leader, caller] = self.last_link_number
        self.send_event(callee, on.LinkUp(self.last_link_number))
        self.send_event(self.servers[caller], on.LinkUp(do.UPSTREAM))

    def call(self, caller_sid: int, leader: int) -> None:
        """Connect a peer that is not one of the scenario's servers."""
        self.last_link_number += 1
        self.links[leader, caller_sid] = self.last_link_number
        self.send_event(self.servers[leader], on.LinkUp(self.last_link_number))

    def hang_up(self, first: int, other: int) -> None:
        """Close a quorum connection, and notify each end that is still running."""
        for local_end, remote_end in ((first, other), (other, first)):
            link = self.links.pop((local_end, remote_end), None)
            if link is not None and self.servers[local_end].up:
                waiting = self.message_queues.setdefault(
                    (remote_end, local_end), deque()
                )
                votes = [m for m in waiting if m[0] == "vote"]
                self.message_queues[remote_end, local_end] = deque(
                    [*votes, ("down", link)]
                )

    def peer_on(self, sid: int, link: int) -> int | None:
        """Return the server at the other end of a link."""
        for (local_end, remote_end), number in self.links.items():
            if local_end == sid and number == link:
                return remote_end
        return None

    # --- effects ---

    def perform(self, server: Server, effects: list[Any]) -> None:
        """Perform a server's effects; those after a Sync wait for the disk."""
        for index, effect in enumerate(effects):
            if isinstance(effect, do.Fsync):
                server.awaiting_sync.append(effects[index + 1 :])
                return
            self._perform_one(server, effect)

    def _perform_one(self, server: Server, effect: Any) -> None:
        sid = server.sid
        match effect:
            case Note(event):
                if type(event).__name__ not in _HIDDEN_EVENTS:
                    self.print_line(f"n{sid} {describe(event)}")
            case SendVote(to, notification):
                self.print_line(format_vote(sid, effect))
                self.send(sid, to, "vote", notification)
            case do.Send(links, runs):
                peers = [*filter(None, (self.peer_on(sid, link) for link in links))]
                for packet, peer in product(single_packets(runs), peers):
                    kind = PacketType(packet.type).name
                    self.print_line(f"n{sid} -> n{peer}: {kind} {show(packet.zxid)}")
                    self.send(sid, peer, "packet", packet)
            case do.SendTree(link):
                peer_sid = self.peer_on(sid, link) or 0
                self.print_line(f"n{sid} -> n{peer_sid}: the whole tree")
                self.send(sid, peer_sid, "tree", tuple(server.tree))
                self.send_event(server, on.TreeSent(link))
            case SetTimer(name, after_ms):
                server.timers[name] = after_ms
            case StopTimer(name):
                server.timers.pop(name, None)
            case _:
                self._perform_disk(server, effect)

    def _perform_disk(self, server: Server, effect: Any) -> None:
        sid, disk, print_line = server.sid, server.disk, self.print_line
        match effect:
            case do.Append(proposals):
                disk.log += proposals
                for zxid, _ in proposals:
                    print_line(f"n{sid} disk: append {show(zxid)}")
            case do.BlockingFsync():
                if disk.synced_count < len(disk.log):
                    print_line(f"n{sid} disk: flush to {show(disk.log[-1][0])}")
                disk.sync()
                server.awaiting_sync = []
            case do.SaveEpoch(name, epoch):
                disk.epochs[name] = epoch
                print_line(f"n{sid} disk: {name} {epoch}")
            case do.Truncate(zxid):
                if not disk.truncate(zxid):
                    print_line(f"n{sid} disk: cannot truncate to {show(zxid)}")
                    self.send_event(server, on.CannotTruncate(zxid))
                    return
                server.tree = disk.history()
                print_line(f"n{sid} disk: truncate to {show(zxid)}")
            case do.AdoptTree(zxid):
                disk.snapshot = server.incoming_tree
                disk.log = [txn for txn in disk.log if txn[0] <= zxid]
                disk.sync()
                server.tree = list(server.incoming_tree)
                server.incoming_tree = ()
                print_line(f"n{sid} disk: adopt the tree of {show(zxid)}")
            case do.Deliver(proposals) | do.ApplyTail(proposals):
                server.tree += proposals
                for zxid, _ in proposals:
                    print_line(f"n{sid} applies {show(zxid)}")
            case do.OwnAck():
                self.send_event(server, effect)
            case _:
                self._perform_link(server, effect)

    def _perform_link(self, server: Server, effect: Any) -> None:
        sid = server.sid
        match effect:
            case do.Pong(zxid):
                packed_touches = pack_touches(self.sessions.pop(sid, {}))
                packet = Batch.of(PacketType.PING, zxid, packed_touches)
                self._perform_one(server, do.Send((do.UPSTREAM,), [packet]))
            case do.ReadLog(link, first, last):
                log = server.disk.log
                txns_in_range = [txn for txn in log if first <= txn[0] <= last]
                self.print_line(f"n{sid} disk: reads {show(first)} to {show(last)}")
                known = txns_in_range and txns_in_range[0][0] == first
                self.send_event(
                    server, on.LogRead(link, txns_in_range if known else [])
                )
            case do.Dial(called, follower):
                self.dial(sid, called, "observers" if follower else "learners")
            case do.Listen(observers):
                server.listening = "observers" if observers else "learners"
                self.send_event(server, on.Listening())
            case do.CloseLinks():
                server.listening, server.incoming_tree = "", ()
                for other in self.servers:
                    self.hang_up(sid, other)
            case do.CloseLink(link):
                peer = self.peer_on(sid, link)
                if peer is not None:
                    self.print_line(f"n{sid} hangs up on n{peer}")
                    self.hang_up(sid, peer)
            case _:
                self._perform_service(sid, effect)

    def _perform_service(self, sid: int, effect: Any) -> None:
        match effect:
            case do.Relay(link, run):
                link_peer = self.peer_on(sid, link)
                self.print_line(f"n{sid} passes on what n{link_peer} asks")
                self._perform_one(self.servers[sid], do.Send((do.UPSTREAM,), [run]))
            case do.Touch(link, sessions) if sessions:
                link_peer = self.peer_on(sid, link)
                alive = ", ".join(map(str, sessions))
                self.print_line(f"n{sid} hears from n{link_peer} of session {alive}")
            case do.Prepare(link, requests):
                link_peer = self.peer_on(sid, link)
                for request in requests:
                    if request.op == Op.SYNC:
                        self.send_event(self.servers[sid], on.SyncRequested(link))
                        continue
                    request_text = f"to order request {request.cxid}"
                    self.print_line(f"n{sid} is asked by n{link_peer} {request_text}")
            case do.Revalidate(link, session):
                link_peer = self.peer_on(sid, link)
                self.print_line(
                    f"n{sid} is asked by n{link_peer} whether session {session} lives"
                )
            case do.Revalidated(session, alive):
                status_text = "lives" if alive else "is gone"
                self.print_line(f"n{sid} learns that session {session} {status_text}")
            case do.SyncDone():
                self.print_line(f"n{sid} completes a sync")
            case _:
                pass  # effects visible only to clients
