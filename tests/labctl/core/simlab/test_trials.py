"""A trial or a mute command saves work, and still runs as any other lab does."""

import pytest

from labctl.base.console.roles import Role
from labctl.core.execution.sandbox import Sandbox
from labctl.core.runtimes.sim_script import SCRIPT_FILE

CHANGES = (
    "up --dynamic",
    'do --client A "create -e /lock 1"',
    "pause leader",
    "resume all",  # it reads the recording in the middle of the command
    "add 4",
    "cut clients --lose reply",
    'do "create /a 1"',
    "heal --all",
    "crash leader",
)
QUESTIONS = ("status", "why", "votes", "log", "sessions")


def run(lines, *, is_trial=False, mute=False):
    """Return each command's exit code and output, and the recording."""
    with Sandbox() as box:
        box.is_trial = is_trial
        box.muted_roles = frozenset({Role.NEXT_STEP})  # a trial suggests nothing
        results = []
        for line in lines:
            code, out, err, _ = box.run(line, mute=mute)
            results.append((line, code, (out + err).replace(str(box.home), "")))
        return results, list(map(repr, box.records()))


@pytest.mark.system
def test_trial_prints_and_records_what_another_lab_does():
    lines = [line for change in CHANGES for line in (change, *QUESTIONS)]
    assert run(lines, is_trial=True) == run(lines)


def test_mute_commands_have_the_same_exit_codes_and_events():
    mute_results, mute_records = run(CHANGES, mute=True)
    results, records = run(CHANGES)
    assert mute_records == records
    assert [code for _, code, _ in mute_results] == [code for _, code, _ in results]


def test_trial_writes_its_state_only_for_a_command_that_reads_it():
    with Sandbox() as box:
        box.is_trial = True
        assert box.run("up").code == box.run("kill 2").code == 0
        assert not (box.folder / SCRIPT_FILE).exists()
        assert list(box.folder.glob("n*/events.jsonl")) == []
        assert box.run("logs 2").code == 0
        assert "stopped n1, n3" in " ".join(box.run("down --yes -v").out.split())
