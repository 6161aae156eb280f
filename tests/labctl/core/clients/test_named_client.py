"""`do --client NAME` fails over like a real client, and reports what it is told."""

import json

import pytest

from labctl.core.execution.sandbox import Sandbox


@pytest.fixture
def lab():
    with Sandbox() as sandbox:
        sandbox.run("up", mute=True)
        yield sandbox


def as_client(lab, request):
    return json.loads(lab.run(["do", "--client", "A", "--json", request]).out)


@pytest.mark.system(in_quick=["fault0"])
@pytest.mark.parametrize("fault", [["kill 1"], ["pause 1", "wait 8s"]])
def test_session_moves_when_its_first_server_fails(lab, fault):
    assert "n1 answered" in lab.run('do --client A --node 1 "create -e /here 1"').out
    for line in (*fault, "wait 12s"):
        assert lab.run(line, mute=True).code == 0
    report = as_client(lab, "get /here")
    (answer,) = report["answers"]
    assert (answer["value"], report["notices"]) == ("1", [])
    assert answer["node"] != 1


def test_timeout_names_only_the_server_that_has_the_request(lab):
    lab.run('do --client A --node 1 --session-timeout 40s "ls /"')
    lab.run("pause 1", mute=True)
    error = lab.run('do --client A "ls /"').error
    assert (error.message.key, error.message.params["nodes"]) == ("data.silent", (1,))


def test_fired_watch_is_reported_once_before_the_next_reply(lab):
    lab.run('do --client A "create /w 1" "get -w /w"')
    lab.run('do "set /w 2" "set /w 3"')
    notice, reply, _ = lab.run('do --client A "get /w"').out.splitlines()
    assert "watch: /w has new data" in notice
    assert "/w = 3" in reply
    assert as_client(lab, "get /w")["notices"] == []


def test_watch_is_reported_even_if_the_next_reply_is_lost(lab):
    lab.run('do --client A "ls -w /"')
    lab.run('do "create /w 1"')
    lab.run("cut clients --lose reply")
    result = lab.run('do --client A "set /w 2"')
    assert result.error.message.key == "data.lost"
    assert "the children of / changed" in result.out


def test_expiry_is_reported_once_with_the_old_session(lab):
    lab.run('do --client A "create -e /here 1"')
    session = as_client(lab, "get /here")["answers"][0]["ephemeral_owner"]
    lab.run("expire client:A")
    expired = {"kind": "expired", "path": "", "session": session}
    assert as_client(lab, "ls /")["notices"] == [expired]
    assert as_client(lab, "ls /")["notices"] == []


def test_only_a_running_named_client_can_crash(lab):
    as_client(lab, "ls /")
    targets = ("clients", "client:B", "client:A", "client:A")
    codes = [lab.run(f"disconnect {target} --crash").code for target in targets]
    assert codes == [2, 4, 0, 4]
