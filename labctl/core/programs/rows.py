"""Prints the rows of a story about programs, as they happen."""

from collections import Counter, defaultdict

from labctl.base.console.console import Console
from labctl.base.console.line import Line
from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import OutputUnrecorded, ProgramPrinted
from labctl.core.narration.story_rows import story_line
from node.budgets import Budget, Rate
from node.events.client_events import ClientDid, WatchFired, WatchRestored
from node.events.events import Record, SessionRefused

_ROWS = Rate(burst=20, per_s=1)  # for each program, and each of these kinds:
_FREQUENT_EVENTS = (ClientDid, WatchFired, WatchRestored, ProgramPrinted)


class Rows:
    """Prints rows, and thins out a flood."""

    def __init__(self, console: Console) -> None:
        self._console = console
        self._budgets: dict[object, Budget] = defaultdict(lambda: Budget(_ROWS))
        self._omitted: Counter[str] = Counter()
        self._refusals: set[tuple[int | None, int, str]] = set()

    def is_news(self, line: Line) -> bool:
        """Return whether a line says more than an earlier one; ask once for each."""
        match event := line.event:
            case SessionRefused():
                refusal = line.node, event.session, event.why
                is_first = refusal not in self._refusals
                self._refusals.add(refusal)
                return is_first
            case ClientDid():  # a count of repeats comes seconds after them
                return event.times == 1
            case _:
                return not isinstance(event, OutputUnrecorded)

    def print(self, line: Line, record: Record) -> None:
        """Print a row, unless its program has had too many of this kind."""
        event, console = record.event, self._console
        budget = self._budgets[line.client, type(event)]
        if isinstance(event, _FREQUENT_EVENTS) and not budget.take(int(line.at_ms)):
            self._omitted[line.client] += 1
            return
        line = story_line(line)
        if console.on_event:
            console.on_event(line, record)
        if console.summarizes:
            console.narrate_client(line)
        else:
            what = Text("program.row", {"client": line.selector, "what": line.what})
            console.narrate(line._replace(what=what) if line.client else line)

    def note_omissions(self) -> None:
        """Say how many rows of each program were not printed."""
        for name, count in self._omitted.items():
            self._console.note(Text("program.omitted", {"name": name, "count": count}))
