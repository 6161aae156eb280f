"""Accesses the output and files of nodes in Docker, Swarm or Kubernetes containers."""

import io
import os
import queue
import shlex
import tarfile
import threading
import time
from abc import abstractmethod
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import ClassVar, NamedTuple

from labctl.config import config_files
from labctl.config.fault_ledger import token
from labctl.config.topology import Topology
from labctl.runtimes.base import LineTail, Runtime
from labctl.runtimes.engine_clock import EngineClock
from labctl.runtimes.owner import (
    FOLDER,
    LAB,
    has_labels,
    lab_labels,
    names_folder,
    parse_owner,
    store_owner,
    stored_owner,
)
from labctl.system.atomic import append_lines
from labctl.system.ownership import is_same_folder

_CHECK_INTERVAL_S = 0.2  # asking for the present run costs milliseconds


class Output(NamedTuple):
    """The output stream of one run of a node."""

    run: str  # changes with every start
    # Yields its chunks from this position on (None: all), and ends when the run does.
    chunks: Callable[[float | None], Iterator[bytes]]
    end: Callable[[], float | None]  # the position after everything written so far


class OutputTail:
    """Follows a node's output across restarts, with one reading thread per run."""

    def __init__(self, find: Callable[[], Output | None]) -> None:
        """Follow the node's current run from now on, and later runs from the start."""
        self.find = find
        self.received_chunks: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self.partial_line = b""
        self.current_run = ""
        self.closed = False
        self.next_check_s = 0.0
        self.reader: threading.Thread | None = None
        if (output := find()) is not None:
            self._start(output, output.end())

    def read(self) -> list[str]:
        """Return the complete lines that arrived."""
        self._follow_current_run()
        while not self.received_chunks.empty():
            self.partial_line += self.received_chunks.get_nowait()
        *full_lines, self.partial_line = self.partial_line.split(b"\n")
        return [line.decode("utf-8", "replace") for line in full_lines]

    def close(self) -> None:
        """Stop following; the reader threads exit when their streams end."""
        self.closed = True

    def _follow_current_run(self) -> None:
        """Switch to the node's current run if it has changed."""
        now = time.monotonic()
        running = self.reader is not None and self.reader.is_alive()
        if running or now < self.next_check_s:  # while it runs its stream is open
            return
        self.next_check_s = now + _CHECK_INTERVAL_S
        output = self.find()
        if output is not None and output.run != self.current_run:
            self._start(output, None)

    def _start(self, output: Output, position: float | None) -> None:
        self.current_run = output.run
        self.reader = threading.Thread(
            target=self._read_chunks, args=(output, position), daemon=True
        )
        self.reader.start()

    def _read_chunks(self, output: Output, position: float | None) -> None:
        for chunk in output.chunks(position):
            if self.closed:
                return
            self.received_chunks.put(chunk)


