"""Runs nodes as local processes, without Docker or root.

Each node leads its own session, so a Ctrl-C at the terminal does not reach it
and it outlives the command that started it.  `run.json` beside its files holds
its pid and boot nonce; a pid is trusted only if it is a server that runs on this
folder, because pids are reused.  A server that somebody starts on a node's files is
that node too.
"""

import json
import os
import subprocess
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Protocol

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.i18n.text import Text
from labctl.base.shipped import our_environment, python
from labctl.base.system.atomic import write_atomically
from labctl.base.system.processes import table
from labctl.base.system.processes.local import BOOT, node_process, nodes
from labctl.base.system.processes.spawn import spawn
from labctl.core.config.capabilities import ProcessCapabilities
from labctl.core.config.fault_ledger import environment as lab_environment
from labctl.core.config.topology import Topology
from labctl.core.files.ownership import is_same_folder
from labctl.core.runtimes.base import DOWN, PAUSED, UP, NodeRun, Signal
from labctl.core.runtimes.local import LocalFiles
from labctl.core.runtimes.source import source_digest
from node.system.folder_lock import LOCK_FILE

_SIGNALS = {
    "TERM": table.terminate,
    "KILL": table.kill,
    "STOP": table.pause,
    "CONT": table.resume,
}


class ChildProcess(Protocol):
    """The part of the `subprocess.Popen` interface that the runtime uses."""

    pid: int

    def poll(self) -> int | None:
        """Return the process's exit code; None while it is running."""


# Runs a node on the zoo.cfg in a folder, with an environment; OSError if it cannot.
Launcher = Callable[[Path, Mapping[str, str]], ChildProcess]


def launch(
    folder: Path,
    environment: Mapping[str, str],
    command: Sequence[str] = tuple(python("-m", "node")),
) -> subprocess.Popen[bytes]:
    """Launch a server on the folder's zoo.cfg, in a new process session."""
    with (
        (folder / "node.log").open("ab") as log,
        (folder / "stderr.log").open("wb") as errors,
    ):
        args = [*command, str(folder / "zoo.cfg")]
        return spawn(args, environment, stdout=log, stderr=errors, cwd=folder)


