"""An ensemble of real server processes on free loopback ports.

It writes each server's `zoo.cfg` and `myid`, starts, kills and restarts the
processes and queries their state by four-letter word.  What runs is a
`Launcher`: our node here, Java's in `tools/harness/java.py`, so that the two can
be mixed in one ensemble and measured alike.
"""

import itertools
import json
import os
import random
import re
import socket
import subprocess
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any, NamedTuple, TypeVar

from labctl.base.system.processes import table
from labctl.base.system.processes.spawn import spawn
from tools.harness.waiting import WAIT_LIMIT_S, wait_for

T = TypeVar("T")
ROOT = Path(__file__).resolve().parents[2]
LOOPBACK = "127.0.0.1"
SERVER_PYTHON = sys.executable  # tests and benchmarks may put PyPy here
_PORT_BLOCKS = range(10_000, 20_000, 400)  # the same as those of `labctl.Lab`

Launcher = Callable[[Path], list[str]]  # zoo.cfg -> command line


def ours(config: Path) -> list[str]:
    """Return the command that runs our node with a zoo.cfg."""
    return [SERVER_PYTHON, "-m", "node", str(config)]


# For a session that must not end by itself, however slow the machine is: its end
# would be a transaction of the next epoch, and another synchronization follow.
LONG_TIMEOUT_MS = 3_600_000

# Small ticks, generous limits: quick to notice, patient on a busy machine.
FAST_SETTINGS: Mapping[str, object] = {
    "tickTime": 200,
    "initLimit": 50,
    "syncLimit": 20,
    "maxSessionTimeout": LONG_TIMEOUT_MS,
    "maxClientCnxns": 0,
    "4lw.commands.whitelist": "*",
    "admin.enableServer": "false",
}


class Ports(NamedTuple):
    """The ports of one server, free when they were chosen."""

    client: int
    quorum: int
    election: int
    admin: int


