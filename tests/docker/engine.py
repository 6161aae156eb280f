"""Detects the container engine, and builds the image from this source tree."""

import os
import shutil
import subprocess
from functools import cache

from labctl.core.runtimes.docker.build_context import build_context, pack

IMAGE = "quorumlab-test:local"
LOCAL_BASE_IMAGE = "quorumlab-base:local"  # made by .ci/docker-base, no registry needed
PYPY_BASE_IMAGE = "quorumlab-base:pypy"  # made by `.ci/docker-base pypy`
DEFAULT_BASE_IMAGE = "python:3.14-slim"


def missing() -> str:
    """Return why containers cannot run here, or an empty string."""
    try:
        answer = _docker("version", "--format", "{{.Server.Version}}")
    except (OSError, subprocess.TimeoutExpired) as error:
        return f"no usable `docker`: {error}"
    if answer.returncode:
        return f"no Docker engine answers: {answer.stderr.strip()}"
    if not base_image():
        return (
            f"no base image: neither {LOCAL_BASE_IMAGE} (.ci/docker-base)"
            f" nor {DEFAULT_BASE_IMAGE}"
        )
    return ""


@cache  # docker-compose takes a second to start
def compose() -> list[str]:
    """Return the command that runs compose, v2 or 1.29; empty if there is none."""
    for command in (["docker", "compose"], ["docker-compose"]):
        if shutil.which(command[0]):
            version_command = [*command, "version"]
            if (
                subprocess.run(
                    version_command, capture_output=True, check=False
                ).returncode
                == 0
            ):
                return command
    return []


def compose_missing() -> str:
    """Return why compose cannot run here; empty if it can."""
    return "" if compose() else "neither `docker compose` nor docker-compose is here"


def base_image() -> str:
    """Return the base image: the configured one, or one that is available locally."""
    configured_image = os.environ.get("QUORUMLAB_BASE_IMAGE", "")
    for name in [configured_image, LOCAL_BASE_IMAGE, DEFAULT_BASE_IMAGE]:
        if name and has_image(name):
            return name
    return ""


def has_image(name: str) -> bool:
    """Return whether the engine has this image."""
    return _docker("image", "inspect", name).returncode == 0


def build() -> str:
    """Build the project's image and return its name."""
    build_result = build_image(build_context(), IMAGE)
    assert build_result.returncode == 0, build_result.stderr.decode()
    return IMAGE


def build_image(
    context: dict[str, bytes], name: str, base: str = ""
) -> subprocess.CompletedProcess[bytes]:
    """Build an image from these files, without network access."""
    base = base or base_image()
    arguments = ["--network", "none", "--build-arg", f"BASE_IMAGE={base}"]
    return subprocess.run(
        ["docker", "build", "--force-rm", *arguments, "-t", name, "-"],
        input=pack(context),
        capture_output=True,
        timeout=300,
        check=False,
    )


def resource_ids() -> set[str]:
    """Return the ids of all Docker containers, networks and volumes."""
    found: set[str] = set()
    for kind in ("container", "network", "volume"):
        all_flag = ["-a"] if kind == "container" else []
        found |= set(_docker(kind, "ls", "-q", *all_flag).stdout.split())
    return found


def _docker(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        ["docker", *arguments], capture_output=True, text=True, timeout=300, check=False
    )