class ProcessRuntime(LocalFiles, ProcessCapabilities):
    """Runs a lab's nodes as detached local processes that outlive labctl."""

    launcher: Launcher = staticmethod(launch)  # see `fork_server.fork_nodes`

    def __init__(self, topology: Topology, folder: Path) -> None:
        super().__init__(topology, folder)
        self.children: dict[int, ChildProcess] = {}
        self.outside_servers: dict[int, tuple[int, str]] = {}  # pid and command line

    def create(self) -> Iterator[Text]:
        """Write the config files that are missing."""
        from labctl.core.config.config_files import ensure_my_id

        for node in self.topology.nodes:
            if self.has_config(node.sid):
                ensure_my_id(node)
            else:
                self.configure(node.sid)
        yield from ()

    def start(self, sid: int) -> None:
        """Start one node as a detached process."""
        folder = self.node_folder(sid)
        boot = os.urandom(4).hex()
        variables = our_environment() | lab_environment(self.folder, sid) | {BOOT: boot}
        run = NodeRun(UP, boot, code=source_digest())
        self._write_run_file(sid, run)  # first, so that we cannot lose track of it
        try:
            child = self._launcher_of(sid)(folder, variables)
        except OSError as error:
            raise LabError.of(
                "node.unstartable", ENVIRONMENT, sid=sid, why=error
            ) from error
        self.children[sid] = child
        self._write_run_file(sid, run._replace(pid=child.pid))

    def _launcher_of(self, sid: int) -> Launcher:
        if sid not in self.topology.java:
            return self.launcher
        from labctl.core.runtimes.java.distribution import command, remove_empty_logs

        remove_empty_logs(self.data_folders(sid)[1])
        args = command(self.topology.node(sid).distribution, self.node_folder(sid))
        return lambda folder, variables: launch(folder, variables, args)

    def send_signal(self, sid: int, name: Signal) -> None:
        """Signal the node's process, if it is running."""
        if pid := self.process_state(sid).pid:
            try:
                _SIGNALS[name](pid)
            except PermissionError as error:
                raise LabError.of(
                    "node.not-yours", ENVIRONMENT, sid=sid, pid=pid
                ) from error

    def process_state(self, sid: int) -> NodeRun:
        """Return the state of the node's process, whoever started it."""
        pid, boot, source = self._read_run_file(sid)
        if pid and self._is_node(pid, sid):
            return NodeRun(_condition(pid), boot, pid, code=source)
        owner = self._last_owner(sid)
        if owner not in (0, pid) and self._is_outside_server(owner, sid):
            return NodeRun(_condition(owner), pid=owner, started=str(owner))
        child = self.children.get(sid)
        code = child.poll() if child and child.pid == pid else None
        return NodeRun(DOWN, boot, exit_code=code)

    def _is_outside_server(self, pid: int, sid: int) -> bool:
        """Return whether a process that labctl did not start runs this node.

        A match is remembered, because listing open files is slow on Windows.
        """
        known_pid, known_command = self.outside_servers.pop(sid, (0, ""))
        if pid == known_pid and table.find(pid) == known_command:
            self.outside_servers[sid] = pid, known_command
            return True
        is_server = table.has_open(pid, self.node_folder(sid) / "events.jsonl")
        if is_server and (command := table.find(pid)):
            self.outside_servers[sid] = pid, command
        return is_server

    def _last_owner(self, sid: int) -> int:
        """Return the pid of the last server that locked the node's data; 0 if none."""
        if sid not in self.topology.sids:
            return 0
        path = Path(self.topology.node(sid).data_dir, "version-2", LOCK_FILE)
        try:
            return int(path.read_bytes().split()[1])  # process PID on HOST
        except (OSError, IndexError, ValueError):
            return 0

    def _read_run_file(self, sid: int) -> tuple[int, str, str]:
        """Return the pid, nonce and code of the node's last start, if readable."""
        pid = 0
        boot = code = ""
        try:
            text = (self.node_folder(sid) / "run.json").read_text(encoding="ascii")
            document = json.loads(text)
            pid = int(document["pid"])
            boot = str(document["boot"])
            code = str(document.get("code", ""))
        except FileNotFoundError:
            return 0, "", ""  # it was never started
        except (OSError, ValueError, KeyError, TypeError):
            pass
        return pid or self._find_pid(sid, boot), boot, code

    def _write_run_file(self, sid: int, run: NodeRun) -> None:
        text = json.dumps({"pid": run.pid, "boot": run.boot, "code": run.code})
        write_atomically(self.node_folder(sid) / "run.json", text.encode())

    def _find_pid(self, sid: int, boot: str) -> int:
        """Find a process by its nonce, if labctl was killed before saving the pid.

        If the nonce is not visible, or the record is corrupt, match by zoo.cfg.
        """
        for node in nodes():
            has_nonce = "" in (boot, node.boot) or node.boot == boot
            is_here = is_same_folder(node.folder, self.node_folder(sid))
            if has_nonce and is_here and self._is_node(node.pid, sid):
                return node.pid
        return 0

    def _is_node(self, pid: int, sid: int) -> bool:
        """Return whether a pid is a quorumlab node running this node's zoo.cfg.

        A child of ours counts even before its command line is visible.
        """
        child = self.children.get(sid)
        if child is not None and child.pid == pid:
            return child.poll() is None
        command = table.find(pid)
        if not command:
            return command is not None  # it is exiting
        folder = self.node_folder(sid)
        if command.endswith(" labctl.core.runtimes.fork_server"):  # a fork of it
            return table.runs_in(pid, folder)
        node = node_process(pid, command)
        if node is None:
            return False
        if table.runs_in(pid, folder):
            return True
        return is_same_folder(node.folder, folder) and not table.runs_out_of_sight(pid)


def _condition(pid: int) -> str:
    return PAUSED if table.is_paused(pid) else UP
