"""Locks and validates the data directories of a server.

Two servers in one folder would delete each other's files; a server that starts without
some of its files has forgotten what it acknowledged.  Readers need no lock.
"""

import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from node.config.config import Config
from node.shell.files import Files
from node.storage import snapshot, txnlog
from node.system.durable import make_folder
from node.system.folder_lock import LockHeldError, lock, open_lock

# Where the log is, if apart: beside the snapshots, and in the log's own folder.
LOG_LOCATION_FILE = "quorumlab.dataLogDir"
INITIALIZE_FILE = "initialize"  # beside myid: this server is new, so it has no data yet


class FolderError(Exception):
    """A data directory is unusable; the message is one line for the user."""


@contextmanager
def locked_data_folders(config: Config) -> Iterator[tuple[str, ...]]:
    """Create and lock the data directories for the duration; yield warnings.

    Raises FolderError if one cannot be created or locked, or if files are misplaced or
    gone.
    """
    data, log = (
        Path(directory, "version-2")
        for directory in (config.data_dir, config.data_log_dir)
    )
    with ExitStack() as locks:
        warnings = _create_and_lock(locks, config, "dataDir", data)
        _check_log_location(config, data, log)
        if not (log.exists() and log.samefile(data)):
            warnings += _create_and_lock(locks, config, "dataLogDir", log)
            _reject_misplaced_files(config, data, log)
        _record_log_location(data, log)
        yield tuple(warnings)


def expects_data(config: Config) -> bool:
    """Return whether an empty disk means lost data, as with `db.autocreate=false`.

    A file named `initialize` allows one start with an empty disk, and is removed here.
    It may be in dataDir (as Apache's guide says) or in dataLogDir (where FileTxnSnapLog
    looks).  A standalone server has nobody to get data from, so it starts empty, as in
    Java.
    """
    if config.extra.get("db.autocreate", "").lower() != "false":
        return False
    is_new = False
    for folder in (config.data_dir, config.data_log_dir):
        if Path(folder, INITIALIZE_FILE).exists():
            Files(Path(folder)).remove(INITIALIZE_FILE)
            is_new = True
    return bool(config.servers) and not is_new


def _create_and_lock(
    locks: ExitStack, config: Config, key: str, folder: Path
) -> list[str]:
    """Create a directory and lock it; return any warnings."""
    where = config.where(key)
    if not folder.exists() and not config.flag("datadir.autocreate", default=True):
        raise FolderError(
            f"{config.where('datadir.autocreate')}: Missing data directory {folder},"
            " automatic data directory creation is disabled: is its disk mounted?"
        )
    try:
        make_folder(folder)
        file = open_lock(folder)
    except OSError as error:
        raise FolderError(f"{where}: {key}: {error}") from None
    locks.callback(os.close, file)
    try:
        lock(file)
    except LockHeldError as holder:
        raise FolderError(
            f"{where}: {folder}: a server runs there already: {holder}"
        ) from None
    except OSError as error:
        warning = (
            f"{folder} cannot be locked: {error.strerror}. See to it that no second"
        )
        return [f"{where}: {warning} server is started there"]
    return []


def _reject_misplaced_files(config: Config, data: Path, log: Path) -> None:
    """Reject snapshots in the log directory and vice versa: they would be ignored.

    After FileTxnSnapLog.
    """
    for folder, prefix, problem, other in (
        (log, snapshot.PREFIX, "Log directory has snapshot files", data),
        (data, txnlog.PREFIX, "Snapshot directory has log files", log),
    ):
        for misplaced in sorted(folder.glob(f"{prefix}*"))[:1]:
            raise FolderError(
                f"{config.where('dataLogDir')}: {problem}: {misplaced}. Check if"
                " dataLogDir and dataDir configuration is correct; if it is, move"
                f" {prefix}* to {other}"
            )


def _check_log_location(config: Config, data: Path, log: Path) -> None:
    """Refuse to start if the log was left in its old folder, or is gone with it.

    Java begins with the last snapshot, and what was written since is forgotten.  An
    empty folder proves no loss: there is no log before the first write or after a SNAP.
    """
    recorded = _recorded_log_location(data)
    old_folder = Path(recorded)
    where = config.where("dataLogDir")
    if not old_folder.is_absolute() or any(log.glob(f"{txnlog.PREFIX}*")):
        return
    if any(old_folder.glob(f"{txnlog.PREFIX}*")):
        raise FolderError(
            f"{where}: the log is in {old_folder}: move {txnlog.PREFIX}* from there to"
            f" {log}, or let dataLogDir be {old_folder.parent}"
        )
    was_moved_whole = _recorded_log_location(log) == recorded and not log.samefile(data)
    if old_folder.exists() or was_moved_whole:
        return
    advice = "To start without the writes since the last snapshot"
    if config.servers:
        advice = (
            "If the other servers have a leader, it sends the missing writes; if not,"
            " they may be lost. To start without the log"
        )
    raise FolderError(
        f"{where}: the log was in {old_folder}, and that is gone: mount its disk or"
        f" volume again. {advice}, delete {data.absolute() / LOG_LOCATION_FILE}"
    )


def _recorded_log_location(folder: Path) -> str:
    path = folder / LOG_LOCATION_FILE
    return path.read_text("utf-8", "replace") if path.exists() else ""


def _record_log_location(data: Path, log: Path) -> None:
    """Record the log's location for the next start; its folder is durable by now.

    `data` is first: after a crash in between, it names a folder that exists.
    """
    current = "" if log.samefile(data) else str(log.absolute())
    with suppress(OSError):  # a full disk is reported by the next log write
        for folder in (data, log):
            if _recorded_log_location(folder) != current:
                Files(folder).replace(LOG_LOCATION_FILE, current.encode())
