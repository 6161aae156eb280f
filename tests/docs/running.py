"""Runs the commands of a page as its reader would, and returns what they print."""

import io
import os
import re
from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path
from unittest.mock import patch

from labctl.core.execution.sandbox import CaptureStream, Sandbox
from tests.e2e.terminal import COLUMNS
from tools.harness.forked import labctl
from tools.harness.labs import Cli, sample_config_files, without_wait_notices
from tools.harness.pages import ROOT, Command, commands, language

SEED = 1  # the default of `labctl up`
# These pages show what a terminal shows; the others show what a pipe receives.
TERMINAL_PAGES = ["docs/start/quick-start.md", "docs/start/quick-start.zh.md"]

_DOCUMENTED_HOME = "~/.local/state/quorumlab"
_RECORDING_NAME_PATTERN = re.compile(
    r"\b\d{8}-\d{6}(?=-)"
)  # named after the wall clock
# The line number in an event's source, such as `[node/server.py:276]`. The debugger's
# locations have another form and are kept, because its chapter is about them.
_SOURCE_LINE_PATTERN = re.compile(r"(?<=\.py:)\d+(?=\])")
_ANSI_STYLE_PATTERN = re.compile(r"\x1b\[[0-9;]*m")
_SAMPLE_CONFIG_GLOB = "conf/zoo_sample*.cfg"

Outputs = Iterator[tuple[Command, list[str]]]


class _FakeTtyOutput(CaptureStream):
    def isatty(self) -> bool:
        return True


class _FakeTtyInput(io.StringIO):
    """A fake terminal standard input that echoes what is typed."""

    def __init__(self, input_text: str, display: CaptureStream) -> None:
        super().__init__(input_text + "\n")
        self.display = display

    def isatty(self) -> bool:
        return True

    def readline(self, size: int = -1) -> str:
        line = super().readline(size)
        self.display.write(line)
        return line


def run_in_process(page: str, folder: Path) -> Outputs:
    """Run a documentation page's commands in this process, on simulated labs."""
    _link_inputs(folder)
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(folder),
        "LABCTL_LANG": language(page),
        "NO_COLOR": "1",
        "COLUMNS": str(COLUMNS),
    }
    with Sandbox(SEED, folder / "home") as box:
        box.may_debug = True
        for command in commands(page):
            words = command.words
            if not words:
                yield command, []
                continue
            if "--runtime" in words:  # the sandbox would ignore it
                assert words[words.index("--runtime") + 1] == "sim", command.line
            command.edit_files(box.home)
            output, stdin = CaptureStream(), io.StringIO()
            if page in TERMINAL_PAGES:
                output = _FakeTtyOutput()
                stdin = _FakeTtyInput(command.answer, output)
            elif command.pdb_input:
                stdin = _FakeTtyInput("\n".join(command.pdb_input), output)
            with patch.dict(os.environ, environment, clear=True), chdir(folder):
                code = box.run(words, stdin=stdin, out=output).code
            yield command, _checked_output(command, code, output.getvalue(), box.home)
        _assert_no_lab(box.home)


def run_with_cli(
    page: str, cli: Cli, folder: Path, runtime: str, *up_options: str
) -> Outputs:
    """Run each command of a page in a process of its own, on labs of this runtime."""
    _link_inputs(folder)
    environment = {
        **cli.environment,
        "LABCTL_LANG": language(page),
        "LABCTL_RUNTIME": runtime,
    }
    for command in commands(page):
        words = command.words
        if not words:
            continue
        if command.answer:
            words.append("--yes")
        if runtime == "docker" and "--config" in words:
            words += ["--runtime", "process"]  # as labctl chooses when left to itself
        if runtime != "sim" and words[0] == "up":
            words = _use_free_ports([*words, *up_options], cli.base_port, folder)
        command.edit_files(cli.home)
        result = labctl(words, environment, cwd=folder)
        output = result.stdout + without_wait_notices(result.stderr)
        yield command, _checked_output(command, result.returncode, output, cli.home)
    _assert_no_lab(cli.home)


def lines_of(output: str, home: Path) -> list[str]:
    """Normalize the home folder, the date and source lines for the docs."""
    output = _ANSI_STYLE_PATTERN.sub("", output).replace(str(home), _DOCUMENTED_HOME)
    output = _RECORDING_NAME_PATTERN.sub("20260101-120000", output)
    output = _SOURCE_LINE_PATTERN.sub("…", output)
    return [line.rstrip() for line in output.splitlines()]


def _link_inputs(folder: Path) -> None:
    """Link the project's input files into the commands' working folder."""
    for name in ("conf", "docs", "tests"):
        (folder / name).symlink_to(ROOT / name)


def _use_free_ports(words: list[str], base_port: int, folder: Path) -> list[str]:
    if _SAMPLE_CONFIG_GLOB in words:
        files = sample_config_files(folder, base_port)
        return [files if word == _SAMPLE_CONFIG_GLOB else word for word in words]
    return [*words, "--base-port", str(base_port)]


def _checked_output(command: Command, code: int, output: str, home: Path) -> list[str]:
    assert code == command.code, f"$ {command.line}\n{output}(exit {code})"
    return lines_of(output, home)


def _assert_no_lab(home: Path) -> None:
    assert not list(home.glob("labs/*/lab.json")), "the page leaves a lab up"
