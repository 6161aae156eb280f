"""Where a student stands in the current step.

The guide, the single `ex` commands and the browser's card all read a `StepStatus`.
"""

import os
from enum import Enum, auto
from functools import cached_property
from itertools import count

from labctl.base.console.console import Console
from labctl.base.i18n.quoting import join_command, lab_option
from labctl.classroom.attempts import attempt, evidence, journaling, storage
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.obstacles import Obstacle, find_obstacle
from labctl.classroom.exercises.exercise import Hint, Question, split_commands
from labctl.classroom.exercises.matching import TREE_WRITE, patterns_of
from labctl.classroom.journal import (
    HintTaken,
    PredictionLocked,
    SolutionShown,
    events_of,
)
from labctl.classroom.scoring.mark import Mark
from labctl.classroom.scoring.marking import Marks, Window, mark, split
from labctl.classroom.scoring.outside_work import outside_records, work_on
from labctl.classroom.scoring.plan import Command
from labctl.classroom.scoring.verdicts import can_come_true, is_action
from labctl.core.events.lab_events import LabOpened
from labctl.core.events.recording import parse, parse_merged
from labctl.core.events.routine import WRITE_STEPS
from labctl.core.execution.recorded import shell_invocation
from node.events.events import Record
from node.events.service_events import ReplicationCodeStep

_DOWN_COMMAND = "labctl down --yes"
_WRITE_EVENTS = {
    TREE_WRITE,
    *(it.__name__ for it in (*WRITE_STEPS, ReplicationCodeStep)),
}


class Action(Enum):
    """What a student should do next."""

    PREDICT = auto()  # answer the first open question
    RUN = auto()  # run the remaining commands
    SOLVE = auto()  # find the commands that reach the step's goal
    REPAIR = auto()  # run the commands that remove the obstacle
    RETRY = auto()  # begin the step again
    CHECK = auto()  # see the marks, which finishes the step
    ADVANCE = auto()  # go on to the next step


