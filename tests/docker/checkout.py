"""A fresh checkout, and what building it needs on a machine without registries."""

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pip

from labctl.core.runtimes.docker.engine import endpoint
from tests.docker import engine
from tests.docs.shell import installed, run
from tools.harness.pages import ROOT

# The label keeps workers from sharing layers: removing an image also removes its
# untagged parents, which another worker's build may just have taken from the cache.
_BASE_DOCKERFILE = """
FROM {base}
LABEL test-base={name}
COPY pip /opt/pip/pip
COPY index /opt/index
ENV PYTHONPATH=/opt/pip PIP_INDEX_URL=file:///opt/index PIP_DISABLE_PIP_VERSION_CHECK=1
"""


def fresh_checkout(folder: Path) -> Path:
    """Copy the files that git tracks, so not `wheels/`."""
    for name in run(["git", "ls-files", "-z"], ROOT).split("\0")[:-1]:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, folder / name)
    assert not (folder / "wheels").exists()
    return folder


@contextmanager
def base_with_pip(folder: Path) -> Iterator[str]:
    """Build a stand-in for python:slim and PyPI: it has pip, and an index with h11."""
    shutil.copytree(Path(pip.__file__).parent, folder / "pip")
    pinned = (ROOT / "node/image/pinned.txt").read_text(encoding="utf-8").split()
    (h11,) = (word for word in pinned if word.startswith("h11=="))
    project = folder / "index" / "h11"
    download = [sys.executable, "-m", "pip", "download", "--no-deps", "-d", project]
    run([*download, h11], ROOT)
    (wheel,) = project.iterdir()
    (project / "index.html").write_text(f'<a href="{wheel.name}">{wheel.name}</a>')
    name = f"quorumlab-test:pip-{os.urandom(4).hex()}"  # a worker may have several
    (folder / "Dockerfile").write_text(
        _BASE_DOCKERFILE.format(base=engine.base_image(), name=name)
    )
    run(["docker", "build", "--force-rm", "-t", name, "."], folder)
    # A session's fixture ends within the last test, from which Docker may be hidden.
    environment = dict(os.environ)
    try:
        yield name
    finally:
        run(["docker", "rmi", name], folder, environment)


def with_plugins(folder: Path, *plugins: str) -> dict[str, str]:
    """Return an environment in which `docker` has conda-forge's current plugins."""
    (folder / "cli-plugins").mkdir(parents=True)
    for plugin in plugins:
        (folder / "cli-plugins" / plugin).symlink_to(installed(plugin) / plugin)
    return {**os.environ, "DOCKER_CONFIG": str(folder), "DOCKER_HOST": endpoint()}


def copy_tag(cli):
    """Return the tag of an edited copy's image, which no other test uses."""
    return f"localhost/quorumlab/node:0.0.{cli.base_port}"


def use_edited_copy(cli, folder):
    """Copy the source so that it has no image; return its rules file and its labctl."""
    for package in ("labctl", "node", "simulator"):
        shutil.copytree(ROOT / package, folder / package)
    shutil.copy(ROOT / "Dockerfile", folder)
    config = folder / "labctl/core/config/config_files.py"
    config.write_text(f"{config.read_text()}\nIMAGE = {copy_tag(cli)!r}\n")
    rules = folder / "node/rules.py"
    rules.write_text(f"{rules.read_text()}# {os.urandom(8).hex()}\n")

    def labctl(*args, code=0):
        result = subprocess.run(
            [sys.executable, "-m", "labctl", *args],
            env={**cli.environment, "PYTHONPATH": str(folder)},
            cwd=folder, capture_output=True, text=True, check=False,
        )  # fmt: skip
        assert result.returncode == code, result.stdout + result.stderr
        return result.stdout + result.stderr

    return rules, labctl
