"""`labctl watch`: narrates events as they happen, across restarts, until Ctrl-C."""

from collections.abc import Sequence
from contextlib import closing

from rich.cells import cell_len
from rich.text import Text as RichText

from labctl.base.console.console import Console
from labctl.base.console.glyphs import GLYPHS
from labctl.base.console.json_console import JsonConsole
from labctl.base.console.line import STORY, WIRE, Line
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.events.cluster_state import ClusterState, with_time
from labctl.core.events.lab_events import (
    OutputUnrecorded,
    ProgramChanged,
    ProgramPrinted,
    ProgramTyped,
)
from labctl.core.events.recording import parse_condensed
from labctl.core.events.topics import topic_of
from labctl.core.lab.conclusion import print_verdict, quorum_repair
from labctl.core.lab.monitor import Hooks
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.runs import follow
from labctl.core.narration.row import Row
from labctl.core.narration.story_rows import story_line
from labctl.core.narration.summary import MOMENT_MS, Summary
from labctl.core.narration.verdict import headline, repair_text, wait_text
from node.budgets import Budget, Rate
from node.events.client_events import ClientDid, ClientUnrecorded, WatchFired
from node.events.events import Record

_TIME_COLUMN_WIDTH = 9
_VERDICT_STEADY_S = 1.0  # longer than an ordinary election, whose steps have their rows
_CLIENT_NEWS = (
    ClientDid,
    WatchFired,
    ClientUnrecorded,
    ProgramChanged,
    ProgramPrinted,
    ProgramTyped,
    OutputUnrecorded,
)
_CLIENT_ROWS = Rate(burst=40, per_s=1)
_QUIET_S = 2.0  # then omitted rows are counted without waiting for the next


