"""A terminal gets a result and plain sentences; a pipe gets reads as data."""

from collections.abc import Iterator

import pytest

from labctl.base.console.spans import SpanStream
from labctl.core.execution.sandbox import Sandbox
from labctl.core.files.home import environment


@pytest.fixture
def lab() -> Iterator[Sandbox]:
    with Sandbox() as sandbox:
        sandbox.run("up", mute=True)
        sandbox.run("do 'create /a 1'", mute=True)
        yield sandbox


def on_terminal(lab: Sandbox, line: str) -> SpanStream:
    display = SpanStream()
    with environment(COLUMNS="80", TERM="xterm"):
        lab.run(line, out=display)
    return display


def test_reads_in_a_pipe_are_printed_as_data(lab: Sandbox) -> None:
    assert lab.run("do 'get /a'").out.startswith(" /a = 1  (version 0)\n")
    assert lab.run("sh", stdin="get /b").out == " NO_NODE: there is no /b\n"


@pytest.mark.parametrize(
    ("line", "result", "style", "step"),
    [
        ("do 'set /a 2'", "✓ set /a", "bold green", "labctl kill 2"),
        ("do 'create /a 2'", "✗ NODE_EXISTS", "bold red", "labctl tree"),
        ("do 'get /b'", "✗ NO_NODE", "bold red", "labctl tree"),
    ],
)
def test_terminal_gets_the_result_first_and_a_next_step(
    lab: Sandbox, line: str, result: str, style: str, step: str
) -> None:
    display = on_terminal(lab, line)
    assert display.getvalue().startswith(result)
    assert display.spans()[0].style == style
    assert (step, "cyan") in display.spans()


def test_only_verbose_output_takes_a_zxid_apart(lab: Sandbox) -> None:
    assert "of epoch 1" not in on_terminal(lab, "do 'set /a 2'").getvalue()
    assert "of epoch 1" in on_terminal(lab, "do -v 'set /a 3'").getvalue()
