"""One output stream of a container, followed across its restarts."""

from collections.abc import Callable, Iterator

import docker.errors
import requests.exceptions
from docker.models.containers import Container

from labctl.lab.runtime.remote import Output, OutputTail


class ContainerTail(OutputTail):
    """Lines of stdout or stderr of whichever container the node has now."""

    def __init__(self, find: Callable[[], Container | None], *, stderr: bool) -> None:
        """Follow the present container from now, later ones from their start."""

        def output() -> Output | None:
            container = find()
            if container is None or container.status == "created":
                return None
            started = str(container.attrs["State"].get("StartedAt", ""))
            run = f"{container.id} {started}"
            return Output(run, lambda since: _chunks(container, since, stderr=stderr))

        super().__init__(output)


def _chunks(
    container: Container, since: float | None, *, stderr: bool
) -> Iterator[bytes]:
    try:
        yield from container.logs(
            stream=True, follow=True, stdout=not stderr, stderr=stderr, since=since
        )
    except (docker.errors.DockerException, requests.exceptions.RequestException):
        return  # the container was removed while we followed it
