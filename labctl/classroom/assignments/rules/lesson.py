"""Explains a failing trial: what a client observed, each step, and the faulty call."""

import re
from functools import reduce

from labctl.base.i18n.text import Text
from labctl.base.usercode.rules import RuleCall, StudentRules
from labctl.classroom.assignments.report import Call, Decision, Failure, Step
from labctl.classroom.assignments.rules.blame import find_culprit
from labctl.classroom.assignments.rules.decision import effect_of
from labctl.classroom.assignments.rules.sweep import Violation
from labctl.classroom.assignments.rules.trial import (
    UNFINISHED_KINDS,
    UNSETTLED,
    Trial,
    TrialStep,
)
from labctl.core.events.lab_events import GuaranteeBroken
from labctl.core.narration.guarantees import guarantee_text
from node.zxid import show

_LOSS_KINDS = ("lost", "lost-readable")
# The first pattern that matches a command names its remark.
_MEANING_KEYS = {
    r"do .*--later": "prepared",
    r"do .*--hold": "stays",
    r"do --client": "one-session",
    r"send$": "sent",
    r"load ": "burst",
    r"hold .*--from PROPOSAL": "held-proposal",
    r"hold .*--from LEADERINFO": "held-leaderinfo",
    r"hold .*--from ACKEPOCH": "held-ackepoch",
    r"hold .*--from NEWLEADER": "held-newleader",
    r"hold .*--from ACK": "held-ack",
    r"hold ": "held",
    r"disk (?P<sid>\S+) --full-after (?P<count>\d+)": "disk-fills",
    r"disk (?P<sid>\S+) --fsync-delay (?P<delay>\S+)": "disk-slow",
    r"crash ": "crashed",
    r"wipe ": "wiped",
    r"cut .*--lose NOTIFICATION --count (?P<count>\d+)": "votes-lost",
    r"cut clients": "clients-cut",
    r"cut \d+-\d+": "link-cut",
    r"cut ": "cut",
    r"heal --all": "all-healed",
    r"heal ": "healed",
    r"step 0": "stepping",
    r"step (?P<count>\d+)": "stepped",
}


def summary(trial: Trial) -> Text:
    """Return a one-line description of the failure that a client observed."""
    assert trial.harm is not None
    if trial.harm.kind in UNFINISHED_KINDS:
        return Text(f"rules.{trial.harm.kind}", {"nodes": trial.harm.nodes})
    return guarantee_text(GuaranteeBroken(*trial.harm))


def lesson(student: StudentRules, trial: Trial) -> Failure:
    """Return the explanation of a failing trial."""
    assert trial.harm is not None
    question = find_culprit(student, trial)
    is_unfinished = trial.harm.kind in UNFINISHED_KINDS
    commands = trial.commands[:-1] if is_unfinished else trial.commands
    asking_steps = _steps_asking(trial, question) if question else ()
    return Failure(
        kind=trial.harm.kind,
        summary=summary(trial),
        steps=steps_of(trial),
        call=_describe_call(student, trial, question) if question else None,
        hint=_hint(question) if question else None,
        commands=commands,
        step=max((n for n in asking_steps if n <= len(commands)), default=0),
        uses_rules=True,
        decision=_decision(student, trial, question) if question else None,
    )


def lesson_without_run(student: StudentRules, violation: Violation) -> Failure:
    """Return the explanation of a violation for which no harmful run was found."""
    requirement = Text(f"rules.needs.{violation.requirement}")
    params = {"name": violation.rule, "requirement": requirement}
    texts = [Text("rules.call", _call_params(student, c)) for c in violation.calls]
    first_call = violation.calls[0]
    return Failure(
        kind="broken-requirement",
        summary=Text("rules.broken-requirement", params),
        call=Call(
            reduce(_both, texts),
            student.line_of(violation.rule),
            student.printed.get(first_call.text, ()),
        ),
        hint=Text("rules.no-run"),
    )


