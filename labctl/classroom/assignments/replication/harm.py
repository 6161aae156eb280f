"""Looks for a short run in which a broken property harms a client."""

from dataclasses import replace
from functools import partial

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.replication.scenarios import HARMFUL_RUNS
from labctl.classroom.assignments.replication.trial import RUNS, ReplicationRun, Runner
from labctl.classroom.assignments.staged.lab import CodeLab
from labctl.classroom.assignments.staged.scenario import Scenario, scenario

# These mistakes leave a gap or a stray txn in a log, which needs no further fault.
_HARMFUL_AS_THEY_ARE = (
    "wrong-diff",
    "wrong-trunc",
    "repair-skipped",
    "history-incomplete",
    "history-uncommitted",
    "history-unapplied",
    "proposal-skipped",
    "commit-unproposed",
    "txn-skipped",
)


def harmful_run(source: Source, failed: Scenario, kind: str) -> ReplicationRun | None:
    """Return a run with this kind of mistake and no other, which harms a client."""
    runs = replace(RUNS, run=partial(_play_until_harm, kind))
    if kind in _HARMFUL_AS_THEY_ARE:
        longer = failed._replace(commands=(*failed.commands, 'do "create /z 1"'))
        run = runs.play(source, longer)
        return runs.shrink(source, longer, run) if run.trial.harm else None
    for commands in HARMFUL_RUNS.get(kind, ()):
        attempt = scenario(failed.stage, kind, commands, nodes=failed.nodes)
        run = runs.play(source, attempt)
        if run.trial.harm:
            return run
    return None


def _play_until_harm(kind: str, lab: CodeLab, attempt: Scenario) -> ReplicationRun:
    runner = Runner(lab, attempt, tolerated=kind)
    for command in attempt.commands:
        runner.step(command)
        if runner.has_ended:  # harm might now come from a stage that is not written
            break
        if runner.violations and runner.harm():
            return runner.result(runner.harm())
    return runner.result(None)
