"""Tries each single fault, and then pairs, until a failure repeats."""

from collections import deque
from collections.abc import Iterator, Sequence

import pytest

from labctl.base.i18n.text import Text, text
from labctl.testing.lab import language
from labctl.testing.reruns import Reports
from labctl.testing.search import order
from labctl.testing.search.attempt import Attempt, Outcome
from labctl.testing.search.forks import job_count, run_forked
from labctl.testing.search.summary import Progress, Tally
from labctl.testing.turns.faults import Plan
from labctl.testing.turns.run import Setup

PAIRS = 20  # unless the marker says otherwise
_SINGLES_MAX = 2000
_REFUTED_MAX = 3  # then the runs probably disturb each other, as by a fixed port


def replay(item: pytest.Item, plan: Plan) -> Reports:
    """Run a test once with these faults."""
    return Attempt(item, Setup(plan), is_shown=True).perform()[1]


class Search:
    """The search of one test."""

    def __init__(self, item: pytest.Item, pair_count: int) -> None:
        self._item = item
        self._pair_count = pair_count
        self._setup = Setup(is_hasty=True)
        self._jobs = job_count()
        self._tally = Tally()
        self._progress = Progress(item)
        self._failure: Reports = []

    def run(self) -> Reports:
        """Return the reports of the first failure that repeats, or else of a pass."""
        first, reports = Attempt(self._item, self._setup, is_shown=False).perform()
        if first.has_failed:
            first, reports = self._confirm(first)
        if not all(report.passed for report in reports):
            return reports
        self._setup = self._setup._replace(sees_rest=first.sees_rest)
        self._jobs = 1 if first.needs_its_ports else min(self._jobs, job_count())
        tally, singles = self._tally, order.singles(first)
        with self._progress:
            tally.singles = self._try(singles[:_SINGLES_MAX], "singles")
            pairs = order.pairs(it for it in tally.singles if it.has_fired)
            tally.pairs = self._try(pairs[: self._pair_count], "pairs")
        if self._failure:
            return self._failure
        call = reports[1]
        if any(outcome.has_fired for outcome in tally.singles):
            lines = tally.lines(len(singles), len(pairs), sees_rest=first.sees_rest)
            summary = "\n".join(text(line, language()) for line in lines)
            call.sections = [("zk_search", summary)]
        else:
            call.outcome = "failed"
            call.longrepr = text(Text("search.nothing"), language())
        return reports

    def _try(self, plans: Sequence[Plan], phase: str) -> list[Outcome]:
        """Return how each run has passed; stop at a failure that repeats."""
        queue = deque(plans)
        passed: dict[Plan, Outcome] = {}
        while queue and not self._failure:
            suspects: list[Outcome] = []
            for outcome in self._outcomes(queue, suspects):
                plan = outcome.setup.plan
                if outcome.has_failed:
                    suspects.append(outcome)
                    continue
                if not outcome.has_fired and plan not in passed:
                    queue.append(plan)  # its program has taken another way this time
                passed[plan] = outcome
                self._progress.show(phase, len(passed), len(plans))
            for suspect in sorted(suspects, key=lambda it: plans.index(it.setup.plan)):
                outcome, reports = self._confirm(suspect)
                if outcome.has_failed:
                    self._failure = reports
                    break
                passed[outcome.setup.plan] = outcome
        return list(passed.values())

    def _outcomes(
        self, queue: deque[Plan], suspects: Sequence[Outcome]
    ) -> Iterator[Outcome]:
        """Run the plans of the queue, but begin no more once there is a suspect."""

        def next_setup() -> Setup | None:
            if suspects or not queue:
                return None
            return self._setup._replace(plan=queue.popleft())

        if self._jobs > 1:
            yield from run_forked(self._item, next_setup, self._jobs)
        while setup := next_setup():
            yield Attempt(self._item, setup, is_shown=False).perform()[0]

    def _confirm(self, suspect: Outcome) -> tuple[Outcome, Reports]:
        """Repeat a failed run, alone and with patience."""
        setup = suspect.setup._replace(is_hasty=False)
        outcome, reports = Attempt(self._item, setup, is_shown=True).perform()
        if suspect.has_given_up and not outcome.has_failed:
            self._setup = self._setup._replace(is_hasty=False)
        elif not outcome.has_failed:
            self._tally.unrepeated.append(setup.plan)
            if len(self._tally.unrepeated) >= _REFUTED_MAX:
                self._jobs = 1
        return outcome, reports
