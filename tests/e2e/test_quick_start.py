"""The quick start, typed key by key into a terminal of 80 columns by 24 rows."""

import os
import sys
from pathlib import Path

import pytest
from rich.cells import cell_len

from tests.docs.excerpts import matches
from tests.docs.running import TERMINAL_PAGES, lines_of
from tests.e2e.terminal import COLUMNS, Terminal
from tools.harness.labs import Cli
from tools.harness.pages import CONFIRM_PROMPT, Command, commands, language


def type_command(terminal: Terminal, command: Command) -> str:
    """Type a command, answer its prompts as the page does, and return the screen."""
    if not command.answer:
        code, output = terminal.run(command.line)
        assert code == 0, output
        return output
    terminal.run("clear")
    finished_count = len(terminal.codes())
    terminal.type(command.line)
    terminal.wait_until(CONFIRM_PROMPT.strip())
    terminal.type(command.answer)
    terminal.wait_exited(finished_count + 1)
    assert terminal.codes()[-1] == 0
    return terminal.shown()


def output_of(command: Command, window: list[str]) -> list[str]:
    """Return the lines between the command and the next prompt."""
    first = next(n for n, line in enumerate(window) if line.endswith(command.line)) + 1
    return window[first:-1] if window[-1] == "$" else window[first:]


@pytest.mark.e2e
@pytest.mark.terminal
@pytest.mark.slow
@pytest.mark.parametrize("page", TERMINAL_PAGES)
def test_quick_start_output_matches_the_docs_in_a_real_terminal(
    page: str, cli: Cli, tmp_path: Path
) -> None:
    bin_dir = tmp_path / "bin"
    bin_dir.mkdir()
    script = bin_dir / "labctl"
    script.write_text(f'#!/bin/sh\nexec {sys.executable} -m labctl "$@"\n')
    script.chmod(0o755)
    environment = {
        **cli.environment,
        "PATH": f"{bin_dir}:{os.environ['PATH']}",
        "LABCTL_LANG": language(page),
        "LABCTL_RUNTIME": "sim",
    }
    with Terminal(tmp_path, environment) as terminal:
        terminal.run(f"cd {tmp_path}")
        for command in commands(page):
            window = type_command(terminal, command)
            printed = output_of(command, lines_of(window, cli.home))
            assert matches(command.shown, printed), window
            for line in terminal.cut():
                assert not line.startswith("  t+"), f"broken off by the edge: {line}"
    assert "<svg" in (tmp_path / "run.html").read_text(encoding="utf-8")
    assert not list(cli.home.glob("labs/*/lab.json")), "a page takes its lab down"


@pytest.mark.parametrize("page", TERMINAL_PAGES)
def test_quick_start_output_fits_the_terminal(page: str) -> None:
    assert len(commands(page)) >= 10
    for command in commands(page):
        for line in command.shown:
            assert cell_len(line) <= COLUMNS, line
