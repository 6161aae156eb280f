"""Where a student stands in the current step.

The guide, the single `ex` commands and the browser's card all read a `StepStatus`.
"""

from enum import Enum, auto
from functools import cached_property

from labctl.classroom.attempts import attempt
from labctl.classroom.attempts.attempt import Attempt
from labctl.classroom.attempts.command_lines import commands, for_lab
from labctl.classroom.attempts.obstacles import Obstacle, find_obstacle
from labctl.classroom.exercises.exercise import Question
from labctl.classroom.journal import SolutionShown, events_of
from labctl.classroom.scoring.marking import Marks, Window, mark, split
from labctl.classroom.scoring.verdicts import is_action
from labctl.console.console import Console
from labctl.events.lab_events import LabOpened
from labctl.i18n.quoting import lab_option

_DOWN_COMMAND = "labctl down --yes"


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
    """The current step of an attempt, judged by the events recorded so far."""

    def __init__(self, active: Attempt, console: Console) -> None:
        self.attempt = active
        self.exercise = active.exercise
        self.step = attempt.step_of(active)
        self.records = attempt.records(active, console)
        self._console = console

    @cached_property
    def marks(self) -> Marks:
        """The marks of the whole attempt."""
        active = self.attempt
        return mark(self.exercise, self.records, active.seed, str(active.files))

    @cached_property
    def window(self) -> Window:
        """The part of the recording that belongs to the step."""
        return split(self.exercise, self.records)[self.step.id]

    @property
    def number(self) -> int:
        """The step's number, from 1."""
        return self.exercise.steps.index(self.step) + 1

    @property
    def is_last(self) -> bool:
        """Whether no step follows."""
        return self.number == len(self.exercise.steps)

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

    @property
    def has_acted(self) -> bool:
        """Whether the student has acted in any try of the step."""
        return any(map(is_action, self.window.tries))

    @property
    def is_try_begun(self) -> bool:
        """Whether the student has acted since the last retry."""
        return any(map(is_action, self.window.records))

    @property
    def is_under_way(self) -> bool:
        """Whether the student has begun the listed commands, and is not done."""
        if self.step.is_goal or self.obstacle is None:
            return False
        return self.is_try_begun or bool(self.step.track)  # `code new` leaves no event

    @property
    def is_untouched(self) -> bool:
        """Whether nothing has been done in the step, so that predictions count."""
        if self.window.rebuilding or self.is_finished:
            return False
        return not (self.has_acted or events_of(SolutionShown, self.window.tries))

    @property
    def unanswered(self) -> list[Question]:
        """The questions without a prediction."""
        return attempt.unanswered(self.attempt, self.step)

    @property
    def open_questions(self) -> list[Question]:
        """The unanswered questions that can still earn points."""
        return self.unanswered if self.is_untouched else []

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

    @cached_property
    def has_lab(self) -> bool:
        """Whether the attempt has a lab, or one that can be rebuilt."""
        return attempt.has_lab(self.attempt, self._console)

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
        """All of the step's commands, as this student types them."""
        variables = self.marks.variables
        return commands(self.exercise, self.step, variables, self.attempt.lab)

    @property
    def repair_commands(self) -> list[str]:
        """The commands that get past the obstacle; none if no commands would."""
        repair = self.obstacle.repair if self.obstacle else ()
        return [for_lab(self.exercise, args, self.attempt.lab) for args in repair]

    @property
    def remaining_commands(self) -> list[str]:
        """The commands still to run; at first, with `down` only if a lab is up."""
        if self.is_under_way:
            return self.repair_commands
        down = _DOWN_COMMAND + lab_option(self.attempt.lab)
        lines = self.listed_commands
        if self.is_lab_in_the_way:
            return [down, *lines]
        if lines[:1] == [down] and not self.attempt.lab_is_up:
            return lines[1:]
        return lines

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


def current_status(console: Console) -> StepStatus:
    """Return the status of the attempt that was begun or resumed last."""
    return StepStatus(attempt.current(), console)
