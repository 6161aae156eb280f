"""The lock that lets only one command at a time change a lab."""

import contextlib
import json
import os
import time
from collections.abc import Iterator
from pathlib import Path
from typing import TextIO

from labctl.errors import CONFLICT, LabError
from node.system.folder_lock import LockHeldError, take
from node.system.sharing import LOCKS_FILES, retry_while_in_use

TIMEKEEPER_COMMAND = "heal in time"  # it holds the lock only briefly
_TIMEKEEPER_WAIT_S = 20.0


class LabLock:
    """A held lock on one lab."""

    def __init__(self, path: Path, file: TextIO) -> None:
        self.path = path
        self._file = file

    def release(self) -> None:
        """Release the lock; calling this twice is safe."""
        self._file.close()

    def remove(self) -> None:
        """Delete the lock file of a lab that is gone, unless it is still open."""
        if LOCKS_FILES:
            self.release()
        with contextlib.suppress(FileNotFoundError, PermissionError):
            self.path.unlink()


@contextlib.contextmanager
def locked(folder: Path, command: str) -> Iterator[LabLock]:
    """Lock a lab for one modifying command; the lock ends if its holder dies.

    It is an OS file lock; the text in the file only names the holder. The file is
    outside the lab's folder, since `down` deletes that; `down` may delete the file too.
    """
    folder.parent.mkdir(parents=True, exist_ok=True)
    path = folder.parent / f".{folder.name}.lock"
    with _acquire(path, folder.name) as file:
        file.truncate(0)
        owner = {"pid": os.getpid(), "verb": command, "since": time.time()}
        file.write(json.dumps(owner))
        file.flush()
        yield LabLock(path, file)


def lock_holder(path: Path) -> str:
    """Return the lock file's description of its holder, or "" if it is unlocked.

    This works even if the owner is in another container or on another machine.
    """
    with contextlib.suppress(OSError), path.open(encoding="utf-8") as file:
        try:
            take(file.fileno(), shared=True)
        except LockHeldError as holder:
            return str(holder) or "?"
    return ""


def _acquire(path: Path, lab: str) -> TextIO:
    """Open and lock the lock file, retrying if `down` deleted it meanwhile.

    If the fault expiry process holds it, wait: the user did not start that command.
    """
    deadline = time.monotonic() + _TIMEKEEPER_WAIT_S
    while True:
        file = retry_while_in_use(lambda: path.open("a+", encoding="utf-8"))
        try:
            take(file.fileno())
            if path.exists() and os.path.samestat(os.fstat(file.fileno()), path.stat()):
                return file
        except (LockHeldError, OSError) as error:
            file.close()
            conflict_error = _locked_error(path, lab)
            command = conflict_error.message.params["verb"]  # "?": not written yet
            if command in (TIMEKEEPER_COMMAND, "?") and time.monotonic() < deadline:
                time.sleep(0.05)
                continue
            raise conflict_error from error
        except KeyboardInterrupt:
            file.close()
            raise
        file.close()


def _locked_error(path: Path, lab: str) -> LabError:
    try:
        owner = json.loads(path.read_text(encoding="utf-8"))
        age = f"{time.time() - owner['since']:.0f}"
        params = {"lab": lab, "pid": owner["pid"], "verb": owner["verb"], "for": age}
    except (OSError, ValueError, KeyError):
        params = {"lab": lab, "pid": "?", "verb": "?", "for": "?"}
    return LabError.of("lab.locked", CONFLICT, **params)
