"""Works out who reaches whom under one quorum rule, and so whether a write can commit.

Theory of operation
-------------------

There are two inputs. A `Server` is what one server *believes*: its state, and whom it
follows. A `FaultSet`, the event that one fault was set, is a *fact* about a link or a
disk. The two differ after a silent fault: a server learns of one only by a timeout.

A leader commits a write once a quorum has acknowledged its proposal. A quorum is
usually more than half of the voters, whether they run or not; `Quorum` has the rule.
Only a planted bug makes the servers count otherwise; see `is_enough`. We narrow the
servers down, and count what is left:

    voters        the members that have a vote
    running       those that are up, and not paused
    serving       those that have a role, and that clients can reach   (belief)
    backers       those that serve under one leader, itself included   (belief)
    in contact    those that no fault keeps from acknowledging         (fact)

A backer is kept out by a fault that stops the heartbeats on its link to the leader,
or the PROPOSAL, or the ACK; by a full disk; or by delays that make a follower's ACK
miss the timeout. The `committer` is the leader whose backers in contact are a quorum.
Without one, no write commits.

Take four voters, of which a quorum is three. n4 leads, and a partition splits them
into {n1, n2} and {n3, n4}.

1. At first nobody has noticed. All four are backers of n4, so all report a quorum.
   But the partition keeps n1 and n2 out, and only {n3, n4} is in contact. Two is less
   than three, so there is no committer: a write would wait for its third ACK.
2. After the timeout, n4 steps down and all four look for a leader. Each reaches only
   two voters, itself included, so neither side can elect one.

Half is not enough, because the other half could then commit as well, and the two would
disagree. Any two quorums have a voter in common, which follows only one leader.

`verdict.decide` builds an `Ensemble`, and puts further questions to these modules:

    stalls.py     why servers accept writes that cannot commit, as just after the split
    absences.py   why servers that run do not serve
    patience.py   how long a command should wait for that to change
    repairs.py    which commands would bring a quorum back
    caveats.py    whether writes commit slowly, or without some voters
    outlook.py    which of these answers a timed fault is about to overturn
"""

from collections.abc import Collection, Iterable

from labctl.core.events.fault_kinds import Unplug
from labctl.core.events.lab_events import FaultSet, QuorumRuleChanged
from labctl.core.events.quorum import Quorum
from labctl.core.events.states import FOLLOWING, LEADING
from labctl.core.events.verdict.beliefs import Server

Link = tuple[int, int]  # sender, receiver
_USUAL_SYNC_LIMIT_S = 10.0  # until a server has said what it runs with
_HARMLESS_MS = 20  # a tenth of an election's final wait
_WRITE_MESSAGES = ("PROPOSAL", "ACK")


def links_of(fault: FaultSet) -> set[Link]:
    """Return the one-way links that a fault applies to."""
    ends = (link.partition(">") for link in fault.links)
    return {(int(sender), int(receiver)) for sender, _, receiver in ends}


def lies_between(fault: FaultSet, sids: Collection[int]) -> bool:
    """Return whether a fault applies to a link whose ends are both among these."""
    links = links_of(fault)
    return any(sender in sids and receiver in sids for sender, receiver in links)


def distinct(faults: Iterable[FaultSet]) -> tuple[FaultSet, ...]:
    """Return one entry for each fault, ordered by id."""
    return tuple({fault.fault: fault for fault in sorted(faults)}.values())


