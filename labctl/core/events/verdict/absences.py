"""Finds why servers that run do not serve.

Each function tests one explanation, and returns None if it does not apply. Its
`committer` is the leader that can commit a write, if there is one.
"""

from labctl.core.events.lab_events import FaultSet
from labctl.core.events.states import LOOKING, STANDALONE
from labctl.core.events.verdict.beliefs import Server
from labctl.core.events.verdict.ensemble import Ensemble, distinct, links_of
from labctl.core.events.verdict.findings import (
    Absence,
    Backoff,
    Hindered,
    Looping,
    Misconfigured,
    Unconfirmed,
    Undecided,
    Unexplained,
    UnheardVotes,
    Wait,
)
from node.members.members import JoinProgress

LOOP_MIN = 2  # after this many failed roles in a row, a server is said to loop
_OVERDUE_MS = 1600  # a server whose resends are further apart has waited 3 s
_LEADER_WAIT_MS = 400  # a follower on a quick link tries its leader for this long


def find_absence(ensemble: Ensemble, committer: int | None) -> Wait | None:
    """Return the first explanation that applies."""
    for explain in (undecided, unconfirmed, hindered, misconfigured, self_reported):
        if wait := explain(ensemble, committer):
            return wait
    return None


def unheard_votes(ensemble: Ensemble) -> UnheardVotes | None:
    """Return a candidate whose votes cannot make it leader."""
    if not ensemble.is_enough(ensemble.running):
        return None
    electors = [server for server in ensemble.running.values() if not server.serving]
    for candidate in (s.sid for s in electors if s.vote == s.sid):
        reached = ensemble.reached_by(candidate)
        unheard = tuple(
            s.sid for s in electors if s.vote == candidate and s.sid not in reached
        )
        if unheard and not ensemble.is_enough(reached):
            return UnheardVotes(candidate, unheard, reached)
    return None


def undecided(ensemble: Ensemble, committer: int | None) -> Undecided | None:
    """Return the servers that reach a quorum, and wait for a student's election."""
    running = ensemble.running.values()
    files = [server.election_file for server in running if server.election_file]
    if not files or any(map(has_suspect_files, running)):
        return None
    if any(map(may_defeat_any_election, ensemble.hindrances)):
        return None
    absent = []
    for server in running:
        side = ensemble.reached_by(server.sid)
        could_serve = ensemble.could_serve(side, committer)
        if could_serve and not server.serving and not ensemble.obstacles(side):
            absent.append(server.sid)
    return Undecided(tuple(absent), files[0]) if absent else None


def unconfirmed(ensemble: Ensemble, committer: int | None) -> Unconfirmed | None:
    """Return the servers that cannot join, as a quorum must tell them who leads."""
    if committer is None or not ensemble.hindrances:
        return None
    sids = []
    for server in _absent(ensemble, committer):
        informants = set(ensemble.reached_by(server.sid)) - {server.sid}
        if server.state == LOOKING and not ensemble.is_enough(informants):
            sids.append(server.sid)
    faults = [
        fault
        for fault in ensemble.hindrances
        for sender, receiver in ensemble.blocked_by(fault, "NOTIFICATION")
        if sender in sids or receiver in sids
    ]
    return Unconfirmed(tuple(sids), committer, distinct(faults)) if faults else None


def hindered(ensemble: Ensemble, committer: int | None) -> Hindered | None:
    """Return the servers that do not serve, if a fault may be slowing them."""
    absent = tuple(
        sid
        for sid, server in ensemble.running.items()
        if not server.serving and not _is_behind_cuts(ensemble, sid, committer)
    )
    if not absent or not ensemble.is_enough(ensemble.running):
        return None
    suspects = [
        fault
        for fault in ensemble.hindrances
        if _may_slow(ensemble, fault, absent, committer)
    ]
    return Hindered(absent, distinct(suspects)) if suspects else None


def _is_behind_cuts(ensemble: Ensemble, sid: int, committer: int | None) -> bool:
    """Return whether cuts alone keep a server from the leader or a quorum."""
    cuts = (fault for fault in ensemble.hindrances if fault.what.effect.holds_from)
    cut_pairs = [set(link) for fault in cuts for link in links_of(fault)]
    near = [other for other in ensemble.running if {sid, other} not in cut_pairs]
    return not ensemble.could_serve(near, committer)


