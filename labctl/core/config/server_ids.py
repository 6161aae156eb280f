"""Decide which `server.N` each of a user's zoo.cfg files describes.

ZooKeeper reads that from `myid`. Files are often copied without their data folders, so
the lab falls back on what the files and their names suggest.
"""

import re
from collections.abc import Callable, Sequence
from pathlib import Path

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.core.config.own_files import ConfigFile, config_error, working_folder

WILDCARD_HOSTS = ("0.0.0.0", "::")


def server_ids(files: Sequence[ConfigFile]) -> list[int]:
    """Return the id of each file's server; LabError if that cannot be told."""
    my_id_paths = [_my_id_path(file, files) for file in files]
    # A myid that several files lead to belongs to one of their machines at most.
    my_ids = [
        read_my_id(path) if path and my_id_paths.count(path) == 1 else None
        for path in my_id_paths
    ]
    unknown = [file for file, sid in zip(files, my_ids, strict=True) if sid is None]
    free_ids = sorted(files[0].members().keys() - set(my_ids))
    guesses = iter(_guess_ids(unknown, free_ids))
    sids = [next(guesses) if sid is None else sid for sid in my_ids]
    for file, sid in zip(files, sids, strict=True):
        if sids.count(sid) > 1:
            raise config_error(file.path, Text("config.same-id"))
        if sid not in file.members():
            ids = ", ".join(map(str, sorted(file.members())))
            params = {"holder": "myid", "my_id": sid, "ids": ids}
            raise config_error(file.path, Text("doctor.my-id-not-listed", params))
    return sids


def read_my_id(path: Path) -> int | None:
    """Return the number in a myid file; None if there is none."""
    try:
        return int(path.read_text(encoding="utf-8-sig").partition("\n")[0])
    except (OSError, ValueError):
        return None


def _my_id_path(file: ConfigFile, files: Sequence[ConfigFile]) -> Path | None:
    beside = file.path.parent / "myid"
    is_alone = sum(other.path.parent == file.path.parent for other in files) == 1
    if is_alone and beside.is_file():
        return beside
    data_dir = file.settings["dataDir"]
    folder = working_folder(file.path, data_dir)
    return folder / data_dir / "myid" if folder else None


def _guess_ids(files: Sequence[ConfigFile], free_ids: list[int]) -> list[int]:
    """Use the first clue that gives each file an id of its own, else their order."""
    for clue in _CLUES:
        sids = [sid for sid in map(clue, files) if sid is not None and sid in free_ids]
        if len(set(sids)) == len(files):
            return sids
    if len(files) > len(free_ids):
        params = {"files": len(files), "n": len(free_ids)}
        raise config_error(files[-1].path, Text("config.too-many", params))
    numbers = [_number_in_name(file) for file in files]
    # zoo1 to zoo3 for the ids 0 to 2: zoo1.cfg may be server.0 or server.1.
    if None not in numbers and len(set(numbers)) > 1 and set(numbers) & set(free_ids):
        for file, number in zip(files, numbers, strict=True):
            if number not in free_ids:
                ids = ", ".join(map(str, free_ids))
                raise LabError.of(
                    "config.whose", USAGE, path=file.path, number=number, ids=ids
                )
    return free_ids[: len(files)]


def _line_with_client_port(file: ConfigFile) -> int | None:
    port = file.number("clientPort", -1)
    return _only([s.sid for s in file.members().values() if s.client_port == port])


def _line_with_wildcard(file: ConfigFile) -> int | None:
    return _only([s.sid for s in file.members().values() if s.host in WILDCARD_HOSTS])


def _number_in_name(file: ConfigFile) -> int | None:
    return _last_number(file.path.stem)


def _number_in_data_dir(file: ConfigFile) -> int | None:
    return _last_number(file.settings["dataDir"])


def _number_in_folder(file: ConfigFile) -> int | None:
    return _last_number(str(file.path.parent))


def _last_number(text: str) -> int | None:
    numbers = re.findall("[0-9]{1,18}", text)
    return int(numbers[-1]) if numbers else None


def _only(sids: Sequence[int]) -> int | None:
    return sids[0] if len(sids) == 1 else None


_CLUES: tuple[Callable[[ConfigFile], int | None], ...] = (
    _line_with_client_port,
    _number_in_name,
    _line_with_wildcard,
    _number_in_data_dir,
    _number_in_folder,
)
