"""Reads files that grow, without holding them in memory."""

from collections.abc import Iterator
from contextlib import suppress
from io import BufferedReader
from itertools import chain
from pathlib import Path
from typing import IO

from node.system.sharing import LOCKS_FILES

_CHUNK_BYTES = 1 << 20
_LINES_CHUNK_BYTES = 1 << 15


class FileTail:
    """Tails a growing file, which may not exist yet."""

    def __init__(self, path: Path, *, at: int | None = None) -> None:
        """Follow from this offset; without one, from the file's present end."""
        self.path = path
        self.at = (path.stat().st_size if path.exists() else 0) if at is None else at
        self.partial_line = b""
        self.file: BufferedReader | None = None

    def read(self) -> list[str]:
        """Return the new complete lines; a partial line is buffered."""
        if self.file is None:
            try:
                self.file = self.path.open("rb")
            except FileNotFoundError:
                return []
            self.file.seek(self.at)
        lines: list[str] = []
        while chunk := self.file.read(_CHUNK_BYTES):
            *whole, self.partial_line = (self.partial_line + chunk).split(b"\n")
            lines += [line.rstrip(b"\r").decode("utf-8", "replace") for line in whole]
        if LOCKS_FILES:  # or `down` could not delete the lab while somebody watches it
            self.at = self.file.tell()
            self.close()
        return lines

    def close(self) -> None:
        """Close the file."""
        if self.file is not None:
            self.file.close()
            self.file = None


def last_lines(path: Path, count: int) -> tuple[list[str], int]:
    """Return the file's last lines and the offset after them."""
    try:
        with path.open("rb") as file:
            end = file.seek(0, 2)
            start = end
            data = b""
            while start and data.count(b"\n") <= count:
                start = file.seek(max(0, start - 400 * (count + 1) - len(data)))
                data = file.read(end - start)
    except FileNotFoundError:
        return [], 0
    full_lines = data[: data.rfind(b"\n") + 1]
    offset = end - (len(data) - len(full_lines))
    lines = [line.decode("utf-8", "replace") for line in full_lines.splitlines()]
    return lines[-count:] if count else [], offset


def saved_lines(path: Path) -> Iterator[str]:
    """Return the lines that a file has now, to be read later; none if it is missing."""
    size = path.stat().st_size if path.exists() else 0
    return chain.from_iterable(_lines_up_to(path, size))


def _lines_up_to(path: Path, size: int) -> Iterator[list[str]]:
    with suppress(FileNotFoundError), path.open("rb") as file:
        while size > 0 and (chunk := file.read(min(size, _LINES_CHUNK_BYTES))):
            if not chunk.endswith(b"\n"):
                chunk += file.readline()
            size -= len(chunk)
            text = chunk.decode("utf-8", "replace")
            lines = text.removesuffix("\n").split("\n")
            yield [line.rstrip("\r") for line in lines] if "\r" in text else lines


def log_files(folder: Path) -> Iterator[IO[bytes]]:
    """Open the transaction logs in a folder in turn, in the order of their names."""
    for path in sorted(folder.glob("log.*")):
        with path.open("rb") as file:
            yield file
