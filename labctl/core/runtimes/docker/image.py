"""The image of a lab's servers: the user's choice, or a build of the current source."""

import os
import re
from collections.abc import Generator
from typing import Any

from docker import DockerClient
from docker.models.images import Image

from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.progress import BuildDetail
from labctl.base.i18n.text import Text
from labctl.core.config.config_files import IMAGE
from labctl.core.runtimes.docker.build import build
from labctl.core.runtimes.docker.build_context import build_context, pack
from labctl.core.runtimes.docker.engine import call, find
from labctl.core.runtimes.docker.local_name import base_name
from labctl.core.runtimes.docker.pull import pull_if_missing
from labctl.core.runtimes.source import source_digest

SOURCE_LABEL = "quorumlab.source"  # label: the digest of what was built
# Releases before 0.8 named no host, and Podman adds one to such a name.
OUR_TAG = re.compile(r"(localhost/|docker\.io/)?quorumlab/node:\d+\.\d+\.\d+")
_LOCAL_BASE = "quorumlab-base:local"  # made by .ci/docker-base without a registry


def chosen_image(default: str = "") -> str:
    """Return the name of the image that the user chose, or "" for our own."""
    return os.environ.get("LABCTL_IMAGE", default).strip()


def ready(
    client: DockerClient, chosen: str = "", *, is_optional: bool = False
) -> Generator[Text, None, str]:
    """Make sure that the image exists; yield progress, and return its id.

    Ours is rebuilt whenever the source changes. The previous one may belong to another
    checkout, so it is left for `labctl prune`.
    """
    if chosen:
        yield from pull_if_missing(client, chosen, is_optional=is_optional)
        named = call(client.images.get, chosen)
        if "/opt/quorumlab" not in " ".join(named.attrs["Config"].get("Env") or ()):
            raise LabError.of("docker.foreign-image", USAGE, image=chosen)
        return str(named.id)
    digest = source_digest()
    if image_id := _find_built(client, digest):
        return image_id
    context = build_context()
    base = _base_image(client, context["Dockerfile"].decode())
    yield from pull_if_missing(client, base, is_optional=is_optional)
    key = "docker.rebuilding" if find(client.images.get, IMAGE) else "docker.building"
    yield Text(key, {"image": IMAGE})
    context["Dockerfile"] += f"\nLABEL {SOURCE_LABEL}={digest}\n".encode()
    with base_name(client, base) as local_base:
        yield from build(client, pack(context), local_base)
    yield BuildDetail("docker.built", {"image": IMAGE})
    return _find_built(client, digest) or IMAGE


def is_built_by_labctl(image: Image) -> bool:
    """Return whether an image with our label is ours, and not a user's built on it.

    One that has lost our tag is known by its last build step, which set the label.
    """
    if any(map(OUR_TAG.fullmatch, image.tags)):
        return True
    return SOURCE_LABEL in call(image.history)[0]["CreatedBy"]


def _find_built(client: DockerClient, digest: str) -> str:
    """Return the id of our image of this source, and give it our tag; "" if none."""
    tagged = find(client.images.get, IMAGE)  # much faster than listing
    if tagged and tagged.labels.get(SOURCE_LABEL) == digest:
        return str(tagged.id)
    filters: Any = {"label": f"{SOURCE_LABEL}={digest}"}
    for image in filter(is_built_by_labctl, call(client.images.list, filters=filters)):
        call(image.tag, *IMAGE.split(":"))
        return str(image.id)
    return ""


def _base_image(client: DockerClient, dockerfile: str) -> str:
    """Return $BASE_IMAGE, else the local base if it exists, else the Dockerfile's."""
    if override := os.environ.get("BASE_IMAGE", "").strip():
        return override
    if find(client.images.get, _LOCAL_BASE):
        return _LOCAL_BASE
    return str(re.findall(r"(?m)^(?:ARG BASE_IMAGE=|FROM )(\S+)", dockerfile)[0])
