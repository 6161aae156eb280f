"""What a beginner types and is told, from `play` to the course's exercises."""

import io
import shlex

import pytest
from rich.cells import cell_len

from labctl.base.console.console import Console
from labctl.base.i18n.text import Text
from labctl.classroom import play
from labctl.classroom.exercises import library
from labctl.classroom.exercises.course import next_exercise
from labctl.core.execution.sandbox import Sandbox
from labctl.core.narration.transactions import LogComparison, LogRow
from tests.labctl.classroom.students import commands, mark_of


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox(seed=1, home=tmp_path / "home") as sandbox:
        yield sandbox


@pytest.mark.parametrize("lang", ["en", "zh"])
@pytest.mark.parametrize("size", [3, 5, 7, 9])
def test_log_never_cuts_a_zxid_or_a_state(monkeypatch, lang, size):
    sids = range(1, size + 1)
    committed = dict.fromkeys(sids, "committed")
    rows = [
        LogRow(0x100000001, "create-session", "0x100000a2b3c0000", committed),
        LogRow(0x100000002, "create", "/很长" * 30, committed),
        LogRow(0x100000003, "create", "/ghost", committed),
    ]
    out = io.TextIOWrapper(io.BytesIO(), encoding="utf-8")
    console = Console(lang, out=out)
    monkeypatch.setattr(type(console.screen), "width", 80)
    LogComparison(rows, sids).show(console)
    out.seek(0)
    lines = out.read().splitlines()
    state = console.text(Text("fate.committed")) if size <= 3 else "✓"
    for row in rows:
        own = [line for line in lines if f" {row.zxid:#x} " in line]
        assert "".join(own).count(state) == size
    assert any("/ghost" in line for line in lines)
    assert max(map(cell_len, lines)) <= 80


def typing(monkeypatch, lang, *entries):
    monkeypatch.setattr(Console, "is_interactive", True)
    monkeypatch.setattr("sys.stdin", io.StringIO("\n".join(entries) + "\n"))
    return Console(lang)


@pytest.mark.parametrize("entry", ["3", "３", "ｎ３", "N3", "3号", "三", "　３。"])
def test_play_accepts_a_server_from_an_input_method(monkeypatch, entry):
    assert play._ask_prediction("", 2, typing(monkeypatch, "zh", entry)) == "3"


@pytest.mark.parametrize(
    ("entries", "meaning"),
    [("y ｙ 能 可以 是。", True), ("n Ｎ 不 不能 读不到", False)],
)
def test_play_accepts_yes_and_no_from_an_input_method(monkeypatch, entries, meaning):
    for entry in entries.split():
        assert play._ask_survival(typing(monkeypatch, "zh", entry)) is meaning


@pytest.mark.parametrize(
    ("lang", "reasons"),
    [
        ("en", ['"7" is neither n1', "n2 is the one", '"hm" is neither yes']),
        ("zh", ["“7”既不是 n1", "正是 n2", "看不出“hm”"]),
    ],
)
def test_play_says_why_it_asks_again(monkeypatch, capsys, lang, reasons):
    console = typing(monkeypatch, lang, "7", "2", "1", "hm", "y")
    assert play._ask_prediction("", 2, console) == "1"
    assert play._ask_survival(console) is True
    out = capsys.readouterr().out
    assert [reason for reason in reasons if reason not in out] == []


def do_step(sandbox, start):
    for line in commands(sandbox.run(start).out):
        sandbox.run(line)


@pytest.mark.system
def test_a_check_that_waits_for_a_command_is_not_shown_as_failed(sandbox):
    do_step(sandbox, "ex start next-in-line")
    *first, last = commands(sandbox.run("ex next").out)
    for line in first:
        sandbox.run(line)
    result = sandbox.run("ex check")
    assert (mark_of(result.out, "still there"), result.code) == ("· 0/1", 1)
    sandbox.run(last)
    assert mark_of(sandbox.run("ex check").out, "still there") == "✓ 1/1"


@pytest.mark.parametrize(
    ("done", "following"),
    [
        ("split-brain-impossible", "session-expiry"),
        ("session-expiry", "herd-effect"),
        ("stale-read", "lost-update"),
        ("lost-update", "ambiguous-write"),
    ],
)
def test_the_course_leads_onwards_past_what_was_left_out(done, following):
    exercises = [library.find(str(path)) for path in library.files()]
    assert next_exercise(exercises, {"start-order"}, {done}, done).id == following


def test_an_unfinished_exercise_is_recommended_as_unfinished(sandbox):
    sandbox.run("ex start start-order")
    assert "start-order is not finished yet" in sandbox.run("ex ls").out
    assert "start-order 还没做完" in sandbox.run("ex ls --lang zh").out


@pytest.mark.parametrize(
    ("lang", "finished"), [("en", "already finished"), ("zh", "已经做完了")]
)
def test_starting_a_finished_exercise_offers_an_own_version(sandbox, lang, finished):
    do_step(sandbox, "ex start start-order")
    for _ in library.find("start-order").steps:
        do_step(sandbox, "ex next")
    out = sandbox.run(f"ex start start-order --student 李明 --lang {lang}").out
    assert finished in out
    again = sandbox.run(
        shlex.split(out.rpartition("labctl ")[2].partition("   ")[0])
    ).out
    assert "labctl ex predict" in again
    assert "your own version" not in again


def test_the_sides_of_a_partition_are_told_apart_in_chinese(sandbox):
    sandbox.run("up")
    output = sandbox.run("partition 1,3/2 --lang zh").out
    majority, minority = output.partition("各侧")[2].splitlines()[:2]
    assert majority.strip().startswith("n1、n3：")
    assert minority.strip().startswith("n2：")
