"""Works out who reaches whom under one quorum rule, and what follows from that."""

from collections.abc import Collection, Iterable, Iterator, Sequence

from labctl.events.beliefs import (
    Server,
)
from labctl.events.fault_kinds import Unplug
from labctl.events.findings import (
    Absence,
    Abstentions,
    Backoff,
    Caveat,
    ClientsHindered,
    FullDisks,
    HeldWrites,
    Hindered,
    Looping,
    LostWrites,
    Misconfigured,
    Repair,
    SilentFollowers,
    SilentLeader,
    SlowCommits,
    SlowHandshakes,
    SlowWrites,
    Stall,
    Unconfirmed,
    Uncounted,
    Undecided,
    Unexplained,
    UnheardVotes,
    Wait,
)
from labctl.events.lab_events import FaultSet, QuorumRuleChanged, silent_host_of
from labctl.events.quorum import Quorum
from labctl.events.states import FOLLOWING, LEADING, LOOKING, STANDALONE
from node.members import JoinProgress

Link = tuple[int, int]  # sender, receiver
NOTICEABLE_MS = 1000  # a slower write is worth a remark
PATIENCE_S = 60.0  # no command waits for a longer timeout
LOOP_MIN = 2  # so many roles in a row that end before the server serves are a loop
_LOOP_MAX = 20  # and so many are no bad luck
_CODE_LOOP_MAX = 4  # the same under a student's election
_CODE_ELECTION_S = 10.0
_REDIAL_S = 5.0  # a follower tries its leader's port for about this long
_BACKOFF_MAX_S = 65.0  # until an unanswered server votes again, and then joins
_OVERDUE_MS = 1600  # a server whose resends are further apart has waited 3 s
_HARMLESS_MS = 20  # a tenth of an election's final wait
_USUAL_SYNC_LIMIT_S = 10.0  # until a server has said what it runs with
_USUAL_INIT_LIMIT_S = 20.0
_HANDSHAKE_TIMEOUT_S = 10  # as in node/clients/service.py
_LEADER_WAIT_MS = 400  # a follower on a quick link tries its leader for this long
_WRITE_MESSAGES = ("PROPOSAL", "ACK")


def links_of(fault: FaultSet) -> set[Link]:
    """Return the one-way links that a fault applies to."""
    ends = (link.partition(">") for link in fault.links)
    return {(int(sender), int(receiver)) for sender, _, receiver in ends}


def _may_defeat_any_election(fault: FaultSet) -> bool:
    """Return whether a fault does more than to lose votes or delay them a little."""
    effect = fault.what.effect
    is_slow = effect.latency_ms >= _LEADER_WAIT_MS or effect.fsync_ms or effect.starves
    return bool(is_slow) or effect.loses not in ("", "NOTIFICATION")


def _silences(fault: FaultSet) -> bool:
    effect = fault.what.effect
    is_slow = max(effect.latency_ms, effect.fsync_ms) > PATIENCE_S * 1000
    return is_slow or bool(effect.holds_from or effect.loses)


def _is_looping(progress: JoinProgress, since_ms: float) -> bool:
    is_recent = progress.failed_ms > since_ms and progress.resend_ms <= _OVERDUE_MS
    return is_recent and progress.failures >= LOOP_MIN


def _is_overdue(progress: JoinProgress) -> bool:
    """Return False only for an election that is known to have just begun."""
    return not progress.voted_ms or progress.resend_ms > _OVERDUE_MS


def _has_suspect_files(server: Server) -> bool:
    return server.is_odd and not server.is_retimed


