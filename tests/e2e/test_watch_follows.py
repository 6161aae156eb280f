"""`watch` outlives its lab at a terminal, and ends with it for a program."""

import os
import re
import signal
import subprocess
import sys

import pytest

from labctl.errors import INTERRUPTED
from tests.support.messages import says
from tools.harness.browser.live import live_server

pytestmark = [pytest.mark.e2e, pytest.mark.full]


def test_watch_in_a_terminal_follows_the_next_lab(cli):
    pty = pytest.importorskip("pty")
    cli.up()
    ours, theirs = pty.openpty()
    command = [sys.executable, "-m", "labctl", "watch"]
    watch = subprocess.Popen(command, env=cli.environment, stdin=theirs, stdout=theirs)
    os.close(theirs)
    with os.fdopen(ours, encoding="utf-8") as screen:

        def read_until(key, **params):
            line = ""
            while not says(re.sub(r"\x1b\[\d*m", "", line), key, **params):
                line = screen.readline()  # OSError once `watch` has ended

        try:
            read_until("verdict.yes", have=3, voters=3)
            for cli.runtime in ("sim", "process"):
                cli.ok("down", "--yes")
                read_until("watch.next")
                cli.up("--nodes", "5")
                read_until("verdict.yes", have=5, voters=5)
                cli.ok("kill", "1")
                read_until("verdict.yes", have=4, voters=5)
        finally:
            watch.send_signal(signal.SIGINT)
            code = watch.wait()
    assert code == INTERRUPTED


def test_watch_in_a_pipe_ends_with_its_lab(cli):
    cli.up()
    with cli.popen("watch") as watch, live_server(cli) as web:
        watch.stdout.readline()
        cli.ok("down", "--yes")
        watch.communicate()
        assert web.process.wait() == 0
