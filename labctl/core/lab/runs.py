"""Saved recordings: one compressed file for each lab that was taken down.

LABCTL_HOME/runs/ID.jsonl.gz holds the records in order of time, one JSON object
per line; `load` puts causes before their effects. ID is the time of `down` and the
lab's name. The oldest go when all of them together outgrow a limit.
"""

import gzip
import json
import re
import sys
import time
import zlib
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from io import BytesIO
from itertools import chain, islice
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from labctl.base.console.console import Console
from labctl.base.errors import NO_MATCH, USAGE, LabError, NoLab, newer_format_error
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.atomic import write_atomically
from labctl.base.system.inputs import read_limited
from labctl.core.config.capabilities import Adopted, VirtualTime, has
from labctl.core.config.starts import may_reconfigure
from labctl.core.events.lines import batches, in_time_order
from labctl.core.events.recorder import pending_since_ms
from labctl.core.events.recording import Parse, Recording, parse, parse_condensed
from labctl.core.files.home import home, lab_folder, lab_names
from labctl.core.files.outputs import (
    GZIP_MAGIC,
    HEAD_BYTES,
    holds_submission,
    starts_submission,
)
from labctl.core.lab.open_lab import OpenLab, find_topology, missing_lab_hint, open_lab
from labctl.core.lab.saved_members import record_java_members
from labctl.core.runtimes.java.streams import event_streams
from node.events.events import SCHEMA_VERSION, Record, encode

if TYPE_CHECKING:
    from labctl.core.lab.monitor import EventMonitor, Hooks

# A browser stores all of a tab's files again after each command.
RECORDINGS_MB_MAX = 5 if sys.platform == "emscripten" else 1000
_MAX_ID_SHIFT_S = 1000
_UNPACKED_BYTES_ALLOWED = 128 << 20  # however small the file is
_PLAIN_BYTES_MAX = 512 << 20  # of a file that is not compressed
_COMPRESSION_RATIO_MAX = 50  # recordings shrink to about a tenth
_COMPRESSION_LEVEL = 6  # 9 takes much longer, and saves little
_MTIME_TOLERANCE_S = 2  # from a gzip header's whole second until the file is written
LATEST = "latest"
_HINT_KEY = "run.hint"
_SUFFIXES = (".jsonl.gz", ".jsonl")
_ARCHIVE_NAME = re.compile(r"\d{8}-\d{6}-(?P<lab>.+)\.jsonl\.gz")
_ARCHIVED_FILE = "archived"  # in a lab's folder: names the recording that `down` saved


class RecordingSummary(NamedTuple):
    """One row of `labctl runs`."""

    id: str  # a run's, or a lab's name if it is up
    present: bool  # the lab still exists
    began_ms: float
    took_ms: float
    nodes: int
    events: int
    file: str  # "" for the present lab


def folder() -> Path:
    """Return the directory of saved recordings."""
    return home() / "runs"


def archive_lab(lab: OpenLab) -> Path | None:
    """Save the lab's recording to a file; None if it is empty.

    The lab remembers the file. If `down` then fails halfway, that may have the only
    copy of the events of containers that are gone.
    """
    if not current_recording(lab, parse_condensed).records:  # which also completes it
        return None
    earlier_path = _earlier_archive(lab)
    path = archive(lab.topology.lab, in_time_order(*_streams(lab)), lab.console)
    if not has(lab.topology.runtime, VirtualTime):  # there, a failure is undone
        with suppress(OSError):  # on a full disk, `down` must go on
            write_atomically(lab.folder / _ARCHIVED_FILE, path.name.encode())
            if earlier_path:
                earlier_path.unlink()
    return path


def _earlier_archive(lab: OpenLab) -> Path | None:
    """Return the recording that an unfinished `down` of this lab has saved."""
    try:
        path = folder() / (lab.folder / _ARCHIVED_FILE).read_text(encoding="utf-8")
    except FileNotFoundError:
        return None
    return path if _is_own_archive(path) else None


def _is_own_archive(path: Path) -> bool:
    """Return whether `archive` wrote this file, and the user has not renamed it."""
    name = _ARCHIVE_NAME.fullmatch(path.name)
    if name is None or path.is_symlink():
        return False
    try:
        with gzip.open(path) as file:
            head = file.read(HEAD_BYTES)
    except (OSError, EOFError, zlib.error):
        return False
    return f'"lab":"{name["lab"]}","node":'.encode() in head


