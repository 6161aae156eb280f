"""`ex lint` finds errors in broken exercises, and none in the bundled ones."""

import re
from functools import cache
from pathlib import Path

import pytest

from labctl.base.i18n.text import LANGUAGES, text
from labctl.classroom.exercises import library
from labctl.classroom.exercises.folders import versions
from labctl.classroom.lint.lint import lint
from labctl.core.execution.sandbox import Sandbox
from tests.support.messages import pattern_of, says, wording

SEED_COUNT = 1  # `labctl ex lint --seeds 20` takes minutes


@cache
def remarks_on(path: Path):
    return list(lint(path, SEED_COUNT))


@pytest.mark.slow
@pytest.mark.parametrize("path", library.files(), ids=lambda path: path.stem)
def test_bundled_exercise_passes_lint(path: Path) -> None:
    remarks = remarks_on(path)
    assert [text(remark.what, "en") for remark in remarks if not remark.warning] == []
    keys = {remark.what.key for remark in remarks}
    assert keys.isdisjoint(["lint.doubt.stated", "lint.doubt.early"])


@pytest.mark.parametrize("path", library.files(), ids=lambda path: path.stem)
def test_bundled_exercise_is_translated_and_explains_wrong_answers(path):
    exercise = library.find(str(path))
    texts = [
        exercise.title,
        *(misconception.text for misconception in exercise.misconceptions),
    ]
    for step in exercise.steps:
        texts += [step.say, *(hint.text for hint in step.hints)]
        texts += [step.explanation({"bug": bug}) for bug in step.simulated or [""]]
        texts += [item for check in step.checks for item in (check.say, check.rule)]
        for question in step.questions:
            texts.append(question.ask)
            assert exercise.misconceptions_of(step, question)
    assert [item for item in texts if item.en == item.zh] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "key"),
    [
        (
            '"labctl kill leader"]',
            '"labctl kill follower:1"]',
            "lint.unresolved",
        ),
        ("scores: 83.3", "scores: 50", "lint.misconception"),
        ("answer: 3\n    scores", "answer: 1\n    scores", "lint.no-reply"),
        ("[election, epoch, zxid]", "[election, warp]", "lint.term"),
        ('"labctl kill 3"\n', '"labctl kill 9"\n', "lint.cannot"),
        (
            '"labctl start 2"\n',
            '"labctl heal f9"\n',
            "lint.cannot",
        ),
    ],
)
def test_lint_finds_a_planted_mistake_in_an_exercise(
    tmp_path: Path, old: str, new: str, key: str
) -> None:
    source = versions(library.path_of("kill-leader"))[1].read_text(encoding="utf-8")
    assert old in source
    path = tmp_path / "kill-leader.yaml"
    path.write_text(source.replace(old, new, 1), encoding="utf-8")
    problems = list(lint(path, 1))
    assert key in {problem.what.key for problem in problems}
    for problem in problems:
        assert all(text(problem.what, lang) for lang in LANGUAGES)


@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "warnings"),
    [
        ("first-quorum", {"lint.doubt.race"}),
        ("kill-leader", set()),
        ("broken-ensemble", {"lint.doubt.files"}),
    ],
)
def test_lint_warns_about_answers_that_no_check_proves(
    name: str, warnings: set[str]
) -> None:
    remarks = remarks_on(library.path_of(name))
    assert {remark.what.key for remark in remarks} == warnings
    assert all(remark.warning for remark in remarks)


@pytest.mark.slow
def test_one_fault_is_reported_once_for_all_cases_and_seeds(tmp_path: Path) -> None:
    source = library.path_of("kill-leader").read_text(encoding="utf-8")
    path = tmp_path / "kill-leader.yaml"
    path.write_text(source.replace("kill leader", "kill 9"), encoding="utf-8")
    assert [problem.what.key for problem in lint(path, 2)] == ["lint.cannot"]


