"""User-facing errors: each has a one-line message, a hint and an exit code."""

import errno
import os
import sys
from pathlib import Path
from typing import Self

from labctl.base.i18n.text import CATALOG, ENGLISH, Text, text

DONE = 0  # or: the question's answer is yes
ASKED_FALSE = 1  # the question's answer is no; a node ended by itself
USAGE = 2
ENVIRONMENT = 3  # no engine, a port is taken, permission, disk
NO_MATCH = 4  # nothing matches the target, or there is no such lab
CONFLICT = 5  # the existing lab differs from the request, or is locked
TIMED_OUT = 6
PARTLY = 7
BROKEN = 8  # the simulator saw a promise of the protocol broken
INCONCLUSIVE = 9  # what was seen does not suffice for a verdict
BUG = 70
INTERRUPTED = 130

# Writing to a closed pipe, or a closed terminal; Windows may call either EINVAL.
PIPE_ERRNOS = (errno.EPIPE, errno.EINVAL if sys.platform == "win32" else errno.EIO)

STDOUT = "<stdout>"  # as the file name of an OSError
NO_SPACE_ERRNOS = (errno.ENOSPC, errno.EDQUOT, errno.EFBIG)
_OS_HINTS = {
    **dict.fromkeys(NO_SPACE_ERRNOS, "disk.space.hint"),
    **dict.fromkeys((errno.EACCES, errno.EPERM, errno.EROFS), "disk.access.hint"),
    **dict.fromkeys((errno.ENOENT, errno.ENOTDIR), "disk.path.hint"),
    errno.EISDIR: "disk.folder.hint",
}


class LabError(Exception):
    """An error with a message, a suggested remedy and an exit code."""

    def __init__(self, message: Text, hint: Text | None, code: int) -> None:
        super().__init__(message.key)
        self.message = message
        self.hint = hint
        self.code = code

    @classmethod
    def of(cls, key: str, code: int, /, hint: str = "", **params: object) -> Self:
        """Build the error for a catalog key; the hint is `KEY.hint`, if that exists.

        `hint` names another key instead. Both texts get the same parameters.
        """
        if not hint and f"{key}.hint" in CATALOG:
            hint = f"{key}.hint"
        return cls(Text(key, params), Text(hint, params) if hint else None, code)

    def __reduce__(self) -> tuple[object, ...]:
        """Pickle as English text: the parameters may need the `node` package."""
        parts = (self.message, self.hint)
        texts = [
            part and Text("as-is", {"text": text(part, ENGLISH)}) for part in parts
        ]
        return LabError, (*texts, self.code)

    def __str__(self) -> str:
        """Return the message and hint in English, for tracebacks."""
        parts = [part for part in (self.message, self.hint) if part is not None]
        return "; ".join(text(part, ENGLISH) for part in parts)


# Code that treats one error specially catches its type, never its message.


class UnknownCommand(LabError):
    """There is no command of this name."""


class BadTarget(LabError):
    """A selector of nodes is invalid, or matches none."""


class UnknownNode(BadTarget):
    """The lab has no node with this id."""


class LabLocked(LabError):
    """Another command is changing the lab."""


class NoReply(LabError):
    """A client's request was not answered."""


class ServerSilent(NoReply):
    """The server did not answer in time."""


class AdminUnheard(LabError):
    """A node did not confirm a command that it may have carried out."""


class NoLab(LabError):
    """The command's lab does not exist."""


class NotSettled(LabError):
    """The ensemble did not agree on one leader in time."""


class SlowStart(NotSettled):
    """Servers did not settle for an unknown reason; the hint points to their logs."""


class StartFailed(LabError):
    """A server exited while it was starting."""


class ProgramFailed(LabError):
    """A user's program has ended or has no session, through no fault of the lab."""

    def __reduce__(self) -> tuple[object, ...]:
        """Keep the type, by which a test's process tells whose failure it is."""
        return ProgramFailed, super().__reduce__()[1]


class EndlessSimulation(LabError):
    """Simulated nodes kept working without letting time pass."""


class PullFailed(LabError):
    """An image could not be downloaded."""


class SourceFailed(LabError):
    """The server's source raised an exception after somebody edited it."""


class CodeTooLarge(LabError):
    """A student's program is past the size limit."""


class UnknownExercise(LabError):
    """There is no exercise of this name."""


class InvalidFile(LabError):
    """A YAML file breaks its schema."""


def newer_format_error(what: object, actual: object, known: int) -> LabError:
    """Return the error for a file written by a later version of labctl."""
    from node import VERSION

    return LabError.of(
        "newer-format",
        ENVIRONMENT,
        what=what,
        has=actual,
        known=known,
        version=VERSION,
    )


def os_error(error: OSError) -> LabError:
    """Return the error for a failed system call; it names the file, if there is one."""
    why = error.strerror or str(error)
    if error.filename == STDOUT:
        return LabError.of("disk.stdout", ENVIRONMENT, why=why)
    if not isinstance(error.filename, str | os.PathLike):
        return LabError(Text("as-is", {"text": why}), None, ENVIRONMENT)
    params = {"path": error.filename, "why": why}
    params["folder"] = Path(error.filename).absolute().parent
    hint = Text(_OS_HINTS[error.errno], params) if error.errno in _OS_HINTS else None
    return LabError(Text("disk", params), hint, ENVIRONMENT)


def root_cause_text(error: BaseException) -> str:
    """Return the message of the innermost exception, on one line."""
    inner: BaseException | None = error
    while inner is not None:
        if isinstance(inner, OSError) and inner.strerror:
            return inner.strerror
        error, inner = inner, inner.__cause__ or inner.__context__
    return " ".join(str(error).split())[:200]
