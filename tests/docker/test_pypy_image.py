"""The image, built on a base that has PyPy and no other Python."""

import pytest

from labctl.core.runtimes.docker.build_context import build_context
from tests.docker import engine
from tests.docker.docker_run import SIDS, docker
from tests.support.messages import says

pytestmark = [pytest.mark.docker, pytest.mark.full]

HEALTH_CHECK = ("python3", "-S", "-E", "/opt/quorumlab/node/image/quick_health.py")


@pytest.fixture(scope="module")
def image():
    if not engine.has_image(engine.PYPY_BASE_IMAGE):
        pytest.skip(f"no {engine.PYPY_BASE_IMAGE} (.ci/docker-base pypy)")
    name = "quorumlab-test:pypy"
    build_result = engine.build_image(build_context(), name, engine.PYPY_BASE_IMAGE)
    assert build_result.returncode == 0, build_result.stderr.decode()
    return name


def test_ensemble_on_pypy_serves_fails_over_and_stops_cleanly(ensemble, cli):
    for sid in SIDS:
        ensemble.run(sid)
    ensemble.wait_serving(SIDS)
    first = ensemble.names[0]
    assert "pypy" in docker("exec", first, "readlink", "/proc/1/exe")
    assert docker("exec", first, *HEALTH_CHECK).startswith("serves as ")
    docker("exec", first, "zkCli.sh", "create", "/greeting", "hello")

    assert says(cli.ok("kill", "leader"), "short.LeaderEstablished")
    cli.ok("start", "down")
    ensemble.wait_serving(SIDS)
    assert "hello" in docker("exec", first, "zkCli.sh", "get", "/greeting")
    docker("stop", "--time", "60", first)
    assert docker("wait", first) == "0\n"
