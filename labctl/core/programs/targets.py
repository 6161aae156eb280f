"""Finds the programs that a command's arguments name."""

import re
from collections.abc import Sequence
from pathlib import Path

from labctl.base.errors import CONFLICT, NO_MATCH, USAGE, LabError
from labctl.core.config.selectors import is_node_selector
from labctl.core.faults.client_targets import named_client_path, resolve_client
from labctl.core.files.program_files import program_names
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.session_names import read_owners

PROGRAMS_MAX = 50  # in one lab
_NAME_PATTERN = re.compile(r"[A-Za-z][A-Za-z0-9]{0,19}")
_RESERVED_PATTERN = re.compile(r"f\d+|rest")  # a fault's id, and a side of a partition


def programs_in(folder: Path, targets: Sequence[str]) -> list[str]:
    """Return the programs in `A`, `A,B` or `client:A`; nothing if these are none.

    LabError if programs are mixed with other targets, or a name is mistyped.
    """
    known = program_names(folder)
    if not known:
        return []
    terms = [term.removeprefix("client:") for term in _terms(targets)]
    names = [term for term in terms if term in known]
    for term in _terms(targets):
        if term not in known and _is_free_name(term):
            raise LabError.of("program.unknown", NO_MATCH, name=term, names=(*known,))
    if names and len(names) < len(terms):
        raise LabError.of("program.mixed", USAGE, targets=" ".join(targets))
    return list(dict.fromkeys(names))


def owning_program(lab: OpenLab, target: str) -> list[str]:
    """Return the program that `owner:/path` selects; nothing for another client."""
    name = read_owners(lab.runtime).name_of(resolve_client(lab, target))
    return [name] if name in program_names(lab.folder) else []


def new_names(folder: Path, argument: str) -> list[str]:
    """Return the names in `A,B,C`; LabError if one cannot be a program's."""
    names = list(dict.fromkeys(_terms([argument])))
    # Some file systems do not tell `a` from `A`.
    spellings = {name.lower(): name for name in program_names(folder)}
    for name in names or [argument]:
        if not _NAME_PATTERN.fullmatch(name):
            raise LabError.of("program.name", USAGE, name=name)
        if not _is_free_name(name):
            raise LabError.of("program.name.reserved", USAGE, name=name)
        other = spellings.setdefault(name.lower(), name)
        if other != name or named_client_path(folder, name).exists():
            raise LabError.of("program.name.taken", CONFLICT, name=name, other=other)
    if len(spellings) > PROGRAMS_MAX:
        raise LabError.of("program.too-many", USAGE, most=PROGRAMS_MAX)
    return names


def _terms(targets: Sequence[str]) -> list[str]:
    return [term.strip() for term in ",".join(targets).split(",") if term.strip()]


def _is_free_name(word: str) -> bool:
    """Return whether a word has the form of a name, and no other meaning."""
    if is_node_selector(word) or word in ("client", "clients"):
        return False
    return bool(_NAME_PATTERN.fullmatch(word) and not _RESERVED_PATTERN.fullmatch(word))
