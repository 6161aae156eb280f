"""Chooses and prints the rows of a story about programs."""

from collections import Counter, defaultdict

from labctl.base.console.console import Console
from labctl.base.console.line import Line
from labctl.base.i18n.text import Text
from labctl.core.events.lab_events import OutputUnrecorded, ProgramPrinted
from labctl.core.narration.client_timeline import Relevance, story_line
from labctl.core.programs.consequences import Consequences
from node.budgets import Budget, Rate
from node.client_events import ClientDid, WatchFired
from node.events import ClientLost, Record
from node.fault_events import ClientIsolated

_ROWS = Rate(burst=20, per_s=1)  # for each program, and each of these kinds:
_FREQUENT_EVENTS = (ClientDid, WatchFired, ProgramPrinted)


class Rows:
    """Prints what concerns the lab's programs, and thins out a flood."""

    def __init__(self, console: Console, state: Consequences, name_cells: int) -> None:
        self._console = console
        self._state = state
        self._name_cells = name_cells
        self._relevance = Relevance()
        self._budgets: dict[object, Budget] = defaultdict(lambda: Budget(_ROWS))
        self._omitted: Counter[str] = Counter()
        self._isolations: set[ClientIsolated] = set()

    def skip(self, record: Record) -> None:
        """Take note of an event from before the story."""
        self._relevance.accepts(record)

    def is_news(self, line: Line, record: Record) -> bool:
        """Return whether the next event belongs to the story; ask once for each."""
        return self._relevance.accepts(record) and not self._is_left_out(line)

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
            console.narrate_client(line, len("client:") + self._name_cells)
        else:
            what = Text("program.row", {"client": line.selector, "what": line.what})
            console.narrate(line._replace(what=what) if line.client else line)

    def note_omissions(self) -> None:
        """Say how many rows of each program were not printed."""
        for name, count in self._omitted.items():
            self._console.note(Text("program.omitted", {"name": name, "count": count}))

    def _is_left_out(self, line: Line) -> bool:
        """Return whether a line is about another client, or says nothing new."""
        event = line.event
        if isinstance(event, ClientIsolated):  # there is one for each attempt
            is_repeat = event in self._isolations
            self._isolations.add(event)
            if is_repeat:
                return True
        if isinstance(event, ClientLost) and self._state.has_ended(line.client):
            return True
        is_about_client = line.client or hasattr(event, "session")
        is_others = is_about_client and line.client not in self._state.latest
        return is_others or isinstance(event, OutputUnrecorded)
