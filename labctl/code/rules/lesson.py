"""Explains a failing trial: what a client observed, each step, and the faulty call."""

from labctl.code.report import Call, Failure, Step
from labctl.code.rules.blame import blame
from labctl.code.rules.trial import HARMS_WITHOUT_LAB, SEED, Trial, TrialStep
from labctl.events.lab_events import GuaranteeBroken
from labctl.i18n.text import Text
from labctl.narration.guarantees import guarantee_text
from labctl.usercode.rules import Question, StudentRules
from node.zxid import show


def summary(trial: Trial) -> Text:
    """Return a one-line description of the failure that a client observed."""
    assert trial.harm is not None
    if trial.harm.kind in HARMS_WITHOUT_LAB:
        return Text(f"rules.{trial.harm.kind}")
    return guarantee_text(GuaranteeBroken(*trial.harm))


def lesson(student: StudentRules, trial: Trial) -> Failure:
    """Return the explanation of a failing trial."""
    assert trial.harm is not None
    question = blame(student, trial)
    leaves_no_lab = trial.harm.kind in HARMS_WITHOUT_LAB
    return Failure(
        kind=trial.harm.kind,
        summary=summary(trial),
        steps=_steps(trial),
        call=_call(student, trial, question) if question else None,
        hint=_hint(question) if question else None,
        commands=trial.commands[:-1] if leaves_no_lab else trial.commands,
        seed=SEED,
        uses_rules=True,
    )


def _hint(question: Question) -> Text:
    """Return the rule's hint; for a vote, the one for this kind of comparison."""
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


def _steps(trial: Trial) -> tuple[Step, ...]:
    steps = []
    previous = None
    for index, played in enumerate(trial.played):
        action = Text("as-is", {"text": f"labctl {played.command}"})
        steps.append(Step(action, _remark(played, previous), range(index, index + 1)))
        previous = played
    return tuple(steps)


def _remark(played: TrialStep, previous: TrialStep | None) -> Text | None:
    """Describe a command's effect: a write's outcome, or a change of leader."""
    if played.command.startswith("do ") and "--async" not in played.command:
        return Text("rules.step.written" if played.succeeded else "rules.step.refused")
    if previous is not None and previous.leaders == played.leaders:
        return _meaning(played.command)
    if len(played.leaders) > 1:
        nodes = tuple(sid for sid, _ in played.leaders)
        return Text("rules.step.leaders", {"nodes": nodes})
    if not played.leaders:
        return Text("rules.step.no-leader")
    ((sid, epoch),) = played.leaders
    return Text("rules.step.leader", {"sid": sid, "epoch": epoch})


def _meaning(command: str) -> Text | None:
    """Explain a command that a student is unlikely to know."""
    if "--later" in command:
        return Text("rules.step.prepared")
    if command.startswith("hold "):
        return Text("rules.step.held")
    if command == "send":
        return Text("rules.step.sent")
    return None


def _call(student: StudentRules, trial: Trial, question: Question) -> Call:
    answer = student.answers[question.text]
    is_zxid = question.name == "commit_point" and answer is not None
    params = {
        "call": question.text,
        "answer": show(answer) if is_zxid else repr(answer),
    }
    steps = [n for n, played in enumerate(trial.played, 1) if question in played.asked]
    if len(steps) == 1:
        text = Text("rules.call.in-step", {**params, "step": steps[0]})
    else:
        text = Text("rules.call", params)
    printed = student.printed.get(question.text, ())
    return Call(text, student.line_of(question.name), printed)
