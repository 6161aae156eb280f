"""Opens a file in a zip so that it is unpacked only as far as it is read.

`zipfile` does that for deflate. With bzip2 and LZMA it unpacks all the input that it
has fetched, and a few kilobytes of that can hold gigabytes.
"""

import bz2
import copy
import io
import lzma
import zipfile
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from typing import IO, Any

_LZMA_HEADER_BYTES = 9  # version (2), length (2), lc/lp/pb (1), dictionary size (4)


@contextmanager
def open_member(archive: zipfile.ZipFile, info: zipfile.ZipInfo) -> Iterator[IO[bytes]]:
    """Open a member for reading, whatever its compression method."""
    if info.compress_type not in (zipfile.ZIP_BZIP2, zipfile.ZIP_LZMA):
        with archive.open(info) as file:
            yield file
        return
    as_stored = copy.copy(info)
    as_stored.compress_type = zipfile.ZIP_STORED
    as_stored.file_size = info.compress_size
    del as_stored.CRC  # it is that of the unpacked bytes
    unpack = bz2.BZ2File if info.compress_type == zipfile.ZIP_BZIP2 else _open_lzma
    with archive.open(as_stored) as packed, unpack(packed) as unpacked:
        yield io.BufferedReader(_CheckedMember(unpacked, info))


def _open_lzma(packed: IO[bytes]) -> lzma.LZMAFile:
    header = packed.read(_LZMA_HEADER_BYTES)
    if len(header) < _LZMA_HEADER_BYTES:
        raise EOFError("the LZMA header ends early")
    options = {
        "id": lzma.FILTER_LZMA1,
        "lc": header[4] % 9,
        "lp": header[4] // 9 % 5,
        "pb": header[4] // 45,
        "dict_size": int.from_bytes(header[5:], "little"),
    }
    return lzma.LZMAFile(packed, format=lzma.FORMAT_RAW, filters=[options])


class _CheckedMember(io.RawIOBase):
    """Ends a member at the size that the zip's directory gives, and checks its CRC."""

    def __init__(self, file: io.BufferedIOBase, info: zipfile.ZipInfo) -> None:
        self._file = file
        self._info = info
        self._bytes_left = info.file_size
        self._crc = 0

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        data = self._file.read(min(len(buffer), self._bytes_left))
        self._bytes_left -= len(data)
        self._crc = zlib.crc32(data, self._crc)
        is_at_end = not data or not self._bytes_left
        if is_at_end and self._crc != self._info.CRC:
            raise zipfile.BadZipFile(f"wrong checksum of {self._info.filename!r}")
        buffer[: len(data)] = data
        return len(data)
