"""Checks each submitted file in a container that sees nothing of this machine.

labctl and the file travel into it as an archive, without a bind mount, so the engine
may be on another machine or lack our files.
"""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress

from docker import DockerClient
from docker.models.containers import Container
from docker.types import LogConfig, Mount

from labctl.base.errors import ENVIRONMENT, LabError
from labctl.base.system import portable
from labctl.base.system.processes.termination import unwinding_on_termination
from labctl.classroom.grader import code_process
from labctl.classroom.grader.code_process import (
    FILE_BYTES_MAX,
    RESULT_FILE,
    SOURCE_FILE,
    WORKER,
    CheckKilled,
    CheckResult,
)
from labctl.core.runtimes.docker.build_context import pack, unpack
from labctl.core.runtimes.docker.engine import call, find

_FOLDER = "/grader"  # a volume, since an archive cannot go into a read-only root
_SCRATCH = "/tmp"  # noqa: S108  (in the container)
_NOBODY = "65534:65534"
_MEMORY = "2g"  # for all processes and the scratch folder together
_PROCESSES_MAX = 100
_BY_SIGNAL = 128  # an exit code is this plus the signal's number
_CHECK = (
    f"cp {_FOLDER}/{SOURCE_FILE} . && python3 -m {WORKER} $0 >/dev/null 2>&1;"
    f" cat {RESULT_FILE}"
)
_COMPILE = f"python3 -c 'import {WORKER} as worker; worker.commands.load()'"


class EngineFailed(Exception):
    """Holds the engine's LabError, which must not cost a student their points."""


class CheckContainers:
    """Runs checks on an engine, in an image that has Python."""

    def __init__(self, client: DockerClient, image: str) -> None:
        """Compile labctl there once; LabError if it does not run in that image."""
        self._client = client
        self._image = call(client.images.get, image)
        files = {name: path.read_bytes() for name, path in portable.files().items()}
        with self._started(_COMPILE, "compile", "0:0", files) as container:
            if call(container.wait)["StatusCode"]:
                lines = call(container.logs).decode("utf-8", "replace").splitlines()
                why = "".join(lines[-1:])
                raise LabError.of("grade.code.image", ENVIRONMENT, why=why)
            archive = call(lambda: b"".join(container.get_archive(f"{_FOLDER}/pyc")[0]))
        self._files = files | unpack(archive)

    def run(self, track: str, source: str) -> CheckResult:
        """Check a file; LabError if the check dies or exceeds a limit."""
        try:
            output = self._output_of(track, source)
        except LabError as error:
            raise EngineFailed(error) from error
        if output is None:
            raise code_process.timeout_error()
        return code_process.parse_result(track, output)

    def _output_of(self, track: str, source: str) -> bytes | None:
        """Return what the check prints; None if it does not end in time."""
        files = self._files | {SOURCE_FILE: source.encode()}
        with self._started(_CHECK, track, _NOBODY, files) as container:
            with suppress(LabError):
                call(container.wait, timeout=code_process.TIME_LIMIT_S)
            call(container.reload)  # fails too, unless it was only the timeout
            if container.status == "running":
                return None
            # Nothing in a container can signal its first process.
            state = container.attrs["State"]
            if state["ExitCode"] > _BY_SIGNAL and not state["OOMKilled"]:
                raise CheckKilled
            return bytes(call(container.logs, stderr=False))

    @contextmanager
    def _started(
        self, script: str, argument: str, user: str, files: Mapping[str, bytes]
    ) -> Iterator[Container]:
        image_volumes = self._image.attrs["Config"].get("Volumes") or ()
        with unwinding_on_termination():
            container = call(
                self._client.containers.create,
                self._image,
                name=f"quorumlab-check-{os.urandom(4).hex()}",
                entrypoint=["sh", "-c", script],
                command=[argument],
                user=user,
                working_dir=_SCRATCH,
                environment={
                    "HOME": _SCRATCH,
                    "PYTHONPATH": _FOLDER,
                    "PYTHONPYCACHEPREFIX": f"{_FOLDER}/pyc",
                },
                use_config_proxy=False,  # its addresses may hold a password
                network_mode="none",
                read_only=True,
                mounts=[Mount(_FOLDER, None)],
                tmpfs={**dict.fromkeys(image_volumes, "ro"), _SCRATCH: "mode=1777"},
                mem_limit=_MEMORY,
                memswap_limit=_MEMORY,
                pids_limit=_PROCESSES_MAX,
                cap_drop=["ALL"],
                security_opt=["no-new-privileges"],
                healthcheck={"test": ["NONE"]},
                log_config=LogConfig(
                    type="json-file",
                    config={"max-size": str(FILE_BYTES_MAX), "max-file": "1"},
                ),
            )
            try:
                call(container.put_archive, _FOLDER, pack(files))
                call(container.start)
                yield container
            finally:
                find(container.remove, force=True, v=True)
