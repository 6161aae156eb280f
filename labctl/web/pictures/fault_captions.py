"""Captions for what the lab does to servers and links, and for its verdicts."""

from labctl.base.i18n.text import Text
from labctl.core.events import lab_events
from labctl.core.events.cluster_state import ClusterState
from labctl.core.events.settled import blocked_links, connected_groups, leader_of
from labctl.core.events.states import LEADING
from labctl.core.narration.guarantees import guarantee_text
from labctl.web.pictures.stuck_captions import reachable_voters
from labctl.web.pictures.write_captions import Caption, caption

_LINK_FAULTS = ("cut", "hold", "delay")


def fault_caption(
    before: ClusterState, state: ClusterState, event: object
) -> Caption | None:
    """Return a caption if this event sets or repairs a fault, or is a verdict."""
    healed_fault = before.faults.get(getattr(event, "fault", ""))
    # The end of a pause has a caption of its own.
    resumed = healed_fault is not None and healed_fault.kind == "pause"
    match event:
        case lab_events.NodePaused(sid=sid):
            return caption("paused", node=sid)
        case lab_events.NodeResumed(sid=sid):
            return caption("resumed", node=sid)
        case lab_events.NodeWiped(sid=sid):
            return caption("wiped", node=sid)
        case lab_events.NodeAdded(sid=sid):
            return caption("added", node=sid)
        case lab_events.FaultSet(kind="partition"):
            sides = connected_groups(state, blocked_links(state)) or ()
            if len(sides) == 2:
                return caption("partition", one=sides[0], other=sides[1])
        case lab_events.FaultSet(kind=kind, links=links) if kind in _LINK_FAULTS:
            directions = tuple(f"n{link.replace('>', ' → n')}" for link in links)
            return caption(kind, links=directions)
        case lab_events.FaultHealed() if not resumed:
            return _repair_caption(state, healed_fault)
        case lab_events.GuaranteeBroken():
            return Caption(Text("caption.verdict"), guarantee_text(event))
        case _:
            pass
    return None


def _repair_caption(state: ClusterState, fault: lab_events.FaultSet | None) -> Caption:
    if not fault or fault.kind not in _LINK_FAULTS:
        return Caption(Text("caption.healed"), None)
    running = {str(peer.sid) for peer in state.peers.values() if peer.up}
    if any(set(link.split(">")) <= running for link in fault.links):
        return Caption(Text("caption.healed.links"), None)
    return caption("healed.links", "lost")


def crash_caption(before: ClusterState, state: ClusterState, sid: int) -> Caption:
    """Return the caption for one server that has gone down."""
    has_leader = any(peer.up and peer.state == LEADING for peer in state.peers.values())
    if before.peers[sid].state == LEADING and not has_leader and len(state.peers) > 1:
        return caption("leader-down", node=sid)
    leader = state.quorum_leader()
    if leader and leader_of(state, reachable_voters(state, leader.sid)) == leader:
        return caption("follower-down", node=sid, leader=leader.sid)
    voter_count = sum(peer.voter for peer in state.alive())
    return caption("down", node=sid, have=voter_count, voters=state.voter_count)
