"""Narrates what clients ask, what they are answered, and what they are told."""

import re
from collections.abc import Sequence

from labctl.base.console.glyphs import one_line
from labctl.base.i18n.text import Text, text_or_literal
from labctl.core.events.requests import client_of, command_of, format_reply, shortened
from labctl.core.narration.narrator.narration import Narration, Narrators, detail
from node.events import client_events
from node.events.client_events import ClientDid
from node.zxid import show

_TEXT_MAX = 72  # characters of a request, or of a reply
_PATHS_MAX = 3
_CHANGING_OPS = (*client_events.WRITE_OPS, "deleteall", "reconfig")
# Libraries put a UUID into the names of their sequential znodes.
_NAME_MAX, _NAME_KEPT = 24, 8  # characters before the number
_LONG_NAME = re.compile(
    rf"([^\s/\[]{{{_NAME_KEPT}}})[^\s/]{{{_NAME_MAX - _NAME_KEPT + 1},}}(\d{{10}})\b"
)


def narrate_request(event: ClientDid) -> Narration:
    """Narrate a request with its reply."""
    parent, _, name = event.path.rpartition("/")
    if event.sequential and len(name) > _NAME_MAX:  # the reply tells such names apart
        event = event._replace(path=f"{parent}/{name[:_NAME_KEPT]}…")
    request = _shown(command_of(event))
    reply: Text | str = _shown(format_reply(event))
    why = "ClientDid.why" if event.outcome.is_ok else "ClientDid.refused"
    if event.outcome.is_unknown:
        reply = Text("ClientDid.no-reply")
        why = "ClientDid.unknown" if event.op in _CHANGING_OPS else "ClientDid.unread"
    if event.times > 1:
        why = "ClientDid.repeated"
    return detail(
        "ClientDid" if event.session or client_of(event) else "ClientDid.sessionless",
        why,
        request=request,
        reply=reply,
        took=f"{event.took_ms:.0f}",
        zxid=show(event.outcome.zxid),
    )


def notification_text(event: client_events.WatchFired) -> Text:
    """Say what a notification reports."""
    path = _shown(event.path)
    key = f"WatchFired.{event.change}"
    return text_or_literal(key, f"{event.change} {path}", {"path": path})


def paths_text(paths: Sequence[str]) -> tuple[str, ...] | Text:
    """List the first few of these znodes, and count the rest."""
    shown = tuple(map(_shown, paths[:_PATHS_MAX]))
    if more := len(paths) - len(shown):
        return Text("story.more-paths", {"paths": shown, "count": more})
    return shown


def _shown(text: str) -> str:
    brief = _LONG_NAME.sub(lambda name: f"{name[1]}…{int(name[2])}", one_line(text))
    return shortened(brief, _TEXT_MAX)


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
    reply = Text("ClientDid.no-reply") if event.outcome.is_unknown else event.result
    return detail("ClientWrote", request=request, reply=reply)


NARRATORS: Narrators = {
    client_events.ClientUnrecorded: _narrate_gap,
    client_events.ClientWrote: _narrate_client_wrote,
    client_events.WatchRequested: detail("WatchRequested"),
    client_events.WatchRestored: detail("WatchRestored"),
    client_events.WatchRemoved: detail("WatchRemoved"),
    client_events.WatchFired: lambda event: detail(
        "WatchFired", news=notification_text(event)
    ),
}
