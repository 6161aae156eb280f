"""Replaces pytest's text of a failed test by the report of `report.py`.

The terminal and the JUnit file both show that text.
"""

import re
import sysconfig
from collections.abc import Sequence
from itertools import filterfalse
from pathlib import Path
from typing import Any

import pytest
from _pytest._code.code import ReprExceptionInfo, ReprTracebackNative

from labctl.testing.lab import ZooKeeperLab, language
from labctl.testing.report import Failure

# For a plugin that adds a fault to a test: a line that names it, and how to repeat it.
TRIGGER_KEY = pytest.StashKey[str]()
_COLOUR_PATTERN = re.compile(r"\x1b\[[\d;]*m")  # in the comparisons that pytest adds
_LIBRARY_PATTERN = re.compile(r"\b(site|dist)-packages\b")


def explain(
    report: pytest.TestReport,
    item: pytest.Item,
    error: pytest.ExceptionInfo[BaseException] | None,
    labs: Sequence[ZooKeeperLab],
) -> None:
    """Rewrite the report of a failed test that has used these labs."""
    crash = getattr(report.longrepr, "reprcrash", None)
    if error is None or crash is None:  # such as a fixture that does not exist
        rule, traceback = str(report.longrepr), ""
    else:
        rule, traceback = _rule(error), _traceback(item, error)
    trigger = item.stash.get(TRIGGER_KEY, "")
    cause = _COLOUR_PATTERN.sub("", f"{rule}\n{trigger}".strip())
    runs = {lab: run for lab in labs if (run := lab._save_run(item.name, cause))}  # noqa: SLF001
    failure = Failure(rule, trigger, [*runs.values()], traceback)
    # A plain string would lose the one-line message of the summary and of JUnit.
    body = ReprTracebackNative([f"{failure.render(language())}\n"])
    report.longrepr = ReprExceptionInfo(reprtraceback=body, reprcrash=crash)
    narration = [part for lab in runs for part in lab._narration]  # noqa: SLF001
    report.sections = _without(narration, report.sections)


def _rule(error: pytest.ExceptionInfo[BaseException]) -> str:
    is_verdict = error.errisinstance((AssertionError, pytest.fail.Exception))
    if is_verdict and str(error.value):
        return str(error.value)
    return error.exconly()


def _traceback(item: pytest.Item, error: pytest.ExceptionInfo[BaseException]) -> str:
    """Return the traceback without the rule; by default, only the user's frames."""
    if not getattr(error.value, "pytrace", True):  # `pytest.fail` asks for none
        return ""
    asked = item.config.getoption("tbstyle")
    style = asked if asked in ("long", "native") else "short"
    shown: Any = item._repr_failure_py(error, style)  # type: ignore[arg-type]  # noqa: SLF001
    if asked == "auto" and not item.config.getoption("fulltrace"):
        frames = shown.reprtraceback.reprentries
        shown.reprtraceback.reprentries = [*filterfalse(_is_in_library, frames)]
    lines = str(shown).splitlines()
    while lines and lines[-1].startswith("E "):
        lines.pop()
    return "\n".join(lines).strip()


def _is_in_library(frame: Any) -> bool:
    place = getattr(frame, "reprfileloc", None)  # an exception group has none
    if place is None:
        return False
    is_standard = Path(place.path).is_relative_to(sysconfig.get_path("stdlib"))
    return is_standard or bool(_LIBRARY_PATTERN.search(place.path))


def _without(
    narration: Sequence[str], sections: Sequence[tuple[str, str]]
) -> list[tuple[str, str]]:
    """Leave only the test's own prints in its output: the timeline tells the rest."""
    kept = []
    for title, content in sections:
        own = content
        if title.startswith("Captured stdout"):
            for part in narration:
                own = own.replace(part, "", 1)
        if own.strip():
            kept.append((title, own))
    return kept
