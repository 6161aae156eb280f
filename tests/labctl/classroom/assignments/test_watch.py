"""`code check --watch`, and the progress bar."""

import io
from pathlib import Path

import pytest

from labctl.base.console.spans import SpanStream
from labctl.base.errors import INTERRUPTED
from labctl.classroom.assignments import assignment
from labctl.classroom.assignments.report import Report, Status
from labctl.core.execution.sandbox import Sandbox
from tests.support.terminal import FakeTerminal


@pytest.fixture
def file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("rules.py").write_text("first")
    return Path("rules.py")


def watch(monkeypatch, check, *edits):
    """Make one edit during each wait, then press Ctrl-C; return the output."""
    remaining = list(edits)

    def sleep(_seconds):
        if not remaining:
            raise KeyboardInterrupt
        remaining.pop(0)()

    monkeypatch.setattr(assignment, "check", check)
    monkeypatch.setattr(assignment.clock, "sleep", sleep)
    with Sandbox() as box:
        result = box.run("code check rules.py --watch")
    assert (result.code, result.err) == (INTERRUPTED, "")
    return result.out


def test_watch_mode_checks_each_saved_version_of_the_file_once(file, monkeypatch):
    checked_sources = []

    def check(source, _progress, _first_seed):
        checked_sources.append(source.text)
        return Report(Status.EMPTY)

    def save(text):
        return lambda: file.write_text(text)

    edits = (save("first"), file.unlink, save(""), save("second"))
    assert "rules.py (check 2)" in watch(monkeypatch, check, *edits)
    assert checked_sources == ["first", "second"]


def test_saving_the_file_cancels_the_running_check(file, monkeypatch):
    finished = []

    def check(source, progress, _first_seed):
        file.write_text("second")
        progress(1, 2)
        finished.append(source.text)
        return Report(Status.EMPTY)

    assert watch(monkeypatch, check).count("Nothing to check yet") == 1
    assert finished == ["second"]


@pytest.mark.usefixtures("file")
@pytest.mark.parametrize("stream", [FakeTerminal, io.StringIO, SpanStream])
def test_progress_bar_is_drawn_only_on_a_terminal_and_then_erased(monkeypatch, stream):
    def check(_source, progress, _first_seed):
        progress(1, 3)
        return Report(Status.EMPTY)

    monkeypatch.setattr(assignment, "check", check)
    monkeypatch.setenv("TERM", "xterm")
    out = stream()
    with Sandbox() as box:
        box.run("code check rules.py", out=out)
    bar, erased, report = out.getvalue().rpartition("\x1b[2K")
    assert ("1/3" in bar and bool(erased)) == (stream is FakeTerminal)
    assert "1/3" not in report
    before_bar = bar.partition("1/3")[0]
    assert before_bar.count("\x1b[?25l") == before_bar.count("\x1b[?25h")  # the cursor
    assert "Nothing to check yet" in report
