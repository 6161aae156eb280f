"""A breakpoint in a simulated server, typed into a real terminal."""

import os

import pytest

from labctl.base.errors import INTERRUPTED
from tests.docs.shell import with_venv_on_path
from tests.e2e.terminal import Terminal
from tests.support.messages import says

pytestmark = [pytest.mark.e2e, pytest.mark.terminal]


def test_kill_stops_at_the_deciding_comparison(tmp_path):
    up = "labctl up --runtime sim --lab sim"
    kill = 'labctl kill 2 --lab sim --break "vote_beats@1"'
    variables = {"LABCTL_HOME": str(tmp_path / "home"), "LABCTL_LANG": "en"}
    with Terminal(tmp_path, with_venv_on_path(os.environ | variables)) as terminal:
        assert terminal.run(up)[0] == 0
        terminal.type(kill)
        terminal.wait_until("(Pdb)")
        shown = terminal.shown()
        assert says(shown, "short.LeaderLost", leader=2)
        assert says(shown, "break.stopped", sid=1, function="vote_beats")
        assert says(shown, "break.message", sid=3)
        assert [line for line in terminal.cut() if str(tmp_path) not in line] == []
        terminal.type("p no_such_name")
        terminal.wait_until("NameError")
        terminal.type("p a.leader, b.leader, 1 << 32")
        terminal.wait_until("(3, 1, 0x100000000)")
        assert terminal.run("q")[0] == INTERRUPTED

        terminal.type(kill)
        terminal.wait_until("(Pdb)")
        terminal.type("disable 1")
        code, shown = terminal.run("c")
        assert code == 0
        assert says(shown, "verdict.yes", leader=3)
