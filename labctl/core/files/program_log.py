"""A program's log: every line of both its streams, up to the last few megabytes.

    2027-01-08 09:30:01.250 stdout LEADER

A line that has no end yet, such as a prompt, has a `+` after its stream. The next entry
of that stream replaces it.

The log is a series of files, `programs/NAME.1.log` and so on, so that old lines can go
while somebody reads. This module does not import `node`: a user's tests load it.
"""

import time
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

STDIN, STDOUT, STDERR = "stdin", "stdout", "stderr"
KEEPER = "labctl"  # in place of a stream: a run begins or ends
STARTED, ENDED = "started", "ended"
_OPEN_MARK = "+"
_FILE_BYTES = 2 << 20
_FILES_KEPT = 4


class LogLine(NamedTuple):
    """One line of a log."""

    time: str
    stream: str
    text: str
    is_open: bool = False

    def __str__(self) -> str:
        mark = _OPEN_MARK if self.is_open else ""
        return f"{self.time} {self.stream}{mark} {self.text}"


def _path(lab_folder: Path, name: str, number: int) -> Path:
    return lab_folder / "programs" / f"{name}.{number}.log"


def _numbers(lab_folder: Path, name: str) -> list[int]:
    paths = lab_folder.glob(f"programs/{name}.[0-9]*.log")
    return sorted(int(path.suffixes[0][1:]) for path in paths)


class LogWriter:
    """Appends to a program's log; on a full disk, lines are lost."""

    def __init__(self, lab_folder: Path, name: str) -> None:
        self._lab_folder = lab_folder
        self._name = name
        self._number = max(_numbers(lab_folder, name), default=1)
        self._file = _path(lab_folder, name, self._number).open("ab", buffering=0)

    def write(self, stream: str, text: str, *, is_open: bool = False) -> None:
        """Append one line."""
        now_s = time.time()
        second = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(now_s))
        line = LogLine(f"{second}.{int(now_s % 1 * 1000):03}", stream, text, is_open)
        with suppress(OSError, ValueError):  # ValueError: it is closed
            self._file.write(f"{line}\n".encode())
            if self._file.tell() >= _FILE_BYTES:
                self._begin_next_file()

    def close(self) -> None:
        """Close the file."""
        self._file.close()

    def _begin_next_file(self) -> None:
        following = _path(self._lab_folder, self._name, self._number + 1)
        full, self._file = self._file, following.open("ab", buffering=0)
        full.close()
        self._number += 1
        for number in _numbers(self._lab_folder, self._name)[:-_FILES_KEPT]:
            _path(self._lab_folder, self._name, number).unlink()


class LogTail:
    """Reads a program's log as it grows."""

    def __init__(self, lab_folder: Path, name: str) -> None:
        self._lab_folder = lab_folder
        self._name = name
        self._offsets: dict[int, int] = {}  # by file

    def read(self) -> list[LogLine]:
        """Return the lines that are new."""
        lines: list[LogLine] = []
        for number in self._unread_numbers():
            offset = self._offsets.get(number, 0)
            data = _whole_lines(_path(self._lab_folder, self._name, number), offset)
            self._offsets[number] = offset + len(data)
            lines += _parsed(data.split(b"\n"))
        return list(_unreplaced(reversed(lines)))[::-1]

    def _unread_numbers(self) -> Iterator[int]:
        """Yield the file that was read last; the folder is listed once that is full."""
        last = max(self._offsets, default=0)
        path = _path(self._lab_folder, self._name, last)
        with suppress(FileNotFoundError):
            if path.stat().st_size < _FILE_BYTES:
                yield last
                return
        yield from _numbers(self._lab_folder, self._name)


def latest_output(lab_folder: Path, name: str) -> Iterator[LogLine]:
    """Yield what a program has printed since it last started, the newest line first."""
    for line in _unreplaced(_newest_first(lab_folder, name)):
        if line.stream != KEEPER:
            yield line
        elif line.text == STARTED:
            return


def _newest_first(lab_folder: Path, name: str) -> Iterator[LogLine]:
    for number in reversed(_numbers(lab_folder, name)):
        data = _whole_lines(_path(lab_folder, name, number), 0)
        yield from _parsed(reversed(data.split(b"\n")))


def _unreplaced(newest_first: Iterable[LogLine]) -> Iterator[LogLine]:
    later_streams = set()
    for line in newest_first:
        if not (line.is_open and line.stream in later_streams):
            yield line
        later_streams.add(line.stream)


def _whole_lines(path: Path, offset: int) -> bytes:
    try:
        with path.open("rb") as file:
            file.seek(offset)
            data = file.read()
    except FileNotFoundError:  # it has just made room
        return b""
    return data[: data.rfind(b"\n") + 1]


def _parsed(lines: Iterable[bytes]) -> Iterator[LogLine]:
    for line in lines:
        with suppress(ValueError):  # it is empty, or a full disk has cut it short
            day, clock_time, mark, text = line.decode("utf-8", "replace").split(" ", 3)
            stream = mark.removesuffix(_OPEN_MARK)
            yield LogLine(f"{day} {clock_time}", stream, text, stream != mark)
