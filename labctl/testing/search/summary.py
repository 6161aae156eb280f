"""Shows how far a search is, and says what a passed one has tried."""

import time
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, Self

import pytest

from labctl.base.i18n.text import Text, text
from labctl.testing.lab import language
from labctl.testing.search.attempt import Outcome
from labctl.testing.turns.faults import KINDS, Plan, show_plan

_PLANS_NAMED = 3
_LOG_INTERVAL_S = 15.0  # between lines of progress, where they cannot be rewritten


@dataclass
class Tally:
    """The runs of a search that have passed."""

    singles: list[Outcome] = field(default_factory=list)
    pairs: list[Outcome] = field(default_factory=list)
    unrepeated: list[Plan] = field(default_factory=list)  # they failed only once

    def lines(self, singles: int, pairs: int, *, sees_rest: bool) -> Iterator[Text]:
        """Yield what was tried and what was not, given how much there was to try."""
        fired = Counter(it.setup.plan[0].kind for it in self.singles if it.has_fired)
        counts = {kind.replace("-", "_"): fired[kind] for kind in KINDS}
        yield Text("search.singles", {"count": fired.total(), "of": singles, **counts})
        fired_pairs = sum(outcome.has_fired for outcome in self.pairs)
        yield Text("search.pairs", {"count": fired_pairs, "of": pairs})
        everything = (*self.singles, *self.pairs)
        unfired = [it.setup.plan for it in everything if not it.has_fired]
        cut_short = [it.setup.plan for it in everything if it.is_cut_short]
        yield from _named("search.unfired", unfired)
        yield from _named("search.cut-short", cut_short)
        yield from _named("search.unrepeated", self.unrepeated)
        if not sees_rest:
            yield Text("search.blind")
        yield Text("search.untried")


def _named(key: str, plans: Sequence[Plan]) -> Iterator[Text]:
    if plans:
        names = " ".join(show_plan(plan) or "-" for plan in plans[:_PLANS_NAMED])
        more = " …" if len(plans) > _PLANS_NAMED else ""
        yield Text(key, {"count": len(plans), "faults": names + more})


class Progress:
    """A line below pytest's own, for as long as a search runs."""

    def __init__(self, item: pytest.Item) -> None:
        self._name = item.name
        self._terminal: Any = item.config.pluginmanager.getplugin("terminalreporter")
        self._shown_s = time.monotonic()
        self._is_open = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if self._is_open:
            self._terminal.write("\n")

    def show(self, phase: str, count: int, total: int) -> None:
        """Say how many runs of this phase have passed."""
        terminal = self._terminal
        is_due = time.monotonic() - self._shown_s >= _LOG_INTERVAL_S
        if terminal is None or not (terminal.isatty or is_due):
            return
        params = {"test": self._name, "count": count, "of": total}
        line = text(Text(f"search.progress.{phase}", params), language())
        start = "\r" if self._is_open and terminal.isatty else "\n"
        terminal.write(f"{start}  {line}    ", flush=True)
        self._shown_s, self._is_open = time.monotonic(), True
