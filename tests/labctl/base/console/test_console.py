"""Console output: columns, ASCII mode and broken pipes."""

import errno
import io
import os
from collections.abc import Iterator

import pytest

from labctl.base.console.console import Console
from labctl.base.console.glyphs import GLYPHS, ascii_only, state_label
from labctl.base.console.json_console import JsonConsole
from labctl.base.console.line import PROTOCOL, STORY, Line
from labctl.base.console.pipe import Pipe
from labctl.base.errors import LabError
from labctl.base.i18n.text import Text

VOTE_TEXT = Text("VoteChanged", {"old_leader": 1, "new_leader": 2})
WHY_TEXT = Text(
    "VoteChanged.higher-id", {"new_leader": 2, "new_epoch": 0, "new_zxid": "0x0"}
)


def test_narration_line_shows_time_node_event_and_reason(
    capsys: pytest.CaptureFixture[str],
) -> None:
    console = Console("en")
    console.origin_ms = 1000.0
    console.narrate(Line(1660.0, 1, STORY, VOTE_TEXT, WHY_TEXT))
    assert capsys.readouterr().out == (
        "  t+0.66  n1  vote n1 → n2              n2's vote is better:"
        " same epoch 0, same zxid 0x0, higher id\n"
    )


def test_reason_column_is_aligned_in_chinese(
    capsys: pytest.CaptureFixture[str],
) -> None:
    console = Console("zh")
    console.narrate(Line(0.0, 1, STORY, VOTE_TEXT, WHY_TEXT))
    assert " 改投 n1 → n2              n2 更好" in capsys.readouterr().out


def test_protocol_lines_are_hidden_at_the_default_level(
    capsys: pytest.CaptureFixture[str],
) -> None:
    for level, lines in ((STORY, 0), (PROTOCOL, 1)):
        Console("en", level).narrate(Line(0.0, 1, PROTOCOL, VOTE_TEXT, None))
        assert len(capsys.readouterr().out.splitlines()) == lines


def test_plain_mode_prints_one_uncoloured_line_per_event(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("FORCE_COLOR", "1")
    Console("en", plain=True).narrate(Line(1250.0, 1, STORY, VOTE_TEXT, WHY_TEXT))
    output = capsys.readouterr().out
    assert "\x1b" not in output
    assert output.startswith("t+1.25 n1 vote n1 → n2 (n2's vote is better")
    assert output.count("\n") == 1


def test_ascii_mode_has_a_distinct_symbol_for_each_state(
    capsys: pytest.CaptureFixture[str],
) -> None:
    shapes = [ascii_only(state_label(state)) for state in GLYPHS]
    assert all(words.isascii() for words in shapes)
    assert len({words[0] for words in shapes}) == len(set(GLYPHS.values()))
    Console("en", bare=True).narrate(Line(0.0, 1, STORY, VOTE_TEXT, WHY_TEXT))
    assert capsys.readouterr().out.isascii()


def test_a_terminal_that_cannot_encode_glyphs_gets_ascii(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    buffer = io.BytesIO()
    latin1_stream = io.TextIOWrapper(buffer, encoding="latin-1")
    monkeypatch.setattr("sys.stdout", latin1_stream)
    console = Console("en")
    console.narrate(Line(0.0, 2, STORY, Text("ElectionDecided.leads"), None))
    latin1_stream.flush()
    assert b"? -> L LEADING" in buffer.getvalue()


def test_an_error_is_one_line_and_one_hint(capsys: pytest.CaptureFixture[str]) -> None:
    params = {"lab": "x"}
    Console("en").fail(LabError(Text("lab.none", params), Text("lab.none.hint"), 4))
    assert capsys.readouterr().err == (
        "✗ there is no lab named x\n  → labctl up creates one; labctl ls lists them\n"
    )


class _FailingStream(io.StringIO):
    """A stream whose writes fail with a given errno."""

    def __init__(self, number: int) -> None:
        super().__init__()
        self.number = number

    def write(self, _text: str) -> int:
        raise OSError(self.number, os.strerror(self.number))


@pytest.mark.parametrize("number", [errno.EPIPE, errno.EIO])
def test_broken_pipe_is_recorded_and_ignored(number: int) -> None:
    pipe = Pipe(_FailingStream(number))
    assert not pipe.broken
    assert pipe.write("nobody hears this\n") > 0
    assert pipe.broken
    pipe.write("nor this\n")
    pipe.flush()


def test_full_disk_is_not_treated_as_a_broken_pipe() -> None:
    with pytest.raises(OSError, match="No space"):
        Pipe(_FailingStream(errno.ENOSPC)).write("lost\n")


def test_json_console_prints_only_json(capsys: pytest.CaptureFixture[str]) -> None:
    console = JsonConsole("en")
    console.print(Text("ls.none"))
    console.narrate(Line(0.0, 1, STORY, VOTE_TEXT, WHY_TEXT))
    console.document({"quorum": True})
    assert capsys.readouterr().out == '{"quorum": true}\n'


def test_json_list_is_streamed_item_by_item(
    capsys: pytest.CaptureFixture[str],
) -> None:
    printed = []

    def lines() -> Iterator[int]:
        for number in (1, 2):
            yield number
            printed.append(capsys.readouterr().out)

    JsonConsole("en").document({"v": 1, "lines": lines(), "none": iter(())})
    assert printed == ['{"v": 1, "lines": [1', ", 2"]
    assert capsys.readouterr().out == '], "none": []}\n'


def test_confirmation_is_declined_without_a_terminal() -> None:
    assert not Console("en").confirm(Text("down.sure", {"lab": "x"}))


def test_pipe_can_be_finalized_after_its_stream_was_closed(tmp_path):
    with (tmp_path / "out").open("w") as stream:
        pipe = Pipe(stream)
    pipe.close()
    assert pipe.closed


class FakeTerminal(io.StringIO):
    def isatty(self):
        return True


@pytest.mark.parametrize("in_notebook", [False, True])
def test_notebook_is_asked_no_questions(monkeypatch, in_notebook):
    monkeypatch.setattr("sys.stdin", FakeTerminal("y\n"))
    monkeypatch.delenv("JPY_PARENT_PID", raising=False)
    if in_notebook:
        monkeypatch.setenv("JPY_PARENT_PID", "1")
    console = Console("en", out=FakeTerminal())
    assert console.confirm(VOTE_TEXT) is not in_notebook
