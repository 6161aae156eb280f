"""`render` output starts under compose and honcho, and systemd accepts its units."""

import os
import signal
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.docker import engine
from tools.harness.kazoos import connected
from tools.harness.labs import Cli
from tools.harness.waiting import wait_for

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


def render_lab(cli: Cli, output_format: str, folder: Path, *args: str) -> str:
    """Start a lab, render it and remove it; return its connection string."""
    cli.up(*args)
    connection = str(cli.status()["connection"])
    cli.ok("render", output_format, "-o", str(folder))
    cli.ok("down", "--yes")
    return connection


def assert_serves(connection: str) -> None:
    """Assert that a write to one server is readable from every server."""
    with connected(connection) as client:
        client.create("/here", b"without labctl")
    for address in connection.split(","):
        with connected(address) as client:
            client.sync("/here")
            assert client.get("/here")[0] == b"without labctl"


@pytest.mark.docker
@pytest.mark.compose
@pytest.mark.full
def test_the_compose_file_starts_the_lab(cli: Cli, tmp_path: Path) -> None:
    cli.runtime = "docker"
    folder = tmp_path / cli.environment["LABCTL_LAB"]  # compose names its own after it
    connection = render_lab(cli, "compose", folder, "--observers", "1")

    def compose(*args: str) -> None:
        process = subprocess.run(
            [*engine.compose(), *args],
            cwd=folder,
            capture_output=True,
            text=True,
            check=False,
        )
        assert process.returncode == 0, process.stderr

    try:
        compose("up", "-d")
        assert_serves(connection)
    finally:
        compose("down", "-v")


def test_honcho_starts_the_procfile(cli: Cli, tmp_path: Path) -> None:
    connection = render_lab(cli, "procfile", tmp_path / "a folder")
    with honcho(tmp_path / "a folder" / "Procfile") as process:
        assert_serves(connection)
        process.send_signal(signal.SIGTERM)
        assert wait_for(lambda: process.poll() is not None, "honcho ends")


@contextmanager
def honcho(procfile: Path) -> Iterator[subprocess.Popen[bytes]]:
    command = [sys.executable, "-m", "honcho", "start", "-f", str(procfile)]
    process = subprocess.Popen(
        command, stdout=subprocess.DEVNULL, start_new_session=True
    )
    try:
        yield process
    finally:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()


@pytest.mark.systemd
def test_systemd_accepts_the_units(cli: Cli, tmp_path: Path) -> None:
    render_lab(cli, "systemd", tmp_path, "--observers", "1")
    unit_files = [tmp_path / "quorumlab-default.target"]
    unit_files += [tmp_path / f"quorumlab-default@{sid}.service" for sid in (1, 4)]

    def verify() -> tuple[int, str]:
        process = subprocess.run(
            ["systemd-analyze", "verify", *map(str, unit_files)],
            capture_output=True,
            text=True,
            check=False,
        )
        return process.returncode, process.stderr

    assert verify() == (0, "")
    template = tmp_path / "quorumlab-default@.service"
    template.write_text(template.read_text().replace("-m node", "-m node\nNo=such"))
    assert "No" in verify()[1], "it would say what it does not like"
