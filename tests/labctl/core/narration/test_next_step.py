"""After each step, labctl offers the message that can come next."""

import pytest

from labctl.base.console.console import Console
from labctl.core.faults import stepping
from labctl.core.narration.peer_message import Message
from tests.support.suggested_commands import suggested_commands


def test_next_step_hint_suggests_delivering_a_held_message(
    capsys: pytest.CaptureFixture[str],
) -> None:
    console = Console("en")
    console.lab = " --lab class"
    for waiting, deliver_command in (
        ((Message(2, 3, 1, "PING", b"", 0.0, first=True),), 'deliver "n2>n3#1"'),
        ((), ""),
    ):
        console.render(stepping.HeldMessages("class", (1, 2, 3), waiting, ()))
        commands = suggested_commands(capsys.readouterr().out)
        expected = filter(None, [deliver_command])
        assert [*commands] == [f"labctl {line} --lab class" for line in expected]
