"""Checks out a released commit from git, and runs its `labctl`."""

import os
import subprocess
import sys
import tarfile
from atexit import register
from collections.abc import Mapping
from functools import cache
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from tests.support.archives import extract

ROOT = Path(__file__).resolve().parents[2]
# The oldest first.  Each has a folder here, which `python -m tests.released` writes.
RELEASED_COMMITS = (
    "3c1348b",
    "eb8646a",
    "7d925a5f",
    "f3567cf8",
    "6bcbc3a2",
    "1ccadfda",
    "2b6a516e",
    "0238ed93",
    "61361131",
    "b47ec624",
    "042d60e20",
    "eb7b50e3a",
    "afb028c83",
)
# No release runs on the newest Typer, so `make` installs an older one for them.
# A release that needs another version has it in a subfolder, named by its commit.
_LIBRARIES_DIR = Path(sys.prefix, "released")
_IMAGE_TAG = b"quorumlab/node:{"

# `python -m node` or `labctl` of another tree than the one that runs this test.
_RUN_MODULE_CODE = (
    "import runpy, sys; sys.path[0] = sys.argv.pop(1); runpy.run_module({!r}, {{}},"
)
_RUN_AS_MAIN_ARGS = " '__main__', True)"


@cache
def tree(commit: str) -> Path:
    """Return a temporary directory with the commit's files, removed at exit."""
    result = subprocess.run(
        ["git", "archive", commit], cwd=ROOT, capture_output=True, check=False
    )
    if result.returncode:
        reason = result.stderr.decode().strip()
        pytest.skip(f"git: {commit} is not in this clone's history ({reason})")
    folder = TemporaryDirectory(prefix=f"quorumlab-{commit}-")
    register(folder.cleanup)
    with tarfile.open(fileobj=BytesIO(result.stdout)) as archive:
        extract(archive, folder.name)
    # Releases share an image tag with this tree, and tests run side by side.
    for path in Path(folder.name, "labctl").rglob("*.py"):
        source = path.read_bytes()
        if _IMAGE_TAG in source:
            own_tag = _IMAGE_TAG.replace(b":", f":{commit}-".encode())
            path.write_bytes(source.replace(_IMAGE_TAG, own_tag))
    return Path(folder.name)


def program(commit: str, module: str, *args: str) -> list[str]:
    """Return the command line of a module of that commit, run by our interpreter."""
    code = _RUN_MODULE_CODE.format(module) + _RUN_AS_MAIN_ARGS
    return [sys.executable, "-c", code, str(tree(commit)), *args]


class OldCli:
    """The `labctl` of a commit, with its own home."""

    def __init__(self, commit: str, home: Path) -> None:
        self.tree = tree(commit)
        self.home = home
        paths = [self.tree, _LIBRARIES_DIR / commit, _LIBRARIES_DIR]
        self.environment: Mapping[str, str] = {
            **os.environ,
            "LABCTL_HOME": str(home),
            "LABCTL_LANG": "en",
            "PYTHONPATH": os.pathsep.join(map(str, paths)),
            "NO_COLOR": "1",
        }

    def run(
        self, *args: str, module: str = "labctl"
    ) -> "subprocess.CompletedProcess[str]":
        """Run one command to its end."""
        return subprocess.run(
            [sys.executable, "-m", module, *args],
            cwd=self.tree,
            env=self.environment,
            capture_output=True,
            text=True,
            timeout=300,
            check=False,
        )

    def ok(self, *args: str, module: str = "labctl") -> str:
        """Run one command that must succeed; return what it printed."""
        process = self.run(*args, module=module)
        assert process.returncode == 0, f"{args}: {process.stdout}{process.stderr}"
        return process.stdout
