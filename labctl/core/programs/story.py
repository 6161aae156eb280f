"""Narrates what a command does to the programs, until its consequences are over."""

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import closing, contextmanager, nullcontext
from functools import partial
from itertools import takewhile
from math import inf

from labctl.base.console.line import Line
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.events.recording import parse_with_clients
from labctl.core.events.settled import blocked_links, settled
from labctl.core.events.states import LEADING
from labctl.core.files.program_files import program_names
from labctl.core.lab.conclusion import conclude
from labctl.core.lab.monitor import Hooks
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.runs import current_recording, follow
from labctl.core.narration.story_rows import ENSEMBLE_EVENTS, Beat
from labctl.core.narration.timeline import start_state
from labctl.core.programs.consequences import Consequences
from labctl.core.programs.dialing import unnamed_warnings
from labctl.core.programs.listing import print_programs, program_states
from labctl.core.programs.outcome import Outcome
from labctl.core.programs.rows import Rows
from labctl.core.runtimes.base import wait_until
from node.events.client_events import ClientDid
from node.events.events import Record, ServingClients, SessionRefused
from node.events.fault_events import ClientDisconnected, SessionRevoked

_QUIET_S = 0.4  # a story ends after so long without news
_ANSWER_S = 1.5  # or after so long, if a program has yet to print its answer to some
_CHATTER_S = 4.0  # and at the latest after so long
_RECONNECT_S = 15.0
_EXPIRY_MARGIN_S = 15.0  # two ticks, and an election meanwhile
_TIMED_WAIT_MAX_S = 20.0
_REPORT_S = 3.0  # the events of a container arrive a moment later
_LAG_MS = 120  # or a program's line would overtake the reply that has led to it
_LONG_WAIT_S = 8.0  # longer than a usual session takes to expire
_POLL_S = 0.025
_LOSSES = (SessionRevoked, ClientDisconnected)


