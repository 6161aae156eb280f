"""A fixture that builds the project's Docker image from this source tree."""

import pytest

from tests.docker import engine


@pytest.fixture(scope="module")
def image() -> str:
    return engine.build()
