"""Narrates faults: of a link, a disk, a clock, the power, and step mode."""

from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events.fault_kinds import FullDisk
from labctl.core.narration.narrator.narration import Narration, Narrators, detail, story
from node.events import fault_events


def _narrate_link_fault_set(event: fault_events.LinkFaultSet) -> Narration:
    key = "LinkFaultSet.{action}.from" if event.from_type else "LinkFaultSet.{action}"
    return detail(key, fault=fault_events.fault_id_of(event.fault))


def _narrate_link_fault_cleared(event: fault_events.LinkFaultCleared) -> Narration:
    """Narrate a restored link, at the detail level if the user healed it."""
    level = detail if event.why == "asked" else story
    fault = fault_events.fault_id_of(event.fault)
    return level("LinkFaultCleared", "LinkFaultCleared.{why}", fault=fault)


def _narrate_node_fault_set(event: fault_events.NodeFaultSet) -> Narration:
    if event.action == FullDisk.action and event.after_syncs != 0:
        key = "NodeFaultSet.full-after" if event.after_syncs else "NodeFaultSet.filling"
        return story(key, "NodeFaultSet.filling.why")
    reason = text_or_literal(
        f"NodeFaultSet.{event.action}.why", event.fault, event._asdict()
    )
    return story("NodeFaultSet.{action}", reason, s=f"{event.ms / 1000:+g}")


def _narrate_node_fault_cleared(event: fault_events.NodeFaultCleared) -> Narration:
    name = text_or_literal(f"NodeFaultCleared.name.{event.action}", event.action)
    return story("NodeFaultCleared", "NodeFaultCleared.{why}", what=name)


def _power_lost(event: fault_events.PowerLost) -> Narration:
    loss = Text("PowerLost.txns" if event.txns else "PowerLost.none", event._asdict())
    return story("PowerLost", "PowerLost.torn" if event.torn else loss, why=loss)


def _stepping_changed(event: fault_events.SteppingChanged) -> Narration:
    text_key = "SteppingChanged.on" if event.on else "SteppingChanged.off"
    return detail(text_key, f"{text_key}.why")


NARRATORS: Narrators = {
    fault_events.LinkFaultSet: _narrate_link_fault_set,
    fault_events.LinkFaultCleared: _narrate_link_fault_cleared,
    fault_events.MessageLost: story("MessageLost", "MessageLost.why"),
    fault_events.NodeFaultSet: _narrate_node_fault_set,
    fault_events.NodeFaultCleared: _narrate_node_fault_cleared,
    fault_events.PowerLost: _power_lost,
    fault_events.SteppingChanged: _stepping_changed,
    fault_events.MessageDelivered: detail("MessageDelivered"),
}
