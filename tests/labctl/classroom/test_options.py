"""A command with other parameters is another change, unless they are harmless."""

import shlex

import pytest

from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.journal import CommandGiven
from labctl.classroom.scoring import options
from labctl.classroom.scoring.changes import recorded_changes
from labctl.classroom.scoring.comparison import compare
from labctl.classroom.scoring.fit import Criteria
from labctl.classroom.scoring.plan import MODELS, plan
from labctl.core.events.recorder import read_events
from labctl.core.execution.declaration import all_commands
from labctl.core.execution.recorded import invocation_of
from labctl.core.execution.sandbox import Sandbox
from tests.support.messages import says
from tools.harness.ensemble import ROOT

ASYNC = "do --async 'create /a 1'"
NAMED = "do --client A 'create /a 1'; do --client B 'create /b 1'"
# The solution's commands, and a student's that differ in one parameter.
DIFFERENT = [
    ("up", "up --patient"),
    ("up --patient", "up"),
    ("up --dynamic", "up"),
    ("up --dynamic; add 4", "up --dynamic; add 4 --observer"),
    ("up; partition 2 / 1,3 --for 3s", "up; partition 2 / 1,3 --for 30s"),
    ("up; pause 1 --for 3s", "up; pause 1 --for 4s"),
    ("up; pause 1", "up; pause 1 --for 4s"),
    ("up; kill 1", "up; crash 1 --torn-tail"),
    ("up; wipe 1 --out-of-model", "up; wipe 1 --what log --out-of-model"),
    ("up; restart 1,3", "up; restart 1,3 --rolling"),
    ("up; delay 1-2 100ms", "up; delay 1-2 100ms+-50ms"),
    ("up; hold 1-2 --from ACK", "up; hold 1-2 --from COMMIT"),
    ("up; cut 1-2 --lose ACK --out-of-model", "up; cut 1-2 --lose PING --out-of-model"),
    ("up; cut clients --lose reply", "up; cut clients --lose reply --count 2"),
    ("up; cut clients --lose reply", "up; cut clients --lose reply --skip 1"),
    ("up; cut clients --lose reply", "up; cut clients --lose reply --op read"),
    ("up; cut clients --lose reply", "up; cut clients --lose reply --path /a"),
    ("up; hold clients", "up; hold clients --messages replies"),
    ("up; hold clients", "up; cut clients"),
    ("up; cut 1-3; cut '3->2'; heal f1", "up; cut 1-3; cut '3->2'; heal f2"),
    ("up; cut 1-3; cut '3->2'; heal 1-3", "up; cut 1-3; cut '3->2'; heal --all"),
    (f"up; {NAMED}; expire client:A", f"up; {NAMED}; expire client:B"),
    (f"up; {NAMED}; disconnect client:A", f"up; {NAMED}; disconnect client:A --crash"),
    ("up; do --client A 'create /a 1'", "up; do --client B 'create /a 1'"),
    (f"up; {NAMED}", f"up; {NAMED} --session-timeout 30s"),
    ("up; do 'create -e /a 1'", "up; do 'create /a 1'"),
    ("up; do 'create /a 1'", "up; do 'create -e /a 1'"),
    ("up; do 'create /a 1' 'set /a 2 0'", "up; do 'create /a 1' 'set /a 2'"),
    (f"up; {ASYNC}", f"up; {ASYNC} --session-timeout 20s"),
    (f"up; {ASYNC}", f"up; {ASYNC} --hold 1m"),
    (f"up; {ASYNC}", f"up; {ASYNC} --later"),
    (f"up; {ASYNC}", f"up; {ASYNC} --after 2s"),
]
EQUAL = [
    ("up", "up --dynamic --seed 5"),
    ("up; partition 2 / 1,3 --for 3s", "up; partition leader / rest --for 3000ms"),
    ("up; kill 1", "up; crash 1 --lose-unsynced"),
    ("up; delay 1-2 1s", "up; delay 2-1 1000ms"),
    ("up; hold 1-3 --from fle", "up; hold 1-3 --from NOTIFICATION"),
    ("up; cut clients --lose reply --op write", "up; cut clients --lose reply"),
    ("up; cut 1-3; cut '3->2'; heal f1", "up; cut 1-3; cut '3->2'; heal 3-1"),
    ("up; cut 1-3; heal f1", "up; cut 1-3; heal --all"),
    ("up; do 'create /a 1'", "up; do --client A 'create /a 1'"),
    ("up; do 'create /a 1'", "up; do --session-timeout 5s 'create /a 1'"),
    ("up; do 'create /a 1' 'set /a 2'", "up; do 'create /a 1' 'set /a 2 0'"),
    (
        "up; do 'create /a 1'; do 'set /a 2'; do 'set /a 3 1'",
        "up; do 'create /a 1' 'set /a 2' 'set /a 3 1'",
    ),
    (f"up; {ASYNC} --hold 10s", f"up; {ASYNC} --session-timeout 10000ms"),
]


