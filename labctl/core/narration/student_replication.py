"""Describes a student's Zab by what its server had logged and received.

The lab cannot know the code's reasons, and never offers Zab's in their place.
"""

from collections.abc import Iterable

from labctl.base.i18n.text import Text
from node.events.service_events import ReplicationCodeStep
from node.zxid import show


def zxids_text(first: int, last: int) -> Text | str:
    """Name one zxid, or a range of them."""
    ends = {"first": show(first), "last": show(last)}
    return ends["first"] if first == last else Text("txns.span", ends)


def heard_text(message: str, sid: int | None, senders: Iterable[int]) -> Text:
    """Say from which other servers a server had received this kind of message."""
    peers = tuple(sender for sender in senders if sender != sid)
    key = "replication.heard" if peers else "replication.heard.none"
    return Text(key, {"message": message, "peers": peers})


def step_facts(step: ReplicationCodeStep) -> Text | None:
    """Say what a server knew about the disks at a step; a PROPOSAL needs nothing."""
    if step.action == "PROPOSAL":
        return None
    disk = Text("replication.on-disk" if step.on_disk else "replication.not-on-disk")
    if step.action == "ACK":
        return disk
    acks = heard_text("ACK", None, step.acked)
    return Text("replication.disks", {"disk": disk, "acks": acks})
