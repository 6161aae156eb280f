"""Code that passed an earlier check keeps its points, although it fails today's."""

import json

import pytest

from labctl.execution.sandbox import Sandbox
from tests.labctl.assignments import test_everyday_runs
from tests.labctl.assignments.elections import WRONG
from tests.mutation.assignments.situations import LONE_MINORITY, MISSED_END
from tests.released.trees import OldCli
from tests.support.messages import says


def graded(box, path, *options):
    report = box.run(["grade", path, "--json", *options])
    (submission,) = json.loads(report.out)["submissions"]
    remark = submission["code_remarks"][0]
    if options:
        assert says(remark, "grade.code.earlier")
    else:
        outdated = "lose-votes, meet-zookeeper"  # 0.8.0 cannot replay these either
        assert says(remark, "grade.code.unconfirmed", stages=outdated)
    return submission["score"]


@pytest.mark.full
@pytest.mark.parametrize("name", ["like-raft-no-history", "forwards-to-ours"])
def test_submission_and_attempt_keep_their_points(name, tmp_path):
    file = tmp_path / "server_election.py"
    file.write_text(WRONG[name][0], encoding="utf-8")
    before, after = str(tmp_path / "before.sub.gz"), str(tmp_path / "after.sub.gz")
    old = OldCli("61361131", tmp_path / "home")
    old.ok("ex", "start", "write-election", "--student", "Ann")
    old.ok("code", "check", str(file))
    old.ok("ex", "submit", "-o", before)

    with Sandbox(home=old.home) as box:
        assert graded(box, before) == 20
        assert graded(box, before, "--run-code") == 20
        result = box.run(["code", "check", str(file)])
        assert result.code == 1
        output = box.run(["ex", "submit", "-o", after]).out
        assert says(output, "ex.sum", score=20, most=20)
        assert graded(box, after) == 20


@pytest.mark.full
@pytest.mark.parametrize(
    ("exercise", "situation"),
    [("write-election", LONE_MINORITY), ("write-zab", MISSED_END)],
    ids=["election", "zab"],
)
def test_random_runs_of_a_release_still_replay(exercise, situation, tmp_path):
    file, submission = tmp_path / "mine.py", str(tmp_path / "ann.sub.gz")
    file.write_text(test_everyday_runs.WRONG[situation][0], encoding="utf-8")
    old = OldCli("042d60e20", tmp_path / "home")
    old.ok("ex", "start", exercise, "--student", "Ann")
    old.ok("code", "check", str(file))
    old.ok("ex", "submit", "-o", submission)

    with Sandbox() as box:
        for options in ([], ["--run-code"]):
            report = box.run(["grade", submission, "--json", *options])
            (row,) = json.loads(report.out)["submissions"]
            assert (row["score"], row["unconfirmed_stages"]) == (20, [])
        assert box.run(["code", "check", str(file)]).code == 1