def archive(name: str, lines: Iterable[str], console: Console) -> Path:
    """Save a recording; if its timestamp id is taken, use the next free second."""
    moments = (time.localtime(time.time() + ahead) for ahead in range(_MAX_ID_SHIFT_S))
    ids = [f"{time.strftime('%Y%m%d-%H%M%S', at)}-{name}" for at in moments]
    newest = max({*ids[:-1]} & {*map(run_id, saved_paths())}, default=None)
    path = folder() / f"{ids[ids.index(newest) + 1 if newest else 0]}{_SUFFIXES[0]}"
    path.parent.mkdir(parents=True, exist_ok=True)
    _write_lines(path, lines)
    _make_room(path, console)
    return path


def _make_room(newest: Path, console: Console) -> None:
    """Delete the oldest recordings while they exceed the limit, and say which."""
    sizes = {path: path.lstat().st_size for path in saved_paths()}
    if sum(sizes.values()) <= RECORDINGS_MB_MAX * 1e6:
        return
    own_paths = list(filter(_is_own_archive, sizes))
    excess = sum(sizes[path] for path in own_paths) - RECORDINGS_MB_MAX * 1e6
    for path in own_paths:
        if excess > 0 and path != newest:
            path.unlink(missing_ok=True)
            excess -= sizes[path]
            params = {"id": run_id(path), "mb": RECORDINGS_MB_MAX}
            console.remark(Text("runs.deleted", params))


def write(path: Path, records: tuple[Record, ...]) -> None:
    """Write records as compressed lines."""
    _write_lines(path, map(encode, records))


def _write_lines(path: Path, lines: Iterable[str]) -> None:
    content = BytesIO()
    with gzip.GzipFile("", "wb", _COMPRESSION_LEVEL, fileobj=content) as file:
        for batch in batches(lines):
            file.write("\n".join([*batch, ""]).encode())
    write_atomically(path, content.getvalue(), durable=True)


def saved_at_ms(path: Path) -> float:
    """Return when a recording was saved, even if its file was copied since.

    The gzip header's time is in whole seconds; mtime is finer, but a copy resets it.
    """
    modified_s = path.stat().st_mtime
    if path.suffix == ".gz":
        with gzip.open(path) as file:
            file.read(1)
            if file.mtime and abs(modified_s - file.mtime) > _MTIME_TOLERANCE_S:
                return file.mtime * 1000
    return modified_s * 1000


def saved_paths() -> list[Path]:
    """Return the files of all saved recordings, oldest first."""
    return sorted(path for suffix in _SUFFIXES for path in folder().glob(f"*{suffix}"))


def find(name: str, lab: str, console: Console, parser: Parse = parse) -> Recording:
    """Return the recording with this name; by default, the lab's own.

    `name` is a path, a running lab's name, an id prefix, or `latest`: the lab's own
    recording while the lab is up, and otherwise the newest saved recording.
    """
    newest = name == LATEST
    if not name and not clock.current_virtual():
        find_topology(lab, lab_folder(lab), console)  # it may be only containers yet
    if (newest or not name) and lab_folder(lab).joinpath("lab.json").exists():
        return current_recording(open_lab(lab, console), parser)
    if newest and saved_paths():
        return load(saved_paths()[-1], parser)
    if newest or not name:
        hint = Text(_HINT_KEY)
        if not name and (others := lab_names()):
            hint = Text("run.other-labs", {"names": tuple(others), "first": others[0]})
        if not name and not clock.current_virtual():
            hint = missing_lab_hint(lab, hint)
        raise NoLab(Text("run.no-lab", {"lab": lab}), hint, NO_MATCH)
    path = Path(name).expanduser()
    if path.is_file() and (path.suffix in (".gz", ".jsonl") or holds_submission(path)):
        return load(path, parser)
    if name in lab_names():
        return current_recording(open_lab(name, console), parser)
    return load(_path_by_id(name), parser)


def load(path: Path, parser: Parse = parse) -> Recording:
    """Read a recording from a file."""
    try:
        lines = _unpack(path) if _is_packed(path) else _read_plain(path)
        head = list(islice(lines, 1))
        if (version := _version(head)) > SCHEMA_VERSION:
            raise newer_format_error(path, version, SCHEMA_VERSION)
        recording = parser(run_id(path), chain(head, lines))
    except (OSError, EOFError, zlib.error) as error:
        params = {"path": path, "why": str(error)}
        raise LabError.of("run.unreadable", NO_MATCH, _HINT_KEY, **params) from error
    if not recording.records:
        raise LabError.of("run.empty", NO_MATCH, _HINT_KEY, path=path)
    return recording


def _is_packed(path: Path) -> bool:
    """Return whether a file is gzip; a download's name may not match its content."""
    with path.open("rb") as file:
        head = file.read(HEAD_BYTES)
    if head.startswith(GZIP_MAGIC):
        return True
    return path.suffix == ".gz" and not starts_submission(head)


