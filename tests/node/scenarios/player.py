"""Runs a scenario file: unindented commands, each followed by its expected output.

    # what this scene shows
    servers 3              voters 1..3 (`servers 3 + 1` adds an observer)
    masters                followers serve observers
    disk 1 1:7 1:8         what a log holds, as epoch:counter
    snapshot 1 1:1 1:7     what is in the snapshot, before the log
    window 1 2             server 1 remembers only its last 2 transactions
    epochs 1 2 2           acceptedEpoch and currentEpoch of server 1
    boot 1 2               start servers
    deliver 1->2           deliver the oldest message from 1 to 2
    lose 1->2              drop it
    settle                 deliver all messages and finish all syncs, until idle
    talk                   like `settle`, but no disk sync finishes
    join 1                 start server 1 and exchange only its votes
    stop 1                 pause server 1 (`cont 1` resumes it)
    beat 3 4               four times: the tick timer of server 3, then talk
    elect 3 1 2            settle, fire the finalize timers of 3, 1 and 2, settle
    fire 1 finalize        a timer of server 1 comes due
    tick 3 4               the tick timer of server 3 comes due four times
    stale 1 finalize       fire a timer that was already cancelled
    synced 1               the disk of server 1 has finished its fdatasync
    write 2                a client of leader 2 writes
    sync 1                 a client of server 1 asks for `sync`
    session 1 77           server 1 hears of session 77
    revalidate 1 77        session 77 moves to server 1
    verdict 3->1 77 alive  the leader's answer to that, or `gone`
    oracle 2 alone         server 2 hears that the other one is dead, or `both`
    restore 3 1:1          leader 3 is given a tree with these transactions
    counter 3 xfffffffe    set the zxid counter of leader 3
    crash 1                power cut: what was not synced is lost
    break 1-3              their quorum connection breaks
    cut 1-3                block all messages between them
    heal 1-3               unblock them
    vote 2->1 LOOKING 2 1:5 1 1      inject a vote: leader zxid round epoch
    send 1->3 ACK 1:7      inject a packet
    call 9->3              a non-member opens a quorum connection to server 3
    send 9->3 FOLLOWERINFO 5:0 as 1    and claims to be server 1, acceptedEpoch 5
    wrote 1->3             1 has written a piece of its tree for 3
    read 1->3              3 has read a piece of the tree of 1
    tree 1                 show what server 1 has applied
    wires                  show the messages in flight
    state 1                show the role and the disk of server 1
    quietly COMMAND        run a command without recording its output

`pytest --rewrite` regenerates the expected output; review the diff afterwards.
"""

from collections import deque
from typing import Any

from node.broadcast import effects as do
from node.broadcast import events as on
from node.broadcast.history import History
from node.broadcast.limits import Limits
from node.effects import TimerFired
from node.members.membership import Membership
from node.members.quorum import Ensemble, Majority
from node.peer import Boot, Member, Peer
from node.wire.quorum import (
    Batch,
    LearnerInfo,
    PacketType,
    pack_learner_info,
    pack_request,
    pack_revalidation,
    pack_touches,
)
from node.wire.txn import Proposal
from node.zxid import COUNTER_MAX, epoch_of
from tests.node.scenarios.notation import entry, show, vote, wire, zxid
from tests.node.scenarios.stage import Stage
from tests.simulator.in_memory import Server

SYNC_OP = 9
TIMEOUT_MS = 4000  # of every session


