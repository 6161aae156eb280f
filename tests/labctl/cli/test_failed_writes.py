"""Fails each write of each command in turn: the old state or the new one must open."""

import ast
import json
import re
from pathlib import Path

import pytest

import labctl
from labctl.base.errors import ENVIRONMENT
from labctl.core.execution.declaration import all_commands
from tests.support.desk import Desk
from tests.support.failing_disk import FailingDisk
from tests.support.messages import wording
from tests.support.next_lines import NEXT_BLOCK

BLOCKED = "! " + wording("ex.blocked", cause="")
START = ("ex start first-quorum",)
UP = (*START, "ex predict 2", "up")
UNSOLVED = (*UP, "ex next", "ex predict 3")
SECOND_STEP = (*UNSOLVED, "down --yes", "up --together")
SUBMITTED = (*START, "ex submit -o w.sub.gz")
LAB = ("up",)
# A command line, and the lines that prepare for it.
QUICK_CASES = {
    "ex predict 2": START,
    "ex hint": START,
    "ex new mine": (),
    "code new rules": (),
    "ex submit -o w.sub.gz": (*SUBMITTED, "ex hint"),
    "grade w.sub.gz -o out.txt": (*SUBMITTED, "grade w.sub.gz -f csv -o out.txt"),
}
SLOW_CASES = {
    "ex start first-quorum": (),
    "ex start first-quorum --again": UP,
    "ex submit -o ./w.sub.gz": (*SUBMITTED, "ex start first-quorum --again"),
    "ex claim 1": ("ex start two-of-three",),
    "ex look": ("ex start bug-counting", "ex look"),
    # The lab is taken, so the failing run is not replayed: that takes minutes here.
    "code check counter.py --lab default": (
        *LAB,
        "ex start write-recipes",
        "code new counter",
    ),
    "load --clients 1 --for 1s": LAB,
    "ex check": SECOND_STEP,
    "ex next": UP,
    "ex solve --yes": START,
    "ex submit --student Ada -o w.sub.gz": START,
    "ex submit --partner Bo -o w.sub.gz": START,
    "ex start kill-leader": UP,
    "ex retry --yes": UNSOLVED,
    "ex leave": ("ex start first-quorum",),
    "ex reveal --yes": ("ex start read-the-log",),
    "ex present first-quorum -o slides.html": (),
    "grade w.sub.gz -o out.csv": SUBMITTED,
    "grade w.sub.gz -o pages/": SUBMITTED,
    "export -o out.html": (*LAB, "export -f svg -o out.html"),
    "render procfile -o files": LAB,
    "up": (),
    "kill 2": UP,
    "cut 1-2": LAB,
    "undo": (*UNSOLVED, "kill 2"),
    "down --yes": UP,
}


def visible_state(desk):
    """Return what the user can get at: files, recordings, the lab and the grade.

    Looking at the grade finishes a solved step.
    """
    state = {
        path.relative_to(desk.folder).as_posix(): path.read_bytes()
        for path in desk.folder.rglob("*")
        if path.is_file() and not path.is_relative_to(desk.home)
    }
    runs = desk.run("runs")
    assert (runs.code, runs.err) == (0, "")
    assert "cannot" not in runs.out
    status = desk.run("status")
    # An obstacle and `Next` are about the attempt, not the lab.
    screen = NEXT_BLOCK.sub("", status.out).partition(BLOCKED)[0].rstrip()
    state["lab"] = status.error.message.key if status.error else screen
    current = desk.home / "classroom" / "current"
    if current.exists() and current.read_text().strip():  # `ex leave` empties it
        probe = desk.folder.with_name("probe.sub.gz").as_posix()
        desk.ok("ex show", f"ex submit -o {probe}")
        (row,) = json.loads(desk.ok(f"grade {probe} --json"))["submissions"]
        state["grade"] = (row["exercise"], row["student"], row["score"], row["conduct"])
    return state


def distinct_writes(writes):
    """Number the writes to fail: of the hundreds to one log, the first and the last."""
    numbered = []
    target = None
    for number, (operation, path) in reversed(list(enumerate(writes))):
        if operation == "rename":
            target = path  # what the temporary file before it becomes
        numbered.insert(
            0, (number, (operation, target if path.suffix == ".tmp" else path))
        )
    first = {write: number for number, write in reversed(numbered)}
    last = {write: number for number, write in numbered}
    return sorted({*first.values(), *last.values()})


