"""zkCli's commands and options work in every kind of client that the lab has."""

import asyncio
import json

import pytest

from labctl.base.errors import USAGE
from labctl.base.i18n.text import text
from labctl.core.clients.execute import CommandResult, result_text
from labctl.core.clients.grammar import parse_command
from labctl.core.clients.history import Call
from labctl.core.clients.steps import run_in_steps
from labctl.core.execution.sandbox import Sandbox
from node.events.client_events import ClientDid
from node.wire.client import Err

GETTING_STARTED = [
    *("help", "ls /", "create /zk_test my_data", "ls /", "get /zk_test"),
    *("set /zk_test junk", "get /zk_test", "delete /zk_test", "ls /"),
]
CLIENTS = ["sh", "do", "do --client A"]


@pytest.fixture
def lab():
    with Sandbox() as sandbox:
        sandbox.run("up", mute=True)
        send(sandbox, "do", "create /a 1", "create /a/b", "create /a/b/c", "create /ab")
        yield sandbox


def send(lab, client, *lines):
    if client == "sh":
        return lab.run("sh", stdin="\n".join(lines))
    return lab.run([*client.split(), *lines])


def requests(lab):
    """Return the requests that were recorded after the fixture's."""
    events = [r.event for r in lab.records() if isinstance(r.event, ClientDid)]
    return [(event.op, event.path, event.result.split()[0]) for event in events[4:]]


@pytest.mark.system(in_quick=["sh"])
@pytest.mark.parametrize("client", CLIENTS)
def test_getting_started_session_runs(lab, client):
    outcome = send(lab, client, *GETTING_STARTED)
    assert outcome.code == 0
    for expected in (
        "ls [-s] [-w] [-R] path",
        "= my_data",
        "= junk",
        "removed /zk_test",
    ):
        assert expected in outcome.out


@pytest.mark.system(in_quick=["sh"])
@pytest.mark.parametrize("client", [*CLIENTS, "call"])
def test_reads_show_the_stat_the_subtree_and_the_acl(lab, client):
    assert "czxid=0x100000002" in send(lab, client, "get -s /a").out
    assert "czxid" not in send(lab, client, "get /a").out
    assert "/a: /a/b  /a/b/c" in send(lab, client, "ls -R /a").out
    assert "world:anyone:cdrwa" in send(lab, client, "getAcl /a").out
    assert "there is no /x" in send(lab, client, "ls -R /x").out


def test_call_lists_a_subtree_that_is_too_large_for_the_admin_server(lab, monkeypatch):
    monkeypatch.setattr("node.shell.glance.ZNODES_MAX", 2)
    nodes = json.loads(send(lab, "call --json", "ls -R /a").out)["nodes"]
    assert [reply["children"] for reply in nodes.values()] == [["/a/b", "/a/b/c"]] * 3


@pytest.mark.parametrize("client", CLIENTS)
def test_watches_fire_once(lab, client):
    lines = ["get -w /a", "ls -R -w /a", "set /a 2", "set /a 3", "create /a/b/c/d"]
    output = send(lab, client, *lines).out
    assert output.count("watch: /a has new data") == 1
    assert output.count("watch: the children of /a/b/c changed") == 1


@pytest.mark.system(in_quick=["sh"])
@pytest.mark.parametrize("client", [*CLIENTS, "do --async"])
def test_deleteall_is_recorded_as_its_deletes(lab, client):
    assert send(lab, client, "deleteall /a").code == 0
    assert requests(lab) == [
        ("delete", path, "ok") for path in ("/a/b/c", "/a/b", "/a")
    ]
    assert "/: ab  zookeeper" in send(lab, "do", "ls /").out


def test_interrupted_deleteall_records_only_the_delete_in_doubt(lab):
    send(lab, "do --async --later --node 2", "deleteall /a")
    for line in ("hold 1-2", "hold 2-3", "send", "kill 2", "wait 1s"):
        assert lab.run(line, mute=True).code == 0
    assert requests(lab) == [("delete", "/a/b/c", "unknown")]


@pytest.mark.parametrize("client", CLIENTS)
def test_deleteall_of_a_missing_znode_is_only_a_read(lab, client):
    outcome = send(lab, client, "deleteall /x")
    assert outcome.code == 1
    assert "from its own copy of the data" in outcome.out
    assert requests(lab) == [("children", "/x", "NO_NODE")]


def test_call_refuses_deleteall(lab):
    assert send(lab, "call", "deleteall /a").code == USAGE
    assert requests(lab) == []


def test_deleteall_skips_a_vanished_znode_and_stops_at_a_refusal():
    errors = {"/a/d": Err.NO_NODE, "/a/b": Err.NOT_EMPTY}

    async def reply(step):
        call = Call(0, 0, 0, step.kind, step.path, 0, 0, err=errors.get(step.path, 0))
        return CommandResult(step, call._replace(names=("/a/b", "/a/c", "/a/d")), 1, 0)

    result = asyncio.run(run_in_steps(parse_command("deleteall /a"), reply))
    assert text(result_text(result), "en") == (
        "NOT_EMPTY: /a/b has children; deleteall stopped at /a/b after removing 1 znode"
    )


@pytest.mark.parametrize("name", ["get", "ls", "stat"])
@pytest.mark.parametrize("word", ["true", "watch", "1"])
def test_the_older_form_sets_a_watch(name, word):
    assert parse_command(f"{name} /a {word}") == parse_command(f"{name} -w /a")
