"""Connect to the Docker engine, and translate its errors.

The docker SDK is slow to import, so code outside `runtimes/` imports this lazily.
"""

import os
import re
import warnings
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from datetime import datetime
from pathlib import Path
from traceback import walk_tb
from typing import Any, ParamSpec, TypeVar
from urllib.parse import urlsplit

import docker
import docker.errors
import docker.transport
import requests
from docker import DockerClient
from docker.context import ContextAPI
from docker.context.config import get_current_context_name
from docker.utils import kwargs_from_env

from labctl.base.errors import CONFLICT, ENVIRONMENT, LabError, root_cause_text
from labctl.base.system.ports import LOOPBACK
from labctl.core.runtimes.docker.credentials import tolerate_broken_helpers

P = ParamSpec("P")
T = TypeVar("T")

_TIMEOUT_S = 20
_HTTP_CONFLICT = 409
# Engine messages, in lower case -> our text for each.
_KNOWN_ERRORS: Mapping[str, str] = {
    "address pool": "docker.no-subnet",
    "no space left on device": "docker.no-space",
    "port is already allocated": "docker.port-taken",
    "address already in use": "docker.port-taken",
    "invalid reference format": "docker.image-name",
    "no such image": "docker.image-gone",
}
_FULL_ID_PATTERN = re.compile(r"\b([0-9a-f]{12})[0-9a-f]{52}\b")
# By URL. A command connects several times, and an engine is slow to tell its version.
_api_versions: dict[str, str] = {}


def connect(url: str = "") -> DockerClient:
    """Return a Docker client for this URL, or for the default endpoint.

    A LabError if it does not answer.
    """
    return call(_open_client, url or endpoint())


def _open_client(url: str) -> DockerClient:
    parameters = _connection_parameters(url)
    parameters["version"] = _api_versions.pop(url, "auto")  # forgotten on a failure
    if hasattr(docker.transport, "NpipeSocket"):  # only on Windows
        from labctl.core.runtimes.docker.named_pipe import keep_open_for_readers

        keep_open_for_readers()
    try:
        client = DockerClient(timeout=_TIMEOUT_S, use_ssh_client=True, **parameters)
        if url.startswith("unix:"):  # a socket needs no proxy
            client.api.trust_env = False  # else it is looked for with each request
        tolerate_broken_helpers(client)
        client.ping()
    except docker.errors.APIError as error:  # Desktop's proxy, without its engine
        raise _no_engine_error(error) from error
    _api_versions[url] = client.api.api_version
    return client


def address() -> str:
    """Return the host on which published container ports are reachable."""
    url = urlsplit(endpoint())
    if url.scheme == "unix":
        return _host_of_own_container() or LOOPBACK
    if url.scheme == "npipe" or url.hostname in (None, "localhost"):
        return LOOPBACK
    return str(url.hostname)


def _host_of_own_container() -> str:
    """Return the engine's address if we run in one of its containers, else "".

    As in testcontainers, that is the gateway, unless its variable says otherwise. An
    engine that runs inside our container does not know it, and shares our loopback.
    """
    if not Path("/.dockerenv").exists():
        return ""
    if override := os.environ.get("TESTCONTAINERS_HOST_OVERRIDE"):
        return LOOPBACK if override == "localhost" else override
    mounts = Path("/proc/self/mountinfo").read_text("utf-8", "replace")
    own_id = re.search(r"/([0-9a-f]{64})/hostname /etc/hostname ", mounts)
    if own_id is None:
        return ""
    with suppress(LabError), closing(connect()) as client:
        settings = call(client.containers.get, own_id[1]).attrs["NetworkSettings"]
        for network in settings["Networks"].values():
            if network["Gateway"]:  # the host's own network has none
                return str(network["Gateway"])
    return ""


def clock_ms(client: DockerClient) -> float:
    """Read the engine's clock."""
    return datetime.fromisoformat(call(client.info)["SystemTime"]).timestamp() * 1000


