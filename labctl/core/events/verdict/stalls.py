"""Finds why servers keep their roles, although no write can commit."""

from collections.abc import Sequence

from labctl.core.events.states import FOLLOWING, LEADING
from labctl.core.events.verdict.beliefs import Server
from labctl.core.events.verdict.ensemble import Ensemble, distinct
from labctl.core.events.verdict.findings import (
    Abstentions,
    FullDisks,
    HeldWrites,
    LostWrites,
    SilentFollowers,
    SilentLeader,
    SlowWrites,
    Stall,
)


def find_stall(ensemble: Ensemble) -> Stall | None:
    """Return who keeps a role that is of no use, unless the rest can elect."""
    believers = [server for server in ensemble.running.values() if server.serving]
    for server in sorted(believers, key=lambda server: -server.epoch):
        sid = server.sid if server.state == LEADING else server.leader
        if sid not in ensemble.voters or ensemble.voters[sid].quorum != ensemble.quorum:
            continue
        followers = [
            s.sid for s in believers if s.state == FOLLOWING and s.leader == sid
        ]
        rest = ensemble.running.keys() - {sid, *followers}
        if ensemble.is_enough(rest):
            continue
        if stall := _stall_under(ensemble, ensemble.voters[sid], followers):
            return stall
    return None


def _stall_under(
    ensemble: Ensemble, leader: Server, followers: Sequence[int]
) -> Stall | None:
    sid = leader.sid
    is_leading = sid in ensemble.running and leader.state == LEADING and leader.serving
    waiting = tuple(
        follower
        for follower in followers
        if leader.paused or (sid, follower) in ensemble.blocked["PING"]
    )
    if waiting:
        is_gone = not is_leading or ensemble.is_unplugged(sid)
        if is_gone or _is_replaceable(ensemble, sid):
            return SilentLeader(sid, waiting)
    if not is_leading:
        return None

    heard = [f for f in followers if ensemble.can_exchange("PING", sid, f)]
    if ensemble.is_enough([sid, *heard]):
        kept_out = {sid, *heard} - set(ensemble.in_contact(sid))
        if not kept_out or not leader.answers:
            return None
        return _obstructed_writes(ensemble, sid, tuple(sorted(kept_out)))

    paused = [server.sid for server in ensemble.voters.values() if server.paused]
    if ensemble.is_enough([sid, *followers, *paused]):
        silent = {*followers, *paused} - set(heard)
        return SilentFollowers(sid, tuple(sorted(silent)))

    # Java's leader takes their heartbeats for a voter's; ours soon steps down.
    observers = _abstaining_under(ensemble, sid)
    if observers and ensemble.is_enough([sid, *heard, *observers]):
        return Abstentions(sid, observers)
    return None


def _is_replaceable(ensemble: Ensemble, leader: int) -> bool:
    """Return whether another server reaches a quorum without the leader."""
    others = ensemble.running.keys() - {leader}
    sides = (others.intersection(ensemble.reached_by(sid)) for sid in others)
    return any(map(ensemble.is_enough, sides))


def _abstaining_under(ensemble: Ensemble, leader: int) -> tuple[int, ...]:
    """Return a leader's voters that take themselves for observers."""
    learners = (s for s in ensemble.alive if s.serving and s.leader == leader)
    voters = ensemble.quorum.voters
    return tuple(s.sid for s in learners if s.abstains and s.server_id in voters)


def _obstructed_writes(ensemble: Ensemble, leader: int, sids: tuple[int, ...]) -> Stall:
    """Return why these voters, which hear heartbeats, acknowledge no write."""
    if full := tuple(sid for sid in sids if ensemble.filling_disk(sid)):
        disks = (fault for sid in full for fault in ensemble.filling_disk(sid))
        return FullDisks(full, distinct(disks))
    if slow := distinct(f for sid in sids for f in ensemble.too_slow(leader, sid)):
        return SlowWrites(leader, sids, slow)
    causes = (fault for sid in sids for fault in ensemble.keeping_out(leader, sid))
    if lossy := distinct(fault for fault in causes if fault.what.effect.loses):
        return LostWrites(leader, sids, lossy)
    return HeldWrites(leader, sids)