class Server:
    """One server: its folder, its ports and, while it runs, its process."""

    def __init__(self, sid: int, folder: Path, ports: Ports, launcher: Launcher):
        self.sid = sid
        self.folder = folder
        self.ports = ports
        self.launcher = launcher
        self.observer = False
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def config(self) -> Path:
        """The path of this server's zoo.cfg."""
        return self.folder / "zoo.cfg"

    @property
    def data(self) -> Path:
        """The `version-2` folder: logs, snapshots, epochs."""
        return self.folder / "data" / "version-2"

    @property
    def events(self) -> Path:
        """The path of our node's event file; a Java server leaves it empty."""
        return self.folder / "events.jsonl"

    def events_named(self, *names: str) -> list[dict[str, Any]]:
        """Return the events with these names from our node's event file.

        An incomplete last line (still being written, or cut short by a kill) is
        ignored.
        """
        lines = self.events.read_text().split("\n")[:-1]
        return [event for event in map(json.loads, lines) if event["event"] in names]

    @property
    def address(self) -> str:
        """The server's client address, as `host:port`."""
        return f"{LOOPBACK}:{self.ports.client}"

    @property
    def running(self) -> bool:
        """Whether the server's process is still running."""
        return self.process is not None and self.process.poll() is None

    def log(self) -> str:
        """Everything that the server printed, across all restarts."""
        path = self.folder / "out.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def start(self) -> None:
        """Start the process; it is not yet ready when this returns."""
        assert not self.running, f"server {self.sid} runs already"
        if self.launcher is not ours:
            self._remove_empty_log()
        with (self.folder / "out.log").open("ab") as out:
            start = spawn if sys.platform == "win32" else subprocess.Popen
            self.process = start(
                self.launcher(self.config),
                cwd=ROOT,
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
            )

    def kill(self) -> None:
        """Kill the process with SIGKILL, and wait for it to exit."""
        self._signal_and_wait(table.kill)

    def stop(self) -> int:
        """Stop the process with SIGTERM, and return its exit code."""
        return self._signal_and_wait(table.terminate)

    def pause(self) -> None:
        """Pause the process with SIGSTOP.

        Threads stop asynchronously, so wait until all of them have stopped.
        """
        table.pause(self._process().pid)
        tasks = Path(f"/proc/{self._process().pid}/task")
        stopped = f"server {self.sid} is frozen"
        wait_for(lambda: all(map(_is_stopped, tasks.glob("*/stat"))), stopped)

    def resume(self) -> None:
        """Resume a paused process."""
        table.resume(self._process().pid)

    def ask(self, word: str) -> str:
        """Return the response to a four-letter word, or "" if there is none."""
        try:
            with socket.create_connection((LOOPBACK, self.ports.client), 2) as link:
                link.settimeout(2)
                link.sendall(word.encode())
                return b"".join(iter(lambda: link.recv(65536), b"")).decode()
        except OSError:
            return ""

    def mode(self) -> str:
        """Return the server's mode: leader, follower, observer, standalone or ""."""
        match = re.search(r"^Mode: (\S+)", self.ask("srvr"), re.MULTILINE)
        return match[1] if match else ""

    def zxid(self) -> int:
        """Return the last zxid this server processed, -1 if it does not serve."""
        match = re.search(r"^Zxid: (0x[0-9a-f]+)", self.ask("srvr"), re.MULTILINE)
        return int(match[1], 16) if match else -1

    def logged(self, words: bytes) -> bool:
        """Return whether these bytes appear in a transaction log on disk."""
        return any(words in path.read_bytes() for path in self.data.glob("log.*"))

    def _remove_empty_log(self) -> None:
        """Remove an empty last log, on which Java fails to start (ZOOKEEPER-2332)."""
        logs = sorted(
            self.data.glob("log.*"), key=lambda path: int(path.suffix[1:], 16)
        )
        if logs and logs[-1].stat().st_size == 0:
            logs[-1].unlink()

    def _process(self) -> subprocess.Popen[bytes]:
        assert self.process is not None, f"server {self.sid} was never started"
        return self.process

    def _signal_and_wait(self, send_signal: Callable[[int], None]) -> int:
        process = self._process()
        if self.running:
            send_signal(process.pid)
        try:
            return process.wait(60)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait(60)
            raise


