"""Runs the real node code in virtual time, without ports or processes.

Simulated nodes use the same files as real ones. While a command runs, its clock drives
the simulation; between commands, the nodes are frozen.
"""

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.clock import VirtualClock, current_virtual
from labctl.base.system.small_files import node_files
from labctl.core.config.capabilities import SimCapabilities
from labctl.core.config.fault_ledger import environment
from labctl.core.config.lab_configs import config_text
from labctl.core.config.topology import Node
from labctl.core.runtimes.admin_http import NoAdminServerError
from labctl.core.runtimes.base import (
    DOWN,
    PAUSED,
    UP,
    NodeRun,
    Signal,
)
from labctl.core.runtimes.local import LocalFiles
from labctl.core.runtimes.sim_script import CachedStatus, read_cached_status
from node.events.events import encode

if TYPE_CHECKING:  # a command that only looks imports no server
    from simulator.lab.machine import VirtualMachine
    from simulator.lab.server import ServerProcess

_CACHED_PATHS = [f"/commands/quorumlab{kind}" for kind in ("", "/active", "/step")]


class SimRuntime(LocalFiles, SimCapabilities):
    """One lab's nodes as simulated processes."""

    @property
    def _clock(self) -> VirtualClock:
        if (virtual_clock := current_virtual()) is None:
            raise LabError.of("sim.no-script", USAGE, hint="sim.anew")
        return virtual_clock

    def create(self) -> Iterator[Text]:
        """Write the config files, and store a copy in the simulation's script."""
        from simulator.lab.server import unsupported_settings

        for sid in self.topology.sids:
            if not self.has_config(sid):
                if unsupported_keys := unsupported_settings(self._write_config(sid)):
                    raise LabError.of("sim.lacks", USAGE, what=unsupported_keys)
                names = ("lab.json", f"n{sid}/zoo.cfg", f"n{sid}/data/myid")
                self._clock.files |= _texts(self.folder, names)
        yield from ()

    def start(self, sid: int) -> None:
        """Start one node."""
        machine = self._clock.machine
        if machine.monitor is None and self.topology.replication_file:
            machine.start_monitor()
        machine.start(sid, self.node_folder(sid), environment(self.folder, sid))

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

    def history(self, sid: int) -> Iterable[str]:
        """Read events.jsonl, which a trial keeps only in memory."""
        virtual_clock = current_virtual()
        if virtual_clock and not virtual_clock.machine.writes_logs:
            return [encode(record) for record in virtual_clock.machine.events[sid]]
        return super().history(sid)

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

    def data_folders(self, sid: int) -> tuple[Path, Path]:
        """Return the node's own folder, whatever its zoo.cfg says."""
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
    return CachedStatus(world.now_ms, runs, answers, config_texts(folder))


def config_texts(folder: Path) -> dict[str, str]:
    """Return the text of each zoo.cfg and myid, by its path in the lab."""
    names = node_files(folder, "zoo.cfg") + node_files(folder, "data/myid")
    return _texts(folder, names)


def _texts(folder: Path, names: Iterable[str]) -> dict[str, str]:
    return {name: re.sub("\r\n?", "\n", config_text(folder / name)) for name in names}


def _node_run(server: "ServerProcess | None") -> NodeRun:
    if server is None:
        return NodeRun(DOWN)
    if server.exit_code is not None:
        return NodeRun(DOWN, server.boot, exit_code=server.exit_code)
    return NodeRun(UP if server.backlog is None else PAUSED, server.boot)
