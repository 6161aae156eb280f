"""Turns records into the entries of the page's timeline.

The exported page holds all entries; the live page gets each as it comes. Both are
made here, so both show the same. `frontend/core/types.js` describes the fields.
"""

from collections.abc import Mapping, Sequence
from copy import copy, deepcopy
from typing import Any, NamedTuple, Self, TypeVar

from labctl.base.console.line import Line
from labctl.base.i18n.text import Text, translations
from labctl.core.events.causes import CauseTracker
from labctl.core.events.cluster_state import (
    ClusterState,
    advance,
    with_nodes,
    with_voter_count,
)
from labctl.core.events.session import SessionChange
from labctl.core.events.sessions import Sessions
from labctl.core.events.topics import topic_of
from labctl.core.narration.narrator.narrate import narrate
from labctl.web.pictures.alarms import Alarm, Alarms, with_code_advice
from labctl.web.pictures.captions import Captions
from labctl.web.pictures.client import Clients
from labctl.web.pictures.client_view.view import ClientView
from labctl.web.pictures.frames import Frames, Scene
from labctl.web.pictures.log_rows import LogRows
from labctl.web.pictures.messages import Arrow, Messages
from labctl.web.pictures.thinning import is_routine
from labctl.web.pictures.write_captions import Caption, RoutineReason
from labctl.web.pictures.writes import Writes, blocks
from node.events.events import Record

STORY, PROTOCOL, SOURCE = range(3)  # the depth at which an event begins to be shown

# The page has one colour for each of these topics.
_PURPOSE_BY_MESSAGE: Mapping[str, str] = {
    "vote": "election",
    "txn": "broadcast",
    "session": "client",
    "fault": "fault",
    "life": "life",
}
_COPIED_PARTS = ("causes", "captions", "frames", "rows", "writes", "clients", "alarms")
_UNUSED_FIELDS = ("votes", "logs", "clients")  # a story shows only the servers

T = TypeVar("T")
Entry = dict[str, Any]


class _Step(NamedTuple):
    """What one record adds to the picture of the servers."""

    record: Record  # with nodes in the place of ids
    line: Line | None
    caption: Caption | None
    messages: list[dict[str, Any]]
    changes: list[SessionChange]


class Entries:
    """Builds the page's timeline: per record, its time, diff, text and messages."""

    def __init__(self, state: ClusterState, causes_max: int | None = None) -> None:
        """`causes_max` is the number of earlier records searched for a cause."""
        self.state = state
        self.number = 0
        self.began_ms = 0.0
        self.causes = CauseTracker(causes_max)
        self.sessions = Sessions()
        self.frames = Frames()
        self.captions = Captions(state)
        self.messages = Messages()
        self.rows = LogRows()
        self.writes = Writes()
        self.clients = Clients()
        self.alarms = Alarms()
        self.client_view = ClientView()

    def fork(self) -> Self:
        """Return an independent copy; records and cluster states are shared."""
        fork = copy(self)
        for name in _COPIED_PARTS:
            setattr(fork, name, _copy_part(getattr(self, name)))
        fork.sessions = self.sessions.fork()
        view = fork.client_view = _copy_part(self.client_view)
        view.cards = _copy_part(view.cards)
        fork.messages = deepcopy(self.messages)
        return fork

    def add(self, record: Record) -> Entry:
        """Apply the next record and return its entry."""
        self._advance_number(record, 1)
        step = self._apply(record, is_drawn=True)
        record, line, caption = step.record, step.line, step.caption
        client_caption = self.client_view.update(
            record, step.changes, self.state, self.sessions, caption
        )
        optional_fields = {
            "changes": self._scene_changes(record),
            "cause": self.causes.add(record, self.number),
            "line": line and _line_to_json(record, line),
            "caption": caption and _caption_to_json(record, caption),
            "clientCaption": client_caption
            and _caption_to_json(record, client_caption),
            "messages": step.messages,
        }
        entry: Entry = {"ms": round(record.at_ms - self.began_ms)}
        return entry | {name: part for name, part in optional_fields.items() if part}

    def add_gap(self, records: Sequence[Record], count: int, notice: Text) -> Entry:
        """Apply the records that stand for `count` events; return the last one's entry.

        It has the whole scene, and what became of the messages that were on their way.
        """
        self._advance_number(records[0], count)
        drawn_messages = range(1, self.messages.count + 1)
        messages = []
        for index, record in enumerate(records, start=1):
            step = self._apply(record, is_drawn=False)
            messages += [m for m in step.messages if m["number"] in drawn_messages]
            inputs = step.record, step.changes, self.state, self.sessions
            is_last = index == len(records)
            if is_last:
                self.clients.receipts = []  # the gap hides what became of them
                self.client_view.update(*inputs, None)
            else:
                self.client_view.track(*inputs)
            if is_last or self.state.faults or not is_routine(record.event):
                self._scene_changes(step.record)
        caption = {"what": translations(notice), "why": None, "purpose": "broadcast"}
        return {
            "ms": round(records[-1].at_ms - self.began_ms),
            "changes": self.frames.scene,
            "caption": caption,
            "clientCaption": caption,
            "messages": messages,
        }

    def _advance_number(self, record: Record, count: int) -> None:
        if not self.number:
            self.began_ms = record.at_ms
        self.number += count

    def _apply(self, record: Record, *, is_drawn: bool) -> _Step:
        """Bring the servers, their writes and their messages up to a record."""
        record = with_voter_count(self.state, with_nodes(self.state, record))
        record = self.sessions.as_received(record)
        before, self.state = self.state, advance(self.state, record)
        changes = self.sessions.update(record, self.state)
        line = narrate(before, record, self.sessions.name_of) if is_drawn else None
        self.writes.update(record, before, self.state, self.sessions)
        self.rows.update(self.state, self.writes)
        caption = self.captions.update(record, line, self.state, self.writes)
        if not self.sessions.confirms(record):
            caption = None
        messages = self.clients.update(
            self.number, record, self.writes.proposed, self.sessions
        )
        self.alarms.update(record, self.state, self.writes)
        self.clients.mark(self.alarms.raised, self.alarms.returned)
        caption = self.alarms.caption_beside_banner(record, caption)
        for number, arrow in self.messages.update(self.number, record, self.state):
            messages.append(self._message_to_json(number, arrow))
        return _Step(record, line, caption, messages, changes)

    def _scene_changes(self, record: Record) -> Scene:
        alarm = self.alarms.shown and with_code_advice(self.alarms.shown, self.state)
        extra_fields = {
            "clients": self.client_view.fields,
            "receipts": self.clients.receipts,
            "majorities": self.captions.elections.majorities,
            "marks": self.captions.elections.marks,
            "removed": self.captions.removed,
            "alarm": alarm and _alarm_to_json(alarm),
        }
        return self.frames.update(record, self.state, self.writes, extra_fields)

    def _message_to_json(self, number: int, arrow: Arrow) -> dict[str, Any]:
        """Serialize a message in full when sent; afterwards, only its outcome."""
        if arrow.sent != self.number or arrow.received or arrow.lost:
            outcome = (
                {"arrived": arrow.received} if arrow.received else {"lost": arrow.lost}
            )
            return {"number": number, "target": arrow.target, **outcome}
        message = {
            "number": number,
            "kind": arrow.kind,
            "purpose": arrow.purpose,
            "source": arrow.source,
            "target": arrow.target,
            "sent": arrow.sent,
            "contents": arrow.label.removeprefix(arrow.kind).strip(),
        }
        if carried_writes := self._carried_writes(arrow):
            message["blocks"] = carried_writes
        return message

    def _carried_writes(self, arrow: Arrow) -> list[dict[str, Any]]:
        """Return the writes that a protocol message carries or refers to."""
        if arrow.zxids:
            return blocks(self.writes.between(arrow.source, *arrow.zxids))
        if arrow.target is None or arrow.target not in self.state.peers:
            return []
        match arrow.kind:
            case "DIFF":
                writes = self.writes.sent_in_sync(
                    arrow.target, arrow.source, self.state
                )
            case "TRUNC":
                writes = self.writes.missing_on(arrow.source, arrow.target, self.state)
            case "SNAP":
                writes = self.writes.held_by(arrow.source, self.state)
            case _:
                writes = []
        return blocks(writes)


