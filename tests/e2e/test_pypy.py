"""The server on PyPy. tests/torture kills it, and tests/docker builds its image."""

import os
import subprocess

import psutil
import pytest

from tests.e2e.test_tls import TlsEnsemble
from tools.harness import pypy
from tools.harness.ensemble import ROOT, Ensemble, ours
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.pypy, pytest.mark.slow]

# Debian's PyPy has no tracemalloc, and is too old for the wheels of cryptography.
CPYTHON_ONLY = (
    "--ignore=tests/node/clients/test_linear_scaling.py",
    "--deselect=tests/node/test_byte_limits.py::test_watches_and_sessions_release",
    "--ignore=tests/node/shell/test_handshakes.py",
    "--ignore=tests/node/tls/test_stores.py",
    # A student's code gets its own builtins, which PyPy ignores.
    "--ignore=tests/node/election/test_student.py",
)


@pytest.mark.full
@pytest.mark.parametrize("tier", ["quick", "system"])
def test_tests_of_the_node_pass(tier, tmp_path):
    pytest_command = [pypy.PYTHON, "-m", "pytest", "-q", "--tb=short", "--assert=plain"]
    plugins = ["-p", "pytest_timeout", "-p", "no:cacheprovider"]
    selection = ["--tier", tier, "tests/node", *CPYTHON_ONLY]
    result = subprocess.run(
        [*pytest_command, *plugins, f"--basetemp={tmp_path}", *selection],
        cwd=ROOT,
        env={**os.environ, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"},
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, result.stdout + result.stderr


@pytest.mark.usefixtures("on_pypy")
@pytest.mark.parametrize(("chosen", "used"), [(None, "4M"), ("8M", "8M")])
def test_nursery_is_small_unless_the_user_chose_it(chosen, used, tmp_path, monkeypatch):
    monkeypatch.delenv("PYPY_GC_NURSERY", raising=False)
    if chosen:
        monkeypatch.setenv("PYPY_GC_NURSERY", chosen)
    with Ensemble(tmp_path, [ours]) as ensemble:
        server = ensemble.start_alone()
        variables_at_start = psutil.Process(server.process.pid).environ()
        assert variables_at_start["PYPY_GC_NURSERY"] == used
        assert server.stop() == 0


@pytest.mark.full
@pytest.mark.usefixtures("on_pypy")
def test_tls_ensemble_serves_and_closes_each_connection(tmp_path):
    servers = TlsEnsemble(tmp_path)
    with servers.ensemble as ensemble:
        ensemble.start()
        process = psutil.Process(ensemble[1].process.pid)
        ensemble.wait_in_sync()
        descriptors = process.num_fds() + 1  # the first write opens the log
        for _ in range(10):
            client = servers.client(servers.authority.sign("ann"), "ann")
            client.start(60)
            client.create("/znode-", sequence=True)
            client.stop()
            client.close()
        wait_for(lambda: process.num_fds() <= descriptors, "the sockets are closed")
