"""A submission is never marked by a file that has changed since it was begun."""

import gzip
import json
import random
import re
import shutil
from pathlib import Path

import pytest

from labctl.classroom.attempts import submission as submissions
from labctl.classroom.exercises import library
from labctl.classroom.exercises.validation import validate_file
from labctl.core.execution.sandbox import Sandbox
from node import VERSION
from tests.labctl.classroom.own_exercise import (
    EXERCISE,
    exercise_data,
    graded,
    ok,
    save,
    submission,
)
from tests.support.seeds import fresh_seeds

SCORE = (4.5, 5)
WORK = "ana.sub.gz"


@pytest.fixture(scope="module")
def content(tmp_path_factory):
    return submission(tmp_path_factory.mktemp("student"), "Ana")


@pytest.fixture
def folder(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_EXERCISES", str(tmp_path / "own"))
    return save(tmp_path / "own", EXERCISE).parent


@pytest.fixture
def box(content, folder, monkeypatch):
    monkeypatch.chdir(folder.parent)
    with Sandbox() as box:
        Path(WORK).write_bytes(content)
        yield box


def score(entry):
    assert entry["refused"] is None
    return entry["score"], entry["max_score"]


def copy_id(entry):
    return re.search(r"\(copy (\w+)\)", entry["refused"])[1]


def rewrite(**fields):
    work = submissions.read(Path(WORK))._replace(**fields)
    submissions.save(Path(WORK), submissions.pack(work))


def places(value):
    """Yield every (container, key) of a file's data."""
    if isinstance(value, dict | list):
        for key in list(value) if isinstance(value, dict) else range(len(value)):
            yield value, key
            yield from places(value[key])


def edit_at_random(data, rng):
    container, key = rng.choice(list(places(data)))
    value = container[key]
    if rng.random() < 0.2:
        del container[key]
    elif isinstance(value, list) and value:
        value.insert(rng.randrange(len(value) + 1), rng.choice(json_copy(value)))
        rng.shuffle(value)
    elif isinstance(value, int | float):
        container[key] = value + rng.choice([1, 2])
    elif isinstance(value, str):
        words = [value + "x", "labctl/v2", "kept", "lost", "/b", "labctl kill 2", "1"]
        container[key] = rng.choice(words)


def json_copy(data):
    return json.loads(json.dumps(data))


@pytest.mark.system(in_quick=["0"])
@pytest.mark.parametrize("seed", [*range(4), *fresh_seeds(100)])
def test_random_edit_keeps_the_score_or_is_declined_until_it_is_accepted(
    box, folder, seed
):
    rng = random.Random(seed)
    outcomes = []
    while len(outcomes) < 8:
        data = exercise_data()
        for _ in range(rng.randint(1, 3)):
            edit_at_random(data, rng)
        shutil.rmtree(folder)
        if validate_file(save(folder, data))[0]:
            continue
        entry = graded(box, WORK)
        outcomes.append(entry["refused"])
        if entry["refused"]:
            assert "a version of mine that you do not have" in entry["refused"], data
            assert score(graded(box, WORK, "--accept", copy_id(entry))) == SCORE, data
            entry = graded(box, WORK)
        assert score(entry) == SCORE, data


def test_change_of_wording_costs_nothing(box, folder):
    data = exercise_data()
    data |= {"title": {"zh": "多一台"}, "minutes": 3, "concepts": ["leader"]}
    (step,) = data["steps"]
    step["expect"][0] |= {"say": "Saved", "rule": "A new rule.", "points": 1}
    step["hints"][0]["en"] = "Count again."
    step["predict"][1]["options"][0]["en"] = step["predict"][1]["answer"] = "Yes"
    save(folder, data)
    entry = graded(box, WORK)
    assert (score(entry), entry["release"]) == (SCORE, VERSION)
    assert "A new rule." in entry["results"][-1]["rationale"]


def test_swapping_the_labels_that_an_answer_names_is_not_wording(box, folder):
    data = exercise_data()
    kept, lost = data["steps"][0]["predict"][1]["options"]
    kept["en"], lost["en"] = lost["en"], kept["en"]
    save(folder, data)
    assert graded(box, WORK)["refused"]


def test_archived_version_is_found_whatever_its_number(box, folder):
    save(folder / "archive/v1", EXERCISE.replace("points: 3", "points: 7"))
    save(folder / "archive/v2", EXERCISE)
    save(folder, EXERCISE.replace("points: 3", "points: 9"))
    entry = graded(box, WORK)
    assert (score(entry), entry["version"]) == (SCORE, 2)


def test_copy_that_a_student_edited_is_shown_and_not_used(box, folder):
    rewrite(copy=EXERCISE.replace("points: 3", "points: 30"))
    result = box.run(["grade", WORK])
    assert result.code == 9
    assert re.search(r"^ +\+.*points: 30", result.out, re.MULTILINE)
    assert " of " not in result.out.replace("version of", "")
    assert box.run(["grade", WORK, "--accept", "0" * 16]).error
    assert not (folder / "archive").exists()
    assert score(graded(box, WORK, "--regrade")) == SCORE


@pytest.mark.parametrize(
    "copy",
    ["[" * 200_000, "id: mine", "\0", f"{EXERCISE}# {'{a}' * 50_000}"],
    ids=range(4),
)
def test_copy_that_is_no_exercise_is_refused(box, copy):
    rewrite(copy=copy)
    assert "copy of the exercise cannot be read" in graded(box, WORK)["refused"]


def test_accepting_twice_archives_once(box, folder):
    save(folder, EXERCISE.replace("points: 3", "points: 9"))
    name = copy_id(graded(box, WORK))
    for _ in range(2):
        assert score(graded(box, WORK, "--accept", name)) == SCORE
    (archived,) = folder.glob("archive/*/*")
    assert archived.read_text(encoding="utf-8") == EXERCISE


def test_regrade_applies_a_corrected_answer_to_the_case_that_was_done(box, folder):
    data = exercise_data()
    data["steps"][0]["predict"][1]["answer"] = "lost"
    for victim in range(4, 9):
        data["cases"].append({"victim": victim})
        save(folder, data)
        assert score(graded(box, WORK, "--regrade")) == (3.5, 5)
    assert "regraded by version 1" in ok(box, "grade", WORK, "--regrade")


@pytest.mark.parametrize(
    "options", [(), ("-o", "pages/"), ("--roster", "class.csv", "-o", "grades.csv")]
)
def test_regrade_names_the_archived_file_that_it_uses(box, folder, options):
    archived = save(folder / "archive/v1", EXERCISE)
    save(folder, EXERCISE.replace("[/a, /b, /c]", "[/d]"))
    Path("class.csv").write_text("name,email\nAna,ana@example.org\n")
    result = box.run(["grade", WORK, "--regrade", *options])
    assert result.code == 0
    assert (result.out + result.err).count(f"marked by {archived}") == 1


def test_regrade_declines_a_file_that_asks_for_something_else(box, folder):
    save(folder, EXERCISE.replace("[/a, /b, /c]", "[/d]"))
    assert "cannot be regraded" in graded(box, WORK, "--regrade")["refused"]


def test_attempt_goes_on_with_the_version_that_it_began_with(box, folder):
    ok(box, "ex", "start", "mine", "--student", "Bo")
    save(folder, EXERCISE.replace("Who leads?", "Who is leader?"))
    assert "Who is leader?" in ok(box, "ex", "show")
    save(folder, EXERCISE.replace("points: 3", "points: 9"))
    assert "has changed since you began" in ok(box, "ex", "start", "mine")
    assert "0 of 5" in ok(box, "ex", "submit", "-o", "bo.sub.gz")
    assert submissions.read(Path("bo.sub.gz")).copy == EXERCISE
    ok(box, "ex", "start", "mine", "--again")
    assert "0 of 11" in ok(box, "ex", "submit", "-o", "bo.sub.gz")


def test_changed_copy_of_a_bundled_exercise_cannot_be_accepted(box):
    ok(box, "ex", "start", "first-quorum")
    ok(box, "ex", "submit", "-o", WORK)
    rewrite(copy=library.find("first-quorum").source.replace("points: 2", "points: 9"))
    result = box.run(["grade", WORK])
    assert (result.code, "--accept" in result.out) == (9, False)
    assert "is not the bundled one" in result.out


def test_submission_without_a_copy_says_that_it_cannot_be_verified(box):
    rewrite(copy="", release="")
    assert graded(box, WORK)["release"] is None
    assert "kept no copy" in ok(box, "grade", WORK)


def test_another_release_is_remarked_on(box):
    rewrite(release="9.1")
    assert "begun with release 9.1" in ok(box, "grade", WORK)


def test_older_grader_refuses_a_submission_with_a_copy(content):
    assert json.loads(gzip.decompress(content).splitlines()[0])["submission"] > 5


def test_copy_is_compared_with_the_version_that_is_closest_to_it(box, folder):
    older = save(folder / "archive/v1", EXERCISE.replace("points: 3", "points: 7"))
    save(folder, older.read_text().replace("[/a, /b, /c]", "[/d]"))
    shown = box.run(["grade", WORK]).out
    assert str(older) in shown
    assert "[/d]" not in shown


@pytest.mark.system(in_quick=["table"])
@pytest.mark.parametrize(
    "options",
    ["", "--json", "-o pages/", "--roster class.csv", "--only one/written"],
    ids=["table", "json", "pages", "roster", "only"],
)
def test_correction_that_was_not_applied_is_named_in_every_report(box, folder, options):
    save(folder / "archive/v1", EXERCISE)
    save(folder, EXERCISE.replace("answer: It is", "answer: lost"))
    Path("class.csv").write_text("name,email\nAna,ana@example.org\n")
    for flags in ((), ("--regrade",)):
        result = box.run(["grade", WORK, *options.split(), *flags])
        assert ("would change 1 score" in result.out + result.err) == (not flags)


def test_newer_version_is_named_only_if_it_changes_the_score(box, folder):
    save(folder / "archive/v1", EXERCISE)
    save(folder, EXERCISE.replace("op: create, ", ""))
    assert "regrade" not in ok(box, "grade", WORK)
    save(folder, EXERCISE.replace("answer: It is", "answer: lost"))
    assert "--regrade would give 3.5 of 5" in box.run(["grade", WORK]).out
    assert graded(box, WORK)["with_regrade"]["score"] == 3.5


def with_question(answer, suffix=""):
    """Return the exercise with this answer, and `suffix` added to the question."""
    data = exercise_data()
    question = data["steps"][0]["predict"][1]
    question["answer"] = answer
    question["ask"] += suffix
    return data


@pytest.mark.parametrize("suffix", [" And after a crash?", "2"])
def test_reworded_question_with_another_answer_regrades_nobody(box, folder, suffix):
    save(folder, with_question("lost", suffix))
    assert "cannot be regraded" in graded(box, WORK, "--regrade")["refused"]


def test_new_question_with_the_old_answer_undoes_no_correction(box, folder):
    save(folder / "archive/v1", EXERCISE)
    corrected = save(folder / "archive/v2", with_question("lost"))
    save(folder, with_question("kept", " And after a crash?"))
    output = ok(box, "grade", WORK, "--regrade")
    assert "3.5 of 5" in output
    assert f"marked by {corrected}" in output
    save(folder, with_question("lost", " Think first."))
    assert "regraded by version 3" in ok(box, "grade", WORK, "--regrade")


def test_typo_that_is_corrected_with_the_answer_regrades_and_is_shown(box, folder):
    save(folder, with_question("lost", "s"))
    output = ok(box, "grade", WORK, "--regrade")
    assert "3.5 of 5" in output
    assert "the student read" in output


@pytest.mark.parametrize(("answer", "count"), [("lost", 1), ("kept", 0)])
def test_feedback_mentions_a_correction(box, folder, answer, count):
    save(folder, with_question(answer))
    ok(box, "grade", WORK, "--regrade", "-o", "pages/")
    page = Path("pages/ana.html").read_text(encoding="utf-8")
    assert page.count("corrected this exercise") == count
    assert page.count("corrected the answer") == count


def test_attempt_that_was_begun_by_file_is_resumed_by_id(box, folder, monkeypatch):
    monkeypatch.delenv("LABCTL_EXERCISES")
    path = str(folder / "mine.yaml")
    ok(box, "ex", "start", path, "--student", "Bo")
    assert ok(box, "ex", "start", "mine") == ok(box, "ex", "start", path)
    ok(box, "ex", "start", "mine", "--again")