def blank_entry(last: Entry) -> Entry:
    """Return the filler of a gap, by which later events keep their numbers."""
    return {"ms": last["ms"]}


def drawn_fields(scene: Scene) -> Scene:
    """Return the part of a scene that the picture of servers draws."""
    return {name: part for name, part in scene.items() if name not in _UNUSED_FIELDS}


def trim_for_story(entry: Entry, *, of_clients: bool = False) -> Entry:
    """Reduce an event feed entry to the fields that the simplest animation draws."""
    if of_clients:
        return {x: entry[x] for x in ("ms", "changes", "clientCaption") if x in entry}
    messages = entry.get("messages", ())
    parts = {
        "changes": drawn_fields(entry.get("changes", {})),
        "caption": entry.get("caption"),
        "messages": [sent for sent in messages if sent.get("purpose") != "election"],
    }
    return {"ms": entry["ms"]} | {name: part for name, part in parts.items() if part}


def _copy_part(part: T) -> T:
    """Copy an object and its containers, whose items must be immutable."""
    fork = copy(part)
    vars(fork).update({key: copy(value) for key, value in vars(part).items()})
    return fork


def event_purpose(event: object) -> str:
    """Return the topic by which the page colours an event."""
    return _PURPOSE_BY_MESSAGE.get(topic_of(event), "sync")


def _alarm_to_json(alarm: Alarm) -> Entry:
    what, why = alarm.caption.what, alarm.caption.why
    return {
        "kind": alarm.kind,
        "what": translations(what),
        "why": why and translations(why),
        "nodes": alarm.nodes,
        "missing": blocks(list(alarm.missing)),
        "late": alarm.is_late,
    }


def _caption_to_json(record: Record, caption: Caption) -> Entry:
    entry: Entry = {
        "what": translations(caption.what),
        "why": caption.why and translations(caption.why),
        "purpose": event_purpose(record.event),
    }
    if isinstance(caption.why, RoutineReason):
        entry["routine"] = True
    if caption.series:
        entry["series"] = caption.series
    if caption.silence:
        entry["silence"] = caption.silence
    return entry


def _line_to_json(record: Record, line: Line) -> Entry:
    entry: Entry = {
        "node": line.node,
        "purpose": event_purpose(record.event),
        "what": translations(line.what),
        "src": record.src,
        "event": type(record.event).__name__,
    }
    if line.level == "story":
        entry["depth"] = PROTOCOL
    if line.why:
        entry["why"] = translations(line.why)
    return entry
