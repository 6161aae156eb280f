"""Build an image with the engine's BuildKit, or else with its classic builder.

Both are reached through the engine's API, so neither `docker` nor buildx is needed.
"""

import io
import os
import re
import time
from base64 import b64decode
from collections.abc import Iterable, Iterator
from typing import Any

from docker import DockerClient

from labctl.base.errors import ENVIRONMENT, USAGE, LabError
from labctl.base.i18n.progress import BuildDetail, ProgressUpdate
from labctl.base.i18n.text import Text
from labctl.core.config.config_files import IMAGE
from labctl.core.runtimes.docker.engine import call
from labctl.core.runtimes.docker.streams import Message, error_in, messages_of

_CLASSIC, _BUILDKIT = "1", "2"  # the builders' versions in the API
# "Step 3/18 : RUN" from the classic builder, and "[3/6] RUN" from BuildKit.
_STEP = re.compile(r"(?i:step |\[)(\d+/\d+)(?: ?:|\]) ([A-Z]+)")
_OWN_ERROR = re.compile(r"quorumlab: (.+)")
_SOURCE_LINE = re.compile(r'File "/opt/quorumlab/(node/\S+)", line (\d+)')
_EXCEPTION = re.compile(r"(?:[A-Z][a-z]+)*(?:Error|Exception): .+")


def build(client: DockerClient, archive: bytes, base: str) -> Iterator[Text]:
    """Build our image from a packed context; yield each step and the time so far."""
    if _has_buildkit(client):
        try:
            yield from _build_with(_BUILDKIT, client, archive, base)
        except LabError as error:
            if error.code == USAGE:  # no builder can help that
                raise
        else:
            return
    yield from _build_with(_CLASSIC, client, archive, base)


def _has_buildkit(client: DockerClient) -> bool:
    if os.environ.get("DOCKER_BUILDKIT") == "0":
        return False
    api = client.api
    response = call(api.get, f"{api.base_url}/_ping", timeout=api.timeout)
    return response.headers.get("Builder-Version") == _BUILDKIT


def _build_with(
    builder: str, client: DockerClient, archive: bytes, base: str
) -> Iterator[Text]:
    steps: list[str] = []
    output = ""
    began_s = time.monotonic()
    for message in messages_of(lambda: _request(builder, client, archive, base)):
        if error := error_in(message):
            raise _build_error(error, output)
        text = _text_of(message)
        output += text
        for position, instruction in sorted(_STEP.findall(text)):
            if position not in steps:
                steps.append(position)
                yield BuildDetail("docker.step", {"step": f"{position} {instruction}"})
        yield ProgressUpdate(
            "docker.progress", {"seconds": int(time.monotonic() - began_s)}
        )


def _request(
    builder: str, client: DockerClient, archive: bytes, base: str
) -> Iterable[Message]:
    # The SDK has no argument for the builder, but its client is a `requests` session.
    client.api.params = {"version": builder}
    try:
        messages: Iterable[Any] = client.api.build(
            fileobj=io.BytesIO(archive),
            custom_context=True,
            tag=IMAGE,
            buildargs={"BASE_IMAGE": base},
            rm=True,
            forcerm=True,  # a step that fails leaves no container either
            decode=True,
        )
    finally:
        client.api.params = {}
    return messages


def _text_of(message: Message) -> str:
    """Return a message's text; BuildKit's lies between the bytes of a protobuf."""
    if message.get("id") == "moby.buildkit.trace":
        return b64decode(message.get("aux") or "").decode("utf-8", "replace")
    return str(message.get("stream", ""))


def _build_error(error: str, output: str) -> LabError:
    """Prefer what the failed step printed to the engine's "non-zero code"."""
    if own := _OWN_ERROR.search(output):
        return LabError.of("docker.no-image", ENVIRONMENT, why=own[1])
    exceptions = _EXCEPTION.findall(output)
    if exceptions and "compileall" in error:
        places = [f"{path}:{line}" for path, line in _SOURCE_LINE.findall(output)]
        why = ": ".join([*places[-1:], exceptions[-1]])
        return LabError.of("docker.bad-source", USAGE, why=why)
    return LabError.of("docker.no-image", ENVIRONMENT, why=error)