class Ensemble:
    """The voters under one rule, and the links between them."""

    def __init__(
        self,
        servers: Iterable[Server],
        quorum: Quorum,
        faults: Collection[FaultSet],
        rule: QuorumRuleChanged | None,
    ) -> None:
        """`rule` is a planted bug's, which changes the size of a quorum."""
        self.quorum = quorum
        self.faults = faults
        self.rule = rule
        self.servers = {s.sid: s for s in sorted(servers, key=lambda s: s.sid)}
        self.voters = {sid: s for sid, s in self.servers.items() if self._has_vote(s)}
        self.running = {sid: s for sid, s in self.voters.items() if s.is_running}
        self.serving = [s for s in self.running.values() if s.serving and s.answers]
        leaders = [s for s in self.serving if s.state == LEADING and s.quorum == quorum]
        self.leaders = sorted(leaders, key=lambda leader: -leader.epoch)
        # Like `running`, but with the observers.
        self.alive = [server for server in self.servers.values() if server.is_running]
        self.is_stepping = any(server.progress.is_stepping for server in self.alive)
        self.sync_limit_s = self._sync_limit_s()
        # The faults that can change what the servers that are up achieve.
        self.hindrances = [fault for fault in faults if self._is_in_the_way(fault)]
        self.blocked = {
            message: {
                link for fault in faults for link in self.blocked_by(fault, message)
            }
            for message in ("PING", "NOTIFICATION")
        }

    def _has_vote(self, server: Server) -> bool:
        if server.server_id in self.quorum.voters:
            return not (server.up and server.abstains)
        if server.server_id not in self.quorum.proposed:
            return False
        # An observer acknowledges no proposal, so it counts only toward a new epoch.
        has_service = any(s.is_running and s.serving for s in self.servers.values())
        return server.state == FOLLOWING or not has_service

    def _sync_limit_s(self) -> float:
        """Return the leader's timeout, or else that of any server that has told it."""
        for server in (*self.leaders, *self.running.values(), *self.servers.values()):
            if server.sync_limit_s:
                return server.sync_limit_s
        return _USUAL_SYNC_LIMIT_S

    # --- Can a write commit? --------------------------------------------------------

    def committer(self) -> int | None:
        """Return the leader that is in contact with a quorum."""
        for leader in self.leaders:
            if self.is_enough(self.in_contact(leader.sid)):
                return leader.sid
        return None

    def is_quorum(self, sids: Collection[int]) -> bool:
        """Return whether these nodes are a quorum by the correct rule."""
        return self.quorum.agree(self.servers[sid].server_id for sid in sids)

    def is_enough(self, sids: Collection[int]) -> bool:
        """Return whether the servers would count these voters as a quorum."""
        if self.rule:
            return len(sids) >= self.rule.need
        return self.is_quorum(sids)

    def backers(self, leader: int) -> tuple[int, ...]:
        """Return the voters that serve under a leader, itself included."""
        return tuple(s.sid for s in self.serving if leader in (s.sid, s.leader))

    def in_contact(self, leader: int) -> tuple[int, ...]:
        """Return the backers that would acknowledge the leader's next proposal."""
        backers = self.backers(leader)
        return tuple(sid for sid in backers if not self.keeping_out(leader, sid))

    def keeping_out(self, leader: int, sid: int) -> list[FaultSet]:
        """Return the faults that keep a voter from acknowledging the next write."""
        out, back = (leader, sid), (sid, leader)
        needed = (("PING", out), ("PING", back), ("PROPOSAL", out), ("ACK", back))
        blocking = [
            fault
            for fault in self.faults
            if any(link in self.blocked_by(fault, message) for message, link in needed)
        ]
        return blocking + self.too_slow(leader, sid) + self.filling_disk(sid)

    # --- What a fault does to a link or to a disk -----------------------------------

    def blocked_by(self, fault: FaultSet, message: str) -> set[Link]:
        """Return the links on which a fault keeps a message from arriving in time."""
        effect = fault.what.effect
        is_dropped = effect.loses == message and message in _WRITE_MESSAGES
        is_too_late = effect.latency_ms >= self.sync_limit_s * 1000
        if effect.stops(message) or is_dropped or is_too_late:
            return links_of(fault)
        if effect.latency_ms:  # an edit may have given the receiver a shorter timeout
            limits = {s.sid: s.sync_limit_s * 1000 for s in self.alive}
            hasty = {sid for sid, ms in limits.items() if 0 < ms <= effect.latency_ms}
            return {(sender, to) for sender, to in links_of(fault) if to in hasty}
        if not effect.holds_from:
            return set()
        if "NOTIFICATION" in (message, effect.holds_from):
            return set()  # votes have a connection of their own
        # Once one message is held, all those behind it wait too.
        held = {(s.sid, peer) for s in self.voters.values() for peer in s.withholding}
        return held & links_of(fault)

    def ack_delay(self, leader: int, sid: int) -> tuple[int, list[FaultSet]]:
        """Return how many ms faults add to a voter's ACK, and those faults."""
        causes = [f for f in self.faults if f.what.effect.fsync_ms and sid in f.nodes]
        total_ms = sum(fault.what.effect.fsync_ms for fault in causes)
        delays = [fault for fault in self.faults if fault.what.effect.latency_ms]
        for link in ((leader, sid), (sid, leader)):
            on_link = [fault for fault in delays if link in links_of(fault)]
            # The delays of one link do not add up.
            total_ms += max((f.what.effect.latency_ms for f in on_link), default=0)
            causes += on_link
        return total_ms, causes

    def too_slow(self, leader: int, follower: int) -> list[FaultSet]:
        """Return the faults that together make a follower's ACK miss the timeout."""
        if follower == leader:  # it waits for its own disk without a timeout
            return []
        total_ms, causes = self.ack_delay(leader, follower)
        if total_ms >= self.sync_limit_s * 1000:
            return causes
        return [f for f in causes if (leader, follower) in self.blocked_by(f, "PING")]

    def filling_disk(self, sid: int) -> list[FaultSet]:
        """Return the faults that make this voter's next disk write fail."""
        server = self.servers[sid]
        if server.up and server.syncs_left > 0:
            return []
        disks = (f for f in self.faults if f.what.effect.fails_writes)
        return [fault for fault in disks if sid in fault.nodes]

    def is_unplugged(self, sid: int) -> bool:
        """Return whether a server has been taken off its network."""
        return any(f.what == Unplug() and sid in f.nodes for f in self.faults)

    def _is_in_the_way(self, fault: FaultSet) -> bool:
        effect = fault.what.effect
        up = {sid for sid, server in self.servers.items() if server.up}
        harmless_ms = min(_HARMLESS_MS, self.sync_limit_s * 1000 / 100)
        if effect.holds_from or effect.loses or effect.latency_ms > harmless_ms:
            return lies_between(fault, up)
        if effect.starves or effect.fails_writes or effect.fsync_ms > harmless_ms:
            return any(sid in up for sid in fault.nodes)
        return False

    # --- Who reaches whom? ----------------------------------------------------------

    def can_exchange(self, message: str, one: int, other: int) -> bool:
        """Return whether a PING, or a vote (NOTIFICATION), passes in both ways."""
        return self.blocked[message].isdisjoint({(one, other), (other, one)})

    def reached_by(self, sid: int) -> tuple[int, ...]:
        """Return the running voters with which a server can exchange votes."""
        return tuple(
            other
            for other in self.running
            if self.can_exchange("NOTIFICATION", sid, other)
        )

    def obstacles(self, sids: Collection[int]) -> tuple[str, ...]:
        """Return the faults that keep these servers apart, or from starting."""
        if not self.faults:
            return ()
        found = [fault for fault in self.faults if _separates(fault, sids)]
        for sid in sids:
            found += self.filling_disk(sid)
            for other in sids:
                found += self.too_slow(sid, other)
        return tuple(dict.fromkeys(f.fault for f in self.faults if f in found))

    def could_serve(self, near: Collection[int], committer: int | None) -> bool:
        """Return whether a server that reaches these voters can come to serve.

        A quorum must elect a leader, or tell it who leads; and it must reach that one.
        """
        if committer is not None and committer not in near:
            return False
        return self.is_enough(near)

    def cut_off(self, committer: int | None) -> tuple[int, ...]:
        """Return the idle servers that a fault keeps from a leader or a quorum."""

        def is_cut_off(sid: int) -> bool:
            near = [v for v in self.running if not self.obstacles({sid, v})]
            reaches_all = len(near) == len(self.running)
            return not reaches_all and not self.could_serve(near, committer)

        if not self.hindrances:
            return ()
        return tuple(s.sid for s in self.alive if not s.serving and is_cut_off(s.sid))


def _separates(fault: FaultSet, sids: Collection[int]) -> bool:
    effect = fault.what.effect
    stops_writes = bool(effect.holds_from) or effect.loses in _WRITE_MESSAGES
    return stops_writes and lies_between(fault, sids)
