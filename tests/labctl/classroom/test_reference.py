"""The example in the reference of the exercise format works."""

import re
from pathlib import Path

import pytest

from labctl.core.execution.sandbox import Sandbox
from tests.support.messages import says

PAGES = sorted((Path(__file__).parents[3] / "docs").glob("*/exercise-format*.md"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("page", "version", "rule", "score"),
    [
        (PAGES[0], "v3", "scoring.correctness", 1),
        (PAGES[1], "v1", "scoring.participation", 3),
    ],
)
def test_single_language_exercise_works_and_grade_names_its_scoring_rule(
    tmp_path, monkeypatch, *, page, version, rule, score
):
    example = re.search(r"```yaml\n(.*?)```", page.read_text("utf-8"), re.DOTALL)[1]
    path = tmp_path / "follower-dies.yaml"
    path.write_text(example.replace("/v3", f"/{version}"), encoding="utf-8")
    monkeypatch.setenv("LABCTL_EXERCISES", str(tmp_path))
    monkeypatch.chdir(tmp_path)
    with Sandbox() as sandbox:
        lint_result = sandbox.run("ex lint follower-dies --seeds 1")
        assert lint_result.code == 0
        assert says(lint_result.out, rule)
        for line in ("ex start follower-dies", "ex predict 3", "up", "kill 1"):
            assert sandbox.run(line).code == 0
        assert says(
            sandbox.run("ex submit -o work.sub.gz").out, "ex.sum", score=score, most=3
        )
        assert says(sandbox.run("grade work.sub.gz").out, rule)
