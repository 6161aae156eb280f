"""A teacher who follows "Running a term" gets from an exercise to its feedback."""

import re
import subprocess
import sys
import zipfile
from html import unescape
from pathlib import Path

import pytest

from labctl.core.execution.sandbox import Sandbox
from tests.docs.examples import blocks, documented_lines, words
from tests.support.messages import says

SOLUTION = (
    *("up --nodes 3", "kill 1 2", "ex next"),
    *("ex predict 1", "start 2", 'do "create /back x"', "ex check"),
)


def has_full_marks(report, points):
    return says(report, "ex.sum", score=points, most=points)


@pytest.mark.slow
def test_commands_lead_from_an_exercise_to_its_feedback(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    remaining = documented_lines("term")

    def run(beginning, code=0, **values):
        line = next(line for line in remaining if line.startswith(beginning))
        remaining.remove(line)
        program, *args = words(line, **values)
        if program == "export":
            monkeypatch.setenv(*args[0].split("="))
        elif program == "python":
            subprocess.run([sys.executable, *args], check=True)
        else:
            result = box.run(args)
            assert result.code == code, result
            return result.out
        return ""

    (source,) = blocks("docs/teaching/term.md", "yaml")
    with Sandbox() as box:
        path = Path("exercises/keep-writing.yaml")
        path.parent.mkdir()
        path.write_text(source, encoding="utf-8")
        run("export")
        assert says(run("labctl ex lint"), "lint.ok")
        run("labctl ex start")
        assert [box.run(line).code for line in SOLUTION] == [0] * len(SOLUTION)
        assert says(run("labctl ex submit"), "ex.sum", score=6, most=6)
        with zipfile.ZipFile("submissions.zip", "w") as archive:
            archive.write("ana.sub.gz")
        Path("gradebook.csv").write_text("Name\nAna Lima\n", encoding="utf-8")

        path.write_text(source.replace("points: 3", "points: 5"), encoding="utf-8")
        refusal = box.run("grade submissions.zip").out
        copy = re.search(r"--accept (\w+)", refusal)[1]
        assert has_full_marks(
            run("labctl grade submissions.zip --accept", code=9, COPY=copy), 6
        )
        assert has_full_marks(run("labctl grade submissions.zip --regrade"), 8)
        assert has_full_marks(run("labctl grade submissions.zip", code=9), 6)
        path.write_text(source.replace("/back", "/again"), encoding="utf-8")
        # The goal is new, so the marks stay.
        assert has_full_marks(box.run("grade submissions.zip --regrade").out, 6)
        run("labctl grade submissions.zip --roster")
        run("labctl grade submissions.zip -o")
        run("python")
        page = zipfile.Path("feedback.zip", "feedback/ana.html").read_text("utf-8")
        assert says(unescape(page), "feedback.total", score=6, most=6)
    assert remaining == []
