"""Attempts persist between commands, and damaged ones give a one-line error."""

import re
import time
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.console.line import PROTOCOL
from labctl.base.errors import CONFLICT, NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import text
from labctl.classroom import student
from labctl.classroom.attempts import attempt, journaling, starting, storage
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.attempts.starting import StartOptions
from labctl.classroom.attempts.step_status import StepStatus, current_status
from labctl.classroom.exercises import library
from labctl.classroom.journal import Chain, HintTaken, chain_of
from labctl.core.lab.runs import write
from node.events.events import Record
from tests.labctl.classroom.test_load import VALID_EXERCISE

START_OPTIONS = StartOptions("first-quorum", "", "ada", "default", again=False)


def test_commands_fail_without_an_attempt() -> None:
    with pytest.raises(LabError) as caught:
        storage.current()
    assert caught.value.code == NO_MATCH


def test_resumed_attempt_keeps_its_sealed_journal() -> None:
    attempt_state, is_new = starting.begin(START_OPTIONS)
    assert is_new
    journaling.note(attempt_state, HintTaken("in-order", 1, ""))
    resumed, is_new = starting.begin(START_OPTIONS._replace(student=""))
    assert not is_new
    assert resumed == attempt_state == storage.current()
    records = resumed.journal
    assert [type(r.event).__name__ for r in records] == ["StepBegan", "HintTaken"]
    assert chain_of(records, attempt_state.seed) is Chain.INTACT
    assert chain_of(records[1:], attempt_state.seed) is Chain.BROKEN
    assert attempt.step_of(resumed).id == "in-order"


def test_starting_as_another_student_requires_the_again_option() -> None:
    starting.begin(START_OPTIONS)
    with pytest.raises(LabError) as caught:
        starting.begin(START_OPTIONS._replace(student="bob"))
    assert caught.value.code == CONFLICT
    attempt_state, is_new = starting.begin(
        START_OPTIONS._replace(student="bob", again=True)
    )
    assert (attempt_state.student, is_new) == ("bob", True)
    assert len(attempt_state.journal) == 1


