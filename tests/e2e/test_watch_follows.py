"""`watch` outlives its lab at a terminal, and ends with it for a program."""

import json
import os
import re
import signal
import subprocess
import sys
from urllib.request import ProxyHandler, build_opener

import pytest

from labctl.base.errors import INTERRUPTED, NO_MATCH
from tests.support.messages import says
from tools.harness.browser.live import live_server
from tools.harness.waiting import wait_for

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


def test_web_page_at_a_terminal_starts_before_its_lab(cli):
    pty = pytest.importorskip("pty")
    with cli.popen("watch", "--web") as program:
        assert program.wait() == NO_MATCH
    ours, theirs = pty.openpty()
    port = str(cli.base_port + 90)
    command = [sys.executable, "-m", "labctl", "watch", "--web", "--port", port]
    watch = subprocess.Popen(command, env=cli.environment, stdin=theirs, stdout=theirs)
    os.close(theirs)
    with os.fdopen(ours, encoding="utf-8") as screen:

        def window():
            link = f"http://127.0.0.1:{port}/window?token={token[1]}"
            with build_opener(ProxyHandler({})).open(link) as reply:
                return json.load(reply)

        try:
            while not (token := re.search(r"token=(\w+)", screen.readline())):
                pass
            assert window()["voters"] == []
            assert not list(cli.home.glob("labs/*"))
            cli.up()
            wait_for(lambda: window()["entries"], "the new lab's events")
            assert (window()["before"], window()["voters"]) == (0, [1, 2, 3])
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
