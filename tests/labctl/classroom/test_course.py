"""The course pages agree with the exercise files that they describe."""

import re
from itertools import groupby
from pathlib import Path

import pytest
import yaml

from labctl.classroom.exercises import library, reading
from labctl.classroom.exercises.course import CHAPTER_OF, OPTIONAL, next_exercise
from labctl.classroom.exercises.names import id_of, public_name
from labctl.classroom.levels.level_map import level_ids
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.handing_in import hand_in, solved
from tests.support.messages import pattern_of

ROOT = Path(__file__).parents[3]
COURSE_DIR = ROOT / "docs" / "course"
EXERCISES = {public_name(path.stem) for path in ROOT.glob("conf/exercises/*.yaml")}
CHAPTERS = {
    int(path.name.partition("-")[0]): path
    for path in sorted(COURSE_DIR.glob("[0-9]*.md"))
    if ".zh" not in path.suffixes
}
SUFFIXES = (".md", ".zh.md")

every_language = pytest.mark.parametrize("suffix", SUFFIXES)


@every_language
def test_plans_schedule_every_exercise_and_the_levels_of_the_chapters(suffix) -> None:
    text = (ROOT / f"docs/teaching/planning{suffix}").read_text(encoding="utf-8")
    _, week, units, _, programming, misconceptions, _ = text.split("\n## ")
    name_pattern = re.compile(r"`([a-z-]+)`")
    assert set(name_pattern.findall(units)) - set(level_ids()) == set(EXERCISES)
    code_exercises = {path.stem for path in ROOT.glob("conf/exercises/code/*.yaml")}
    assert set(name_pattern.findall(programming)) == code_exercises
    for chapter in ("03-election", "05-recovery", "06-partitions"):
        page = (COURSE_DIR / f"{chapter}{suffix}").read_text(encoding="utf-8")
        (level,) = set(re.findall(r"ex start ([a-z-]+)", page)) & set(level_ids())
        assert f"`{level}`" in week
        assert f"`{level}`" in units
    assert set(name_pattern.findall(misconceptions)) - {"misconceptions"} < set(
        EXERCISES
    )


@every_language
def test_chapter_on_config_files_shows_the_first_sample_config(suffix: str) -> None:
    page = (COURSE_DIR / f"02-three-config-files{suffix}").read_text(encoding="utf-8")
    (excerpt,) = re.findall(r"```text\n(.*?)```", page, re.DOTALL)
    assert excerpt.split() == (ROOT / "conf/zoo_sample1.cfg").read_text().split()


@every_language
@pytest.mark.parametrize("number", range(2, 14))
def test_chapter_begins_with_a_prediction_and_starts_an_exercise(number, suffix):
    text = CHAPTERS[number].with_suffix(suffix).read_text(encoding="utf-8")
    exercise_ids = re.findall(r"\$ labctl ex start (\S+)\n```", text)
    assert exercise_ids  # and shows no local paths
    assert set(exercise_ids) <= set(EXERCISES)
    assert re.findall("^## (.*)", text, re.MULTILINE)[0] in ("Predict", "先预测")


def test_next_exercise_follows_the_chapters_and_then_offers_the_rest():
    code_files = library.code_files()
    exercises = [library.find(str(path)) for path in library.files() + code_files]
    order = []
    while exercise := next_exercise(exercises, (), set(order)):
        order.append(exercise.id)
    assert sorted(map(public_name, order)) == sorted(
        [*EXERCISES, *(path.stem for path in code_files)]
    )
    required = [name for name in CHAPTER_OF if name not in OPTIONAL]
    for name in required:
        page = CHAPTERS[CHAPTER_OF[name]].read_text(encoding="utf-8")
        assert public_name(name) in page.partition("## Exercise")[2]
    numbers = [CHAPTER_OF[name] for name in order[: len(required)]]
    assert [number for number, _ in groupby(numbers)] == list(CHAPTERS)[1:]
    after_lesson = next_exercise(exercises, (), {"first-quorum", "kill-leader"})
    assert CHAPTER_OF[after_lesson.id] == 4


def test_every_exercise_is_listed_after_those_that_it_requires():
    exercises = library.summaries()
    order = [exercise.id for exercise in exercises]
    assert order == list(CHAPTER_OF)
    for number, exercise in enumerate(exercises):
        assert set(map(id_of, exercise.requires)) <= set(order[:number])


def block(page: Path, kind: str, after_text: str = "") -> str:
    text = page.read_text(encoding="utf-8")
    return re.findall(
        rf"```{kind}\n(.*?)```", text[text.index(after_text) :], re.DOTALL
    )[0]


def run(sandbox: Sandbox, console: str) -> list[str]:
    return [
        sandbox.run(line).out for line in re.findall(r"^\$ (.*)", console, re.MULTILINE)
    ]


@pytest.mark.system(in_quick=["2-leader n3"])
@pytest.mark.parametrize(
    ("chapter", "answer"),
    [
        (2, "leader n3"),
        (3, "leader n4"),
        (4, "/x = 1"),
        (5, "/x = 1"),
        (6, "leader n3"),
        (7, "/master = A"),
        (8, "n-0000000000  n-0000000002"),
        (9, "BAD_VERSION"),
        (11, "leader n3"),
        pytest.param(12, pattern_of("verdict.yes"), id="12-quorum"),
    ],
)
def test_extra_problem_of_each_chapter_gives_its_documented_answer(chapter, answer):
    page = CHAPTERS[chapter]
    commands = block(page, "console", "## A new case")
    if not commands.startswith("$ labctl up"):  # it goes on with the chapter's lab
        commands = page.read_text(encoding="utf-8").partition(commands)[0] + commands
    with Sandbox(seed=1) as sandbox:
        assert re.search(answer, run(sandbox, commands)[-2])


def test_first_example_on_the_exercises_page_earns_full_marks(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox(seed=1) as sandbox:
        assert (
            "(100 %)"
            in run(sandbox, block(ROOT / "docs/course/exercises.md", "console"))[-1]
        )


@pytest.mark.system
def test_notebook_cell_and_github_workflow_give_partial_marks(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    page = ROOT / "docs/teaching/grading.md"
    records = solved("kill-leader", "a|b", ("equal", "next", "1"))
    file = hand_in(Path("handed-in"), "kill-leader", "a|b", records)
    step = yaml.safe_load(block(page, "yaml"))["jobs"]["grade"]["steps"][-2]
    with Sandbox(seed=1) as sandbox:
        sandbox.run(step["run"])
    row = Path("grades.md").read_text().splitlines()[-1]
    assert row.startswith(r"| a\|b |")
    assert row.endswith(" equal/next |")
    file.rename("work.sub.gz")
    setup, result = block(page, "python").split("\n\n")
    names = {}
    exec(setup, names)
    assert 5 < eval(result, names) < 10


@pytest.mark.parametrize("folder", [".", "conf"])
def test_path_of_an_exercises_chapter_opens_from_any_folder(folder, monkeypatch):
    monkeypatch.chdir(ROOT / folder)
    page = reading.pages("en")[CHAPTER_OF["first-quorum"]]
    assert Path(page).samefile(CHAPTERS[2])


def test_lab_without_chapters_names_none(tmp_path, monkeypatch):
    (tmp_path / "questions.md").touch()  # as in a browser
    monkeypatch.setattr(reading, "_COURSE_DIR", tmp_path)
    exercise = library.find("first-quorum")
    assert reading.pages("en") == {}
    assert reading.sections_for(exercise, "en") == []
