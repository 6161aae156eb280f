"""`labctl play`, the five-minute tour, on real servers."""

import os
import signal
import subprocess
import sys

import pytest

from labctl.base.errors import INTERRUPTED
from tests.e2e.test_first_commands import JARGON
from tests.support.messages import says, wording
from tools.harness.labs import ROOT, Cli

pytestmark = pytest.mark.e2e


@pytest.mark.parametrize("lang", ["en", pytest.param("zh", marks=pytest.mark.slow)])
def test_play_command_removes_its_lab_afterwards(cli: Cli, lang: str) -> None:
    port = str(cli.base_port)
    cli.environment["LABCTL_LANG"] = lang
    result = cli.run("play", "--answer", "me")
    assert (result.returncode, "n3" in result.stderr) == (2, True)
    output = cli.ok("play", "--answer", "n3", "--base-port", port)
    assert output.count("SIGKILL") == 1
    prediction = wording("play.right", lang, said=3, leader=3)
    assert "/greeting = hello" in output.partition(prediction)[2]
    for word in JARGON:
        assert word not in output
    assert not list(cli.home.glob("labs/*"))


@pytest.mark.slow
@pytest.mark.parametrize("end", [signal.SIGHUP, signal.SIGTERM])
def test_interrupted_play_removes_its_lab(cli: Cli, end: signal.Signals) -> None:
    play_process = cli.popen(
        "play", "--answer", "n3", "--base-port", str(cli.base_port)
    )
    assert play_process.stdout is not None
    assert any(says(line, "play.ask") for line in play_process.stdout)
    play_process.send_signal(end)
    play_process.communicate()
    assert play_process.returncode == INTERRUPTED
    assert not list(cli.home.glob("labs/*"))


_TERMINAL_WRAPPER_CODE = """
import fcntl, os, sys, termios
os.setsid()
fcntl.ioctl(0, termios.TIOCSCTTY, 0)
os.execv(sys.executable, [sys.executable, *sys.argv[1:]])
"""


@pytest.mark.slow
def test_play_removes_its_lab_when_the_terminal_closes(cli: Cli) -> None:
    """Closing the terminal, as with `xterm -e labctl play`, sends several signals."""
    console, terminal = os.openpty()
    play_process = subprocess.Popen(
        [
            *(sys.executable, "-c", _TERMINAL_WRAPPER_CODE),
            *("-m", "labctl", "play", "--base-port", str(cli.base_port)),
        ],
        stdin=terminal,
        stdout=terminal,
        stderr=terminal,
        env=cli.environment,
        cwd=ROOT,
    )
    os.close(terminal)
    output = b""
    while not says(output.decode(errors="ignore"), "play.type"):
        output += os.read(console, 4096)
    os.close(console)
    play_process.wait()
    assert not list(cli.home.glob("labs/*"))