class Ensemble:
    """An ensemble of server processes; as a context manager, it kills them on exit."""

    def __init__(
        self,
        folder: Path,
        launchers: Iterable[Launcher],
        observers: Iterable[int] = (),
        settings: Mapping[str, object] | None = None,
        *,
        events: bool = True,
    ):
        """Choose ports and write every zoo.cfg and myid; nothing runs yet."""
        self.with_events = events
        self.servers = [
            Server(sid, folder / f"server{sid}", free_ports(), launcher)
            for sid, launcher in enumerate(launchers, start=1)
        ]
        for server in self.servers:
            server.observer = server.sid in set(observers)
        for server in self.servers:
            self._configure(server, {**FAST_SETTINGS, **(settings or {})})

    def __enter__(self) -> "Ensemble":
        return self

    def __exit__(self, *_: object) -> None:
        """Kill any servers that are still running."""
        for server in self.servers:
            if server.running:
                server.kill()

    def __getitem__(self, sid: int) -> Server:
        """Return the server with this id."""
        return self.servers[sid - 1]

    @property
    def hosts(self) -> str:
        """The connection string of the whole ensemble."""
        return ",".join(server.address for server in self.servers)

    def start(self, *sids: int) -> Server:
        """Start these servers (all, if none is named) and wait until they serve."""
        servers = [self[sid] for sid in sids] or self.servers
        for server in servers:
            server.start()
        return self.wait_serving(*(s.sid for s in servers))

    def wait_serving(self, *sids: int) -> Server:
        """Wait until these servers serve clients, and return the leader."""
        servers = [self[sid] for sid in sids] or self.servers
        names = ", ".join(str(server.sid) for server in servers)
        self.wait_for(lambda: all(s.mode() for s in servers), f"{names} serve clients")
        return self.leader()

    def leader(self) -> Server:
        """Wait for a leader and return it."""

        def probe() -> Server | None:
            leading = [s for s in self.servers if s.running and s.mode() == "leader"]
            return leading[0] if len(leading) == 1 else None

        leader = self.wait_for(probe, "one server leads")
        assert leader is not None
        return leader

    def followers(self) -> list[Server]:
        """Return the running followers."""
        return [s for s in self.servers if s.running and s.mode() == "follower"]

    def start_alone(self) -> Server:
        """Start the only server, and return it once it is serving."""
        server = self.servers[0]
        server.start()
        self.wait_for(lambda: server.mode() == "standalone", "it serves alone")
        return server

    def wait_in_sync(self) -> None:
        """Wait until all servers have processed the same last transaction."""
        level = "all stand at one zxid"
        self.wait_for(lambda: len({s.zxid() for s in self.servers}) == 1, level)

    def wait_for(
        self, probe: Callable[[], T], what: str, within_s: float = WAIT_LIMIT_S
    ) -> T:
        """Wait for a condition; on timeout, show the end of every server's log."""
        return wait_for(probe, what, self._log_tails, within_s)

    def _log_tails(self) -> str:
        return "".join(
            f"\n--- server {s.sid} ({s.mode() or 'not serving'})\n{_tail(s.log())}"
            for s in self.servers
        )

    def _configure(self, server: Server, settings: Mapping[str, object]) -> None:
        server.data.mkdir(parents=True)
        (server.folder / "data" / "myid").write_text(f"{server.sid}\n")
        lines = [
            f"{key}={value}".replace(os.sep, "/") for key, value in settings.items()
        ]
        lines += [
            f"dataDir={server.folder.as_posix()}/data",
            f"clientPort={server.ports.client}",
            f"clientPortAddress={LOOPBACK}",
            f"admin.serverPort={server.ports.admin}",
            *(["peerType=observer"] if server.observer else []),
            *(_server_line(peer) for peer in self.servers),
        ]
        if server.launcher is ours and self.with_events:
            lines.append(f"quorumlab.events={server.events.as_posix()}")
        server.config.write_text("\n".join(lines) + "\n")


def free_ports() -> Ports:
    """Return unused ports that no other test will choose."""
    return Ports(*itertools.islice(_FREE_PORTS, len(Ports._fields)))


def _reserved_ports() -> Iterator[int]:
    """Yield the free ports of one reserved block after another.

    A probe is not enough: a follower's quorum port and all ports of a killed server
    look free. As in `labctl.Lab`, binding a block's first port reserves the block.
    """
    blocks = random.sample(_PORT_BLOCKS, len(_PORT_BLOCKS))
    reservations: list[socket.socket] = []
    try:
        for first in itertools.cycle(blocks):
            if (reservation := _bind(first)) is None:
                continue
            reservations.append(reservation)
            if len(reservations) > 2:  # the previous block may still be in use
                reservations.pop(0).close()
            for port in range(first + 1, first + _PORT_BLOCKS.step):
                if probe := _bind(port):
                    probe.close()
                    yield port
    finally:
        for reservation in reservations:
            reservation.close()


def _bind(port: int) -> socket.socket | None:
    """Bind without SO_REUSEADDR, so that a port which was just used is not free."""
    bound_socket = socket.socket()
    try:
        bound_socket.bind((LOOPBACK, port))
    except OSError:
        bound_socket.close()
        return None
    return bound_socket


_FREE_PORTS = _reserved_ports()


def _server_line(server: Server) -> str:
    role = ":observer" if server.observer else ""
    ports = f"{server.ports.quorum}:{server.ports.election}"
    return f"server.{server.sid}={LOOPBACK}:{ports}{role}"


def _is_stopped(stat: Path) -> bool:
    """Return whether /proc shows a thread as stopped or gone."""
    try:
        return stat.read_text().rpartition(")")[2].split()[0] == "T"
    except OSError:
        return True


def _tail(text: str, lines: int = 25) -> str:
    return "\n".join(text.splitlines()[-lines:])