def _may_slow(
    ensemble: Ensemble, fault: FaultSet, absent: tuple[int, ...], committer: int | None
) -> bool:
    """Return whether a fault may slow an election, or these servers as they join."""
    effect, running = fault.what.effect, ensemble.running
    joining = running if committer is None else absent
    if effect.latency_ms or effect.loses:
        links = [(a, b) for a, b in links_of(fault) if a in running and b in running]
        return any(a in joining or b in joining for a, b in links)
    if effect.starves or effect.fsync_ms:
        return any(sid in joining or sid == committer for sid in fault.nodes)
    return False


def misconfigured(ensemble: Ensemble, committer: int | None) -> Misconfigured | None:
    """Return the servers that do not serve, if files disagree."""
    suspects = filter(has_suspect_files, ensemble.alive)
    odd = tuple(server.sid for server in suspects if server.state != STANDALONE)
    if not odd:
        return None
    absent = tuple(server.sid for server in _absent(ensemble, committer))
    could_serve = committer is not None or ensemble.is_enough(ensemble.running)
    return Misconfigured(absent, odd) if absent and could_serve else None


def self_reported(ensemble: Ensemble, committer: int | None) -> Absence | None:
    """Return what their own reports say of servers that nothing known keeps out."""
    if not ensemble.is_enough(ensemble.running):
        return None
    if committer is None and ensemble.obstacles(ensemble.running):
        return None
    absent = _absent(ensemble, committer)
    if not absent or ensemble.is_stepping:
        return None
    changed_ms = max(server.progress.changed_ms for server in ensemble.alive)
    if looping := [s for s in absent if _is_looping(s.progress, changed_ms)]:
        witness = next((s for s in looping if _knows_why(s)), looping[0])
        sids = tuple(server.sid for server in looping)
        return Looping(sids, witness.sid, witness.progress, witness.history_epoch)
    looking = [s for s in absent if s.state == LOOKING and _is_overdue(s.progress)]
    if not looking:
        return None
    sids = tuple(server.sid for server in looking)
    if any(0 < server.progress.voted_ms < changed_ms for server in looking):
        return Backoff(sids)
    return Unexplained(sids)


def _absent(ensemble: Ensemble, committer: int | None) -> list[Server]:
    """Return the servers that do not serve, although no fault cuts them off."""
    cut_off = ensemble.cut_off(committer)
    return [s for s in ensemble.alive if not s.serving and s.sid not in cut_off]


def _is_looping(progress: JoinProgress, since_ms: float) -> bool:
    is_recent = progress.failed_ms > since_ms and progress.resend_ms <= _OVERDUE_MS
    return is_recent and progress.failures >= LOOP_MIN


def _knows_why(server: Server) -> bool:
    """A leader knows why its epoch failed; its followers only see it close."""
    return server.progress.why not in ("closed", "reset")


def _is_overdue(progress: JoinProgress) -> bool:
    """Return False only for an election that is known to have just begun."""
    return not progress.voted_ms or progress.resend_ms > _OVERDUE_MS


def may_defeat_any_election(fault: FaultSet) -> bool:
    """Return whether a fault does more than to lose votes or delay them a little."""
    effect = fault.what.effect
    is_slow = effect.latency_ms >= _LEADER_WAIT_MS or effect.fsync_ms or effect.starves
    return bool(is_slow) or effect.loses not in ("", "NOTIFICATION")


def has_suspect_files(server: Server) -> bool:
    """Return whether a server's files differ from the others' in more than timeouts."""
    return server.is_odd and not server.is_retimed


def suspects_files(ensemble: Ensemble, wait: Wait | None) -> bool:
    """Return whether an edit may be needed to end the wait."""
    if isinstance(wait, Looping | Hindered):  # a timeout may be too short
        return any(server.is_odd for server in ensemble.alive)
    return any(map(has_suspect_files, ensemble.alive))
