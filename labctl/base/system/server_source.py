"""The server's source files, which a student may edit, and the errors in them."""

import re
import traceback
from collections.abc import Sequence
from pathlib import Path

import node
from labctl.base.errors import USAGE, LabError, SourceFailed

SOURCE_DIR = Path(node.__file__).parent
_IMAGE_SOURCE_PARENT = "/opt/quorumlab/"
_FRAME_LINE = re.compile(r' +File "(?P<path>.+)", line (?P<line>\d+)')


class SourceError(BaseException):
    """Carries an error in the server's source past a command's own error handling."""

    def __init__(self, error: LabError) -> None:
        super().__init__(error)
        self.error = error


def short_path(path: str) -> str:
    """Return a source file's path as the manual writes it: `node/rules.py`."""
    if Path(path).is_relative_to(SOURCE_DIR.parent):
        return Path(path).relative_to(SOURCE_DIR.parent).as_posix()
    return path


def source_error(error: BaseException) -> LabError | None:
    """Return an error that cites the server's line that raised; None if none did."""
    frames = _server_frames(error)
    if not frames:
        return None
    frame = frames[-1]
    detail = error.msg if isinstance(error, SyntaxError) else str(error)
    return SourceFailed.of(
        "source.failed",
        USAGE,
        place=f"{short_path(frame.filename)}:{frame.lineno}",
        why=f"{type(error).__name__}: {detail}".removesuffix(": "),
        line=frame.line,
    )


def is_caused_by_edit(error: BaseException) -> bool:
    """Return whether a module of the server failed to load, or a rule raised.

    When other code of the server fails in a call from labctl, labctl may be at fault.
    """
    return any(
        frame.name == "<module>" or short_path(frame.filename) == "node/rules.py"
        for frame in _server_frames(error)
    )


def summarize_traceback(lines: Sequence[str]) -> str:
    """Return `FILE:LINE: error` for the last traceback in a server's output, or ""."""
    summary = place = ""
    for line in lines:
        if match := _FRAME_LINE.match(line):
            path = short_path(match["path"]).removeprefix(_IMAGE_SOURCE_PARENT)
            if path.startswith("node/"):
                place = f"{path}:{match['line']}"
        elif place and not line.startswith(" "):
            summary, place = f"{place}: {line.strip()}", ""
    return summary


def _server_frames(error: BaseException) -> list[traceback.FrameSummary]:
    frames = list(traceback.extract_tb(error.__traceback__))
    if isinstance(error, SyntaxError) and error.filename:
        frames.append(traceback.FrameSummary(error.filename, error.lineno, "<module>"))
    return [f for f in frames if Path(f.filename).is_relative_to(SOURCE_DIR)]
