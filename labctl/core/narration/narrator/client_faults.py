"""Narrates client faults."""

from labctl.core.narration.narrator.narration import (
    Narration,
    Narrators,
    detail,
    story,
    turning,
)
from node.events import fault_events
from node.wire.operations import WRITE_OP_NAMES


def _narrate_client_isolated(event: fault_events.ClientIsolated) -> Narration:
    text_key = "ClientIsolated" if event.session else "ClientIsolated.new"
    return story(text_key, "ClientIsolated.why")


def _narrate_message_delayed(event: fault_events.MessageDelayed) -> Narration:
    reason_key = "MessageDelayed.late" if event.delay_ms else "MessageDelayed.held"
    return story("MessageDelayed.{messages}", reason_key)


def _narrate_reply_lost(event: fault_events.ReplyLost) -> Narration:
    if event.outcome.is_unknown:
        return turning("ReplyLost", "ReplyLost.unknown")
    if event.op not in WRITE_OP_NAMES.values():
        return turning("ReplyLost", "ReplyLost.read")
    reason_key = "ReplyLost.committed" if event.outcome.is_ok else "ReplyLost.refused"
    return turning("ReplyLost", reason_key)


NARRATORS: Narrators = {
    fault_events.ClientFaultSet: detail("ClientFaultSet"),
    fault_events.ClientFaultCleared: detail(
        "ClientFaultCleared", "ClientFaultCleared.{why}"
    ),
    fault_events.SessionRevoked: turning("SessionRevoked", "SessionRevoked.why"),
    fault_events.ClientDisconnected: turning(
        "ClientDisconnected", "ClientDisconnected.why"
    ),
    fault_events.ClientIsolated: _narrate_client_isolated,
    fault_events.MessageDelayed: _narrate_message_delayed,
    fault_events.RequestLost: turning("RequestLost", "RequestLost.why"),
    fault_events.ReplyLost: _narrate_reply_lost,
}
