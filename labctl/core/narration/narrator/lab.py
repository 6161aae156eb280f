"""Narrates the lab's own events: commands, kills, pauses, faults and clients."""

from labctl.base.i18n.quoting import join_command
from labctl.base.i18n.text import text_or_literal
from labctl.core.events import lab_events
from labctl.core.events.cluster_state import ClusterState
from labctl.core.narration.guarantees import guarantee_text
from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    StatefulNarrator,
    detail,
    story,
    turning,
)
from labctl.core.narration.narrator.requests import narrate_request
from node.events.client_events import ClientDid


def _narrate_lab_opened(event: lab_events.LabOpened) -> Narration:
    return story(
        "LabOpened.observers" if event.observers else "LabOpened",
        voters=len(event.voters),
        observers=len(event.observers),
        runtime=text_or_literal(f"runtime.{event.runtime}", event.runtime),
    )


def _command(event: lab_events.VerbGiven) -> Narration:
    return story("VerbGiven", words=join_command(("labctl", *event.args)))


def _config_edited(event: lab_events.ConfigEdited) -> Narration:
    return turning("ConfigEdited", "as-is", text=" · ".join(event.changes))


def _configs_compared(event: lab_events.ConfigsCompared) -> Narration:
    return story("ConfigsCompared" if event.odd else "ConfigsCompared.agree")


def _node_ended(
    cluster: ClusterState, _sid: int, event: lab_events.NodeEnded
) -> Narration:
    peer = cluster.peers.get(event.sid)
    is_told = event.how == "died" and peer is not None and peer.reported_failure
    level = detail if is_told else turning
    if event.outside:
        return level("NodeEnded.outside.{outside}", "NodeEnded.outside.{outside}.why")
    if host := cluster.silent_host(event.sid):  # no signal can have reached it
        return turning("NodeEnded.abandoned", "NodeEnded.abandoned.why", host=host)
    return level("NodeEnded.{how}")


def _node_paused(event: lab_events.NodePaused) -> Narration:
    if event.outside:
        return turning("NodePaused.outside", "outside.{outside}")
    return turning("NodePaused", "NodePaused.why")


def _node_resumed(event: lab_events.NodeResumed) -> Narration:
    return turning(
        "NodeResumed", "outside.{outside}" if event.outside else "NodeResumed.why"
    )


def _fault_set(event: lab_events.FaultSet) -> Narration:
    if (sid := lab_events.disconnected_node(event)) is not None:
        if host := lab_events.silent_host_of(event):
            return turning("FaultSet.host", "FaultSet.host.why", sid=sid, host=host)
        return turning("FaultSet.outside", "outside.timed", sid=sid)
    targets = ", ".join(event.links) or " ".join(f"n{sid}" for sid in event.nodes)
    text_key = "FaultSet.for" if event.for_ms else "FaultSet.until"
    if not targets:
        text_key = "FaultSet.clients"
    return story("FaultSet", text_key, where=targets, for_s=f"{event.for_ms / 1000:g}")


def _narrate_fault_healed(
    cluster: ClusterState, _sid: int, event: lab_events.FaultHealed
) -> Narration:
    sid = lab_events.disconnected_node(event)
    if sid is not None and event.why != "node-gone":
        if host := cluster.silent_host(sid):
            return turning(
                "FaultHealed.host", "FaultHealed.host.why", sid=sid, host=host
            )
        return turning("FaultHealed.reconnected", "FaultHealed.{why}", sid=sid)
    fault = cluster.faults.get(event.fault)
    if fault is None:  # for example, one that has used up its count
        return story("FaultHealed.no-kind", "FaultHealed.{why}")
    running = {peer.sid for peer in cluster.peers.values() if peer.up}
    if fault.kind == "pause" and running.isdisjoint(fault.nodes):
        return story("FaultHealed", "FaultHealed.ended", kind=fault.kind)
    return story("FaultHealed", "FaultHealed.{why}", kind=fault.kind)


def _guarantee_broken(event: lab_events.GuaranteeBroken) -> Narration:
    return turning("GuaranteeBroken", guarantee_text(event))


NARRATORS: Narrators = {
    lab_events.LabOpened: _narrate_lab_opened,
    lab_events.LabUpgraded: turning("LabUpgraded", "LabUpgraded.why"),
    lab_events.VerbGiven: _command,
    lab_events.NodeAdded: turning("NodeAdded", "NodeAdded.why"),
    lab_events.ConfigEdited: _config_edited,
    lab_events.MembersFound: detail("MembersFound"),
    lab_events.ConfigsCompared: _configs_compared,
    lab_events.JavaStarted: detail("JavaStarted", "JavaStarted.why"),
    lab_events.NodeStartedOutside: turning("NodeStartedOutside", "outside.timed"),
    lab_events.NodeEnded: StatefulNarrator(_node_ended),
    lab_events.NodePaused: _node_paused,
    lab_events.NodeResumed: _node_resumed,
    lab_events.NodeWiped: story("NodeWiped.{what}"),
    lab_events.FaultSet: _fault_set,
    lab_events.FaultHealed: StatefulNarrator(_narrate_fault_healed),
    ClientDid: narrate_request,
    lab_events.GuaranteeBroken: _guarantee_broken,
    lab_events.QuorumRuleChanged: detail("QuorumRuleChanged"),
    lab_events.BugHidden: detail("BugHidden"),
    lab_events.RecipeDone: detail("RecipeDone"),
}