def _distinct(faults: Iterable[FaultSet]) -> tuple[FaultSet, ...]:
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
        self.quorum = quorum
        self.faults = faults
        self.rule = rule
        self.servers = {s.sid: s for s in sorted(servers, key=lambda s: s.sid)}
        self.voters = {sid: s for sid, s in self.servers.items() if self._counts(s)}
        self.running = {sid: s for sid, s in self.voters.items() if s.is_running}
        self.serving = [s for s in self.running.values() if s.serving and s.answers]
        leaders = [s for s in self.serving if s.state == LEADING and s.quorum == quorum]
        self.leaders = sorted(leaders, key=lambda leader: -leader.epoch)
        self.limit_ms = self.sync_limit_s(None) * 1000
        self.alive = [server for server in self.servers.values() if server.is_running]
        self.is_stepping = any(server.progress.is_stepping for server in self.alive)
        self.longest_limit_s = max((s.sync_limit_s for s in self.alive), default=0.0)
        self.hindrances = [fault for fault in faults if self._is_in_the_way(fault)]
        self.blocked = {
            message: {
                link for fault in faults for link in self._blocked_by(fault, message)
            }
            for message in ("PING", "PROPOSAL", "ACK", "NOTIFICATION")
        }

    def _counts(self, server: Server) -> bool:
        if server.server_id in self.quorum.voters:
            return not (server.up and server.abstains)
        if server.server_id not in self.quorum.proposed:
            return False
        # An observer acknowledges no proposal, so it counts only toward a new epoch.
        has_service = any(s.is_running and s.serving for s in self.servers.values())
        return server.state == FOLLOWING or not has_service

    def sync_limit_s(self, wait: Wait | None) -> float:
        """Return the timeout of those who wait for a leader, or else the leader's."""
        waiting = wait.followers if isinstance(wait, SilentLeader) else ()
        servers = [self.servers[sid] for sid in waiting]
        servers.sort(key=lambda server: -server.sync_limit_s)  # the last to give up
        servers += [*self.leaders, *self.running.values(), *self.servers.values()]
        limits = (server.sync_limit_s for server in servers)
        return next(filter(None, limits), _USUAL_SYNC_LIMIT_S)

    def _blocked_by(self, fault: FaultSet, message: str) -> set[Link]:
        """Return the links on which a fault keeps a message from arriving in time."""
        effect = fault.what.effect
        is_dropped = effect.loses == message and message in _WRITE_MESSAGES
        if effect.stops(message) or is_dropped or effect.latency_ms >= self.limit_ms:
            return links_of(fault)
        if effect.latency_ms:  # an edit may have given the receiver less patience
            limits = {s.sid: s.sync_limit_s * 1000 for s in self.alive}
            hasty = {sid for sid, ms in limits.items() if 0 < ms <= effect.latency_ms}
            return {link for link in links_of(fault) if link[1] in hasty}
        if not effect.holds_from or "NOTIFICATION" in (message, effect.holds_from):
            return set()  # votes have a connection of their own
        held = {(s.sid, peer) for s in self.voters.values() for peer in s.withholding}
        return held & links_of(fault)

    def _ack_delay(self, leader: int, sid: int) -> tuple[int, list[FaultSet]]:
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

    def _too_slow(self, leader: int, follower: int) -> list[FaultSet]:
        """Return the faults that together make a follower's ACK miss the timeout."""
        if follower == leader:  # it waits for its own disk without a timeout
            return []
        total_ms, causes = self._ack_delay(leader, follower)
        if total_ms >= self.limit_ms:
            return causes
        return [f for f in causes if (leader, follower) in self._blocked_by(f, "PING")]

    def _filling(self, sid: int) -> list[FaultSet]:
        """Return the faults that make this voter's next disk write fail."""
        server = self.servers[sid]
        if server.up and server.syncs_left > 0:
            return []
        disks = (f for f in self.faults if f.what.effect.fails_writes)
        return [fault for fault in disks if sid in fault.nodes]

    def _keeping_out(self, leader: int, sid: int) -> list[FaultSet]:
        """Return the faults that keep a voter from acknowledging the next write."""
        out, back = (leader, sid), (sid, leader)
        needed = (("PING", out), ("PING", back), ("PROPOSAL", out), ("ACK", back))
        blocking = [
            fault
            for fault in self.faults
            if any(link in self._blocked_by(fault, message) for message, link in needed)
        ]
        return blocking + self._too_slow(leader, sid) + self._filling(sid)

    def agree(self, sids: Collection[int]) -> bool:
        """Return whether these nodes are a quorum."""
        return self.quorum.agree(self.servers[sid].server_id for sid in sids)

    def suffice(self, sids: Collection[int]) -> bool:
        """Return whether the servers would count these voters as a quorum."""
        return len(sids) >= self.rule.need if self.rule else self.agree(sids)

    def backers(self, leader: int) -> tuple[int, ...]:
        """Return the voters that serve under a leader, itself included."""
        return tuple(s.sid for s in self.serving if leader in (s.sid, s.leader))

    def in_contact(self, leader: int) -> tuple[int, ...]:
        """Return the backers that would acknowledge the leader's next proposal."""
        return tuple(
            s for s in self.backers(leader) if not self._keeping_out(leader, s)
        )

    def caveats(self, leader: int) -> Iterator[Caveat]:
        """Yield what the active faults do to the writes that this leader commits."""
        contact = self.in_contact(leader)
        serving = (s for s in self.backers(leader) if not self._is_unplugged(s))
        if left_out := tuple(sid for sid in serving if sid not in contact):
            causes = (f for sid in left_out for f in self._keeping_out(leader, sid))
            yield Uncounted(left_out, _distinct(causes))
        ms, faults = self._commit_delay(leader)
        if ms >= NOTICEABLE_MS:
            yield SlowCommits(leader, ms, _distinct(faults))
        if ms >= _HANDSHAKE_TIMEOUT_S * 1000:
            yield SlowHandshakes(_HANDSHAKE_TIMEOUT_S)
        if faults := [f for f in self.faults if f.what.effect.hinders_clients]:
            yield ClientsHindered(_distinct(faults))

    def _commit_delay(self, leader: int) -> tuple[int, list[FaultSet]]:
        """Return the ACK delay of the voter that completes the fastest quorum."""
        contact = self.in_contact(leader)
        acks = sorted((*self._ack_delay(leader, sid), sid) for sid in contact)
        for count, (ms, faults, _) in enumerate(acks, 1):
            if self.suffice([sid for *_, sid in acks[:count]]):
                return ms, faults
        return 0, []

    def write_ms(self, leader: int) -> dict[int, int]:
        """Return how long faults may make a write take, by the server that gets it.

        A learner adds a round trip: its request, and the leader's commit.
        """
        commit_ms, _ = self._commit_delay(leader)
        return {
            server.sid: commit_ms + self._ack_delay(leader, server.sid)[0]
            for server in self.alive
            if server.serving and not self._keeping_out(leader, server.sid)
        }

    def _is_unplugged(self, sid: int) -> bool:
        return any(f.what == Unplug() and sid in f.nodes for f in self.faults)

    def committer(self) -> int | None:
        """Return the leader that is in contact with a quorum."""
        sids = (leader.sid for leader in self.leaders)
        return next((sid for sid in sids if self.suffice(self.in_contact(sid))), None)

    def _can_exchange(self, message: str, one: int, other: int) -> bool:
        return self.blocked[message].isdisjoint({(one, other), (other, one)})

    def stall(self) -> Stall | None:
        """Return who keeps a role that is of no use, unless the rest can elect."""
        believers = [server for server in self.running.values() if server.serving]
        for server in sorted(believers, key=lambda server: -server.epoch):
            leader = server.sid if server.state == LEADING else server.leader
            if leader not in self.voters or self.voters[leader].quorum != self.quorum:
                continue
            followers = [
                s.sid for s in believers if s.state == FOLLOWING and s.leader == leader
            ]
            if self.suffice(self.running.keys() - {leader, *followers}):
                continue
            if stall := self._stall_under(self.voters[leader], followers):
                return stall
        return None

    def _stall_under(self, leader: Server, followers: Sequence[int]) -> Stall | None:
        sid = leader.sid
        waiting = tuple(
            f for f in followers if leader.paused or (sid, f) in self.blocked["PING"]
        )
        is_leading = sid in self.running and leader.state == LEADING and leader.serving
        is_unplugged = self._is_unplugged(sid)
        if waiting and (is_unplugged or not is_leading or self._is_replaceable(sid)):
            return SilentLeader(sid, waiting)
        if not is_leading:
            return None
        heard = [f for f in followers if self._can_exchange("PING", sid, f)]
        if self.suffice([sid, *heard]):
            held = tuple(sorted({sid, *heard} - {*self.in_contact(sid)}))
            if not held or not leader.answers:
                return None
            return self._obstructed_writes(sid, held)
        paused = [server.sid for server in self.voters.values() if server.paused]
        if self.suffice([sid, *followers, *paused]):
            return SilentFollowers(sid, tuple(sorted({*followers, *paused} - {*heard})))
        # Java's leader takes their heartbeats for a voter's; ours soon steps down.
        observers = tuple(
            s.sid
            for s in self.servers.values()
            if s.is_running
            and s.abstains
            and s.serving
            and s.leader == sid
            and s.server_id in self.quorum.voters
        )
        if observers and self.suffice([sid, *heard, *observers]):
            return Abstentions(sid, observers)
        return None

    def _obstructed_writes(self, leader: int, sids: tuple[int, ...]) -> Stall:
        """Return why these voters, which hear heartbeats, acknowledge no write."""
        if full := tuple(sid for sid in sids if self._filling(sid)):
            return FullDisks(full, _distinct(f for s in full for f in self._filling(s)))
        if slow := _distinct(f for sid in sids for f in self._too_slow(leader, sid)):
            return SlowWrites(leader, sids, slow)
        causes = (fault for sid in sids for fault in self._keeping_out(leader, sid))
        if lossy := _distinct(fault for fault in causes if fault.what.effect.loses):
            return LostWrites(leader, sids, lossy)
        return HeldWrites(leader, sids)

    def _is_replaceable(self, leader: int) -> bool:
        """Return whether another server reaches a quorum without the leader."""
        others = self.running.keys() - {leader}
        return any(self.suffice(others & {*self._reached_by(sid)}) for sid in others)

    def _reached_by(self, sid: int) -> tuple[int, ...]:
        return tuple(
            other
            for other in self.running
            if self._can_exchange("NOTIFICATION", sid, other)
        )

    def unheard_votes(self) -> UnheardVotes | None:
        """Return a candidate whose votes cannot make it leader."""
        if not self.suffice(self.running):
            return None
        electors = [server for server in self.running.values() if not server.serving]
        for candidate in (s.sid for s in electors if s.vote == s.sid):
            reached = self._reached_by(candidate)
            unheard = tuple(
                s.sid for s in electors if s.vote == candidate and s.sid not in reached
            )
            if unheard and not self.suffice(reached):
                return UnheardVotes(candidate, unheard, reached)
        return None

    def unconfirmed(self, committer: int | None) -> Unconfirmed | None:
        """Return the servers that cannot join, as a quorum must tell them who leads."""
        if committer is None or not self.hindrances:
            return None
        looking = (s.sid for s in self._absent(committer) if s.state == LOOKING)
        sids = tuple(
            s for s in looking if not self.suffice({*self._reached_by(s)} - {s})
        )
        faults = _distinct(
            fault
            for fault in self.hindrances
            if any(
                {*link} & {*sids} for link in self._blocked_by(fault, "NOTIFICATION")
            )
        )
        return Unconfirmed(sids, committer, faults) if faults else None

    def hindered(self, committer: int | None) -> Hindered | None:
        """Return the servers that do not serve, if a fault may be slowing them."""
        idle = (sid for sid, server in self.running.items() if not server.serving)
        absent = tuple(sid for sid in idle if not self._is_behind_cuts(sid, committer))
        if not absent or not self.suffice(self.running):
            return None
        suspects = []
        for fault in sorted(self.hindrances):
            effect = fault.what.effect
            if effect.latency_ms or effect.loses:
                links = [{*link} for link in links_of(fault)]
                ends = [link for link in links if link <= self.running.keys()]
                if any(committer is None or link & {*absent} for link in ends):
                    suspects.append(fault)
            elif effect.starves or effect.fsync_ms:
                concerned = self.running if committer is None else (committer, *absent)
                if any(sid in concerned for sid in fault.nodes):
                    suspects.append(fault)
        return Hindered(absent, _distinct(suspects)) if suspects else None

    def _is_behind_cuts(self, sid: int, committer: int | None) -> bool:
        """Return whether cuts alone keep a server from the leader or a quorum."""
        cuts = (fault for fault in self.hindrances if fault.what.effect.holds_from)
        cut_pairs = [{*link} for fault in cuts for link in links_of(fault)]
        near = [other for other in self.running if {sid, other} not in cut_pairs]
        return committer not in (None, *near) or not self.suffice(near)

    def suspects_files(self, wait: Wait | None) -> bool:
        """Return whether an edit may be needed to end the wait."""
        if isinstance(wait, Looping | Hindered):  # a timeout may be too short
            return any(server.is_odd for server in self.alive)
        return any(map(_has_suspect_files, self.alive))

    def misconfigured(self, committer: int | None) -> Misconfigured | None:
        """Return the servers that do not serve, if files disagree."""
        suspects = filter(_has_suspect_files, self.alive)
        odd = tuple(server.sid for server in suspects if server.state != STANDALONE)
        if not odd:
            return None
        absent = tuple(server.sid for server in self._absent(committer))
        could_serve = committer is not None or self.suffice(self.running)
        return Misconfigured(absent, odd) if absent and could_serve else None

    def undecided(self, committer: int | None) -> Undecided | None:
        """Return the servers that reach a quorum, and wait for a student's election."""
        file = next(filter(None, (s.election_file for s in self.running.values())), "")
        if not file or any(map(_has_suspect_files, self.running.values())):
            return None
        if any(_may_defeat_any_election(fault) for fault in self.hindrances):
            return None
        absent = []
        for sid, server in self.running.items():
            side = self._reached_by(sid)
            could_serve = self.suffice(side) and committer in (None, *side)
            if could_serve and not server.serving and not self.obstacles(side):
                absent.append(sid)
        return Undecided(tuple(absent), file) if absent else None

    def absence(self, committer: int | None) -> Absence | None:
        """Return what their own reports say of servers that nothing known keeps out."""
        if not self.suffice(self.running) or (
            committer is None and self.obstacles(self.running)
        ):
            return None
        absent = self._absent(committer)
        if not absent or self.is_stepping:
            return None
        changed_ms = max(server.progress.changed_ms for server in self.alive)
        if looping := [s for s in absent if _is_looping(s.progress, changed_ms)]:
            # A leader knows why its epoch failed; its followers only see it close.
            witness = min(looping, key=lambda s: s.progress.why in ("closed", "reset"))
            sids = tuple(server.sid for server in looping)
            return Looping(sids, witness.sid, witness.progress, witness.history_epoch)
        looking = [s for s in absent if s.state == LOOKING and _is_overdue(s.progress)]
        if not looking:
            return None
        sids = tuple(server.sid for server in looking)
        if any(0 < server.progress.voted_ms < changed_ms for server in looking):
            return Backoff(sids)
        return Unexplained(sids)

    def _absent(self, committer: int | None) -> list[Server]:
        cut_off = self.cut_off(committer)
        return [s for s in self.alive if not s.serving and s.sid not in cut_off]

    def cut_off(self, committer: int | None) -> tuple[int, ...]:
        """Return the absent servers that a fault keeps from a leader or a quorum."""

        def is_cut_off(sid: int) -> bool:
            near = [v for v in self.running if not self.obstacles({sid, v})]
            if len(near) == len(self.running):
                return False
            return committer not in (None, *near) or not self.suffice(near)

        if not self.hindrances:
            return ()
        return tuple(s.sid for s in self.alive if not s.serving and is_cut_off(s.sid))

    def _is_in_the_way(self, fault: FaultSet) -> bool:
        """Return whether a fault can change what the servers that are up achieve."""
        effect = fault.what.effect
        up = {sid for sid, server in self.servers.items() if server.up}
        harmless_ms = min(_HARMLESS_MS, self.limit_ms / 100)
        if effect.holds_from or effect.loses or effect.latency_ms > harmless_ms:
            return any({*link} <= up for link in links_of(fault))
        if effect.starves or effect.fails_writes or effect.fsync_ms > harmless_ms:
            return not up.isdisjoint(fault.nodes)
        return False

    def timeout_s(self, wait: Wait | None) -> float:
        """Return how long a silence can go unnoticed; 0 if nothing is silent."""
        is_silent = (
            isinstance(wait, Stall)
            or any(server.paused for server in self.servers.values())
            or any(_silences(fault) for fault in self.hindrances)
        )
        return self.longest_limit_s if is_silent else 0.0

    def wait_s(self, wait: Wait | None) -> float | None:
        """Return after how long without progress the wait is in vain, if known."""
        notice_s = self.longest_limit_s if self.hindrances else self.timeout_s(wait)
        absent = [server for server in self.alive if not server.serving]
        reports = [server.progress for server in absent]
        if self.suspects_files(wait):
            # A server that was elected in vain joins the real leader after initLimit.
            if self.leaders and any(server.state == LEADING for server in absent):
                notice_s = max(notice_s, _USUAL_INIT_LIMIT_S)
            return _REDIAL_S + notice_s
        match wait:
            case Undecided() if any(p.failures >= _CODE_LOOP_MAX for p in reports):
                return 0.0
            # Java may say LOOKING long before it votes, and a role has its own timeout.
            case Undecided() if all(
                s.state == LOOKING and s.progress.voted_ms for s in absent
            ):
                return _CODE_ELECTION_S + notice_s
            case Looping() if wait.progress.failures >= _LOOP_MAX and all(
                s.sid in wait.servers or s.state == LOOKING for s in absent
            ):
                return _REDIAL_S + notice_s
            case Backoff():
                return _BACKOFF_MAX_S
            case Unexplained() if not all(progress.voted_ms for progress in reports):
                return _BACKOFF_MAX_S  # they do not say when they last voted
            case _:
                return None

    def obstacles(self, sids: Collection[int]) -> tuple[str, ...]:
        """Return the faults that keep these servers apart, or from starting."""
        if not self.faults:
            return ()
        pairs = ((a, b) for a in sids for b in sids)
        found = [fault for pair in pairs for fault in self._too_slow(*pair)]
        found += [f for sid in sids for f in self._filling(sid)]
        names = (f.fault for f in self.faults if f in found or self._separates(f, sids))
        return tuple(dict.fromkeys(names))

    @staticmethod
    def _separates(fault: FaultSet, sids: Collection[int]) -> bool:
        is_between = any(a in sids and b in sids for a, b in links_of(fault))
        effect = fault.what.effect
        return is_between and bool(effect.holds_from or effect.loses in _WRITE_MESSAGES)

    def _election_hazards(self, sids: set[int]) -> Iterator[str]:
        """Yield the faults between these servers under which elections may not end."""
        for fault in filter(_may_defeat_any_election, self.faults):
            if any({*link} <= sids for link in links_of(fault)):
                yield fault.fault

    def repair(self, wait: Wait | None) -> Repair:
        """Add voters to the running ones until they suffice, and connect them all."""
        needed = set(self.running)
        if isinstance(wait, Stall):  # nobody has given up on the paused ones yet
            needed |= {sid for sid, server in self.voters.items() if server.paused}
        awaited = {wait.leader} if isinstance(wait, SilentLeader) else set()

        def effort(sid: int) -> tuple[int, bool, int]:
            return len(self.obstacles({*needed, sid})), not self.voters[sid].up, sid

        added = []
        while not self.suffice(needed) and (absent := self.voters.keys() - needed):
            added.append(min(absent, key=effort))
            needed.add(added[-1])
        if not self.suffice(needed):
            return Repair()  # the files count on voters that no command can bring
        for sid in added:  # with groups and weights, some add nothing
            if self.suffice(needed - {sid}):
                needed.remove(sid)
        servers = [self.voters[sid] for sid in sorted(needed)]
        heal = self.obstacles(needed | awaited)
        if added:  # they have to elect a leader
            heal = tuple(dict.fromkeys((*heal, *self._election_hazards(needed))))
        if isinstance(wait, Hindered):
            heal = heal or tuple(fault.fault for fault in wait.faults)
        silences = [
            fault
            for fault in self.faults
            if silent_host_of(fault) and fault.nodes[0] in needed | awaited
        ]
        lost = {fault.nodes[0] for fault in silences}
        return Repair(
            resume=tuple(server.sid for server in servers if server.paused),
            heal=tuple(f for f in heal if all(f != s.fault for s in silences)),
            start=tuple(s.sid for s in servers if not s.up and s.sid not in lost),
            hosts=tuple(dict.fromkeys(map(silent_host_of, silences))),
        )
