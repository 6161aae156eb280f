"""Narrates a command on programs, until its consequences are over."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager

from labctl.base.console.line import Line
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.program_files import program_names
from labctl.core.events.recording import parse_with_clients
from labctl.core.lab.monitor import Hooks
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.runs import follow
from labctl.core.programs.consequences import Consequences
from labctl.core.programs.listing import print_programs, program_states
from labctl.core.programs.outcome import Outcome
from labctl.core.programs.rows import Rows
from labctl.core.runtimes.base import wait_until
from node.events import Record
from node.fault_events import ClientDisconnected, SessionRevoked

_QUIET_S = 0.4  # a story ends after so long without news
_ANSWER_S = 1.5  # or after so long, if a program has yet to print its answer to some
_CHATTER_S = 4.0  # and at the latest after so long
_RECONNECT_S = 15.0
_EXPIRY_MARGIN_S = 15.0  # two ticks, and an election meanwhile
_TIMED_WAIT_MAX_S = 20.0
_REPORT_S = 3.0  # the events of a container arrive a moment later
_LAG_MS = 120  # or a program's line would overtake the reply that has led to it
_LONG_WAIT_S = 8.0  # longer than a usual session takes to expire
_POLL_S = 0.04
_LOSSES = (SessionRevoked, ClientDisconnected)


class Story:
    """Follows the lab from just before a command acts on these programs."""

    def __init__(self, lab: OpenLab, names: Sequence[str]) -> None:
        self.lab = lab
        self.names = names
        self.state = Consequences()
        self.remarks: list[Text] = []  # warnings for the end
        self.fault_ends_ms = 0.0  # if the command has set one with `--for`
        name_cells = max(map(len, [*names, *program_names(lab.folder)]))
        self._rows = Rows(lab.console, self.state, name_cells)
        self._past, self.monitor = follow(
            lab, Hooks(self._show), brief=True, parser=parse_with_clients
        )
        for record in self._past.records:
            self.state.update(record.event)
            self._rows.skip(record)
        self.state.may_print.clear()
        self._records: list[Record] = []
        self._news_s = clock.monotonic()
        lab.console.origin_ms = clock.now_ms()

    def until(
        self, done: Callable[[], bool], limit_s: float, what: Text | None = None
    ) -> bool:
        """Narrate until this is true; False on timeout. A long wait names `what`."""

        def poll() -> bool:
            self.monitor.poll(_LAG_MS)
            return done()

        first_s = min(limit_s, _LONG_WAIT_S)
        if wait_until(poll, first_s, _POLL_S):
            return True
        if what and self.lab.console.shows_text and limit_s > first_s:
            params = {"what": what, "left": round(limit_s - first_s)}
            self.lab.console.remark_on_wait(Text("long-wait", params))
        return wait_until(poll, limit_s - first_s, _POLL_S)

    def until_quiet(self) -> None:
        """Narrate until the programs have nothing more to say."""

        def is_quiet() -> bool:
            needed_s = _ANSWER_S if self.state.may_print else _QUIET_S
            return clock.monotonic() - self._news_s >= needed_s

        self._news_s = clock.monotonic()
        self.until(is_quiet, _CHATTER_S)
        self.state.may_print.clear()

    def await_losses(self, sessions: set[int]) -> None:
        """Narrate until the servers have reported what they did to these sessions."""

        def is_reported() -> bool:
            events = (record.event for record in self._records)
            return sessions <= {it.session for it in events if isinstance(it, _LOSSES)}

        self.until(is_reported, _REPORT_S, Text("long-wait.expiry"))

    def await_expiries(self) -> None:
        """Narrate until the sessions that nobody keeps alive have expired."""
        self.monitor.narrate_available()
        state = self.state
        timeouts_ms = [state.timeouts_ms[each] for each in state.expiring(self.names)]
        limit_s = max(timeouts_ms, default=0) / 1000 + _EXPIRY_MARGIN_S
        self._until_none(state.expiring, limit_s, "long-wait.program.expiry")

    def finish(self) -> None:
        """Narrate expiries and reconnections, and the programs' answers to them."""
        self.monitor.narrate_available()
        self.lab.unlock()
        if not self.lab.settles:
            return
        self.await_expiries()
        self._await_timed_end()
        self._until_none(
            self.state.reconnecting, _RECONNECT_S, "long-wait.program.reconnect"
        )
        self.until_quiet()

    def conclude(self) -> None:
        """Print the programs' states, and whatever needs attention."""
        console = self.lab.console
        self._rows.note_omissions()
        console.gap()
        if console.shows_text:  # JSON has its own list
            print_programs(console, program_states(self.lab.folder))
        console.gap()
        if not self.lab.settles:
            return
        outcome = Outcome(
            self.names, self.state, self._past, self._records, self.monitor.cluster
        )
        for warning in (*self.remarks, *outcome.warnings()):
            console.warning(warning)
        if java := self.lab.topology.java:
            console.note(Text("program.java", {"nodes": java}))
        for step in outcome.next_steps():
            console.offer(step)

    def _await_timed_end(self) -> None:
        """Narrate until a pause or a cut ends by itself, unless that is far off."""
        left_s = (self.fault_ends_ms - clock.now_ms()) / 1000
        params = {"names": tuple(self.names), "left": f"{left_s:.0f}"}
        if left_s > _TIMED_WAIT_MAX_S:
            self.remarks.append(Text("program.timed", params))
        elif self.fault_ends_ms:
            limit_s = left_s + _EXPIRY_MARGIN_S
            self._until_none(self.state.silenced, limit_s, "long-wait.program.fault")

    def _until_none(
        self, pending: Callable[[Sequence[str]], object], limit_s: float, key: str
    ) -> None:
        """Without a quorum, no session expires and no client reconnects."""

        def is_over() -> bool:
            return not pending(self.names) or not self.monitor.cluster.verdict().quorum

        self.until(is_over, limit_s, Text(key, {"names": tuple(self.names)}))

    def _show(self, line: Line, record: Record | None) -> None:
        if record is None:
            return
        self.state.update(record.event)
        self._records.append(record)
        if self._rows.is_news(line, record):
            self._news_s = clock.monotonic()
            self._rows.print(line, record)


@contextmanager
def narrating(lab: OpenLab, names: Sequence[str]) -> Iterator[Story]:
    """Narrate what the block does to these programs, and what comes of it."""
    story = Story(lab, names)
    with closing(story.monitor):
        yield story
        story.finish()
        story.monitor.narrate_available()
    story.conclude()
