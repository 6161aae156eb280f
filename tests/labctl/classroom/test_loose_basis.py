"""An author sees the event that a loose `basis` has missed."""

import pytest

from labctl.classroom.exercises import library
from labctl.classroom.lint.lint import lint
from labctl.classroom.projector.slides import slides_of
from labctl.classroom.projector.talk import prepare_talk
from tests.support.messages import wording

# n3 gets a DIFF at the start, and a SNAP when it returns.
EXERCISE = """
apiVersion: labctl/v3
id: missed
title: A server returns
concepts: [quorum]
steps:
  - id: back
    say: n3 is killed, /a is written, and n3 comes back.
    predict:
      - {id: mode, type: choice, ask: "How does n3 catch up?", options: [DIFF, SNAP],
         answer: MODE, basis: synced}
    do: [labctl up, labctl kill 3, labctl do "create /a 1", labctl start 3]
    expect:
      - id: synced
        say: n3 catches up
        eventually: {event: SyncPlanned, sid: 3, mode: MODE}
"""


def exercise_file(folder, mode):
    path = folder / "missed.yaml"
    path.write_text(EXERCISE.replace("MODE", mode), encoding="utf-8")
    return path


@pytest.mark.system
@pytest.mark.parametrize(("mode", "is_early"), [("DIFF", True), ("SNAP", False)])
def test_lint_warns_of_a_basis_that_up_alone_passes(tmp_path, mode, is_early):
    keys = [remark.what.key for remark in lint(exercise_file(tmp_path, mode), 1)]
    assert ("lint.doubt.early" in keys) == is_early


@pytest.mark.parametrize(
    ("mode", "expected"),
    [("DIFF", [("DIFF", True), ("SNAP", False)]), ("SNAP", [("SNAP", True)])],
)
def test_answer_slide_shows_the_later_event_too(tmp_path, mode, expected):
    talk = prepare_talk(library.find(str(exercise_file(tmp_path, mode))), None)
    (answer,) = [slide for slide in slides_of(talk) if slide.kind == "answer"]
    syncs = [row for row in answer.evidence if row.what[0].startswith("syncs n3")]
    assert [(row.what[0].split()[-1], row.is_cited) for row in syncs] == expected


MISTYPED = """
apiVersion: labctl/v3
id: mistyped
title: A watch
concepts: [watch]
steps:
  - id: watch
    say: A watches /cfg, and B sets it.
    predict:
      - {id: told, type: number, ask: "How often is A notified?", answer: 0, basis: no1}
    do:
      - labctl up
      - labctl do --client A "create /cfg 0" "get -w /cfg"
      - labctl do --client B WRITES
    expect:
      - {id: no1, say: A is not notified, never: {event: WatchFired, path: /cgf}}
""".replace("WRITES", " ".join(f'"set /cfg {n}"' for n in range(8)))


def test_crowded_slide_keeps_the_event_that_a_check_denies(tmp_path):
    path = tmp_path / "mistyped.yaml"
    path.write_text(MISTYPED, encoding="utf-8")
    talk = prepare_talk(library.find(str(path)), None)
    (answer,) = [slide for slide in slides_of(talk) if slide.kind == "answer"]
    assert any(row.omitted for row in answer.evidence)
    assert any(row.what[0].startswith("is notified") for row in answer.evidence)
    assert answer.evidence[-1].why[0] == wording("slides.whole")
