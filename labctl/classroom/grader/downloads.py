"""Finds submissions in files, folders and zip archives, and lists everything else.

Archives are untrusted. They are read in memory, member by member and up to a limit;
nothing is unpacked to disk.
"""

import io
import os
import re
import zipfile
import zlib
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import AbstractContextManager, ExitStack, suppress
from functools import partial
from pathlib import Path, PurePosixPath
from typing import IO, NamedTuple

from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.decoding import CHINESE_ONLY, encoding_of
from labctl.base.i18n.text import Text
from labctl.classroom.attempts.submission import (
    Refused,
    has_submission_name,
    is_submission_file,
    read_file,
    read_limited,
)
from labctl.core.files.outputs import HEAD_BYTES, starts_submission
from labctl.diagnosis.archives.members import BOUNDED_ZIP_METHODS

FILES_MAX = 2000  # submissions
ENTRIES_MAX = 50_000  # files of any kind
RESULT_SUFFIX = ".xml"
_DEPTH_MAX = 2  # a student's archive inside the download
_INNER_BYTES_MAX = 64 << 20  # of all inner archives together
_UTF8_NAME_FLAG = 0x800  # a flag of a zip entry
_READ_ERRORS = (zipfile.BadZipFile, zlib.error, OSError, EOFError, ValueError)
_UNSUPPORTED = (RuntimeError, NotImplementedError)  # encrypted, or an unknown method
_MOODLE_NAME = re.compile(r"(?P<name>.+?)_(?P<id>\d+)_assignsubmission_")
# Canvas keeps a name's letters, digits, underscores and marks; `\w` lacks the marks.
_CANVAS_STUDENT = r"[\w\x80-\U0010ffff]*?"
_CANVAS_REST = r"(?P<late>_LATE|_late)?_(?P<id>\d+)_(\d+_.|text\.|link\.)"
_CANVAS_NAMES = (
    re.compile(rf"(?P<name>{_CANVAS_STUDENT}){_CANVAS_REST}"),
    re.compile(rf"(?P<name>{_CANVAS_STUDENT}_\d+){_CANVAS_REST}"),
)


class Uploader(NamedTuple):
    """The student who uploaded a file, according to its name in the LMS."""

    lms: str  # moodle | canvas
    name: str  # Canvas writes names in lower case and without spaces
    id: str  # Moodle's participant number, or Canvas's user id
    late: bool = False

    @property
    def may_be_date(self) -> bool:
        """Whether the file's name may be an ordinary one, such as 2026_11_15_ada."""
        return self.lms == "canvas" and self.name.isdecimal()


class SubmissionFile(NamedTuple):
    """A file that should be a submission."""

    name: str  # shown in reports
    path: str  # for use in commands, once an archive has been unpacked
    read: Callable[[], bytes]


class Skipped(NamedTuple):
    """A file that was not graded."""

    name: str
    why: Text
    is_hidden: bool = False
    is_work: bool = False  # code, for which its student may be due a score


def file_on_disk(name: str, path: Path) -> SubmissionFile:
    """Return a submission file that is not inside an archive."""
    return SubmissionFile(name, str(path), partial(read_file, path))


def result_files(folder: Path) -> list[SubmissionFile]:
    """Return the JUnit files in a folder and its subfolders."""
    paths = [
        path for path in sorted(folder.rglob(f"*{RESULT_SUFFIX}")) if path.is_file()
    ]
    names = {path: path.relative_to(folder) for path in paths}
    return [
        file_on_disk(_printable_name(name.as_posix()), path)
        for path, name in names.items()
        if not any(map(_is_hidden, name.parts))
    ]


def has_python_name(name: str) -> bool:
    """Return whether a file is named as Python source; Notepad may add .txt."""
    return name.lower().endswith((".py", ".py.txt"))


def uploader_of(name: str) -> Uploader | None:
    """Return the likeliest uploader that an LMS encoded in this file path, if any."""
    return next((x for x in possible_uploaders(name) if not x.may_be_date), None)


def possible_uploaders(name: str) -> list[Uploader]:
    """Return each reading of a path: li_7_11_90_x is by "li" (7) or by "li_7" (11)."""
    parts = PurePosixPath(name).parts
    for part in parts:
        if match := _MOODLE_NAME.match(part):
            return [Uploader("moodle", match["name"], match["id"])]
    for part in parts:
        matches = [match for form in _CANVAS_NAMES if (match := form.match(part))]
        if matches and Path(part).suffix:
            return [
                Uploader("canvas", match["name"], match["id"], bool(match["late"]))
                for match in matches
            ]
    return []


