"""The output formats; each is a function from a blueprint to files."""

from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

from labctl.base.errors import CONFLICT, ENVIRONMENT, LabError
from labctl.base.i18n.text import Text
from labctl.base.system.atomic import write_output
from labctl.core.deploy import compose, kubernetes, procfile, systemd
from labctl.core.deploy.blueprint import Blueprint, Files, blueprint
from labctl.core.lab.open_lab import OpenLab

FORMATS: Mapping[str, Callable[[Blueprint], Files]] = {
    "compose": compose.files,
    "kubernetes": kubernetes.files,
    "procfile": procfile.files,
    "swarm": compose.stack,
    "systemd": systemd.files,
}


def show(lab: OpenLab, format_name: str) -> Iterator[str]:
    """Yield the lines of all generated files, as if written to the current folder."""
    files = FORMATS[format_name](blueprint(lab, Path.cwd()))
    for name, text in files.items():
        if len(files) > 1:
            yield f"# --- {name}"
        yield from text.splitlines()


def write(lab: OpenLab, format_name: str, folder: Path) -> list[Path]:
    """Write the files, but never overwrite one that differs."""
    target = folder.absolute()
    files = FORMATS[format_name](blueprint(lab, target))
    paths = {target / name: text for name, text in files.items()}
    try:
        for path, text in paths.items():
            if path.exists() and path.read_text("utf-8", "replace") != text:
                raise LabError.of("render.exists", CONFLICT, path=path)
        for path, text in paths.items():
            path.parent.mkdir(parents=True, exist_ok=True)
            write_output(path, text.encode())
    except OSError as error:
        params = {"path": error.filename or target, "why": error.strerror or error}
        raise LabError(Text("output.unwritable", params), None, ENVIRONMENT) from error
    return list(paths)