def test_completed_step_stays_completed(
    home: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    now_s = 4e9
    monkeypatch.setattr(time, "time", lambda: now_s)
    attempt_state, _ = starting.begin(START_OPTIONS)
    now_s += 60
    console, runs = Console("en"), home / "runs"
    runs.mkdir()
    first = runs / "20990101-120000-default.jsonl.gz"
    write(first, records_for_command(attempt_state.began_ms, "labctl up --nodes 4"))
    status = StepStatus(attempt_state, console)
    before, found = status.marks, status.records
    assert [mark.passed for mark in before.of("in-order")[1:]] == [True, True]
    journaling.finish(attempt_state, attempt_state.exercise.steps[0], found)
    second = runs / "20990101-120100-default.jsonl.gz"
    write(
        second,
        records_for_command(
            attempt_state.began_ms + 60_000, "labctl up --nodes 5 --together"
        ),
    )
    first.unlink()  # recordings are deleted in time
    after = StepStatus(attempt_state, console).marks
    assert after.marks == before.marks


def test_evidence_has_no_event_number_after_the_lab_is_gone(
    home: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    now_s = 4e9
    monkeypatch.setattr(time, "time", lambda: now_s)
    attempt_state, _ = starting.begin(START_OPTIONS)
    now_s += 60
    (home / "runs").mkdir()
    records = records_for_command(attempt_state.began_ms, "labctl up --nodes 4")
    write(home / "runs" / "20990101-120000-default.jsonl.gz", records)
    assert student.check(Console("en", PROTOCOL)) == 0
    output = capsys.readouterr().out
    assert re.search(r"\n +n3 \? → ▲ LEADING", output)
    assert "--event" not in output


def test_recorded_prediction_echoes_the_question_with_per_student_values(
    capsys: pytest.CaptureFixture[str],
) -> None:
    attempt_state, _ = starting.begin(START_OPTIONS._replace(name="stale-read"))
    student.predict("22", "shown", Console("en"))
    path = StepStatus(attempt_state, Console("en")).marks.variables["path"]
    output = capsys.readouterr().out
    assert "locked in: 22" in output
    assert f"What does n1 return for {path}?" in output


@pytest.mark.parametrize("done", [False, True])
def test_hint_shows_its_cost_and_is_free_after_the_step(
    capsys: pytest.CaptureFixture[str], done: bool
) -> None:
    attempt_state, _ = starting.begin(START_OPTIONS)
    if done:
        journaling.finish(attempt_state, attempt_state.exercise.steps[0], [])
    console = Console("en")
    student.hint(console)
    output = capsys.readouterr().out.splitlines()[0]
    marks = current_status(console).marks
    assert marks.hints == (0 if done else 0.25)
    assert output.endswith("so it costs nothing" if done else "costs 0.25 points")


def records_for_command(since_ms: float, command: str) -> tuple[Record, ...]:
    """Return the records that a real lab writes for a command, from `since_ms` on."""
    lab = ScriptedLab(1)
    lab.perform(command)
    records = lab.records
    records[0] = records[0]._replace(event=records[0].event._replace(runtime="process"))
    return tuple(
        r._replace(at_ms=since_ms + 1 + r.at_ms - records[0].at_ms) for r in records
    )


@pytest.mark.parametrize("written", ["", "{", "[]", '{"exercise": "first-quorum"}'])
def test_damaged_attempt_gives_a_one_line_error(written: str) -> None:
    attempt_state, _ = starting.begin(START_OPTIONS)
    (attempt_state.folder / "attempt.json").write_text(written)
    with pytest.raises(LabError) as caught:
        storage.current()
    assert caught.value.code == CONFLICT
    _, is_new = starting.begin(START_OPTIONS._replace(again=True))
    assert is_new


def test_journal_without_a_step_is_reported_as_damaged() -> None:
    attempt_state, _ = starting.begin(START_OPTIONS)
    (attempt_state.folder / "lab.jsonl").write_text("")
    with pytest.raises(LabError):
        attempt.step_of(storage.current())


def test_user_exercise_folder_takes_precedence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    own_folder = tmp_path / "own"
    own_folder.mkdir()
    (own_folder / "small.yaml").write_text(VALID_EXERCISE, encoding="utf-8")
    (own_folder / "kill-leader.yaml").write_text(
        VALID_EXERCISE.replace("id: small", "id: kill-leader"), encoding="utf-8"
    )
    shipped_count = len(library.files())
    monkeypatch.setenv("LABCTL_EXERCISES", str(own_folder))
    assert library.path_of("small") == own_folder / "small.yaml"
    assert library.find("kill-leader").title.en == "Small"
    assert len(library.files()) == shipped_count + 1
    attempt_state, _ = starting.begin(
        START_OPTIONS._replace(name=str(own_folder / "small.yaml"))
    )
    assert storage.current().exercise == attempt_state.exercise


@pytest.mark.parametrize(
    ("do", "sids"),
    [
        ("labctl up", (1, 2, 3)),
        ("labctl up --nodes=2 --observers 1", (1, 2, 3)),
        ("labctl up --nodes {count}", ()),
        ("labctl up --nodes 999999999999", ()),
        ("labctl up --config 'a b", ()),
        ("labctl kill 2", ()),
    ],
)
def test_step_knows_the_server_ids_of_its_lab(do: str, sids: tuple[int, ...]) -> None:
    step = library.find("first-quorum").steps[0]
    assert step._replace(do=(do,)).started_sids == sids


@pytest.mark.parametrize("expected_text", ["", " ", "the tall one", "9", "0", "n4"])
def test_missing_prediction_error_shows_the_expected_answer_format(
    expected_text: str,
) -> None:
    starting.begin(START_OPTIONS._replace(student=""))
    with pytest.raises(LabError) as caught:
        student.predict(expected_text, "", Console("en"))
    assert caught.value.code == USAGE
    assert caught.value.hint is not None
    explanation = text(caught.value.hint, "en")
    assert explanation.startswith("the servers are n1, n2, n3: labctl ex predict N;")
    assert "PredictionLocked" not in str(storage.current().journal)


def test_new_attempt_is_the_one_that_later_commands_read(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its exercise is named by a relative path, which only `ex start` can resolve."""
    (tmp_path / "own.yaml").write_text(VALID_EXERCISE, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    started, _ = starting.begin(START_OPTIONS._replace(name="own.yaml"))
    monkeypatch.chdir(tmp_path.parent)
    assert started.exercise.folder == tmp_path
    assert started == storage.current()
