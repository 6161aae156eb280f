"""Decides whether a task that was done in pieces has the effect of the whole.

The changes from a first piece until the plan has caught up are a *batch*. `kill 1`,
`kill 2` usually stands for `kill 1,2`. It does not if the logs can come to differ in
between, and the step asks who is elected afterwards.
"""

from collections.abc import Sequence
from typing import NamedTuple

from labctl.classroom.scoring.changes import LINK_FAULTS, START, STOP, RecordedChange
from labctl.classroom.scoring.plan import Task
from labctl.core.events.cluster_state import ClusterState
from node.events.client_events import ClientDid


class Batch(NamedTuple):
    """Changes that stand for their tasks only together."""

    changes: tuple[RecordedChange, ...] = ()
    due_leader: int | None = None  # whom the planned order of its starts elects

    @property
    def starts(self) -> list[RecordedChange]:
        """Its changes that start a server."""
        return [made for made in self.changes if made.change.kind == START]


def due_leader(starts: Sequence[Task], cluster: ClusterState) -> int | None:
    """Return the best vote in the first quorum that these tasks bring up."""
    running = {peer.sid for peer in cluster.alive()}
    for task in starts:
        if cluster.agree(running):
            break
        for sid in (sid for change in task.changes(cluster) for sid in change.sids):
            if task.has("together") or not cluster.agree(running):
                running.add(sid)
    voters = [cluster.peers[sid] for sid in running if cluster.peers[sid].voter]
    votes = [(peer.current_epoch, peer.log.last, peer.sid) for peer in voters]
    return max(votes)[-1] if votes else None


def elects_another_leader(
    batch: Batch, made: RecordedChange, task: Task, starts: Sequence[Task]
) -> bool:
    """Return whether this part of `task`, one of the pending `starts`, does so."""
    leader = made.after.leader()
    if leader is None or made.after.epoch <= made.before.epoch:
        return False
    is_planned_command = (
        task is starts[0]
        and set(task.changes(made.before)[0].sids) <= set(made.given.nodes)
        and task.has("together") == ("--together" in made.given.words)
        and len(batch.starts) == len(task.made)
        and all(earlier.given is made.given for earlier in batch.starts)
    )
    return not is_planned_command and leader.sid != batch.due_leader


def lets_logs_differ(
    batch: Batch, made: RecordedChange, task: Task, pending: Sequence[Task]
) -> bool:
    """Return whether logs may differ after `made`, before `task` ends the batch."""
    has_elected = made.after.epoch != batch.changes[0].before.epoch
    if task.server_changes != (STOP,):
        return batch.changes[0].change.traits.group == LINK_FAULTS and has_elected
    # Opening a session is a write.
    has_written = isinstance(made.record.event, ClientDid) and not made.is_sessionless
    others = [t for t in pending if not t.is_passive and t.name != task.name]
    starts_next = bool(others) and others[0].server_changes == (START,)
    return starts_next and (has_elected or has_written)
