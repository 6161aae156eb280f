"""Submissions are untrusted: reading is bounded, and nothing in them is run."""

import gc
import gzip
import json
import os
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.i18n.text import LANGUAGES, text
from labctl.classroom.attempts import submission
from labctl.classroom.attempts.submission import Refused, read
from labctl.classroom.grader import grading
from labctl.classroom.grader.grading import grade
from labctl.classroom.journal import CommandGiven
from labctl.core.events.lab_events import ProgramTyped
from tests.labctl.classroom.handing_in import hand_in, solved, with_valid_hash_chain

NAME = "first-quorum"
FileWriter = Callable[[Path, list[str]], object]


@pytest.fixture(scope="module")
def lines(tmp_path_factory: pytest.TempPathFactory) -> list[str]:
    """The lines of a valid, unmodified submission."""
    path = hand_in(tmp_path_factory.mktemp("ada"), NAME, "ada", solved(NAME, "ada"))
    return gzip.decompress(path.read_bytes()).decode().splitlines()


def write_gzipped(path: Path, lines: list[str]) -> None:
    path.write_bytes(gzip.compress("".join(f"{line}\n" for line in lines).encode()))


def changed(line: str, **variables: object) -> str:
    return json.dumps({**json.loads(line), **variables})


def first_index(lines: list[str], kind: str) -> int:
    return next(
        index for index, line in enumerate(lines) if f'"event":"{kind}"' in line
    )


def change_first_event(kind: str, **variables: object) -> FileWriter:
    """Write the submission with one field changed in the first event of a kind."""

    def write(path: Path, lines: list[str]) -> None:
        index = first_index(lines, kind)
        write_gzipped(
            path,
            [*lines[:index], changed(lines[index], **variables), *lines[index + 1 :]],
        )

    return write


def head(**variables: object) -> FileWriter:
    return lambda path, lines: write_gzipped(
        path, [changed(lines[0], **variables), *lines[1:]]
    )


