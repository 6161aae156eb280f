"""labctl and its pytest plugin work with the oldest Typer and pytest that we allow."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from labctl.core.execution.typer_adapter import TYPER_MIN
from tests.e2e import command_lines
from tests.support.messages import wording
from tools.harness.ensemble import ROOT

pytestmark = [pytest.mark.e2e, pytest.mark.slow]

OLDEST = Path(sys.prefix, "oldest")
USER_TESTS = """\
import pluggy, pytest, typer

@pytest.fixture
def broken():
    raise OSError("the fixture's own error")

def test_versions():
    versions = pytest.__version__, pluggy.__version__, typer.__version__
    assert versions == ("7.0.0", "1.0.0", "%s")

def test_broken_fixture(broken):
    pass

def test_lab(zookeeper_lab):
    zookeeper_lab.do("create /a 1")
    assert not zookeeper_lab.leader
"""


def python(libraries: Path, folder: Path, *args: str) -> subprocess.CompletedProcess:
    """Run Python with these libraries in place of the installed ones."""
    environment = os.environ | {
        "PYTHONPATH": str(libraries),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",  # our development plugins are too new
        "LABCTL_HOME": str(folder / "home"),
        "LABCTL_LANG": "en",
    }
    return subprocess.run(
        [sys.executable, *args],
        cwd=folder,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )


def test_plugin_works_on_the_oldest_pytest(tmp_path):
    (tmp_path / "test_own.py").write_text(USER_TESTS % TYPER_MIN)
    options = ("-p", "labctl.testing.plugin", "--zk-lose-replies")
    output = python(OLDEST, tmp_path, "-m", "pytest", *options).stdout
    assert "1 failed, 1 passed" in output
    assert "OSError: the fixture's own error" in output
    assert "ZooKeeper timeline" in output


def test_oldest_typer_reads_command_lines_as_the_installed_one(tmp_path):
    cases = json.loads(python(OLDEST, tmp_path, command_lines.__file__, "3").stdout)
    assert len(cases) > 200
    assert [[args, command_lines.outcome(args)] for args, _ in cases] == cases


def test_too_old_a_typer_gets_a_one_line_error(tmp_path):
    version = "0.15.3"
    requirement = f'"typer>={TYPER_MIN}"'
    assert requirement in (ROOT / "pyproject.toml").read_text()
    fake_version = f"import typer; typer.__version__ = {version!r}"
    (tmp_path / "sitecustomize.py").write_text(fake_version)
    process = python(tmp_path, tmp_path, "-m", "labctl", "status")
    (line,) = process.stderr.splitlines()
    assert process.returncode == 3
    command = f"{sys.executable} -m pip install {requirement}"
    message = wording("typer", has=version, command=command)
    assert line.endswith(message)
    code = "import labctl; labctl.Lab(runtime='sim').open()"
    last_line = python(tmp_path, tmp_path, "-c", code).stderr.splitlines()[-1]
    assert f"LabError: {message}" in last_line
