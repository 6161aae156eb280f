"""Lint's search finds wrong marks in the released exercises, and none in the new."""

from itertools import product
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.classroom.attempts import obstacles
from labctl.classroom.exercises import library, template
from labctl.classroom.exercises.folders import ids, versions
from labctl.classroom.exercises.load import load
from labctl.classroom.lint import lint
from labctl.classroom.lint.careless.search import can_search, search
from labctl.core.execution.sandbox import Sandbox
from tests.support.messages import says

pytestmark = pytest.mark.slow


def steps_in_use():
    """Yield every step of every case that a new attempt can get."""
    for name in ids():
        path = library.path_of(name)
        if not can_search(base := load(path)):
            continue
        for variant in ("", *(entry.id for entry in base.variants)):
            steps = load(path, variant).steps
            for step, case in product(steps, sorted({*range(base.cases), base.case})):
                if not variant or step not in base.steps:
                    label = f"{name}-{step.id}-{case}"
                    yield pytest.param(path, variant, case, step.id, id=label)


def new_exercise(folder: Path, *replacements: tuple[str, str]) -> Path:
    path = folder / "mine.yaml"
    template.new(str(path), Console("en"))
    source = path.read_text(encoding="utf-8")
    for old, new in replacements:
        assert old in source
        source = source.replace(old, new)
    path.write_text(source, encoding="utf-8")
    return path


def findings(exercise, steps=None):
    found = search([exercise], "en", steps=steps).findings
    return {(finding.kind, finding.mark_id): finding for finding in found}


def test_released_kill_leader_pays_for_a_lost_write_and_a_wrong_prediction():
    found = findings(load(versions(library.path_of("kill-leader"))[1]), steps=["equal"])
    assert found["failed-event", "equal/written"].commands[1].endswith("--lose request")
    assert found["wrong-answer", "equal/next"].params["true"] == "n3"


def test_lint_reports_the_released_template_in_a_teachers_words(tmp_path):
    path = new_exercise(
        tmp_path,
        ("labctl/v3", "labctl/v2"),
        ('path: "{path}"}', 'path: "{path}", result: "!=unknown"}'),
    )
    with Sandbox() as sandbox:
        result = sandbox.run(["ex", "lint", str(path), "--seeds", "1"])
    assert result.code == 0  # the released formats still pass
    assert says(
        result.out,
        "lint.found.wrong-order",
        label="/apple was written without n1",
        need="n1 was killed",
    )
    commands = 'labctl up --nodes 3 labctl do "create /apple 1" labctl kill 1'
    assert commands in " ".join(result.out.split())
    assert "apiVersion: labctl/v3" in result.out
    assert not says(result.out, "lint.ok")


@pytest.mark.parametrize(
    ("old", "new", "kind"),
    [
        ("    predict:\n", "    scenario: any\n    predict:\n", "wrong-answer"),
        ('path: "{path}"}', 'path: "{path}", result: "!=x"}', "failed-event"),
        (
            'eventually: {event: ClientDid, op: create, path: "{path}"}',
            "count: {match: {event: ClientDid}, is: 1}",
            "harmless",
        ),
    ],
)
def test_a_loosened_template_fails_lint(tmp_path, monkeypatch, old, new, kind):
    any_scenario = ("    predict:\n", "    scenario: any\n    predict:\n")
    path = new_exercise(tmp_path, *dict([any_scenario, (old, new)]).items())
    kinds = []
    describe = lint._describe
    monkeypatch.setattr(
        lint, "_describe", lambda f: kinds.append(f.kind) or describe(f)
    )
    with Sandbox() as sandbox:
        assert sandbox.run(["ex", "lint", str(path), "--seeds", "1"]).code == 1
    assert kind in kinds


def test_check_that_forbids_a_clean_stop_fails_the_reasonable_student(tmp_path):
    path = new_exercise(
        tmp_path,
        ("eventually: {event: NodeEnded, sid: 1}", "never: {event: NodeStopped}"),
    )
    (finding,) = (f for f in findings(load(path)).values() if f.kind == "reasonable")
    assert "labctl stop 1" in finding.commands


def test_advice_that_does_not_finish_the_step_is_found(tmp_path, monkeypatch):
    monkeypatch.setattr(obstacles, "_undo", lambda *_: [["labctl", "status"]])
    found = findings(load(new_exercise(tmp_path)))
    assert [kind for kind, _ in found] == ["wrong-advice"]


def test_template_has_no_findings_and_reports_its_progress(tmp_path):
    reports = []
    exercise = load(new_exercise(tmp_path))
    result = search([exercise], "en", lambda *report: reports.append(report))
    assert result.findings == []
    assert reports[0] == (0, result.runs)
    assert reports[-1] == (result.runs, result.runs)
    assert result.runs > 10


@pytest.mark.full(in_system=["kill-leader-*-0", "ambiguous-write-named-*"])
@pytest.mark.long(in_full=["ambiguous-write-*", "first-quorum-*-0", "no-majority-*-0"])
@pytest.mark.parametrize(("path", "variant", "case", "step"), list(steps_in_use()))
def test_bundled_exercise_has_no_findings(path, variant, case, step):
    assert findings(load(path, variant, case), steps=[step]) == {}