def check_each_write(tmp_path, line, setup, *, stays_full):
    desk = Desk(tmp_path / "desk")
    desk.ok(*setup)
    restore = desk.back_up()
    old = visible_state(desk)
    restore()
    with FailingDisk(desk.folder).installed() as healthy:
        desk.ok(line)
    new = visible_state(desk)
    assert healthy.writes
    for number in distinct_writes(healthy.writes):
        restore()
        disk = FailingDisk(desk.folder, number, stays_full=stays_full)
        with disk.installed():
            result = desk.run(line)
        where = f"write {number}, {disk.writes[number:][:1]}: {result.err}"
        state = visible_state(desk)
        for name, value in state.items():
            assert value in (old.get(name), new.get(name)), f"{name} after {where}"
        assert old.keys() & new.keys() <= state.keys(), where
        if result.code == ENVIRONMENT:
            assert "No space left" in result.err, where
            assert str(desk.home) in result.err or any(
                name in result.err for name in new if name not in ("lab", "grade")
            ), where
            if state == old:
                desk.ok(line)  # there is space again
                assert visible_state(desk) == new, where
        else:
            assert state == new, where


@pytest.mark.system(in_quick=["ex predict 2"])
@pytest.mark.parametrize("line", QUICK_CASES)
def test_a_full_disk_leaves_the_old_state_or_the_new(tmp_path, line):
    check_each_write(tmp_path, line, QUICK_CASES[line], stays_full=True)


@pytest.mark.full(in_system=["ex submit*", "down*"])
@pytest.mark.long(in_full=["up-once", "kill*-once", "undo-once", "ex *-once"])
@pytest.mark.parametrize("stays_full", [False, True], ids=["once", "for-good"])
@pytest.mark.parametrize("line", [*SLOW_CASES, *QUICK_CASES])
def test_any_failed_write_leaves_the_old_state_or_the_new(tmp_path, line, stays_full):
    setup = (SLOW_CASES | QUICK_CASES)[line]
    check_each_write(tmp_path, line, setup, stays_full=stays_full)


def test_every_command_that_adds_to_an_attempt_has_a_case():
    tested = {" ".join(line.split()[:2]) for line in (*QUICK_CASES, *SLOW_CASES)}
    assert {
        name for name, item in all_commands().items() if item.locks_attempt
    } <= tested


# Files that are written in place, and why a part of one does no harm.
IN_PLACE = {
    "api/host.py": "the null device",
    "site/build.py": "a temporary folder",
    "site/bytecode.py": "a temporary folder",
    "site/code.py": "the browser's memory",
    "site/cache.py": "an archive in memory",
    "site/tab.py": "the browser's memory",
    "classroom/grader/code_process.py": "a temporary folder",
    "api/replay_worker.py": "a temporary folder",
    "core/clients/background.py": "a process's output",
    "core/clients/load.py": "a process's output",
    "classroom/assignments/assignment.py": "a temporary folder",
    "core/events/recorder.py": "a time that only keeps live views in order",
    "core/execution/execute.py": "the last crash's traceback",
    "core/runtimes/docker/build_context.py": "a build context",
    "core/runtimes/process.py": "a process's output",
    "core/simlab/base_files.py": "an archive in memory",
    "core/simlab/checkpoint.py": "logs, which the lab's script reproduces",
    "base/system/atomic.py": "it implements the safe writes",
    "base/system/folder_copy.py": "a temporary folder",
    "core/files/lock.py": "the name of a lock's holder",
    "core/files/program_log.py": "a program's output",
}


def writes_in_place(call):
    name = getattr(call.func, "attr", getattr(call.func, "id", ""))
    values = [*call.args, *(item.value for item in call.keywords if item.arg == "mode")]
    modes = [item.value for item in values if isinstance(item, ast.Constant)]
    is_for_writing = any(str(mode).startswith(("w", "a", "x", "r+")) for mode in modes)
    return name in ("write_text", "write_bytes") or (
        name in ("open", "ZipFile") and is_for_writing
    )


def test_stored_files_are_written_only_through_the_atomic_module():
    root = Path(labctl.__file__).parent
    found = {
        path.relative_to(root).as_posix()
        for path in root.rglob("*.py")
        if re.search(rb"write_(text|bytes)|(open|ZipFile)\(", path.read_bytes())
        for node in ast.walk(ast.parse(path.read_bytes()))
        if isinstance(node, ast.Call) and writes_in_place(node)
    }
    assert found == IN_PLACE.keys(), "use labctl.base.system.atomic"
