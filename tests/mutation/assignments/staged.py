"""Makes a subject of mutation from a track whose file runs inside the servers."""

from functools import partial

from labctl.assignments.staged.tape import Recorder
from labctl.usercode.source import Source
from node.usercode.runner import CodeFailure
from tests.mutation.assignments.search import Played, Subject

_FILE = "mutant.py"


def staged_subject(runs, **fields):
    """Return a `Subject`; `fields` are its designs and its runs."""
    return Subject(
        play=partial(_play, runs),
        repeats=partial(_repeats, runs.load.program_class),
        shorten=partial(_shorten, runs),
        **fields,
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
