"""Decides whether an ensemble can commit, what it waits for, and what would repair it.

`decide` is a pure function of what each server believes and of the faults between them.
`status` and a command's closing lines take that from the servers' answers; `why`,
`watch` and the page take it from their events.

`ensemble.py` has the theory of operation. After a silent fault, a majority may still
report the same leader (`quorum`), although no write can commit (`can_commit`).

Each server counts a majority by the members in its own file. If those differ, the
verdict is that of the rule under which the ensemble gets furthest. While a reconfig is
in flight, a quorum takes a majority of the proposed voters too.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from labctl.core.events.fault_kinds import Lose
from labctl.core.events.lab_events import FaultSet, QuorumRuleChanged
from labctl.core.events.quorum import Quorum, most_common
from labctl.core.events.states import FOLLOWING, LEADING, STANDALONE
from labctl.core.events.timed_faults import Ending
from labctl.core.events.verdict import patience
from labctl.core.events.verdict.absences import (
    find_absence,
    suspects_files,
    unheard_votes,
)
from labctl.core.events.verdict.beliefs import Server, awaited
from labctl.core.events.verdict.caveats import find_caveats, write_ms
from labctl.core.events.verdict.ensemble import Ensemble
from labctl.core.events.verdict.findings import (
    Caveat,
    Outlook,
    Repair,
    SecondEnsemble,
    Stall,
    Standalone,
    Wait,
)
from labctl.core.events.verdict.outlook import find_outlook
from labctl.core.events.verdict.repairs import find_repair
from labctl.core.events.verdict.stalls import find_stall


class Verdict(NamedTuple):
    """The state of an ensemble as a whole. Its tuples hold voters, proposed or not."""

    by: Quorum  # the rule that the counts follow
    sync_limit_s: float  # of the servers that wait
    rule: QuorumRuleChanged | None  # a planted bug's, if it applies
    stopped: tuple[int, ...]
    paused: tuple[int, ...]
    running: tuple[int, ...]  # up, not paused, and willing to vote
    enough_running: bool
    serving: tuple[int, ...]  # under any leader
    leaders: tuple[int, ...]  # each believes that it leads
    backers: tuple[int, ...]  # the largest group that serves under one leader
    leader: int | None  # None: no majority serves under one leader
    epoch: int
    committer: int | None  # the leader that can commit a write now
    in_contact: tuple[int, ...]  # with the committer, itself included
    obstacles: tuple[str, ...]  # the faults that keep a voter out
    faults: tuple[str, ...]  # those that are in the way of a server that is up
    cut_off: tuple[int, ...]  # from a leader or a quorum, by a fault; observers too
    odd: tuple[int, ...]  # the running servers whose files disagree; observers too
    is_stepping: bool
    wait: Wait | None
    timeout_s: float  # until every silence is noticed; 0: there is none
    wait_s: float | None  # so long without progress, it is in vain; None: unknown
    repair: Repair
    caveats: tuple[Caveat, ...]  # on a write that can commit
    write_ms: Mapping[int, int]  # what faults add to a write sent to each server
    outlook: Outlook
    replication_file: str = ""  # a student's, which may commit what Zab would not
    suspects_files: bool = False  # the odd servers' files may keep a server out
    split_brain: tuple[int, ...] = ()  # the leaders that can commit, if several can

    @property
    def voters(self) -> tuple[int, ...]:
        """The ids that a majority is counted from."""
        return self.by.voters

    @property
    def need(self) -> int:
        """The size of the smallest quorum."""
        return self.by.need

    @property
    def quorum(self) -> bool:
        """Whether a majority reports that it serves under one leader."""
        return self.leader is not None

    @property
    def can_commit(self) -> bool:
        """Whether a write would commit now."""
        return self.committer is not None

    @property
    def is_well(self) -> bool:
        """Whether there is exactly one leader, and it can commit."""
        has_rival = len(self.leaders) > 1 or self.split_brain
        return self.quorum and self.can_commit and not has_rival

    @property
    def blamed(self) -> tuple[str, ...]:
        """The faults that the wait names."""
        faults = self.wait._asdict().get("faults", ()) if self.wait else ()
        return tuple(fault.fault for fault in faults)

    @property
    def is_stalled(self) -> bool:
        """Whether servers still accept writes that cannot commit."""
        return isinstance(self.wait, Stall)


def decide(
    servers: Iterable[Server],
    quorum: Quorum,
    faults: Collection[FaultSet] = (),
    rule: QuorumRuleChanged | None = None,
    endings: Sequence[Ending] = (),
) -> Verdict:
    """Return the verdict; `quorum` is the rule of servers without their own."""
    servers = [s if s.quorum else s._replace(quorum=quorum) for s in servers]
    if any(server.is_odd for server in servers):
        servers = [_with_actual_leader(server, servers) for server in servers]
    faults = [*faults, *_lasting_losses(servers, faults)]
    members = [server for server in servers if server.up and not server.abstains]
    quorums = most_common(server.quorum or quorum for server in members) or [quorum]
    verdicts = [
        _verdict_of(Ensemble(servers, own, faults, own.active_rule(rule)), endings)
        for own in quorums
    ]
    verdict = max(verdicts, key=_progress)
    rivals: list[Caveat] = [
        SecondEnsemble(other.committer, other.in_contact)
        for other in verdicts
        if other is not verdict and other.committer is not None
    ]
    if alone := [s.sid for s in servers if s.is_running and s.state == STANDALONE]:
        rivals.append(Standalone(tuple(alone)))
    file = next(filter(None, (server.replication_file for server in servers)), "")
    return verdict._replace(
        caveats=(*rivals, *verdict.caveats),
        replication_file=file,
        split_brain=_split_brain(servers, faults, rule),
    )


def _split_brain(
    servers: Collection[Server],
    faults: Collection[FaultSet],
    rule: QuorumRuleChanged | None,
) -> tuple[int, ...]:
    """Return the leaders that can commit, each by its own members, if several can."""
    leaders = [s for s in servers if s.is_running and s.serving and s.state == LEADING]
    if len(leaders) < 2:
        return ()
    committers = []
    for leader in leaders:
        own = leader.quorum or Quorum(())
        voting = list(servers)
        if leader.active_voters:
            own = own._replace(voters=leader.active_voters).during([leader.proposal])
            voting = [s._replace(quorum=own, abstains=False) for s in servers]
        ensemble = Ensemble(voting, own, faults, own.active_rule(rule))
        if ensemble.is_enough(ensemble.in_contact(leader.sid)):
            committers.append(leader.sid)
    return tuple(sorted(committers)) if len(committers) > 1 else ()


def _with_actual_leader(server: Server, servers: Collection[Server]) -> Server:
    """Correct a follower whose file has the leader's address under another id."""
    if not (server.serving and server.state == FOLLOWING):
        return server
    silent = [other.sid for other in servers if other.up and not other.state]
    if server.leader in silent:  # it may well lead
        return server
    leaders = [
        other.sid
        for other in servers
        if other.serving and other.state == LEADING and other.epoch == server.epoch
    ]
    if len(leaders) != 1:
        return server
    return server._replace(leader=leaders[0])


