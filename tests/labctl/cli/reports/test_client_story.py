"""`why` on clients, on one client and on a znode."""

import json

import pytest

from labctl.base.errors import NO_MATCH
from labctl.core.events.requests import shortened
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.own_exercise import ok
from tests.support.messages import says

CURATOR_NAME = "_c_5d1f6c1e-6f0c-4b53-9a55-0d2f4c7a91be-lock-"


@pytest.fixture
def box():
    with Sandbox() as box:
        ok(box, "up")
        ok(box, "do", "create /cfg 1", "create /locks")
        ok(box, "do", "--client", "A", "get -w /cfg")
        ok(box, "do", "--client", "B", f"create -e -s /locks/{CURATOR_NAME} b")
        ok(box, "do", "set /cfg 2")
        yield box


def rows(box, *target):
    lines = ok(box, "why", *target).splitlines()
    return [" ".join(line.split()[1:]) for line in lines if line.startswith("  t+")]


def test_story_of_a_client_has_its_requests_and_what_it_was_told(box):
    assert rows(box, "A")[1:] == [
        'client:A n1 get -w /cfg → "1"',
        "client:A n1 is notified: /cfg has changed",
    ]
    assert rows(box, "A") == rows(box, "client:A") == rows(box, "client", "A")


def test_notification_is_called_unread_until_its_client_reads(box):
    def is_unread():
        return says(ok(box, "why", "clients"), "story.unread", name="A")

    assert is_unread()
    ok(box, "do", "--client", "A", "get /locks")
    assert is_unread()
    ok(box, "do", "--client", "A", "get /cfg")
    assert not is_unread()


def test_story_of_a_path_has_each_write_before_its_notification(box):
    assert rows(box, "/cfg") == [
        "client:1 n1 create /cfg 1 → ok",
        'client:A n1 get -w /cfg → "1"',
        "client:2 n1 set /cfg 2 → ok",
        "client:A n1 is notified: /cfg has changed",
    ]


def test_story_of_a_path_says_why_an_ephemeral_znode_went(box):
    ok(box, "expire", "client:B")
    *_, created, revoked, ended = rows(box, "/locks")
    assert created == "client:B n1 create -e -s /locks/_c_5d1f6… b → _c_5d1f6…0"
    assert says(revoked, "SessionRevoked", session="B")
    assert ended.startswith("client:B")
    assert says(ended, "story.SessionClosed")


def test_a_session_has_one_name_in_all_commands(box):
    ok(box, "do", "--async", "create -e /held 1")
    (row,) = [
        row
        for row in json.loads(ok(box, "sessions", "--json"))["sessions"]
        if row["ephemerals"] == ["/held"]
    ]
    assert row["client"] == "3"
    assert rows(box, row["session"]) == rows(box, "client:3")
    assert says(ok(box, "expire", "client:3"), "SessionRevoked", session="3")


def test_fault_on_a_session_is_told_with_its_short_name(box):
    ok(box, "cut", "client:B")
    assert any("isolate client:B " in row for row in rows(box, "clients"))


def test_unknown_client_or_path_is_an_error_with_a_remedy(box):
    for target in ("client:Z", "/absent"):
        result = box.run(["why", target])
        assert result.code == NO_MATCH
        assert says(result.err, "story.hint")


@pytest.mark.parametrize(
    ("text", "limit", "short"),
    [
        ("get /q/n-0000000012", 30, "get /q/n-0000000012"),
        (f"get /q/{CURATOR_NAME}0000000012", 30, "get /q/_c_5d1f6c1e-6f0c…12"),
        ("get /a/very/long/parent/n-0000000012", 20, "get /a/very/long/…12"),
        ("[n-0000000010 n-0000000011 n-0000000012]", 11, "[…10 …11 …"),
        ("set /a 12345678901234567890x", 12, "set /a 1234…"),
    ],
)
def test_shortened_text_keeps_a_sequence_number_whole(text, limit, short):
    assert shortened(text, limit) == short
