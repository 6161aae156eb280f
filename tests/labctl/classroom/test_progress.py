"""A step's command counts as done once it has run, however the exercise spells it."""

import shlex

import pytest

from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises import library
from labctl.classroom.scoring.plan import plan
from labctl.classroom.scoring.scenario import compare_with_listed_commands
from labctl.classroom.scoring.states import NO_LAB
from labctl.core.events.lab_events import VerbGiven
from labctl.core.execution.recorded import invocation_of

# Each runs after the ones above it, in one lab.
SPELLINGS = [
    "do create /a 1",
    "--lang zh do --node=1 'create /b'",
    "do 'set -v 0 /a \"two words\"' 'cat /a'",
    "do --client alice 'set /a 3'",
    "do --async --hold=2m 'create -e /c 1'",
    "call get /a",
    "recipe lock --clients=2",
    "-v kill n1",
    "start --together 1-1",
    "pause --for 1s 1",
    "clock 1 +30s",
    "restart 1 follower:2",
]


@pytest.mark.system
def test_each_command_fulfils_itself_and_nothing_else():
    with ScriptedLab(seed=1) as lab:
        lab.perform("labctl up")
        for spelling in SPELLINGS:
            line = f"labctl {spelling}"
            known_ids = {record.id for record in lab.records}
            lab.perform(line)
            records = [record for record in lab.records if record.id not in known_ids]
            assert pending(line, [], lab.records), line
            assert not pending(line, records, lab.records), line
            assert pending("labctl stop 2", records, lab.records), line


def pending(line, records, lab_records):
    step = library.find("kill-leader").steps[0]._replace(do=(line,))
    return compare_with_listed_commands(step, {}, records, lab_records).pending


@pytest.mark.parametrize(
    "line", ["sed kill 1", "labctl", "labctl kill --help", "labctl do 'get a'"]
)
def test_line_that_does_nothing_asks_for_no_change(line):
    tasks = plan([shlex.split(line)], is_own=True)
    assert [change for task in tasks for change in task.changes(NO_LAB)] == []


def test_recorded_options_are_read_as_they_were_given():
    event = VerbGiven("hold", ("2->1", "--from COMMIT", "--for 8s"), (1, 2))
    values = invocation_of(event.args).values
    assert (values["first_type"], values["duration"]) == ("COMMIT", "8s")


def test_invalid_stored_command_keeps_its_name():
    invocation = invocation_of(["kill", "--no-such-option"])
    assert (invocation.name, invocation.values) == ("kill", {})
