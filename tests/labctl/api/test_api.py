"""The Python API, and a command that is added by one declaration."""

import json
import re
import runpy
import subprocess
import sys
from contextlib import closing
from types import SimpleNamespace

import pytest

from labctl import Lab, LabError
from labctl.api.lab import _command_line
from labctl.base.errors import NO_MATCH, USAGE
from labctl.classroom.attempts import submission
from labctl.classroom.exercises import library
from labctl.classroom.grader.rerun import rerun
from labctl.core.execution.declaration import all_commands
from labctl.core.execution.sandbox import Sandbox
from labctl.site.tab import Tab
from tests.labctl.site.test_tab import ask, run_command
from tests.support.messages import wording

SITECUSTOMIZE_SOURCE = """
from labctl.cli.commands.common import Targets
from labctl.core.execution.declaration import Access, command, register

@command("labctl zap leader", topic="faults", access=Access.CHANGE)
def zap(ctx, targets: Targets):
    from labctl.core.operations import kill_start as change

    with ctx.changing() as lab:
        change.kill(lab, targets)

register([zap])  # as `load` does for the modules of labctl.cli.commands
"""


def test_lab_returns_typed_results_and_prints_nothing(capfd):
    with Lab(nodes=3, runtime="sim", seed=7) as lab:
        assert "n2" in str(lab.kill(2))
        assert lab.leader == 3
        assert lab.status().nodes[2].state == "DOWN"
        assert "n3" in str(lab.why())
        assert lab.do("create /a 1", "get /a")[1].value == "1"
        assert "<svg" in lab._repr_svg_()
        with pytest.raises(LabError, match="9") as caught:
            lab.kill(9)
        assert caught.value.code == NO_MATCH
        with pytest.raises(LabError, match="needs real servers"):
            lab.kill(1, wait=False)
    with pytest.raises(LabError, match="not open") as caught:
        lab.status()
    assert caught.value.code == USAGE
    assert capfd.readouterr() == ("", "")


@pytest.mark.system
def test_process_lab_works_when_the_caller_has_its_own_node_module(tmp_path):
    (tmp_path / "node.py").write_text("MINE = True\n")
    program = (
        "import node\nfrom labctl import Lab\n"
        "with Lab(runtime='process') as lab:\n"
        "    lab.kill('leader')\n"
        "    print(node.MINE, lab.leader)\n"
    )
    command = [sys.executable, "-c", program]
    assert subprocess.check_output(command, cwd=tmp_path, text=True) == "True 3\n"


@pytest.fixture
def zap(tmp_path, monkeypatch):
    """Declare a test command `zap`, in this process and in its subprocesses."""
    folder = tmp_path / "site"
    folder.mkdir()
    (folder / "sitecustomize.py").write_text(SITECUSTOMIZE_SOURCE)
    monkeypatch.setenv("PYTHONPATH", str(folder))
    runpy.run_path(str(folder / "sitecustomize.py"))
    yield
    del all_commands()["zap"]


@pytest.mark.system
@pytest.mark.usefixtures("zap")
def test_new_command_works_in_the_api_and_with_undo():
    with Lab() as lab:
        lab.run("zap", "leader")
        lab.start()
        lab.undo()  # this replays `zap`
        assert (lab.leader, lab.status().nodes[2].up) == (3, False)


@pytest.mark.system
@pytest.mark.usefixtures("zap")
def test_newly_added_command_works_from_the_cli(tmp_path, monkeypatch):
    monkeypatch.setenv("LABCTL_HOME", str(tmp_path))
    with Sandbox(home=tmp_path) as sandbox:
        sandbox.run("up")
    command = [sys.executable, "-m", "labctl", "zap", "leader", "--json"]
    assert json.loads(subprocess.check_output(command))["status"]["leader"] == 3


@pytest.mark.usefixtures("zap")
def test_newly_added_command_works_in_a_shared_link(tmp_path):
    with closing(Tab(tmp_path / "tab")) as tab:
        ask(tab, "follow", link="seed=7&do=up&do=zap+leader")
        assert '"leader": 3' in run_command(tab, "status -o json")


@pytest.mark.system
@pytest.mark.usefixtures("zap")
def test_new_command_is_recorded_from_the_command_line_and_rerun(tmp_path):
    file = tmp_path / "work.sub.gz"
    with Sandbox() as sandbox:
        for line in ("ex start kill-leader", "ex predict 3", "up -y", "zap leader -y"):
            sandbox.run(line)
        sandbox.run("ex check")
        sandbox.run(["ex", "submit", "-o", str(file)])
        grades = [
            sandbox.run(f"grade {file} --json {flag}").out for flag in ("", "--rerun")
        ]
    first, second = (re.findall(r'"score": ([\d.]+)', grade) for grade in grades)
    assert first == second != []
    work = submission.read(file)
    exercise = library.find("kill-leader")
    rerun_with_plugin = rerun(exercise, work.records, work.seed, 5)
    assert rerun_with_plugin.stopped is None
    assert rerun_with_plugin.marks.score > 0
    # The score comes from running `zap` again.
    all_commands()["zap"] = all_commands()["votes"]
    assert rerun(exercise, work.records, work.seed, 5).stopped is not None


@pytest.mark.system(in_quick=["set"])
@pytest.mark.parametrize("collection", [list, tuple, set])
def test_nodes_may_be_given_as_a_collection(collection):
    nodes = collection([1, 2])
    with Lab() as lab:
        assert list(lab.status(nodes).nodes) == [1, 2]
        lab.kill(nodes)
        assert list(lab.status("down").nodes) == [1, 2]
        lab.start(nodes)
        with lab.pause(nodes), pytest.raises(LabError):
            lab.kill(collection())
        assert list(lab.status("up").nodes) == [1, 2, 3]


@pytest.mark.system
def test_false_switches_an_option_off():
    with Lab(together=False) as lab:
        comment = f"# {wording('short.set.clientPort')}"
        assert comment in lab.run("config", 1).text
        assert comment not in lab.run("config", 1, comments=False).text
        assert lab.json("recipe", "lock", good=False, clients=2)["how"] == "bad"
        assert lab.run("status", verbose=False).text == lab.run("status").text


@pytest.mark.system
def test_relative_paths_start_where_the_caller_is_now(tmp_path, monkeypatch):
    with Lab() as lab:
        monkeypatch.chdir(tmp_path)
        lab.run("export", out="run.html")
        assert (tmp_path / "run.html").exists()


@pytest.mark.system
def test_output_is_plain_text_in_a_notebook(monkeypatch):
    monkeypatch.setenv("FORCE_COLOR", "1")  # as Jupyter's kernel does
    with Lab() as lab:
        output = lab.kill(2)
    shown = []
    output._repr_pretty_(SimpleNamespace(text=shown.append), False)
    assert shown == [output.text.rstrip("\n")]
    assert "n3" in output.text
    assert "\x1b" not in output.text


def test_heal_takes_all_as_a_word_or_as_a_keyword():
    as_word = _command_line("heal", ["--all"], {})
    assert (
        as_word == _command_line("heal", [], {"all": True}) == ["heal", "--all", "--"]
    )
