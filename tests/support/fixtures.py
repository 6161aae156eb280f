"""Fixtures: a private lab per test, and servers on PyPy."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.docker.engine import base_image
from tools.harness import ensemble, pypy
from tools.harness.labs import Cli, labs


@pytest.fixture
def cli(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Cli]:
    """A `Cli` with its own home and ports; the test starts the lab."""
    for cli in labs(tmp_path / "home"):
        if request.node.get_closest_marker("docker"):
            cli.environment["BASE_IMAGE"] = base_image()
            cli.name()
        yield cli


@pytest.fixture
def lab_cli(cli: Cli) -> Cli:
    """A new three-node lab, in which n2 leads epoch 1."""
    cli.up()
    return cli


@pytest.fixture
def on_pypy(monkeypatch: pytest.MonkeyPatch) -> None:
    """Run the servers of every `Ensemble` on PyPy. Mark the test `pypy`."""
    monkeypatch.setattr(ensemble, "SERVER_PYTHON", pypy.PYTHON)
