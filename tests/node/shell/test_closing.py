"""Whatever is interrupted closes its sockets and files itself.

CPython closes them when their last reference goes, but PyPy only at some later
collection. These tests keep a reference to each, so they fail on both.
"""

import asyncio
import socket
import sys
import threading
from itertools import count

import pytest

from node import __main__ as program
from node.effects import note
from node.events.events import TxnsLogged
from node.image import quick_health
from node.shell import addresses, secure
from node.shell.secure import Sockets
from node.system import collector
from node.system.loop import new_loop
from tools.harness.ensemble import LOOPBACK, free_ports

TURNS = range(16)  # of the event loop: more than any of these steps takes
PLAIN = Sockets(None, lambda *_: None)


@pytest.fixture
def run(monkeypatch):
    """Run a coroutine on the event loop that PyPy uses."""
    monkeypatch.setenv("QUORUMLAB_LOOP", "asyncio")
    with asyncio.Runner(loop_factory=new_loop) as runner:
        runner.get_loop()
        yield runner.run


@pytest.fixture
def port():
    return free_ports().quorum


@pytest.fixture
def open_sockets(run, port, monkeypatch):  # noqa: ARG001 (their sockets do not count)
    """A function that returns the sockets that the test has made and not closed."""
    sockets, test_thread = [], threading.current_thread()

    class KeptSocket(socket.socket):
        def __init__(self, *args, **kwargs):
            super().__init__(*args, **kwargs)
            if threading.current_thread() is test_thread:
                sockets.append(self)

    monkeypatch.setattr(socket, "socket", KeptSocket)
    yield lambda: [sock for sock in sockets if sock.fileno() >= 0]
    for sock in sockets:
        sock.close()


class ClosingProtocol(asyncio.Protocol):
    def connection_made(self, transport):
        transport.abort()


class SilentTls(Sockets):
    """A TLS port whose handshakes never end."""

    def __init__(self):
        super().__init__(object(), lambda *_: None)

    async def admit(self, sock, factory):
        await asyncio.Event().wait()


async def pass_turns(turns):
    for _ in range(turns):
        await asyncio.sleep(0)


async def resolve_at_once(host, port, **_options):
    """Replace the loop's lookup, whose thread would take any number of turns."""
    return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (host, port))]


@pytest.mark.parametrize("turns", TURNS)
@pytest.mark.parametrize("sockets", [PLAIN, SilentTls()], ids=["plain", "tls"])
def test_port_that_closes_while_it_accepts(run, port, open_sockets, sockets, turns):
    async def close_after_turns():
        listener = await sockets.listen(ClosingProtocol, LOOPBACK, port)
        with socket.create_connection((LOOPBACK, port)):
            await pass_turns(turns)
            listener.close()
            await pass_turns(len(TURNS))

    run(close_after_turns())
    assert open_sockets() == []


@pytest.mark.parametrize("turns", TURNS)
def test_listening_that_is_cancelled(run, port, open_sockets, turns):
    async def cancel_after_turns():
        listening = PLAIN.listen(ClosingProtocol, LOOPBACK, port)
        task = asyncio.create_task(listening)
        await pass_turns(turns)
        if not task.cancel():
            task.result().close()
        await pass_turns(len(TURNS))

    run(cancel_after_turns())
    assert open_sockets() == []


@pytest.mark.parametrize("turns", TURNS)
def test_dialing_two_addresses_that_is_cancelled(run, open_sockets, monkeypatch, turns):
    async def cancel_after_turns(address):
        monkeypatch.setattr(asyncio.get_running_loop(), "getaddrinfo", resolve_at_once)
        dialing = addresses.connect(PLAIN, ClosingProtocol, [address, address])
        task = asyncio.create_task(dialing)
        await pass_turns(turns)
        task.cancel()
        await pass_turns(len(TURNS))

    with socket.create_server((LOOPBACK, 0)) as peer:
        run(cancel_after_turns(peer.getsockname()))
    assert open_sockets() == []


def test_tls_port_accepts_again_after_a_failure(run, port, open_sockets, monkeypatch):
    attempts = count()
    accept = socket.socket.accept

    def fail_once(listening):
        if next(attempts) == 0:
            raise OSError("too many open files")
        return accept(listening)

    async def connect():
        sockets, admitted = SilentTls(), asyncio.Event()

        async def admit(sock, _factory):
            sock.close()
            admitted.set()

        sockets.admit = admit
        listener = await sockets.listen(ClosingProtocol, LOOPBACK, port)
        with socket.create_connection((LOOPBACK, port)):
            await admitted.wait()
        listener.close()

    monkeypatch.setattr(socket.socket, "accept", fail_once)
    monkeypatch.setattr(secure, "ACCEPT_RETRY_S", 0)
    run(connect())
    assert open_sockets() == []


def test_health_check_that_is_refused(port, open_sockets, monkeypatch, tmp_path):
    (tmp_path / "zoo.cfg").write_text(f"clientPort={port}\n")
    monkeypatch.setenv("ZOO_CONF_DIR", str(tmp_path))
    monkeypatch.setenv("ZOO_DATA_DIR", str(tmp_path))
    monkeypatch.setattr(quick_health, "socket", socket.socket)
    assert quick_health.serving() == ""
    assert open_sockets() == []


def test_server_that_exits_writes_its_buffered_events(port, monkeypatch, tmp_path):
    nodes = []

    class StoppingNode(program.Node):
        async def start(self, client_sockets):
            nodes.append(self)
            self.stop("SIGTERM")
            self.publish(note(TxnsLogged(1, 1, 1)))

    events, config = tmp_path / "events.jsonl", tmp_path / "zoo.cfg"
    config.write_text(
        f"dataDir={tmp_path.as_posix()}/data\nclientPort={port}\n"
        f"clientPortAddress={LOOPBACK}\nquorumlab.events={events.as_posix()}\n"
    )
    monkeypatch.setattr(sys, "argv", ["node", str(config)])
    monkeypatch.setattr(program, "Node", StoppingNode)
    monkeypatch.setattr(program, "on_stop_signal", lambda _stop: None)
    monkeypatch.setattr(collector, "pause", lambda: None)
    monkeypatch.setattr(collector, "resume", lambda: None)
    with pytest.raises(SystemExit, match="0"):
        program.main()
    assert "TxnsLogged" in events.read_text().splitlines()[-1]
