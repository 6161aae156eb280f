"""A rewording keeps a newcomer's first commands short and plain.

test_terminal.py and test_play.py check the same on real servers.
"""

import pytest

from labctl.base.i18n.text import CATALOG, LANGUAGES
from labctl.core.execution.sandbox import Sandbox
from tests.e2e.terminal import COLUMNS, ROWS
from tests.support.terminal import FakeTerminal

JARGON = ("zxid", "DIFF", "syncLimit", "LEADERINFO")


@pytest.mark.parametrize("lang", LANGUAGES)
def test_first_commands_each_fit_one_screen_on_a_simulated_lab(lang, monkeypatch):
    monkeypatch.setenv("COLUMNS", str(COLUMNS))
    with Sandbox() as box:
        for command in ("up", "kill 2", "why"):
            screen = FakeTerminal()
            assert box.run(f"{command} --lang {lang}", out=screen).code == 0
            shown = f"$ labctl {command}\n{screen.getvalue()}$"
            assert len(shown.split("\n")) <= ROWS, shown


def test_messages_of_the_tour_have_no_jargon():
    keys = [key for key in CATALOG if key.startswith("play.")]
    assert keys
    for key in keys:
        assert not any(word in " ".join(CATALOG[key]) for word in JARGON), key