class Downloads(AbstractContextManager["Downloads"]):
    """The downloaded files under some paths; a context manager that closes archives."""

    def __init__(
        self,
        paths: Sequence[Path],
        *,
        run_code: bool = False,
        results: Collection[str] = (),
    ) -> None:
        """`results` are the names of the teacher's JUnit files."""
        self.found: list[SubmissionFile] = []
        self.python_files: list[SubmissionFile] = []  # only with `run_code`
        self.tested: dict[str, list[SubmissionFile]] = {}  # by their result's name
        self.skipped: list[Skipped] = []
        self.sources: list[Path] = []  # the files that are read, on disk
        self._run_code = run_code
        self._results = set(results)
        self._named: set[str] = set()  # the Python and JUnit files among `paths`
        self._paths_label = ", ".join(map(str, paths))
        self._inner_bytes = 0
        self._opened: dict[tuple[Path | IO[bytes], int], zipfile.ZipFile] = {}
        with ExitStack() as archives:  # closes the archives after an error
            self._archives = archives
            for path in dict.fromkeys(paths):
                self._add_path(path, is_only_path=len(paths) == 1)
            if (count := len(self.found) + len(self.python_files)) > FILES_MAX:
                counts = {"count": count, "limit": FILES_MAX}
                raise LabError.of(
                    "grade.many", USAGE, "", path=self._paths_label, **counts
                )
            self._archives = archives.pop_all()

    def __exit__(self, *_: object) -> None:
        """Close the archives."""
        self._archives.close()

    @property
    def visible_skipped(self) -> list[Skipped]:
        """The skipped files that somebody has put there on purpose."""
        return [file for file in self.skipped if not file.is_hidden]

    def reject(
        self, file: SubmissionFile, refusal: Refused, *, is_work: bool = True
    ) -> None:
        """Skip a file; one that was asked for by name is refused instead."""
        if file.name in self._named:
            self.found.append(file._replace(read=partial(_raise, refusal)))
        else:
            self._skip(file.name, refusal.why, is_work=is_work)

    def _add_path(self, path: Path, *, is_only_path: bool) -> None:
        name = path.name if is_only_path else path.as_posix()
        if not os.path.lexists(path):
            raise LabError.of("grade.missing", NO_MATCH, path=path)
        if path.is_dir():
            self._add_folder(path, "" if is_only_path else f"{name}/")
        elif _is_archive(path):
            self._add_archive(path, name, "" if is_only_path else f"{name}/", 1)
        elif self._is_other_work(name) and not is_submission_file(path):
            self._named.add(name)
            self.sources.append(path)
            self._add_other(file_on_disk(name, path))
        else:
            self._add_file(name, path)

    def _is_other_work(self, name: str) -> bool:
        is_xml = name.lower().endswith(RESULT_SUFFIX)
        return is_xml or has_python_name(name) or bool(self._result_of(name))

    def _result_of(self, name: str) -> str:
        """Return the teacher's result for a file or for a folder around it, or ""."""
        path = PurePosixPath(name)
        names = (f"{upload}{RESULT_SUFFIX}" for upload in (path, *path.parents))
        return next((result for result in names if result in self._results), "")

    def _add_other(self, file: SubmissionFile) -> None:
        """Add a file that is neither a submission nor an archive."""
        if _is_junit(file):
            self.reject(file, Refused("junit"), is_work=False)
        elif result := self._result_of(file.name):
            self.tested.setdefault(result, []).append(file)
        elif not has_python_name(file.name):
            self._skip(
                file.name, Text("skip.untested" if self._results else "skip.name")
            )
        elif self._run_code:
            self.python_files.append(file)
        elif self._results:
            self._skip(file.name, Text("skip.untested"), is_work=True)
        else:
            self.reject(file, Refused("python"))

    def _add_file(self, name: str, path: Path) -> None:
        self.sources.append(path)
        self.found.append(file_on_disk(name, path))

    def _add_folder(self, folder: Path, prefix: str) -> None:
        try:
            paths = sorted(folder.iterdir())
        except OSError as error:
            reason = Text("sub.unreadable", {"why": error.strerror or "?"})
            self._skip(prefix or str(folder), reason)
            return
        for path in paths:
            name = prefix + _printable_name(path.name)
            if _is_hidden(path.name):
                self._skip(name, Text("skip.hidden"), is_hidden=True)
            elif is_submission_file(path):
                self._add_file(name, path)
            elif path.is_symlink():
                self._skip(name, Text("skip.link"))
            elif path.is_dir():
                self._add_folder(path, f"{name}/")
            elif _is_archive(path):
                self._add_archive(path, name, f"{name}/", 1)
            else:
                if has_python_name(name):
                    self.sources.append(path)
                self._add_other(file_on_disk(name, path))

    def _add_archive(
        self, source: Path | IO[bytes], name: str, prefix: str, depth: int
    ) -> None:
        if isinstance(source, Path):
            self.sources.append(source)
        try:
            archive = self._open(source)
        except (*_READ_ERRORS, *_UNSUPPORTED):
            self.found.append(
                SubmissionFile(name, name, partial(_raise, Refused("zip")))
            )
            return
        file_entries = [entry for entry in archive.infolist() if not entry.is_dir()]
        members = zip(_member_names(file_entries), file_entries, strict=True)
        for inner, member in sorted(members, key=lambda pair: pair[0]):
            display_name = prefix + inner
            parts = PurePosixPath(inner).parts or ("",)
            read = partial(self._read_member, source, member)
            if any(map(_is_hidden, parts)):
                self._skip(display_name, Text("skip.hidden"), is_hidden=True)
            elif has_submission_name(parts[-1]) or _is_submission(archive, member):
                self.found.append(SubmissionFile(display_name, display_name, read))
            elif inner.lower().endswith(".zip"):
                self._add_inner_archive(read, display_name, depth)
            else:
                self._add_other(SubmissionFile(display_name, display_name, read))

    def _open(self, source: Path | IO[bytes]) -> zipfile.ZipFile:
        """Open an archive once in each process: forks would share its read position."""
        key = source, os.getpid()
        if key not in self._opened:
            self._opened[key] = self._archives.enter_context(zipfile.ZipFile(source))
        return self._opened[key]

    def _read_member(self, source: Path | IO[bytes], member: zipfile.ZipInfo) -> bytes:
        if member.compress_type not in BOUNDED_ZIP_METHODS:
            raise Refused("zip")
        try:
            with self._open(source).open(member) as file:
                return read_limited(file)
        except (*_READ_ERRORS, *_UNSUPPORTED):
            raise Refused("zip") from None

    def _add_inner_archive(
        self, read: Callable[[], bytes], name: str, depth: int
    ) -> None:
        if depth >= _DEPTH_MAX or self._inner_bytes > _INNER_BYTES_MAX:
            self._skip(name, Text("skip.nested"))
            return
        try:
            content = read()
        except Refused as refused:
            self._skip(name, refused.why)
            return
        self._inner_bytes += len(content)
        self._add_archive(io.BytesIO(content), name, f"{name}/", depth + 1)

    def _skip(
        self, name: str, why: Text, *, is_hidden: bool = False, is_work: bool = False
    ) -> None:
        self.skipped.append(Skipped(name, why, is_hidden, is_work))
        if len(self.skipped) > ENTRIES_MAX:
            raise LabError.of(
                "grade.crowded", USAGE, path=self._paths_label, limit=ENTRIES_MAX
            )


