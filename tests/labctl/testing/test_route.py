"""Tests a route's cuts, with plain sockets in the place of servers."""

import socket
from contextlib import ExitStack, closing
from select import select

import pytest

from labctl.base.system.relay import CONNECT_HANGS
from labctl.testing.route import Route

SILENCE_S = 0.1  # what must not arrive is awaited this long


class Network:
    def __init__(self, cleanup):
        self.cleanup = cleanup
        self.servers = {
            sid: cleanup.enter_context(socket.create_server(("127.0.0.1", 0)))
            for sid in (1, 2)
        }
        addresses = {
            sid: f"127.0.0.1:{server.getsockname()[1]}"
            for sid, server in self.servers.items()
        }
        route = Route("r1", addresses, lambda *sids: sids, lambda text: text.key)
        self.route = cleanup.enter_context(closing(route))

    def dial(self, sid, timeout_s=30):
        host, port = self.route.connection_to(sid).split(":")
        client = socket.create_connection((host, int(port)), timeout_s)
        return self.cleanup.enter_context(client)

    def connect(self, sid):
        client = self.dial(sid)
        server = self.cleanup.enter_context(self.servers[sid].accept()[0])
        server.settimeout(30)
        assert passes(client, server)
        return client, server


@pytest.fixture
def network():
    with ExitStack() as cleanup:
        yield Network(cleanup)


def passes(sender, receiver):
    sender.sendall(b"x")
    return receiver.recv(1) == b"x"


def is_silent(end):
    end.settimeout(SILENCE_S)
    try:
        end.recv(1, socket.MSG_PEEK)
    except TimeoutError:
        return True
    finally:
        end.settimeout(30)
    return False


def test_cut_holds_both_directions_to_one_server_until_it_is_healed(network):
    client, server = network.connect(1)
    with network.route.cut(1):
        client.sendall(b"request")
        server.sendall(b"reply")
        assert passes(*network.connect(2))
        assert is_silent(client)
        assert is_silent(server)
    assert (server.recv(99), client.recv(99)) == (b"request", b"reply")


def test_close_does_not_pass_a_cut(network):
    client, server = network.connect(1)
    with network.route.cut():
        server.close()
        assert is_silent(client)
    assert client.recv(1) == b""


def test_server_stays_cut_off_until_its_last_cut_is_healed(network):
    client, server = network.connect(1)
    with network.route.cut(1):
        network.route.cut().heal()
        client.sendall(b"x")
        assert is_silent(server)
    assert server.recv(1) == b"x"


def test_new_connection_gets_no_answer_during_each_cut(network):
    for _ in range(2):
        with network.route.cut(1):
            if CONNECT_HANGS:
                with pytest.raises(TimeoutError):
                    network.dial(1, SILENCE_S)
            else:
                network.dial(1)
            assert not select([network.servers[1]], [], [], SILENCE_S)[0]
        network.servers[1].accept()[0].close()  # it waited in the relay's queue
        network.connect(1)


def test_connection_to_a_server_that_is_down_is_closed(network):
    network.servers[1].close()
    assert network.dial(1).recv(1) == b""


def test_closing_a_cut_route_frees_its_ports_and_connections(network):
    client, _ = network.connect(1)
    network.route.cut()
    network.route.close()
    assert client.recv(1) == b""
    with pytest.raises(ConnectionRefusedError):
        network.dial(1)
