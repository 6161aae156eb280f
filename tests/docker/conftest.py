"""Fixtures that build Docker images and start containers."""

from collections.abc import Iterator

import pytest

from tests.docker import engine
from tests.docker.checkout import base_with_pip
from tests.docker.compose_project import Project
from tests.docker.docker_run import Ensemble


@pytest.fixture(scope="module")
def image() -> str:
    return engine.build()


@pytest.fixture(scope="session")
def pip_base(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """A base image on which a checkout without `wheels/` builds."""
    with base_with_pip(tmp_path_factory.mktemp("base")) as name:
        yield name


@pytest.fixture
def ensemble(cli, image):
    """A network on which the test starts containers, as a user would."""
    ensemble = Ensemble(cli, image)
    yield ensemble
    ensemble.remove()


@pytest.fixture
def project(cli, tmp_path):
    project = Project(tmp_path, cli)
    yield project
    project.run("down", "-v", "--remove-orphans")
