"""Accesses the output and files of nodes in Docker, Swarm or Kubernetes containers."""

import shlex
import tarfile
from abc import abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import IO, cast

from labctl.core.config.config_files import CONTAINER_CONFIG, CONTAINER_MYID
from labctl.core.config.server_files import ServerFiles, read_server_files
from labctl.core.runtimes.base import LineTail, Runtime
from labctl.core.runtimes.engine_clock import EngineClock
from labctl.core.runtimes.exits import EXIT_REFUSED
from labctl.core.runtimes.output import EventSource, NodeOutput, OutputTail, append_text

# Prints an archive of a folder's transaction logs, without their sparse regions.
TAR_LOGS_HERE = "ls | grep ^log | tar -cSf - -T -"
TAR_LOGS_SCRIPT = f"cd /data/version-2 && {TAR_LOGS_HERE}"


class RemoteRuntime(Runtime):
    """A runtime whose nodes have their own clock, and no files on this machine."""

    clock: EngineClock
    output: NodeOutput

    @abstractmethod
    def event_source(self, sid: int) -> EventSource:
        """Return the source of a node's events."""

    def files_given(self, sid: int, config: str) -> ServerFiles:
        """Return the files of a container that gets this zoo.cfg and its id from us."""
        texts = {CONTAINER_CONFIG: config, CONTAINER_MYID: f"{sid}\n"}
        return read_server_files(
            CONTAINER_CONFIG, lambda path: texts.get(path, ""), self.container_name(sid)
        )

    def events(self, sid: int) -> LineTail:
        """Follow the node's events from now on, across restarts."""
        self.clock.synchronize()
        return self.event_source(sid).follow(sid)

    def history(self, sid: int) -> Iterable[str]:
        """Return all events that the node has written so far."""
        return self.event_source(sid).history(sid)

    def collect_events(self, sid: int) -> None:
        """Save the node's events on this machine."""
        self.event_source(sid).collect(sid)

    def to_local_time(self, events: list[str]) -> list[str]:
        """Convert the timestamps in these event lines to the local clock."""
        return self.clock.to_local_time(events)

    def log(self, sid: int, *, last: int) -> tuple[list[str], LineTail]:
        """Return the end of the node's log, and follow it."""
        lines = self.output.lines(sid, events=False, last=last)[-last:] if last else []
        # A refusal to start goes to stderr, apart from the log.
        if last and (not lines or self.process_state(sid).exit_code == EXIT_REFUSED):
            refusal = self.last_output(sid)
            if refusal and refusal not in lines:
                lines = [*lines, refusal][-last:]
        return lines, OutputTail(lambda: self.output.open_stream(sid, events=False))

    def recent_errors(self, sid: int) -> list[str]:
        """Return the end of the node's log and of its stderr, which a pod mixes."""
        log = self.output.lines(sid, events=False, last=200)
        return log + self.output.lines(sid, events=True, last=200)

    def save_logs(self, to: Path) -> None:
        """Copy every node's output."""
        for sid in self.topology.sids:
            self._save_log(sid, to / f"n{sid}")
            append_text(to / f"n{sid}" / "events.jsonl", self.history(sid))

    def _save_log(self, sid: int, to: Path) -> None:
        """Append a container's output, without its events, to a folder's node.log."""
        errors = self.output.lines(sid, events=True)
        lines = self.output.lines(sid, events=False)
        lines += [line for line in errors if not line.startswith("{")]
        append_text(to / "node.log", lines)


def wipe_command(patterns: Sequence[str]) -> list[str]:
    """Return the command that deletes these data files and prints their names."""
    tests = " -o ".join(f"-name {shlex.quote(pattern)}" for pattern in patterns)
    return ["sh", "-c", rf"find /data/version-2 -type f \( {tests} \) -print -delete"]


def logs_in(archive: IO[bytes]) -> Iterator[IO[bytes]]:
    """Open the transaction logs in a tar stream; `ls` and the engine sort by name."""
    with tarfile.open(fileobj=archive, mode="r|") as tar:
        for entry in tar:
            if entry.isfile() and Path(entry.name).match("log.*"):
                yield cast("IO[bytes]", tar.extractfile(entry))