class Watch:
    """Narrates a lab's events from now on."""

    def __init__(self, lab: OpenLab, topics: Sequence[str], *, columns: bool) -> None:
        """Follow every node and the lab; no topics means all of them."""
        self.lab = lab
        self.topics = frozenset(topics)
        self.columns = columns
        brief = lab.console.level == STORY and not topics
        self.summary = Summary(self._print_row)
        self.last_line_s = 0.0
        self.client_rows = Budget(_CLIENT_ROWS)
        self.omitted_rows = 0
        self.omitted_s = 0.0  # when the last one was
        _, self.monitor = follow(
            lab, Hooks(self._show), brief=brief, parser=parse_condensed
        )
        self.header = ""
        self.verdict = self.printed_verdict = self._verdict_lines()
        self.verdict_since_s = 0.0

    def run(self) -> None:
        """Narrate until the output is closed or the lab is removed."""
        console = self.lab.console
        console.origin_ms = clock.now_ms()
        if self.columns:
            self._print_header()
        else:
            console.heading(Text("watch.head", {"lab": self.lab.topology.lab}))
        if (java := self.lab.topology.java) and console.shows_text:
            console.note(Text("story.java", {"nodes": java}))
        self._print_verdict()
        with closing(self.monitor):
            self.monitor.until(self._poll, float("inf"))
        self.summary.flush()
        if not console.gone:
            console.heading(Text("watch.over", {"lab": self.lab.topology.lab}))

    def _poll(self, _cluster: ClusterState) -> bool:
        """Print the rows and the verdict that are due; return whether it is over."""
        # In real time: a simulated lab's clock stands still between commands.
        if clock.monotonic() - self.last_line_s > MOMENT_MS / 1000:
            self.summary.end_moment()
        if clock.monotonic() - self.omitted_s > _QUIET_S:
            self._print_omitted()
        verdict = self._verdict_lines()
        if verdict != self.verdict:
            self.verdict = verdict
            self.verdict_since_s = clock.monotonic()
        is_steady = clock.monotonic() - self.verdict_since_s >= _VERDICT_STEADY_S
        if is_steady and verdict != self.printed_verdict:
            self._print_verdict()
        self.lab.console.pipe.flush()
        return self.lab.console.gone or not (self.lab.folder / "lab.json").exists()

    def _verdict_lines(self) -> list[Text | None]:
        verdict = with_time(self.monitor.cluster, clock.now_ms()).verdict()
        repair = repair_text(verdict) if any(verdict.repair) else None
        return [headline(verdict), wait_text(verdict), repair]

    def _print_verdict(self) -> None:
        self.printed_verdict = self.verdict
        if self.lab.console.shows_text and not self.topics:
            self.summary.flush()
            console, verdict = self.lab.console, self.monitor.cluster.verdict()
            print_verdict(console, verdict)
            if repair := quorum_repair(self.lab, verdict):  # too costly for every poll
                console.field("repair", repair)
            console.gap()

    def _print_row(self, row: Row) -> None:
        size = len(self.monitor.cluster.peers)
        self.lab.console.narrate_row(row.line, row.nodes, size)

    def _show(self, line: Line, record: Record | None) -> None:
        if record is None or not self._is_selected(record, line):
            return
        console = self.lab.console
        if isinstance(console, JsonConsole):  # one document for each event
            event = {
                "v": 1,
                "at_ms": line.at_ms,
                "node": line.node,
                "client": line.client or None,
                "kind": type(record.event).__name__,
                "what": console.text(line.what),
                "why": line.why and console.text(line.why),
            }
            console.document(event)
        elif self.columns:
            self._print_in_column(line)
        elif self._is_client_row(record):
            self._print_client_row(line)
        elif console.summarizes and not self.topics:
            self.summary.add(line, self.monitor.cluster)
            self.last_line_s = clock.monotonic()
        else:
            console.narrate(line, tag=" " if self.topics else "")

    def _is_selected(self, record: Record, line: Line) -> bool:
        """Whether to show a record; selected topics ignore the verbosity level."""
        if line.bare:
            return True
        if self.topics and line.level != WIRE:
            return topic_of(record.event) in self.topics
        return line.is_shown_at(self.lab.console.level) or self._is_client_row(record)

    def _is_client_row(self, record: Record) -> bool:
        is_summary = self.lab.console.summarizes and not (self.topics or self.columns)
        return is_summary and isinstance(record.event, _CLIENT_NEWS)

    def _print_client_row(self, line: Line) -> None:
        """Print what a client did, unless so many rows would bury the servers' own."""
        is_routine = not isinstance(line.event, ProgramChanged)
        if is_routine and not self.client_rows.take(int(line.at_ms)):
            self.omitted_rows += 1
            self.omitted_s = clock.monotonic()
            return
        self.summary.end_moment()
        self._print_omitted()
        self.lab.console.fit_rows(len(self.monitor.cluster.peers), [line.client])
        self.lab.console.narrate_client(story_line(line))

    def _print_omitted(self) -> None:
        if self.omitted_rows:
            count = {"count": self.omitted_rows}
            self.lab.console.note(Text("watch.more-requests", count))
        self.omitted_rows = 0

    def _print_header(self) -> None:
        """Print the nodes' states, if they have changed."""
        cluster = self.monitor.cluster
        width = _column_width(self.lab.console, len(cluster.peers))
        cells = [_column_header(cluster, sid, width) for sid in sorted(cluster.peers)]
        line = " " * _TIME_COLUMN_WIDTH + "".join(cells)
        if line != self.header:
            self.header = line
            self.lab.console.raw(line.rstrip())

    def _print_in_column(self, line: Line) -> None:
        console = self.lab.console
        elapsed_s = max(0.0, line.at_ms - console.origin_ms) / 1000
        sids = sorted(self.monitor.cluster.peers)
        width = _column_width(console, len(sids))
        prefix = f"t+{elapsed_s:.2f}".ljust(_TIME_COLUMN_WIDTH)
        if line.node not in sids:
            console.raw(prefix + console.text(line.what))
            return
        before = " " * (width * sids.index(line.node))
        pieces = [] if line.bare else [console.text(line.what)]
        pieces += [console.fit(f"┊ {log_line.message}") for log_line in line.java]
        for content in pieces:
            for piece in RichText(content).wrap(console.out, width - 1):
                console.raw(prefix + before + str(piece))
                prefix = " " * _TIME_COLUMN_WIDTH
        self._print_header()


def _column_header(cluster: ClusterState, sid: int, width: int) -> str:
    peer = cluster.peers[sid]
    content = f"n{sid} {GLYPHS[peer.status]} {peer.status}"
    return content + " " * max(1, width - cell_len(content))


def _column_width(console: Console, nodes: int) -> int:
    width_cells = console.out.width if console.out.is_terminal else 80
    return max(12, (width_cells - _TIME_COLUMN_WIDTH) // max(1, nodes))
