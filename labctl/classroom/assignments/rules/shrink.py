"""Delta debugging: drops commands as long as the same kind of failure remains."""

from collections.abc import Callable
from contextlib import closing
from functools import partial

from labctl.base.errors import LabError
from labctl.base.usercode.rules import StudentRules
from labctl.classroom.assignments.rules.trial import Trial, TrialLabs

_TRIALS_MAX = 40
_SHORT_SCRIPT_LENGTH = 12  # commands; from here on they are dropped one by one


def shrink(student: StudentRules, trial: Trial) -> Trial:
    """Return a failing trial with as few commands as could be found."""
    with closing(TrialLabs()) as labs:
        return drop_commands(trial, partial(_try_commands, labs, student))


def drop_commands(trial: Trial, play: Callable[[tuple[str, ...]], Trial]) -> Trial:
    """Shrink a failing trial; `play` tries a list of commands."""
    assert trial.harm is not None
    kind = trial.harm.kind
    tried_commands = {trial.commands}
    size = 3 if len(trial.played) > _SHORT_SCRIPT_LENGTH else 1
    while True:
        length = len(trial.played)
        start = length - size
        while start >= 1 and len(tried_commands) <= _TRIALS_MAX:  # `up` stays
            fewer_commands = trial.commands[:start] + trial.commands[start + size :]
            if fewer_commands not in tried_commands:
                tried_commands.add(fewer_commands)
                shorter = play(fewer_commands)
                fails_same_way = shorter.harm is not None and shorter.harm.kind == kind
                if fails_same_way and len(shorter.played) < len(trial.played):
                    trial = shorter
            start = min(start, len(trial.played)) - size
        if size == 1 and len(trial.played) == length:
            return trial
        size = 1


def _try_commands(
    labs: TrialLabs, student: StudentRules, commands: tuple[str, ...]
) -> Trial:
    """Play a shortened command list; a LabError counts as not reproducing the bug."""
    try:
        return labs.play(student, commands)
    except LabError:
        return Trial((), None)
