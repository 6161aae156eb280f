"""Read the messages of a pull, a build or a log without blocking during a silence."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from queue import Empty, SimpleQueue
from threading import Event, Thread
from typing import Any

from docker.errors import APIError

from labctl.base.errors import root_cause_text
from labctl.core.runtimes.docker.engine import is_engine_error

Message = Mapping[str, Any]
_SILENCE_S = 0.5


def messages_of(request: Callable[[], Iterable[Message]]) -> Iterator[Message]:
    """Make a request and yield its messages, with empty ones during a silence."""
    queue: SimpleQueue[Message | Exception | None] = SimpleQueue()
    abandoned = Event()

    def read() -> None:
        try:
            for message in request():
                if abandoned.is_set():
                    return
                queue.put(message)
        except APIError as error:
            queue.put({"error": str(error.explanation or error)})
        except Exception as error:  # noqa: BLE001 (a bug is raised in the caller's thread)
            if is_engine_error(error):
                queue.put({"error": root_cause_text(error) or type(error).__name__})
            else:
                queue.put(error)
        queue.put(None)

    Thread(target=read, daemon=True).start()
    try:
        while True:
            try:
                item = queue.get(timeout=_SILENCE_S)
            except Empty:
                item = {}
            if item is None:
                return
            if isinstance(item, Exception):
                raise item
            yield item
    finally:
        abandoned.set()


def error_in(message: Message) -> str:
    """Return the error that a message reports; new engines send only `errorDetail`."""
    detail = message.get("errorDetail") or {}
    return " ".join((detail.get("message") or message.get("error") or "").split())
