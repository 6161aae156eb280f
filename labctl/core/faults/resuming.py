"""Tell a monitor about nodes that resume, and report a leader that was replaced."""

from collections.abc import Sequence

from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.events.cluster_state import with_peer
from labctl.core.events.states import LEADING
from labctl.core.lab.monitor import EventMonitor
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.reported_state import state_from_views


def recall_paused_roles(lab: OpenLab, monitor: EventMonitor) -> None:
    """Take the roles of paused nodes from the recording, before they resume.

    They cannot be asked now, and a replaced leader may step down before it is asked.
    """
    from labctl.core.events.recording import (
        parse_condensed,  # `kill` need not load these
    )
    from labctl.core.lab.runs import current_recording
    from labctl.core.narration.timeline import Timeline

    paused = [peer for peer in monitor.cluster.peers.values() if peer.paused]
    if not paused:
        return
    recording = current_recording(lab, parse_condensed)
    recorded_peers = Timeline(recording).at(len(recording.records)).peers
    for peer in paused:
        last = recorded_peers.get(peer.sid, peer)
        known = peer._replace(state=last.state, epoch=last.epoch, serving=last.serving)
        monitor.cluster = with_peer(monitor.cluster, known)


def refresh_resumed_nodes(
    lab: OpenLab, monitor: EventMonitor, sids: Sequence[int]
) -> None:
    """Query resumed nodes for their state; later changes arrive as events."""
    _report_stale_leaders(monitor)
    end = clock.monotonic() + 5.0
    while clock.monotonic() < end:
        views = lab.look()
        if all(v.answer or not v.up for v in views if v.node.sid in sids):
            monitor.restate(state_from_views(lab.topology, views), views)
            return
        monitor.narrate_available()


def _report_stale_leaders(monitor: EventMonitor) -> None:
    """Report a resumed node that still acts as leader of an older epoch."""
    leader = monitor.cluster.leader()
    for peer in monitor.cluster.alive():
        if leader is not None and peer.state == LEADING and peer.epoch < leader.epoch:
            params = {"epoch": peer.epoch, "new": leader.sid, "new_epoch": leader.epoch}
            what, why = Text("zombie", params), Text("zombie.why", params)
            monitor.add_to_note(peer.sid, what, why)
