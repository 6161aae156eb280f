"""An exclusive lock on a directory, held until the process exits.

The system releases the lock however the process ends, so a stale lock is impossible
and the lock file need not be deleted.
"""

import errno
import os
import socket
import sys
from contextlib import suppress
from pathlib import Path

LOCK_FILE = (
    "quorumlab.lock"  # Java looks at names that begin with `log.` and `snapshot.`
)
_LOCKED_ERRNOS = (errno.EAGAIN, errno.EACCES, errno.EDEADLK)  # by another process
_LOCK_OFFSET = 1 << 20  # past the owner's name: Windows cannot read locked bytes


class LockHeldError(Exception):
    """Another process holds the lock; the message names it, if known."""


def open_lock(folder: Path) -> int:
    """Return the descriptor of a folder's lock file."""
    return os.open(folder / LOCK_FILE, os.O_RDWR | os.O_CREAT, 0o644)


def lock(file: int) -> None:
    """Lock an open file until it is closed, and write our process id into it.

    Raises LockHeldError if another process has it, OSError if locks are unsupported.
    """
    take(file)
    with suppress(OSError):  # on a full disk the owner stays unnamed
        os.ftruncate(file, 0)
        os.write(file, f"process {os.getpid()} on {socket.gethostname()}".encode())


def take(file: int, *, shared: bool = False) -> None:
    """Lock an open file without writing to it; LockHeldError if it is held."""
    try:
        _lock(file, shared=shared)
    except OSError as error:
        if error.errno in _LOCKED_ERRNOS:
            raise LockHeldError(_read_lock_holder(file)) from None
        raise


def _read_lock_holder(file: int) -> str:
    owner = ""
    with suppress(OSError):
        owner = os.read(file, 200).decode("utf-8", "replace")
    return owner if owner.isprintable() else ""


def _lock(file: int, *, shared: bool) -> None:
    if sys.platform == "win32":
        from node.system.windows import lock_byte

        lock_byte(file, _LOCK_OFFSET)
    else:
        with suppress(ImportError):  # a browser has no other process to lock out
            import fcntl

            mode = fcntl.LOCK_SH if shared else fcntl.LOCK_EX
            fcntl.flock(file, mode | fcntl.LOCK_NB)
