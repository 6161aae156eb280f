"""A simulated lab is determined by its seed and commands: replay and undo."""

import json
import os
import shlex
import shutil
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from labctl.base.errors import CONFLICT, ENVIRONMENT, INTERRUPTED, NO_MATCH, USAGE
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab import runs
from labctl.core.runtimes.sim_script import SCRIPT_FILE, read_script
from labctl.core.simlab.simulation import Simulation
from tools.harness.forked import ROOT

UP_COMMAND = "up --runtime sim --seed 7 --dynamic"
COMMANDS = (
    UP_COMMAND,
    "do 'create /a 1' 'create -e /b 2' 'create -e /c 3'",
    "delay 2-1 30ms±20ms --for 9s",
    "pause leader --for 14s",
    "recipe lock --bad --clients 4",
    "do --async --session-timeout 4s --hold 1s 'create -e /e 1'",
    "load --background --rate 10 --for 2s",
    "wait 6s",
    "disk 1 --fsync-delay 2s",
    "add 4",
    "crash 1 --torn-tail",
    "heal --all",
    "start 1 --level wire",
    "chaos --for 6s --every 2s",
)


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path / "home"))
    monkeypatch.setenv("LABCTL_LANG", "en")
    return tmp_path / "home/labs/default"


@pytest.fixture
def replayed(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    verbs = []
    replay = Simulation._replay

    def counting_replay(simulation, command_name):
        verbs.append(command_name.args[0])
        return replay(simulation, command_name)

    monkeypatch.setattr(Simulation, "_replay", counting_replay)
    return verbs


def run_commands(*lines: str, code: int = 0) -> None:
    """Run commands as a terminal does: nothing stays in memory between them."""
    for line in lines:
        assert run_command_line(shlex.split(line), Caller()).code == code, line


def recording(folder: Path) -> list[bytes]:
    return [path.read_bytes() for path in sorted(folder.glob("**/*.jsonl"))]


@pytest.mark.slow
def test_sandbox_checkpoints_and_replay_give_identical_recordings(folder: Path) -> None:
    run_commands(*COMMANDS)
    recorded_events = recording(folder)
    with Sandbox() as sandbox:
        for line in COMMANDS:
            sandbox.run(line)
            sandbox.run("tree")  # looking changes nothing
        assert recording(sandbox.folder) == recorded_events
    for path in folder.glob("sim/*.snapshot"):
        path.unlink()
    other_env = {**os.environ, "PYTHONHASHSEED": "99", "TZ": "Asia/Shanghai"}
    command = [sys.executable, "-m", "labctl", "tree"]
    process = subprocess.run(
        command, env=other_env, cwd=ROOT, capture_output=True, check=True
    )
    assert not process.stderr
    assert recording(folder) == recorded_events


def test_simulated_lab_opens_no_socket_and_starts_no_process(
    folder: Path, monkeypatch
) -> None:
    monkeypatch.setattr(socket, "socket", None)
    monkeypatch.setattr(subprocess.Popen, "__init__", None)
    run_commands(
        UP_COMMAND, "do --async 'create /a 1'", "pause 1 --for 1s", "kill 2", "status"
    )
    run_commands("down --yes")
    assert [path.name for path in folder.parents[1].iterdir()] == ["runs"]


def test_undo_restores_the_exact_previous_state(folder: Path) -> None:
    run_commands(UP_COMMAND, "do 'create /a 1'")
    before = recording(folder)
    run_commands("kill leader")
    after = recording(folder)
    run_commands("status", "add 4", "sessions", "hold 1-3", "undo 3")
    assert list(filter(None, recording(folder))) == before
    run_commands("kill leader")
    assert list(filter(None, recording(folder))) == after
    run_commands("undo 3", code=NO_MATCH)


def test_checkpoint_avoids_a_replay_unless_the_lab_was_copied(folder, replayed) -> None:
    run_commands(UP_COMMAND, "kill 1", "start 1", "kill 2", "undo")
    assert replayed == []
    shutil.copytree(folder.rename(folder.with_name("original")), folder)
    run_commands("tree", "tree")
    assert replayed == ["up", "kill", "start"]


@pytest.mark.system
@pytest.mark.usefixtures("folder")
def test_large_lab_gets_a_checkpoint_too(replayed):
    run_commands("up --runtime sim --nodes 21 --yes", "kill 1")
    assert replayed == []


@pytest.mark.usefixtures("folder")
@pytest.mark.parametrize("function", ["dump_machine", "load_machine"])
def test_failing_checkpoint_only_costs_a_replay(replayed, monkeypatch, function):
    monkeypatch.setattr(f"simulator.lab.pickling.{function}", lambda _: 1 / 0)
    run_commands(UP_COMMAND, "kill 1")
    assert replayed == ["up"]


def test_down_replays_nothing_and_records_whom_it_killed(folder, replayed):
    run_commands(UP_COMMAND, "kill 1", "load --background")  # so no checkpoint is saved
    run_commands("down --yes")
    assert replayed == []
    *_, command, first, second = runs.load(runs.saved_paths()[0]).records
    assert (command.event.verb, first.event.sid, second.event.sid) == ("down", 2, 3)
    assert not folder.exists()


def test_hint_for_a_damaged_lab_json_removes_that_lab(folder, capsys):
    run_commands(f"{UP_COMMAND} --lab other")
    path = folder.with_name("other") / "lab.json"
    path.write_text("{bad")
    run_commands("down --yes --lab other", code=ENVIRONMENT)
    path.rename(path.with_name("renamed"))
    run_commands(capsys.readouterr().err.rpartition("labctl")[2] + " --yes")
    assert [left.name for left in path.parent.iterdir()] == ["renamed"]


def test_down_that_cannot_save_the_recording_changes_nothing(folder):
    run_commands(UP_COMMAND, "kill 1")
    before = recording(folder), read_script(folder)
    runs.folder().write_text("a file in the folder's place")
    run_commands("down --yes", code=ENVIRONMENT)
    assert (recording(folder), read_script(folder)) == before


@pytest.mark.usefixtures("folder")
def test_source_edit_triggers_a_replay_and_reports_differences(monkeypatch, capsys):
    run_commands(UP_COMMAND, "do 'create /a 1'", "start 1")
    monkeypatch.setattr("labctl.core.simlab.checkpoint.loaded_source_ns", lambda: 0)
    monkeypatch.setattr("labctl.core.clients.endpoints.record_result", lambda *_: None)
    run_commands("tree")
    remark = capsys.readouterr().err
    assert "command 2 (do 'create /a 1') plays out differently" in remark
    assert "the code has changed" in remark
    run_commands(f"export {remark.split()[-1]} --format jsonl", "tree")
    stdout, stderr = capsys.readouterr()
    assert "ClientDid" in stdout
    assert not stderr


def test_interrupted_command_is_not_recorded(folder: Path, monkeypatch) -> None:
    def interrupt(*_: object, **__: object) -> None:
        raise KeyboardInterrupt

    run_commands(UP_COMMAND)
    before = recording(folder)
    monkeypatch.setattr("labctl.core.operations.kill_start.conclude", interrupt)
    run_commands("kill leader", code=INTERRUPTED)
    assert recording(folder) == before


def test_replay_does_not_need_the_original_input_files(tmp_path: Path) -> None:
    file = tmp_path / "lab.yaml"
    file.write_text("{apiVersion: labctl/v1, kind: Lab, nodes: 4, together: true}")
    with Sandbox() as sandbox:
        sandbox.run(["up", "-f", str(file)])
        file.unlink()
        sandbox.run("sh", stdin="create /typed 1\n")
        config = sandbox.folder / "n1/zoo.cfg"
        config.write_text(config.read_text().replace("initLimit=10", "initLimit=11"))
        sandbox.run("restart 1")
        before = recording(sandbox.folder)
        sandbox.run("kill 1")
        assert sandbox.run("undo").err == ""
        assert recording(sandbox.folder) == before
    assert b"/typed" in before[0]
    assert b'"init_limit":11' in before[1]


@pytest.mark.system(in_quick=["-1"])
@pytest.mark.parametrize(("bug", "code"), [("", 1), ("ephemerals-stay", 0)])
@pytest.mark.usefixtures("folder")
def test_planted_bug_is_observable_with_ordinary_commands(bug: str, code: int):
    run_commands(f"up --runtime sim --bug '{bug}'", "do 'create -e /e 1'")
    run_commands("do 'get /e'", code=code)


def test_rejected_commands_are_not_added_to_the_script(
    folder: Path, tmp_path: Path
) -> None:
    file = tmp_path / "lab.yaml"
    settings = {"jute.maxbuffer": 4096}
    lab = {"apiVersion": "labctl/v1", "kind": "Lab", "settings": settings}
    file.write_text(json.dumps(lab))
    run_commands(
        "up --runtime process --seed 1", f"{UP_COMMAND} --bug none", code=USAGE
    )
    run_commands(f"{UP_COMMAND} -f {file}", code=USAGE)
    assert not folder.exists()
    run_commands(UP_COMMAND, UP_COMMAND)
    run_commands("up --seed 8", code=CONFLICT)
    run_commands("kill 9", code=NO_MATCH)
    assert len(read_script(folder).commands) == 1
    run_commands("cut 1-2 --real", "limit 1 --cpus 0.5 --for 1s", code=USAGE)


def test_a_lab_whose_script_is_damaged_can_be_taken_down(folder: Path) -> None:
    run_commands(UP_COMMAND)
    (folder / SCRIPT_FILE).write_text("{")
    run_commands("kill 1", code=ENVIRONMENT)
    run_commands("down --yes", "why leader --run latest")


def test_sandbox_commands_never_block_indefinitely() -> None:
    with Sandbox(limit_s=5) as sandbox:
        sandbox.run("up")
        before = sandbox.records()
        assert sandbox.run("wait 24h").code == USAGE
        assert [sandbox.run(line).code for line in ("watch", "logs -f")] == [0, 0]
        assert sandbox.records() == before


@pytest.mark.system(in_quick=["stop"])
@pytest.mark.parametrize("end", ["stop", "kill", "crash", "restart", "wipe"])
def test_stopping_a_paused_node_clears_the_pause(end: str) -> None:
    with Sandbox() as sandbox:
        for line in ("up", "pause 1", f"{end} 1"):
            assert sandbox.run(line).code == 0
        assert "labctl heal" not in sandbox.run("start 1").out


@pytest.mark.system(in_quick=["do*"])
@pytest.mark.parametrize("command", ["do --client A 'get /'", "step 0", "hold 1-2"])
def test_undo_leaves_no_file_of_the_undone_command(command) -> None:
    def files():
        paths = (path for path in sandbox.folder.rglob("*") if path.is_file())
        return {path for path in paths if "sim" not in path.parts}

    with Sandbox() as sandbox:
        sandbox.run("up")
        before = files()
        assert sandbox.run(command).code == 0
        assert sandbox.run("undo").err == ""
        assert files() == before


def test_list_of_labs_gives_a_simulated_lab_no_address():
    with Sandbox() as sandbox:
        sandbox.run("up")
        _, row = sandbox.run("ls").out.splitlines()
    assert row.split()[:3] == ["default", "sim", "3/3"]
    assert row.split()[-1] == "-"


def test_advice_for_a_missing_lab_creates_that_lab():
    with Sandbox() as sandbox:
        assert "labctl up --lab other creates" in sandbox.run("status --lab other").err
