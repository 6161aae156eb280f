"""Prints an exercise for the student: its steps, questions and commands."""

import os
from collections.abc import Iterator, Sequence

from labctl.classroom.attempts.attempt import (
    Attempt,
    has_lab,
    hints_taken,
    is_finished,
    needs_retry_after_upgrade,
    unanswered,
)
from labctl.classroom.attempts.obstacles import Obstacle
from labctl.classroom.exercises.exercise import (
    Bilingual,
    Exercise,
    Question,
    Step,
    Variables,
    split_command,
)
from labctl.classroom.scoring.plan import Command
from labctl.console import theme
from labctl.console.console import Console
from labctl.console.content import Content, Styled
from labctl.execution.recorded import shell_invocation
from labctl.i18n.markup import COMMAND
from labctl.i18n.quoting import join_command, lab_option
from labctl.i18n.text import Text

_MINUTES_MAX = 90  # a longer exercise is measured in hours
CHECK_COMMAND = "labctl ex check"


def print_text(console: Console, text: Bilingual, variables: Variables) -> None:
    """Print a bilingual text of the exercise, line by line."""
    for line in text.render(console.lang, variables).splitlines():
        console.print(line)


def print_commands(console: Console, key: str, lines: Sequence[str]) -> None:
    """Print one command per line, under the heading `key`."""
    console.heading(Text(key))
    for line in lines:
        console.command(line)


def next_action(command: str, purpose: str) -> Text:
    """Return a suggestion that the browser leaves out, since its card has a button."""
    params = {"command": command, "purpose": Text(f"ex.purpose.{purpose}")}
    return Text("ex.next-action", params)


def show_step(
    attempt: Attempt, step: Step, variables: Variables, console: Console
) -> None:
    """Print a step: what it is about, what to predict, what to type."""
    show_title(attempt.exercise, console, step)
    print_text(console, step.say, variables)
    if step.puzzle and step.puzzle.bug:
        console.print(Styled(f"- {step.puzzle.bug.correct}", theme.GOOD))
        console.print(Styled(f"+ {step.puzzle.bug.planted}", theme.BAD))
    if step.is_exhibit:
        console.print(Text("ex.look.first"))
    if questions := unanswered(attempt, step):  # `ex predict` shows the next one
        show_question(step, questions[0], variables, console)
    show_task(attempt, step, variables, console)


def show_task(
    attempt: Attempt, step: Step, variables: Variables, console: Console
) -> None:
    """Print the commands that the student should type in this step, or its goal."""
    uses_earlier_lab = step.needs_lab and not (step.starts_lab or step.puzzle)
    if uses_earlier_lab and not (
        is_finished(attempt.journal) or has_lab(attempt, console)
    ):
        show_obstacle(attempt, Obstacle(Text("blocked.no-lab")), console)
        return
    if needs_retry_after_upgrade(attempt, console):
        show_obstacle(attempt, Obstacle(Text("blocked.upgraded")), console)
        return
    if step.is_goal:
        _show_goal(attempt, step, variables, console)
    else:
        lines = commands(attempt.exercise, step, variables, attempt.lab)
        show_commands(attempt, step, lines, console)
    if step.limit:
        limit = step.limit.render(console.lang, variables).strip()
        console.warning(Text("ex.limit", {"text": limit}))


def show_commands(
    attempt: Attempt, step: Step, lines: Sequence[str], console: Console
) -> None:
    """Print a step's commands, and how to get its marks or a hint."""
    print_commands(
        console, "ex.do" if unanswered(attempt, step) else "ex.do.now", lines
    )
    offer = _hint_offer("ex.finish.hint", "ex.finish.hint.free", attempt, step)
    console.print(offer or Text("ex.finish"))


def _show_goal(
    attempt: Attempt, step: Step, variables: Variables, console: Console
) -> None:
    console.gap()
    for label, content in goal_of(attempt, step, variables, console.lang):
        console.field(label, content)
    if step.puzzle:
        console.note(Text("level.how"))
    console.suggest(Text("ex.offer.check.goal"))
    offer_hint(attempt, step, console)


def goal_of(
    attempt: Attempt, step: Step, variables: Variables, lang: str
) -> Iterator[tuple[str, Text | str]]:
    """Yield a goal's conditions and moves by label, once they give no answer away."""
    if unanswered(attempt, step):
        yield "goal", Text("ex.goal.later")
        return
    for check in step.checks:
        for line in check.say.render(lang, variables).splitlines():
            yield "goal", line
    if step.puzzle is None:
        yield "how", Text("ex.goal.new-lab" if step.starts_lab else "ex.goal.free")
        return
    for name in step.puzzle.moves:
        move = Text(f"level.command.{name}")
        if limit := step.puzzle.limits.get(name):
            move = Text("level.move.limited", {"command": move, "limit": limit})
        yield "move", move


