"""The admin client waits for a node that has started but is not yet listening."""

import socket
import threading
from pathlib import Path

import pytest

from labctl.base.errors import LabError
from labctl.core.config.topology import LabSpec, plan
from labctl.core.lab.admin import AdminClient

HTTP_RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue"


class StartingNode:
    """A fake node whose AdminServer starts listening after the first liveness check."""

    def __init__(self, tmp_path: Path, *, ignored_requests: int = 0) -> None:
        self.socket = socket.socket()
        self.socket.bind(("127.0.0.1", 0))  # bound, and nobody listens
        self.ignored_requests = (
            ignored_requests  # connections that are closed without an answer
        )
        self.liveness_checks = 0
        port = self.socket.getsockname()[1]
        topology = plan(LabSpec(nodes=3), "default", "process", tmp_path)
        nodes = tuple(node._replace(admin=port) for node in topology.nodes)
        self.client = AdminClient(topology._replace(nodes=nodes), "t", self.is_up)

    def is_up(self, _sid: int) -> bool:
        self.liveness_checks += 1
        if self.liveness_checks == 1:
            self.socket.listen()
            threading.Thread(target=self._serve).start()
        return True

    def _serve(self) -> None:
        for number in range(self.ignored_requests + 1):
            line, _ = self.socket.accept()
            with line:
                line.recv(1 << 16)
                if number == self.ignored_requests:
                    line.sendall(HTTP_RESPONSE)


def test_fault_request_waits_until_the_node_is_listening(tmp_path: Path) -> None:
    node = StartingNode(tmp_path)
    assert node.client.send(1, "node-faults", []) is True
    assert node.liveness_checks == 1


def test_request_is_retried_when_a_proxy_closes_without_responding(
    tmp_path: Path,
) -> None:
    node = StartingNode(tmp_path, ignored_requests=2)
    assert node.client.clear(1, "node-faults", "f1") is True
    assert node.liveness_checks == 3


def test_listing_faults_does_not_wait_for_the_node(tmp_path: Path) -> None:
    node = StartingNode(tmp_path)
    with pytest.raises(LabError):
        node.client.listed(1, "step")
    assert node.liveness_checks == 0
    node.socket.close()


def test_admin_client_does_not_wait_for_an_exited_node(tmp_path: Path) -> None:
    node = StartingNode(tmp_path)
    node.client.is_up = lambda _sid: False
    with pytest.raises(LabError):
        node.client.send(1, "node-faults", [])
    node.socket.close()


def test_query_waits_for_a_slow_node_and_skips_one_that_is_not_running(tmp_path):
    asked = []

    def answer_after_two_seconds(node, limit_s, *_request):
        asked.append(node.sid)
        if limit_s < 2:
            raise TimeoutError
        return 200, b'{"connections": []}'

    topology = plan(LabSpec(nodes=3), "default", "process", tmp_path)
    client = AdminClient(topology, "t", lambda sid: sid == 1, answer_after_two_seconds)
    assert client.fetch_json(1, "cons") == {"connections": []}
    assert client.fetch_json(2, "cons") is None
    assert asked == [1]