def published_ports() -> set[int]:
    """Return the ports that containers occupy on the engine's host."""
    with closing(connect()) as client:
        containers = call(client.api.containers)
    mappings = [port for entry in containers for port in entry["Ports"] or ()]
    return {port["PublicPort"] for port in mappings if "PublicPort" in port}


def endpoint() -> str:
    """Return the Docker engine's URL, rejecting an unknown Docker context.

    A lab stores the URL, since another terminal may use a different engine.
    """
    docker_host = os.environ.get("DOCKER_HOST")
    if url := docker_host or call(ContextAPI.kwargs_from_context).get("base_url", ""):
        return str(url)
    name = os.environ.get("DOCKER_CONTEXT") or get_current_context_name()
    raise LabError.of("docker.no-context", ENVIRONMENT, name=name)


def _connection_parameters(url: str) -> dict[str, Any]:
    """Return what the SDK needs to reach this engine: its URL, perhaps certificates."""
    if os.environ.get("DOCKER_HOST") != url:
        # The SDK leaves the contexts' files open.
        with warnings.catch_warnings(action="ignore", category=ResourceWarning):
            names = [context.Name for context in ContextAPI.contexts()]
        for name in (None, *names):  # None: the current one
            parameters = ContextAPI.kwargs_from_context(name)
            if parameters.get("base_url") == url:
                return dict(parameters)
    return dict(kwargs_from_env(environment={**os.environ, "DOCKER_HOST": url}))


def call(method: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T:
    """Make a Docker API call; LabError if it is refused or the engine is down.

    The SDK's errors are OSErrors; uncaught, they would be mistaken for disk errors.
    """
    try:
        return method(*args, **kwargs)
    except Exception as error:
        if is_engine_error(error):
            raise _as_lab_error(error) from error
        raise


def is_engine_error(error: Exception) -> bool:
    """Return whether an exception came from the engine or the connection to it.

    Its type does not tell: a named pipe raises RuntimeError and `pywintypes.error`.
    """
    if isinstance(error, docker.errors.DockerException | requests.RequestException):
        return True
    modules = (
        frame.f_globals.get("__name__", "") for frame, _ in walk_tb(error.__traceback__)
    )
    return any(module.startswith(("docker.", "requests.")) for module in modules)


def find(method: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> T | None:
    """Make a Docker API call; return None if the object does not exist."""
    try:
        return call(method, *args, **kwargs)
    except LabError as error:
        if isinstance(error.__cause__, docker.errors.NotFound):
            return None
        raise


def run_once(client: DockerClient, image: str, **options: Any) -> bytes:
    """Run a container to completion, remove it, and return its output.

    The SDK's own `run(remove=True)` leaves the volumes that an image asks for.
    """
    container = client.containers.create(image, command=[], **options)
    try:
        container.start()
        status = container.wait()["StatusCode"]
        if status:
            stderr = container.logs(stdout=False).decode("utf-8", "replace")
            raise docker.errors.ContainerError(container, status, "", image, stderr)
        return bytes(container.logs(stderr=False))
    finally:
        container.remove(force=True, v=True)


def _as_lab_error(error: Exception) -> LabError:
    """Convert a Docker API error to a LabError; a conflict means a name is taken."""
    if not isinstance(error, docker.errors.APIError):
        return _no_engine_error(error)
    explanation = " ".join(str(error.explanation or error).split())
    reason = _FULL_ID_PATTERN.sub(r"\1", explanation)  # as `docker ps` shows an id
    for fragment, key in _KNOWN_ERRORS.items():
        if fragment in explanation.lower():
            return LabError.of(key, ENVIRONMENT, why=reason)
    if error.status_code == _HTTP_CONFLICT:
        return LabError.of("docker.conflict", CONFLICT, why=reason)
    return LabError.of("docker.failed", ENVIRONMENT, why=reason)


def _no_engine_error(error: Exception) -> LabError:
    reason = root_cause_text(error)
    return LabError.of("docker.no-engine", ENVIRONMENT, hint="docker.hint", why=reason)
