"""Runs a command on a host of the swarm, as a short-lived service."""

import secrets
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any, NamedTuple

from docker import DockerClient
from docker.models.services import Service
from docker.types import Healthcheck, Mount, RestartPolicy

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.core.runtimes.base import HostSilent
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.docker.local_name import portable_name
from labctl.core.runtimes.docker.swarm_output import LogUnavailable, task_lines
from labctl.core.runtimes.docker.swarm_tasks import (
    FINAL_STATES,
    Host,
    ImageMissing,
    Task,
    await_task,
    container_status,
    image_of,
    pinned_to,
)

_SOCKET = "/var/run/docker.sock"
_IMAGE_VOLUMES = ("/data", "/datalog")
# A count comes back as an exit code, above those of errors and below those of signals.
_COUNT_CODES = range(3, 126)
_COUNT_SCRIPT = (
    'lines=$("$@") || exit 1; count=$(printf %s "$lines" | grep -c "");'
    f" exit $(({_COUNT_CODES[0]} + (count < {len(_COUNT_CODES)} ? count"
    f" : {len(_COUNT_CODES) - 1})))"
)


class Helpers(NamedTuple):
    """Runs commands on one host."""

    client: DockerClient
    host: Host
    image: str  # its id on the manager, or its portable name
    labels: dict[str, str]  # the lab's, so that `down` finds a helper that was left

    def find_image(self) -> str:
        """Return the name by which the host knows the image; ImageMissing if none."""
        with self._finished(["true"], Mount("/data", None, "tmpfs")) as (_, task):
            return image_of(task)

    def run_script(self, *args: str) -> None:
        """Run `host_script.py` on the host's engine."""
        script = Path(__file__).with_name("host_script.py").read_text(encoding="utf-8")
        command = ["python3", "-S", "-c", script, _SOCKET, *args]
        mount = Mount(_SOCKET, _SOCKET, type="bind")
        with self._finished(command, mount, user="0") as (service, task):
            self._check(service, task, range(1))

    def read(self, command: list[str], volume: Mount) -> list[str]:
        """Run a command on a volume; return its output."""
        with self._finished(command, volume, container_labels=self.labels) as finished:
            self._check(*finished, range(1))
            return task_lines(self.client, *finished, ["stdout"])

    def count_lines(self, command: list[str], volume: Mount) -> int:
        """Run a command on a volume; count its lines, even if the swarm loses logs."""
        command = ["sh", "-c", _COUNT_SCRIPT, "sh", *command]
        with self._finished(command, volume, container_labels=self.labels) as finished:
            return self._check(*finished, _COUNT_CODES) - _COUNT_CODES[0]

    def _check(self, service: Service, task: Task, good_codes: range) -> int:
        code = int(container_status(task).get("ExitCode", -1))
        if code in good_codes:
            return code
        reasons = [f"exit code {code}"]
        with suppress(LogUnavailable):
            reasons += task_lines(self.client, service, task, ["stderr"])
        host = self.host.name
        raise LabError.of("swarm.refused", ENVIRONMENT, host=host, why=reasons[-1])

    @contextmanager
    def _finished(
        self, command: list[str], mount: Mount, **options: Any
    ) -> Iterator[tuple[Service, Task]]:
        """Yield a service and its task once that has run; then remove them."""
        if self.host.is_silent:
            raise HostSilent.of("host.lost", ENVIRONMENT, host=self.host.name)
        with ExitStack() as cleanup:

            def run(image: str) -> tuple[Service, Task]:
                service = self._new_service(image, command, mount, **options)
                cleanup.callback(call, service.remove)
                return service, await_task(self.client, service, FINAL_STATES)

            try:
                finished = run(self.image)
            except ImageMissing:  # another image store gives it another id
                image = find(self.client.images.get, self.image)
                if image is None:
                    raise
                finished = run(portable_name(self.client, str(image.id)))
            yield finished

    def _new_service(
        self, image: str, command: list[str], mount: Mount, **options: Any
    ) -> Service:
        unused = [path for path in _IMAGE_VOLUMES if path != mount["Target"]]
        service: Service = call(
            self.client.services.create,
            image,
            command,
            name=f"quorumlab-helper-{secrets.token_hex(4)}",
            labels=self.labels,
            mounts=[mount, *(Mount(path, None, "tmpfs") for path in unused)],
            healthcheck=Healthcheck(test=["NONE"]),
            constraints=pinned_to(self.host.id),
            restart_policy=RestartPolicy("none"),
            **options,
        )
        return service
