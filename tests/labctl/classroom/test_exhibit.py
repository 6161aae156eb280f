"""`ex look` and `ex reveal` on third-party logs and on runs with a planted bug."""

import re
from typing import Any

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.text import CATALOG
from labctl.classroom.attempts import attempt, exhibit, starting, storage
from labctl.classroom.attempts.starting import StartOptions
from labctl.classroom.exercises import library
from labctl.classroom.journal import LogChange, LogRead, RunJudged
from simulator.bugs.plant import BUGS

pytestmark = pytest.mark.slow
BUG_EXERCISES = ("bug-counting", "bug-replicas", "bug-sessions")


def begin_attempt(name: str, student: str = "ada") -> attempt.Attempt:
    attempt_state, _ = starting.begin(
        StartOptions(name, "", student, "default", again=True)
    )
    return attempt_state


def journal_events(kind: type) -> list[Any]:
    return [r.event for r in storage.current().journal if isinstance(r.event, kind)]


def test_log_exercise_shows_the_raw_log_and_then_explains_it(
    capsys: pytest.CaptureFixture[str],
) -> None:
    begin_attempt("read-the-log")
    exhibit.show_exhibit(Console("en"))
    assert "  16  [QuorumPeer[myid=2]" in capsys.readouterr().out
    assert not journal_events(LogRead)
    exhibit.reveal_exhibit(Console("en"))
    assert "▲ LEADING" in capsys.readouterr().out
    (read,) = journal_events(LogRead)
    assert read[:3] == ("started", ("article.log",), 27)
    leading = [c for c in journal_events(LogChange) if c.key == "leading"]
    assert [(c.node, c.line, c.why) for c in leading] == [(2, 16, "higher-id")]


@pytest.mark.full(in_system=["en-bug-sessions"])
@pytest.mark.parametrize("name", BUG_EXERCISES)
@pytest.mark.parametrize("lang", ["en", "zh"])
def test_bug_demonstration_does_not_reveal_the_bug_name(
    name: str, lang: str, capsys: pytest.CaptureFixture[str]
) -> None:
    drawn_bugs = set()
    for student in ("a", "b", "c", "d", "e", "f"):
        attempt_state = begin_attempt(name, student)
        drawn_bugs.add(attempt_state.exercise.variables_for(attempt_state.seed)["bug"])
        exhibit.show_exhibit(Console(lang))
        exhibit.reveal_exhibit(Console(lang))
        output = capsys.readouterr().out
        saved_text = (attempt_state.folder / "lab.jsonl").read_text()
        for bug in BUGS.values():
            assert bug.name not in output + saved_text
            assert CATALOG[f"bug.{bug.name}"][0] not in output + saved_text
        (judged_event,) = journal_events(RunJudged)
        assert judged_event.verdict in output.replace("\n", " ")
    assert drawn_bugs == set(attempt_state.exercise.choices["bug"])


def test_rule_broken_by_each_bug_is_an_answer_option() -> None:
    for name in BUG_EXERCISES:
        (step,) = library.find(name).steps
        (question,) = step.questions
        assert {run.breaks for run in step.simulated.values()} <= set(question.options)
        assert all(exhibit.broken_guarantee(run, 5) for run in step.simulated.values())


def test_look_fails_if_the_step_has_no_log_or_run_to_show() -> None:
    begin_attempt("first-quorum")
    for function in (exhibit.show_exhibit, exhibit.reveal_exhibit):
        with pytest.raises(LabError) as caught:
            function(Console("en"))
        assert caught.value.code == NO_MATCH


def test_exercise_files_are_filled_with_per_student_values() -> None:
    attempt_state = begin_attempt("broken-ensemble")
    variables = attempt_state.exercise.variables_for(attempt_state.seed)
    text = (attempt_state.files / "ensemble2" / "zoo2.cfg").read_text()
    assert f"dataDir={attempt_state.files}/ensemble2/data2\n" in text
    assert f"clientPort=24{variables['block']}2\n" in text
    assert "{" not in text
    myid = (attempt_state.files / "ensemble1" / "data3" / "myid").read_text()
    assert myid == f"{variables['twin']}\n"
    (attempt_state.files / "ensemble2" / "zoo2.cfg").write_text("mended")
    resumed_attempt, is_new = starting.begin(
        StartOptions("broken-ensemble", "", "", "default", again=False)
    )
    assert not is_new
    assert (resumed_attempt.files / "ensemble2" / "zoo2.cfg").read_text() == "mended"


@pytest.mark.parametrize(
    ("new", "field"),
    [("flaw: {pick: [", "vars.bug"), ("bug: {pick: [other, ", "simulated.other")],
)
def test_exercise_is_rejected_if_a_selectable_bug_has_no_run(tmp_path, new, field):
    source = library.path_of("bug-replicas").read_text(encoding="utf-8")
    path = tmp_path / "own.yaml"
    path.write_text(re.sub(r"bug:\s*\{pick: \[", new, source), encoding="utf-8")
    with pytest.raises(LabError, match=field):
        library.find(str(path))
