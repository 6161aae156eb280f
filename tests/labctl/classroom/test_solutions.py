"""Solutions that share a lab record what each would record in a lab of its own."""

from functools import cache

import pytest

from labctl.base.system import parallel
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises import library
from labctl.classroom.exercises.load import load
from labctl.classroom.solutions import perform_solution, perform_solutions

pytestmark = [
    pytest.mark.slow,
    # The test runner has threads of its own; these forks touch none of their locks.
    pytest.mark.filterwarnings("ignore:.*multi-threaded:DeprecationWarning"),
]

SEED = 2
FIRST_STEPS = {
    "idle": ("labctl up",),
    "client": ("labctl up", 'labctl do --async --later "create /a 1"'),
}
SECOND_STEPS = (
    ("labctl down", "labctl up --nodes 4"),
    ("labctl kill 1", "labctl wipe 1"),
    ("labctl kill 9",),
    ("labctl kill leader",),
)


def exercise_of(*solutions):
    base = load(library.path_of("kill-leader"))
    steps = [
        base.steps[0]._replace(id=f"step{number}", do=commands, solve=())
        for number, commands in enumerate(solutions)
    ]
    return base._replace(steps=tuple(steps))


@cache
def performed_alone(*solutions):
    if ("labctl kill 9",) in solutions:
        return None
    with ScriptedLab(SEED) as lab:
        return perform_solution(exercise_of(*solutions), SEED, lab)


@pytest.mark.parametrize("forks", [True, False])
@pytest.mark.parametrize("first", FIRST_STEPS.values(), ids=FIRST_STEPS)
def test_branches_do_not_affect_each_other(monkeypatch, first, forks):
    monkeypatch.setattr(parallel, "can_fork", lambda: forks)
    if forks:
        monkeypatch.setattr(ScriptedLab, "_cache_state", lambda _lab: False)
    solutions = [(first,), *((first, second) for second in SECOND_STEPS)]
    shared = perform_solutions([exercise_of(*steps) for steps in solutions], SEED)
    assert shared == [performed_alone(*steps) for steps in solutions]
