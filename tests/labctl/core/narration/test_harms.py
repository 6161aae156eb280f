"""The warnings of `why clients`, on named clients in a simulated lab."""

import pytest

from labctl.core.clients.client import Client
from labctl.core.events.recording import Recording
from labctl.core.execution.sandbox import Sandbox
from labctl.core.narration.client_timeline import Subject, story_of
from labctl.core.narration.timeline import Timeline
from node.events.client_events import (
    ClientUnrecorded,
    WatchFired,
    WatchRequested,
    WatchRestored,
)

FIRST, SECOND = "/q/n-0000000000", "/q/n-0000000001"
JOIN = "'create -e -s /q/n-'"
SPENT = ["A 'get -w /x'", "do 'set /x 1'"]
LINE = [f"A {JOIN}", f"B {JOIN} 'ls /q'"]
LOST_REPLY = "cut client:A --lose reply"
DEPOSED = ["A 'create -e /lock' 'set /x a'", "expire client:A", "A 'get /x'"]
TAKEN_OVER = [*DEPOSED, "B 'create -e /lock' 'set /x b'"]
OVERTAKEN = [*LINE, "expire client:A", "B 'ls /q'", "A 'get /x'"]

MISTAKES = {
    "spent watch": ([*SPENT, "do 'set /x 2'"], "missed.spent", "A", "/x"),
    "read without a watch": (
        [*SPENT, "A 'get /x'", "do 'set /x 2'"],
        "missed.spent",
        "A",
        "/x",
    ),
    "spent watch on children": (
        ["A 'ls -w /q'", "do 'create /q/a' 'create /q/b'"],
        "missed.spent",
        "A",
        "/q",
    ),
    "no watch in the new session": (
        [
            "A 'get -w /x'",
            "expire client:A",
            "A 'ls /' 'ls /'",
            "A 'ls /'",
            "do 'delete /x'",
        ],
        "missed.expired",
        "A",
        "/x",
    ),
    "own lock": (
        [
            "A 'ls /'",
            LOST_REPLY,
            "A 'create -e /l'",
            "A 'create -e /l'",
            "A 'stat -w /l'",
        ],
        "own-znode",
        "A",
        "/l",
    ),
    "own predecessor": (
        [f"A {JOIN} {JOIN} 'stat -w {FIRST}'"],
        "own-znode",
        "A",
        FIRST,
    ),
    "repeated create": (
        ["A 'ls /'", LOST_REPLY, f"A {JOIN}", f"A {JOIN}"],
        "repeated-create",
        "A",
        SECOND,
    ),
    "write without the lock": (
        [*TAKEN_OVER, "A 'set /x a'"],
        "lapsed-write",
        "A",
        "/x",
    ),
    "first write after the loss of the lock": (
        [*OVERTAKEN, "B 'set /x b'", "A 'set /x a'"],
        "lapsed-write",
        "A",
        "/x",
    ),
    "write by a member without the lock": (
        ["A 'create -e /member'", *TAKEN_OVER, "A 'create -e /member' 'set /x a'"],
        "lapsed-write",
        "A",
        "/x",
    ),
    "no watch on the predecessor": (
        [*LINE, "expire client:A"],
        "untold-turn",
        "B",
        FIRST,
    ),
    "persistent predecessor": (
        ["do 'create -s /q/n-'", f"B {JOIN} 'ls /q'"],
        "leftovers",
        "B",
        "/q",
    ),
    "nobody is ephemeral": (
        ["do 'create -s /q/n-'", f"B 'create -s /q/n-' 'stat -w {FIRST}'"],
        "leftovers",
        "B",
        "/q",
    ),
}
HARMLESS = {
    "no second change": SPENT,
    "renewed watch": [*SPENT, "A 'get -w /x'", "do 'set /x 2'"],
    "watch given up after a renewal": [
        *SPENT,
        "A 'get -w /x'",
        "do 'set /x 2' 'set /x 3'",
    ],
    "read after the change": [*SPENT, "do 'set /x 2'", "A 'get /x'"],
    "polling": [*SPENT, "A 'get /x' 'get /x'", "do 'set /x 2'"],
    "its own change": [*SPENT, "A 'set /x 2'"],
    "another kind of change": [*SPENT, "do 'create /x/a'"],
    "wait for a deletion": ["A 'stat -w /x'", "do 'delete /x' 'create /x'"],
    "lease taken": ["A 'ls -w /q' 'create -e /q/a'", "do 'create /q/b'"],
    "first in line": [f"A {JOIN} 'ls -w /q'", f"B {JOIN}", f"C {JOIN}"],
    "cut off": [*SPENT, "cut client:A", "do 'set /x 2'"],
    "watch set again by the library": ["A 'get -w /x'", "kill 1", "do 'set /x 1'"],
    "watch on its own znode": ["A 'create -e /l' 'stat -w /l'"],
    "member with a cache of its group": [
        "A 'create -e /q/a'",
        "A 'create -e /q/a'",
        "A 'ls -w /q' 'get -w /q/a'",
    ],
    "own lock recognized": [
        "A 'create -e /l'",
        "A 'create -e /l'",
        "A 'get -w /l' 'set /x a'",
    ],
    "lock taken after its deletion": [
        "A 'create -e /l'",
        "B 'stat -w /l'",
        "A 'delete /l'",
        "B 'create -e /l'",
    ],
    "two creates with replies": [f"A {JOIN} {JOIN}"],
    "another item after a lost reply": [
        "A 'ls /'",
        LOST_REPLY,
        "A 'create -s /q/n- a'",
        "A 'create -s /q/n- b'",
    ],
    "orphan deleted": [
        "A 'ls /'",
        LOST_REPLY,
        f"A {JOIN}",
        f"A {JOIN} 'delete {FIRST}'",
    ],
    "nobody took over": [*DEPOSED, "A 'set /x a'"],
    "conditional write": [*TAKEN_OVER, "A 'set /x a 2'"],
    "lock taken again": [
        *TAKEN_OVER,
        "B 'delete /lock'",
        "A 'create -e /lock' 'set /x a'",
    ],
    "first write after it has joined again": [
        *OVERTAKEN,
        "B 'set /x b'",
        f"A {JOIN} 'set /x a'",
    ],
    "first write after the next holder has left": [
        *OVERTAKEN,
        f"B 'set /x b' 'delete {SECOND}'",
        "A 'set /x a'",
    ],
    "first write by a client that was only waiting": [
        *LINE,
        "expire client:B",
        "B 'get /x'",
        "A 'set /x a'",
        "B 'set /x b'",
    ],
    "everybody writes there": ["C 'set /x c'", *TAKEN_OVER, "A 'set /x a'"],
    "another lock lost, which it held by coincidence": [
        "A 'create -e /part' 'create -e /lock' 'set /x a' 'delete /lock'",
        "C 'create -e /lock' 'set /x c' 'delete /lock'",
        "expire client:A",
        "B 'create -e /part' 'create -e /lock' 'set /x b' 'delete /lock'",
        "A 'get /x'",
        "A 'create -e /lock' 'set /x a'",
    ],
    "a queue that everybody fills": [
        "A 'create -e /lock' 'create -s /q/n-'",
        "B 'create -s /q/n-'",
        "expire client:A",
        "B 'create -e /lock' 'create -s /q/n-'",
        "A 'get /x'",
        "A 'create -s /q/n-'",
    ],
    "watch on the predecessor": [*LINE, f"B 'stat -w {FIRST}'", "expire client:A"],
    "turn found by a listing": [*LINE, "expire client:A", "B 'ls /q'"],
    "polling a line": [*LINE, "B 'ls /q'", "expire client:A"],
    "members that never look": [f"A {JOIN}", f"B {JOIN}", "expire client:A"],
    "the last in line leaves": [*LINE, "expire client:B"],
    "readers share a lock": [
        *(f"{n} 'create -e -s /q/read-'" for n in "AB"),
        "expire client:A",
    ],
    "a producer behind older items": [
        "do 'create -s /q/n-'",
        "B 'create -s /q/n-' 'ls /q'",
    ],
    "the creator is still there": ["A 'create -s /q/n-'", f"B {JOIN} 'ls /q'"],
    "leftover deleted": [
        "do 'create -s /q/n-'",
        f"B {JOIN} 'ls /q'",
        f"do 'delete {FIRST}'",
    ],
}


