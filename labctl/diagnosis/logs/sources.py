"""Read lines from any file, compressed or not, however long they are.

Only the newest lines are kept, so a file of any size fits in memory, and a compressed
file is decompressed only up to a limit.
"""

import codecs
import gzip
import io
import os
import re
import sys
import zlib
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from itertools import chain, islice
from pathlib import Path
from typing import IO, NamedTuple, cast

from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.decoding import CHINESE_ONLY, encoding_of
from labctl.base.i18n.text import Text
from labctl.diagnosis.archives.members import (
    UNPACKED_BYTES_MAX,
    archive_errors,
    is_archive,
    members,
)
from labctl.diagnosis.logs import documents

LINES_MAX = 200_000  # of one file that are kept: the newest
CHARACTERS_MAX = 100_000_000  # of one file that are kept
LINE_CHARS_MAX = 8192  # characters of one line
_BLOCK_BYTES = 1 << 16
_PEEK_BYTES = 200  # bytes by which a JSON document is told from lines
_FILES_MAX = 100  # of one folder or archive
_DEPTH_MAX = 4  # folders below one another
_LOG_SUFFIX = re.compile(r"\.(?:log|out|err|txt)\b|\.log-")
_GZIP_MAGIC = b"\x1f\x8b"

Warn = Callable[[Text], None]  # is told what is left out


class Source(NamedTuple):
    """The newest lines of one file."""

    name: str
    lines: deque[str]
    dropped: int  # older lines that are not among them


def read_sources(names: Sequence[str], warn: Warn) -> Iterator[Source]:
    """Yield each named file, or the logs inside it if it is a folder or archive."""
    for name in names:
        path = Path(name)
        if name == "-" or not (path.is_dir() or is_archive(path)):
            yield read_source(name)
            continue
        sources = _folder_logs(path, warn) if path.is_dir() else _archive_logs(path)
        if (first := next(sources, None)) is None:
            raise LabError.of("read.no-logs", NO_MATCH, file=name)
        yield first
        yield from islice(sources, _FILES_MAX - 1)
        if unread := next(sources, None):
            params = {"path": name, "most": _FILES_MAX, "file": unread.name}
            warn(Text("read.too-many-files", params))


def _folder_logs(folder: Path, warn: Warn) -> Iterator[Source]:
    for dirpath, folders, files in os.walk(folder):
        directory = Path(dirpath)
        folders[:] = sorted({*folders} - {"version-2", ".git"})
        if folders and len(directory.relative_to(folder).parts) >= _DEPTH_MAX:
            warn(Text("read.too-deep", {"path": directory}))
            folders.clear()
        for name in sorted(files):
            if _LOG_SUFFIX.search(name) and (directory / name).is_file():
                yield read_source(str(directory / name))


def _archive_logs(archive: Path) -> Iterator[Source]:
    with archive_errors(archive):
        for path, file in members(archive):
            if _LOG_SUFFIX.search(path.name) and "version-2" not in path.parts:
                yield _read_stream(f"{archive}!{path}", file)


def read_source(name: str) -> Source:
    """Return the newest lines of a file; - is standard input."""
    try:
        if name == "-":
            return _read_stream(name, sys.stdin.buffer)
        with Path(name).open("rb") as file:
            return _read_stream(name, file)
    except (OSError, EOFError, zlib.error) as error:
        reason = getattr(error, "strerror", None) or str(error)
        raise LabError.of("read.no-file", NO_MATCH, file=name, why=reason) from error


def _read_stream(name: str, file: IO[bytes]) -> Source:
    reader = cast(io.BufferedReader, file)
    if not isinstance(file, io.BufferedReader):
        reader = io.BufferedReader(cast(io.RawIOBase, file))
    if not reader.peek(2).startswith(_GZIP_MAGIC):
        return _lines(name, _entries(reader))
    with gzip.GzipFile(fileobj=reader) as unpacked:
        return _lines(name, _entries(io.BufferedReader(unpacked), UNPACKED_BYTES_MAX))


def _entries(file: io.BufferedReader, max_bytes: int = 0) -> Iterator[str]:
    """Yield a file's lines, or its records if it is a JSON document."""
    if not documents.may_start_document(file.peek(_PEEK_BYTES)[:_PEEK_BYTES]):
        return split(file, max_bytes)
    start = file.read(documents.DOCUMENT_BYTES_MAX)
    records = documents.records(start) if not file.peek(1) else None
    return iter(records) if records else split(file, max_bytes, start)


def _lines(name: str, source_lines: Iterator[str]) -> Source:
    lines: deque[str] = deque()
    dropped_count = kept_chars = 0
    for line in source_lines:
        lines.append(line)
        kept_chars += len(line)
        while len(lines) > LINES_MAX or kept_chars > CHARACTERS_MAX:
            kept_chars -= len(lines.popleft())
            dropped_count += 1
    return Source(name, lines, dropped_count)


def split(file: IO[bytes], max_bytes: int = 0, start: bytes = b"") -> Iterator[str]:
    """Yield the lines of a stream, each cut at a limit, in bounded memory.

    `start` holds the bytes that were already read.
    """
    newlines = io.IncrementalNewlineDecoder(None, translate=True)
    line = ""
    for text in _decoded(_blocks(file, max_bytes, start)):
        first, *others = newlines.decode(text).split("\n")
        line = (line + first)[:LINE_CHARS_MAX]
        for other in others:
            yield line
            line = other[:LINE_CHARS_MAX]
    if line:
        yield line


def _blocks(file: IO[bytes], max_bytes: int, start: bytes) -> Iterator[bytes]:
    """Yield blocks that end with a line, unless that line is too long."""
    bytes_read = 0
    block = start or file.read(_BLOCK_BYTES)
    while block:
        block += file.readline(LINE_CHARS_MAX)
        bytes_read += len(block)
        if max_bytes and bytes_read > max_bytes:
            raise EOFError(f"unfolds to more than {max_bytes >> 20} MB")
        yield block
        block = file.read(_BLOCK_BYTES)


def _decoded(blocks: Iterator[bytes]) -> Iterator[str]:
    """Decode each block by itself, since a log's first Chinese line may come late."""
    for block in blocks:
        encoding = encoding_of(block, CHINESE_ONLY)
        if encoding.startswith("utf-16"):  # its blocks end inside characters
            yield from codecs.iterdecode(chain([block], blocks), encoding, "replace")
        else:
            yield block.decode(encoding, "replace")
