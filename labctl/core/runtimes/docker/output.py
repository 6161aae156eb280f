"""Reads the output of Docker containers."""

from collections.abc import Callable, Iterator
from contextlib import suppress
from datetime import datetime
from functools import partial
from typing import Any

from docker.models.containers import Container

from labctl.base.errors import LabError
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.output import Output, lines_of

_ROUNDING_S = 2e-6  # a timestamp has nanoseconds, of which Python keeps microseconds


class ContainerOutput:
    """The standard output and standard error of a lab's containers."""

    def __init__(self, container_of: Callable[[int], Container | None]) -> None:
        self.container_of = container_of

    def lines(self, sid: int, *, events: bool, last: int = 0) -> list[str]:
        """Return a node's events or log: at least the `last` lines, if given."""
        container = self.container_of(sid)
        if container is None:
            return []
        logs: Any = partial(container.logs, stdout=not events, stderr=events)
        lines = lines_of(call(logs, tail=last or "all"))
        # Podman counts the lines of both streams towards the tail.
        return lines_of(call(logs)) if len(lines) < last else lines

    def open_stream(self, sid: int, *, events: bool) -> Output | None:
        """Return a node's events or log as a stream; None before it starts."""
        container = self.container_of(sid)
        if container is None or container.status == "created":
            return None
        run = f"{container.id} {container.attrs['State'].get('StartedAt', '')}"
        logs = partial(container.logs, stream=True, stdout=not events, stderr=events)
        return Output(run, partial(follow, logs), partial(_end_of_log, container))


def last_output(container: Container | None, until_s: float | None = None) -> str:
    """Return a container's last output line that is not a JSON event."""
    if container is None:
        return ""
    lines = lines_of(call(lambda: container.logs(tail=50, until=until_s)))
    texts = [line.strip() for line in lines if line and not line.startswith("{")]
    return texts[-1] if texts else ""


def follow(
    logs: Callable[..., Iterator[bytes]], since: float | None
) -> Iterator[bytes]:
    """Yield the output of a container or service until it ends or is removed."""
    with suppress(LabError):
        chunks = iter(call(logs, follow=True, since=since))
        while (chunk := call(lambda: next(chunks, None))) is not None:
            yield chunk


def _end_of_log(container: Container) -> float | None:
    """Return the timestamp of a container's last log line, to resume after it."""
    last = find(lambda: container.logs(tail=1, timestamps=True))
    if not last:
        return None
    logged_at = datetime.fromisoformat(last.partition(b" ")[0].decode())
    return logged_at.timestamp() + _ROUNDING_S