def _is_archive(path: Path) -> bool:
    has_zip_name = path.suffix.lower() == ".zip"
    return has_zip_name and path.is_file() and not is_submission_file(path)


def _is_submission(archive: zipfile.ZipFile, member: zipfile.ZipInfo) -> bool:
    if member.compress_type in BOUNDED_ZIP_METHODS:
        with suppress(*_READ_ERRORS, *_UNSUPPORTED), archive.open(member) as file:
            return starts_submission(file.read(HEAD_BYTES))
    return False


def _is_junit(file: SubmissionFile) -> bool:
    with suppress(Refused):
        if file.name.lower().endswith(RESULT_SUFFIX):
            return b"<testsuite" in file.read()[:HEAD_BYTES]
    return False


def _is_hidden(name: str) -> bool:
    if name.startswith("._") or name == "__MACOSX":
        return True
    return name.startswith(".") and name != ".." and not has_submission_name(name)


def _printable_name(name: str) -> str:
    return "".join(char if char.isprintable() else "?" for char in name)


def _member_names(members: Sequence[zipfile.ZipInfo]) -> Iterator[str]:
    """Yield the members' paths; many tools write UTF-8 or GBK without saying so."""
    unmarked = {
        member: member.orig_filename.encode("cp437")
        for member in members
        if not member.flag_bits & _UTF8_NAME_FLAG
    }
    encoding = encoding_of(b"\n".join(unmarked.values()), CHINESE_ONLY, "cp437")
    for member in members:
        name = member.filename
        if member in unmarked:
            name = unmarked[member].decode(encoding, "replace")
        yield _printable_name(name.replace("\\", "/"))


def _raise(refusal: Refused) -> bytes:
    raise refusal
