"""New attempts earn their points by predicting; others keep the scale they began on."""

import json
import shutil
from unittest.mock import patch

import pytest

from labctl.base.shipped import SHIPPED
from labctl.classroom.attempts import storage, submission
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import split_commands
from labctl.classroom.exercises.scale import on_current_scale
from labctl.classroom.grader import rerun
from labctl.classroom.lint.lint import perform
from labctl.classroom.lint.paster import paster_marks
from labctl.classroom.scoring.marking import PREDICTION, mark
from labctl.classroom.scoring.predictions import predicted, wrong_answer
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.handing_in import hand_in, performed_cases, solved
from tests.support.messages import says

PASTER_PERCENT_MAX = 35
FIRST_STEP = ("ex start first-quorum", "ex predict 2", "up")
SIMULATED = [
    (path.stem, variant)
    for path in library.files()
    if library.find(path.stem).can_be_simulated and not library.find(path.stem).files
    for variant in ("", *(entry.id for entry in library.find(path.stem).variants))
]


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox(seed=1) as sandbox:
        yield sandbox


def run(sandbox, *lines):
    for line in lines:
        result = sandbox.run(line)
        assert result.code == 0, (line, result.out, result.err)
    return result.out


def graded(sandbox, *options):
    run(sandbox, "ex submit -o work.sub.gz")
    report = run(sandbox, ["grade", "work.sub.gz", "--json", *options])
    (work,) = json.loads(report)["submissions"]
    return work["score"], work["max_score"]


def copy_as_own(name, folder, monkeypatch):
    folder.mkdir()
    shutil.copy(library.path_of(name), folder)
    for archived in SHIPPED.glob(f"conf/exercises/archive/*/{name}.yaml"):
        (folder / "archive" / archived.parent.name).mkdir(parents=True)
        shutil.copy(archived, folder / "archive" / archived.parent.name)
    monkeypatch.setenv("LABCTL_EXERCISES", str(folder))


@pytest.mark.slow
@pytest.mark.full(in_system=["kill-leader-*", "stale-read-*", "bug-*"])
@pytest.mark.parametrize(("name", "variant"), SIMULATED)
def test_pasting_earns_little_and_understanding_earns_all(name, variant):
    for exercise, records in performed_cases(name, variant):
        pasted = paster_marks(exercise, 1, records)
        predictions = [item for item in pasted.marks if item.kind == PREDICTION]
        assert all(item.predicted and not item.passed for item in predictions)
        assert 0 < pasted.percent <= PASTER_PERCENT_MAX, exercise.case
        understood = predicted(exercise, records, mark(exercise, records, 1).variables)
        assert mark(on_current_scale(exercise), understood, 1).percent == 100


@pytest.mark.slow
@pytest.mark.parametrize("student", ["Ada", "Bo"])
def test_pasting_without_repairing_the_files_earns_little(sandbox, student):
    run(sandbox, f"ex start broken-ensemble --student {student}")
    with sandbox.entered():
        active = storage.current()
    variables = {**active.exercise.variables_for(active.seed), "files": active.files}
    for step in active.exercise.steps:
        for question in step.questions:
            run(sandbox, ["ex", "predict", wrong_answer(question, variables)])
        for command in split_commands(step.do, variables):
            sandbox.run(command[1:])
        run(sandbox, "ex next --skip")
    score, most = graded(sandbox)
    assert 100 * score / most <= PASTER_PERCENT_MAX


def test_commands_of_the_java_exercise_carry_a_small_share():
    steps = on_current_scale(library.find("which-is-java")).steps
    commands = sum(check.points for step in steps for check in step.checks)
    predictions = sum(question.points for step in steps for question in step.questions)
    assert 100 * commands / (commands + predictions) <= PASTER_PERCENT_MAX


@pytest.mark.parametrize("name", ["broken-ensemble", "write-rules", "write-recipes"])
def test_real_work_keeps_its_points_and_its_hint_costs(name):
    exercise = library.find(name)
    assert on_current_scale(exercise).steps == exercise.steps


def test_commands_of_a_step_earn_one_point_here_and_in_a_rerun(sandbox):
    assert "1 of 3 points in this step" in run(
        sandbox, "ex start first-quorum", "ex predict 1", "up", "ex check"
    )
    assert graded(sandbox) == graded(sandbox, "--rerun") == (1, 6)


def test_the_point_of_a_step_needs_all_of_its_checks():
    exercise = library.find("first-quorum")
    step = exercise.steps[0]
    failing = step.checks[0]._replace(form={"eventually": {"event": "NodeEnded"}})
    passing = step.checks[-1]._replace(needs=())
    exercise = exercise._replace(steps=(step._replace(checks=(failing, passing)),))
    records = perform(exercise, 1)
    assert mark(exercise, records, 1).score == passing.points
    assert mark(on_current_scale(exercise), records, 1).score == 0