class RemoteFiles(Runtime):
    """The configuration and output handling that container runtimes share."""

    extra_labels: ClassVar[dict[str, str]] = {}  # for every lab of this process
    clock_resolution_ms = 0.0

    def __init__(self, topology: Topology, folder: Path) -> None:
        super().__init__(topology, folder)
        self.clock = EngineClock(folder, self._clock_ms, self.clock_resolution_ms)
        self.labels = {**self.extra_labels, **self._ownership_labels()}

    def owns(self, labels: Mapping[str, str]) -> bool:
        """Return whether the resource with these labels belongs to this lab."""
        return has_labels(self.labels, labels) or names_folder(labels, self.folder)

    def _ownership_labels(self) -> dict[str, str]:
        """Return the labels that the lab's resources have, or else those for new ones.

        The two differ if the host was renamed or the home was moved, and in labs of
        earlier releases.
        """
        labels = lab_labels(self.topology.lab, self.folder)
        if not (self.folder / "lab.json").exists():
            return labels
        existing = self._existing_labels()
        existing = {name: existing[name] for name in labels if name in existing}
        if LAB not in existing or not self._has_made(existing):
            return labels
        if FOLDER in existing and not stored_owner(self.folder):
            store_owner(self.folder, existing)
        return existing

    def _has_made(self, labels: Mapping[str, str]) -> bool:
        """Return whether this lab made the resources that have these labels."""
        if names_folder(labels, self.folder):
            return True
        _, folder = parse_owner(labels)
        is_here = is_same_folder(folder, self.folder)
        if folder and not is_here and os.path.exists(Path(folder, "lab.json")):  # noqa: PTH110  (never raises)
            return False  # our folder may be a copy of that one, token and all
        if existing_token := self._existing_token(labels):
            return existing_token == token(self.folder)
        return is_here and not stored_owner(self.folder)

    def configure(self, sid: int) -> None:
        """Rewrite one node's files with the current members."""
        self.write_config(sid)

    def write_config(self, sid: int) -> None:
        """Write the zoo.cfg that is copied into the node's container."""
        config_files.write_container_config(self.folder, self.topology, sid)

    def events(self, sid: int) -> LineTail:
        """Follow the node's events from now on, across restarts."""
        self.clock.synchronize()
        return OutputTail(lambda: self._open_stream(sid, events=True))

    def to_local_time(self, events: list[str]) -> list[str]:
        """Convert the timestamps in these event lines to the local clock."""
        return self.clock.to_local_time(events)

    def history(self, sid: int) -> list[str]:
        """Return the events of the node's earlier containers and its current one."""
        return self._saved_events(sid) + self._lines(sid, events=True)

    def _saved_events(self, sid: int) -> list[str]:
        path = self.node_folder(sid) / "events.jsonl"
        return lines_of(path.read_bytes()) if path.exists() else []

    def log(self, sid: int, *, last: int) -> tuple[list[str], LineTail]:
        """Return the end of the node's log, and follow it."""
        lines = self._lines(sid, events=False, last=last)[-last:] if last else []
        return lines, OutputTail(lambda: self._open_stream(sid, events=False))

    def recent_errors(self, sid: int) -> list[str]:
        """Return the end of the node's log and of its stderr, which a pod mixes."""
        log = self._lines(sid, events=False, last=200)
        return log + self._lines(sid, events=True, last=200)

    def save_logs(self, to: Path) -> None:
        """Copy every node's output."""
        for sid in self.topology.sids:
            self._archive_output(sid, to)

    def _archive_output(self, sid: int, to: Path) -> None:
        """Append a container's output to the node's saved log and event files."""
        folder = to / f"n{sid}"
        folder.mkdir(parents=True, exist_ok=True)
        for name, events in (("node.log", False), ("events.jsonl", True)):
            lines = "".join(f"{line}\n" for line in self._lines(sid, events=events))
            append_lines(folder / name, lines.encode())

    @abstractmethod
    def _existing_labels(self) -> Mapping[str, str]:
        """Return the labels of an existing remote lab with our name."""

    @abstractmethod
    def _existing_token(self, labels: Mapping[str, str]) -> str:
        """Return the token of the servers with these labels; "" if there are none."""

    @abstractmethod
    def _clock_ms(self) -> float:
        """Read the Docker engine's or the Kubernetes cluster's clock."""

    @abstractmethod
    def _lines(self, sid: int, *, events: bool, last: int = 0) -> list[str]:
        """Return the container's events or log: at least the `last` lines, if given."""

    @abstractmethod
    def _open_stream(self, sid: int, *, events: bool) -> Output | None:
        """Return the container's events or log as a stream; None before it starts."""


def lines_of(output: bytes) -> list[str]:
    """Decode a container's output; a Unicode line separator does not end a line."""
    return [line.decode("utf-8", "replace") for line in output.splitlines()]


def wipe_command(patterns: Sequence[str]) -> list[str]:
    """Return the command that deletes these data files and prints their names."""
    tests = " -o ".join(f"-name {shlex.quote(pattern)}" for pattern in patterns)
    return ["sh", "-c", rf"find /data/version-2 -type f \( {tests} \) -print -delete"]


def logs_in(archive: bytes) -> list[bytes]:
    """Return the transaction logs in a tar archive, in the order of their names."""
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        names = sorted(name for name in tar.getnames() if Path(name).match("log.*"))
        return [file.read() for file in map(tar.extractfile, names) if file is not None]
