"""Streams the files of a .tar, .tar.gz or .zip without unpacking it.

Paths that escape the archive, too many members and decompression bombs are refused with
one line; links are not followed.
"""

import bz2
import gzip
import io
import lzma
import stat
import struct
import tarfile
import zipfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path, PurePosixPath
from typing import IO, cast

from labctl.base.errors import NO_MATCH, LabError
from labctl.base.i18n.text import Text

MEMBERS_MAX = 20_000
UNPACKED_BYTES_MAX = 4 << 30  # decompressed bytes of one archive
# With the others, zipfile unpacks all that it has fetched, which can be gigabytes.
BOUNDED_ZIP_METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED)
_HEADER_BYTES_MAX = 8 << 20  # bytes between two files of a tar, and of a zip's list
_SUFFIXES = (".tar", ".tgz", ".tar.gz", ".tar.bz2", ".tar.xz", ".zip")
_READ_ERRORS = (
    tarfile.TarError,
    zipfile.BadZipFile,
    zlib.error,
    lzma.LZMAError,
    OSError,
    EOFError,
    ValueError,
    RuntimeError,
)


# A path below the archive's root, and bytes that are readable until the next member.
Member = tuple[PurePosixPath, IO[bytes]]


def is_archive(path: Path) -> bool:
    """Return whether a file's name has an archive extension."""
    return path.name.lower().endswith(_SUFFIXES) and path.is_file()


def members(archive: Path) -> Iterator[Member]:
    """Yield an archive's files in its own order; read them inside `archive_errors`."""
    is_zip = archive.name.lower().endswith(".zip")
    return _zip_members(archive) if is_zip else _tar_members(archive)


@contextmanager
def archive_errors(archive: Path) -> Iterator[None]:
    """Turn an error in reading an archive or its files into a LabError."""
    try:
        yield
    except _READ_ERRORS as error:
        reason = getattr(error, "strerror", None) or str(error) or type(error).__name__
        raise refused(archive, "as-is", text=reason) from None


def refused(archive: Path, key: str, **params: object) -> LabError:
    """Return the error for a rejected archive; `key` is the reason's catalog key."""
    why = Text(key, params)
    return LabError.of("archive.refused", NO_MATCH, archive=str(archive), why=why)


def _safe_path(archive: Path, name: str) -> PurePosixPath:
    """Return a member's path, refusing one that escapes the archive."""
    printable_name = "".join(c if c.isprintable() else "\ufffd" for c in name[:4096])
    path = PurePosixPath(printable_name.replace("\\", "/"))
    if path.is_absolute() or ".." in path.parts or ":" in (path.parts or ("",))[0]:
        raise refused(archive, "archive.outside", name=printable_name[:200])
    return path


def _check_link(archive: Path, path: PurePosixPath, target: str) -> None:
    """Refuse a link that escapes the archive, even though none is followed."""
    depth = len(path.parts) - 1
    for part in PurePosixPath(target).parts:
        depth += {"..": -1, "/": -999}.get(part, 1)
        if depth < 0:
            raise refused(archive, "archive.outside", name=f"{path} → {target[:200]}")


class _LimitedStream:
    def __init__(self, archive: Path, file: IO[bytes]) -> None:
        self.archive = archive
        self.file = file
        self.total = 0
        self.bytes_allowed = _HEADER_BYTES_MAX  # until the next file is reached

    def read(self, size: int = -1) -> bytes:
        data = self.file.read(size if size >= 0 else _HEADER_BYTES_MAX)
        self.total += len(data)
        self.bytes_allowed -= len(data)
        if self.total > UNPACKED_BYTES_MAX:
            raise refused(self.archive, "archive.unfolds", mb=UNPACKED_BYTES_MAX >> 20)
        if self.bytes_allowed < 0:
            raise refused(self.archive, "archive.headers", mb=_HEADER_BYTES_MAX >> 20)
        return data


def _tar_members(archive: Path) -> Iterator[Member]:
    with archive.open("rb") as raw:
        limited_stream = _LimitedStream(archive, _open_decompressed(raw))
        stream = cast(IO[bytes], limited_stream)
        with tarfile.open(fileobj=stream, mode="r|") as tar:
            for number, info in enumerate(tar):
                if number >= MEMBERS_MAX:
                    raise refused(archive, "archive.members", n=MEMBERS_MAX)
                path = _safe_path(archive, info.name)
                limited_stream.bytes_allowed = info.size + _HEADER_BYTES_MAX
                if info.issym() or info.islnk():
                    link_path = PurePosixPath("x") if info.islnk() else path
                    _check_link(archive, link_path, info.linkname)
                elif info.isfile() and (file := tar.extractfile(info)):
                    yield path, file


def _open_decompressed(raw: io.BufferedReader) -> IO[bytes]:
    start = raw.peek(6)
    codecs = {b"\x1f\x8b": gzip, b"BZh": bz2, b"\xfd7zXZ\x00": lzma}
    for magic, codec in codecs.items():
        if start.startswith(magic):
            return cast(IO[bytes], codec.open(raw))
    return raw


def _zip_members(archive: Path) -> Iterator[Member]:
    _check_zip_directory(archive)
    total = 0
    with zipfile.ZipFile(archive) as zip_file:
        for number, info in enumerate(zip_file.infolist()):
            if number >= MEMBERS_MAX:
                raise refused(archive, "archive.members", n=MEMBERS_MAX)
            path = _safe_path(archive, info.filename)
            total += info.file_size
            if total > UNPACKED_BYTES_MAX:
                raise refused(archive, "archive.unfolds", mb=UNPACKED_BYTES_MAX >> 20)
            if info.is_dir():
                continue
            if info.compress_type not in BOUNDED_ZIP_METHODS:
                raise refused(archive, "archive.method", name=str(path)[:200])
            with zip_file.open(info) as file:
                if stat.S_ISLNK(info.external_attr >> 16):
                    _check_link(archive, path, file.read(4096).decode(errors="replace"))
                else:
                    yield path, file


def _check_zip_directory(archive: Path) -> None:
    """Check the size of a zip's directory, which zipfile reads all at once."""
    with archive.open("rb") as file:
        size = file.seek(0, io.SEEK_END)
        file.seek(max(0, size - 66_000))
        end = file.read()
    if (offset := end.rfind(b"PK\x05\x06")) >= 0 and len(end) >= offset + 20:
        _, length = struct.unpack_from("<HI", end, offset + 10)
        if length > _HEADER_BYTES_MAX:
            raise refused(archive, "archive.members", n=MEMBERS_MAX)
