"""labctl in a real terminal: Ctrl-C, a closed pipe and 80 columns."""

import os
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.e2e.terminal import COLUMNS, Terminal
from tests.support.messages import wording
from tools.harness.labs import ROOT, Cli

pytestmark = [pytest.mark.e2e, pytest.mark.terminal]


@pytest.fixture
def terminal(cli: Cli, tmp_path: Path) -> Iterator[Terminal]:
    """A terminal in which `labctl` is the one under test."""
    bin_dir = tmp_path / "bin"
    bin_dir.mkdir()
    command = bin_dir / "labctl"
    command.write_text(f'#!/bin/sh\nexec {sys.executable} -m labctl "$@"\n')
    command.chmod(0o755)
    path = f"{bin_dir}:{os.environ['PATH']}"
    with Terminal(tmp_path, {**cli.environment, "PATH": path}) as session:
        session.run(f"cd {ROOT}")
        yield session


def test_narration_fits_80_columns(cli: Cli, terminal: Terminal) -> None:
    up_command = f"labctl up --runtime process --base-port {cli.base_port}"
    for command in (up_command, "labctl kill 2", "labctl status", "labctl down --yes"):
        code, output = terminal.run(command)
        assert code == 0, output
        lines = [line for line in output.splitlines() if line.startswith("  t+")]
        assert all(len(line) <= COLUMNS for line in lines)
        for line in terminal.cut():
            assert not line.startswith("  t+"), f"broken off by the edge: {line}"


@pytest.mark.slow
@pytest.mark.parametrize("lang", ["en", "zh"])
def test_first_commands_each_fit_one_screen(
    lang: str, cli: Cli, terminal: Terminal
) -> None:
    cli.run("down", "--yes")
    up_command = f"up --runtime process --base-port {cli.base_port}"
    for command in (up_command, "kill 2", "why"):
        code, output = terminal.run(f"labctl {command} --lang {lang}")
        assert code == 0, output
        # Only the test's folder, which is deeper than a user's, may take a second line.
        wrapped = terminal.cut()
        assert all(line.endswith("labs/default") for line in wrapped)
        assert len(output.strip().splitlines()) - len(wrapped) <= 24, output
        assert "▲ LEADING" in output


def test_narration_with_log_lines_fits_80_columns(terminal: Terminal) -> None:
    run = "tests/vectors/runs/first-quorum.jsonl.gz"
    code, output = terminal.run(f"labctl replay {run} --speed 0 --as zookeeper")
    assert code == 0, output
    assert "┊ INFO  o.a.z.s.q.QuorumPeer - LEADING" in output
    assert terminal.cut() == []


def test_ctrl_c_stops_the_command_and_leaves_the_lab_running(
    cli: Cli, terminal: Terminal
) -> None:
    cli.up()
    for command, text in (
        ("labctl pause leader", wording("NodePaused")),
        ("labctl logs -f 1", "n1 |"),
    ):
        exit_count = len(terminal.codes())
        terminal.type(f"clear; {command}")
        terminal.wait_until(text)
        terminal.press("C-c", "C-c")
        terminal.wait_exited(exit_count + 1)
        assert terminal.codes()[-1] == 130
        assert "Traceback" not in terminal.shown()
        assert sum(node["up"] for node in cli.status()["nodes"]) == 3


def test_closed_pipe_does_not_break_the_command(cli: Cli, terminal: Terminal) -> None:
    cli.up()
    _, output = terminal.run("labctl kill 2 | head -1; echo ${PIPESTATUS[*]}")
    assert "0 0" in output
    assert "Broken" not in output
    assert not cli.status()["nodes"][1]["up"]
