"""Explains a failing run: what a client observed, each step, and the faulty call."""

from labctl.base.i18n.text import Text
from labctl.classroom.assignments.recipes.actions import (
    CALLBACK_THREAD,
    CONNECTION_THREAD,
    DEADLOCK,
    ERROR,
    MAIN_THREAD,
    RAISE,
    RETURN,
    WORK,
    as_bytes,
)
from labctl.classroom.assignments.recipes.blame import blocked_line, find_culprit
from labctl.classroom.assignments.recipes.calls import (
    call_text,
    result_text,
    source_line,
)
from labctl.classroom.assignments.recipes.frames import frames_of
from labctl.classroom.assignments.recipes.lab_commands import lab_commands
from labctl.classroom.assignments.recipes.real.plan import plan_of
from labctl.classroom.assignments.recipes.runtime.connection import EVENT_TYPES
from labctl.classroom.assignments.recipes.scenarios import FIRST_SEQUENCE_NUMBER
from labctl.classroom.assignments.recipes.search import Counterexample
from labctl.classroom.assignments.recipes.specs import Harm
from labctl.classroom.assignments.recipes.story import FAIL_REQUEST, story_of
from labctl.classroom.assignments.recipes.student import StudentRecipe
from labctl.classroom.assignments.recipes.world import (
    ACT,
    CRASH,
    EXPIRE,
    LOCAL,
    RunStep,
)
from labctl.classroom.assignments.report import Call, Failure, Step
from node.usercode.runner import printable

_ENDLESS_STEPS_SHOWN = 10  # shown of a run that never ends
_THREAD_KEYS = {CONNECTION_THREAD: "listener", CALLBACK_THREAD: "callback"}


def summary(harm: Harm) -> Text:
    """Return a one-line description of the violation that a client observed."""
    return Text(f"recipes.harm.{harm.kind}", harm.params)


def explain_failure(student: StudentRecipe, found: Counterexample) -> Failure:
    """Return the explanation of a run that violates the recipe's guarantee."""
    harm, run = found
    story = story_of(run.steps)
    if harm.kind == "endless":
        story = story[:_ENDLESS_STEPS_SHOWN]
    commands, ranges = lab_commands(run.scenario, story)
    steps = tuple(
        _describe_step(step)._replace(commands=indexes)
        for step, indexes in zip(story, ranges, strict=True)
    )
    kind = "uncaught" if harm.kind == RAISE else harm.kind
    failure = Failure(kind, summary(harm), steps, commands=commands)
    failure = failure._replace(
        plan=plan_of(student.spec.name, run),
        frames=frames_of(found, story, student.source, student.spec.name),
    )
    if run.scenario.variation == "used":
        params = {"path": run.scenario.setup[0].path, "number": FIRST_SEQUENCE_NUMBER}
        failure = failure._replace(setting=Text("recipes.scenario.used", params))
    if harm.kind == ERROR:
        error = student.error(run.steps[-1].client.point.state)
        assert error is not None
        return failure._replace(
            summary=error.message,
            hint=error.hint,
            line=error.line,
            printed=error.printed,
            commands=commands if steps else (),
        )
    if blocked := blocked_line(found, student.source):
        return failure._replace(
            line=blocked[0], hint=Text(f"recipes.hint.{blocked[1]}")
        )
    culprit, hint = find_culprit(found, story)
    return failure._replace(
        call=_describe_call(student, found, culprit, story) if culprit else None,
        hint=Text(f"recipes.hint.{hint}") if hint else None,
    )


def _describe_step(step: RunStep) -> Step:
    action = step.action
    params: dict[str, object] = {
        "client": _actor(step),
        "value": action.value,
        "call": _call_and_result(step),
    }
    remark = (
        Text("recipes.step.repeats", {"count": step.repeats}) if step.repeats else None
    )
    if step.input.event is not None:
        event_type, path = step.input.event
        event = {"type": EVENT_TYPES[event_type], "path": printable(path)}
        return Step(Text("recipes.step.event", params | event))
    if not action.kind:
        return Step(Text(f"recipes.fault.{step.move}", params), _ephemerals_lost(step))
    if action.command is not None:
        return Step(
            Text("recipes.step.request", params), remark or _request_remark(step)
        )
    kind = action.kind
    if kind == WORK and action.value is not None:
        kind = "fenced-work"
    if kind == RETURN and isinstance(action.value, str):
        params["value"] = printable(repr(as_bytes(action.value)))
    if step.move == LOCAL and remark:
        kind = "poll"
    return Step(Text(f"recipes.step.{kind}", params), remark)


def _actor(step: RunStep) -> Text | str:
    """Return the client's name, with its thread unless that is the main one."""
    thread = step.action.thread
    if thread == MAIN_THREAD:
        return step.name
    key = _THREAD_KEYS.get(thread, "own")
    return Text(f"recipes.thread.{key}", {"client": step.name})


def _request_remark(step: RunStep) -> Text | None:
    if step.action.kind == DEADLOCK:
        return Text("recipes.step.deadlock")
    if step.move not in (ACT, FAIL_REQUEST):
        return Text(f"recipes.fault.{step.move}")
    if step.move == ACT and step.client.lag and step.client.lag.triggers:
        return Text("recipes.step.stale")
    return None


def _ephemerals_lost(step: RunStep) -> Text | None:
    paths = step.tree.ephemerals(step.client.session)
    if not paths or step.move not in (EXPIRE, CRASH):
        return None
    return Text("recipes.step.ephemerals", {"paths": paths})


def _call_and_result(step: RunStep) -> str:
    action = step.action
    if action.command is None or action.kind == DEADLOCK:
        return call_text(action)
    return f"{call_text(action)} → {result_text(action.command, step.input.reply)}"


def _describe_call(
    student: StudentRecipe,
    found: Counterexample,
    culprit: RunStep,
    story: list[RunStep],
) -> Call:
    number = next(n for n, step in enumerate(story, 1) if step is culprit)
    line = source_line(student.source, culprit.action) or student.return_line
    call = _call_and_result(culprit)
    if culprit.move == LOCAL:
        call = printable(student.source.line(line))
    last = [step for step in found.run.steps if step.name == culprit.name][-1]
    point = last.client.point
    for client in found.run.end.clients:
        is_last_move = last is found.run.steps[-1] and last.move != LOCAL
        if client.running and client.point.name == point.name and not is_last_move:
            point = client.point
    params = {"call": call, "client": culprit.name, "step": number}
    return Call(Text("recipes.call", params), line, student.printed(point.state))
