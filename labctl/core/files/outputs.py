"""Lets a command's output replace only an earlier output of labctl."""

import os
import re
import zlib
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import chain
from pathlib import Path

from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.system.atomic import is_stream
from labctl.core.files.home import home

# The files of labs, recordings and attempts, which commands read without being told to.
_STATE_GLOBS = (
    "labs/*/*.json*",
    "labs/*/token",
    "labs/*/owner",
    "labs/*/sim/*",
    "labs/*/n[0-9]*/**/*",
    "runs/*.jsonl*",
    "classroom/current",
    "classroom/*/*.json*",
    "classroom/*/code/*",
    "classroom/*/partners",
)
_SUBMISSION_START = re.compile(rb'(\xef\xbb\xbf)?\{\s*"submission"\s*:\s*\d')
_GRADEBOOK_HEADINGS = r"\A\ufeff.*(Total,[^,]*Remarks|总分,[^,]*评分备注)"
_GRADEBOOK_PATTERNS = {
    "gradebook": rf"{_GRADEBOOK_HEADINGS}\n",
    "gradebook with Moodle's time": rf"{_GRADEBOOK_HEADINGS},.*\n(.*,\d{{10}}\n|\Z)",
}
# A pattern for the beginning of each kind of output, as any release writes it.
_OUTPUT_PATTERNS = {
    "page": r"content=\"default-src 'none'; script-src 'unsafe-inline' data:",
    "class or feedback page": r"</title>\s*<style>\s*body\{font:1\dpx/1\.5 system-ui",
    "svg": r"\A<svg [^>]* class=\"spacetime",
    "mermaid": r"\AsequenceDiagram\s+participant ",
    "diagram as text": r"\A {10}.*\bn\d+\b.*\n(t\+|\Z)",
    "asciinema": r"\A\{\"version\": 2, \"width\": 100, \"height\": 30,",
    "events as csv": r"\Aevent,seconds,node,.*,src\n",
    "events as jsonl": r"\A\{\"v\":\d+,\"id\":",
    "grades as text": r"\A.* · .*\n+  (file |student |文件|学生|✗)",
    "grades as csv": r"\Afile,student,exercise,.*,events\n",
    "grades as json": r"\A\{\s*\"v\": \d+,\s*\"submissions\"",
    "gradescope or github": r"\A\{\s*\"(score|tests)\":",
    "junit": r"<testsuites>\s+<testsuite name=",
    "markdown": r"\A\|.*\n(\| --- ){5}\|\n",
    "nbgrader": r"(?m:^[\d.]+/[\d.]+ \S+/\S+: )",
    **_GRADEBOOK_PATTERNS,
}
HEAD_BYTES = 4096
GZIP_MAGIC = b"\x1f\x8b"


def refuse_overwrite(output: Path | None, inputs: Iterable[Path] = ()) -> None:
    """Raise LabError unless the output is new, or is an earlier one of labctl."""
    refuse_overwriting_input(output, inputs)
    if output is None:
        return
    if holds_submission(output):
        hint = "output.is-input.hint"
        raise LabError.of("output.is-submission", USAGE, hint, output=output)
    if has_content(output) and not _begins_like(output, _OUTPUT_PATTERNS.values()):
        raise LabError.of("output.is-foreign", CONFLICT, output=output)


def has_content(output: Path) -> bool:
    """Return whether writing to this path would destroy something."""
    target = Path(os.path.realpath(output))
    return not is_stream(output) and target.is_file() and target.stat().st_size > 0


def is_gradebook(path: Path) -> bool:
    """Return whether `grade --roster` has written this file."""
    return _begins_like(path, _GRADEBOOK_PATTERNS.values())


def _begins_like(path: Path, patterns: Iterable[str]) -> bool:
    with Path(os.path.realpath(path)).open(encoding="utf-8", errors="replace") as file:
        head = file.read(HEAD_BYTES)
    return any(re.search(pattern, head) for pattern in patterns)


def refuse_overwriting_input(output: Path | None, inputs: Iterable[Path]) -> None:
    """Raise LabError if the output is an input, or a file of labctl's own state.

    Files are compared, not names, so links and other spellings are recognized.
    """
    if output is None:
        return
    target = Path(os.path.realpath(output))
    if not target.is_file():
        return
    for path in chain(inputs, _state_files()):
        with suppress(OSError):  # a missing input is reported where it is read
            if target.samefile(path):
                raise LabError.of("output.is-input", USAGE, output=output, path=path)


def holds_submission(path: Path) -> bool:
    """Return whether a file is a submission, even a damaged one, or a zip with one."""
    target = Path(os.path.realpath(path))
    if not target.is_file():
        return False
    try:
        with target.open("rb") as file:
            head = file.read(HEAD_BYTES)
    except PermissionError:  # an output need not be readable
        return False
    if head.startswith(b"PK"):
        return _zip_holds_submission(target)
    return starts_submission(head)


def _zip_holds_submission(path: Path) -> bool:
    import zipfile  # slow to import, and seldom needed

    unreadable = (zipfile.BadZipFile, zlib.error, RuntimeError, ValueError, EOFError)
    with suppress(*unreadable), zipfile.ZipFile(path) as archive:
        for member in archive.infolist():
            with suppress(*unreadable), archive.open(member) as file:
                if starts_submission(file.read(HEAD_BYTES)):
                    return True
    return False


def starts_submission(head: bytes) -> bool:
    """Return whether a file with these first bytes is a submission, packed or not."""
    with suppress(zlib.error):  # a browser may have unpacked it
        head = zlib.decompressobj(wbits=31).decompress(head, 64)
    return bool(_SUBMISSION_START.match(head))


def _state_files() -> Iterator[Path]:
    for pattern in _STATE_GLOBS:
        yield from home().glob(pattern)
