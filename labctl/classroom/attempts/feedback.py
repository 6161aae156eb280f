"""Prints an exercise for the student: its steps, questions and commands."""

import re
from collections.abc import Iterator, Sequence

from labctl.base.console import theme
from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled, state
from labctl.base.i18n.markup import COMMAND
from labctl.base.i18n.text import Text
from labctl.classroom.attempts.obstacles import Obstacle
from labctl.classroom.attempts.step_status import StepStatus
from labctl.classroom.exercises.exercise import (
    Bilingual,
    Exercise,
    Question,
    Step,
    Variables,
)
from labctl.classroom.journal import is_paused
from labctl.core.events.cluster_state import ClusterState

_MINUTES_MAX = 90  # a longer exercise is measured in hours
CHECK_COMMAND = "labctl ex check"
GUIDE_COMMAND = "labctl ex"
_RETRY_COMMAND = "labctl ex retry --yes"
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
    """Return a suggestion: a command, and what it is for."""
    params = {"command": command, "purpose": Text(f"ex.purpose.{purpose}")}
    return Text("ex.next-action", params)


def onward(command: str, console: Console) -> str:
    """Return a command, or the guide if a person could leave that command to it."""
    is_guided = console.is_interactive and command.startswith(f"{GUIDE_COMMAND} ")
    return GUIDE_COMMAND if is_guided else command


def suggest_onward(command: str, purpose: str, console: Console) -> None:
    """Suggest what comes next in the exercise."""
    console.suggest(next_action(onward(command, console), purpose))


def show_situation(status: StepStatus, console: Console) -> None:
    """Print a step's title, and what it is about."""
    step = status.step
    show_title(status.exercise, console, step)
    print_text(console, step.say, status.marks.variables)
    if step.puzzle and step.puzzle.bug:
        console.print(Styled(f"- {step.puzzle.bug.correct}", theme.GOOD))
        console.print(Styled(f"+ {step.puzzle.bug.planted}", theme.BAD))


def show_task(status: StepStatus, console: Console) -> None:
    """Print the step's goal, the commands still to run, or what is in their way."""
    step, obstacle = status.step, status.obstacle
    if obstacle is None or not (status.is_under_way or status.has_lost_lab):
        _show_whole_task(status, console)
    elif step.track or obstacle.is_only_incomplete:
        if step.track and not status.is_untouched:
            show_cause(status, obstacle, console)
        _show_commands(status, console)
    else:
        show_cause(status, obstacle, console)
        show_repair(status, obstacle, console)


def _show_whole_task(status: StepStatus, console: Console) -> None:
    step = status.step
    if status.is_lab_in_the_way:
        params = {"name": status.attempt.lab, "command": status.remaining_commands[0]}
        console.gap()
        console.warning(Text("ex.lab-is-up", params))
    if step.is_goal:
        _show_goal(status, console)
    else:
        _show_commands(status, console)
    if step.limit:
        limit = step.limit.render(console.lang, status.marks.variables).strip()
        console.warning(Text("ex.limit", {"text": limit}))


def _show_commands(status: StepStatus, console: Console) -> None:
    """Print the commands still to run, and how to get the marks or a hint."""
    key = "ex.do" if status.unanswered else "ex.do.now"
    if not console.is_interactive:
        print_commands(console, key, status.remaining_commands)
        console.print(hint_offer("ex.finish.hint", status) or Text("ex.finish"))
        return
    print_commands(console, key, [*status.remaining_commands, GUIDE_COMMAND])
    # Otherwise the hints were for the predictions.
    if status.unanswered or status.step.track or status.step.solve:
        offer_hint(status, console)


def _show_goal(status: StepStatus, console: Console) -> None:
    console.gap()
    if status.step.puzzle and not is_paused(status.attempt.journal):
        console.field("now", _states_of(status.window.cluster))
    for label, content in goal_of(status, console.lang):
        console.field(label, content)
    if status.step.puzzle:
        console.note(Text("level.how"))
    suggest_onward(CHECK_COMMAND, "goal", console)
    offer_hint(status, console)


def _states_of(cluster: ClusterState) -> Content:
    states: list[Content] = []
    for sid, peer in cluster.peers.items():
        name = "PAUSED" if peer.paused else peer.state or "LOOKING"
        states.append([f"n{sid} ", state(name if peer.up else "DOWN"), "   "])
    return states


def goal_of(status: StepStatus, lang: str) -> Iterator[tuple[str, Text | str]]:
    """Yield a goal's conditions and moves by label, once they give no answer away."""
    step = status.step
    if status.unanswered:
        yield "goal", Text("ex.goal.later")
        return
    for check in step.checks:
        for line in check.say.render(lang, status.marks.variables).splitlines():
            yield "goal", line
    if step.puzzle is None:
        yield "how", Text("ex.goal.new-lab" if step.starts_lab else "ex.goal.free")
        return
    for name in step.puzzle.moves:
        move = Text(f"level.command.{name}")
        if limit := step.puzzle.limits.get(name):
            move = Text("level.move.limited", {"command": move, "limit": limit})
        yield "move", move


def show_cause(status: StepStatus, obstacle: Obstacle, console: Console) -> None:
    """Print why the step is not done."""
    params = {"cause": obstacle.cause}
    if obstacle.is_on_track or status.exercise.tracks:
        console.result(theme.Mark.WARNING, Text("ex.incomplete", params))
    else:
        console.result(theme.Mark.BAD, Text("ex.blocked", params))
    if obstacle.left_with:
        console.print(Text("ex.left-scenario.line", mismatch_params(obstacle)))


def show_repair(status: StepStatus, obstacle: Obstacle, console: Console) -> None:
    """Print the commands that finish the step, or start it over."""
    if obstacle.is_on_track and not obstacle.repair:
        return
    key = "ex.repair" if obstacle.repair else "ex.do.now"
    guide = [GUIDE_COMMAND] if console.is_interactive else []
    print_commands(console, key, [*repair_or_retry(status), *guide])
    if not (obstacle.is_on_track or status.exercise.tracks):
        console.note(Text("ex.or-retry" if obstacle.repair else "ex.retry.means"))


def mismatch_params(obstacle: Obstacle) -> dict[str, object]:
    """Return the text parameters that say where the student left the scenario."""
    key = "ex.mismatch.earlier" if obstacle.left_in_step else "ex.mismatch"
    params = {"command": obstacle.left_with, "number": obstacle.left_in_step}
    return {"mismatch": Text(key, params)}


def repair_or_retry(status: StepStatus) -> list[str]:
    """Return the commands that unblock a step, if need be by starting it over."""
    return status.repair_commands or [_RETRY_COMMAND]


def offer_hint(status: StepStatus, console: Console) -> None:
    """Offer `ex hint` with its cost, if a hint remains."""
    if offer := hint_offer("ex.offer", status):
        console.suggest(offer, label="hint")


def hint_offer(key: str, status: StepStatus) -> Text | None:
    """Return the text `key` or `key.free` for the next hint; None if there is none."""
    hint = status.next_hint
    if hint is None or status.is_finished:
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


def show_question(status: StepStatus, question: Question, console: Console) -> None:
    """Print a question, and how to answer it."""
    step = status.step
    print_question(step, question, status.marks.variables, console)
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
