"""Narrates what clients ask, what they are answered, and what they are told."""

from labctl.console.glyphs import one_line
from labctl.events.requests import command_of, format_reply, shortened
from labctl.i18n.text import Text, text_or_literal
from labctl.narration.narrator.narration import Narration, Narrators, detail
from node import client_events
from node.client_events import ClientDid

_TEXT_MAX = 72  # characters of a request, or of a reply


def narrate_request(event: ClientDid) -> Narration:
    """Narrate a request with its reply."""
    request = shortened(one_line(command_of(event)), _TEXT_MAX)
    reply: Text | str = shortened(one_line(format_reply(event)), _TEXT_MAX)
    why = "ClientDid.why" if event.result.startswith("ok") else "ClientDid.refused"
    if event.result == "unknown":
        reply, why = Text("ClientDid.no-reply"), "ClientDid.unknown"
    if event.times > 1:
        why = "ClientDid.repeated"
    return detail(
        "ClientDid",
        why,
        request=request,
        reply=reply,
        took=f"{event.took_ms:.0f}",
        zxid=event.result.removeprefix("ok").strip(),
    )


def notification_text(event: client_events.WatchFired) -> Text:
    """Say what a notification reports."""
    path = shortened(one_line(event.path), _TEXT_MAX)
    key = f"WatchFired.{event.change}"
    return text_or_literal(key, f"{event.change} {path}", {"path": path})


def _narrate_gap(event: client_events.ClientUnrecorded) -> Narration:
    kind = Text("ClientUnrecorded.watches")
    if event.what == "requests":
        kind = Text("ClientUnrecorded.requests")
    if event.is_over:
        return detail("ClientUnrecorded.over", "ClientUnrecorded.over.why", kind=kind)
    why = "ClientUnrecorded.so-far" if event.missed else "ClientUnrecorded.why"
    return detail("ClientUnrecorded", why, kind=kind)


def _narrate_client_wrote(event: client_events.ClientWrote) -> Narration:
    request = one_line(f"{event.op} {event.path} {event.value}".rstrip())
    reply = Text("ClientDid.no-reply") if event.result == "unknown" else event.result
    return detail("ClientDid", request=request, reply=reply)


NARRATORS: Narrators = {
    client_events.ClientUnrecorded: _narrate_gap,
    client_events.ClientWrote: _narrate_client_wrote,
    client_events.WatchRequested: detail("WatchRequested"),
    client_events.WatchFired: lambda event: detail(
        "WatchFired", news=notification_text(event)
    ),
}
