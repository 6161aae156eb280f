"""Records commands when the site is built, for the page to play without Python."""

from collections.abc import Sequence
from typing import Any

from labctl.errors import NoReply, NotSettled
from labctl.events.cluster_state import initial_state
from labctl.events.lab_events import LabOpened
from labctl.execution.sandbox import Sandbox
from labctl.pictures.entries import Entries, Entry
from labctl.pictures.frames import Scene
from labctl.site.link import SEED

_UNUSED_FIELDS = ("votes", "logs", "clients")  # a story shows only the servers


def record(
    setup: Sequence[str], action: Sequence[str] = (), seed: int = SEED
) -> tuple[dict[str, Any], Scene]:
    """Run the `setup` commands, then record `action`; also return the final scene."""
    with Sandbox(seed) as box:
        _run(box, setup)
        start = len(box.records())
        _run(box, action)
        records = box.records()
    events = (record.event for record in records)
    open_event = next(event for event in events if isinstance(event, LabOpened))
    entries = Entries(initial_state(open_event.voters, open_event.observers))
    setup_entries = [entries.add(record) for record in records[:start]]
    scene = _drawn_fields(entries.frames.scene)
    recording = {
        "voters": open_event.voters,
        "observers": open_event.observers,
        "before": start,
        "scene": scene,
        "messages": _writes_in_flight(setup_entries),
        "entries": [_trim_for_story(entries.add(record)) for record in records[start:]],
    }
    return recording, entries.frames.scene


def _run(box: Sandbox, lines: Sequence[str]) -> None:
    for line in lines:
        result = box.run(line, mute=True)
        # A level may leave a write unanswered, a leader in office without a majority,
        # or a server that keeps refusing its leader.
        is_expected = isinstance(result.error, NoReply | NotSettled)
        assert not result.err or is_expected, (line, result.err)


def _drawn_fields(scene: Scene) -> Scene:
    return {name: part for name, part in scene.items() if name not in _UNUSED_FIELDS}


def _writes_in_flight(entries: Sequence[Entry]) -> list[dict[str, Any]]:
    """Return the messages that carry a write and have not arrived."""
    messages: dict[int, dict[str, Any]] = {}
    for entry in entries:
        for message in entry.get("messages", ()):
            if "arrived" in message or "lost" in message:
                messages.pop(message["number"], None)
            elif "blocks" in message:
                messages[message["number"]] = message
    return list(messages.values())


def _trim_for_story(entry: Entry) -> Entry:
    """Reduce an event feed entry to the fields that the simplest animation draws."""
    messages = entry.get("messages", ())
    parts = {
        "changes": _drawn_fields(entry.get("changes", {})),
        "caption": entry.get("caption"),
        "messages": [sent for sent in messages if sent.get("purpose") != "election"],
    }
    return {"ms": entry["ms"]} | {name: part for name, part in parts.items() if part}