def _hint(question: RuleCall) -> Text:
    """Return the hint for a faulty call; for `vote_beats` it depends on the votes."""
    key = f"rules.hint.{question.name}"
    if question.name == "vote_beats":
        a, b = question.args
        if a == b:
            key += ".same"
        elif a.peer_epoch != b.peer_epoch:
            key += ".epoch"
        elif a.zxid == b.zxid:
            key += ".tie"
    return Text(key)


def steps_of(trial: Trial) -> tuple[Step, ...]:
    """Return a trial's commands, each with its meaning and its effect."""
    steps = []
    previous = None
    for index, played in enumerate(trial.played):
        action = Text("code.command", {"command": f"labctl {played.command}"})
        remark = command_meaning(played.command)
        is_last = played is trial.played[-1]
        if not (is_last and trial.harm and trial.harm.kind == UNSETTLED):
            remark = _join_texts(remark, _effect(played, previous))
        if is_last:
            remark = _join_texts(remark, _lost_write_remark(trial))
        steps.append(Step(action, remark, range(index, index + 1)))
        previous = played
    return tuple(steps)


def _lost_write_remark(trial: Trial) -> Text | None:
    """Return the remark for the step in which a write turns out to be lost."""
    if trial.harm is None or trial.harm.kind not in _LOSS_KINDS:
        return None
    params = {"path": trial.harm.path, "nodes": trial.harm.nodes}
    is_written_here = f'"create {trial.harm.path} ' in trial.commands[-1]
    return Text("rules.step.lacked" if is_written_here else "rules.step.gone", params)


def _effect(played: TrialStep, previous: TrialStep | None) -> Text | None:
    """Describe a command's effect: a write's outcome, or a change of leader."""
    if played.command.startswith("do ") and "--async" not in played.command:
        return Text("rules.step.written" if played.succeeded else "rules.step.refused")
    if previous is not None and previous.leaders == played.leaders:
        return None
    if len(played.leaders) > 1:
        nodes = tuple(sid for sid, _ in played.leaders)
        return Text("rules.step.leaders", {"nodes": nodes})
    if not played.leaders:
        return Text("rules.step.no-leader")
    ((sid, epoch),) = played.leaders
    return Text("rules.step.leader", {"sid": sid, "epoch": epoch})


def command_meaning(command: str) -> Text | None:
    """Explain a command that a student is unlikely to know."""
    for pattern, key in _MEANING_KEYS.items():
        if match := re.match(pattern, command):
            return Text(f"rules.step.{key}", match.groupdict())
    return None


def _join_texts(first: Text | None, second: Text | None) -> Text | None:
    if first is None or second is None:
        return first or second
    return _both(first, second)


def _both(first: Text, second: Text) -> Text:
    return Text("rules.step.both", {"first": first, "second": second})


def _call_params(student: StudentRules, question: RuleCall) -> dict[str, str]:
    answer = student.answers[question.text]
    is_zxid = question.name == "commit_point" and answer is not None
    return {
        "call": question.short_text,
        "answer": show(answer) if is_zxid else repr(answer),
    }


def _steps_asking(trial: Trial, question: RuleCall) -> tuple[int, ...]:
    numbered = enumerate(trial.played, 1)
    return tuple(number for number, played in numbered if question in played.asked)


def _decision(student: StudentRules, trial: Trial, question: RuleCall) -> Decision:
    params = _call_params(student, question)
    effect = effect_of(question, student.answers[question.text])
    steps = _steps_asking(trial, question)
    return Decision(params["call"], params["answer"], effect, steps)


def _describe_call(student: StudentRules, trial: Trial, question: RuleCall) -> Call:
    params = _call_params(student, question)
    steps = _steps_asking(trial, question)
    if len(steps) == 1:
        text = Text("rules.call.in-step", {**params, "step": steps[0]})
    else:
        text = Text("rules.call", params)
    printed = student.printed.get(question.text, ())
    return Call(text, student.line_of(question.name), printed)
