"""The election and Zab as subjects of mutation, with more seeds than their checks."""

from functools import partial

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.election import track as election
from labctl.classroom.assignments.replication import track as replication
from labctl.classroom.assignments.staged.tape import Recorder
from node.usercode.runner import CodeFailure
from tests.labctl.classroom.assignments import elections, replications
from tests.mutation.assignments.search import Played, Subject

_FILE = "mutant.py"


def _subject(check, right, names):
    def random_run(seed):
        return check.random_run(check.stages[-2 if seed % 5 else -1], seed)

    return Subject(
        designs={name: right[name] for name in names},
        check_runs=check.scenarios(),
        random_run=random_run,
        play=partial(_play, check.runs),
        repeats=partial(_repeats, check.runs.load.program_class),
        shorten=partial(_shorten, check.runs),
    )


def _play(runs, text, scenario):
    servers = []

    class LoggedCode(runs.load):
        def __init__(self, reference, me, voters):
            super().__init__(reference, me, voters)
            self.log = []
            servers.append((me, voters, self.log))

        def call(self, *call):
            actions = super().call(*call)
            self.log.append((call, _without_lines(actions)))
            return actions

    harm = runs.play(Source(text, _FILE), scenario, Recorder(LoggedCode)).trial.harm
    return Played(harm.kind if harm else "", servers)


def _repeats(program_class, text, servers):
    for me, voters, log in servers:
        code = program_class(text, _FILE, me, voters)
        try:
            if any(_without_lines(code.call(*call)) != done for call, done in log):
                return False
        except CodeFailure:
            return False
    return True


def _without_lines(actions):
    return [(action.name, action.args) for action in actions]


def _shorten(runs, text, scenario):
    source = Source(text, _FILE)
    run = runs.shrink(source, scenario, runs.play(source, scenario))
    return f"{'; '.join(run.trial.commands)} (the file on {scenario.nodes or 'all'})"


ELECTION = _subject(
    election.CHECK, elections.RIGHT, ("backs-off", "like-raft", "ticking")
)
REPLICATION = _subject(replication.CHECK, replications.RIGHT, ("zab", "always-snap"))
