"""Finds the line of a program's standard error that says why it has failed."""

import re

_PYTHON_TRACEBACK = "Traceback (most recent call last):"
_PYTHON_IGNORES = "Exception ignored "  # as in a cleanup after the crash
_JAVA_THREAD = re.compile(r'Exception in thread "[^"]*" ')
_JAVA_CAUSE = "Caused by: "
_FATAL_ERROR = re.compile(r"panic: |fatal error: |Error: ")  # Go, and Java's launcher
_COMPILER_ERROR = re.compile(r"\S+\.(java:\d+: error|go:\d+:\d+): ")
_LAUNCHER_STATUS = re.compile(r"exit status \d+$")  # of `go run`
# A program that prints more after so long has survived its error.
_SURVIVAL_S = 3.0
_ADDRESS_TROUBLE = re.compile(
    r"(?i)\busage\b|\barguments?\b|IndexError|KeyError|IndexOutOfBounds|out of range"
    r"|Connect(ion)? ?(refused|loss|time|Exception)|UnknownHost|ZK_CONNECT"
)


def may_lack_address(error: str) -> bool:
    """Return whether a missing argument or a wrong host could explain this error."""
    return not error or bool(_ADDRESS_TROUBLE.search(error))


class CrashSummary:
    """Follows standard error, where traces and log lines may come after the error."""

    def __init__(self) -> None:
        self._last_line = ""
        self._error = ""  # in a form that a language is known to use
        self._cause = ""
        self._error_s = 0.0
        self._is_in_traceback = False

    @property
    def text(self) -> str:
        """The latest error, or else the last line that is not indented."""
        headline = self._error or self._last_line
        return headline if self._cause in headline else f"{headline}; {self._cause}"

    def add(self, line: str, now_s: float) -> None:
        """Take the next line."""
        if not line[:1].strip() or _LAUNCHER_STATUS.match(line):
            return
        if line.startswith(_JAVA_CAUSE):
            if self._last_line.endswith(self._error):  # not of a later, logged trace
                self._cause = line.removeprefix(_JAVA_CAUSE)
            return
        if error := self._error_in(line):
            self._error, self._cause, self._error_s = error, "", now_s
        elif not self._error or now_s - self._error_s > _SURVIVAL_S:
            self._error = self._cause = ""
        is_ignored = self._last_line.startswith(_PYTHON_IGNORES)
        self._is_in_traceback = line.startswith(_PYTHON_TRACEBACK) and not is_ignored
        self._last_line = line

    def _error_in(self, line: str) -> str:
        if self._is_in_traceback or _FATAL_ERROR.match(line):
            return line
        if thread := _JAVA_THREAD.match(line):
            return line[thread.end() :]
        if _COMPILER_ERROR.match(line) and not _COMPILER_ERROR.match(self._error):
            return line
        return ""
