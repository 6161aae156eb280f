"""Reads the output of a swarm's services, as far as their hosts answer.

Each task's log is requested by itself. The log of a whole service has its tasks in any
order, and often stalls for good when a worker has several of them. Once a worker has
been cut off, the swarm may go on refusing its logs. So a lab does not depend on them:
its events are on the volumes, and helpers answer with exit codes.
"""

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing, suppress
from http import HTTPStatus
from typing import Any

from docker import DockerClient
from docker.models.services import Service

from labctl.base.errors import ENVIRONMENT, TIMED_OUT, LabError
from labctl.core.runtimes.base import HostSilent
from labctl.core.runtimes.docker.engine import clock_ms
from labctl.core.runtimes.docker.streams import Message, error_in, messages_of
from labctl.core.runtimes.docker.swarm_tasks import (
    FINAL_STATES,
    Task,
    host_of,
    latest_run,
    runs_of,
)
from labctl.core.runtimes.output import Output, lines_of

_SILENCE_MAX_S = 60.0  # longer than the swarm takes to notice a lost host
_HEADER_BYTES = 8  # of a frame: its stream, and the size of its text
_ERROR_STREAM = 3  # has the swarm's own errors


class LogUnavailable(LabError):
    """The swarm cannot deliver a task's log, although its host is ready."""


class ServiceOutput:
    """The output of a lab's services; the swarm keeps only their last few tasks."""

    def __init__(
        self, client: DockerClient, service_of: Callable[[int], Service | None]
    ) -> None:
        self.client = client
        self.service_of = service_of

    def lines(self, sid: int, *, events: bool, last: int = 0) -> list[str]:
        """Return a node's events or log, or else the swarm's excuse for a log."""
        try:
            return self.read(sid, ["stderr" if events else "stdout"], last)
        except LogUnavailable as error:
            return [] if events else [str(error.message.params["why"])]

    def read(self, sid: int, streams: Sequence[str], last: int = 0) -> list[str]:
        """Return these streams of a node's tasks, with the newest task last."""
        service = self.service_of(sid)
        if service is None:
            return []
        lines: list[str] = []
        with suppress(HostSilent):
            for task in runs_of(service):
                if not 0 < last <= len(lines):
                    lines[:0] = task_lines(self.client, service, task, streams)
        return lines

    def open_stream(self, sid: int, *, events: bool) -> Output | None:
        """Return the events or log of a node's latest task; None if it has none."""
        service = self.service_of(sid)
        task = latest_run(service) if service else None
        if not service or not task or host_of(self.client, service).is_silent:
            return None

        def is_running() -> bool:
            run = latest_run(service) or task
            return (
                run["ID"] == task["ID"] and run["Status"]["State"] not in FINAL_STATES
            )

        def chunks(since: float | None) -> Iterator[bytes]:
            query = {"stderr" if events else "stdout": 1, "follow": 1, "since": since}
            with suppress(LabError):
                for message in _log_messages(self.client, task, query):
                    if "output" in message:
                        yield message["output"]
                    elif not is_running():  # the swarm would leave the stream open
                        return

        # Asking for a task's last line would wait for a host that is cut off.
        return Output(task["ID"], chunks, lambda: clock_ms(self.client) / 1000)


def task_lines(
    client: DockerClient, service: Service, task: Task, streams: Sequence[str]
) -> list[str]:
    """Return a task's output; HostSilent if its host is cut off.

    The swarm waits forever for the log of such a host, and takes some seconds to notice
    the cut. So the host is checked again during every silence.
    """
    chunks = []
    heard_s = time.monotonic()

    def check_host() -> None:
        host = host_of(client, service)
        if host.is_silent:
            raise HostSilent.of("host.lost", ENVIRONMENT, host=host.name)
        if time.monotonic() - heard_s > _SILENCE_MAX_S:
            limit = int(_SILENCE_MAX_S)
            raise LabError.of("swarm.waits", TIMED_OUT, host=host.name, limit=limit)

    check_host()
    for message in _log_messages(client, task, dict.fromkeys(streams, 1)):
        if error := error_in(message):
            raise LogUnavailable.of("docker.failed", ENVIRONMENT, why=error)
        if message:
            chunks.append(message["output"])
            heard_s = time.monotonic()
        else:
            check_host()
    return lines_of(b"".join(chunks))


def _log_messages(
    client: DockerClient, task: Task, query: Mapping[str, Any]
) -> Iterator[Message]:
    """Request a task's log, for which the SDK has no method; see `messages_of`."""

    def frames() -> Iterator[Message]:
        url = f"{client.api.base_url}/tasks/{task['ID']}/logs"
        with closing(client.api.get(url, params=query, stream=True)) as response:
            if response.status_code == HTTPStatus.OK:
                while header := response.raw.read(_HEADER_BYTES):
                    text = response.raw.read(int.from_bytes(header[4:]))
                    if header[0] == _ERROR_STREAM:
                        yield {"error": text.decode("utf-8", "replace")}
                    else:
                        yield {"output": text}
            elif response.status_code != HTTPStatus.NOT_FOUND:  # or it is forgotten
                yield {"error": response.text}

    return messages_of(frames)