def commands(script):
    return [shlex.split(line) for line in script.split("; ")]


def changes_of(script):
    with ScriptedLab(seed=1) as lab:
        for args in commands(script):
            lab.note(CommandGiven(tuple(args)))
            lab.try_run(args)
        return recorded_changes(lab.records)


def fulfils(changes, solution, *, compares_options=True):
    tasks = plan([["labctl", *args] for args in commands(solution)], is_own=True)
    criteria = Criteria([], [], has_answers=True, compares_options=compares_options)
    comparison = compare(tasks, changes, criteria, 0)
    return not (comparison.mismatch or comparison.pending)


@pytest.mark.slow
@pytest.mark.parametrize(("solution", "script"), DIFFERENT)
def test_another_parameter_is_another_change(solution, script):
    changes = changes_of(script)
    assert fulfils(changes, script)
    assert not fulfils(changes, solution)


@pytest.mark.slow
@pytest.mark.parametrize(("solution", "script"), EQUAL)
def test_harmless_parameter_or_another_spelling_is_the_same_change(solution, script):
    assert fulfils(changes_of(script), solution)


def test_lab_with_a_planted_bug_is_not_the_lab_that_a_step_asks_about():
    with Sandbox() as sandbox:
        sandbox.run("ex start kill-leader")
        output = sandbox.run("up --bug ephemerals-stay").out
    assert '"up --nodes 3 --bug ephemerals-stay" is not what this step' in output


@pytest.mark.parametrize(
    ("settings", "is_same_lab"),
    [
        ('{group.1: "1:2:3", weight.1: 3}', False),
        ("{tickTime: 200}", False),
        ("{syncLimit: 1800}", False),
        ("{tickTime: 2000, autopurge.snapRetainCount: 5}", True),
    ],
)
def test_settings_of_a_lab_file_are_compared(tmp_path, settings, is_same_lab):
    file = tmp_path / "lab.yaml"
    file.write_text(f"{{apiVersion: labctl/v1, kind: Lab, settings: {settings}}}")
    changes = changes_of(f"up -f {file.as_posix()}")
    assert fulfils(changes, "up") == is_same_lab


@pytest.mark.system(in_quick=["--"])
@pytest.mark.parametrize(
    ("old", "new", "keys"),
    [
        ("", "", ""),
        (
            "initLimit=10",
            "initLimit=10\ngroup.1=1:2:3\nweight.1=3",
            "group.1, weight.1",
        ),
        ("tickTime=2000", "", "tickTime"),
        ("server.1=", "server.4=", "server.2, server.3, server.4"),
    ],
)
def test_own_config_files_are_compared_also_after_a_replay(tmp_path, old, new, keys):
    for sid in (1, 2, 3):
        text = (ROOT / f"conf/zoo_sample{sid}.cfg").read_text().replace(old, new)
        my_id = 4 if sid == 1 and "server.4" in new else sid
        (tmp_path / f"zoo{my_id}.cfg").write_text(text.replace("data1", f"data{my_id}"))
    with Sandbox() as sandbox:
        sandbox.run("ex start kill-leader")
        output = sandbox.run(["up", "--config", str(tmp_path / "zoo*.cfg")]).out
        for path in tmp_path.glob("zoo*.cfg"):
            path.unlink()
        sandbox.run("kill 2,3")
        assert sandbox.run("undo").code == 0
        (opened,) = read_events(sandbox.folder, "LabOpened")
    assert ", ".join(opened.event.custom_settings) == keys
    assert says(output, "blocked.means") == bool(keys)
    assert (f"(zoo.cfg: {keys})" in output) == bool(keys)


def test_earlier_attempts_ignore_options():
    changes = changes_of("up --patient; pause 1 --for 4s")
    assert not fulfils(changes, "up; pause 1")
    assert fulfils(changes, "up; pause 1", compares_options=False)


def test_flags_of_a_request_in_the_shell_are_not_held_against_it():
    with ScriptedLab(seed=1) as lab:
        lab.try_run(["up"])
        lab.try_run(["sh"], "create -e /a 1\n")
        assert fulfils(recorded_changes(lab.records), "up; do 'create -e /a 1'")


def test_every_parameter_is_listed_as_ignored_or_has_a_case_here():
    """A new option must reach the recording, or no student could ever match it."""
    scripts = [script for pair in DIFFERENT for script in pair]
    tried = {
        name
        for script in scripts
        for args in commands(script)
        for name in invocation_of(args).given
    }
    declared = {
        param.name
        for name, model in MODELS.items()
        for param in all_commands()[name].params
        if not model.is_passive
    }
    ignored = options.HARMLESS | options.COMPARED_BY_EFFECT
    only_in_the_journal = {"bug", "rules", "election", "replication"}
    assert declared - ignored - tried == only_in_the_journal
    assert ignored - declared == set()
