"""A change that alters the check's runs leaves students' submissions unconfirmed.

If that is intended, record the answers again with `--rewrite`, and say so in the
changelog.
"""

import json

import pytest

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.check import TRACKS
from labctl.classroom.assignments.track import no_progress
from tests.labctl.classroom.assignments import elections, replications

SOLUTIONS = {
    "server-election": (elections.EAGER, elections.FOLDER / "eager-answers.json"),
    "server-replication": (replications.ZAB, replications.FOLDER / "zab-answers.json"),
}


@pytest.mark.slow
@pytest.mark.full(in_system=["server-election"])
@pytest.mark.parametrize("name", SOLUTIONS)
def test_stored_answers_still_pass(name, pytestconfig):
    track, (text, path) = TRACKS[name], SOLUTIONS[name]
    if pytestconfig.getoption("--rewrite"):
        report = track.check(Source(text, "solution.py"), no_progress)
        path.write_text(json.dumps(report.answers, separators=(",", ":")))
    stages = track.replay(json.loads(path.read_bytes()), no_progress).stages
    assert len(stages) == 5
