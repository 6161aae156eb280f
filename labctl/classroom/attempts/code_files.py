"""Stores the student's checked source files in an attempt and in its submission.

Each file is kept with its functions' return values, so that a grader can repeat the
check without running the file. Nothing here runs student code.
"""

import base64
import json
import zlib
from collections.abc import Iterator, Mapping, Sequence
from hashlib import sha256
from pathlib import Path
from typing import Any, NamedTuple

from labctl.base.i18n.text import LANGUAGES
from labctl.base.system.atomic import write_atomically
from labctl.base.usercode.source import SIZE_MAX
from labctl.classroom.journal import CodeAttached, CodeChecked, events_of
from node.events.events import Record

_PART_LENGTH = 4000  # characters; an event's text may not be much longer
_UNPACKED_MAX = 8 << 20
_REPORT_LENGTH_MAX = 20_000


class CheckedFile(NamedTuple):
    """A student's source file, and the results its code returned when checked."""

    source: str
    answers: dict[str, Any]
    report: Mapping[str, str] = {}  # what the check printed, by language


def encode(file: CheckedFile) -> str:
    """Return a file as an attempt and a submission hold it."""
    return base64.b64encode(zlib.compress(json.dumps(file._asdict()).encode())).decode()


def digest_of(encoded: str) -> str:
    """Return the name by which a check refers to its file."""
    return sha256(encoded.encode()).hexdigest()[:16]


def store(folder: Path, file: CheckedFile) -> str:
    """Save a file in an attempt's folder, and return its digest."""
    encoded = encode(file)
    digest = digest_of(encoded)
    (folder / "code").mkdir(exist_ok=True)
    write_atomically(folder / "code" / digest, encoded.encode(), durable=True)
    return digest


def decisive_checks(records: Sequence[Record]) -> list[CodeChecked]:
    """Return the latest code check that passed each stage, newest first."""
    covered_stages: set[tuple[str, str]] = set()
    checks = []
    for check in reversed(events_of(CodeChecked, records)):
        passed = {(check.track, stage) for stage in check.stages}
        if not passed <= covered_stages:
            checks.append(check)
            covered_stages |= passed
    return checks


def last_checks(records: Sequence[Record]) -> dict[str, CodeChecked]:
    """Return the latest code check of each track."""
    return {check.track: check for check in events_of(CodeChecked, records)}


def attachments(folder: Path, records: Sequence[Record]) -> Iterator[Record]:
    """Yield the records that embed an attempt's code files in its submission."""
    last = records[-1]
    checks = (*decisive_checks(records), *last_checks(records).values())
    for digest in dict.fromkeys(check.digest for check in checks if check.digest):
        encoded = (folder / "code" / digest).read_text(encoding="ascii")
        yield from attach(digest, encoded, last)


def attach(digest: str, encoded: str, last: Record) -> Iterator[Record]:
    """Yield the records that embed one file, to follow the journal's `last`."""
    for start in range(0, len(encoded), _PART_LENGTH):
        part = CodeAttached(digest, encoded[start : start + _PART_LENGTH])
        yield last._replace(id=f"{last.id}.{digest}.{start}", event=part)


def attached_file(records: Sequence[Record], digest: str) -> CheckedFile:
    """Return a file from an untrusted submission; ValueError if it is unusable."""
    parts = events_of(CodeAttached, records)
    return _unpack("".join(part.text for part in parts if part.digest == digest))


def stored_file(folder: Path, digest: str) -> CheckedFile:
    """Return a file from an attempt's folder; ValueError if it is unusable."""
    return _unpack((folder / "code" / digest).read_text(encoding="ascii"))


def _unpack(encoded: str) -> CheckedFile:
    try:
        text = zlib.decompressobj().decompress(base64.b64decode(encoded), _UNPACKED_MAX)
        document = json.loads(text)
        source, answers = document["source"], document["answers"]
    except (zlib.error, ValueError, LookupError, TypeError, RecursionError):
        raise ValueError("the attached file is missing or damaged") from None
    is_source = isinstance(source, str) and len(source) <= SIZE_MAX
    if not is_source or not isinstance(answers, dict):
        raise ValueError("the attached file is malformed")
    return CheckedFile(source, answers, printable_report(document.get("report")))


def _printable(line: str) -> str:
    if line.isprintable():
        return line
    return "".join(char if char.isprintable() else " " for char in line)


def printable_report(report: object) -> dict[str, str]:
    """Return an untrusted report as printable text of limited length."""
    if not isinstance(report, dict):
        return {}
    return {
        lang: "\n".join(map(_printable, report[lang][:_REPORT_LENGTH_MAX].split("\n")))
        for lang in LANGUAGES
        if isinstance(report.get(lang), str)
    }
