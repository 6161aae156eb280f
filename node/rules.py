"""Zab on one page: the main decisions that the protocol's safety depends on.

ZooKeeper keeps one ordered log of writes on several servers, and promises that a write
it has acknowledged is never lost.  Each write has a *zxid*: the *epoch* of the leader
that proposed it, then a counter.  A leader goes through four phases:

    election          the server with the newest history wins     vote_beats
    discovery         it names a new epoch, and a quorum          new_epoch
                      promises to ignore older leaders            may_follow
    synchronization   it makes each follower's log equal its      sync_mode
                      own; a quorum puts that history on disk     newleader_steps
    broadcast         it proposes writes, and commits each one    proposal_steps
                      when a quorum has acknowledged it           commit_point

Why no acknowledged write is lost, unless a disk is: a quorum has acknowledged it.  The
next leader needs a quorum too, and any two quorums share a server (`is_quorum`).  That
server reports its history in discovery, where a leader with an older history gives up.
So the new leader has the write, and the server's promise stops the old leader.

These functions are pure; the state machines in election/ and broadcast/ apply them.
Call them as `rules.name(...)`, so that a simulation can replace one: `labctl code new
rules` asks you to write them yourself.  The protocol is from Junqueira, Reed and
Serafini, "Zab: High-performance broadcast for primary-backup systems", DSN 2011.
"""

from collections.abc import Mapping, Sequence
from collections.abc import Set as AbstractSet
from typing import NamedTuple

from node.zxid import epoch_of, hex_repr


@hex_repr
class Vote(NamedTuple):
    """A proposal that `leader` should lead, with the history that backs it."""

    leader: int  # its server id ("sid", the number in myid)
    zxid: int  # the last write in its log, committed or not
    peer_epoch: int  # its current epoch: see Epochs


class Epochs(NamedTuple):
    """The two epochs that every server keeps on disk."""

    accepted: int  # the newest that it has promised to follow (acceptedEpoch)
    current: int  # the newest whose leader's history it has adopted (currentEpoch)


def is_quorum(servers: AbstractSet[int], voters: AbstractSet[int]) -> bool:
    """Return whether `servers`, a subset of `voters`, may decide for all of them.

    Any two quorums must share a server.  Exactly half is not enough: two halves that
    cannot reach each other would both decide.
    """
    return 2 * len(servers) > len(voters)


# --- election -----------------------------------------------------------------


def vote_beats(a: Vote, b: Vote) -> bool:
    """Return whether a server that holds vote `b` should switch to vote `a`.

    The epoch comes first: a history adopted under a later leader replaces what earlier
    leaders left uncommitted, even if that has a higher zxid.  Within an epoch, the
    longer log wins.  The id only breaks ties, so that all servers pick the same one.
    """
    return (a.peer_epoch, a.zxid, a.leader) > (b.peer_epoch, b.zxid, b.leader)


# --- discovery ----------------------------------------------------------------


def new_epoch(own: Epochs, reported: Sequence[int]) -> int:
    """Return the epoch that an elected leader proposes.

    `reported` are the accepted epochs of the servers that form a quorum with it.  Two
    candidates may offer the same epoch, but a server's promise counts only once, so at
    most one leads it.  Otherwise they would give the same zxid to different writes.
    """
    return max([own.accepted, *reported]) + 1


def may_follow(offered: int, own: Epochs) -> bool:
    """Return whether a server may follow a leader that offers this epoch.

    It has promised to ignore leaders older than its accepted epoch.  An equal epoch is
    fine, as when it returns to its leader, but its promise is not counted again.
    """
    return offered >= own.accepted


# --- synchronization ----------------------------------------------------------


def sync_mode(last_zxid: int, history: Sequence[int]) -> str:
    """Return how a leader brings a follower whose log ends at `last_zxid` up to date.

    `history` holds the leader's most recent committed zxids, oldest first.

        DIFF    send the writes after `last_zxid`
        TRUNC   the follower first cuts its log back to the last zxid of `history`
                before `last_zxid`: it holds writes that were never committed
        SNAP    send the whole tree: always correct, and the most expensive
    """
    if last_zxid in history:
        return "DIFF"
    if last_zxid < history[0]:
        return "SNAP"  # the leader no longer knows what the follower has missed
    newer = [zxid for zxid in history if zxid > last_zxid]
    if newer and epoch_of(newer[0]) != epoch_of(last_zxid):
        return "SNAP"  # the logs may have diverged in any earlier epoch
    return "TRUNC"


def newleader_steps() -> Sequence[str]:
    """Return, in order, what a follower does when the leader's history has arrived.

    Power can fail between any two steps.  The current epoch tells later elections that
    this server has the history, so it is saved only once the history is on disk.  The
    ACK lets the leader rely on both, so it comes last.
    """
    return ("write", "fsync", "save_epoch", "ack")


# --- broadcast ----------------------------------------------------------------


def proposal_steps() -> Sequence[str]:
    """Return, in order, what a follower does with a proposed write.

    An ACK promises that the write survives a power failure, and only fsync ensures it.
    """
    return ("write", "fsync", "ack")


def commit_point(on_disk: Mapping[int, int], voters: AbstractSet[int]) -> int | None:
    """Return the highest zxid that the leader may commit, or None if there is none.

    `on_disk` maps each connected voter, the leader included, to the last zxid that it
    has acknowledged.  Logs are written in order, so it has all earlier ones too.
    """
    holders = set()
    for server in sorted(on_disk, key=on_disk.__getitem__, reverse=True):
        holders.add(server)
        if is_quorum(holders, voters):
            return on_disk[server]
    return None


# --- sessions -----------------------------------------------------------------


def session_expiry(now_ms: int, timeout_ms: int, tick_ms: int) -> int:
    """Return when a session that was heard from at `now_ms` expires, if it is silent.

    Never before its timeout: until then the client believes that it holds its locks.
    Rounding up to a tick lets the leader expire sessions in batches.
    """
    return ((now_ms + timeout_ms) // tick_ms + 1) * tick_ms