def write_gzip_bomb(path: Path, _lines: list[str]) -> None:
    with gzip.open(path, "wb") as file:
        for _ in range(submission.BYTES_MAX // (1 << 20) + 1):
            file.write(bytes(1 << 20))


def truncating_writer(part: slice) -> FileWriter:
    def write(path: Path, lines: list[str]) -> None:
        write_gzipped(path, lines)
        path.write_bytes(path.read_bytes()[part])

    return write


def write_two_gzip_members(path: Path, lines: list[str]) -> None:
    write_gzipped(path, lines)
    path.write_bytes(path.read_bytes() * 2)


def write_symlink(path: Path, _lines: list[str]) -> None:
    (path.parent / "secret").write_text("not yours")
    path.symlink_to(path.parent / "secret")


def append_line(text: str) -> FileWriter:
    return lambda path, lines: write_gzipped(path, [*lines, text])


HOSTILE_FILES: dict[str, tuple[FileWriter, str]] = {
    "empty": (lambda path, _: path.write_bytes(b""), "empty"),
    "no-gzip": (lambda path, _: path.write_text("hello"), "not-packed"),
    "half": (truncating_writer(slice(-20)), "not-packed"),
    "two-in-one": (write_two_gzip_members, "not-packed"),
    "nothing-inside": (lambda path, _: write_gzipped(path, []), "empty"),
    "no-text": (
        lambda path, _: path.write_bytes(gzip.compress(b"\xff\xfe")),
        "no-text",
    ),
    "no-head": (lambda path, lines: write_gzipped(path, lines[1:]), "head"),
    "deep": (lambda path, _: write_gzipped(path, ["[" * 60_000]), "head"),
    "newer": (head(submission=submission.FORMAT + 1), "newer"),
    "path-as-exercise": (head(exercise="../../etc/passwd"), "head"),
    "file-as-exercise": (head(exercise="x.yaml"), "head"),
    "unknown-exercise": (head(exercise="flood"), "no-exercise"),
    "escape-as-student": (head(student="\x1b[2J"), "head"),
    "escape-as-partner": (head(partners=["\x1b[2J"]), "head"),
    "class-as-partners": (head(partners=["a"] * 30), "head"),
    "text-as-partners": (head(partners="Bo"), "head"),
    "number-as-student": (head(student=7), "head"),
    "garbage-line": (append_line("{}"), "line"),
    "unknown-event": (append_line('{"v":2,"event":"Shell","cmd":"rm"}'), "line"),
    "long-line": (append_line("x" * (submission.LINE_BYTES_MAX + 1)), "line"),
    "text-as-number": (change_first_event("LeaderEstablished", epoch="1"), "line"),
    "huge-number": (change_first_event("LeaderEstablished", epoch=1 << 80), "line"),
    "list-in-list": (change_first_event("LeaderEstablished", sids=[[1]]), "line"),
    "many-in-list": (change_first_event("LeaderEstablished", sids=[1] * 300), "line"),
    "node-of-nowhere": (change_first_event("LeaderEstablished", node=100_000), "line"),
    "time-without-end": (change_first_event("LeaderEstablished", at_ms=1e300), "line"),
    "bomb": (write_gzip_bomb, "bomb"),
    "link": (write_symlink, "no-file"),
    "pipe": (lambda path, _: os.mkfifo(path), "no-file"),
    "folder": (lambda path, _: path.mkdir(), "no-file"),
    "large": (
        lambda path, _: path.write_bytes(bytes(submission.FILE_BYTES_MAX + 1)),
        "large",
    ),
}


@pytest.mark.parametrize("name", HOSTILE_FILES)
def test_malformed_submission_is_refused_with_a_reason(
    name: str, tmp_path: Path, lines: list[str]
) -> None:
    write, reason = HOSTILE_FILES[name]
    path = tmp_path / f"eve{submission.SUFFIX}"
    write(path, lines)
    result = grade(path, Console("en"))
    assert result.marks is None
    assert result.why is not None
    assert result.why.key == f"sub.{reason}"
    assert result.score == 0
    for lang in LANGUAGES:
        assert text(result.why, lang)


def test_unmodified_submission_is_intact(tmp_path: Path, lines: list[str]) -> None:
    path = tmp_path / "ada.sub.gz"
    write_gzipped(path, lines)
    loaded = read(path)
    assert (loaded.student, loaded.exercise, loaded.intact) == ("ada", NAME, True)
    result = grade(path, Console("en"))
    assert (result.percent, result.why) == (100, None)


@pytest.mark.parametrize(
    "write",
    [
        change_first_event("PredictionLocked", answer="3"),
        change_first_event("PredictionLocked", at_ms=0.5),
        change_first_event("LeaderEstablished", node=3),
        head(student="bob"),
        head(digest="0" * 64),
        lambda path, lines: write_gzipped(path, lines[:-1]),
    ],
    ids=["answer", "time", "leader", "student", "digest", "last-line"],
)
def test_modified_submission_scores_nothing(
    write: FileWriter, tmp_path: Path, lines: list[str]
) -> None:
    path = tmp_path / "eve.sub.gz"
    write(path, lines)
    result = grade(path, Console("en"))
    assert result.why is not None
    assert result.why.key == "sub.changed"
    assert result.score == result.percent == 0
    assert {line.passed for line in result.lines} == {None}


def test_changed_prediction_is_detected_even_with_a_recomputed_digest(
    tmp_path: Path, lines: list[str]
) -> None:
    index = first_index(lines, "PredictionLocked")
    body = [*lines[1:index], changed(lines[index], answer="3"), *lines[index + 1 :]]
    digest = submission._digest(body, json.loads(lines[0])["origin"])
    write_gzipped(tmp_path / "eve.sub.gz", [changed(lines[0], digest=digest), *body])
    assert not read(tmp_path / "eve.sub.gz").intact


def test_grading_stops_at_the_cpu_time_limit(
    tmp_path: Path, lines: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def endless_marking(*_):
        # The alarm has the kernel's resolution, and real marking can end before a tick.
        deadline = time.process_time() + 30
        while time.process_time() < deadline:
            sum(range(10_000))
        pytest.fail("marking was not interrupted")

    monkeypatch.setattr(grading, "mark", endless_marking)
    monkeypatch.setattr(grading, "CPU_LIMIT_S", 0.05)
    path = tmp_path / "ada.sub.gz"
    write_gzipped(path, lines)
    gc.disable()  # or the signal may strike in a finalizer of another test's garbage
    try:
        result = grade(path, Console("en"))
    finally:
        gc.enable()
    assert result.why is not None
    assert result.why.key == "sub.slow"


def test_student_name_cannot_change_the_file_path() -> None:
    name = submission.file_name(NAME, "../../../etc/cron.d/x y\n")
    assert "/" not in name
    assert not name.startswith(".")


def test_oversized_submission_is_not_written(tmp_path: Path) -> None:
    records = solved(NAME, "ada")
    too_many_records = records * (submission.RECORDS_MAX // len(records) + 1)
    with pytest.raises(Refused):
        submission.save(
            tmp_path / "a.sub.gz",
            submission.pack(submission.Submission(NAME, "", "ada", too_many_records)),
        )
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("is_old_file", [False, True])
def test_what_a_program_was_given_stays_out_of_a_submission(is_old_file: bool):
    records = with_valid_hash_chain(solved(NAME, "ada"), "ada", NAME)
    last = records[-1]
    given = [
        CommandGiven(("run", "A,B", "--", "java", "Node", "--password=hunter2")),
        CommandGiven(("run", "A", "./login", "hunter2")),
        CommandGiven(("send", "A", "hunter2")),
        ProgramTyped("A", "hunter2"),
    ]
    records += [last._replace(id=f"0.x.{n}", event=it) for n, it in enumerate(given)]
    with pytest.MonkeyPatch.context() as patch:
        if is_old_file:
            patch.setattr(submission, "_without_secrets", lambda record: record)
        content = submission.pack(submission.Submission(NAME, "", "ada", records))
    assert (b"hunter2" in gzip.decompress(content)) == is_old_file
    work = submission.parse(content)
    assert work.intact
    assert [record.event for record in work.records[-4:]] == [
        CommandGiven(("run", "A,B", "--", "…")),
        CommandGiven(("run", "A", "…")),
        CommandGiven(("send", "A", "…")),
        ProgramTyped("A", "…"),
    ]
