"""Runs a lab's server on a simulated host that can crash and is checked."""

from collections.abc import Callable
from typing import Any, NoReturn

from node.config.config import Config
from node.shell.eventlog import EventLog
from node.shell.server import Node
from node.shell.zklog import ZkLog
from node.storage.store import Store
from simulator.checkers.protocol import Checker
from simulator.host import FSYNC_FAILURE, Crashed, Host
from simulator.lab.checked import CheckedNode
from simulator.lab.server import ServerProcess
from simulator.lab.sockets import LOOPBACK, Socket
from simulator.network import Channel, ConnectionClosed


class HostedProcess(ServerProcess):
    """A server that can crash between two effects; an exception fails the run."""

    start_us = (0, 0)

    def __init__(self, host: Host, *args: Any) -> None:
        super().__init__(*args)
        self.host = host

    def _begin(self) -> None:
        self.create_task(self._open())

    def make_node(self, config: Config, events: EventLog, log: ZkLog) -> Node:
        """Create a node that reports its events and messages to the checkers."""
        node = CheckedNode(self._check, config, events, log, self)
        self.host.server = node.server
        return node

    def _check(self, rule: Callable[..., None], *args: Any) -> None:
        is_event = rule is Checker.on_event
        if not (is_event and args[0].src.startswith(("node/shell/", "node/faults/"))):
            self.host.crash_point()  # only the server's own effects count
        rule(self.host.world.checker, self.host, *args)
        if is_event:
            self.host.check_crash_trigger(args[0].event)

    def perform(self, callback: Callable[..., Any], args: tuple[Any, ...]) -> None:
        """Run one callback; once the server has started, check it afterwards."""

        def step() -> None:
            callback(*args)
            for task in self.tasks:
                if task.done() and not task.cancelled():
                    task.result()

        if self.node is None:
            step()
        else:
            Host.run(self.host, self.host.incarnation, step)

    def open_store(self, config: Config, owner: object, _faults: object) -> Store:
        """Return a store on the host's simulated disk, which can lose sectors."""
        return self.host.open_store(config, owner)

    def exit(self, _code: int) -> NoReturn:
        """Crash after a failed fsync."""
        raise Crashed(FSYNC_FAILURE)


class ClientSocket(Socket):
    """The server's end of a connection from a simulated client."""

    def __init__(
        self, server: ServerProcess, port: int, client_address: str, replies: Channel
    ) -> None:
        super().__init__(server, (LOOPBACK, port))
        self.client_address = client_address.split(":")
        self.replies = replies
        self.open(server.network.listeners[self.address].factory)

    def get_extra_info(self, name: str, default: Any = None) -> Any:
        """Return the client's address."""
        return self.client_address if name == "peername" else default

    def _send(self, data: bytes) -> None:
        self.replies.send(data or ConnectionClosed("closed"))
