"""Prints an exercise for the student: its steps, questions and commands."""

import os
import re
from collections.abc import Iterator, Sequence

from labctl.classroom.attempts.attempt import (
    Attempt,
    has_lab,
    is_finished,
    needs_retry_after_upgrade,
    next_hint,
    records,
    step_of,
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
from labctl.classroom.journal import events_of, is_paused
from labctl.classroom.scoring.marking import Marks, split
from labctl.classroom.scoring.plan import Command
from labctl.console import theme
from labctl.console.console import Console
from labctl.console.content import Content, Styled, state
from labctl.events.cluster_state import ClusterState
from labctl.events.lab_events import LabOpened
from labctl.execution.recorded import shell_invocation
from labctl.i18n.markup import COMMAND
from labctl.i18n.quoting import join_command, lab_option
from labctl.i18n.text import Text

_MINUTES_MAX = 90  # a longer exercise is measured in hours
CHECK_COMMAND = "labctl ex check"
GUIDE_COMMAND = "labctl ex"
_DOWN_COMMAND = "labctl down --yes"
_QUOTED_COMMAND = re.compile(r"`([^`]+)`")


def print_text(console: Console, text: Bilingual, variables: Variables) -> None:
    """Print a text of the exercise; what it puts in backticks is never wrapped."""
    for line in text.render(console.lang, variables).splitlines():
        parts = enumerate(_QUOTED_COMMAND.split(line))
        console.print([Styled(part, COMMAND if n % 2 else "") for n, part in parts])


def print_commands(console: Console, key: str, lines: Sequence[str]) -> None:
    """Print one command per line, under the heading `key`."""
    console.heading(Text(key))
    for line in lines:
        console.command(line)


def next_action(command: str, purpose: str) -> Text:
    """Return a suggestion that the browser leaves out, since its card has a button."""
    params = {"command": command, "purpose": Text(f"ex.purpose.{purpose}")}
    return Text("ex.next-action", params)


def onward(command: str, console: Console) -> str:
    """Return a command, or the guide if a person could leave that command to it."""
    is_guided = console.is_interactive and command.startswith(f"{GUIDE_COMMAND} ")
    return GUIDE_COMMAND if is_guided else command


def suggest_onward(command: str, purpose: str, console: Console) -> None:
    """Suggest what comes next in the exercise."""
    console.suggest(next_action(onward(command, console), purpose))


def show_situation(
    attempt: Attempt, step: Step, variables: Variables, console: Console
) -> None:
    """Print a step's title, and what it is about."""
    show_title(attempt.exercise, console, step)
    print_text(console, step.say, variables)
    if step.puzzle and step.puzzle.bug:
        console.print(Styled(f"- {step.puzzle.bug.correct}", theme.GOOD))
        console.print(Styled(f"+ {step.puzzle.bug.planted}", theme.BAD))


def show_task(attempt: Attempt, step: Step, marks: Marks, console: Console) -> None:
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
    down = _DOWN_COMMAND + lab_option(attempt.lab)
    lines = commands(attempt.exercise, step, marks.variables, attempt.lab)
    if is_lab_in_the_way(attempt, step, console):
        console.gap()
        console.warning(Text("ex.lab-is-up", {"name": attempt.lab, "command": down}))
        lines.insert(0, down)
    elif lines[:1] == [down] and not attempt.lab_is_up:
        del lines[0]
    if step.is_goal:
        _show_goal(attempt, step, marks, console)
    else:
        show_commands(attempt, marks, lines, console)
    if step.limit:
        limit = step.limit.render(console.lang, marks.variables).strip()
        console.warning(Text("ex.limit", {"text": limit}))


def is_lab_in_the_way(attempt: Attempt, step: Step, console: Console) -> bool:
    """Return whether the step needs a new lab, and has no `down` for the old one."""
    if not (step.starts_lab and attempt.lab_is_up) or step.do[:1] == (_DOWN_COMMAND,):
        return False
    window = split(attempt.exercise, records(attempt, console))[step.id]
    return not events_of(LabOpened, window.records)


def show_commands(
    attempt: Attempt, marks: Marks, lines: Sequence[str], console: Console
) -> None:
    """Print a step's commands, and how to get its marks or a hint."""
    step = step_of(attempt)
    questions = unanswered(attempt, step)
    key = "ex.do" if questions else "ex.do.now"
    if not console.is_interactive:
        print_commands(console, key, lines)
        console.print(hint_offer("ex.finish.hint", attempt, marks) or Text("ex.finish"))
        return
    print_commands(console, key, [*lines, GUIDE_COMMAND])
    if questions or step.track or step.solve:  # else the hints were for the predictions
        offer_hint(attempt, marks, console)


def _show_goal(attempt: Attempt, step: Step, marks: Marks, console: Console) -> None:
    console.gap()
    if step.puzzle and not is_paused(attempt.journal):
        (window,) = split(attempt.exercise, records(attempt, console)).values()
        console.field("now", _states_of(window.cluster))
    for label, content in goal_of(attempt, step, marks.variables, console.lang):
        console.field(label, content)
    if step.puzzle:
        console.note(Text("level.how"))
    suggest_onward(CHECK_COMMAND, "goal", console)
    offer_hint(attempt, marks, console)


def _states_of(cluster: ClusterState) -> Content:
    states: list[Content] = []
    for sid, peer in cluster.peers.items():
        name = "PAUSED" if peer.paused else peer.state or "LOOKING"
        states.append([f"n{sid} ", state(name if peer.up else "DOWN"), "   "])
    return states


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
    guide = [GUIDE_COMMAND] if console.is_interactive else []
    print_commands(console, key, [*repair_commands(attempt, obstacle), *guide])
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


def offer_hint(attempt: Attempt, marks: Marks, console: Console) -> None:
    """Offer `ex hint` with its cost, if a hint remains."""
    if offer := hint_offer("ex.offer", attempt, marks):
        console.suggest(offer, label="hint")


def hint_offer(key: str, attempt: Attempt, marks: Marks) -> Text | None:
    """Return the text `key` or `key.free` for the next hint; None if there is none."""
    _, hint = next_hint(attempt, marks) or (0, None)
    if hint is None or is_finished(attempt.journal):
        return None
    return Text(key, {"cost": f"{hint.cost:g}"}) if hint.cost else Text(f"{key}.free")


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
    if console.is_interactive:
        how = Text("ex.answer.guide")
    command = Styled(onward(answer_command(step, question), console), COMMAND)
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
