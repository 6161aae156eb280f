"""`ex new`: a small but complete exercise to use as a starting point."""

import re
from contextlib import suppress
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_new
from labctl.classroom.exercises.folders import is_file_name
from labctl.classroom.exercises.validation import SCHEMA_PATH

_ID_PATTERN = re.compile(r"[a-z][a-z0-9-]{0,39}")
_ID_PLACEHOLDER = "NAME-OF-IT"  # stands for the exercise's id in the template
_SCHEMA_NAME = "exercise.schema.json"  # the template names it for editors
_TEMPLATE = Path(__file__).with_name("template.yaml")


def new(name: str, console: Console) -> None:
    """Write NAME.yaml and the schema beside it, without overwriting a file."""
    path = Path(name)
    if not is_file_name(name):
        path = path.with_name(path.name + ".yaml")
    if not _ID_PATTERN.fullmatch(path.stem):
        raise LabError.of("ex.new.name", USAGE, name=path.stem)
    text = _TEMPLATE.read_text(encoding="utf-8").replace(_ID_PLACEHOLDER, path.stem)
    try:
        write_new(path, text.encode())
    except FileExistsError:
        raise LabError.of("ex.new.exists", CONFLICT, path=path) from None
    try:
        with suppress(FileExistsError):
            write_new(path.with_name(_SCHEMA_NAME), SCHEMA_PATH.read_bytes())
    except OSError:
        path.unlink()  # or repeating the command would be refused
        raise
    console.result(Mark.GOOD, Text("ex.new", {"path": path}))
    console.suggest(Text("ex.new.lint", {"path": path}))
