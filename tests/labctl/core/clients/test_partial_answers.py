"""A listing is whole at ten times a class's size, and past that says what it lacks."""

import json

import h11
import pytest

from labctl.base.errors import ENVIRONMENT, INCONCLUSIVE, NO_MATCH, TIMED_OUT
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.admin import AdminClient
from labctl.core.runtimes.admin_http import encode_request, read_response
from tests.support.messages import says


@pytest.fixture
def box():
    with Sandbox(1) as sandbox:
        sandbox.run("up")
        sandbox.run("do --client A --node 1 'create -e /a 1' 'get -w /a'")
        yield sandbox


def document(box, command):
    return json.loads(box.run(f"{command} --json").out)


def silence(monkeypatch, *sids):
    """Let these nodes serve, but answer no request for a listing."""
    fetch_json = AdminClient.fetch_json

    def fetch_from_the_others(client, sid, command):
        return None if sid in sids else fetch_json(client, sid, command)

    monkeypatch.setattr(AdminClient, "fetch_json", fetch_from_the_others)


def test_admin_reply_of_many_megabytes_is_read_whole():
    body = b"x" * (20 << 20)
    reply = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body)
    chunks = (reply[n : n + 65536] for n in range(0, len(reply), 65536))
    http = h11.Connection(h11.CLIENT)
    encode_request(http, "n1", ("GET", "/commands/wchp"), b"", "")
    assert read_response(http, lambda: next(chunks)) == (200, body)


def test_watches_of_a_silent_server_are_unknown_and_not_none(box, monkeypatch):
    assert document(box, "watches")["unanswered"] == []
    silence(monkeypatch, 1)
    output = box.run("watches").out
    assert says(output, "data.watches.none-on", nodes="n2, n3")
    assert says(output, "data.watches.unanswered", nodes="n1")
    assert document(box, "watches")["unanswered"] == [1]


def test_client_of_a_silent_server_is_not_called_disconnected(box, monkeypatch):
    silence(monkeypatch, 1)
    output = box.run("sessions").out
    assert not says(output, "data.sessions.nowhere")
    assert says(output, "data.sessions.unanswered", nodes="n1")
    assert document(box, "sessions")["unanswered"] == [1]


def test_only_a_server_that_may_have_clients_is_missed(box):
    box.run("pause 1")
    box.run("kill 3")
    assert document(box, "watches")["unanswered"] == [1]  # n2 is LOOKING


def test_sessions_are_unknown_if_no_serving_node_lists_them(box, monkeypatch):
    silence(monkeypatch, 1, 2, 3)
    assert says(box.run("sessions").out, "data.sessions.unlisted")
    assert not document(box, "sessions")["known"]


def test_sessions_do_not_count_as_gone_while_nobody_serves(box):
    box.run("kill 2,3")
    assert box.run("wait no-sessions --timeout 1s").code == TIMED_OUT


def test_fault_on_all_clients_does_not_skip_those_of_a_silent_server(box, monkeypatch):
    silence(monkeypatch, 1)
    result = box.run("disconnect clients")
    assert result.code == ENVIRONMENT
    assert says(result.err, "client.unlisted", nodes="n1")


def test_long_value_is_read_whole_or_listed_as_shortened(box):
    box.run(f"do 'create /long {'x' * 5000}'")
    replies = document(box, "call 'get /long'")["nodes"].values()
    assert {reply["value"] for reply in replies} == {"x" * 5000}
    assert document(box, "tree")["shortened"] == ["/long"]


def test_part_of_a_tree_proves_nothing_about_the_rest(box, monkeypatch):
    assert document(box, "tree")["complete"]
    monkeypatch.setattr("node.shell.glance.ZNODES_MAX", 2)
    assert not document(box, "tree")["complete"]
    assert box.run("tree --diff 1 2").code == INCONCLUSIVE
    result = box.run("expire owner:/")
    assert result.code == NO_MATCH
    assert says(result.err, "client.too-large")
