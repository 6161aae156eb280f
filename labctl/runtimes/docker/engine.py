"""Connect to the Docker engine, and build the node image if it is missing.

The docker SDK is slow to import, so code outside `runtimes/` imports this lazily.
"""

import io
import os
import re
from collections.abc import Callable, Generator, Iterator, Mapping
from textwrap import shorten
from typing import Any, ParamSpec, TypeVar
from urllib.parse import urlsplit

import docker
import docker.errors
import requests
from docker import DockerClient
from docker.context import ContextAPI
from docker.context.config import get_current_context_name
from docker.models.images import Image
from docker.utils import kwargs_from_env

from labctl.config.config_files import IMAGE
from labctl.errors import CONFLICT, ENVIRONMENT, LabError, root_cause_text
from labctl.i18n.text import Text
from labctl.runtimes.docker.build_context import build_context, digest, pack
from labctl.runtimes.docker.credentials import tolerate_broken_helpers
from labctl.system.ports import LOOPBACK

P = ParamSpec("P")
T = TypeVar("T")

SOURCE_LABEL = "quorumlab.source"  # label: the digest of what was built
OUR_TAG = re.compile(r"quorumlab/node:\d+\.\d+\.\d+")
_TIMEOUT_S = 20
_LOCAL_BASE = "quorumlab-base:local"  # .ci/docker-base makes it without a registry
_HTTP_CONFLICT = 409
_BUILD_LINE_MAX = 60
# Engine messages, in lower case -> our text for each.
_KNOWN_ERRORS: Mapping[str, str] = {
    "address pool": "docker.no-subnet",
    "no space left on device": "docker.no-space",
    "port is already allocated": "docker.port-taken",
    "address already in use": "docker.port-taken",
    "no such image": "docker.image-gone",
}
_FULL_ID_PATTERN = re.compile(r"\b([0-9a-f]{12})[0-9a-f]{52}\b")


def connect(url: str = "") -> DockerClient:
    """Return a Docker client for this URL, or for the default endpoint.

    A LabError if it does not answer.
    """
    url = url or endpoint()
    parameters = _connection_parameters(url)
    try:
        client = DockerClient(timeout=_TIMEOUT_S, use_ssh_client=True, **parameters)
        if url.startswith("unix:"):  # a socket needs no proxy
            client.api.trust_env = False  # else it is looked for with each request
        tolerate_broken_helpers(client)
        client.ping()
    except (docker.errors.DockerException, OSError) as error:
        raise _no_engine_error(error) from error
    return client


def address() -> str:
    """Return the host on which published container ports are reachable."""
    url = urlsplit(endpoint())
    if url.scheme in ("unix", "npipe") or url.hostname in (None, "localhost"):
        return LOOPBACK
    return str(url.hostname)


def endpoint() -> str:
    """Return the Docker engine's URL, rejecting an unknown Docker context.

    A lab stores the URL, since another terminal may use a different engine.
    """
    docker_host = os.environ.get("DOCKER_HOST")
    if url := docker_host or ContextAPI.kwargs_from_context().get("base_url", ""):
        return str(url)
    name = os.environ.get("DOCKER_CONTEXT") or get_current_context_name()
    raise LabError.of("docker.no-context", ENVIRONMENT, name=name)


def _connection_parameters(url: str) -> dict[str, Any]:
    """Return what the SDK needs to reach this engine: its URL, perhaps certificates."""
    if os.environ.get("DOCKER_HOST") != url:
        names = (context.Name for context in ContextAPI.contexts())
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
    except (docker.errors.DockerException, requests.RequestException) as error:
        raise _as_lab_error(error) from error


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


def short_tags(image: Image) -> list[str]:
    """Return an image's tags as Docker writes them; Podman adds a registry."""
    return [re.sub(r"^(docker\.io|localhost)/", "", tag) for tag in image.tags]


def is_built_by_labctl(image: Image) -> bool:
    """Return whether an image with our label is ours, and not a user's built on it.

    One that has lost our tag is known by its last build step, which set the label.
    """
    if any(map(OUR_TAG.fullmatch, short_tags(image))):
        return True
    return SOURCE_LABEL in call(image.history)[0]["CreatedBy"]


def ready(client: DockerClient) -> Generator[Text, None, str]:
    """Make sure that our image exists; yield progress, and return its id.

    It is rebuilt whenever its inputs change. The previous image may belong to another
    checkout, so it is left for `labctl prune`.
    """
    context = build_context()
    filters: Any = {"label": f"{SOURCE_LABEL}={digest(context)}"}
    for image in filter(is_built_by_labctl, call(client.images.list, filters=filters)):
        if IMAGE not in short_tags(image):
            call(image.tag, *IMAGE.split(":"))
        return str(image.id)
    yield Text("docker.building", {"image": IMAGE})
    for step in _build(client, context):
        yield Text("docker.step", {"step": step})
    yield Text("docker.built", {"image": IMAGE})
    built_images = filter(is_built_by_labctl, call(client.images.list, filters=filters))
    return next((str(image.id) for image in built_images), IMAGE)


def _build(client: DockerClient, context: Mapping[str, bytes]) -> Iterator[str]:
    """Build the image from the project's Dockerfile; yield each step as it runs."""
    base = _base_image(client)
    output = ""
    try:
        messages = client.api.build(
            fileobj=io.BytesIO(pack(context)),
            custom_context=True,
            tag=IMAGE,
            buildargs={"BASE_IMAGE": base} if base else {},
            labels={SOURCE_LABEL: digest(context)},
            rm=True,
            forcerm=True,  # a step that fails leaves no container either
            decode=True,
        )
        for message in messages:
            if "error" in message:
                is_ours = output.startswith("quorumlab: ")  # the step explains itself
                raise _build_error(output if is_ours else str(message["error"]))
            line = str(message.get("stream", "")).strip()
            if line.startswith("Step"):
                yield shorten(line, _BUILD_LINE_MAX, placeholder=" …")  # RUN: a script
            elif line:
                output = line
    except (docker.errors.DockerException, OSError) as error:
        raise _build_error(root_cause_text(error)) from error


def _base_image(client: DockerClient) -> str:
    """Return $BASE_IMAGE, else the local base image if it exists, else ""."""
    if override := os.environ.get("BASE_IMAGE", ""):
        return override
    return _LOCAL_BASE if find(client.images.get, _LOCAL_BASE) else ""


def _build_error(why: str) -> LabError:
    return LabError.of("docker.no-image", ENVIRONMENT, why=why.strip())
