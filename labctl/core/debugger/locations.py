"""Finds the source lines for a breakpoint: a function or FILE:LINE, and @NODE."""

import dis
import inspect
import re
from collections.abc import Iterator, Sequence
from difflib import get_close_matches
from pathlib import Path
from types import CodeType
from typing import NamedTuple

from labctl.base.errors import USAGE, LabError
from labctl.base.system.server_source import SOURCE_DIR, short_path
from labctl.base.usercode.rules import RULES
from labctl.base.usercode.source import Source
from labctl.core.debugger.java_names import OUR_FUNCTIONS, our_function
from node.usercode.runner import compile_file, student_filename

_SPEC = re.compile(
    r"(?P<name>.*?)(?::(?P<line>\d{1,9}))?(?:@n?(?P<sid>\d{1,19}))?", re.DOTALL
)


class Location(NamedTuple):
    """A line of the server's source, or of a student's file, at which to stop."""

    path: str
    line: int
    function: str  # its qualified name, to stop once in each call; else empty
    sid: int | None  # None: on every server


def locate(spec: str) -> Location:
    """Return the location in the server's source; LabError if there is none."""
    (location,) = locate_all(spec, ())
    return location


def locate_all(spec: str, student_files: Sequence[Source]) -> list[Location]:
    """Return the locations that `--break` or `b` names; LabError if there is none.

    A student's function or file hides one of ours that has the same name.
    """
    match = _SPEC.fullmatch(spec)
    assert match is not None
    name, sid = match["name"], int(match["sid"]) if match["sid"] else None
    modules = [compile_file(x.parse(), x.text, x.filename) for x in student_files]
    if match["line"]:
        return _locate_line(_find_modules(name, modules), int(match["line"]), sid)
    functions = [code for module in modules for code in _functions_in(module)]
    matches = [x for x in functions if f".{x.co_qualname}".endswith(f".{name}")]
    if not matches or name in RULES:  # ours stands in for a rule that is still `...`
        matches.append(_find_function(name, functions))
    return [_start_of(code, sid) for code in matches]


def display_path(path: str) -> str:
    """Return the file of a location or a frame as a user would type it."""
    return student_filename(path) or short_path(path)


def _find_function(name: str, student_functions: Sequence[CodeType]) -> CodeType:
    """Find `vote_beats`, `Leader.start`, `rules.vote_beats` or a Java method."""
    suffix = f".rules.{name}" if name in RULES else f".{name}"
    definition = f"def {name.rpartition('.')[2]}("
    matches = []
    for path in sorted(SOURCE_DIR.rglob("*.py")):
        if definition not in path.read_text("utf-8", "replace"):
            continue
        module = short_path(str(path)).removesuffix(".py").replace("/", ".")
        for code in _functions_in(_compile(path)):
            full_name = f".{module}.{code.co_qualname}"
            if full_name.endswith(suffix):
                matches.append(code)
    if not matches and (counterpart := our_function(name)):
        return _find_function(counterpart, student_functions)
    if not matches:
        raise _unknown_function(name, student_functions)
    if len(matches) > 1:
        names = [code.co_qualname for code in matches]
        if name in names or len(set(names)) < len(names):
            names = [f"{short_path(c.co_filename)}:{c.co_firstlineno}" for c in matches]
        raise LabError.of("break.ambiguous", USAGE, name=name, names=tuple(names))
    return matches[0]


def _unknown_function(name: str, student_functions: Sequence[CodeType]) -> LabError:
    sources = (path.read_text("utf-8", "replace") for path in SOURCE_DIR.rglob("*.py"))
    known = {found for text in sources for found in re.findall(r"def (\w+)\(", text)}
    known |= {method.rpartition(".")[2] for method in OUR_FUNCTIONS}
    known |= {code.co_name for code in student_functions}
    similar = get_close_matches(name.rpartition(".")[2], sorted(known), cutoff=0.8)
    if similar:
        hint = "break.unknown.near"
        return LabError.of(
            "break.unknown", USAGE, hint, name=name, names=tuple(similar)
        )
    return LabError.of("break.unknown", USAGE, name=name, names=tuple(RULES))


def _find_modules(name: str, student_modules: Sequence[CodeType]) -> list[CodeType]:
    """Find each version of a student's file, or a file of ours by its path's end."""
    parts = Path(name.replace("\\", "/")).parts
    paths = sorted(SOURCE_DIR.rglob("*.py"))
    matches = [path for path in paths if path.parts[-len(parts) :] == parts]
    versions = [
        module
        for module in student_modules
        if name == module.co_filename
        or parts[-1:] == (student_filename(module.co_filename),)
    ]
    if versions and (len(parts) == 1 or not matches):
        return versions
    if not matches:
        raise LabError.of("break.no-file", USAGE, name=name, folder=SOURCE_DIR)
    if len(matches) > 1:
        names = tuple(short_path(str(path)) for path in matches)
        raise LabError.of("break.ambiguous", USAGE, name=name, names=names)
    return [_compile(matches[0])]


def _locate_line(
    versions: Sequence[CodeType], line: int, sid: int | None
) -> list[Location]:
    """Locate a line in each version of a file in which it can run."""
    found = (_line_in(module, line, sid) for module in versions)
    if locations := [location for location in found if location]:
        return locations
    file = display_path(versions[0].co_filename)
    raise LabError.of("break.no-code", USAGE, file=file, line=line)


def _line_in(module: CodeType, line: int, sid: int | None) -> Location | None:
    """Locate a statement; a `def` line or docstring stands for its function."""
    for code in _functions_in(module):
        lines = _body_lines(code)
        if line in lines:
            return Location(code.co_filename, line, "", sid)
        if code.co_firstlineno <= line < lines[0]:
            return _start_of(code, sid)
    return None


def _start_of(code: CodeType, sid: int | None) -> Location:
    return Location(code.co_filename, _body_lines(code)[0], code.co_qualname, sid)


def _body_lines(code: CodeType) -> list[int]:
    """Return the line of each instruction after a function's prologue."""
    instructions = list(dis.get_instructions(code))
    start = [instruction.opname for instruction in instructions].index("RESUME") + 1
    positions = [instruction.positions for instruction in instructions[start:]]
    lines = [position.lineno for position in positions if position and position.lineno]
    if student_filename(code.co_filename):  # it counts a step on its `def` line
        return [line for line in lines if line != lines[0]] or lines
    return lines


def _compile(path: Path) -> CodeType:
    return compile(path.read_bytes(), str(path), "exec")


def _functions_in(module: CodeType) -> Iterator[CodeType]:
    pending = [module]
    while pending:
        code = pending.pop(0)
        pending += filter(inspect.iscode, code.co_consts)
        is_function = code.co_flags & inspect.CO_OPTIMIZED
        if is_function and code.co_name != "__annotate__":  # added by Python 3.14
            yield code
