"""Narrates a server process: its start and exit, its ports and its disk."""

from labctl.base.i18n.text import text_or_literal
from labctl.core.events.cluster_state import ClusterState
from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    StatefulNarrator,
    detail,
    routine,
    story,
    turning,
)
from node.events import events, login_events


def _narrate_node_started(event: events.NodeStarted) -> Narration:
    role = event.role if event.role in ("observer", "standalone") else "voter"
    return turning("NodeStarted", f"NodeStarted.{role}")._replace(routine=True)


def _narrate_node_stopped(event: events.NodeStopped) -> Narration:
    if event.exit_code:
        return turning("NodeStopped", "NodeStopped.why")
    return routine("NodeStopped", "NodeStopped.asked")


def _state_changed(
    cluster: ClusterState, sid: int, event: events.StateChanged
) -> Narration:
    old = text_or_literal(f"shape.{event.old}", event.old)
    new = text_or_literal(f"shape.{event.new}", event.new)
    text_key = "StateChanged" if event.old else new
    why = "StateChanged.{why}"
    if event.why == "handed over" or cluster.peers[sid].handed_over:
        why = "StateChanged.handed-over"
    return detail(text_key, why, old=old, new=new)


def _narrate_port_unavailable(event: events.PortUnavailable) -> Narration:
    callers = {"observer master": "observers", "client": "clients", "election": "votes"}
    text_key = f"PortUnavailable.{callers.get(event.port_of, 'learners')}"
    return story(text_key, f"{text_key}.why")


def _narrate_recovered(event: events.Recovered) -> Narration:
    if event.torn:
        return story("Recovered", "Recovered.torn")
    if event.last_zxid <= 0 and event.current_epoch == 0:
        return detail("Recovered.empty", "Recovered.empty.why")
    return story("Recovered", "Recovered.why")


NARRATORS: Narrators = {
    events.NodeStarted: _narrate_node_started,
    events.NodeStopped: _narrate_node_stopped,
    events.StateChanged: StatefulNarrator(_state_changed),
    events.ListenerOpened: detail("ListenerOpened"),
    events.PortUnavailable: _narrate_port_unavailable,
    events.AdminUnavailable: story("AdminUnavailable", "AdminUnavailable.why"),
    events.TlsRefused: story("TlsRefused", "TlsRefused.{why}"),
    login_events.PeerLoggedIn: detail("PeerLoggedIn", "PeerLoggedIn.why"),
    login_events.PeerLoginRefused: story("PeerLoginRefused", "PeerLoginRefused.{why}"),
    events.Recovered: _narrate_recovered,
    events.SnapshotTaken: detail("SnapshotTaken", "SnapshotTaken.why"),
    events.OldFilesRemoved: detail("OldFilesRemoved", "OldFilesRemoved.why"),
    events.SlowSync: story("SlowSync", "SlowSync.why"),
    events.TreeDiffers: turning("TreeDiffers", "TreeDiffers.why"),
}
