"""Runs a documented command as in a terminal where `.venv` is activated."""

import os
import subprocess
import sys
from pathlib import Path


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