def records_after(lines):
    with Sandbox(1) as box:
        for line in ("up", "do 'create /x' 'create /q'", *lines):
            is_client = line[0].isupper()
            result = box.run(f"do --client {line}" if is_client else line, mute=True)
            assert result.code != 2, result.err
        return box.records()


def timeline_of(records):
    return Timeline(Recording("", tuple(records), (1, 2, 3), ()))


def harms_in(records):
    harms = story_of(timeline_of(records), Subject()).harms
    return [(it.text.key.removeprefix("harm."), it.client, it.path) for it in harms]


@pytest.mark.parametrize("mistake", MISTAKES)
def test_mistake_is_named(mistake):
    lines, *harm = MISTAKES[mistake]
    assert harms_in(records_after(lines)) == [tuple(harm)]


@pytest.mark.parametrize("case", HARMLESS)
def test_no_warning_without_harm(case):
    assert harms_in(records_after(HARMLESS[case])) == []


def test_change_is_missed_by_a_client_that_drops_its_watches_as_kazoo_does(monkeypatch):
    monkeypatch.setattr(Client, "_track_watch", lambda *_: None)
    dropped = ["A 'get -w /x'", "kill 1"]
    assert harms_in(records_after(dropped)) == []
    records = records_after([*dropped, "do 'set /x 1'"])
    assert harms_in(records) == [("missed.dropped", "A", "/x")]


