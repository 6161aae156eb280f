"""Probing the nodes, and deriving the quorum status from their responses."""

import json
import socketserver
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, ClassVar

import pytest

from labctl.base.i18n.text import ENGLISH, text
from labctl.core.config.topology import VOTER, LabSpec, Node, plan
from labctl.core.lab import probe
from labctl.core.lab.reported_state import state_from_views
from labctl.core.lab.status import (
    NodeView,
    look,
    status_of,
    verdict,
)
from labctl.core.narration.verdict import headline
from labctl.core.runtimes.base import DOWN, PAUSED, UP, NodeRun

ADMIN_RESPONSE: dict[str, Any] = {
    "lab": "x",
    "node": 1,
    "boot": "b1",
    "pid": 7,
    "state": "LEADING",
    "phase": "broadcast",
    "leader": 1,
    "epoch": 3,
    "accepted_epoch": 3,
    "logged_zxid": 5,
    "processed_zxid": 5,
    "serving": True,
    "sessions": 2,
}


class _AdminHandler(BaseHTTPRequestHandler):
    body: ClassVar[bytes] = b""

    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(self.body)

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002
        pass


class _SrvrHandler(socketserver.StreamRequestHandler):
    reply: ClassVar[bytes] = b""

    def handle(self) -> None:
        assert self.rfile.read(4) == b"srvr"
        self.wfile.write(self.reply)


@pytest.fixture
def servers() -> Iterator[Any]:
    running: list[socketserver.BaseServer] = []

    def serve(kind: type[socketserver.TCPServer], handler: Any) -> int:
        server = kind(("127.0.0.1", 0), handler)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        running.append(server)
        return int(server.server_address[1])

    yield serve
    for server in running:
        server.shutdown()
        server.server_close()


def admin_handler(body: bytes) -> type[_AdminHandler]:
    return type("Admin", (_AdminHandler,), {"body": body})


def srvr_handler(reply: bytes) -> type[_SrvrHandler]:
    return type("Words", (_SrvrHandler,), {"reply": reply})


class _FakeRuntime:
    folder = Path("no-such-lab")  # so it has no faults

    """A fake runtime that reports the same process for every node."""

    def __init__(self, run: NodeRun) -> None:
        self._run = run

    def process_state(self, _sid: int) -> NodeRun:
        return self._run


def node_at(port: int) -> Node:
    """Return a node whose client and admin ports are both this port."""
    return Node(1, VOTER, port, 0, 0, port, "")


def single_node_view(
    tmp_path: Path, run: NodeRun, *, admin_port: int, client: int = 1
) -> NodeView:
    lab = plan(LabSpec(nodes=1), "x", "process", tmp_path)
    node = lab.nodes[0]._replace(admin=admin_port, client=client)
    fake_runtime: Any = _FakeRuntime(run)
    (view,) = look(lab._replace(nodes=(node,)), fake_runtime)
    return view


def test_admin_response_is_accepted_if_lab_node_and_boot_id_match(
    tmp_path: Path, servers: Any
) -> None:
    port = servers(
        ThreadingHTTPServer, admin_handler(json.dumps(ADMIN_RESPONSE).encode())
    )
    view = single_node_view(tmp_path, NodeRun(UP, "b1", 7), admin_port=port)
    assert view.answer is not None
    assert (view.state, view.answer.epoch, view.stranger) == ("LEADING", 3, False)


@pytest.mark.parametrize(
    "other", [{"boot": "older"}, {"lab": "y"}, {"node": 2}], ids=lambda d: next(iter(d))
)
def test_admin_response_from_another_server_is_ignored(
    tmp_path: Path, servers: Any, other: dict[str, Any]
) -> None:
    port = servers(
        ThreadingHTTPServer, admin_handler(json.dumps(ADMIN_RESPONSE | other).encode())
    )
    view = single_node_view(tmp_path, NodeRun(UP, "b1", 7), admin_port=port)
    assert view.answer is None
    assert view.stranger
    assert view.state == "STARTING"


def test_response_on_a_stopped_nodes_port_is_attributed_to_another_server(
    tmp_path: Path, servers: Any
) -> None:
    port = servers(
        ThreadingHTTPServer, admin_handler(json.dumps(ADMIN_RESPONSE).encode())
    )
    view = single_node_view(tmp_path, NodeRun(DOWN, "b1"), admin_port=port)
    assert view.stranger
    assert (view.state, view.up) == ("DOWN", False)


@pytest.mark.parametrize("body", [b"", b"[]", b"null", b"{}", b"\xff", b'{"lab": 1}'])
def test_malformed_admin_response_is_ignored(servers: Any, body: bytes) -> None:
    assert (
        probe.query_admin(node_at(servers(ThreadingHTTPServer, admin_handler(body))))
        is None
    )


def test_node_without_admin_server_is_probed_with_four_letter_words(
    tmp_path: Path, servers: Any
) -> None:
    reply = (
        b"Zookeeper version: 3.8.0\nZxid: 0x300000005\nMode: leader\nNode count: 5\n"
    )
    port = servers(socketserver.ThreadingTCPServer, srvr_handler(reply))
    view = single_node_view(tmp_path, NodeRun(UP, "b1", 7), admin_port=0, client=port)
    assert view.answer is not None
    assert (view.answer.state, view.answer.epoch) == ("LEADING", 3)
    assert verdict([view]).leader == 1


