"""Saves a picture and prints its path."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from labctl.console.console import Console
from labctl.errors import ENVIRONMENT, LabError
from labctl.i18n.text import Text


def save(file: Path, content: str, console: Console) -> None:
    """Write a file; LabError if it cannot be written."""
    with reporting_write_errors(file):
        file.write_text(content, encoding="utf-8")
    console.print(Text("picture.written", {"path": str(file)}))


@contextmanager
def reporting_write_errors(path: Path) -> Iterator[None]:
    """Turn an OSError into a LabError that names this path."""
    try:
        yield
    except OSError as error:
        params = {"path": str(path), "why": error.strerror or str(error)}
        raise LabError.of("picture.unwritable", ENVIRONMENT, **params) from error
