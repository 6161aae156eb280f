"""The roles of a line: their layout, their colours, and what programs get instead."""

import io

import pytest
from rich.cells import cell_len

from labctl.base.console.console import Console
from labctl.base.console.json_console import JsonConsole
from labctl.base.console.roles import Role
from labctl.base.console.spans import SpanStream
from labctl.base.console.theme import Mark
from labctl.base.i18n.text import Text

QUORUM = Text("verdict.no", {"have": 0, "voters": 3, "need": 2})
WHY = Text("next.why")
START = Text("next.start", {"ids": "2", "nodes": (2,)})


def print_screen(console):
    console.heading("Starting")
    console.gap()
    console.field("lab", "one")
    console.field("lab", "two")
    console.table([{"node": "n1", "zxid": "0x1"}, {"node": "n10"}])
    console.result(Mark.BAD, QUORUM)
    console.warning("Careful.")
    console.suggest(START, WHY)
    console.gap()


SCREEN = """\
Starting

  lab      one
           two
  node  zxid
  n1    0x1
  n10   -

✗ quorum: no (0/3 voters serving, need 2)
! Careful.

Next  labctl start 2   bring n2 back
      labctl why       see what is in the way
"""


@pytest.fixture
def terminal(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("COLUMNS", "80")
    return SpanStream()


def test_pipe_gets_the_layout_of_a_terminal(terminal):
    pipe = io.StringIO()
    for stream in (pipe, terminal):
        console = Console("en", out=stream)
        console.ascii = False
        print_screen(console)
        assert stream.getvalue() == SCREEN


def test_result_and_commands_have_their_colours(terminal):
    print_screen(Console("en", out=terminal))
    styles = {span.text.strip(): span.style for span in terminal.spans()}
    assert styles["quorum: no"] == "bold red"
    assert styles["Careful."] == "yellow"
    assert styles["labctl why"] == "cyan"


def test_no_color_leaves_out_every_colour(monkeypatch):
    monkeypatch.setenv("FORCE_COLOR", "1")
    monkeypatch.setenv("TERM", "xterm")
    outputs = []
    for value in ("", "1"):
        monkeypatch.setenv("NO_COLOR", value)
        stream = io.StringIO()
        print_screen(Console("en", out=stream))
        outputs.append(stream.getvalue())
    assert ["36m" in output for output in outputs] == [True, False]


def test_ascii_screen_has_no_other_character(terminal):
    console = Console("en", bare=True, out=terminal)
    print_screen(console)
    console.listing({1: "pass"}, marked=[1])
    for mark in Mark:
        console.item(mark, "check")
    assert terminal.getvalue().isascii()


def test_listing_cuts_a_line_that_is_wider_than_the_terminal(terminal):
    console = Console("en", out=terminal)
    console.listing({1: "x" * 500})
    assert terminal.getvalue().count("x") == console.out.width - len("    1 │ …")


def test_muted_next_step_leaves_out_any_suggestion_but_not_a_hint(capsys):
    console = Console("en")
    with console.muting(Role.NEXT_STEP):
        console.suggest(WHY, "muted")
        console.suggest("a hint", label="hint")
    console.suggest("afterwards")
    assert capsys.readouterr().out == "Hint  a hint\nNext  afterwards\n"


def test_json_gets_the_lines_without_margins_symbols_or_gaps():
    console = JsonConsole("en")
    print_screen(console)
    assert console.lines[:2] == ["Starting", "lab      one"]
    assert "quorum: no (0/3 voters serving, need 2)" in console.lines
    assert "" not in console.lines


@pytest.mark.parametrize("typed", ["`a` **b** ▲ LEADING", "[red]a[/] :smile: {lab} `"])
def test_users_text_is_never_read_as_markup(terminal, typed):
    console = Console("en", out=terminal)
    console.print(typed)
    console.print(Text("as-is", {"text": typed}))
    console.table([{"path": typed}], headings=False)
    assert terminal.spans() == [(f"  {typed}\n" * 3, "")]


@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize("width", range(30, 81, 10))
def test_text_is_wrapped_but_a_command_is_not(terminal, monkeypatch, lang, width):
    monkeypatch.setenv("COLUMNS", str(width))
    console = Console(lang, out=terminal)
    console.lab = " --lab class"
    console.field("repair", Text("up.already.together"))
    lines = terminal.getvalue().splitlines()
    commands = [
        "labctl stop all --lab class",
        "labctl start all --together --lab class",
    ]
    assert all(any(command in line for line in lines) for command in commands)
    assert all(cell_len(line) <= width for line in lines if "labctl" not in line)
    assert all(line.startswith(" " * 11) for line in lines[1:])
    assert len(lines) > 1
