"""Names, commands, and who may start a program."""

import io
import json
import os
import sys

import pytest

from labctl.base.errors import USAGE, LabError
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import FINAL_HOOKS, run_command_line
from labctl.core.execution.sandbox import Sandbox
from labctl.core.files.program_files import ProgramFile, read_programs, write_program
from labctl.core.programs.command_line import checked_command, filled
from labctl.core.programs.launch import windows_command_line
from labctl.core.programs.listing import program_states
from labctl.core.programs.targets import new_names, programs_in
from labctl.web.live.commands import is_allowed
from tests.support.messages import says


@pytest.fixture
def folder(tmp_path):
    for name in ("A", "worker2"):
        write_program(tmp_path, ProgramFile(name, ["x"], "."))
    return tmp_path


def refusal(function, *args):
    with pytest.raises(LabError) as caught:
        function(*args)
    return caught.value.message.key


@pytest.mark.parametrize(
    ("targets", "names"),
    [
        (["worker2,A"], ["worker2", "A"]),
        (["client:A", "A"], ["A"]),
        (["leader"], []),
        (["n2,3"], []),
        (["f1"], []),
        (["clients"], []),
        (["client:7"], []),
        (["1->2"], []),
    ],
)
def test_targets(folder, targets, names):
    assert programs_in(folder, targets) == names


def test_mistyped_and_mixed_targets_are_refused(folder):
    assert refusal(programs_in, folder, ["a"]) == "program.unknown"
    assert refusal(programs_in, folder, ["A", "2"]) == "program.mixed"


@pytest.mark.parametrize(
    ("argument", "key"),
    [
        ("", "program.name"),
        ("2", "program.name"),
        ("../B", "program.name"),
        ("B" * 21, "program.name"),
        ("leader", "program.name.reserved"),
        ("n4", "program.name.reserved"),
        ("f2", "program.name.reserved"),
        ("a", "program.name.taken"),
        ("B,b", "program.name.taken"),
        (",".join(f"P{number}" for number in range(49)), "program.too-many"),
    ],
)
def test_unusable_names(folder, argument, key):
    assert refusal(new_names, folder, argument) == key


def test_only_known_placeholders_are_filled():
    words = ["--zk={connect}", '{"json": 1}', "{other}"]
    assert filled(words, {"connect": "h:1"}) == ["--zk=h:1", '{"json": 1}', "{other}"]


def test_a_command_in_one_word_is_split(tmp_path):
    line = f'"{sys.executable}" "my file.py" {{connect}}'
    words = checked_command([line], str(tmp_path), os.environ)
    assert words == [sys.executable, "my file.py", "{connect}"]


@pytest.mark.parametrize(
    ("word", "key"),
    [
        ("no-such-program", "program.missing"),
        ("Node.java", "program.not-executable"),
        ("java 'Node", "program.quote"),
        (" ", "program.no-command"),
        ("java Node {conect}", "program.placeholder"),
    ],
)
def test_commands_that_cannot_run(tmp_path, word, key):
    (tmp_path / "Node.java").touch()
    assert refusal(checked_command, [word], str(tmp_path), os.environ) == key


RUN = ["run", "A", "--", sys.executable, "-V"]


def test_a_simulated_lab_says_why_it_runs_no_program():
    with Sandbox() as box:
        box.run(["up"])
        result = box.run(RUN)
    assert result.code == USAGE
    assert says(result.err, "sim.refused.run")


def test_a_command_that_another_command_runs_starts_no_program(monkeypatch, tmp_path):
    """Exercises run their files' commands in this way."""
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    caller = Caller(out=io.StringIO(), environment=os.environ)
    contexts = []
    hooks = [*FINAL_HOOKS, lambda ctx, _outcome: contexts.append(ctx)]
    monkeypatch.setattr("labctl.core.execution.execute.FINAL_HOOKS", hooks)
    assert run_command_line(RUN, caller).error.message.key == "lab.none"
    nested = contexts[0].run_nested(RUN, caller)
    assert nested.error.message.key == "program.not-typed"
    typed = contexts[0].run_nested(["send", "A", "rm -r ."], caller)
    assert typed.error.message.key == "program.not-typed"


@pytest.mark.parametrize("args", [RUN, ["start", "A"], ["restart", "A"], ["send", "A"]])
def test_the_live_page_starts_no_program(args):
    assert not is_allowed(args)


def test_a_rerun_starts_no_program(tmp_path):
    trace = tmp_path / "ran"
    with ScriptedLab(1) as lab:
        lab.try_run(["up"])
        code = f"open({str(trace)!r}, 'w')"
        assert lab.try_run(["run", "A", "--", sys.executable, "-c", code]).code == 0
    assert not trace.exists()


def test_a_program_that_never_started_is_not_called_killed(folder):
    assert [status.state for status in program_states(folder)] == ["failed"] * 2


def test_the_program_files_of_0_10_0_are_read(tmp_path):
    stored = {"name": "A", "command": ["x", "{connect}"], "cwd": "/w", "marker": "5e1f"}
    stored |= {"keeper_pid": 9, "keeper_started": "1", "is_killed": True}
    (tmp_path / "programs").mkdir()
    (tmp_path / "programs/A.json").write_text(json.dumps(stored | {"resume_at_ms": 0}))
    assert read_programs(tmp_path) == [
        ProgramFile("A", ["x", "{connect}"], "/w", 9, "1")
    ]


@pytest.mark.parametrize(
    ("words", "line"),
    [
        (["java.exe", "h:1,h:2", "a b", "A"], 'java.exe "h:1,h:2" "a b" A'),
        (["x.exe", "a,b\\"], 'x.exe "a,b\\\\"'),
        (
            ["C:\\my lab\\RUN.BAT", "h:1,h:2", "a&b", "", "A"],
            'cmd.exe /d /s /c ""C:\\my lab\\RUN.BAT" "h:1,h:2" "a&b" "" A"',
        ),
    ],
)
def test_words_stay_whole_on_windows(words, line):
    assert windows_command_line(words) == line
