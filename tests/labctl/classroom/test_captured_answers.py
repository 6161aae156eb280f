"""A question whose answer comes from the lab's events is scored only after its step."""

import pytest

from labctl.base.console.console import Console
from labctl.classroom.attempts.step_status import current_status
from labctl.core.execution.sandbox import Sandbox

EXERCISE = """\
apiVersion: labctl/VERSION
kind: Exercise
id: returns
title: The old leader returns
predict: correctness
steps:
  - id: back
    say: n2 leads. It is killed, then started again.
    predict:
      - {id: leader, type: node, ask: Who leads in the end, answer: "{leader}"}
    do: [labctl up, labctl kill 2, labctl start 2]
    capture:
      leader: {match: {event: LeaderEstablished}, take: node}
    expect:
      - id: follows
        say: n2 came back as a follower
        sequence:
          - {event: NodeEnded, sid: 2}
          - {event: StateChanged, node: 2, new: FOLLOWING}
"""


def start_exercise_and_run(sandbox, version, *lines):
    path = sandbox.home / "returns.yaml"
    path.write_text(EXERCISE.replace("VERSION", version))
    for line in (["ex", "start", str(path)], *lines):
        assert sandbox.run(line).code == 0, line


def score(sandbox):
    with sandbox.entered():
        marks = current_status(Console("en")).marks
    return marks.score


@pytest.mark.parametrize(("prediction", "final_result"), [(2, 1), (3, 2)])
def test_prediction_is_not_scored_before_the_step_is_done(prediction, final_result):
    with Sandbox() as sandbox:
        start_exercise_and_run(sandbox, "v2", f"ex predict {prediction}", "up")
        console = sandbox.run("ex check").out
        assert "in the end (not reached yet)" in console
        assert "it was" not in console.lower()
        assert score(sandbox) == 0
        sandbox.run("kill 2")
        sandbox.run("start 2")
        assert score(sandbox) == final_result


def test_later_commands_cannot_make_a_wrong_prediction_correct():
    with Sandbox() as sandbox:
        start_exercise_and_run(sandbox, "v2", "ex predict 2", "up", "kill 1", "start 1")
        assert score(sandbox) == 0


def test_version_1_exercise_is_still_scored_by_the_old_rule():
    with Sandbox() as sandbox:
        start_exercise_and_run(sandbox, "v1", "ex predict 2", "up")
        assert score(sandbox) == 1
