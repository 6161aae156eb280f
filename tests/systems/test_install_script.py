"""Where `make up` installs from, and what it says when it cannot."""

import os
import select
import socket
import subprocess
import sys
from contextlib import suppress
from shutil import copy

import psutil
import pytest

from tools.harness.pages import ROOT
from tools.make import install

COMMAND = [sys.executable, str(ROOT / "tools/make/install.py")]


@pytest.mark.skipif(os.name == "nt", reason="the old Python is a shell script")
@pytest.mark.parametrize("is_installed", [True, False], ids=["old", "uninstalled"])
def test_unusable_venv_is_named_and_the_advice_keeps_its_files(is_installed, tmp_path):
    python = tmp_path / "python3.9"
    if is_installed:
        code = "import sys; sys.version_info = 3, 9; $2"
        python.write_text(f'#!/bin/sh\nexec "{sys.executable}" -c "{code}"\n')
        python.chmod(0o755)
    (tmp_path / ".venv/bin").mkdir(parents=True)
    (tmp_path / ".venv/bin/python").symlink_to(python)
    (tmp_path / ".venv/mine").touch()
    (tmp_path / ".venv.old").mkdir()
    result = subprocess.run(
        COMMAND, cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert result.returncode == 1
    (line,) = result.stderr.splitlines()
    subprocess.run(line.rpartition(": ")[2].split(), cwd=tmp_path, check=True)
    assert not (tmp_path / ".venv").exists()
    assert (tmp_path / ".venv.old.old/mine").exists()


@pytest.mark.slow
def test_uv_gets_the_mirror_that_pip_would_use(tmp_path, monkeypatch):
    config = tmp_path / "pip.conf"
    config.write_text(
        "[global]\nindex-url = file:///global\nfind-links =\n  /one\n  /two\n"
        "[install]\nindex-url = file:///install?a=b\n"
        "[download]\nindex-url = file:///download\n"
    )
    monkeypatch.setenv("PIP_CONFIG_FILE", str(config))
    for name in ("PIP_INDEX_URL", "PIP_FIND_LINKS"):
        monkeypatch.delenv(name, raising=False)
    pip = [sys.executable, "-m", "pip"]
    variables = install.uv_variables(install.pip_settings(pip))
    assert variables["UV_DEFAULT_INDEX"] == "file:///install?a=b"
    assert variables["UV_FIND_LINKS"] == "/one,/two"
    monkeypatch.setenv("PIP_INDEX_URL", "file:///variable")
    variables = install.uv_variables(install.pip_settings(pip))
    assert variables["UV_DEFAULT_INDEX"] == "file:///variable"


@pytest.mark.full
def test_index_that_never_answers_gets_progress_and_advice(tmp_path):
    copy(ROOT / "pyproject.toml", tmp_path)
    with socket.create_server(("127.0.0.1", 0)) as index:
        url = f"http://127.0.0.1:{index.getsockname()[1]}/simple"
        variables = os.environ | {"PIP_INDEX_URL": url, "UV_DEFAULT_INDEX": url}
        with psutil.Popen(
            COMMAND, cwd=tmp_path, env=variables, stderr=subprocess.PIPE, text=True
        ) as process:
            lines = [process.stderr.readline() for _ in range(7)]
            for running in [process, *process.children(recursive=True)]:
                with suppress(psutil.NoSuchProcess):  # it has ended with its parent
                    running.kill()
    assert all(line.startswith("installing for") for line in lines[:-1])
    assert "docs/start/install.md" in lines[-1]


@pytest.mark.full
def test_incomplete_offline_folder_fails_without_asking_an_index(tmp_path):
    copy(ROOT / "pyproject.toml", tmp_path)
    (tmp_path / "wheels/lab").mkdir(parents=True)
    with socket.create_server(("127.0.0.1", 0)) as index:
        url = f"http://127.0.0.1:{index.getsockname()[1]}/simple"
        variables = os.environ | {"PIP_INDEX_URL": url, "UV_DEFAULT_INDEX": url}
        result = subprocess.run(
            COMMAND,
            cwd=tmp_path,
            env=variables | {"PIP_RETRIES": "0"},
            capture_output=True,
            text=True,
            check=False,
        )
        connections, _, _ = select.select([index], [], [], 0)
    assert not connections
    assert result.returncode == 1
    assert "hatchling" in result.stderr
    assert "rename it to use the network" in result.stderr.splitlines()[-1]
