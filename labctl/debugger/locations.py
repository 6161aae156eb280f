"""Finds the source line for a breakpoint: a function or FILE:LINE, and @NODE."""

import dis
import inspect
import re
from collections.abc import Iterator
from difflib import get_close_matches
from pathlib import Path
from types import CodeType
from typing import NamedTuple

from labctl.debugger.java_names import OUR_FUNCTIONS, our_function
from labctl.errors import USAGE, LabError
from labctl.system.server_source import SOURCE_DIR, short_path
from labctl.usercode.rules import RULES

_SPEC = re.compile(
    r"(?P<name>.*?)(?::(?P<line>\d{1,9}))?(?:@n?(?P<sid>\d{1,19}))?", re.DOTALL
)


class Location(NamedTuple):
    """A line of the server's source at which to stop."""

    path: str
    line: int
    function: str  # its qualified name, to stop once in each call; else empty
    sid: int | None  # None: on every server


def locate(spec: str) -> Location:
    """Return the location that `--break` or `b` names; LabError if there is none."""
    match = _SPEC.fullmatch(spec)
    assert match is not None
    sid = int(match["sid"]) if match["sid"] else None
    if match["line"]:
        return _locate_line(_find_file(match["name"]), int(match["line"]), sid)
    return _start_of(_find_function(match["name"]), sid)


def _find_function(name: str) -> CodeType:
    """Find `vote_beats`, `Leader.start`, `rules.vote_beats` or a Java method."""
    suffix = f".rules.{name}" if name in RULES else f".{name}"
    definition = f"def {name.rpartition('.')[2]}("
    matches = []
    for path in sorted(SOURCE_DIR.rglob("*.py")):
        if definition not in path.read_text("utf-8", "replace"):
            continue
        module = short_path(str(path)).removesuffix(".py").replace("/", ".")
        for code in _functions_in(path):
            full_name = f".{module}.{code.co_qualname}"
            if full_name.endswith(suffix):
                matches.append(code)
    if not matches and (counterpart := our_function(name)):
        return _find_function(counterpart)
    if not matches:
        raise _unknown_function(name)
    if len(matches) > 1:
        names = [code.co_qualname for code in matches]
        if name in names or len(set(names)) < len(names):
            names = [f"{short_path(c.co_filename)}:{c.co_firstlineno}" for c in matches]
        raise LabError.of("break.ambiguous", USAGE, name=name, names=tuple(names))
    return matches[0]


def _unknown_function(name: str) -> LabError:
    sources = (path.read_text("utf-8", "replace") for path in SOURCE_DIR.rglob("*.py"))
    known = {found for text in sources for found in re.findall(r"def (\w+)\(", text)}
    known |= {method.rpartition(".")[2] for method in OUR_FUNCTIONS}
    similar = get_close_matches(name.rpartition(".")[2], sorted(known), cutoff=0.8)
    if similar:
        hint = "break.unknown.near"
        return LabError.of(
            "break.unknown", USAGE, hint, name=name, names=tuple(similar)
        )
    return LabError.of("break.unknown", USAGE, name=name, names=tuple(RULES))


def _find_file(name: str) -> Path:
    """Find a file of the server by its path, or by the end of its path."""
    paths = sorted(SOURCE_DIR.rglob("*.py"))
    parts = Path(name.replace("\\", "/")).parts
    matches = [path for path in paths if path.parts[-len(parts) :] == parts]
    if not matches:
        raise LabError.of("break.no-file", USAGE, name=name, folder=SOURCE_DIR)
    if len(matches) > 1:
        names = tuple(short_path(str(path)) for path in matches)
        raise LabError.of("break.ambiguous", USAGE, name=name, names=names)
    return matches[0]


def _locate_line(path: Path, line: int, sid: int | None) -> Location:
    """Check that a line can run; a `def` line or docstring stands for its function."""
    for code in _functions_in(path):
        lines = _body_lines(code)
        if line in lines:
            return Location(str(path), line, "", sid)
        if code.co_firstlineno <= line < lines[0]:
            return _start_of(code, sid)
    raise LabError.of("break.no-code", USAGE, file=short_path(str(path)), line=line)


def _start_of(code: CodeType, sid: int | None) -> Location:
    return Location(code.co_filename, _body_lines(code)[0], code.co_qualname, sid)


def _body_lines(code: CodeType) -> list[int]:
    """Return the line of each instruction after a function's prologue."""
    instructions = list(dis.get_instructions(code))
    start = [instruction.opname for instruction in instructions].index("RESUME") + 1
    positions = [instruction.positions for instruction in instructions[start:]]
    return [position.lineno for position in positions if position and position.lineno]


def _functions_in(path: Path) -> Iterator[CodeType]:
    pending = [compile(path.read_bytes(), str(path), "exec")]
    while pending:
        code = pending.pop(0)
        pending += filter(inspect.iscode, code.co_consts)
        is_function = code.co_flags & inspect.CO_OPTIMIZED
        if is_function and code.co_name != "__annotate__":  # added by Python 3.14
            yield code
