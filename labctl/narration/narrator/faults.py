"""Narrates faults: of a link, a disk, a clock, the power, and step mode."""

from labctl.events.cluster_state import ClusterState
from labctl.i18n.text import Text, text_or_literal
from labctl.narration.narrator.narration import Narration, Narrators, detail, story
from node import fault_events


def _link_set(
    _cluster: ClusterState, _me: int, event: fault_events.LinkFaultSet
) -> Narration:
    """The link to a peer is blocked or slowed from now on."""
    what = "LinkFaultSet.{action}.from" if event.from_type else "LinkFaultSet.{action}"
    return detail(what, fault=event.fault.partition(">")[0])


def _link_cleared(
    _cluster: ClusterState, _me: int, event: fault_events.LinkFaultCleared
) -> Narration:
    """A link works again; only a detail if the user has just healed it."""
    level = detail if event.why == "asked" else story
    fault = event.fault.partition(">")[0]
    return level("LinkFaultCleared", "LinkFaultCleared.{why}", fault=fault)


def _node_set(
    _cluster: ClusterState, _me: int, event: fault_events.NodeFaultSet
) -> Narration:
    """The disk or the wall clock is faulty from now on."""
    why = text_or_literal(
        f"NodeFaultSet.{event.action}.why", event.fault, event._asdict()
    )
    return story("NodeFaultSet.{action}", why, s=f"{event.ms / 1000:+g}")


def _node_cleared(
    _cluster: ClusterState, _me: int, event: fault_events.NodeFaultCleared
) -> Narration:
    """The disk or the wall clock works again."""
    name = text_or_literal(f"NodeFaultCleared.name.{event.action}", event.action)
    return story("NodeFaultCleared", "NodeFaultCleared.{why}", what=name)


def _power_lost(
    _cluster: ClusterState, _me: int, event: fault_events.PowerLost
) -> Narration:
    """A node lost power, and with it its unsynced writes."""
    loss = Text("PowerLost.txns" if event.txns else "PowerLost.none", event._asdict())
    return story("PowerLost", "PowerLost.torn" if event.torn else loss, why=loss)


def _stepping(
    _cluster: ClusterState, _me: int, event: fault_events.SteppingChanged
) -> Narration:
    """The node enters or leaves step mode."""
    what = "SteppingChanged.on" if event.on else "SteppingChanged.off"
    return detail(what, f"{what}.why")


NARRATORS: Narrators = {
    fault_events.LinkFaultSet: _link_set,
    fault_events.LinkFaultCleared: _link_cleared,
    fault_events.MessageLost: story("MessageLost", "MessageLost.why"),
    fault_events.NodeFaultSet: _node_set,
    fault_events.NodeFaultCleared: _node_cleared,
    fault_events.PowerLost: _power_lost,
    fault_events.SteppingChanged: _stepping,
    fault_events.MessageDelivered: detail("MessageDelivered"),
}