def _read_plain(path: Path) -> Iterator[str]:
    text = read_limited(path, _PLAIN_BYTES_MAX, "run.compress", NO_MATCH)
    return iter(text.decode("utf-8", "replace").splitlines())


def _unpack(path: Path) -> Iterator[str]:
    """Decompress a recording; LabError if it grows more than any recording does."""
    limit = max(_UNPACKED_BYTES_ALLOWED, _COMPRESSION_RATIO_MAX * path.stat().st_size)
    with gzip.open(path) as file:
        if file.seek(limit + 1) > limit:
            params = {"path": path, "limit": limit >> 20}
            raise LabError.of("run.too-large", NO_MATCH, _HINT_KEY, **params)
        file.seek(0)
        while chunk := file.read(1 << 20) + file.readline():
            yield from chunk.decode("utf-8", "replace").splitlines()


def _version(lines: Sequence[str]) -> int:
    """Return the version that a recording was written in; 0 if it has none."""
    try:
        return int(json.loads(lines[0])["v"])
    except (IndexError, ValueError, KeyError, TypeError, OverflowError, RecursionError):
        return 0


def run_id(path: Path) -> str:
    """Return the id of a saved recording."""
    name = path.name
    for suffix in _SUFFIXES:
        name = name.removesuffix(suffix)
    return name


def summaries(console: Console) -> tuple[list[RecordingSummary], dict[str, Text]]:
    """Summarize every saved recording, then every lab that is up.

    Unreadable recordings are returned separately, each with the reason.
    """
    rows: list[RecordingSummary] = []
    errors_by_name: dict[str, Text] = {}
    for path in saved_paths():
        try:
            rows.append(_summary(load(path, parse_condensed), str(path)))
        except LabError as error:
            errors_by_name[run_id(path)] = error.message
    for name in lab_names():
        try:
            recording = current_recording(open_lab(name, console), parse_condensed)
        except LabError as error:
            errors_by_name[name] = error.message
            continue
        if recording.records:
            rows.append(_summary(recording, ""))
    return rows, errors_by_name


def current_recording(lab: OpenLab, parser: Parse = parse) -> Recording:
    """Return the recording so far of a lab that still exists."""
    lab.detector.check()
    record_java_members(lab.runtime)
    recording = parser(lab.topology.lab, chain(*_streams(lab)))
    if lab.detector.complete(recording.records):
        recording = parser(lab.topology.lab, chain(*_streams(lab)))
    topology = lab.topology
    # `add` records a new server, but nothing records a user's new container.
    if has(topology.runtime, Adopted) or not may_reconfigure(topology, lab.folder):
        recording = recording._replace(
            voters=topology.voters, observers=topology.observers
        )
    return recording


def _streams(lab: OpenLab) -> list[Iterable[str]]:
    """Return the lab's event streams; its own also has what no other file holds."""
    others = lab.detector.unstored.copy()
    if earlier_path := _earlier_archive(lab):
        known = parse("", chain(*event_streams(lab.runtime)))
        known_ids = {record.id for record in known.records}
        others += [r for r in load(earlier_path).records if r.id not in known_ids]
    own, *streams = event_streams(lab.runtime)
    return [chain(own, map(encode, others)), *streams]


def follow(
    lab: OpenLab, hooks: "Hooks", *, brief: bool, parser: Parse = parse
) -> tuple[Recording, "EventMonitor"]:
    """Return the recording so far, and a monitor of all later events."""
    from labctl.core.lab.event_streams import StartPoint
    from labctl.core.narration.timeline import Timeline

    tails = lab.tails()
    lab_tail = lab.own_tail()
    recording = current_recording(lab, parser)
    cluster = Timeline(recording).at(len(recording.records))
    start = StartPoint(
        tails,
        cluster,
        known={record.id for record in recording.records},
        lab_tail=lab_tail,
    )
    hooks = hooks._replace(pending_since_ms=lambda: pending_since_ms(lab.folder))
    return recording, lab.event_monitor(start, hooks, brief=brief)


def _summary(recording: Recording, file: str) -> RecordingSummary:
    first = recording.records[0].at_ms
    last = recording.records[-1].at_ms
    nodes = len(recording.voters) + len(recording.observers)
    events = len(recording.records) + recording.left_out
    return RecordingSummary(
        recording.name, not file, first, last - first, nodes, events, file
    )


def _path_by_id(name: str) -> Path:
    paths = [path for path in saved_paths() if run_id(path).startswith(name)]
    if len(paths) > 1:
        ids = tuple(map(run_id, paths))
        raise LabError.of("run.several", USAGE, _HINT_KEY, name=name, ids=ids)
    if not paths:
        raise LabError.of("run.none", NO_MATCH, _HINT_KEY, name=name)
    return paths[0]
