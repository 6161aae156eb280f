"""A step's output fits an 80x24 terminal, and its evidence is narrated."""

import io
import math
import re
from pathlib import Path

import pytest
from rich.cells import cell_len
from rich.console import Console as RichConsole

from labctl.base.console.console import Console
from labctl.base.i18n.text import CATALOG, LANGUAGES
from labctl.classroom import student
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.checklist import evidence_of
from labctl.classroom.attempts.step_status import StepStatus
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import Bilingual
from labctl.classroom.journal import LogChange, StepBegan
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import CHECK
from node.events.events import Record

COLUMNS, LINES = 80, 24


def steps() -> list[tuple[Path, str, str]]:
    return [
        (path, variant, step.id)
        for path in library.files()
        for variant in (
            "",
            *(finding.id for finding in library.find(path.stem).variants),
        )
        for step in library.find(path.stem, variant).steps
    ]


def status_at(exercise, step_id):
    """Return the status of an attempt that has just begun this step."""
    began = StepBegan(exercise.id, step_id, "")
    journal = [Record("1", "", 0, "", 1, 0.0, (), "", began)]
    attempt = Attempt(exercise, "ada", "default", 0.0, "", journal)
    status = StepStatus(attempt, Console("en"))
    status.records = journal
    return status


@pytest.mark.parametrize("lang", LANGUAGES)
@pytest.mark.parametrize(
    ("path", "variant", "name"),
    steps(),
    ids=lambda value: getattr(value, "stem", value),
)
def test_exercise_step_fits_on_one_terminal_screen(
    path: Path, variant: str, name: str, lang: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    exercise = library.find(path.stem, variant)
    step = exercise.step(name)
    needs_lab = not step.starts_lab or "labctl down --yes" in step.do
    monkeypatch.setattr(Attempt, "lab_is_up", needs_lab)
    console, output = Console(lang), io.StringIO()
    console.screen.rich = RichConsole(
        file=output, width=COLUMNS, force_terminal=True, color_system=None
    )
    status = status_at(exercise, name)
    variables = {"old": 20, "new": 11, "winner": 3, **exercise.variables_for(1)}
    status.marks = status.marks._replace(variables=variables)
    monkeypatch.setattr(student, "current_status", lambda _console: status)
    student.show_current_step(console)
    lines = output.getvalue().splitlines()
    assert sum(math.ceil(cell_len(line) / COLUMNS) or 1 for line in lines) <= LINES
    # The terminal wraps a long command itself, so that it is copied in one piece.
    step_commands = tuple(status.listed_commands)
    prose = [line for line in lines if not line.endswith(step_commands)]
    assert max(map(cell_len, prose)) <= COLUMNS
    assert "labctl ex check" in output.getvalue()


@pytest.mark.parametrize(
    ("name", "up"),
    [
        ("first-quorum", "labctl up --nodes 3 --runtime process"),
        ("kill-leader", "labctl up --nodes 3"),
    ],
)
def test_process_only_exercise_adds_the_runtime_option(name: str, up: str) -> None:
    exercise = library.find(name)
    assert status_at(exercise, exercise.steps[0].id).listed_commands[0] == up


LOG_CHANGE_KINDS = (
    "looking",
    "following",
    "leading",
    "observing",
    "diff",
    "snap",
    "trunc",
)
CAUSES = [key.partition(".")[2] for key in CATALOG if key.startswith("logwhy.")]


def feedback_text(change: LogChange, lang: str) -> str:
    item = Mark(
        "a/b",
        CHECK,
        Bilingual("read", "读"),
        passed=True,
        score=1,
        max_score=1,
        evidence=("1",),
    )
    record = Record("1", "", 0, "", 1, 0.0, (), "", change)
    return evidence_of([item], [record], {}, Console(lang))["1"].words


@pytest.mark.parametrize("reason", ["", *CAUSES])
@pytest.mark.parametrize("key", LOG_CHANGE_KINDS)
def test_log_change_evidence_is_described_in_words(key: str, reason: str) -> None:
    english, chinese = (
        feedback_text(LogChange(3, 17, key, reason, ""), language)
        for language in LANGUAGES
    )
    assert english.startswith("n3 line 17: ")
    assert chinese.startswith("n3 第 17 行：")
    assert (" (" in english) == ("（" in chinese) == bool(reason)
    assert "{" not in english + chinese
    terms_pattern = r"LOOKING|FOLLOWING|LEADING|OBSERVING|DIFF|SNAP|TRUNC"
    untranslated_terms = (
        r"n3|GC|epoch|zxid|id|leader|follower|quorum|syncLimit|initLimit"
    )
    assert not re.findall(
        r"[A-Za-z]+",
        re.sub(rf"\b({terms_pattern}|{untranslated_terms})\b", "", chinese),
    )
