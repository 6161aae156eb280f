"""A node's event stream: published by our server, or parsed from Java's log."""

from collections.abc import Callable, Iterable, Iterator
from functools import partial
from itertools import chain

from labctl.core.config.capabilities import Containers, VirtualTime, has
from labctl.core.config.server_config import ServerConfig
from labctl.core.config.starts import read_starts
from labctl.core.events.lines import batches
from labctl.core.events.recorder import FILE
from labctl.core.events.signatures import signed_by
from labctl.core.runtimes.base import LineTail, Runtime
from labctl.core.runtimes.files import saved_lines
from labctl.core.runtimes.servers import to_local_time

_LOG_LINES_MAX = 10**7  # lines


class EventTail:
    """Tails a node's events, even if it is swapped between Python and Java."""

    def __init__(self, runtime: Runtime, sid: int) -> None:
        self.runtime = runtime
        self.sid = sid
        self.published = runtime.events(sid)
        self.log: LineTail | None = None
        self._read_java_log()  # the past only sets the scene

    def read(self) -> list[str]:
        """Return the events that arrived, one line each."""
        lines = signed_by(self.sid, self.published.read()) + self._read_java_log()
        return to_local_time(self.runtime, lines)

    def close(self) -> None:
        """Stop following the node's events."""
        self.published.close()
        if self.log is not None:
            self.log.close()

    def _read_java_log(self) -> list[str]:
        if self.log is None:
            if not has_run_java(self.runtime, self.sid):
                return []
            self.translate = _translator(self.runtime, self.sid)
            lines, self.log = self.runtime.log(self.sid, last=_LOG_LINES_MAX)
            return self.translate(lines)
        return self.translate(self.log.read())


def has_run_java(runtime: Runtime, sid: int) -> bool:
    """Return whether a node is a Java server, or was one before a `swap`."""
    if has(runtime.name, VirtualTime):
        return False  # only our own server can be simulated
    return sid in runtime.topology.java or (runtime.node_folder(sid) / "java").exists()


def event_streams(runtime: Runtime) -> list[Iterable[str]]:
    """Return the lines of the lab's own events so far, and then its nodes' streams."""
    streams: list[Iterable[str]] = [saved_lines(runtime.folder / FILE)]
    for sid in (*runtime.topology.sids, *runtime.topology.left):
        streams += _published(runtime, sid), _translated(runtime, sid)
    return streams


def history(runtime: Runtime, sid: int) -> Iterator[str]:
    """Return all events of a node so far, also those that a Java log shows."""
    return chain(_published(runtime, sid), _translated(runtime, sid))


def _published(runtime: Runtime, sid: int) -> Iterator[str]:
    signed = (signed_by(sid, batch) for batch in batches(runtime.history(sid)))
    return chain.from_iterable(to_local_time(runtime, batch) for batch in signed)


def _translated(runtime: Runtime, sid: int) -> list[str]:
    if not has_run_java(runtime, sid):
        return []
    lines, tail = runtime.log(sid, last=_LOG_LINES_MAX)
    tail.close()
    old_log_path = runtime.node_folder(sid) / "node.log"  # of replaced containers
    if has(runtime.name, Containers) and old_log_path.exists():
        lines[:0] = old_log_path.read_text("utf-8", "replace").splitlines()
    return to_local_time(runtime, _translator(runtime, sid)(lines))


def _translator(runtime: Runtime, sid: int) -> Callable[[Iterable[str]], list[str]]:
    from labctl.core.runtimes.java.transcript import (
        Transcript,  # most labs never need it
    )
    from node.events.events import encode

    transcript = Transcript(runtime.topology, sid, partial(_config_at, runtime, sid))
    return lambda lines: [encode(record) for record in transcript.read(lines)]


def _config_at(runtime: Runtime, sid: int, at_ms: float) -> ServerConfig | None:
    """Return the settings of the run that began at this time of the node's clock."""
    from labctl.core.runtimes.remote import RemoteRuntime

    if isinstance(runtime, RemoteRuntime):
        at_ms = runtime.clock.to_local_ms(at_ms)
    starts = [s for s in read_starts(runtime.node_folder(sid)) if s.at_ms <= at_ms]
    return starts[-1].config if starts else None
