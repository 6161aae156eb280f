"""Read-only checks of a server's data folder."""

from collections.abc import Iterator
from contextlib import suppress

from labctl.diagnosis.archives.in_memory import AnyPath, children_of
from labctl.diagnosis.doctor.finding import FINE, FIX, Finding, consider, fix, quoted
from node.zxid import epoch_of

_LOG_MAGIC, _SNAPSHOT_MAGIC = b"ZKLG", b"ZKSN"
_HEADER_BYTES = 16  # bytes: magic, version, database id
PEEK_BYTES = 100  # bytes of any of its files that are looked at
_FILES_MAX = 100_000
_SNAPSHOTS_MAX = 30  # snapshots: nobody purges


def is_data_folder(folder: AnyPath) -> bool:
    """Return whether a folder is a dataDir, or the version-2 inside one."""
    version_dir = folder if folder.name == "version-2" else folder / "version-2"
    return version_dir.is_dir() or (folder / "myid").is_file()


def check_data_folder(folder: AnyPath) -> list[Finding]:
    """Return the findings about a data folder."""
    data_dir = folder.parent if folder.name == "version-2" else folder
    version_dir = data_dir / "version-2"
    names = children_of(version_dir)[:_FILES_MAX] if version_dir.is_dir() else []
    logs = _zxids(names, "log")
    snapshots = _zxids(names, "snapshot")
    newest = max((*logs.values(), *snapshots.values()), default=0)
    findings = [
        *check_my_id(data_dir),
        *_check_logs(sorted(logs, key=logs.__getitem__), [*snapshots], version_dir),
        *_check_snapshots([*snapshots]),
        *_check_epochs(version_dir, epoch_of(newest)),
    ]
    if not any(item.severity == FIX for item in findings):
        params = {"logs": len(logs), "snapshots": len(snapshots)}
        findings.append(Finding(FINE, "data-good", str(data_dir), params))
    return findings


def _zxids(paths: list[AnyPath], kind: str) -> dict[AnyPath, int]:
    """Return the files of one kind with the zxid in each name, such as log.1a."""
    zxids = {}
    for path in paths:
        if path.name.startswith(f"{kind}."):
            with suppress(ValueError):
                zxids[path] = int(path.name.split(".")[1], 16)
    return zxids


def check_my_id(data_dir: AnyPath) -> Iterator[Finding]:
    """Report a missing or invalid myid file."""
    path = data_dir / "myid"
    if (head := _read_head(path)) is None:
        yield consider("data-no-my-id", str(path))
        return
    text = head.decode("utf-8", "replace")
    if not text.strip().isdecimal() or text.splitlines()[0] != text.strip():
        params = {"text": quoted(text), "holder": "myid"}
        yield fix("my-id-text", str(path), **params)


def _check_logs(
    logs: list[AnyPath], snapshots: list[AnyPath], version_dir: AnyPath
) -> Iterator[Finding]:
    for path in logs:
        head = _read_head(path)
        if head is None:
            yield fix("data-unreadable", str(path))
        elif len(head) < _HEADER_BYTES:
            key = "data-log-empty" if path == logs[-1] else "data-log-short"
            yield fix(key, str(path), size=len(head))
        elif not head.startswith(_LOG_MAGIC):
            yield fix("data-magic", str(path))
    if logs and not snapshots:
        yield fix("data-no-snapshot", str(version_dir), logs=len(logs))


def _check_snapshots(snapshots: list[AnyPath]) -> Iterator[Finding]:
    for path in snapshots:
        head = _read_head(path)
        is_compressed = path.suffix in (".gz", ".snappy")
        if head is None:
            yield fix("data-unreadable", str(path))
        elif not is_compressed and not head.startswith(_SNAPSHOT_MAGIC):
            yield consider("data-snapshot-bad", str(path))
    if len(snapshots) > _SNAPSHOTS_MAX:
        yield consider("data-many", str(snapshots[0].parent), n=len(snapshots))


def _check_epochs(version_dir: AnyPath, newest: int) -> Iterator[Finding]:
    accepted = _read_epoch(version_dir / "acceptedEpoch")
    current = _read_epoch(version_dir / "currentEpoch")
    for name, value in (("acceptedEpoch", accepted), ("currentEpoch", current)):
        if value == -1:
            yield fix("data-epoch-text", str(version_dir / name))
    if current is None or current < 0:
        return
    params = {"accepted": accepted, "current": current}
    if accepted is not None and 0 <= accepted < current:
        yield fix("data-epoch-order", str(version_dir), **params)
    if newest > current:
        yield fix("data-epoch-behind", str(version_dir), **params, newest=newest)


def _read_epoch(path: AnyPath) -> int | None:
    """Read an epoch file; None if it is missing, -1 if it is not a number."""
    if (head := _read_head(path)) is None:
        return None
    text = head[:40].decode("ascii", "replace").strip()
    return int(text) if text.isdecimal() else -1


def _read_head(path: AnyPath) -> bytes | None:
    try:
        with path.open("rb") as file:
            return file.read(PEEK_BYTES)
    except OSError:
        return None
