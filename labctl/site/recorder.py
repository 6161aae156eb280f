"""Runs the labs that the site ships as recordings: stories, levels and chapters."""

from copy import copy
from typing import Any, Self

from labctl.base.console.spans import Span, SpanStream
from labctl.base.i18n.text import ENGLISH, LANGUAGES
from labctl.core.events.cluster_state import initial_state
from labctl.core.events.lab_events import LabOpened
from labctl.core.events.recording import Recording
from labctl.core.execution.sandbox import Sandbox
from labctl.core.files.home import environment
from labctl.site import terminal
from labctl.web.pictures.entries import Entries, Entry
from labctl.web.pictures.html import diagram
from labctl.web.pictures.spacetime import Scope, layout

_COLUMNS = 62  # of a step's output beside the picture, on a small laptop
_TAB_HOME = "/lab/home"


class Run:
    """A simulated lab, and the timeline of its events so far."""

    def __init__(self, up_line: str, seed: int, lang: str) -> None:
        self.lang = lang
        self.box = Sandbox(seed)
        self.box.muted_roles = terminal.CARD_MUTED_ROLES
        self.up_output = self.execute(up_line)
        self.box.checkpoint(self.box.folder)
        records = self.box.records()
        assert records, self.up_output
        self.opened = next(r.event for r in records if isinstance(r.event, LabOpened))
        self.builder = Entries(initial_state(self.opened.voters, self.opened.observers))
        self.entries: list[Entry] = []
        if lang == ENGLISH:  # its entries are bilingual; other runs only print
            self.update_entries()

    def execute(self, line: str) -> list[Span]:
        """Run a command, and return what a tab would print."""
        display = SpanStream()
        display.write(f"$ labctl {line}\n", "bold blue")
        with environment(LABCTL_LANG=self.lang, COLUMNS=str(_COLUMNS), TERM="xterm"):
            self.box.run(line, out=display)
        return [
            Span(text.replace(str(self.box.home), _TAB_HOME), style)
            for text, style in display.spans()
        ]

    def update_entries(self) -> None:
        """Add the events of the latest commands to the timeline."""
        self.entries += map(self.builder.add, self.box.records()[len(self.entries) :])

    def diagrams(self, start: int) -> dict[str, Any]:
        """Return the diagram of the entries after a position, by language."""
        records = tuple(self.box.records())
        run = Recording("", records, self.opened.voters, self.opened.observers)
        laid_out = layout(run, Scope(start + 1, len(records)))
        return {lang: diagram(laid_out, lang) for lang in LANGUAGES}


class Recorder:
    """Starts runs. `up` is about half of a run's work, so equal ones are run once."""

    def __init__(self) -> None:
        self._started: dict[tuple[str, int, str], Run] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for run in self._started.values():
            run.box.close()

    def start(self, up_line: str, seed: int, lang: str = ENGLISH) -> Run:
        """Return a run just after its `up`. It takes over the last such run's lab."""
        key = (up_line, seed, lang)
        if key in self._started:
            self._started[key].box.keep_commands(1)
        else:
            self._started[key] = Run(up_line, seed, lang)
        run = copy(self._started[key])
        run.builder = run.builder.fork()
        run.entries = list(run.entries)
        return run
