"""File writes that leave the old content or the new, however they fail.

Every OSError from this module names the file that was to be written.
"""

import errno
import os
import shutil
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from threading import Lock

from node.system.durable import sync, sync_directory_entry
from node.system.sharing import retry_while_in_use

# The folder is read-only, or the file is a mount point, as with `docker run -v FILE`.
_NOT_REPLACEABLE = (errno.EACCES, errno.EPERM, errno.EROFS, errno.EBUSY)
_SECRET_LOCK = Lock()


@contextmanager
def naming_errors(path: Path | str) -> Iterator[None]:
    """Attribute an OSError to this path; a failed write names no file by itself."""
    try:
        yield
    except OSError as error:
        error.filename = str(path)
        raise


def write_atomically(
    path: Path, data: bytes, *, durable: bool = False, mode: int | None = None
) -> None:
    """Replace a file atomically.

    `durable` makes it survive a power cut too, which a running lab's state need not.
    """
    with replacing_file(path, data, durable=durable, mode=mode):
        pass


@contextmanager
def replacing_file(
    path: Path, data: bytes, *, durable: bool = False, mode: int | None = None
) -> Iterator[None]:
    """Write the data now, and replace the file with it if the block succeeds.

    A full disk thus changes either both this file and one written in the block, or
    neither.
    """
    # A name of its own: another command may be writing the same file.
    temporary = path.with_name(f".{os.urandom(6).hex()}.tmp")
    try:
        with naming_errors(path):
            if mode is not None:
                temporary.touch(0o600)  # nobody else may open it meanwhile
            with temporary.open("wb") as file:
                file.write(data)
                if durable:
                    file.flush()
                    sync(file.fileno())
            if mode is not None:
                with suppress(OSError):  # a FAT drive has no modes
                    temporary.chmod(mode)
        yield
        with naming_errors(path):
            retry_while_in_use(lambda: temporary.replace(path))
    except BaseException:
        with suppress(OSError):
            temporary.unlink()
        raise
    if durable:
        with suppress(OSError):  # some network drives cannot sync a folder
            sync_directory_entry(path)


def write_output(path: Path, data: bytes) -> None:
    """Write a file that the user named, keeping its permissions and links to it."""
    with naming_errors(path):
        target = Path(os.path.realpath(path))
        if not path.exists():
            write_atomically(target, data, durable=True)
        elif not path.is_file() or is_stream(path):
            path.write_bytes(data)  # a pipe or a device
        elif not os.access(target, os.W_OK):
            raise OSError(errno.EACCES, os.strerror(errno.EACCES))
        else:
            mode = stat.S_IMODE(target.stat().st_mode)
            try:
                write_atomically(target, data, durable=True, mode=mode)
            except OSError as error:
                if error.errno not in _NOT_REPLACEABLE:
                    raise
                target.write_bytes(data)


def is_stream(path: Path) -> bool:
    """Return whether a path is like /dev/stdout, which may be redirected to a file."""
    return path.parent in (Path("/dev"), Path("/dev/fd"))


def write_new(path: Path, data: bytes, *, durable: bool = False) -> None:
    """Create a file completely or not at all; FileExistsError if there is one."""
    file = path.open("xb")
    try:
        with naming_errors(path), file:
            file.write(data)
            if durable:
                file.flush()
                sync(file.fileno())
    except BaseException:
        path.unlink()
        raise


@contextmanager
def replacing_folder(folder: Path) -> Iterator[Path]:
    """Yield an empty folder to fill; it then replaces `folder`, unless that fails."""
    staging = folder.with_name(f".{folder.name}.tmp")
    draft, previous = staging / "new", staging / "old"

    def clean_up() -> None:
        if previous.exists() and not folder.exists():
            previous.rename(folder)
        shutil.rmtree(staging, ignore_errors=True)

    clean_up()  # after a command that was killed
    try:
        draft.mkdir(parents=True)
        yield draft
        if folder.exists():
            retry_while_in_use(lambda: folder.rename(previous))
        retry_while_in_use(lambda: draft.rename(folder))
    finally:
        clean_up()


def append_lines(path: Path, lines: bytes, *, durable: bool = False) -> None:
    """Append whole lines in one write, so that concurrent writers do not interleave.

    A failed write may leave part of a line, which readers skip. The next write ends
    that line first, so that its own is not lost with it.
    """
    with naming_errors(path), path.open("a+b", buffering=0) as file:
        if file.seek(0, os.SEEK_END):
            file.seek(-1, os.SEEK_END)
            if file.read(1) != b"\n":
                lines = b"\n" + lines
        while lines:  # a disk that fills up takes a part without an error
            lines = lines[file.write(lines) :]
        if durable:
            sync(file.fileno())


def load_or_create_secret(path: Path) -> str:
    """Return the secret stored in this file, creating it on first use.

    The file is written atomically: an empty secret would let everybody in.
    """
    with _SECRET_LOCK:  # containers are created side by side, and share one token
        if not path.exists():
            write_secret(path, os.urandom(16).hex())
    return path.read_text(encoding="ascii").strip()


def write_secret(path: Path, value: str) -> None:
    """Write a secret to a file that only its owner can read."""
    path.parent.mkdir(parents=True, exist_ok=True)
    write_atomically(path, value.encode("ascii"), mode=0o600)
