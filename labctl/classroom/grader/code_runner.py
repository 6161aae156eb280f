"""`grade --run-code`: runs students' files in containers wherever an engine answers."""

from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import lru_cache

from labctl.base.console.console import Console
from labctl.base.console.progress import print_progress
from labctl.base.errors import ENVIRONMENT, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.classroom.assignments.check import TRACKS
from labctl.classroom.grader.code_process import RunCheck, run_in_process
from labctl.core.config.config_files import IMAGE

_cached = lru_cache(maxsize=len(TRACKS))  # grading a Python file needs its result twice


@contextmanager
def code_runner(console: Console, *, sure: bool) -> Iterator[RunCheck]:
    """Yield the function that checks a file. Without an engine, it needs consent."""
    # The SDK is slow to import.
    from labctl.classroom.grader.code_container import CheckContainers, EngineFailed
    from labctl.core.runtimes.docker import engine, image

    try:
        client = engine.connect()
    except LabError:
        client = None
    if client is None:
        _confirm_without_container(console, sure=sure)
        yield _cached(run_in_process)
        return

    with closing(client):
        try:
            chosen = image.chosen_image()
            print_progress(image.ready(client, chosen), console)
            containers = CheckContainers(client, chosen or IMAGE)
        except LabError as error:
            raise _no_container(error) from error
        try:
            yield _cached(containers.run)
        except EngineFailed as failure:
            raise _no_container(*failure.args) from failure


def _confirm_without_container(console: Console, *, sure: bool) -> None:
    console.warning(Text("grade.code.no-engine"))
    if not (sure or console.confirm(Text("grade.code.sure"))):
        raise LabError.of("grade.code.declined", USAGE)


def _no_container(error: LabError) -> LabError:
    return LabError.of("grade.code.no-container", ENVIRONMENT, why=error.message)
