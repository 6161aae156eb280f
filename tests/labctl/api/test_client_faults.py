"""Client faults on a simulated lab, from the Python API and the command line."""

import pytest

from labctl import FaultNotFiredError, Lab, LabError
from labctl.base.errors import TIMED_OUT, USAGE
from tests.support.messages import pattern_of, says

pytestmark = pytest.mark.system


@pytest.fixture(scope="module")
def lab():
    with Lab(seed=1) as started_lab:
        yield started_lab


def hold_ephemeral(lab, path):
    lab.run("do", f"create -e {path} A", async_=True, hold="60m")


def exists(lab, path):
    return path[1:] in lab.do("ls /")[0].children


@pytest.mark.parametrize(
    ("method", "applied"), [("lose_request", False), ("lose_reply", True)]
)
def test_lose_reply_applies_the_write_and_lose_request_does_not(lab, method, applied):
    path = f"/{method}"
    with getattr(lab, method)(path=path) as fault:
        assert lab.status().faults == [fault.id]
        assert not fault.fired
        with pytest.raises(LabError, match=pattern_of("data.lost")) as caught:
            lab.do(f"create {path} 1")
        assert caught.value.code == TIMED_OUT
        assert fault.fired
        assert lab.status().faults == []
    assert exists(lab, path) is applied


def test_expire_deletes_the_ephemeral_znode_and_undo_restores_it(lab):
    hold_ephemeral(lab, "/lock")
    lab.expire("owner:/lock").wait()
    assert not exists(lab, "/lock")
    lab.undo(2)
    assert exists(lab, "/lock")
    lab.expire("owner:/lock")


def test_disconnect_keeps_the_session(lab):
    hold_ephemeral(lab, "/member")
    with lab.disconnect("owner:/member"):
        assert says(lab.why("clients").text, "story.ClientDisconnected")
    assert exists(lab, "/member")
    lab.expire("owner:/member")


def test_waiting_for_a_hold_fault_advances_virtual_time_until_it_fires(lab):
    hold_ephemeral(lab, "/slow")
    with lab.hold("owner:/slow") as fault:
        assert not fault.fired
        fault.wait()
    assert lab.status().faults == []
    lab.expire("owner:/slow")


def test_isolate_and_delay_faults_are_healed_when_their_with_block_exits(lab):
    hold_ephemeral(lab, "/far")
    with lab.isolate("owner:/far") as fault:
        fault.wait()
        assert [row["kind"] for row in lab.json("fault")["faults"]] == ["isolate"]
    with lab.delay("clients", "300ms", messages="replies", op="get"):
        lab.do("get /far")
    assert lab.status().faults == []
    lab.expire("owner:/far")


def test_delay_and_hold_faults_accept_a_link_between_servers(lab):
    with (
        lab.delay("1->3", "5ms") as delay_fault,
        lab.hold("2->1", messages="COMMIT") as held,
    ):
        assert lab.status().faults == [delay_fault.id, held.id]
    assert lab.status().faults == []
    with pytest.raises(LabError) as caught:
        lab.isolate("1-2")
    assert (caught.value.message.key, caught.value.code) == ("client.unknown", USAGE)


def test_unfired_fault_raises_after_a_with_block_and_warns_at_lab_close():
    with Lab() as lab:
        with pytest.raises(FaultNotFiredError, match="f1"), lab.lose_reply():
            lab.do("ls /")
        assert lab.status().faults == []
        lab.lose_request()
        with pytest.warns(UserWarning, match="f2 .* never fired") as warnings:
            lab.close()
    assert len(warnings) == 1


def test_client_fault_can_be_listed_explained_undone_and_healed_by_commands(lab):
    output = lab.run("cut", "clients", lose="reply", path="/cli").text
    [fault_id] = lab.status().faults
    assert f"{fault_id}: lose-reply clients write /cli" in output
    assert "lose-reply clients write /cli" in lab.run("fault", "ls").text
    with pytest.raises(LabError):
        lab.do("create /cli 1")
    explanation = lab.why("clients").text
    assert says(explanation, "ReplyLost", op="create", path="/cli")
    assert "lose-reply clients" in explanation
    lab.undo()
    assert lab.status().faults == [fault_id]
    assert fault_id in lab.heal("clients").text
    assert lab.status().faults == []
    assert lab.do("create /cli 1")[0].result == "OK"


def test_why_says_that_a_client_fault_has_been_healed(lab):
    lab.run("cut", "clients")
    [fault_id] = lab.status().faults
    with pytest.raises(LabError):
        lab.do("create /cut 1")
    assert not says(lab.why("clients").text, "FaultHealed", fault=fault_id)
    lab.heal("clients")
    assert says(lab.why("clients").text, "FaultHealed", fault=fault_id)


def test_why_of_a_znodes_owner_tells_the_story_of_that_znode(lab):
    lab.do("create -e /lock 1", "create /other 2")
    story = lab.why("owner:/lock").text
    assert "create -e /lock 1" in story
    assert "/other" not in story


def test_fault_target_that_is_not_a_client_is_rejected(lab):
    with pytest.raises(LabError, match=pattern_of("client.unknown", target="object")):
        lab.expire(object())
