"""Runs the real node code in virtual time, without ports or processes.

Simulated nodes use the same files as real ones. While a command runs, its clock drives
the simulation; between commands, the nodes are frozen.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.config.capabilities import SimCapabilities
from labctl.config.fault_ledger import environment
from labctl.config.lab_configs import config_text
from labctl.config.topology import Node
from labctl.errors import USAGE, LabError
from labctl.i18n.text import Text
from labctl.runtimes.admin_http import NoAdminServerError
from labctl.runtimes.base import (
    DOWN,
    PAUSED,
    UP,
    LineTail,
    NodeRun,
    Signal,
)
from labctl.runtimes.local import LocalFiles
from labctl.runtimes.sim_script import CachedStatus, read_cached_status
from labctl.system.clock import VirtualClock, current_virtual

if TYPE_CHECKING:  # a command that only looks imports no server
    from simulator.lab.machine import VirtualMachine
    from simulator.lab.server import ServerProcess

CONFIG_GLOBS = ("n*/zoo.cfg", "n*/data/myid")
_CACHED_PATHS = [f"/commands/quorumlab{kind}" for kind in ("", "/active", "/step")]


class _SimulatedTail:
    """Follows a simulated server's events; reads the file only after it has grown."""

    def __init__(self, tail: LineTail, machine: "VirtualMachine", sid: int) -> None:
        self.tail = tail
        self.servers = machine.servers
        self.sid = sid
        self.read_up_to: tuple[str, int] | None = None  # a boot, and its saves

    def read(self) -> list[str]:
        server = self.servers.get(self.sid)
        saved = (server.boot, server.events.save_count) if server else None
        if saved == self.read_up_to:
            return []
        self.read_up_to = saved
        return self.tail.read()

    def close(self) -> None:
        self.tail.close()


class SimRuntime(LocalFiles, SimCapabilities):
    """One lab's nodes as simulated processes."""

    @property
    def _clock(self) -> VirtualClock:
        if (virtual_clock := current_virtual()) is None:
            raise LabError.of("sim.no-script", USAGE, hint="sim.anew")
        return virtual_clock

    def create(self) -> Iterator[Text]:
        """Write the config files, and store a copy in the simulation's script."""
        from node.config import load_config
        from simulator.lab.server import unsupported_settings

        for sid in self.topology.sids:
            path = self.node_folder(sid) / "zoo.cfg"
            if not path.exists():
                self.configure(sid)
                if unsupported_keys := unsupported_settings(load_config(str(path))):
                    raise LabError.of("sim.lacks", USAGE, what=unsupported_keys)
                patterns = ("lab.json", f"n{sid}/zoo.cfg", f"n{sid}/data/myid")
                self._clock.files |= texts(self.folder, *patterns)
        yield from ()

    def start(self, sid: int) -> None:
        """Start one node."""
        self._clock.machine.start(
            sid, self.node_folder(sid), environment(self.folder, sid)
        )

    def send_signal(self, sid: int, name: Signal) -> None:
        """Signal the node's simulated process, if it is running."""
        if server := self._running_server(sid):
            handlers = {
                "TERM": server.terminate,
                "KILL": server.kill,
                "STOP": server.pause,
                "CONT": server.resume,
            }
            handlers[name]()

    def process_state(self, sid: int) -> NodeRun:
        """Return the state of the node's process."""
        if virtual_clock := current_virtual():
            return _node_run(virtual_clock.machine.servers.get(sid))
        return NodeRun(*read_cached_status(self.folder).runs.get(str(sid), [DOWN]))

    def events(self, sid: int) -> LineTail:
        """Follow events.jsonl from its end."""
        tail = super().events(sid)
        if virtual_clock := current_virtual():
            return _SimulatedTail(tail, virtual_clock.machine, sid)
        return tail

    def exchange(
        self,
        node: Node,
        _limit_s: float,
        request_line: tuple[str, str],
        body: bytes,
        _token: str,
    ) -> tuple[int, bytes]:
        """Ask a node's AdminServer; OSError if it does not answer."""
        if not node.admin:
            raise NoAdminServerError
        method, target = request_line
        if not current_virtual():
            answers = read_cached_status(self.folder).answers.get(str(node.sid), {})
            if method != "GET" or target not in answers:
                raise TimeoutError("virtual time stands still")
            return HTTPStatus.OK, answers[target].encode()
        if server := self._running_server(node.sid):
            return server.answer(method, target, body)
        raise ConnectionRefusedError("Connection refused")

    def _running_server(self, sid: int) -> "ServerProcess | None":
        server = self._clock.machine.servers.get(sid)
        return server if server and server.exit_code is None else None

    def _data_folders(self, sid: int) -> tuple[Path, Path]:
        data = self.node_folder(sid) / "data"
        return data, data


def cached_status_of(world: "VirtualMachine", folder: Path) -> CachedStatus:
    """Capture the servers' state and admin responses, for read-only commands."""
    runs = {str(sid): list(_node_run(server)) for sid, server in world.servers.items()}
    answers = {}
    for sid, server in world.servers.items():
        with suppress(OSError):
            answers[str(sid)] = {
                path: server.answer("GET", path, b"")[1].decode()
                for path in _CACHED_PATHS
            }
    return CachedStatus(world.now_ms, runs, answers, texts(folder, *CONFIG_GLOBS))


def texts(folder: Path, *patterns: str) -> dict[str, str]:
    """Return the text of the given lab files, keyed by relative path."""
    found = {}
    for pattern in patterns:
        for path in sorted(folder.glob(pattern)):
            text = config_text(path)
            found[path.relative_to(folder).as_posix()] = re.sub("\r\n?", "\n", text)
    return found


def _node_run(server: "ServerProcess | None") -> NodeRun:
    if server is None:
        return NodeRun(DOWN)
    if server.exit_code is not None:
        return NodeRun(DOWN, server.boot, exit_code=server.exit_code)
    return NodeRun(UP if server.backlog is None else PAUSED, server.boot)
