"""Tells a loop of elections once, and then counts its turns.

A server that cannot join goes through the same steps many times a second. From its
second election on, rows that were shown before are held back. If there was only one
more election, they are shown after all.
"""

from collections import Counter
from collections.abc import Callable

from labctl.base.console.line import Action
from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import NodeEnded, NodePaused, NodeResumed
from labctl.core.narration.row import Row
from node.events.events import ElectionStarted

_ACTIONS = (Action.KILL, Action.STOP, Action.MARK_DOWN, Action.PAUSE, Action.RESUME)
_SUBJECTS = ("leader", "new_leader", "sid")  # epochs and rounds rise with each turn
_HOLD_MAX_MS = 30_000  # then an endless loop is counted, and the count starts again


class LoopFilter:
    """Passes rows on, and replaces the later turns of a loop by their number."""

    def __init__(self, show_row: Callable[[Row], None]) -> None:
        self.show_row = show_row
        self.seen: set[object] = set()
        self.held: list[Row] = []
        self.looping: set[int] = set()  # servers whose loops were counted before

    def add(self, row: Row) -> None:
        """Show a row, or hold it back if it may be part of a loop."""
        if _begins_new_story(row):
            self.flush()
            self.seen.clear()
            self.looping.clear()
        steps = {_step(row, sid) for sid in row.nodes}
        is_repeat = bool(steps) and steps <= self.seen
        self.seen |= steps
        is_in_loop = bool(self.held) or not self.looping.isdisjoint(row.nodes)
        if is_repeat and (is_in_loop or isinstance(row.event, ElectionStarted)):
            self.held.append(row)
            if row.at_ms - self.held[0].at_ms > _HOLD_MAX_MS:
                self.flush()
        else:
            self.flush()
            self.show_row(row)

    def flush(self) -> None:
        """Show the rows that are held back, or the number of their turns."""
        rows, self.held = self.held, []
        elections = (row for row in rows if isinstance(row.event, ElectionStarted))
        turns = Counter(sid for row in elections for sid in row.nodes)
        looping = [sid for sid, n in turns.items() if n > 1 or sid in self.looping]
        if not looping:
            for row in rows:
                self.show_row(row)
        self.looping.update(looping)
        for sid in sorted(looping):
            count = Text("short.loop.why", {"count": turns[sid]})
            self.show_row(Row(rows[-1].at_ms, (sid,), Text("short.loop"), count))


def _begins_new_story(row: Row) -> bool:
    is_recorded_action = isinstance(row.event, NodeEnded | NodePaused | NodeResumed)
    return not row.nodes or is_recorded_action or row.event in _ACTIONS


def _step(row: Row, sid: int) -> object:
    return sid, row.what.fingerprint(*_SUBJECTS), row.why and row.why.fingerprint()
