"""`why` on clients, on one client and on a znode."""

import json
import re

import pytest

from labctl.base.errors import NO_MATCH
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.events.cluster_state import initial_state, with_peer
from labctl.core.events.lab_events import NodePaused, NodeResumed
from labctl.core.events.recording import Recording
from labctl.core.events.requests import shortened
from labctl.core.events.session import PAUSED
from labctl.core.events.sessions import Sessions
from labctl.core.execution.sandbox import Sandbox
from labctl.core.faults import waiting
from labctl.core.lab import conclusion
from labctl.core.narration.client_timeline import Subject, story_of
from labctl.core.narration.narrator.narrate import narrate
from labctl.core.narration.story_rows import StoryRows
from labctl.core.narration.timeline import Timeline
from node.events.events import (
    ClientLost,
    Record,
    SessionClosed,
    SessionOpened,
    SessionRefused,
)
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
        'A@n1 get -w /cfg → "1"',
        "A@n1 is notified: /cfg has changed",
    ]
    assert rows(box, "A") == rows(box, "client:A") == rows(box, "client", "A")


def test_missed_change_is_told_with_its_client_and_its_znode_only(box):
    ok(box, "do", "set /cfg 3")
    for target, is_told in {
        "clients": 1,
        "A": 1,
        "/cfg": 1,
        "B": 0,
        "/locks": 0,
    }.items():
        assert says(ok(box, "why", target), "harm.missed.spent", name="A") == is_told


def test_rows_have_the_columns_of_a_servers_rows(box):
    def columns(row):
        return [cell.start() for cell in re.finditer(r"(?<=  )\S", row)]

    killed = ok(box, "kill", "1").splitlines()[0]
    story = ok(box, "why", "B").splitlines()
    lost = next(row for row in story if "disconnected" in row)
    assert columns(lost) == columns(killed) == [2, 10, 17, 33]


def test_lost_connection_takes_its_watch_which_the_client_then_sets_again(box):
    ok(box, "do", "--client", "A", "ls -w /locks")
    ok(box, "kill", "1")
    lost, _, restored = [row for row in rows(box, "A") if row.startswith("A@")][-3:]
    assert lost == "A@n1 disconnected its watch on /locks ends with the connection"
    assert restored.endswith(" sets its watch on /locks again")


def test_notification_is_not_told_as_received_while_a_fault_holds_it(box):
    ok(box, "do", "--client", "A", "get -w /cfg")
    ok(box, "cut", "client:A", "--for", "2s")
    ok(box, "do", "set /cfg 3")
    ok(box, "wait", "3s")
    held, healed = rows(box, "A")[-2:]
    assert says(held, "story.WatchFired.held")
    assert says(healed, "FaultHealed.time-up")


@pytest.mark.parametrize(
    ("timeout", "reason"),
    [
        ("1s", "it asked for 1000 ms, but minSessionTimeout is 4000"),
        ("99s", "it asked for 99000 ms, but maxSessionTimeout is 40000"),
    ],
)
def test_timeout_that_was_not_granted_names_its_setting(box, timeout, reason):
    ok(box, "do", "--client", "C", "--session-timeout", timeout, "ls /")
    assert rows(box, "C")[0].endswith(reason)


def test_only_a_write_without_a_reply_is_in_doubt(box):
    ok(box, "cut", "client:A", "--lose", "reply")
    box.run(["do", "--client", "A", "set /cfg 3"])
    assert says(ok(box, "why", "A"), "ClientDid.unknown")
    ok(box, "cut", "client:B", "--for", "9s")
    box.run(["do", "--client", "B", "get /cfg"])
    story = ok(box, "why", "B")
    assert says(story, "ClientDid.unread")
    assert not says(story, "ClientDid.unknown")


def test_end_of_an_earlier_session_is_told_with_its_id_and_its_znode(box):
    ok(box, "do", "--client", "C", "create -e /old")
    old = re.search("0x[0-9a-f]+", rows(box, "C")[0])[0]
    ok(box, "disconnect", "client:C", "--crash")
    ok(box, "do", "--client", "C", "set /old 1")
    ok(box, "wait", "15s")
    assert rows(box, "C")[-1] == f"C session {old} ends this deletes /old"


