"""Tracks which nodes should be running, and the errors that their code has raised."""

from collections.abc import Iterable

from labctl.base.errors import TIMED_OUT, LabError, StartFailed
from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import NodeEnded
from labctl.core.narration.student_election import stop_text
from labctl.core.runtimes.base import DOWN, Runtime
from node.events.events import NodeStarted, Record
from node.events.service_events import CodeFailed, ExceptionRaised


class Liveness:
    """Tells a node's failure from an exit that the command has asked for."""

    def __init__(self, runtime: Runtime, running: Iterable[int]) -> None:
        self._runtime = runtime
        self.expected = set(running)  # the nodes that should run
        self._exceptions: dict[int, ExceptionRaised] = {}  # since each node's start
        self._code_failures: list[Record] = []  # of a student's code; not yet raised

    def expect_running(self, sid: int) -> None:
        """Expect a new process of this node to be running from now on."""
        self.expected.add(sid)
        self._exceptions.pop(sid, None)

    def expect_exit(self, sid: int) -> None:
        """Expect this node to exit, so that its exit is not reported as a crash."""
        self.expected.discard(sid)

    def observe(self, record: Record) -> None:
        """Note an exit, a start or an error."""
        event = record.event
        if isinstance(event, NodeEnded):
            self.expect_exit(event.sid)
        elif isinstance(event, NodeStarted):
            self._exceptions.pop(record.node, None)
        elif isinstance(event, ExceptionRaised):
            self._exceptions.setdefault(record.node, event)
        elif isinstance(event, CodeFailed):
            self._code_failures.append(record)

    def crashed(self) -> list[int]:
        """Return the nodes that should run, and whose processes are gone."""
        state_of = self._runtime.process_state
        return [sid for sid in sorted(self.expected) if state_of(sid).condition == DOWN]

    def check_exceptions(self) -> None:
        """End a wait that a server's exception dooms, with a timeout's exit code."""
        if self._code_failures:
            record = self._code_failures.pop(0)
            hint = Text("election.failed.hint", {"file": record.event.file})
            raise StartFailed(stop_text(record.node, record.event), hint, TIMED_OUT)
        for sid, (place, error) in self._exceptions.items():
            if sid in self.expected:
                why = f"{place}: {error}"
                raise LabError.of("source.raised", TIMED_OUT, sid=sid, why=why)
