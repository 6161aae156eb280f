"""The class page counts a question's answers by meaning, across the cases."""

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.exercises.load import load
from labctl.classroom.grader.grading import Graded
from labctl.classroom.lint.lint import perform
from labctl.classroom.reports import page
from labctl.classroom.reports.histograms import histograms
from labctl.classroom.scoring.marking import mark
from labctl.classroom.scoring.predictions import predicted
from tests.support.messages import wording


def student(size, answer):
    """Return the result of a student who starts `size` servers in first-quorum."""
    path = library.path_of("first-quorum")
    cases = (load(path, case=number) for number in range(load(path).cases))
    exercise = next(case for case in cases if case.steps[0].started_sids[-1] == size)
    exercise = exercise._replace(steps=exercise.steps[:1])
    records = perform(exercise, 1)
    records = predicted(exercise, records, {}, ("in-order", "leader", str(answer)))
    name = f"s{size}-{answer}"
    return Graded(f"{name}.sub.gz", name, exercise.id, mark(exercise, records, 1), None)


@pytest.mark.system
def test_answers_of_all_cases_are_grouped_as_right_or_by_misconception():
    right = [student(3, 2), student(5, 3), student(6, 4)]
    highest_id = [student(3, 3), student(5, 5)]
    unlisted = [student(5, 2), student(6, 5)]
    graded = [*right, *highest_id, *unlisted, student(6, 1)]
    (histogram,) = histograms(graded, "en")
    bars = [(x.students, x.answers, x.passed, x.reply[:14]) for x in histogram.bars]
    assert bars == [
        (3, ("n2", "n3", "n4"), True, wording("grade.page.cases")[:14]),
        (2, ("n2", "n5"), False, ""),
        (2, ("n3", "n5"), False, "The highest id"),
        (1, ("n1",), False, "Starting first"),
    ]
    markup = page.render(graded, "en")
    assert markup.count("<h3>") == 1
    assert markup.count(wording("grade.page.right")) == 1
    assert markup.count(wording("grade.page.wrong")) == 3


def test_wrong_answers_stay_apart_if_everybody_has_the_same_right_one():
    (histogram,) = histograms([student(6, 2), student(6, 3)], "en")
    assert [bar.answers for bar in histogram.bars] == [("n2",), ("n3",), ("n4",)]


@pytest.mark.system
def test_the_right_answers_have_a_bar_even_if_nobody_gave_one():
    (histogram,) = histograms([student(6, 2)], "en")
    assert histogram.bars[-1] == (0, ("n4",), True, "")
    (histogram,) = histograms([student(3, 1), student(6, 1)], "en")
    assert histogram.bars[-1] == (0, ("n2", "n4"), True, wording("grade.page.cases"))


@pytest.mark.system(in_quick=["en"])
@pytest.mark.parametrize("lang", ["en", "zh"])
def test_question_leaves_out_the_values_that_differ_between_students(lang):
    path = library.path_of("session-expiry")
    graded = []
    for case in (0, 1):
        exercise = load(path, case=case)
        exercise = exercise._replace(steps=exercise.steps[1:2])
        records = perform(exercise, 1)
        records = predicted(exercise, records, mark(exercise, records, 1).variables)
        marks = mark(exercise, records, 1)
        graded.append(Graded(f"{case}.sub.gz", f"s{case}", exercise.id, marks, None))
    granted, _ = histograms(graded, lang)
    assert (
        granted.question
        == {
            "en": "It asks for a timeout of … ms. How many ms does it get?"
            " A tick is 2000 ms.",
            "zh": "它申请的超时是 … 毫秒，实际得到多少毫秒？一个 tick 是 2000 毫秒。",
        }[lang]
    )