class StepStatus:
    """The current step of an attempt. The lab's events are read once, on first use."""

    def __init__(self, active: Attempt, console: Console) -> None:
        self.attempt = active
        self.exercise = active.exercise
        self.step = attempt.step_of(active)
        self.number = self.exercise.steps.index(self.step) + 1
        self.is_last = self.number == len(self.exercise.steps)
        self.journal = attempt.journal_of_step(active)
        locked = events_of(PredictionLocked, self.journal)
        self.predictions = {event.question: event.answer for event in locked}
        self.unanswered = [
            question
            for question in self.step.questions
            if question.id not in self.predictions
        ]
        taken = events_of(HintTaken, self.journal)
        self._hint_numbers = {event.number for event in taken}
        self._console = console

    @cached_property
    def records(self) -> list[Record]:
        """The lab's and the journal's records since the attempt began."""
        return evidence.records(self.attempt, self._console)

    @cached_property
    def window(self) -> Window:
        """The part of the recording that belongs to the step."""
        return split(self.exercise, self.records)[self.step.id]

    @property
    def next_action(self) -> Action:
        """What the student should do now."""
        if self.is_finished:
            return Action.ADVANCE
        if self.open_questions:
            return Action.PREDICT
        if self.is_done:
            return Action.CHECK
        if self.obstacle is None:  # a level
            return Action.SOLVE if self.attempt.lab_is_up else Action.RETRY
        if self.obstacle.is_on_track:
            return Action.SOLVE if self.step.is_goal else Action.RUN
        return Action.REPAIR if self.obstacle.repair else Action.RETRY

    # --- marks ------------------------------------------------------------------------

    @cached_property
    def marks(self) -> Marks:
        """The marks of the whole attempt."""
        active = self.attempt
        return mark(self.exercise, self.records, active.seed, str(active.files))

    @property
    def step_marks(self) -> list[Mark]:
        """The marks of the step."""
        return self.marks.of(self.step.id)

    @property
    def shown_marks(self) -> Marks:
        """The marks of the whole attempt, as the student may see them.

        The verdict on a prediction is withheld until its event has happened. This
        matters on a file's own scale, where a fixed answer scores at once.
        """
        marks, own = self.marks, self.step_marks
        shown = (x.withheld() if x.is_early and x in own else x for x in marks.marks)
        return marks._replace(marks=tuple(shown))

    @property
    def checklist(self) -> list[Mark]:
        """The step's marks to display; a check that can still pass is "not reached"."""
        step, obstacle = self.step, self.obstacle
        if self.open_questions:
            return []  # the checks' labels and the replies would give answers away
        marks = self.shown_marks.of(step.id)
        if step.is_exhibit or not obstacle or not obstacle.is_on_track:
            return marks
        waiting = {f"{step.id}/{c.id}" for c in step.checks if can_come_true(c.form)}
        return [
            mark._replace(passed=None, evidence=())
            if mark.passed is False and mark.id in waiting
            else mark
            for mark in marks
        ]

    @property
    def is_done(self) -> bool:
        """Whether the step's checks pass."""
        return self.marks.is_done(self.step)

    @property
    def is_solved(self) -> bool:
        """Whether the step is done, and all of its questions are answered."""
        return self.is_done and not self.unanswered

    @property
    def is_finished(self) -> bool:
        """Whether the step was recorded as done, so that its marks are final."""
        return attempt.is_finished(self.attempt.journal)

    def finish(self) -> None:
        """Record that the step is done."""
        journaling.finish(self.attempt, self.step, self.records)

    # --- questions and hints ----------------------------------------------------------

    @property
    def has_acted(self) -> bool:
        """Whether the student has acted in any try of the step."""
        window = self.window
        if any(map(is_action, window.tries)):
            return True
        if not outside_records(window.tries, window.lab_records):
            return False
        return window.first_request(self.step, self.marks.variables) is not None

    @property
    def is_untouched(self) -> bool:
        """Whether nothing has been done in the step, so that predictions count."""
        if self.window.rebuilding or self.is_finished:
            return False
        return not (self.has_acted or events_of(SolutionShown, self.window.tries))

    @property
    def open_questions(self) -> list[Question]:
        """The unanswered questions that can still earn points."""
        if self.unanswered and self.is_untouched:
            return self.unanswered
        return []

    @property
    def questions_to_ask(self) -> list[Question]:
        """The open questions; also late ones, if they keep the step's goal hidden."""
        return self.unanswered if self.step.is_goal else self.open_questions

    @property
    def server_ids(self) -> tuple[int, ...]:
        """The servers that an answer may name; none if they are not known yet."""
        labs = events_of(LabOpened, self.records)
        if self.step.starts_lab or not labs:
            return self.step.started_sids
        return labs[-1].voters + labs[-1].observers

    @property
    def hints_taken(self) -> list[Hint]:
        """The hints that were given."""
        hints = enumerate(self.step.hints, start=1)
        return [hint for number, hint in hints if number in self._hint_numbers]

    @property
    def next_hint_number(self) -> int:
        """The number of the next hint, from 1; a stage that is passed needs none."""
        skipped = set(self._hint_numbers)
        if self.step.has_stage_hints and not self.is_done:
            stages = [mark for mark in self.step_marks if not mark.question]
            skipped |= {number for number, mark in enumerate(stages, 1) if mark.passed}
        return next(number for number in count(1) if number not in skipped)

    @property
    def next_hint(self) -> Hint | None:
        """The next hint, if one is left."""
        hints, number = self.step.hints, self.next_hint_number
        return hints[number - 1] if number <= len(hints) else None

    # --- the lab, and the commands ----------------------------------------------------

    @property
    def is_try_begun(self) -> bool:
        """Whether the student has acted since the last retry."""
        window = self.window
        if any(map(is_action, window.records)):
            return True
        variables = self.marks.variables
        return any(work_on(self.step, variables, window.records, window.lab_records))

    @property
    def is_under_way(self) -> bool:
        """Whether the student has begun the listed commands, and is not done."""
        if self.step.is_goal or self.obstacle is None:
            return False
        return self.is_try_begun or bool(self.step.track)  # `code new` leaves no event

    @cached_property
    def has_lab(self) -> bool:
        """Whether the attempt has a lab, or one that can be rebuilt."""
        return evidence.has_lab(self.attempt, self._console)

    @property
    def has_lost_lab(self) -> bool:
        """Whether the lab that the step builds on is gone, or was upgraded."""
        step = self.step
        uses_earlier_lab = step.needs_lab and not (step.starts_lab or step.puzzle)
        return (uses_earlier_lab and not self.has_lab) or self.window.was_upgraded(step)

    @property
    def is_lab_in_the_way(self) -> bool:
        """Whether the step needs a new lab, and has no `down` for the old one."""
        if not self.step.starts_lab or self.step.do[:1] == (_DOWN_COMMAND,):
            return False
        return self.attempt.lab_is_up and not events_of(LabOpened, self.window.records)

    @cached_property
    def obstacle(self) -> Obstacle | None:
        """Why the step is not done; None if it is, or if it is a playable level."""
        if self.is_done or (self.step.puzzle and not self.has_lost_lab):
            return None
        return find_obstacle(self.step, self.window, self.marks, has_lab=self.has_lab)

    @property
    def listed_commands(self) -> list[str]:
        """All of the step's commands."""
        return [*map(self.as_typed, split_commands(self.step.do, self.marks.variables))]

    @property
    def repair_commands(self) -> list[str]:
        """The commands that get past the obstacle; none if no commands would."""
        return [*map(self.as_typed, self.obstacle.repair)] if self.obstacle else []

    @property
    def remaining_commands(self) -> list[str]:
        """The commands still to run; at first, with `down` only if a lab is up."""
        if self.is_done and self.has_acted:
            return []
        if self.is_under_way:
            return self.repair_commands
        down = _DOWN_COMMAND + lab_option(self.attempt.lab)
        lines = self.listed_commands
        if self.is_lab_in_the_way:
            return [down, *lines]
        if lines[:1] == [down] and not self.attempt.lab_is_up:
            return lines[1:]
        return lines

    def as_typed(self, command: Command) -> str:
        """Return an exercise's command with the options needed for the attempt's lab.

        `up` defaults to containers when Docker is there, so an exercise may opt out.
        """
        if command[0] != "labctl":
            return join_command(command)
        default_runtime = os.environ.get("LABCTL_RUNTIME") or "docker"
        is_up = shell_invocation(command).name == "up"
        if is_up and not {default_runtime, "docker"} & set(self.exercise.runtimes):
            command = [*command, "--runtime", "process"]
        return join_command(command) + lab_option(self.attempt.lab)


class QuickStatus(StepStatus):
    """The status for the advice around each command; it skips long runs of writes."""

    @cached_property
    def records(self) -> list[Record]:
        """The records, with such runs merged unless a check looks at their writes."""
        events = {pattern["event"] for pattern in patterns_of(self.exercise.steps, {})}
        parser = parse_merged if events.isdisjoint(_WRITE_EVENTS) else parse
        return evidence.records(self.attempt, self._console, parser)

    def finish(self) -> None:
        """Record that the step is done, with all of its events."""
        StepStatus(self.attempt, self._console).finish()


def current_status(console: Console) -> StepStatus:
    """Return the status of the attempt that was begun or resumed last."""
    return StepStatus(storage.current(), console)