def test_newer_epoch_wins_when_two_nodes_report_leader_mode(
    tmp_path: Path, servers: Any
) -> None:
    states = {"leader": 1, "follower": 2, "zombie": 3}
    epochs = {"leader": 2, "follower": 0, "zombie": 1}
    lab = plan(LabSpec(nodes=3), "x", "process", tmp_path)
    nodes = []
    for node, name in zip(lab.nodes, states, strict=True):
        mode = "follower" if name == "follower" else "leader"
        reply = f"Zxid: 0x{epochs[name]:x}00000000\nMode: {mode}\n".encode()
        port = servers(socketserver.ThreadingTCPServer, srvr_handler(reply))
        nodes.append(node._replace(admin=0, client=port))
    runs: Any = _FakeRuntime(NodeRun(UP, "b1", 7))
    views = look(lab._replace(nodes=tuple(nodes)), runs)
    leaders = [view.answer.leader for view in views if view.answer]
    assert leaders == [1, 1, 3]
    assert verdict(views).leader == 1


def test_not_serving_response_is_read_as_looking(servers: Any) -> None:
    reply = b"This ZooKeeper instance is not currently serving requests\n"
    answer = probe.query_srvr(
        node_at(servers(socketserver.ThreadingTCPServer, srvr_handler(reply)))
    )
    assert answer is not None
    assert (answer.state, answer.serving) == ("LOOKING", False)
    http_error_port = servers(
        socketserver.ThreadingTCPServer, srvr_handler(b"HTTP/1.1 400 Bad\r\n")
    )
    assert probe.query_srvr(node_at(http_error_port)) is None


def views_of(tmp_path: Path, states: str) -> list[NodeView]:
    """Build views from letters: L leader, F follower, ? looking, x down, = paused."""
    lab = plan(LabSpec(nodes=len(states)), "x", "process", tmp_path)
    leader = states.find("L") + 1
    names = {"L": "LEADING", "F": "FOLLOWING", "?": "LOOKING"}
    views = []
    for node, letter in zip(lab.nodes, states, strict=True):
        if letter in "x=":
            run = NodeRun(DOWN if letter == "x" else PAUSED, "b")
            views.append(NodeView(node, run, None))
            continue
        is_serving = letter in "LF"
        answer = probe.NodeAnswer(
            lab="x",
            node=node.sid,
            boot="b",
            pid=1,
            state=names[letter],
            phase="broadcast" if is_serving else "election",
            leader=leader if is_serving else None,
            epoch=4,
            zxid=0x400000001,
            serving=is_serving,
            sessions=0,
        )
        views.append(NodeView(node, NodeRun(UP, "b", 1), answer))
    return views


@pytest.mark.parametrize(
    ("states", "quorum", "leader"),
    [
        ("FLF", True, 2),
        ("xLF", True, 2),
        ("xLx", False, None),
        ("???", False, None),
        ("F=F", False, None),
        ("xxx", False, None),
        ("FLFxx", True, 2),
        ("FLxxx", False, None),
    ],
)
def test_quorum_requires_a_leader_with_a_majority_following(
    tmp_path: Path, states: str, quorum: bool, leader: int | None
) -> None:
    summary = verdict(views_of(tmp_path, states))
    assert (summary.quorum, summary.leader) == (quorum, leader)


@pytest.mark.parametrize(
    ("states", "line"),
    [
        ("FLF", "quorum: yes (3/3 voters) · leader n2 · epoch 4"),
        ("?xx", "quorum: no (0/3 voters serving, need 2)"),
        ("xxx", "quorum: no (0/3 voters serving, need 2)"),
        ("?==", "quorum: no (0/3 voters serving, need 2)"),
        ("?x?", "quorum: no (0/3 voters serving, need 2)"),
    ],
)
def test_status_summary_counts_the_voters_that_serve(
    tmp_path: Path, states: str, line: str
) -> None:
    views = views_of(tmp_path, states)
    assert text(headline(verdict(views)), ENGLISH) == line


def test_status_json_has_the_documented_keys(tmp_path: Path) -> None:
    lab = plan(LabSpec(), "x", "process", tmp_path)
    document = status_of(lab, views_of(tmp_path, "FLx")).document(None)
    assert {"lab", "runtime", "quorum", "leader", "epoch", "nodes"} <= set(document)
    third_node = document["nodes"][2]
    assert (third_node["id"], third_node["state"], third_node["up"]) == (
        3,
        "DOWN",
        False,
    )
    assert document["nodes"][1]["zxid"] == "0x400000001"
    assert json.loads(json.dumps(document)) == document


def test_initial_cluster_state_is_built_from_node_responses(tmp_path: Path) -> None:
    lab = plan(LabSpec(), "x", "process", tmp_path)
    state = state_from_views(lab, views_of(tmp_path, "FL="))
    assert state.peers[2].learners == frozenset({1})
    assert state.peers[3].paused


@pytest.mark.parametrize(
    ("processed_zxid", "shown"), [(3 << 32, 5), (3 << 32 | 1, 3 << 32 | 1)]
)
def test_leader_zxid_is_its_last_transaction_not_the_epoch_start(
    servers: Any, processed_zxid: int, shown: int
) -> None:
    body = json.dumps({**ADMIN_RESPONSE, "processed_zxid": processed_zxid}).encode()
    answer = probe.query_admin(
        node_at(servers(ThreadingHTTPServer, admin_handler(body)))
    )
    assert answer is not None
    assert answer.zxid == shown
