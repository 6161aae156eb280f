"""The ownership rule: labctl removes only what carries proof that a lab made it.

    a file        its folder holds a file in which labctl has named that folder, and
                  its own name is in `layout.py`
    a process     labctl started it, and it works in the lab's folder; see
                  `base/system/processes/local.py`
    a container   its labels name the lab's folder; see `runtimes/owner.py`

LABCTL_HOME may be any folder of the user's, so a name or a place alone proves nothing.
This module applies the rule to files. It never follows or deletes a link.
"""

import os
import re
import shutil
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import NamedTuple

from labctl.base.errors import CONFLICT, LabError
from labctl.core.files.layout import LAB, Layout
from node.system.sharing import LOCKS_FILES, retry_while_in_use

_HEAD_BYTES = 1 << 16


class Contents(NamedTuple):
    """A folder's entries, divided by name into the layout's and the user's."""

    files: list[str]
    folders: list[str]  # each comes after its subfolders
    foreign: list[str]  # a folder stands for everything in it


def contents(folder: Path, layout: Layout = LAB) -> Contents:
    """List a folder; a missing one is empty."""
    found = Contents([], [], [])
    is_own_file = re.compile(layout.files).fullmatch
    is_own_folder = re.compile(layout.folders).fullmatch

    def visit(prefix: str) -> None:
        for entry in _entries(folder / prefix):
            name = prefix + entry.name
            if entry.is_dir(follow_symlinks=False) and is_own_folder(name):
                visit(f"{name}/")
                found.folders.append(name)
            elif is_own_file(name) and not _is_lookalike(entry):
                found.files.append(name)
            else:
                found.foreign.append(name)

    visit("")
    return found


def _entries(folder: Path) -> list[os.DirEntry[str]]:
    try:
        return sorted(os.scandir(folder), key=lambda entry: entry.name)
    except (FileNotFoundError, NotADirectoryError):
        return []


def _is_lookalike(entry: os.DirEntry[str]) -> bool:
    """Return whether an entry is the user's although it has one of our names."""
    if not entry.is_file(follow_symlinks=False):
        return True
    if entry.name == "zoo.cfg.bak":  # a server writes it only with a dynamic file
        return not any(Path(entry).parent.glob("zoo.cfg.dynamic.[0-9a-f]*"))
    return False


def is_ours(folder: Path, layout: Layout = LAB) -> bool:
    """Return whether the files of a folder prove that labctl has written there."""
    try:
        names = contents(folder, layout).files
        if any(_matches(folder, name, layout.proofs) for name in names):
            return True
        return bool(names) and all(_matches(folder, n, layout.strays) for n in names)
    except OSError:  # what cannot be read proves nothing
        return False


def _matches(folder: Path, name: str, signatures: Mapping[str, str]) -> bool:
    for path_pattern, content_pattern in signatures.items():
        if re.fullmatch(path_pattern, name):
            pattern = content_pattern.replace("NAME", re.escape(folder.name))
            return re.search(pattern, _head(folder / name)) is not None
    return False


def _head(path: Path) -> str:
    with path.open("rb") as file:
        return file.read(_HEAD_BYTES).decode("utf-8", "replace")


def has_server_data(folder: Path) -> bool:
    """Return whether servers have stored anything in a lab's folder."""
    return any("/version-2/" in name for name in contents(folder).files)


def check_free(folder: Path, layout: Layout = LAB) -> None:
    """Refuse a folder in which labctl would take a file of the user's for its own."""
    if is_ours(folder, layout):
        return
    found = contents(folder, layout)
    for name in (*found.files, *found.foreign):
        if name.endswith("/zoo.cfg.bak"):  # never overwritten
            continue
        if re.fullmatch(layout.files, name) or re.fullmatch(layout.folders, name):
            hint = "folder.taken.lab" if layout is LAB else "folder.taken.attempt"
            raise LabError.of("folder.taken", CONFLICT, hint, folder=folder, name=name)


def may_replace(path: Path, content_pattern: str) -> bool:
    """Return whether a file is missing, or holds only what labctl writes there."""
    if path.is_symlink() or path.is_dir():
        return False
    return not path.exists() or re.fullmatch(content_pattern, _head(path)) is not None


def copy_foreign(folder: Path, draft: Path, layout: Layout) -> None:
    """Carry the user's files over into the folder that is to replace this one."""
    for name in contents(folder, layout).foreign:
        source, copy = folder / name, draft / name
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source.is_dir() and not source.is_symlink():
            shutil.copytree(source, copy, symlinks=True)
        else:
            shutil.copy2(source, copy, follow_symlinks=False)


def remove_files(folder: Path, layout: Layout = LAB, *, only: str = "") -> None:
    """Delete our files from a folder that is ours, and then the emptied folders.

    `only` is a pattern for the start of their paths. The proofs go last, so that an
    interrupted removal can be finished.
    """
    found = contents(folder, layout)
    is_proof = re.compile("|".join(layout.proofs)).fullmatch
    for name in sorted(found.files, key=lambda name: bool(is_proof(name))):
        if re.match(only, name):
            retry_while_in_use(partial((folder / name).unlink, missing_ok=True))
    for name in (*found.folders, ""):
        if re.match(only, name):
            remove_if_empty(folder / name)


def remove_if_empty(folder: Path) -> None:
    """Remove a folder unless it holds something, or is a link or a mount point."""
    with suppress(OSError):
        folder.rmdir()


def trash_of(folder: Path) -> Path:
    """Return the name that a lab's folder has while it is being deleted."""
    return folder.with_name(f".{folder.name}.gone")


def remove_lab_folder(folder: Path) -> None:
    """Delete a lab's files; the user's stay where they are."""
    trash = trash_of(folder)
    remove_files(trash)  # of a `down` that was killed
    if contents(folder).foreign or folder.is_symlink() or trash.exists():
        retry_while_in_use(partial((folder / "lab.json").unlink, missing_ok=True))
        remove_files(folder)
    elif folder.exists():
        try:
            # Rename it first: it must go at once, for any late writer.
            retry_while_in_use(lambda: folder.rename(trash))
        except PermissionError as error:
            if not LOCKS_FILES:
                raise
            raise LabError.of("folder.in-use", CONFLICT, folder=folder) from error
        remove_files(trash)


def is_same_folder(one: Path | str, other: Path | str) -> bool:
    """Return whether two paths lead to one folder, even if that has been deleted."""
    if not one or not other:
        return False
    try:
        return Path(one).samefile(other)
    except OSError:
        return Path(os.path.realpath(one)) == Path(os.path.realpath(other))