class Story:
    """Follows the lab's programs through one command."""

    def __init__(
        self, lab: OpenLab, names: Sequence[str], since_ms: float = inf
    ) -> None:
        """Begin now with these targets; or without any, at an earlier time."""
        self.lab = lab
        self.names = names
        self.since_ms = since_ms  # nothing earlier is told
        self.remarks: list[Text] = []  # warnings for the end
        self.fault_ends_ms = 0.0  # if the command has set one with `--for`
        self.has_news = False
        self.has_server_news = False  # since a command on servers has told its own
        self.awaits_answers = True  # of the programs, before the command ends
        self._is_quiet = False  # the programs have said all, and nothing has come since
        self._expects_lines = True  # no program has started without printing one
        self._is_catching_up = True
        self._rows = Rows(lab.console)
        self._records: list[Record] = []
        self._news_s = clock.monotonic()
        hooks = Hooks(narrates=False, on_record=self._show)
        past, self.monitor = follow(lab, hooks, brief=True, parser=parse_with_clients)
        self.state = Consequences(start_state(past))
        earlier = list(takewhile(lambda record: record.at_ms < since_ms, past.records))
        for record in earlier:
            self.state.update(record)
        self.state.may_print.clear()
        for record in past.records[len(earlier) :]:
            self._show(record)
        self._is_catching_up = False

    def until(
        self,
        done: Callable[[], bool],
        limit_s: float,
        what: Text | Callable[[], Text] | None = None,
    ) -> bool:
        """Narrate until this is true; False on timeout. A long wait names `what`."""

        def poll() -> bool:
            self.monitor.poll(_LAG_MS)
            return done()

        first_s = min(limit_s, _LONG_WAIT_S)
        if wait_until(poll, first_s, _POLL_S):
            return True
        if what and self.lab.console.shows_text and limit_s > first_s:
            reason = what if isinstance(what, Text) else what()
            params = {"what": reason, "left": round(limit_s - first_s)}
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
        self._is_quiet = True

    def await_head_start(self, name: str) -> None:
        """Narrate until a program that has connected has made its first requests."""

        def is_its_request(record: Record) -> bool:
            return isinstance(event := record.event, ClientDid) and (
                self.state.sessions.get(event.session).program == name
            )

        def is_ahead() -> bool:
            if self._expects_lines and name in self.state.may_print:
                return False
            # What is not narrated yet has happened within the lag.
            return not any(map(is_its_request, self.monitor.streams.held()))

        self.until(is_ahead, _ANSWER_S)
        self._expects_lines &= name not in self.state.may_print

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
        timeouts_ms = [session.timeout_ms for session in state.expiring(self.names)]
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
        if self.awaits_answers and not self._is_quiet:
            self.until_quiet()

    def await_survivors(self) -> None:
        """Narrate until each program has found a server, or has lost its session."""
        self.monitor.narrate_available()
        self.lab.unlock()
        if not self.lab.settles:
            return
        stranded = self.state.stranded(self.state.latest)
        names = list(dict.fromkeys(session.program for session in stranded))
        key = "long-wait.program.reconnect"
        self._until_none(self.state.stranded, _RECONNECT_S, key, names)
        if self.has_server_news:  # a timed fault has ended meanwhile
            self.until(self._is_settled, _RECONNECT_S)
        if self.has_news:
            self.until_quiet()

    def end_rows(self) -> None:
        """Narrate what is left, and say what was left out."""
        self.monitor.narrate_available()
        self._rows.note_omissions()
        self.lab.console.gap()

    def report(self) -> None:
        """Print the programs' states, and whatever needs attention."""
        console = self.lab.console
        unnamed = unnamed_warnings(self.lab) if self.lab.settles else {}
        outcome = Outcome(self.names, self.state, self._records, unnamed)
        console.gap()
        if console.shows_text:  # JSON has its own list
            print_programs(console, program_states(self.lab.folder), outcome.session_of)
        console.gap()
        if not self.lab.settles:
            return
        for warning in (*self.remarks, *unnamed.values(), *outcome.warnings()):
            console.warning(warning)
        if self.names and (java := self.lab.topology.java):
            console.note(Text("program.java", {"nodes": java}))
        for step in outcome.next_steps():
            console.offer(step)

    def _is_settled(self) -> bool:
        return settled(self.monitor.cluster, blocked_links(self.monitor.cluster))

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
        self,
        pending: Callable[[Sequence[str]], Collection[object]],
        limit_s: float,
        key: str,
        others: Sequence[str] = (),
    ) -> None:
        """Without a quorum, no session expires and no client reconnects."""
        names = (*self.names, *others)

        def is_over() -> bool:
            has_quorum = self.monitor.cluster.verdict().quorum
            return not pending(names) or (not has_quorum and self._is_settled())

        def awaited() -> Text:
            return Text(key, {"names": tuple(it for it in names if pending([it]))})

        self.until(is_over, limit_s, awaited)

    def _show(self, record: Record) -> None:
        before = self.state.rows.cluster
        self._records.append(record)
        beats = self.state.update(record)
        if isinstance(record.event, ServingClients) and record.event.state != LEADING:
            beats.append(Beat(record))  # as after a fault whose time is up
        for beat in beats:
            line = beat.line(before, self.state.sessions.name_of)
            if line is None or line.at_ms < self.since_ms - _LAG_MS:
                continue  # it has happened while this command was starting
            if self._concerns_programs(line) and self._rows.is_news(line):
                self.has_news, self._is_quiet = True, False
                self._news_s = clock.monotonic()
                self._rows.print(line, beat.record)

    def _concerns_programs(self, line: Line) -> bool:
        if isinstance(line.event, ENSEMBLE_EVENTS):
            self.has_server_news |= not self._is_catching_up
            return not self._is_catching_up  # a command on servers has narrated those
        if isinstance(line.event, ServingClients):
            return not self._is_catching_up
        is_anonymous = isinstance(line.event, SessionRefused) and not line.event.session
        return is_anonymous or line.client in self.state.latest


@contextmanager
def narrating(lab: OpenLab, names: Sequence[str]) -> Iterator[Story]:
    """Narrate what the block does to these programs, and what comes of it."""
    lab.console.fit_rows(len(lab.topology.sids), names)
    story = Story(lab, names)
    story.since_ms = lab.console.origin_ms = clock.now_ms()
    with closing(story.monitor):
        yield story
        story.finish()
        story.end_rows()
    lab.around_verdict = nullcontext
    conclude(lab)
    story.report()


def outcome_so_far(lab: OpenLab) -> Outcome:
    """Return the programs' sessions and their harm, for a command that only looks."""
    recording = current_recording(lab, parse_with_clients)
    state = Consequences(start_state(recording))
    for record in recording.records:
        state.update(record)
    return Outcome((), state, ())


def add_to_screen(lab: OpenLab) -> None:
    """Make a command on servers tell what it does to the programs, from now on."""
    if names := program_names(lab.folder):
        lab.console.fit_rows(len(lab.topology.sids), names)
        lab.told_elsewhere = names
        lab.around_verdict = partial(_reporting, lab, clock.now_ms())


@contextmanager
def _reporting(lab: OpenLab, since_ms: float) -> Iterator[bool]:
    lab.console.gap()
    story = Story(lab, (), since_ms)
    with closing(story.monitor):
        story.await_survivors()
        story.end_rows()
    yield story.has_server_news
    story.report()