@pytest.mark.parametrize(
    ("lines", "notes"),
    [
        (
            "expect: [{id: c, say: x, eventually: {event: VoteChanged, because: id}}]",
            [
                's/c: no VoteChanged in this step matches {because: "id"}; '
                'the nearest has {because: "higher id"}'
            ],
        ),
        (
            "expect: [{id: c, say: x, all: [{eventually: {event: NodeEnded}},"
            " {never: {event: FaultSet}}]}]",
            ["s/c: the solution causes no NodeEnded in this step"],
        ),
        (
            "expect: [{id: c, say: x, eventually: {event: UpToDate, node: '{who}'}}]\n"
            "    capture: {who: {match: {event: LeaderEstablished, epoch: 2},"
            " take: node}}",
            [
                "s/who: no LeaderEstablished in this step matches {epoch: 2}; "
                "the nearest has {epoch: 1}"
            ],
        ),
    ],
)
def test_lint_shows_the_nearest_event_of_a_pattern_that_fails(tmp_path, lines, notes):
    path = tmp_path / "own.yaml"
    path.write_text(
        "apiVersion: labctl/v3\nid: own\ntitle: x\nsteps:\n"
        f"  - id: s\n    say: x\n    do: [labctl up]\n    {lines}\n"
    )
    problems = list(lint(path, 1))
    assert [text(item.what, "en") for item in problems if item.warning] == notes
    assert not all(item.warning for item in problems)


@pytest.mark.slow
def test_file_with_a_warning_is_not_said_to_have_no_problems(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as box:
        box.run("ex new mine")
        Path("mine.yaml").rename("copy.yaml")
        result = box.run("ex lint copy.yaml --seeds 1 --lang en")
    assert result.code == 0
    assert says(result.out, "ex.other-id", name="copy")
    assert result.out.endswith(wording("lint.warned", name="copy") + "\n")


@pytest.mark.system
def test_errors_are_marked_and_end_in_a_verdict(tmp_path):
    path = tmp_path / "own.yaml"
    path.write_text(
        "apiVersion: labctl/v3\nid: own\ntitle: x\nsteps:\n"
        "  - id: s\n    say: Kill {victim}.\n    do: [labctl up]\n"
        "    expect: [{id: c, say: x, eventually: {event: NodeEnded}}]\n"
    )
    with Sandbox() as box:
        result = box.run(["ex", "lint", str(path), "--seeds", "1"])
        assert says(result.out, "ex.unfilled", placeholder="{victim}")
        assert re.search(
            f"✗ own: {pattern_of('lint.solution', seed=1, percent=0)}", result.out
        )
        assert result.out.endswith(wording("lint.failed", name="own") + "\n")
        path.write_text("steps: [")
        result = box.run(["ex", "lint", str(path)])
        assert (result.code, "labctl ex lint" in result.err) == (2, False)


WATCH_SHEET = """
apiVersion: labctl/v3
id: mine
title: Mine
steps:
  - id: watch
    say: Watch and change.
    solve:
      - labctl up
      - labctl do "create /a 1"
      - labctl do --client B "get -w /a"
      - labctl do --client A "set /a 2"
    expect:
      - {id: w, say: Watched, eventually: {event: ClientDid, op: get, watch: true}}
      - {id: s, say: Changed, eventually: {event: ClientDid, op: set, client: A}}
      - {id: n, say: Kept, never: {event: ClientDid, op: rm}}
"""


@pytest.mark.system
def test_lint_names_patterns_that_zkcli_cannot_match_and_accepts_a_watch(tmp_path):
    path = tmp_path / "mine.yaml"
    path.write_text(WATCH_SHEET, encoding="utf-8")
    assert {it.what.key for it in lint(path, 1)} == {"lint.client-name", "lint.op"}
    path.write_text(WATCH_SHEET.replace("op: rm", "op: delete"), encoding="utf-8")
    with Sandbox() as box:
        assert box.run(["ex", "lint", str(path), "--seeds", "1"]).code == 0
