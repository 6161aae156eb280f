"""The mistakes that the stories of programs point out, and what they leave alone."""

import pytest

from labctl.core.events.lab_events import ProgramChanged
from labctl.core.events.recording import Recording
from labctl.core.narration.client_findings import findings
from labctl.core.narration.client_timeline import Subject, beats
from labctl.core.narration.timeline import Timeline
from node.client_events import ClientDid, ClientUnrecorded, WatchFired
from node.events import Record, SessionClosed, SessionExpired, SessionOpened

A, B = 1, 2
LATER = object()  # a second passes


def did(session, op, path, **fields):
    return ClientDid("", 1, op, path, "", "ok", 0, 1, session, by_server=True, **fields)


def found(*events):
    start = [
        ProgramChanged("A", "started"),
        SessionOpened(A, 4000, False, "", "server", "A"),
        did(A, "create", "/e/a", ephemeral=True, created="/e/a"),
        ProgramChanged("B", "started"),
        SessionOpened(B, 4000, False, "", "server", "B"),
    ]
    records, at_ms = [], 0
    for number, event in enumerate([*start, *events]):
        at_ms += 1000 if event is LATER else 1
        if isinstance(event, ClientDid):
            event = event._replace(began_ms=at_ms)  # noqa: PLW2901
        if event is not LATER:
            record = Record(f"1.b.{number}", "x", 1, "b", number, at_ms, (), "", event)
            records.append(record)
    timeline = Timeline(Recording("x", tuple(records), (1,), ()))
    texts = findings(timeline, beats(timeline, Subject()))
    return [
        (
            text.key.removeprefix("story."),
            text.params.get("name") or text.params["paths"],
        )
        for text in texts
    ]


def in_line(*sessions):
    yield did(A, "delete", "/e/a")
    for number, session in enumerate(sessions):
        yield did(
            session, "create", "/e/n", ephemeral=True, created=f"/e/n{number:010}"
        )


NOTIFIED = WatchFired(B, "NODE_CHILDREN_CHANGED", "/e")
READ, WATCH = did(B, "children", "/e"), did(B, "children", "/e", watch=True)
CHANGE = did(A, "create", "/e/x")
EXPIRY = [LATER, SessionExpired(A, 4000), SessionClosed(A, 1)]
OLD = "/e/n0000000000"
LEFT = did(B, "create", "/e/n", sequential=True, created=OLD)
JOINS = LEFT._replace(session=A, ephemeral=True, created="/e/n0000000001")
LISTING = did(A, "children", "/e", children="a n0000000000 n0000000001")
B_ENDS = SessionClosed(B, 0)
BLOCKED = [LEFT, B_ENDS, JOINS, LISTING]
CASES = {
    "leftover": (BLOCKED, [("leftovers", (OLD,))]),
    "leftover before its session expires": (
        [LEFT, ProgramChanged("B", "started"), JOINS, LISTING],
        [("leftovers", (OLD,))],
    ),
    "leftover deleted": ([*BLOCKED, did(0, "delete", OLD)], []),
    "leftover no longer listed": ([*BLOCKED, LISTING._replace(children="a")], []),
    "leftover's name reused": (
        [LEFT, B_ENDS, JOINS._replace(created=OLD), LISTING],
        [],
    ),
    "a running producer's item": ([LEFT, JOINS, LISTING], []),
    "an item that a worker lists": ([LEFT, B_ENDS, LISTING], []),
    "no ephemeral": ([*EXPIRY[:2], SessionClosed(A, 0)], [("no-ephemerals", "A")]),
    "no watch": (EXPIRY, [("unwatched", "A")]),
    "notified after the close": ([*EXPIRY, NOTIFIED, WATCH], []),
    "notified before the close": ([*EXPIRY[:2], NOTIFIED, EXPIRY[2], WATCH], []),
    "fixed since": ([*EXPIRY, ProgramChanged("A", "started")], []),
    "fixed before the expiry": ([ProgramChanged("A", "started"), *EXPIRY], []),
    "the last in line": ([*in_line(B, A), *EXPIRY], []),
    "the first in line": ([*in_line(A, B), *EXPIRY], [("unwatched", "A")]),
    "closed by its client": ([SessionClosed(A, 1)], []),
    "a gap": ([ClientUnrecorded(B, "watches", 0, False), *EXPIRY], []),
    "spent watch": ([NOTIFIED, READ, CHANGE], [("spent-watch", "B")]),
    "spent watch, and an expiry": (
        [NOTIFIED, READ, *EXPIRY],
        [("unwatched", "A"), ("spent-watch", "B")],
    ),
    "renewed watch": ([NOTIFIED, WATCH, CHANGE], []),
    "polling": ([NOTIFIED, READ, CHANGE, READ], []),
    "its own change": ([NOTIFIED, READ, did(B, "create", "/e/x")], []),
    "another kind of change": ([NOTIFIED, READ, did(A, "set", "/e")], []),
    "persistent watch": ([NOTIFIED, READ, CHANGE, NOTIFIED, READ], []),
    "unread": ([NOTIFIED], [("unread", "B")]),
    "unread while paused": ([ProgramChanged("B", "paused"), NOTIFIED], []),
    "unread after a resume": (
        [ProgramChanged("B", "paused"), ProgramChanged("B", "resumed"), NOTIFIED],
        [("unread", "B")],
    ),
    "unread by a run that is over": ([NOTIFIED, ProgramChanged("B", "killed")], []),
    "unread by an expired session": ([SessionExpired(B, 4000), NOTIFIED], []),
}


@pytest.mark.parametrize("case", CASES)
def test_findings(case):
    events, expected = CASES[case]
    assert found(*events) == expected