def _progress(verdict: Verdict) -> tuple[bool, ...]:
    return verdict.can_commit, verdict.quorum, verdict.is_stalled, bool(verdict.leaders)


def _verdict_of(ensemble: Ensemble, endings: Sequence[Ending]) -> Verdict:
    quorum = ensemble.quorum
    voters = ensemble.voters.values()
    groups = [(leader, ensemble.backers(leader.sid)) for leader in ensemble.leaders]
    leader = next((server for server, sids in groups if ensemble.is_quorum(sids)), None)
    largest_group = max((sids for _, sids in groups), key=len, default=())
    committer = ensemble.committer()
    wait: Wait | None = None
    if committer is None:
        wait = find_stall(ensemble) or unheard_votes(ensemble)
    wait = wait or find_absence(ensemble, committer)
    return Verdict(
        by=quorum,
        sync_limit_s=patience.sync_limit_s(ensemble, wait),
        rule=ensemble.rule,
        stopped=tuple(server.sid for server in voters if not server.up),
        paused=tuple(server.sid for server in voters if server.paused),
        running=tuple(ensemble.running),
        enough_running=ensemble.is_enough(ensemble.running),
        serving=tuple(server.sid for server in ensemble.serving),
        leaders=tuple(sorted(server.sid for server in ensemble.leaders)),
        backers=ensemble.backers(leader.sid) if leader else largest_group,
        leader=leader.sid if leader else None,
        epoch=leader.epoch if leader else 0,
        committer=committer,
        in_contact=() if committer is None else ensemble.in_contact(committer),
        obstacles=ensemble.obstacles(ensemble.voters),
        faults=tuple(fault.fault for fault in ensemble.hindrances),
        cut_off=ensemble.cut_off(committer),
        odd=tuple(server.sid for server in ensemble.alive if server.is_odd),
        suspects_files=suspects_files(ensemble, wait),
        is_stepping=ensemble.is_stepping,
        wait=wait,
        timeout_s=patience.timeout_s(ensemble, wait),
        wait_s=patience.wait_s(ensemble, wait),
        repair=find_repair(ensemble, wait) if committer is None else Repair(),
        caveats=() if committer is None else tuple(find_caveats(ensemble, committer)),
        write_ms={} if committer is None else write_ms(ensemble, committer),
        outlook=find_outlook(ensemble, wait, endings),
    )


def _lasting_losses(
    servers: Collection[Server], faults: Collection[FaultSet]
) -> Iterator[FaultSet]:
    """Yield the faults that are over, but have left a gap in a connection."""
    for server in servers:
        losses = awaited(server.lost, server.uncommitted, is_serving=server.serving)
        for name, to, message in losses:
            link = f"{server.sid}>{to}"
            if not any(f.fault == name and link in f.links for f in faults):
                what = Lose(message)
                yield FaultSet(
                    name, what.kind, (server.sid, to), (link,), what.detail, 0
                )