def test_every_copy_of_a_repeated_create_is_named():
    attempt = [LOST_REPLY, f"A {JOIN}"]
    records = records_after(
        ["A 'ls /'", *attempt, *attempt, f"A {JOIN}", "cut client:A"]
    )
    (harm,) = story_of(timeline_of(records), Subject()).harms
    assert (harm.text.params["copies"], harm.path) == (
        (FIRST, SECOND),
        "/q/n-0000000002",
    )


def test_after_a_wipe_only_the_client_that_is_refused_is_warned():
    wiped = ["wipe all --out-of-model --yes", "start all", "wait 2s"]
    records = records_after([*LINE, *wiped, "do 'create /q'", f"C {JOIN} 'ls /q'"])
    assert harms_in(records) == [("ahead", "A", "/"), ("ahead", "B", "/")]


def test_client_that_is_ahead_gets_in_once_the_servers_have_caught_up():
    wiped = ["A 'ls /'", "wipe all --out-of-model --yes", "start all", "wait 2s"]
    assert harms_in(records_after(wiped)) == [("ahead", "A", "/")]
    writes = "do 'create /a'" + " 'set /a 1'" * 9
    records = records_after([*wiped, writes, "wait 3s", "A 'ls /'", "A 'get /a'"])
    assert harms_in(records) == []
    assert any(
        getattr(r.event, "op", "") == "get" and r.event.outcome.is_ok for r in records
    )


@pytest.mark.parametrize(
    ("read", "write"), [("get", "set /x 1"), ("ls", "create /x/a")]
)
def test_persistent_watch_misses_a_change_until_its_client_reads(read, write):
    def with_persistent_watch(records):
        """labctl's own client has no `addWatch`, and would be told of the change."""
        for record in records:
            if isinstance(record.event, WatchRequested):
                yield record._replace(event=record.event._replace(op="addwatch"))
            elif isinstance(record.event, WatchFired):
                yield record._replace(
                    event=WatchRestored(record.event.session, "persistent", "/x")
                )
            else:
                yield record

    away = [f"A '{read} -w /x'", "cut client:A", "disconnect client:A", f"do '{write}'"]
    back = [*away, "heal --all", "wait 4s"]
    missed = harms_in(with_persistent_watch(records_after(back)))
    assert missed == [("missed.persistent", "A", "/x")]
    assert not harms_in(with_persistent_watch(records_after([*back, f"A '{read} /x'"])))


@pytest.mark.parametrize(("listed", "harms"), [("/", 1), ("/q", 0)])
def test_a_listing_of_its_parent_tells_of_a_znodes_deletion(listed, harms):
    lapsed = [
        "do 'create /q/a'",
        "A 'get -w /q/a'",
        "expire client:A",
        "A 'ls /' 'ls /'",
    ]
    records = records_after([*lapsed, "do 'delete /q/a'", f"A 'ls {listed}'"])
    assert harms_in(records) == [("missed.expired", "A", "/q/a")] * harms


def test_gap_silences_only_the_warnings_about_its_client():
    records = records_after([*SPENT, "B 'get -w /x'", "do 'set /x 2' 'set /x 3'"])
    assert [client for _, client, _ in harms_in(records)] == ["A", "B"]
    (read,) = (r for r in records if getattr(r.event, "client", "") == "B")
    gap = ClientUnrecorded(read.event.session, "requests", 5, is_over=True)
    with_gap = [*records, read._replace(id="gap", event=gap)]
    assert [client for _, client, _ in harms_in(with_gap)] == ["A"]
