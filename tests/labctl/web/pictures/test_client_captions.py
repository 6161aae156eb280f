"""Reasons in the picture of clients, compared with what the commands print."""

import re

import pytest

from labctl.core.execution.sandbox import Sandbox
from labctl.web.pictures.client_view.frame import Message
from tests.labctl.web.pictures.test_client_view import DrawnLab
from tests.support.messages import says, wording

pytestmark = pytest.mark.slow

HELD_WRITE = ("hold '1->leader' --from REQUEST", "do --client A 'set /x late'")


@pytest.fixture
def lab():
    with Sandbox(1) as box:
        drawn = DrawnLab(box)
        drawn.play(
            "up --patient",
            "do --client A --node 1 'create /x old'",
            "do --client B --node 3 'get /x'",
        )
        yield drawn


def refusals(lab):
    messages = filter(None, (frame.message for frame in lab.frames))
    return [message for message in messages if message.outcome == "refused"]


def reasons_during(lab, *lines):
    lab.reasons.clear()
    lab.play(*lines)
    return " ".join(lab.reasons)


def explains(lab, reason, *lines):
    return says(reasons_during(lab, *lines), f"caption.clients.{reason}")


def test_late_write_of_an_expired_session_is_drawn_as_refused(lab):
    lab.play(*HELD_WRITE, "expire client:A", "heal --all")
    assert " error " in lab.box.run("log").out
    assert lab.captions[-1] == wording(
        "caption.clients.late-write.known", client="A", request="set /x late"
    )
    assert refusals(lab) == [Message("A", "/x", "refused")]


def test_late_write_is_not_named_if_two_went_unanswered(lab):
    lost_write = ("cut client:A --lose request", "do --client A 'create /y'")
    lab.play(*HELD_WRITE, *lost_write, "expire client:A", "heal --all")
    assert wording("caption.clients.late-write", client="A") in lab.captions
    assert refusals(lab) == []


def test_refusal_in_a_live_session_gives_its_own_reason(lab):
    for request, reason in (
        ("create /x", "exists"),
        ("set /x 1 -v 7", "bad-version"),
    ):
        reasons = reasons_during(lab, f"do --client B '{request}'")
        assert says(reasons, f"caption.clients.{reason}")
        assert not says(reasons, "caption.clients.late-write.why")
    lab.play("do --client B 'get /missing'")
    assert refusals(lab) == [Message("B", "/x", "refused")] * 2


def test_server_that_is_behind_a_client_is_drawn_refusing_it(lab):
    lab.play("hold 'leader->1' --from COMMIT", "do --client B 'set /x new'", "kill 3")
    lab.play("do --client B 'get /x'")
    assert "/x = old" in lab.box.run("do --client A 'get /x'").out
    assert refusals(lab) == [Message("B", "n1", "refused")]


def test_crashed_client_runs_out_of_time_and_is_never_told(lab):
    lab.play("do --client A 'create -e /master' 'get -w /x'")
    lab.play("disconnect client:A --crash", "wait 4s")
    a, _ = lab.play("do --client B 'set /x new'").clients
    assert (a.status, a.claim, a.notice, a.handle) == ("crashed", None, None, None)
    assert (a.lease.state, a.lease.left_s) == ("silent", 5)  # commands take time too
    assert "/master" in lab.ask("tree")["znodes"]
    a, b = lab.play("expire client:B", "wait 10s").clients
    assert "/master" not in lab.ask("tree")["znodes"]
    assert (a.status, a.lease.state, a.handle) == ("crashed", "ended", None)
    assert (b.status, b.lease.state) == ("", "expired")


def test_restarted_client_is_drawn_beside_its_crashed_session(lab):
    create = "do --client A 'create -e /master'"
    frame = lab.play(create, "disconnect client:A --crash", create)
    new, _, old = frame.clients
    assert (new.status, new.last_call) == ("", "create -e /master → NODE_EXISTS")
    assert (old.name, old.status, old.claim) == ("A#1", "crashed", None)
    assert frame.znodes[-1].owner == old.name


def test_watch_is_called_used_up_only_while_no_notification_follows(lab):
    for _ in range(2):
        lab.play("do --client B 'get -w /x'")
        assert not explains(lab, "watch-used", "do --client A 'set /x 1'")
        assert explains(lab, "watch-used", "do --client A 'set /x 2'")
        assert lab.box.run("do --client B 'get /x'").out.count("◇") == 1


def test_first_request_of_a_client_keeps_its_flags(lab):
    assert explains(lab, "owned", "do --client C 'create -e /e'")
    assert lab.play().clients[-1].last_call == "create -e /e ✓"
    assert not explains(lab, "owned", "do --client C 'create /p'")


def test_czxid_is_the_one_that_stat_prints(lab):
    printed = lab.box.run("do --client A 'set /x 1' 'stat /x'").out
    czxid = re.search(r"czxid=(\w+)", printed)[1]
    assert lab.play().clients[0].last_call == f"stat /x → czxid {czxid}"


def test_reads_behind_a_delay_are_explained_by_sync_or_by_an_own_write(lab):
    lab.play("delay 'leader->1' 2s", "do --client B 'set /x new'")
    assert explains(lab, "synced", "do --client A 'sync /x'")
    answer = wording("caption.client.why", reply='"new"')
    assert reasons_during(lab, "do --client A 'get /x'") == answer
    assert explains(lab, "own-write", "do --client A 'set /x 1' 'get /x'")
    assert not explains(lab, "own-write", "do --client B 'get /x'")


def test_repeated_create_is_a_retry_only_after_a_missing_answer(lab):
    create = "do --client A 'create -s /job- a'"
    assert not explains(lab, "retried", create, create)
    reasons = reasons_during(lab, "cut client:A --lose reply", create, create)
    assert reasons.endswith(wording("caption.clients.retried", path="/job-0000000004"))


def test_sessions_that_expire_together_are_all_named(lab):
    creates = (f"do --client {name} 'create -e /{name}'" for name in "AB")
    lab.play(*creates, "disconnect client:A --crash", "disconnect client:B --crash")
    lab.play("wait no-sessions")
    assert wording("caption.clients.expiries", clients="clients A, B") in lab.captions


def test_sessions_without_znodes_that_expire_together_are_all_named(lab):
    lab.play(*(f"do --client {name} 'set /x {name}'" for name in "AB"))  # in one tick
    lab.play("disconnect client:A --crash", "disconnect client:B --crash")
    lab.play("wait no-sessions")
    assert wording("caption.clients.expiries", clients="clients A, B") in lab.captions


def test_deleted_znode_is_not_said_to_be_saved(lab):
    lab.captions.clear()
    lab.play("do --node 2 'delete /x'")
    assert not says(" ".join(lab.captions), "caption.acknowledged")
    assert wording("caption.client", node=2, request="delete /x") in lab.captions