def test_session_that_only_a_lagging_server_has_is_over_but_connected():
    with Sandbox() as box:
        ok(box, "up", "--patient")
        ok(box, "do", "--client", "A", "--node", "1", "create -e /lock")
        ok(box, "partition", "1", "/", "rest")
        ok(box, "wait", "15s")
        assert says(ok(box, "sessions"), "data.sessions.behind")
        ok(box, "do", "--client", "A", "get /lock")
        assert says(rows(box, "A")[-1], "story.stale", node=1)
        sessions = Sessions.of(box.records(), initial_state((1, 2, 3), ()))
        assert (sessions.latest_of("A").is_over, sessions.latest_of("A").server) == (
            True,
            1,
        )


def test_expiry_that_cannot_commit_is_told_as_an_attempt(box):
    ok(box, "do", "--client", "C", "--node", "1", "--session-timeout", "4s", "ls /")
    screen = ok(box, "partition", "leader", "/", "rest")
    assert says(screen, "SessionExpired.stuck", session="C")
    assert not says(screen, "SessionExpired.why")


def test_client_that_leaves_a_paused_server_is_first_disconnected(box):
    ok(box, "pause", "1")
    left, back = [row for row in rows(box, "B") if row.startswith("B@")][-2:]
    assert says(left, "ClientLost.left", me=1)
    assert says(back, "story.SessionOpened.resumed")


def test_loss_that_a_pause_has_hidden_claims_neither_a_time_nor_a_cause(box):
    ok(box, "do", "--client", "C", "--node", "1", "--session-timeout", "40s", "ls -w /")
    ok(box, "pause", "1")
    ok(box, "resume", "1")
    (lost,) = (row for row in rows(box, "C") if says(row, "story.ClientLost.unseen"))
    assert says(lost, "story.watches-gone.unseen", paths=("/",))
    assert says(lost, "ClientLost.paused", me=1)


def test_a_resumed_leader_does_not_date_a_move_that_it_has_missed():
    sessions, cluster = Sessions(), initial_state((), ())
    opened = SessionOpened(7, 4000, False, "127.0.0.1:9")
    lost = ClientLost(7, "127.0.0.1:9", "moved")
    for number, event in enumerate((opened, NodePaused(2), NodeResumed(2), lost)):
        record = Record(f"e{number}", "lab", 2, "boot", number, 1.0, (), "", event)
        changes = sessions.update(record, cluster)
    assert [change.record.event.why for change in changes] == [PAUSED]


def test_story_of_a_path_says_when_a_watch_on_it_went(box):
    ok(box, "do", "--client", "A", "get -w /cfg")
    ok(box, "expire", "client:A")
    assert rows(box, "/cfg")[-1].startswith("A session ends")


def test_row_names_three_znodes_and_counts_the_rest(box):
    ok(box, "do", "--client", "C", *(f"create -e /{name}" for name in "abcde"))
    ok(box, "expire", "client:C")
    assert "C session ends this deletes /a, /b, /c and 2 more" in rows(box, "C")


def test_count_of_repeats_stands_where_the_last_of_them_was_sent(box):
    records = box.records()
    read = next(r for r in records if getattr(r.event, "client", "") == "A")
    count = read.event._replace(times=30, began_ms=read.at_ms + 1)
    late = read._replace(id="count", at_ms=records[-1].at_ms + 5000, event=count)
    timeline = Timeline(Recording("", (*records, late), (1, 2, 3), ()))
    story = story_of(timeline, Subject(path="/cfg")).beats
    assert [beat.times for beat in story] == [1, 31, 1, 1]


def test_story_of_a_path_has_each_write_before_its_notification(box):
    assert rows(box, "/cfg") == [
        "client:1@n1 create /cfg 1 → ok",
        'A@n1 get -w /cfg → "1"',
        "client:2@n1 set /cfg 2 → ok",
        "A@n1 is notified: /cfg has changed",
    ]


def test_story_of_a_path_says_why_an_ephemeral_znode_went(box):
    ok(box, "expire", "client:B")
    *_, created, revoked, ended = rows(box, "/locks")
    assert created == "B@n1 create -e -s /locks/_c_5d1f6… b → _c_5d1f6…0"
    assert says(revoked, "story.SessionRevoked")
    assert ended == "B session ends this deletes /locks/_c_5d1f6…0"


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


