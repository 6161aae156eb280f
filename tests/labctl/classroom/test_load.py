"""Errors in an exercise file are reported with file, line and field."""

from pathlib import Path

import pytest
import yaml

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import LANGUAGES, text
from labctl.base.system.yaml_lines import read
from labctl.classroom.exercises import library
from labctl.classroom.exercises.load import load
from labctl.classroom.exercises.validation import validate_file

VALID_EXERCISE = """\
apiVersion: labctl/v1
kind: Exercise
id: small
title: {en: Small, zh: 小}
level: 1
minutes: 5
concepts: [quorum]
runtimes: [sim]
vars:
  path: {pick: [/a, /b]}
steps:
  - id: up
    say: {en: Go, zh: 开始}
    predict:
      - {id: who, type: node, ask: {en: Who, zh: 谁}, answer: "{leader}"}
    do: ["labctl up"]
    capture:
      leader: {match: {event: LeaderEstablished}, take: node}
    expect:
      - id: quorum
        say: {en: A quorum, zh: 法定人数}
        rule: {en: Two of three, zh: 三中之二}
        eventually: {event: LeaderEstablished, epoch: 1}
    explain: {en: So it is, zh: 就是这样}
misconceptions:
  - {step: up, question: who, answer: 3, scores: 50, en: Not so, zh: 不是}
"""


def broken(tmp_path: Path, old: str, new: str) -> LabError:
    assert old in VALID_EXERCISE
    path = tmp_path / "small.yaml"
    path.write_text(VALID_EXERCISE.replace(old, new), encoding="utf-8")
    with pytest.raises(LabError) as caught:
        load(path)
    return caught.value


@pytest.mark.parametrize(
    ("old", "new", "line", "field", "reason"),
    [
        ("level: 1", "level: 9", 5, "level", "9"),
        ("id: small\n", "", 1, "id", "is missing"),
        ("zh: 小", "cn: 小", 4, "title.cn", "known: en"),
        ("level: 1", "lvel: 1\nlevel: 1", 5, "lvel", "known: level"),
        ("kind: Exercise", "kind: Quiz", 2, "kind", "one of Exercise"),
        ("id: small", "id: Not Small", 3, "id", "lowercase letters"),
        ("runtimes: [sim]", "runtimes: sim", 8, "runtimes", "must be a list"),
        ("epoch: 1", "epcoh: 1", 23, "steps.0.expect.0.eventually.epcoh", "no field"),
        (
            "eventually: {event: LeaderE",
            "eventually: {event: LeadrE",
            23,
            "steps.0.expect.0.eventually.event",
            "closest: LeaderEstablished",
        ),
        ("take: node", "take: nod", 18, "steps.0.capture.leader.take", "no field nod"),
        (
            'answer: "{leader}"',
            'answer: "{boss}"',
            15,
            "steps.0.predict.0.answer",
            "known: leader, path",
        ),
        (
            "        eventually: {event: LeaderEstablished, epoch: 1}\n",
            "",
            20,
            "steps.0.expect.0",
            "exactly one of",
        ),
        ("question: who", "question: whom", 26, "misconceptions.0.question", "up/whom"),
        ("do: [", "do: [rm, ", 16, "steps.0.do.0", "starts with labctl"),
        ("  - id: up", "  - id: up\n    id: up", 13, "", "id is given twice"),
        ("level: 1\nminutes: 5", "level: &a 1\nminutes: *a", 5, "", "an alias"),
        ("level: 1", "level: [1", 6, "", "expected"),
    ],
)
def test_exercise_file_error_names_its_line_and_field(
    tmp_path: Path, *, old: str, new: str, line: int, field: str, reason: str
) -> None:
    error = broken(tmp_path, old, new)
    assert error.code == USAGE
    for lang in LANGUAGES:
        message = text(error.message, lang)
        assert message.startswith(f"{tmp_path}/small.yaml:{line}:"), message
        assert f"{line}: {field}:" in message if field else True, message
    assert reason in text(error.message, "en")


def test_all_errors_are_reported_at_once(tmp_path: Path) -> None:
    source = VALID_EXERCISE
    for old, new in (
        ("level: 1", "lvel: 1\nminuts: 2"),
        ("runtimes: [sim]", "runtimes: []"),
        ('"{leader}"', "{leader}"),
        ("take: node", "take: nod"),
        ("epoch: 1", "epcoh: 1"),
        ("question: who", "question: whom"),
    ):
        source = source.replace(old, new)
    path = tmp_path / "small.yaml"
    path.write_text(source, encoding="utf-8")
    errors = [
        text(error, "en").removeprefix(f"{path}:") for error in validate_file(path)[0]
    ]
    assert [int(error.partition(":")[0]) for error in errors] == [
        5,
        6,
        9,
        16,
        19,
        24,
        27,
    ]
    assert errors[2] == "9: runtimes: the list is too short: it needs at least 1"
    assert errors[3].endswith("put it in quotes")


@pytest.mark.parametrize(
    ("version", "scoring"), [("v1", "participation"), ("v2", "correctness")]
)
def test_only_v2_exercises_default_to_scoring_just_correct_predictions(
    tmp_path, version, scoring
):
    path = tmp_path / "small.yaml"
    path.write_text(
        VALID_EXERCISE.replace("labctl/v1", f"labctl/{version}"), encoding="utf-8"
    )
    assert load(path).scoring == scoring


def test_valid_file_loads(tmp_path: Path) -> None:
    path = tmp_path / "small.yaml"
    path.write_text(VALID_EXERCISE, encoding="utf-8")
    exercise = load(path)
    assert exercise.steps[0].checks[0].form["eventually"] == {
        "event": "LeaderEstablished",
        "epoch": 1,
    }
    assert {exercise.variables_for(seed)["path"] for seed in range(20)} == {"/a", "/b"}
    assert exercise.variables_for(7) == exercise.variables_for(7)


@pytest.mark.system
def test_line_tracking_loader_gives_the_same_data_as_yaml() -> None:
    for path in library.files():
        source = path.read_text(encoding="utf-8")
        assert read(source)[0] == yaml.safe_load(source)


def test_bundled_exercise_id_matches_its_file_name() -> None:
    paths = library.files()
    assert paths
    known_ids = {path.stem for path in paths}
    for path in paths:
        exercise = load(path)
        assert exercise.id == path.stem
        assert set(exercise.requires) <= known_ids
        for variant in exercise.variants:
            assert load(path, variant.id).variant == variant.id
