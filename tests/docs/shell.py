"""Runs a documented command as in a terminal where `.venv` is activated."""

import os
import subprocess
import sys
from pathlib import Path
from shutil import which

import pytest

from tests.docker.own_engine import machine_lock
from tools.harness.pages import ROOT

# An outer make or pytest passes its options on in these.
_MAKE_AND_PYTEST_ENV_PREFIXES = ("ARGS", "MAKE", "MFLAGS", "PYTEST_", "SHARD")


def with_venv_on_path(environment):
    """Return the environment with this Python's programs first on the PATH."""
    path = f"{Path(sys.executable).parent}{os.pathsep}{environment['PATH']}"
    return {**environment, "PATH": path, "PYTHONUNBUFFERED": "1"}


def run(command, folder, environment=os.environ, input_text=""):
    """Run a command that must succeed, and return its output."""
    result = subprocess.run(
        command,
        cwd=folder,
        env=with_venv_on_path(environment),
        input=input_text,
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, f"{command}\n{result.stdout}{result.stderr}"
    return result.stdout


def clean_environment():
    """Return the environment for a make or pytest that a test starts."""
    return {
        name: value
        for name, value in os.environ.items()
        if not name.startswith(_MAKE_AND_PYTEST_ENV_PREFIXES)
    }


def installed(name):
    """Let make install `.venv/NAME` from conda-forge; return its programs' folder."""
    folder = ROOT / ".venv" / name
    if not (folder / "ready").exists() and not which("micromamba"):
        pytest.skip(f"installing {name} needs micromamba")
    with machine_lock("quorumlab-install"):
        run(["make", f".venv/{name}/ready"], ROOT, clean_environment())
    return folder / "bin"
