"""Every exercise earns full points by mouse, also after other labs and a reload."""

import json
import subprocess
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.classroom.exercises import folders, library
from labctl.classroom.grader.grading import grade
from labctl.core.execution.sandbox import Sandbox
from tests.browser.course import choose, settle
from tests.browser.exercises import answer, begin, follow, hand_in, run_commands
from tests.browser.solver import Edit, solve
from tests.browser.storage import saved_files
from tests.labctl.classroom.assignments.elections import EAGER
from tests.labctl.classroom.assignments.replications import ZAB
from tests.labctl.classroom.assignments.solutions import CORRECT_RULES
from tests.support.messages import says, wording
from tools.harness.browser.site import Reader, open_reader
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.browser, pytest.mark.site, pytest.mark.slow]

# Between them: quoted commands, a second lab, text fields, and logs without a lab.
CROSS_BROWSER_EXERCISES = ("kill-leader", "first-quorum", "read-the-log")
CASES = [
    *(("chromium", name) for name in folders.ids()),
    *(
        (browser_name, name)
        for browser_name in ("firefox", "webkit")
        for name in CROSS_BROWSER_EXERCISES
    ),
]
RECIPES_DIR = Path(__file__).parents[1] / "data" / "recipes" / "right"


@pytest.mark.full
@pytest.mark.long(
    in_full=["chromium-kill-leader", "firefox-read-the-log", "webkit-first-quorum"]
)
@pytest.mark.parametrize(("browser", "name"), CASES)
def test_browser_solution_of_each_exercise_earns_full_marks(
    browser, name, url, tmp_path
):
    with open_reader(browser, tmp_path) as reader:
        reader.visit(url)
        run_unrelated_lab(reader)
        reader.click("#to-exercises")
        follow(reader, f".exercise[data-id={name}]", "#student")
        reader.fill("#student", "Ada")
        click(reader, "#ex-begin")
        steps = solve(saved_state(reader), tmp_path / "solver")
        reloaded_step = steps[len(steps) // 2]
        for step in steps:
            for prediction in step.predictions:
                predict(reader, prediction)
            for edit in step.edits:
                repair(reader, edit)
            reader.run("#ex-run")
            if step is reloaded_step:
                reload(reader)
            run_commands(reader)
            if step is not steps[-1]:
                click(reader, "#ex-next")
        (heading,) = reader.texts("#card h2")
        submission = submit(reader, browser, tmp_path)
    with Sandbox() as box:
        result = box.run(["grade", str(submission), "--format", "json"])
    assert result.code == 0, result
    (marks,) = json.loads(result.out)["submissions"]
    assert (marks["student"], marks["percent"]) == ("Ada", 100), marks
    points = f"{marks['score']:g}"
    assert says(heading, "tab.ex.step", score=points, most=points)


@pytest.mark.full
@pytest.mark.long(in_full=["write-rules"])
@pytest.mark.parametrize("name", [path.stem for path in library.code_files()])
def test_browser_solution_of_a_code_exercise_earns_full_marks(name, url, tmp_path):
    steps = library.find(name).steps
    tracks = [step.checks[0].form["code"]["track"] for step in steps]
    with open_reader("chromium", tmp_path) as reader:
        reader.visit(url)
        run_unrelated_lab(reader)
        reader.click("#to-code")
        choose(reader, "#tracks", tracks[0])
        settle(reader)
        reader.click("#code-exercise summary")
        reader.fill("#code-student", "Ada")
        reader.click("#code-start")
        for index, track in enumerate(tracks):
            if track not in tracks[:index]:
                reader.paste("#source", solution_source(track))
                reader.click("#code-check")
                assert reader.texts("#lesson[data-status=passed]")
            if index == len(tracks) // 2:
                reader.reload()
            if index < len(tracks) - 1:
                reader.click("#code-next")
        reader.click("#code-submit")
        submission = reader.downloads / f"{name}-Ada.sub.gz"
        wait_for(submission.exists, "the download")
        (heading,) = reader.texts("#code-exercise summary")
    points = sum(check.points for step in steps for check in step.checks)
    assert says(heading, "tab.ex.step", score=f"{points:g}", most=f"{points:g}")
    assert grade(submission, Console("en")).score == points


@pytest.mark.full
def test_goal_and_level_are_shown_after_their_predictions(still_reader, url):
    reader = still_reader
    reader.visit(f"{url}#lab")
    begin(reader, "keep-writing")
    run_commands(reader)
    click(reader, "#ex-next")
    assert "/back" not in reader.texts("#card")[0]
    reader.type("ex predict 1")
    goal = f"{wording('label.goal')} A client creates /back"
    assert reader.texts("#card .goal")[0] == goal
    for line in ("start 2", 'do "create /back x"'):
        reader.type(line)
    reader.skip_playback()
    assert says(reader.texts("#card h2")[0], "tab.ex.step", score=6, most=6)

    begin(reader, "asking")
    click(reader, "#card .question button", 0)
    assert f"{wording('label.move')} labctl kill N" in reader.texts("#card .goal")[1]


def solution_source(track: str) -> str:
    servers = {
        "rules": CORRECT_RULES["reference"],
        "server-election": EAGER,
        "server-replication": ZAB,
    }
    if track in servers:
        return servers[track]
    quickest = {
        "counter": "list",
        "election": "one-znode",
        "fencing": "czxid",
        "lock": "transaction",
        "reader": "sync",
        "watcher": "loop",
    }
    return (RECIPES_DIR / f"{track}-{quickest[track]}.txt").read_text("utf-8")


def click(reader: Reader, selector: str, index: int = 0) -> None:
    """Click, and fail on a script error, which the page prints in its terminal."""
    reader.click(selector, index)
    messages = reader.texts("#screen pre:not([data-code])")
    assert [message for message in messages if message.startswith("✗")] == []


def run_unrelated_lab(reader: Reader) -> None:
    """Use the free-play lab first; its events must not affect the later exercise."""
    click(reader, "#to-lab")
    click(reader, ".server[data-key=n3]")
    click(reader, "[data-move=kill]")
    for line in ('do "create /a 1"', "kill leader", "start 3"):
        reader.type(line)
        assert reader.code == 0, reader.output
    assert reader.leader == 1


def saved_state(reader: Reader) -> dict:
    return json.loads(reader.page.evaluate("JSON.stringify(quorumlab.lab.saved.state)"))


def predict(reader: Reader, prediction: str) -> None:
    if reader.texts(".question input"):
        answer(reader, prediction)
    else:
        click(reader, f".question button[value='{prediction}']")
    assert reader.code == 0, reader.output


def repair(reader: Reader, edit: Edit) -> None:
    files = "#ex-files button"
    click(reader, files, reader.texts(files).index(edit.file))
    (before,) = reader.texts("#dialog textarea")
    edited_text = subprocess.check_output(["sed", edit.script], input=before, text=True)
    editor_js = "document.querySelector('#dialog textarea')"
    reader.page.evaluate(f"{editor_js}.value = {json.dumps(edited_text)}")
    click(reader, "#dialog .primary")


def reload(reader: Reader) -> None:
    parts = "#card > :not(.printout)"  # the terminal keeps that
    before = reader.texts(parts)
    reader.reload()
    assert reader.texts(parts) == before


def submit(reader: Reader, browser: str, folder: Path) -> Path:
    name = hand_in(reader)
    content = saved_files(saved_state(reader))[f"files/{name}"]
    if browser != "webkit":  # its test browser cannot download without a file dialog
        file = reader.downloads / name
        wait_for(lambda: file.exists() and file.read_bytes() == content, "the download")
    (folder / name).write_bytes(content)
    return folder / name


def test_card_marks_a_prediction_after_its_event(still_reader, url):
    reader = still_reader
    reader.visit(url)
    begin(reader, "no-majority")
    for _ in range(2):
        assert len(reader.texts(".question")) == 1
        answer(reader)  # "nothing" is right, "yes" is wrong
    assert reader.texts("#card .score") == []
    assert says(reader.texts("#card h2")[0], "tab.ex.step", score=0)
    run_commands(reader)
    assert reader.texts("#card .score b")[:2] == ["✓ 1/1", "✕ 0/2"]
    remark = wording("ex.said.and-was", said='"yes"', true='"no"')
    assert remark in reader.texts("#card .score small")
