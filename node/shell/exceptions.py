"""Publishes the exceptions that escape from the server's code, for a lab to cite.

A student may have edited that code. The event loop logs an exception and carries on, so
without an event the lab would wait for an election that never ends.
"""

import asyncio
import traceback
from collections.abc import Callable
from typing import Any

from node.effects import EXTERNAL_CAUSE, Note, note
from node.events.service_events import ExceptionRaised


def publish_exceptions(publish: Callable[[Note], object]) -> None:
    """Make the running loop publish each unhandled exception, besides logging it."""

    def on_exception(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
        loop.default_exception_handler(context)
        error = context.get("exception")
        if _is_bug(error) and (place := _place_of(context["exception"])):
            why = f"{type(error).__name__}: {error}".removesuffix(": ")
            publish(note(ExceptionRaised(place, why), EXTERNAL_CAUSE))

    loop = asyncio.get_running_loop()
    loop.set_exception_handler(on_exception)
    loop.set_task_factory(_new_task)


def _new_task(
    loop: asyncio.AbstractEventLoop, coroutine: Any, /, **options: Any
) -> asyncio.Task[Any]:
    """Create a task that reports a failure at once; asyncio waits until it is freed."""
    task = asyncio.Task(coroutine, loop=loop, **options)
    task.add_done_callback(_report_failure)
    return task


def _report_failure(task: asyncio.Task[Any]) -> None:
    if not task.cancelled() and _is_bug(error := task.exception()):
        context = {"message": "Exception in a task", "exception": error}
        task.get_loop().call_exception_handler(context)


def _is_bug(error: BaseException | None) -> bool:
    """Return whether the code is at fault, and not the network or the disk."""
    return isinstance(error, Exception) and not isinstance(error, OSError)


def _place_of(error: BaseException) -> str:
    """Return the server's innermost line in a traceback, as FILE:LINE; else ""."""
    place = ""
    for frame, line in traceback.walk_tb(error.__traceback__):
        module = frame.f_globals.get("__name__", "")
        if module.startswith("node."):
            place = f"{module.replace('.', '/')}.py:{line}"
    return place
