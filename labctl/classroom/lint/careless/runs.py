"""Plays the reference solution, and its mutants, in the simulator."""

import shlex
from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple, TypeVar

from labctl.base.errors import LabError
from labctl.classroom.attempts.obstacles import Obstacle, find_obstacle
from labctl.classroom.attempts.scripted_lab import ScriptedLab
from labctl.classroom.exercises.exercise import Exercise, Variables
from labctl.classroom.journal import StepBegan
from labctl.classroom.lint.careless.mutations import Line, Mutant
from labctl.classroom.scoring.marking import mark, replay_states, split
from labctl.classroom.solutions import Performance, perform_solution
from labctl.core.events.cluster_state import ClusterState, initial_state
from node.events.events import Record

Outcome = TypeVar("Outcome")

SEED = 1


class Run(NamedTuple):
    """Commands, and what the lab recorded."""

    lines: Sequence[Line]
    records: Sequence[Record]
    obstacle: Obstacle | None = None  # at the end of the mutated step
    is_advice_wrong: bool = False  # the obstacle's repair does not finish that step


class Reference(NamedTuple):
    """The run of an exercise's reference solution."""

    exercise: Exercise
    run: Run
    variables: Variables  # with the captured answers
    ends_ms: Sequence[float]  # when each command was over

    def command_of(self, record: Record) -> int:
        """Return the index of the command during which an event happened."""
        return bisect_left(self.ends_ms, record.at_ms)

    def cluster_before(self, position: int) -> ClusterState:
        """Return the lab's state before a command."""
        for before, record, _ in replay_states(self.run.records):
            if self.command_of(record) >= position:
                return before
        return initial_state((), ())


def play_reference(exercise: Exercise) -> Reference:
    """Run the solution's commands for the lab; LabError if the lab refuses them."""
    steps = [
        step if step.needs_lab else step._replace(do=(), solve=())
        for step in exercise.steps
    ]
    with ScriptedLab(SEED, is_trial=True) as lab:
        performance = perform_solution(exercise._replace(steps=tuple(steps)), SEED, lab)
    return reference_of(exercise, performance)


def reference_of(exercise: Exercise, performance: Performance) -> Reference:
    """Return the reference for a run with `SEED` in which only the lab was used."""
    commands, records = performance
    lines = [Line(item.step, item.text, index) for index, item in enumerate(commands)]
    ends_ms = [command.end_ms for command in commands]
    variables = dict(mark(exercise, records, SEED).variables)
    return Reference(exercise, Run(lines, records), variables, ends_ms)


def play_mutants(
    reference: Reference,
    mutants: Sequence[Mutant],
    judge: Callable[[Mutant, Run], Outcome],
) -> Iterator[Outcome]:
    """Run mutants of one position, and yield what `judge` makes of each."""
    exercise = reference.exercise
    position = mutants[0].position
    prefix = reference.run.lines[:position]
    step = reference.run.lines[position].step
    with ScriptedLab(SEED, is_trial=True) as lab:
        _play(lab, exercise, prefix, "")
        if not prefix or prefix[-1].step != step:
            lab.note(StepBegan(exercise.id, step, ""))
        mark(exercise, lab.records, SEED)  # fills the caches that all branches use

        def play(mutant: Mutant) -> Outcome:
            _play(lab, exercise, mutant.lines, step)
            records = lab.records
            obstacle = _obstacle(lab, records, exercise, step)
            repair = obstacle.repair if obstacle else ()  # a retry is the reference run
            advised = [Line(step, shlex.join(command)) for command in repair]
            later = _later_lines(reference, step, mutant)
            endings = list(lab.branches(end_with, list(filter(None, (advised, later)))))
            is_advice_wrong = bool(advised) and (
                step in mark(exercise, endings[0], SEED).unfinished_steps()
            )
            lines = [*prefix, *mutant.lines, *later]
            records = endings[-1] if later else records
            return judge(mutant, Run(lines, records, obstacle, is_advice_wrong))

        def end_with(lines: Sequence[Line]) -> list[Record]:
            _play(lab, exercise, lines, step)
            return lab.records

        yield from lab.branches(play, mutants)


def _obstacle(
    lab: ScriptedLab, records: list[Record], exercise: Exercise, step_id: str
) -> Obstacle | None:
    """Return what `ex check` would say, unless the step is done."""
    step = exercise.step(step_id)
    marks = mark(exercise, records, SEED)
    if marks.is_done(step):
        return None
    window = split(exercise, records)[step_id]
    obstacle = find_obstacle(step, window, marks, has_lab=lab.box.folder.exists())
    # Without a scenario, the listed commands are only a suggestion.
    is_promise = marks.scenarios[step_id].comparison is not None
    return obstacle if is_promise else obstacle._replace(repair=())


def _later_lines(reference: Reference, step_id: str, mutant: Mutant) -> list[Line]:
    """Return the commands of the later steps on which a mutant can have an effect."""
    steps = reference.exercise.steps
    later = []
    for step in steps[steps.index(reference.exercise.step(step_id)) + 1 :]:
        if step.starts_lab:
            break
        later.append(step)
    deserves_all = mutant.only_adds or mutant.is_reasonable
    while later and not later[-1].captures and not deserves_all:
        later.pop()
    step_ids = {step.id for step in later}
    return [line for line in reference.run.lines if line.step in step_ids]


def _play(
    lab: ScriptedLab, exercise: Exercise, lines: Sequence[Line], step: str
) -> None:
    for line in lines:
        if line.step != step:
            step = line.step
            lab.note(StepBegan(exercise.id, step, ""))
        with suppress(LabError):  # a student carries on after an error
            lab.try_run(shlex.split(line.text)[1:])
