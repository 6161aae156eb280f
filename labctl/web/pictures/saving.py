"""Saves a picture and prints its path."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from labctl.base.console.console import Console
from labctl.base.console.theme import Mark
from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_output
from labctl.core.files.outputs import refuse_overwrite


def save(file: Path, content: str, console: Console) -> None:
    """Write a file; LabError if it cannot be written."""
    refuse_overwrite(file)
    with reporting_write_errors(file):
        write_output(file, content.encode())
    console.result(Mark.GOOD, Text("picture.written", {"path": str(file)}))


@contextmanager
def reporting_write_errors(path: Path) -> Iterator[None]:
    """Turn an OSError into a LabError that names the file, or else this path."""
    try:
        yield
    except OSError as error:
        params = {"path": error.filename or str(path), "why": error.strerror or error}
        raise LabError.of("output.unwritable", ENVIRONMENT, "", **params) from error
