"""The acceptedEpoch and currentEpoch files, each holding one number.

ASCII decimal without a newline, replaced atomically.  See docs/design/protocol/disk.md.

    epoch of the last zxid  <=  currentEpoch  <=  acceptedEpoch

A consistent set of files satisfies this.  If it does not hold, one of them is an older
copy, and what this server has promised is not known: it must not vote.
"""

from node.storage.disk import Disk, StorageError
from node.zxid import EPOCH_MAX, epoch_of

ACCEPTED = "acceptedEpoch"
CURRENT = "currentEpoch"
# Written before a newer epoch's history and removed once `currentEpoch` matches, so a
# crash in between does not look like an inconsistency.  Java looks for it too.
PENDING_EPOCH_FILE = "currentEpoch.tmp"


def read_epoch(disk: Disk, name: str) -> int | None:
    """Return the epoch in a file; None if there is no such file."""
    if name not in disk.names():
        return None
    text = disk.read(name, 0, 32)
    digits = text.rstrip(b"\r\n")  # a person may have edited the file
    if not digits.isdigit() or int(digits) > EPOCH_MAX:
        raise StorageError(f"{name}: not an epoch: {text!r}")
    return int(digits)


def save_epoch(disk: Disk, name: str, epoch: int) -> None:
    """Write an epoch file durably: a promised epoch must survive a crash."""
    disk.replace(name, b"%d" % epoch)


def recover_epochs(
    disk: Disk, last_zxid: int, *, is_standalone: bool
) -> tuple[int, int]:
    """Return (acceptedEpoch, currentEpoch) and write any missing file.

    A missing one defaults to the epoch of the last zxid.  Raises StorageError if they
    contradict each other or the log, unless the server is standalone: it has made no
    promises.  After QuorumPeer.loadDataBase.
    """
    logged = epoch_of(last_zxid)
    stored_epochs = {name: read_epoch(disk, name) for name in (ACCEPTED, CURRENT)}
    accepted, current = (
        logged if stored_epoch is None else stored_epoch
        for stored_epoch in stored_epochs.values()
    )
    if is_standalone:
        current = max(current, logged)
        accepted = max(accepted, current)
    if current < logged:
        if PENDING_EPOCH_FILE not in disk.names():
            raise StorageError(
                f"{CURRENT}: The current epoch, {current:x}, is older than"
                " the last"
                f" zxid, 0x{last_zxid:x}: they date from different times"
            )
        current = logged
    if accepted < current:
        raise StorageError(
            f"{ACCEPTED}: The accepted epoch, {accepted:x} is less than"
            " the current"
            f" epoch, {current:x}: they date from different times"
        )
    for name, epoch in ((ACCEPTED, accepted), (CURRENT, current)):
        if stored_epochs[name] != epoch:
            save_epoch(disk, name, epoch)
    return accepted, current