class ScenarioPlayer:
    """Runs a scenario file's commands on the in-memory servers of a `Stage`."""

    def __init__(self) -> None:
        self.stage = Stage()
        self.observer_masters = False  # whether followers serve observers
        self.stopped: set[int] = set()  # by SIGSTOP: they receive nothing

    def play(self, command: str) -> list[str]:
        """Run one command, and return the state machines' output."""
        self.stage.answers = []
        self._perform(command)
        return self.stage.answers

    def _perform(self, command: str) -> None:
        command_name, *words = command.split()
        getattr(self, f"do_{command_name}")(*words)

    def do_quietly(self, *words: str) -> None:
        self._perform(" ".join(words))
        self.stage.answers.clear()

    # --- the world ---

    def do_masters(self) -> None:
        self.observer_masters = True

    def do_servers(self, voters: str, *extra: str) -> None:
        observers = int(extra[1]) if extra else 0
        self.stage.quorum = Majority(range(1, int(voters) + 1))
        for sid in range(1, int(voters) + observers + 1):
            self.stage.servers[sid] = Server(sid)

    def do_disk(self, sid: str, *txns: str) -> None:
        disk = self._server(sid).disk
        disk.log = [Proposal(zxid(txn), entry(txn)) for txn in txns]
        disk.sync()
        disk.epochs.setdefault("acceptedEpoch", epoch_of(disk.log[-1][0]))
        disk.epochs.setdefault("currentEpoch", epoch_of(disk.log[-1][0]))

    def do_snapshot(self, sid: str, *txns: str) -> None:
        disk = self._server(sid).disk
        disk.snapshot = tuple(Proposal(zxid(txn), entry(txn)) for txn in txns)

    def do_window(self, sid: str, txns: str) -> None:
        history = self._server(sid).peer.history
        history.recent = deque(history.recent, maxlen=int(txns))

    def do_epochs(self, sid: str, accepted: str, current: str) -> None:
        epochs = self._server(sid).disk.epochs
        epochs.update(acceptedEpoch=int(accepted), currentEpoch=int(current))

    def do_boot(self, *sids: str) -> None:
        for server in map(self._server, sids):
            server.up = True
            server.tree = server.disk.history()
            server.awaiting_sync, server.timers = [], {}
            epochs = server.disk.epochs
            history = History(
                server.tree[-1][0] if server.tree else 0,
                epochs.get("acceptedEpoch", 0),
                epochs.get("currentEpoch", 0),
                server.tree[len(server.disk.snapshot) :],
            )
            limits = Limits(tick_ms=2000, init_limit=10, sync_limit=5)
            voters = self.stage.quorum
            observers = frozenset(self.stage.servers) - voters.voters
            ensemble = Ensemble(voters, "", observers)
            members = Membership(
                server.sid, ensemble, observer_masters=self.observer_masters
            )
            if len(voters.voters) == 2:
                members.set_oracle_answer(may_lead_alone=False)
            member = Member(members, limits)
            server.peer = Peer(member, history)
            self.stage.send_event(server, Boot())

    def do_crash(self, *sids: str) -> None:
        stage = self.stage
        for server in map(self._server, sids):
            server.up, server.listening = False, ""
            del server.disk.log[server.disk.synced_count :]
            server.awaiting_sync = []
            for peer in stage.servers:
                stage.message_queues.pop((server.sid, peer), None)
                stage.message_queues.pop((peer, server.sid), None)
                stage.hang_up(server.sid, peer)

    # --- messages ---

    def do_deliver(self, line: str) -> None:
        sender, receiver = wire(line)
        kind, message = self.stage.message_queues[sender, receiver].popleft()
        self.stage.deliver(sender, receiver, kind, message)

    def do_lose(self, line: str) -> None:
        self.stage.message_queues[wire(line)].popleft()

    def do_talk(self) -> None:
        while self._deliver_next():
            pass

    def do_settle(self) -> None:
        has_progress = True
        while has_progress:
            has_progress = self._deliver_next()
            for server in self.stage.servers.values():
                while server.up and server.awaiting_sync:
                    has_progress = True
                    self.do_synced(str(server.sid))

    def _deliver_next(self) -> bool:
        """Deliver all pending messages; return whether there were any."""
        has_delivered = False
        for (sender, receiver), waiting in list(self.stage.message_queues.items()):
            while waiting and receiver not in self.stopped:
                has_delivered = True
                self.stage.deliver(sender, receiver, *waiting.popleft())
        return has_delivered

    def do_beat(self, sid: str, times: str) -> None:
        for _ in range(int(times)):
            self.do_tick(sid)
            self.do_talk()

    def do_stop(self, *sids: str) -> None:
        self.stopped |= set(map(int, sids))

    def do_cont(self, *sids: str) -> None:
        self.stopped -= set(map(int, sids))

    def do_elect(self, *sids: str) -> None:
        self.do_settle()
        for sid in sids:
            self.do_fire(sid, "finalize")
        self.do_settle()

    def do_join(self, sid: str) -> None:
        self.do_boot(sid)
        server = self._server(sid)
        for peer_sid in self.stage.servers:
            self._deliver_votes(server.sid, peer_sid)
            self._deliver_votes(peer_sid, server.sid)

    def do_break(self, line: str) -> None:
        self.stage.hang_up(*wire(line))

    def do_cut(self, *lines: str) -> None:
        for line, other in map(wire, lines):
            self.stage.cut_pairs |= {(line, other), (other, line)}
            for pair in ((line, other), (other, line)):
                self.stage.message_queues.pop(pair, None)
            self.stage.hang_up(line, other)

    def do_heal(self, *lines: str) -> None:
        for line, other in map(wire, lines):
            self.stage.cut_pairs -= {(line, other), (other, line)}

    def do_vote(self, line: str, *words: str) -> None:
        sender, receiver = wire(line)
        state, leader, last, round_, epoch = words
        response = vote(state, leader, last, round_, epoch)
        self.stage.deliver(sender, receiver, "vote", response)

    def do_call(self, line: str) -> None:
        self.stage.call(*wire(line))

    def do_send(self, line: str, kind: str, last: str, *data: str) -> None:
        sender, receiver = wire(line)
        body = bytes.fromhex(data[0]) if len(data) == 1 else None
        if data and data[0] == "00" * 20:
            body = pack_learner_info(LearnerInfo(sender))
        elif data and data[0] == "as":
            body = pack_learner_info(LearnerInfo(int(data[1])))
        packet = Batch.of(PacketType[kind], zxid(last), body)
        self.stage.send(sender, receiver, "packet", packet)

    def do_wrote(self, line: str) -> None:
        sender, receiver = wire(line)
        progress = on.TreeProgressed(self.stage.links[sender, receiver])
        self.stage.send_event(self.stage.servers[sender], progress)

    def do_read(self, line: str) -> None:
        progress = on.TreeProgressed(do.UPSTREAM)
        self.stage.send_event(self.stage.servers[wire(line)[1]], progress)

    # --- time and disks ---

    def do_fire(self, sid: str, name: str) -> None:
        server = self._server(sid)
        if name not in server.timers:
            raise AssertionError(f"server {sid} has no timer {name}: {server.timers}")
        self.stage.now_ms += server.timers.pop(name)
        self.stage.send_event(server, TimerFired(name))

    def do_tick(self, sid: str, times: str = "1") -> None:
        for _ in range(int(times)):
            if "tick" in self._server(sid).timers:
                self.do_fire(sid, "tick")

    def do_stale(self, sid: str, name: str) -> None:
        server = self._server(sid)
        assert name not in server.timers, f"{name} is still to come: use `fire`"
        self.stage.send_event(server, TimerFired(name))

    def do_synced(self, sid: str) -> None:
        server = self._server(sid)
        server.disk.sync()
        self.stage.print_line(f"n{sid} disk: synced to {show(server.disk.log[-1][0])}")
        tails, server.awaiting_sync = server.awaiting_sync, []
        for tail in tails:
            self.stage.perform(server, tail)

    # --- clients ---

    def do_write(self, sid: str) -> None:
        server = self._server(sid)
        role: Any = server.peer.role
        next_zxid = role.next_zxid
        proposal = Proposal(next_zxid, entry(show(next_zxid)))
        self.stage.send_event(server, on.Propose([proposal]))

    def do_restore(self, sid: str, *txns: str) -> None:
        server = self._server(sid)
        server.incoming_tree = tuple(Proposal(zxid(txn), entry(txn)) for txn in txns)
        last = server.peer.history.current_epoch << 32 | COUNTER_MAX
        self.stage.send_event(server, on.TreeReceived(last))

    def do_oracle(self, sid: str, response: str) -> None:
        self.stage.send_event(self._server(sid), on.OracleAnswered(response == "alone"))

    def do_counter(self, sid: str, counter: str) -> None:
        role: Any = self._server(sid).peer.role
        last = zxid(f"{role.epoch}:{counter}")
        role.agreement.last_zxid = role.agreement.own_acked_zxid = last
        for follower in self.stage.servers.values():
            if follower.up and follower.peer.history.last_zxid < last:
                follower.peer.history.last_zxid = last
                peer_role: Any = follower.peer.role
                peer_role.last_received_zxid = last

    def do_sync(self, sid: str) -> None:
        server = self._server(sid)
        leader = server.peer.leader
        if leader == server.sid:
            self.stage.send_event(server, on.SyncRequested())
            return
        request = pack_request(7, 1, SYNC_OP, b"")
        self._send_upstream(server, Batch.of(PacketType.REQUEST, -1, request))

    def do_session(self, sid: str, session: str) -> None:
        touched_sessions = self.stage.sessions.setdefault(int(sid), {})
        touched_sessions[int(session)] = TIMEOUT_MS

    def do_revalidate(self, sid: str, session: str) -> None:
        request = pack_touches({int(session): TIMEOUT_MS})
        self._send_upstream(
            self._server(sid), Batch.of(PacketType.REVALIDATE, -1, request)
        )

    def do_verdict(self, line: str, session: str, verdict: str) -> None:
        sender, receiver = wire(line)
        payload = pack_revalidation(int(session), alive=verdict == "alive")
        packet = Batch.of(PacketType.REVALIDATE, -1, payload)
        self.stage.send(sender, receiver, "packet", packet)

    # --- what is seen ---

    def do_tree(self, *sids: str) -> None:
        for sid in sids:
            tree_text = " ".join(show(item) for item, _ in self._server(sid).tree)
            self.stage.print_line(f"n{sid} tree: {tree_text or 'empty'}")

    def do_state(self, *sids: str) -> None:
        for server in map(self._server, sids):
            peer, disk = server.peer, server.disk
            leader_suffix = (
                f" n{peer.leader}" if peer.leader not in (None, server.sid) else ""
            )
            log = " ".join(show(item) for item, _ in disk.history()) or "nothing"
            accepted = disk.epochs.get("acceptedEpoch", 0)
            current = disk.epochs.get("currentEpoch", 0)
            description = (
                f"{peer.state.name}{leader_suffix}, {peer.phase}"
                if server.up
                else "down"
            )
            self.stage.print_line(
                f"n{server.sid} is {description}; acceptedEpoch {accepted},"
                f" currentEpoch {current}, on disk: {log}"
            )

    def do_wires(self) -> None:
        for (sender, receiver), waiting in sorted(self.stage.message_queues.items()):
            messages = [
                PacketType(message.type).name if kind == "packet" else kind
                for kind, message in waiting
            ]
            if messages:
                self.stage.print_line(
                    f"on the way n{sender} -> n{receiver}: {' '.join(messages)}"
                )

    # --- helpers ---

    def _server(self, sid: str) -> Server:
        return self.stage.servers[int(sid)]

    def _deliver_votes(self, sender: int, receiver: int) -> None:
        waiting = self.stage.message_queues.get((sender, receiver))
        while waiting and waiting[0][0] == "vote":
            self.stage.deliver(sender, receiver, *waiting.popleft())

    def _send_upstream(self, server: Server, packet: Batch) -> None:
        peer_sid = self.stage.peer_on(server.sid, do.UPSTREAM)
        assert peer_sid is not None, f"server {server.sid} follows nobody"
        name = PacketType(packet.type).name
        self.stage.print_line(
            f"n{server.sid} -> n{peer_sid}: {name} {show(packet.zxid)}"
        )
        self.stage.send(server.sid, peer_sid, "packet", packet)


def rewrite(text: str) -> str:
    """Return the scenario with the output that the state machines currently give."""
    player = ScenarioPlayer()
    lines: list[str] = []
    for line in text.splitlines():
        if line.startswith((" ", "\t")):
            continue
        lines.append(line)
        if line and not line.startswith("#"):
            lines += [f"    {answer}" for answer in player.play(line)]
    return "\n".join(lines) + "\n"
