"""An in-memory folder holding the parts of an archive that the doctor needs."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from io import BytesIO
from itertools import pairwise
from pathlib import Path, PurePosixPath

from labctl.diagnosis.archives.members import archive_errors, members, refused

CACHE_BYTES_MAX = 64 << 20  # bytes of one archive that are kept in memory


@dataclass(frozen=True)
class ArchivePath:
    """A read-only, Path-like view of a file or folder inside an archive."""

    _archive: "LoadedArchive"
    _path: PurePosixPath  # it need not exist

    def __str__(self) -> str:
        return f"{self._archive.name}!{self._path}"

    def __truediv__(self, name: str) -> "ArchivePath":
        return ArchivePath(self._archive, self._path / name)

    @property
    def name(self) -> str:
        """The last component of its path."""
        return self._path.name

    @property
    def suffix(self) -> str:
        """The file name's extension."""
        return self._path.suffix

    @property
    def parent(self) -> "ArchivePath":
        """The containing folder."""
        return ArchivePath(self._archive, self._path.parent)

    def is_dir(self) -> bool:
        """Return whether this path is a folder."""
        return self._path in self._archive.folders

    def is_file(self) -> bool:
        """Return whether this path is a file."""
        return self._path in self._archive.files

    def is_symlink(self) -> bool:
        """Return False: links in an archive are skipped."""
        return False

    def iterdir(self) -> "Iterator[ArchivePath]":
        """Yield this folder's direct children."""
        for path in sorted(self._archive.folders.get(self._path, ())):
            yield ArchivePath(self._archive, path)

    def open(self, _mode: str) -> BytesIO:
        """Open the file's stored bytes; FileNotFoundError if it is missing."""
        try:
            return BytesIO(self._archive.files[self._path])
        except KeyError:
            raise FileNotFoundError(2, "no such file", str(self)) from None

    def locate(self, path: Path) -> "ArchivePath | None":
        """Map a path on the original machine into the archive; None if absent."""
        parts = path.parts[1:] if path.is_absolute() else path.parts
        for ancestor in (self._path.parent, *self._path.parent.parents):
            candidate = ArchivePath(self._archive, ancestor.joinpath(*parts))
            if candidate.is_file() or candidate.is_dir():
                return candidate
        return None


AnyPath = Path | ArchivePath  # on the disk, or in an archive


def children_of(folder: AnyPath) -> list[AnyPath]:
    """Return a folder's children, sorted by name."""
    children: list[AnyPath] = [*folder.iterdir()]
    return sorted(children, key=str)


class LoadedArchive:
    """The parts of an archive's files that are kept in memory."""

    def __init__(self, archive: Path, keep: Callable[[PurePosixPath], int]) -> None:
        """Read the archive; `keep` says how many bytes of each file to store."""
        self.name = str(archive)
        self.files: dict[PurePosixPath, bytes] = {}
        self.folders: dict[PurePosixPath, set[PurePosixPath]] = {PurePosixPath(): set()}
        self.root = ArchivePath(self, PurePosixPath())
        kept_bytes = 0
        with archive_errors(archive):
            for path, file in members(archive):
                self.files[path] = data = file.read(keep(path))
                kept_bytes += len(data)
                if kept_bytes > CACHE_BYTES_MAX:
                    raise refused(archive, "archive.unfolds", mb=CACHE_BYTES_MAX >> 20)
        for path in self.files:
            for child, parent in pairwise((path, *path.parents)):
                self.folders.setdefault(parent, set()).add(child)
