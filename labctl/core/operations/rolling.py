"""Restart servers one at a time: in which order, and whether one can be spared."""

from collections.abc import Sequence

from labctl.base.errors import CONFLICT, LabError
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import NodeView, verdict


def restart_order(sids: Sequence[int], views: Sequence[NodeView]) -> list[int]:
    """Put the voters that the quorum lacks first, and the leader last.

    Absent voters cost nothing to restart, and only the leader's restart causes an
    election.
    """
    status = verdict(views)
    absent = {*status.voters} - {*(status.in_contact or status.running)}
    absent |= {view.node.sid for view in views if not view.up}
    return sorted(sids, key=lambda sid: (sid == status.leader, sid not in absent))


def require_spare(lab: OpenLab, sid: int) -> None:
    """Raise LabError if the quorum needs this server only because others are absent."""
    views = lab.look()
    status = verdict(views)
    quorum = status.by
    ids = {view.node.sid: view.server_id for view in views}
    if not status.can_commit or not quorum.agree({*status.voters} - {ids[sid]}):
        return  # there is nothing to lose, or no way to keep it
    is_essential = not quorum.agree(ids[s] for s in status.in_contact if s != sid)
    if is_essential:
        nodes = {server_id: node for node, server_id in ids.items()}
        voters = (nodes.get(server_id, server_id) for server_id in status.voters)
        absent = tuple(node for node in voters if node not in status.in_contact)
        raise LabError.of(
            "rolling.quorum", CONFLICT, sid=sid, absent=absent, lab=lab.suffix
        )