def test_own_exercise_keeps_its_points(sandbox, tmp_path, monkeypatch):
    copy_as_own("first-quorum", tmp_path / "own", monkeypatch)
    assert "hint costs 0.5 points" in run(sandbox, *FIRST_STEP[:2])
    run(sandbox, "up")
    assert graded(sandbox) == (5, 10)
    assert "scale" not in run(sandbox, "grade work.sub.gz")


def test_submission_cannot_rescale_an_own_exercise(sandbox, tmp_path, monkeypatch):
    run(sandbox, *FIRST_STEP, "ex submit -o work.sub.gz")
    copy_as_own("first-quorum", tmp_path / "own", monkeypatch)
    row = " ".join(run(sandbox, "grade work.sub.gz").split())
    assert "5 of 10" in row
    assert "marked by your file's points" in row


def test_gradebook_of_a_class_on_both_scales_has_one_maximum(sandbox, tmp_path):
    run(sandbox, *FIRST_STEP, "ex submit --student Bo -o in/bo.sub.gz")
    records = solved("first-quorum", "Ada", ("in-order", "leader", "1"))
    hand_in(tmp_path / "in", "first-quorum", "Ada", records)
    (tmp_path / "roster.csv").write_text("Name\nAda\nBo\n", encoding="utf-8")
    output = " ".join(run(sandbox, "grade in --roster roster.csv -o out.csv").split())
    _, ada, bo = (tmp_path / "out.csv").read_text(encoding="utf-8").splitlines()
    assert (ada.split(",")[1], bo.split(",")[1]) == ("8", "5")  # of 10; Bo has 3 of 6
    assert "marked on the old scale; 66.7 % on the current one" in ada
    assert "scale" not in bo
    assert "different maximums (6, 10)" in output
    assert "every score is scaled to 10" in output


def test_remark_on_the_old_scale_counts_only_what_a_rerun_confirms(sandbox, tmp_path):
    records = solved("first-quorum", "Ada", ("in-order", "leader", "1"))
    marks = mark(library.find("first-quorum"), records, 1)
    refuted = marks._replace(
        marks=tuple(
            item._replace(passed=False, score=0)
            if item.id == "together/leader"
            else item
            for item in marks.marks
        )
    )
    hand_in(tmp_path, "first-quorum", "Ada", records)
    with patch.object(rerun, "rerun", return_value=rerun.Rerun(refuted, None)):
        row = run(sandbox, "grade first-quorum-Ada.sub.gz --rerun")
    assert "60 %" in row
    assert "old scale; 33.3 % on the current one" in row


@pytest.mark.parametrize("scale", [0, 3, "2"])
def test_unknown_scale_is_refused(sandbox, tmp_path, scale):
    run(sandbox, *FIRST_STEP, "ex submit -o work.sub.gz")
    work = submission.read(tmp_path / "work.sub.gz")
    changed = work._replace(origin=work.origin._replace(scale=scale))
    with pytest.raises(submission.Refused, match="head"):
        submission.parse(submission.pack(changed))


@pytest.mark.system
def test_lint_prints_what_a_paster_earns(sandbox):
    run(sandbox, "ex new demo")
    assert says(run(sandbox, "ex lint demo.yaml --seeds 1"), "lint.paster", percent=20)


def test_paster_runs_the_listed_commands_and_not_the_solution():
    exercise = library.find("first-quorum")
    first, second = exercise.steps
    second = second._replace(do=("labctl kill 9", "labctl status"), solve=second.do)
    exercise = exercise._replace(steps=(first, second))
    assert paster_marks(exercise, 1, perform(exercise, 1)).score == 1


@pytest.mark.system(in_quick=["detour0"])
@pytest.mark.parametrize(
    "detour",
    [(), ("ex retry --yes",), ("kill 1", "undo"), ("ex start next-leader --again",)],
)
def test_viewing_the_solution_of_a_level_gives_up_its_points(sandbox, detour):
    run(sandbox, "ex start next-leader")
    refused = sandbox.run("ex solve")
    assert "gives up all of this level's points" in refused.err
    assert "kill 2" not in refused.out
    assert "gives up all" in run(sandbox, "ex solve --yes")
    assert "The solution was viewed" in run(sandbox, *detour, "kill 2", "ex check")
    assert graded(sandbox) == graded(sandbox, "--rerun") == (0, 5)


@pytest.mark.system
def test_solved_level_keeps_its_points_when_the_solution_is_viewed(sandbox):
    run(sandbox, "ex start next-leader", "kill 2")
    assert says(run(sandbox, "ex solve --yes"), "level.solve.sure.solved")
    assert graded(sandbox) == graded(sandbox, "--rerun") == (5, 5)
    assert says(run(sandbox, "ex start next-leader --again"), "level.solution-seen")
