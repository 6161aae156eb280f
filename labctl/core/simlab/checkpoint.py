"""Checkpoints of a simulated lab, to avoid replaying all earlier commands each time.

Unpickling runs code, so each checkpoint is signed with a key that copying invalidates.
It is valid only for the same code, Python version, folder and commands.

A checkpoint is only a cache: if it cannot be saved or loaded, the script is replayed.
"""

import hmac
import os
import pickle
import re
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from labctl.base.system.atomic import (
    load_or_create_secret,
    naming_errors,
    write_atomically,
)
from labctl.base.system.small_files import read_file
from labctl.core.files.ownership import contents, remove_files
from labctl.core.runtimes.sim_script import BUSY_MARKER, Script, loaded_source_ns
from node import VERSION
from simulator.lab.machine import Events, VirtualMachine

DISK_CHECKPOINTS_MAX = 4  # the newest ones, so that `undo` is quick too
MEMORY_CHECKPOINTS_MAX = 12  # the same in memory, where they cost less
BACKUP_FOLDER = "sim/backup"  # has the lab's files during a replay
Files = dict[str, bytes]  # by their paths in the lab
# What commands and servers write into a lab's folder.
_STATE_PATTERN = re.compile(
    r"lab\.json|faults\.json|stepping|wire|"
    r"load\.log|clients/|histories/|n"
)
_LOG_NAMES = ("events.jsonl", "lab.jsonl", "node.log")
_SIGNATURE_BYTES = 32
_BLOCK_BYTES = 1 << 14


class Checkpoint(NamedTuple):
    """The simulation's state and files after a prefix of a lab's commands."""

    commands: int
    machine: VirtualMachine
    files: Files


class _CachedCheckpoint(NamedTuple):
    script: Script
    pickled: bytes
    blocks: dict[str, list[bytes]]  # of each file
    events: Events  # those that are not in the files


class CheckpointCache:
    """An in-memory cache of a lab's newest checkpoints, with deduplicated files."""

    def __init__(self) -> None:
        self._entries: list[_CachedCheckpoint] = []

    def save(self, folder: Path, script: Script, machine: VirtualMachine) -> bool:
        """Save the state after the whole script; False if it cannot be pickled now."""
        checkpoints = self._prefix_checkpoints(script)
        if checkpoints and checkpoints[-1].script == script:
            return True
        events = machine.take_events()  # they never change, so they need no copies
        pickled = _pickled(machine)
        machine.put_events(events)
        if not pickled:
            return False
        files = checkpoints[-1].blocks.values() if checkpoints else ()
        known_blocks = {block: block for file in files for block in file}
        blocks = {
            name: [known_blocks.get(block, block) for block in _split_blocks(data)]
            for name, data in read_files(folder).items()
        }
        checkpoints.append(_CachedCheckpoint(script, pickled, blocks, events))
        self._entries = checkpoints[-MEMORY_CHECKPOINTS_MAX:]
        return True

    def load(self, script: Script) -> Checkpoint | None:
        """Return the newest cached checkpoint taken at a prefix of this script."""
        from simulator.lab.pickling import load_machine

        if not (checkpoints := self._prefix_checkpoints(script)):
            return None
        prefix, pickled, blocks, events = checkpoints[-1]
        files = {name: b"".join(file) for name, file in blocks.items()}
        machine = load_machine(pickled)
        machine.put_events(events)
        return Checkpoint(len(prefix.commands), machine, files)

    def _prefix_checkpoints(self, script: Script) -> list[_CachedCheckpoint]:
        return [entry for entry in self._entries if script.begins_with(entry.script)]


def _split_blocks(data: bytes) -> list[bytes]:
    return [data[pos : pos + _BLOCK_BYTES] for pos in range(0, len(data), _BLOCK_BYTES)]


def _pickled(machine: VirtualMachine) -> bytes | None:
    from simulator.lab.pickling import dump_machine

    with suppress(Exception):  # edited source may keep anything in a server
        return dump_machine(machine)
    return None


