"""A pytest plugin that hides the user's own set-up from tests that need no tools."""

import os
import sys
from tempfile import TemporaryDirectory

import pytest

from node.system.resources import raise_file_limit
from tests.tiers import is_plain, tier

_HOME = pytest.StashKey[str]()


def pytest_configure(config):
    raise_file_limit()  # a login shell may allow only 256
    folder = TemporaryDirectory(ignore_cleanup_errors=True)
    config.add_cleanup(folder.cleanup)
    config.stash[_HOME] = folder.name


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    """Unlike a fixture, this also covers the set-up of a module's fixtures."""
    with pytest.MonkeyPatch.context() as patch:
        if is_plain(item) or tier(item) == "quick":
            _isolate(patch, item.config.stash[_HOME])
        return (yield)


def _isolate(patch, folder):
    for name in list(os.environ):
        if name.startswith(
            ("DOCKER_", "LABCTL_", "LC_", "LANG")
        ) or name.lower().endswith("_proxy"):
            patch.delenv(name)
    patch.setenv("DOCKER_CONFIG", folder)
    patch.setenv("DOCKER_HOST", "unix:///nonexistent/docker.sock")
    patch.setenv("LABCTL_HOME", folder)
    patch.setenv("LANG", "en_US.UTF-8" if sys.platform == "darwin" else "C.UTF-8")
