"""A program's command line: its words, its executable and its placeholders."""

import re
import shlex
import shutil
import sys
from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from pathlib import Path

from labctl.base.errors import NO_MATCH, USAGE, LabError
from labctl.base.i18n.text import Text

_PLACEHOLDERS = ("connect", "name", "host", "port")
_PLACEHOLDER = re.compile(rf"\{{({'|'.join(_PLACEHOLDERS)})\}}")
_LAUNCHERS = {".py": "python3", ".java": "java", ".jar": "java -jar", ".go": "go run"}


def filled(command: Sequence[str], values: Mapping[str, str]) -> list[str]:
    """Return the words with their placeholders replaced."""
    return [_PLACEHOLDER.sub(lambda found: values[found[1]], word) for word in command]


def passes_address(command: Sequence[str]) -> bool:
    """Return whether a placeholder tells the program where to connect."""
    return any({"connect", "port"} & {*_PLACEHOLDER.findall(word)} for word in command)


def executable_of(word: str, cwd: str, environment: Mapping[str, str]) -> str | None:
    """Return the file that the user's shell would run for this word."""
    search_path = environment.get("PATH")
    is_path = Path(word).name != word
    if sys.platform == "win32":  # cmd looks in the folder first, and adds suffixes
        suffixes = environment.get("PATHEXT", ".EXE;.BAT;.CMD").upper().split(";")
        has_suffix = Path(word).suffix.upper() in suffixes
        for suffix in [""] if has_suffix else suffixes:
            if (file := Path(cwd, word + suffix)).is_file():
                return str(file)
    return shutil.which(str(Path(cwd, word)) if is_path else word, path=search_path)


def checked_command(
    words: Sequence[str], cwd: str, environment: Mapping[str, str]
) -> list[str]:
    """Return the words of a command, which may be given as one; LabError if unknown."""
    command = list(words)
    if len(command) == 1 and not executable_of(command[0], cwd, environment):
        command = _split(command[0])
    if not command:
        raise LabError.of("program.no-command", USAGE, "usage.hint.run")
    _refuse_mistyped_placeholder(command)
    first = command[0]
    if executable_of(first, cwd, environment):
        return command
    if not Path(cwd, first).is_file():
        raise LabError.of(
            "program.missing", NO_MATCH, "program.missing.hint", file=first
        )
    launcher = _LAUNCHERS.get(Path(first).suffix)
    hint = "program.launcher" if launcher else "program.launcher.other"
    params = {"file": first, "launcher": launcher}
    raise LabError.of("program.not-executable", NO_MATCH, hint, **params)


def _refuse_mistyped_placeholder(command: Sequence[str]) -> None:
    """Other words in braces are the program's own."""
    for word in command:
        typed = re.fullmatch(r"(?:.*=)?\{(\w+)\}", word)
        if typed is None or typed[1] in _PLACEHOLDERS:
            continue
        if similar := get_close_matches(typed[1].lower(), _PLACEHOLDERS, cutoff=0.85):
            params = {"typed": typed[1], "meant": similar[0]}
            raise LabError(Text("program.placeholder", params), None, USAGE)


def _split(line: str) -> list[str]:
    if sys.platform == "win32":  # there, a backslash is part of a path
        line = line.replace("\\", "\\\\")
    try:
        return shlex.split(line)
    except ValueError as error:
        raise LabError.of("program.quote", USAGE, line=line) from error
