"""The image builds from a fresh checkout with each of Docker's builders."""

import os
import subprocess

import pytest

from tests.docker.checkout import fresh_checkout, with_plugins
from tests.docs.examples import documented_lines, words
from tests.docs.shell import run

pytestmark = [pytest.mark.docker, pytest.mark.slow]


@pytest.mark.full(in_system=["buildkit"])
@pytest.mark.parametrize("builder", ["buildkit", "classic"])
def test_image_builds_without_a_wheels_folder(builder, pip_base, tmp_path):
    checkout = fresh_checkout(tmp_path / "checkout")
    environment = with_plugins(tmp_path / "config", "docker-buildx")
    environment["DOCKER_BUILDKIT"] = "1" if builder == "buildkit" else "0"
    name = f"quorumlab-test:{builder}-{os.getpid()}"
    (line,) = documented_lines("image_build")
    options = ["--force-rm", "--network=none", f"--build-arg=BASE_IMAGE={pip_base}"]
    build = subprocess.run(
        [*words(line, **{"quorumlab:local": name}), *options],
        cwd=checkout, env=environment, capture_output=True, text=True, check=False,
    )  # fmt: skip
    output = build.stdout + build.stderr
    assert build.returncode == 0, output
    try:
        assert ("Step 1/" in output) == (builder == "classic"), output
        python = ["docker", "run", "--rm", "--entrypoint=python3", name, "-c"]
        h11_path = run([*python, "import h11, node; print(h11.__file__)"], checkout)
        assert h11_path.startswith("/opt/quorumlab/lib/")
    finally:
        run(["docker", "rmi", name], checkout)
