"""The slides and the class page count the same students, whatever their cases."""

import asyncio
import json
import shutil
from collections import Counter
from urllib.parse import urlencode

import pytest

from labctl.base.console.console import Console
from labctl.classroom.exercises import library
from labctl.classroom.exercises.exercise import case_of, seed_of
from labctl.classroom.grader.grading import grade
from labctl.classroom.projector.polls import Polls
from labctl.classroom.projector.slides import Slide
from labctl.classroom.projector.talk import find_talk, prepare_talk
from labctl.classroom.projector.tally import OTHER, count_predictions, folder_report
from labctl.classroom.reports.histograms import histograms
from labctl.core.execution.sandbox import Sandbox
from labctl.web.live.http import HttpRequest

NAME = "kill-leader"


def hand_in(folder, student, prediction, file=""):
    """Do the first step, in which the highest id wins and the leader dies."""
    size = 3 if case_of(seed_of(student, NAME), 5) < 2 else 5
    answer = {"right": size, "dead": size // 2 + 1}.get(prediction, prediction)
    with Sandbox() as box:
        box.run(f"ex start {NAME} --student {student}")
        box.run(f"ex predict {answer}")
        for line in box.run("ex solve").out.splitlines():
            if line.strip().startswith("labctl "):
                box.run(line.strip())
        assert box.run(f"ex submit -o {folder / (file or student)}.sub.gz").code == 0
    return size


@pytest.mark.system
def test_students_with_other_cases_count_as_on_the_class_page(tmp_path):
    given = {"Mai": "right", "Moi": "right", "Mao": "dead", "Mei": "dead", "Ada": 1}
    sizes = {name: hand_in(tmp_path, name, answer) for name, answer in given.items()}
    assert (sizes["Mai"], sizes["Moi"], sizes["Mao"], sizes["Mei"]) == (3, 5, 5, 3)
    shutil.copy(tmp_path / "Mai.sub.gz", tmp_path / "Mai (1).sub.gz")
    hand_in(tmp_path, "Moi", "right", "on-another-computer")
    counts = count_predictions(
        prepare_talk(library.find(NAME), tmp_path), "equal", "next"
    )
    graded = [grade(path, Console("en")) for path in tmp_path.glob("*.sub.gz")]
    (histogram,) = histograms(graded, "en")
    assert len(graded) == 7
    assert sum(bar.students for bar in histogram.bars) == counts.total() == 5
    assert (
        [bar.students for bar in histogram.bars if bar.passed] == [counts["3"]] == [2]
    )
    assert set(counts) <= {"1", "2", "3", OTHER}


@pytest.mark.system
def test_submissions_of_a_presented_file_count_and_others_are_named(tmp_path):
    file, folder = tmp_path / "mine.yaml", tmp_path / "class"
    folder.mkdir()

    def submit(name, student, *predictions):
        with Sandbox() as box:
            box.run(["ex", "start", str(name), "--student", student])
            for prediction in predictions:
                box.run(f"ex predict {prediction}")
            assert box.run(f"ex submit -o {folder / student}.sub.gz").code == 0

    with Sandbox() as box:
        box.run(["ex", "new", str(file)])
    for student, prediction in (("Ada", 2), ("Bo", 3), ("Cy", 3)):
        submit(file, student, prediction)
    submit(file, "idle")
    submit(NAME, "other", 3)
    (folder / "noise.sub.gz").write_bytes(b"noise")
    (folder / "Cy2.sub.gz").write_bytes((folder / "Cy.sub.gz").read_bytes())
    (folder / "notes.txt").write_text("notes")
    talk = find_talk(str(file), "", folder)
    assert count_predictions(talk, "one-of-three", "leader") == {"2": 1, "3": 2}
    total, *left_out = folder_report([talk])
    assert (total.params["used"], total.params["left"]) == (3, 5)
    reasons = {x.params["file"]: x.params["why"].key for x in left_out}
    assert reasons.pop("noise.sub.gz").startswith("sub.")
    assert reasons == {
        "Cy.sub.gz": "present.from.superseded",
        "idle.sub.gz": "present.from.unpredicted",
        "other.sub.gz": "present.from.other",
        "notes.txt": "present.from.unread",
    }
    (missing,) = folder_report([talk._replace(folder=tmp_path / "typo")])
    assert missing.key == "present.from.missing"


def test_a_window_opens_and_closes_only_what_it_turns_to_and_from(tmp_path):
    slides = [Slide("ask", (), title=("?", "?"), poll=name) for name in "ab"]
    polls = Polls(slides, "en", tmp_path / "votes.json", lambda _: Counter())

    def open_after(**form):
        request = HttpRequest("POST", f"/{polls.secret}", {}, urlencode(form).encode())
        assert "votes" in json.loads(asyncio.run(polls.respond(request)).body)
        return polls.open_poll

    assert open_after(poll="a", kind="ask") == "a"
    assert open_after(poll="") == open_after(poll="b") == "a"  # it stays on its slide
    assert open_after(poll="b", kind="ask") == "b"
    assert open_after(poll="", kind="count", left="b") == "a"
    assert open_after(poll="a", kind="count") == ""