def test_expiry_is_told_although_a_wipe_has_lowered_the_epoch():
    with Sandbox() as box:
        for line in ("up", "kill 2", "stop all", "wipe all --out-of-model --yes"):
            ok(box, *line.split())
        ok(box, "start", "all")
        ok(box, "do", "--client", "A", "create -e /a")
        ok(box, "cut", "client:A")
        ok(box, "wait", "40s")
        assert says(ok(box, "why", "A"), "story.SessionExpired.why")


def test_expiry_that_a_later_epoch_commits_says_when_it_was_decided(box):
    ok(box, "cut", "client:B")
    ok(box, "hold", "followers->leader", "--from", "ACK")
    ok(box, "wait", "40s")
    ok(box, "heal", "--all")
    assert says(ok(box, "why", "B"), "story.expired.late", me=2, timeout_ms=10000)


def test_end_of_a_pause_has_its_own_time_although_it_is_seen_late(box, monkeypatch):
    def run_late(wait, real=waiting._Wait.run):
        clock.sleep(0.5)
        return real(wait)

    monkeypatch.setattr(waiting._Wait, "run", run_late)
    assert "t+3.00  n1     resumed" in ok(box, "pause", "1", "--for", "3s")


@pytest.mark.parametrize(("verb", "why"), [("resume", "asked"), ("kill", "ended")])
def test_pause_says_whether_it_was_healed_or_its_server_has_ended(box, verb, why):
    for words in (("pause", "1"), (verb, "1"), ("do", "--client", "A", "get /cfg")):
        ok(box, *words)
    assert says(ok(box, "why", "A"), f"FaultHealed.{why}")


def test_time_left_of_a_fault_is_that_after_the_wait_for_the_clients(box, monkeypatch):
    monkeypatch.setattr(conclusion, "print_verdict", lambda *_: clock.sleep(5))
    output = ok(box, "partition", "1", "/", "rest", "--for", "50s")
    (left,) = re.findall(r"by itself in ([\d.]+) s", output)
    (listed,) = re.findall(r"([\d.]+) s left", ok(box, "fault", "ls"))
    assert float(left) == pytest.approx(float(listed), abs=1)


def test_story_leaves_out_the_faults_of_other_clients(box):
    for target in ("client:A", "client:B", "clients"):
        ok(box, "delay", target, "5ms")
    ok(box, "heal", "--all")
    ok(box, "do", "--client", "A", "get /cfg")
    assert re.findall(r"\bf\d", " ".join(rows(box, "A"))) == ["f1", "f3"] * 2


@pytest.mark.parametrize(("seen", "is_told"), [(2 << 32, True), ((2 << 32) + 1, False)])
def test_refusal_says_if_the_newer_zxid_is_only_the_start_of_an_epoch(seen, is_told):
    event = SessionRefused(7, "a:1", "saw-newer-zxid", seen_zxid=seen, last_zxid=5)
    rows = StoryRows(initial_state((1,), ()))
    (beat,) = rows.update(Record("e", "lab", 1, "b", 1, 0, (), "", event))
    assert (beat.why is not None and beat.why.key == "story.refused.epoch") == is_told


@pytest.mark.parametrize("has_ended", [True, False])
def test_reconnection_says_if_its_server_has_missed_the_sessions_end(has_ended):
    opened = SessionOpened(7, 4000, reattached=False, client="a:1")
    ends = [(2, SessionClosed(7, 0))] if has_ended else []
    rows = StoryRows(initial_state((1,), ()))
    for sid, event in [(1, opened), *ends, (1, opened._replace(reattached=True))]:
        beats = rows.update(Record("e", "lab", sid, "b", 1, 0, (), "", event))
    expected = Text("story.opened.ended", {"node": 1}) if has_ended else None
    (beat,) = [it for it in beats if isinstance(it.record.event, SessionOpened)]
    assert beat.why == expected


@pytest.mark.parametrize(("sid", "key"), [(1, "stale"), (2, "resumed")])
def test_reconnection_in_an_old_epoch_does_not_promise_a_live_session(sid, key):
    cluster = initial_state((1, 2, 3), ())
    for number, epoch in {1: 1, 2: 2, 3: 2}.items():
        cluster = with_peer(cluster, cluster.peers[number]._replace(epoch=epoch))
    event = SessionOpened(7, 4000, reattached=True, client="a:1")
    line = narrate(cluster, Record("e", "lab", sid, "b", 1, 0, (), "", event))
    assert line.what.key == f"SessionOpened.{key}"
