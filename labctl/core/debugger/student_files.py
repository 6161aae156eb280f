"""The student's files that a simulated lab's servers run, or will run."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from labctl.base.errors import LabError
from labctl.base.usercode.source import CodeError, Source, read_source
from labctl.core.config import topology
from labctl.core.config.code_files import split_option
from labctl.core.config.code_store import stored_source
from labctl.core.runtimes.sim_script import read_script
from node.usercode.parts import PARTS


def student_files(folder: Path, options: Mapping[str, Any]) -> list[Source]:
    """Return every version, the newest first; a server keeps the one it started with.

    LabError if one of the command's `options` names a file that is not valid Python.
    """
    paths = [split_option(options[part])[1] for part in PARTS if options.get(part)]
    if options.get("rules"):
        paths.append(options["rules"])
    return list(dict.fromkeys([*map(_read_python, paths), *_files_of_lab(folder)]))


def _files_of_lab(folder: Path) -> Iterator[Source]:
    if lab := topology.load(folder):
        for path in lab.code_paths.values():
            with suppress(LabError):  # only the next start needs this version
                yield _read_python(Path(path))
    with suppress(LabError):  # a new lab has no script yet
        script = read_script(folder)
        references = {script.rules, *script.code_references()} - {""}
        yield from map(stored_source, sorted(references))


def _read_python(path: Path) -> Source:
    source = read_source(path)
    try:
        source.parse()
    except CodeError as error:
        raise error.as_lab_error(source.filename) from None
    return source
