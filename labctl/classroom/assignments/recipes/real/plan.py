"""A run as plain data, for another process."""

from typing import NamedTuple

from labctl.classroom.assignments.recipes.actions import REPLIED, RESUME, Input
from labctl.classroom.assignments.recipes.scenarios import Scenario
from labctl.classroom.assignments.recipes.search import Run
from labctl.classroom.assignments.recipes.specs import ADMIN, Act
from labctl.classroom.assignments.recipes.world import act_of


class Cue(NamedTuple):
    """One step of a run."""

    name: str
    move: str
    input: Input
    is_held: bool  # after it, its thread waits for a later cue
    repeats: int
    act: Act  # as the search judged it


class Plan(NamedTuple):
    """A run of a recipe."""

    recipe: str
    scenario: Scenario
    names: tuple[str, ...]  # of the student's clients
    cues: tuple[Cue, ...]


class Outcome(NamedTuple):
    """What real clients did with a plan."""

    harm: str | None  # the kind of the violation, if there was one
    params: dict[str, object]  # of its text
    followed: bool  # every step happened as planned


def plan_of(recipe: str, run: Run) -> Plan:
    """Return the plan that repeats a run."""
    cues = []
    for index, step in enumerate(run.steps):
        later = (
            other.action.kind
            for other in run.steps[index + 1 :]
            if other.name == step.name
            and other.action.kind
            and other.action.thread == step.action.thread
        )
        is_held = next(later, None) in (REPLIED, RESUME)
        act = act_of(step.tree, step.client, step.action)
        cues.append(Cue(step.name, step.move, step.input, is_held, step.repeats, act))
    names = (client.point.name for client in run.end.clients)
    return Plan(
        recipe, run.scenario, tuple(n for n in names if n != ADMIN), tuple(cues)
    )
