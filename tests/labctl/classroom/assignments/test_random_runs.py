"""The random runs of an election's and a Zab's check, and `--search-from`."""

import json
import re
from dataclasses import replace
from pathlib import Path

import pytest

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.election import track as election
from labctl.classroom.assignments.replication import track as replication
from labctl.classroom.assignments.replication.scenarios import CATCH_UP, CHANGE_LEADERS
from labctl.classroom.assignments.staged.scenario import scenario
from labctl.classroom.assignments.staged.tape import Recorder
from labctl.classroom.assignments.track import no_progress
from labctl.core.execution.sandbox import Sandbox
from tests.labctl.classroom.assignments import elections, replications
from tests.support.messages import says
from tests.support.seeds import fresh_seeds

FILE = "mine.py"
CHECKS = {"election": election.CHECK, "replication": replication.CHECK}
RIGHT = {"election": elections.RIGHT, "replication": replications.RIGHT}
# It passes every fixed run.
CONNECTED = replications.WRONG["majority-of-connected"].source
# Each of these passes the fixed runs, and once passed the random ones too.
RARELY_WRONG = {
    "replication: the leader forgets its own promise": replications.edited(
        "{lab.me: lab.accepted_epoch}", "{lab.me: lab.current_epoch}"
    ),
    "replication: only a fresh promise makes a voter": replications.edited(
        'if self.phase != "discovery":',
        "self.promised |= {sid} if current_epoch != -1 and self.followers else set()\n"
        '        if self.phase != "discovery":',
        "last >= txn.zxid]",
        "last >= txn.zxid and sid in self.promised]",
    ),
    "replication: writes fail when the majority leaves": replications.edited(
        "self.on_disk.pop(sid, None)",
        "self.on_disk.pop(sid, None)\n"
        "        if not self.is_majority({self.lab.me, *self.followers}):\n"
        "            self.outstanding.clear()",
    ),
    "replication: the disk never goes back": replications.ZAB.replace(
        "self.durable = zxid", "self.durable = max(self.durable, zxid)"
    ),
    "election: only the counter of a zxid counts": elections.edited(
        elections.RANK, "(vote.peer_epoch, vote.zxid & 0xFFFFFFFF, vote.leader)"
    ),
    "election: it repeats its vote only to the silent": elections.edited(
        'self.broadcast()\n            self.lab.set_timer("resend", 400)',
        "for sid in {*self.lab.voters} - {*self.ballots, *self.settled}:\n"
        "                self.lab.send(sid, self.round, self.vote)\n"
        '            self.lab.set_timer("resend", 400)',
    ),
    "election: it gives up repeating its vote": elections.edited(
        'self.broadcast()\n            self.lab.set_timer("resend", 400)',
        "self.broadcast()\n            self.tries += 1\n"
        '            if self.tries < 20: self.lab.set_timer("resend", 400)',
        "self.mine =",
        "self.tries = 0; self.mine =",
    ),
}


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with Sandbox() as sandbox:
        yield sandbox


@pytest.mark.parametrize("check", CHECKS.values(), ids=CHECKS)
def test_each_stage_has_random_runs(check):
    runs = check.scenarios()
    assert {run.stage for run in runs if run.generator} == {*check.stages}
    assert len({run.name for run in runs}) == len(runs)


@pytest.mark.system
@pytest.mark.parametrize(
    ("part", "design"), [("election", "like-raft"), ("replication", "always-snap")]
)
def test_grader_repeats_a_random_run_from_its_tape(part, design):
    check = CHECKS[part]
    stage = check.stages[2]
    check = replace(check, fixed_runs=(), seeds={stage: check.seeds[stage][:1]})
    report = check.check(Source(RIGHT[part][design], FILE), no_progress)
    answers = json.loads(json.dumps(report.answers))
    assert check.replay(answers, no_progress).stages == check.stages
    (tape,) = answers.values()
    del tape["calls"][len(tape["calls"]) // 2 :]
    assert check.replay(answers, no_progress).stages == check.stages[:2]


@pytest.mark.full
@pytest.mark.parametrize("name", RARELY_WRONG)
def test_chosen_seeds_find_a_rare_mistake_in_a_stage_with_points(name):
    check = CHECKS[name.partition(":")[0]]
    source = Source(RARELY_WRONG[name], FILE)
    runs = (r for r in check.scenarios() if r.generator and r.stage != check.stages[-1])
    assert any(check.runs.play(source, run).trial.harm for run in runs)


@pytest.mark.full
@pytest.mark.parametrize("seed", [1000, *fresh_seeds(20)])
@pytest.mark.parametrize("part", CHECKS)
def test_right_files_survive_other_seeds(part, seed):
    check = CHECKS[part]
    run = check.random_run(check.stages[-2], seed)
    for name, text in RIGHT[part].items():
        assert check.runs.play(Source(text, FILE), run).trial.harm is None, name


@pytest.mark.full
@pytest.mark.parametrize(
    "name",
    [
        "the old leader has a write of its own",
        "a follower has a newer epoch",
        "a promise is repeated",
        "a leader offers an older epoch",
    ],
)
def test_random_run_of_an_early_stage_ends_at_a_situation_of_stage_four(name):
    (fixed,) = (run for run in replication.CHECK.fixed_runs if run.name == name)
    source = Source(replications.UNFINISHED[3], FILE)
    for stage, passes in ((CATCH_UP, True), (CHANGE_LEADERS, False)):
        run = scenario(stage, name, *fixed.commands)._replace(seed=1)
        assert (replication.RUNS.play(source, run).trial.harm is None) == passes


@pytest.mark.full
@pytest.mark.usefixtures("no_random_runs")
def test_long_search_says_how_to_repeat_its_failure_and_costs_no_points(sandbox):
    Path(FILE).write_text(CONNECTED, encoding="utf-8")
    sandbox.run("ex start write-zab --student Ann")
    found = sandbox.run(f"code check {FILE} --search-from 1000")
    assert found.code == 1
    assert says(found.out, "replication.broken.commit-early")
    (command,) = re.findall(rf"code check {FILE} --search-from \d+", found.out)
    assert sandbox.run(command).out == found.out
    assert says(sandbox.run("ex check").out, "ex.sum", score=0, most=20)


@pytest.mark.slow
def test_follower_may_refuse_an_older_leader_for_minutes():
    commands = (
        'up --nodes 5 --patient; hold "5->*" --from LEADERINFO; kill 3,4; restart 5',
        "kill 5; heal --all; start 3,4 --together; start 5; wait 300s; wait 300s",
    )
    recorder = Recorder(replication.RUNS.load)
    run = scenario(CHANGE_LEADERS, "an older leader", *commands)
    trial = replication.RUNS.play(Source(replications.ZAB, FILE), run, recorder).trial
    assert trial.harm is None
    assert sum(call.method == "on_leaderinfo" for call in recorder.calls) > 500


def test_long_search_of_another_assignment_is_refused(sandbox):
    sandbox.run("code new lock")
    result = sandbox.run("code check lock.py --search-from 1")
    assert result.code == 2
    assert "only for server-election and server-replication" in result.err
