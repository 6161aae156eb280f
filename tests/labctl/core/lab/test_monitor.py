"""Watching several nodes' events: merging by time, deduplication and timeouts."""

from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from labctl.base.console.line import Line
from labctl.base.errors import LabError
from labctl.base.i18n.text import ENGLISH, text
from labctl.core.events.cluster_state import initial_state
from labctl.core.events.settled import settled
from labctl.core.lab.commentary import ShowLine
from labctl.core.lab.event_streams import StartPoint, Tails
from labctl.core.lab.monitor import EventMonitor, Hooks
from labctl.core.lab.status import NodeView
from labctl.core.runtimes.base import DOWN, UP, NodeRun
from labctl.core.runtimes.record_tails import DecodingTail
from node.events.events import encode
from node.events.service_events import ExceptionRaised
from tests.support.event_streams import EventStream, first_quorum


class FakeTail:
    """A fake tail that returns prerecorded lines."""

    def __init__(self, lines: list[str]) -> None:
        self.lines = lines

    def read(self) -> list[str]:
        lines, self.lines = self.lines, []
        return lines

    def close(self) -> None:
        pass


class RecordedRuntime:
    """A fake three-node runtime with prerecorded events."""

    name = "recorded"

    def __init__(
        self, stream: EventStream, *, junk_lines: tuple[str, ...] = ()
    ) -> None:
        self.lines: dict[int, list[str]] = {1: [], 2: [], 3: []}
        for record in stream.records:
            self.lines[record.node].append(encode(record))
        self.lines[1] += junk_lines
        self.condition = UP

    def events(self, sid: int) -> FakeTail:
        return FakeTail(self.lines[sid])

    def process_state(self, _sid: int) -> NodeRun:
        return NodeRun(self.condition, "b")

    def node_folder(self, sid: int) -> Path:
        return Path("no-such-lab", f"n{sid}")

    def last_output(self, sid: int) -> str:
        return f"n{sid} cannot bind"


def monitor_of(
    runtime: RecordedRuntime, show: Callable[[Line], None], views=()
) -> EventMonitor:
    state = initial_state((1, 2, 3), ())
    recorded: Any = runtime  # it does what a watch asks of a runtime
    tails: Tails = {sid: DecodingTail(recorded.events(sid)) for sid in state.peers}
    show_line: ShowLine = lambda line, _record: show(line)  # noqa: E731
    start = StartPoint(tails, state, views)
    return EventMonitor("default", recorded, start, Hooks(show_line))


def test_startup_is_narrated_in_time_order_until_it_settles() -> None:
    lines: list[Line] = []
    watch = monitor_of(RecordedRuntime(first_quorum()), lines.append)
    assert watch.until(lambda w: settled(w) and len(w.alive()) == 3, 60.0)
    times = [line.at_ms for line in lines]
    assert times == sorted(times)
    assert watch.commentary.elections == 3
    leader = watch.cluster.leader()
    assert leader is not None
    assert leader.sid == 2


def test_malformed_lines_and_events_of_other_labs_are_ignored() -> None:
    other = first_quorum().records[0]._replace(lab="other")
    junk_lines = ("not json", "{}", '{"v": 99}', encode(other), "null", '"text"')
    quiet_lines: list[Line] = []
    noisy_lines: list[Line] = []
    for lines, extra in ((quiet_lines, ()), (noisy_lines, junk_lines)):
        watch = monitor_of(
            RecordedRuntime(first_quorum(), junk_lines=extra), lines.append
        )
        assert watch.until(lambda w: settled(w) and len(w.alive()) == 3, 60.0)
    assert noisy_lines == quiet_lines


def test_waiting_for_a_condition_returns_false_on_timeout() -> None:
    watch = monitor_of(RecordedRuntime(EventStream()), lambda _line: None)
    assert not watch.until(lambda _cluster: False, 0.05)


def test_unexpected_exit_is_narrated_with_the_last_log_line() -> None:
    lines: list[Line] = []
    runtime = RecordedRuntime(EventStream())
    watch = monitor_of(runtime, lines.append)
    watch.liveness.expect_running(2)
    runtime.condition = DOWN
    assert watch.until(lambda _cluster: 2 not in watch.liveness.expected, 60.0)
    (line,) = lines
    assert line.node == 2
    assert line.why is not None
    assert text(line.why, ENGLISH) == "n2 cannot bind"


def test_expected_exit_is_not_reported() -> None:
    lines: list[Line] = []
    runtime = RecordedRuntime(EventStream())
    watch = monitor_of(runtime, lines.append)
    watch.liveness.expect_running(2)
    watch.liveness.expect_exit(2)
    runtime.condition = DOWN
    assert watch.until(lambda _cluster: True, 60.0, stable_s=0.3)
    assert lines == []


def test_events_already_reflected_in_the_state_are_not_narrated_again() -> None:
    """Tailing starts before the nodes are probed, so some events are seen twice."""
    lines: list[Line] = []
    views = [
        NodeView(
            SimpleNamespace(sid=sid), NodeRun(UP, boot), SimpleNamespace(seq=10**6)
        )
        for sid, boot in ((1, "b1"), (2, "an earlier run"))
    ]
    watch = monitor_of(RecordedRuntime(first_quorum()), lines.append, views)
    watch.until(lambda _cluster: False, 0.2)
    assert {line.node for line in lines} == {2, 3}
    assert not watch.cluster.peers[1].up


def test_exception_ends_a_wait_only_until_the_server_is_launched_again():
    stream = EventStream()
    stream.at(0, 1, ExceptionRaised("node/rules.py:68", "AssertionError"))
    watch = monitor_of(RecordedRuntime(stream), lambda _line: None)
    watch.liveness.expect_running(1)
    with pytest.raises(LabError, match="AssertionError"):
        watch.until(lambda _cluster: watch.liveness.check_exceptions(), 60.0)
    watch.mark_down(1)
    watch.liveness.expect_running(1)  # the new process has not reported its start yet
    watch.liveness.check_exceptions()
