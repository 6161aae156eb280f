"""Runs a searched test once, and says how that went."""

from typing import NamedTuple

import pytest

from labctl.api.program import NotPrintedError
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text, text
from labctl.testing.failure import TRIGGER_KEY
from labctl.testing.lab import ZooKeeperLab, language
from labctl.testing.reruns import Reports, command_for, run_again
from labctl.testing.turns.faults import Fault, show_plan
from labctl.testing.turns.run import NobodyLeftError, Run, Setup


class Outcome(NamedTuple):
    """How one run has ended."""

    setup: Setup
    has_failed: bool
    has_fired: bool = False  # every fault of its plan
    has_given_up: bool = False  # in haste
    is_cut_short: bool = False  # the test needed a program that the search had killed
    choices: tuple[Fault, ...] = ()  # that could follow its last fault
    sees_rest: bool = False
    needs_its_ports: bool = False  # so no other run can go beside it


class Attempt:
    """A run in progress; the plugin's hooks find it in the test's stash."""

    def __init__(self, item: pytest.Item, setup: Setup, *, is_shown: bool) -> None:
        self.item = item
        self.setup = setup
        self.is_shown = is_shown  # if it fails
        self._lab: ZooKeeperLab | None = None
        self._run: Run | None = None
        self._is_cut_short = False

    def perform(self) -> tuple[Outcome, Reports]:
        """Run the test with its function's fixtures."""
        self.item.stash[ATTEMPT_KEY] = self
        reports = run_again(self.item)
        has_failed = any(report.failed for report in reports)
        if self._run is None or self._lab is None:
            return Outcome(self.setup, has_failed), reports
        turns = self._run.turns
        outcome = Outcome(
            self.setup,
            has_failed,
            not turns.unfired,
            self._run.has_given_up,
            self._is_cut_short,
            tuple(turns.choices),
            turns.stage.sees_rest,
            self._lab._options["base_port"] is not None,  # noqa: SLF001
        )
        return outcome, reports

    def take_lab(self, value: object) -> None:
        """If a fixture's value is this run's lab, make its requests take turns."""
        if isinstance(value, ZooKeeperLab) and self._lab is None:
            self._lab = value
            if value._options["runtime"] == "process":  # noqa: SLF001
                self._run = value._take_turns(self.setup)  # noqa: SLF001

    def begin(self) -> None:
        """Refuse a test without such a lab."""
        __tracebackhide__ = True
        if self._run is None:
            raise LabError.of("search.no-lab", USAGE)

    def finish(self) -> None:
        """Judge the end of a test that has passed so far."""
        __tracebackhide__ = True
        assert self._run is not None
        self._run.finish()
        if self.item.config.getoption("zk_fault"):
            for fault in self._run.turns.unfired:
                message = Text("search.unfired.replay", {"fault": str(fault)})
                pytest.fail(text(message, language()), pytrace=False)

    def stop(self) -> None:
        """Give no more turns."""
        if self._run:
            self._run.close()

    def judge(self, report: pytest.TestReport, error: BaseException) -> None:
        """Pass a failure that is the search's own doing; name the faults of another."""
        if self._run is None or not report.failed:
            return
        self._run.close()
        players = self._run.stage.players.values()
        crashed = [player.name for player in players if player.is_crashed]
        is_awaited = isinstance(error, NotPrintedError) and error.program in crashed
        if is_awaited or isinstance(error, NobodyLeftError):
            self._is_cut_short = is_awaited
            report.outcome, report.longrepr = "passed", None
        elif not self.is_shown:
            report.longrepr = None
        elif struck := self._run.turns.struck:
            command = command_for(self.item, f"--zk-fault={show_plan(self.setup.plan)}")
            lines = [Text("search.fault", {"what": what}) for what in struck]
            lines.append(Text("search.replay", {"command": command}))
            trigger = "\n".join(text(line, language()) for line in lines)
            self.item.stash[TRIGGER_KEY] = trigger


ATTEMPT_KEY = pytest.StashKey[Attempt]()
