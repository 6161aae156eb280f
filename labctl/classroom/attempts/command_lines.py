"""An exercise's commands, as one student types them."""

import os

from labctl.classroom.exercises.exercise import Exercise, Step, Variables, split_command
from labctl.classroom.scoring.plan import Command
from labctl.execution.recorded import shell_invocation
from labctl.i18n.quoting import join_command, lab_option


def commands(
    exercise: Exercise, step: Step, variables: Variables, lab: str
) -> list[str]:
    """Return the step's commands as this student types them."""
    return [for_lab(exercise, split_command(line, variables), lab) for line in step.do]


def for_lab(exercise: Exercise, command: Command, lab: str) -> str:
    """Return an exercise's command with the options needed for this lab.

    `up` defaults to containers when Docker is available, so an exercise may opt out.
    """
    if command[0] != "labctl":
        return join_command(command)
    default_runtime = os.environ.get("LABCTL_RUNTIME") or "docker"
    is_up = shell_invocation(command).name == "up"
    if is_up and not {default_runtime, "docker"} & set(exercise.runtimes):
        command = [*command, "--runtime", "process"]
    return join_command(command) + lab_option(lab)