def save(folder: Path, script: Script, machine: VirtualMachine) -> None:
    """Save the state after the whole script, if it can be pickled now."""
    if (pickled := _pickled(machine)) is None:
        return
    count = len(script.commands)
    with suppress(OSError, UnicodeError):  # the key may be damaged
        body = pickle.dumps((pickled, read_files(folder)))
        write_atomically(_path(folder, count), _signature(folder, script, body) + body)
        saved_numbers = [n for n in range(count) if _path(folder, n).exists()]
        for old in saved_numbers[: 1 - DISK_CHECKPOINTS_MAX]:
            _path(folder, old).unlink()


def load(folder: Path, script: Script) -> Checkpoint | None:
    """Load the newest valid checkpoint taken at a prefix of this script."""
    from simulator.lab.pickling import load_machine

    for count in range(len(script.commands), 0, -1):
        with suppress(Exception):  # unpickling can raise anything
            data = _path(folder, count).read_bytes()
            body = data[_SIGNATURE_BYTES:]
            expected = _signature(
                folder, script._replace(commands=script.commands[:count]), body
            )
            if hmac.compare_digest(data[:_SIGNATURE_BYTES], expected):
                pickled, files = pickle.loads(body)  # noqa: S301  (signed by us)
                return Checkpoint(count, load_machine(pickled), files)
    return None


def _path(folder: Path, commands: int) -> Path:
    return folder / f"sim/{commands}.snapshot"


def _signature(folder: Path, script: Script, body: bytes) -> bytes:
    path = folder / "sim/key"
    key = load_or_create_secret(path)
    key_stat = path.stat()
    if hasattr(os, "getuid") and key_stat.st_uid != os.getuid():
        key = os.urandom(16).hex()  # its owner could sign anything
    key_material = (key, key_stat.st_ino, key_stat.st_ctime_ns, folder, script, _code())
    return hmac.digest(repr(key_material).encode(), body, "sha256")


def _code() -> tuple[str, str, int]:
    """Return a fingerprint of the source code, which a student may have edited."""
    return VERSION, sys.version, loaded_source_ns()


def read_files(folder: Path) -> Files:
    """Return the contents of the files that commands and servers have written."""
    return {
        name: read_file(folder, name)
        for name in contents(folder).files
        if _STATE_PATTERN.match(name)
    }


@contextmanager
def keeping_files(folder: Path) -> Iterator[None]:
    """Put the lab's files back if a replay fails or is interrupted.

    A replay empties the recording first. The copies are made before that, because
    moving them back needs no space.
    """
    was_busy = (folder / BUSY_MARKER).exists()
    backup = folder / BACKUP_FOLDER
    files = read_files(folder)
    copies = {name: backup / str(number) for number, name in enumerate(files)}
    try:
        backup.mkdir(exist_ok=True)
        for name, copy in copies.items():
            copy.write_bytes(files[name])
        try:
            yield
        except OSError:
            for name, copy in copies.items():
                (folder / name).parent.mkdir(parents=True, exist_ok=True)
                copy.replace(folder / name)
            raise
        except BaseException:
            restore_files(folder, files)
            if not was_busy:  # with the marker, an edited zoo.cfg would be discarded
                (folder / BUSY_MARKER).unlink(missing_ok=True)
            raise
    finally:
        remove_files(folder, only=BACKUP_FOLDER)


def restore_files(folder: Path, files: Files) -> None:
    """Restore these files; logs in place, so that readers keep their position."""
    current_files = read_files(folder)
    for name in current_files.keys() - files.keys():
        if name.endswith(_LOG_NAMES):
            os.truncate(folder / name, 0)
        elif name != "lab.json":  # without it the lab would be gone for a moment
            (folder / name).unlink()
    for name, data in files.items():
        current = current_files.get(name)
        if current == data:
            continue
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if current is None or not name.endswith(_LOG_NAMES):
            write_atomically(path, data)
        elif current.startswith(data):  # a rollback, which works on a full disk too
            os.truncate(path, len(data))
        else:
            with naming_errors(path):
                path.write_bytes(data)
