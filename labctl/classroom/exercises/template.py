"""`ex new`: a small but complete exercise to use as a starting point."""

import re
from pathlib import Path

from labctl.classroom.exercises.folders import is_file_name
from labctl.classroom.exercises.validation import SCHEMA_PATH
from labctl.console.console import Console
from labctl.errors import CONFLICT, USAGE, LabError
from labctl.i18n.text import Text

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
        with path.open("x", encoding="utf-8") as file:
            file.write(text)
    except FileExistsError:
        raise LabError.of("ex.new.exists", CONFLICT, path=path) from None
    if not (schema := path.with_name(_SCHEMA_NAME)).exists():
        schema.write_bytes(SCHEMA_PATH.read_bytes())
    console.print(Text("ex.new", {"path": path}))