def show_obstacle(attempt: Attempt, obstacle: Obstacle, console: Console) -> None:
    """Print what blocks the step, and how to proceed."""
    show_cause(attempt, obstacle, console)
    show_repair(attempt, obstacle, console)


def show_cause(attempt: Attempt, obstacle: Obstacle, console: Console) -> None:
    """Print why the step is not done."""
    params = {"cause": obstacle.cause}
    if obstacle.is_on_track or attempt.exercise.tracks:
        console.result(theme.Mark.WARNING, Text("ex.incomplete", params))
    else:
        console.result(theme.Mark.BAD, Text("ex.blocked", params))
    if obstacle.left_with:
        console.print(Text("ex.left-scenario.line", mismatch_params(obstacle)))


def show_repair(attempt: Attempt, obstacle: Obstacle, console: Console) -> None:
    """Print the commands that finish the step, or start it over."""
    if obstacle.is_on_track and not obstacle.repair:
        return
    key = "ex.repair" if obstacle.repair else "ex.do.now"
    print_commands(console, key, repair_commands(attempt, obstacle))
    if not (obstacle.is_on_track or attempt.exercise.tracks):
        console.note(Text("ex.or-retry" if obstacle.repair else "ex.retry.means"))


def mismatch_params(obstacle: Obstacle) -> dict[str, object]:
    """Return the text parameters that say where the student left the scenario."""
    key = "ex.mismatch.earlier" if obstacle.left_in_step else "ex.mismatch"
    params = {"command": obstacle.left_with, "number": obstacle.left_in_step}
    return {"mismatch": Text(key, params)}


def repair_commands(attempt: Attempt, obstacle: Obstacle) -> list[str]:
    """Return the commands that unblock a step, with this student's variables."""
    lines = [for_lab(attempt.exercise, args, attempt.lab) for args in obstacle.repair]
    return lines or ["labctl ex retry --yes"]


def offer_hint(attempt: Attempt, step: Step, console: Console) -> None:
    """Offer `ex hint` with its cost, if a hint remains."""
    if offer := _hint_offer("ex.offer", "ex.offer.free", attempt, step):
        console.suggest(offer, label="hint")


def _hint_offer(key: str, free_key: str, attempt: Attempt, step: Step) -> Text | None:
    """Return a text with the next hint's cost, if any; None if no hint remains."""
    hint_count = hints_taken(attempt)
    if hint_count >= len(step.hints) or is_finished(attempt.journal):
        return None
    cost = step.hints[hint_count].cost
    return Text(key, {"cost": f"{cost:g}"}) if cost else Text(free_key)


def show_title(exercise: Exercise, console: Console, step: Step | None = None) -> None:
    """Print the exercise's title and the step's number."""
    params: dict[str, object] = {"title": exercise.title.render(console.lang, {})}
    if step is None:
        params |= {"level": exercise.level, "duration": duration_of(exercise)}
    else:
        params["number"] = [other.id for other in exercise.steps].index(step.id) + 1
        params["steps"] = len(exercise.steps)
    console.heading(Text("ex.head.step" if step else "ex.head", params))


def duration_of(exercise: Exercise) -> Text:
    """Return how long an exercise takes, in minutes or in hours."""
    if exercise.minutes <= _MINUTES_MAX:
        return Text("ex.minutes", {"count": exercise.minutes})
    return Text("ex.hours", {"count": f"{round(exercise.minutes / 60, 1):g}"})


def show_question(
    step: Step, question: Question, variables: Variables, console: Console
) -> None:
    """Print a question, and how to answer it."""
    print_question(step, question, variables, console)
    how = Text("ex.answer", {"example": _placeholder(question)})
    command = Styled(answer_command(step, question), COMMAND)
    console.print([command, Styled(["   ", how], theme.NOTE)])


def print_question(
    step: Step, question: Question, variables: Variables, console: Console
) -> None:
    """Print a question with its options."""
    params = {
        "ask": question.ask.render(console.lang, variables),
        "number": step.questions.index(question) + 1,
        "all": len(step.questions),
    }
    console.heading(Text("ex.ask.numbered" if step.questions[1:] else "ex.ask", params))
    print_options(console, [x.render(console.lang, variables) for x in question.names])


def print_options(console: Console, options: Sequence[Content]) -> None:
    """Print the possible answers, each with the number that chooses it."""
    rows = [
        {"number": Styled(str(number), COMMAND), "option": option}
        for number, option in enumerate(options, start=1)
    ]
    console.table(rows, headings=False)


def answer_command(step: Step, question: Question) -> str:
    """Return the command that answers a question, with N in place of the answer."""
    name = f" --question {question.id}" if len(step.questions) > 1 else ""
    return f"labctl ex predict {_placeholder(question)}{name}"


def _placeholder(question: Question) -> str:
    return {"nodes": "N,N", "order": "N,N,N", "text": '"…"'}.get(question.kind, "N")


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
