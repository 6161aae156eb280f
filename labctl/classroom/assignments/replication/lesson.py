"""Explains a failing run of replication: the property, the line, and the harm."""

from collections.abc import Iterator

from labctl.base.i18n.text import Text
from labctl.base.usercode.replication import method_lines
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.replication.harm import harmful_run
from labctl.classroom.assignments.replication.scenarios import JAVA_LEADER
from labctl.classroom.assignments.replication.term_checker import Violation
from labctl.classroom.assignments.replication.trial import (
    RUNS,
    WRITE_GRACE,
    ReplicationRun,
)
from labctl.classroom.assignments.report import Failure, Messages
from labctl.classroom.assignments.rules.lesson import summary
from labctl.classroom.assignments.staged.lab import GRACE
from labctl.classroom.assignments.staged.scenario import Scenario
from node.wire.txn import Proposal
from node.zxid import epoch_of, show

_LINES_MAX = 14
_PRINTED_MAX = 10
_ZXID_PARAMS = ("zxid", "end", "next", "shared")


def lesson(source: Source, scenario: Scenario, run: ReplicationRun) -> Failure:
    """Return the explanation of a failing run, by a harmful or a shorter one."""
    if run.violation and scenario == JAVA_LEADER:
        failure = explain_mistake(source, run.violation)
        return failure._replace(setting=Text("replication.java-leader"))
    harmful = run.violation and harmful_run(source, scenario, run.violation.kind)
    run = harmful or RUNS.shrink(source, scenario, run)
    assert run.trial.harm is not None
    if run.violation is None:
        failure = Failure(run.trial.harm.kind, summary(run.trial))
    else:
        failure = explain_mistake(source, run.violation)
        # A stall is seen after a wait, but began in the command before.
        has_waited = run.trial.commands[run.step - 1] in (GRACE, WRITE_GRACE)
        is_stall = has_waited and not run.violation.line
        failure = failure._replace(step=run.step - 1 if is_stall else run.step)
    if harmful:
        params = {"step": run.step, "harm": summary(run.trial)}
        failure = failure._replace(setting=Text("replication.harm", params))
    return RUNS.with_run(failure, scenario, run.trial)


def explain_mistake(source: Source, violation: Violation) -> Failure:
    """Return the property, the line, a hint and the last calls."""
    term = violation.term
    params = {"sid": term.sid, "method": violation.method, **violation.params}
    for name, value in violation.params.items():
        if name in _ZXID_PARAMS and isinstance(value, int):
            params[name] = show(value)
    text = Text(f"replication.broken.{violation.kind}", params)
    method = "on_logged" if violation.kind == "java-ack" else violation.method
    method_line = method_lines(source).get(f"{term.role}.{method}", 0)
    actions = [action for call in term.calls for action in call.actions]
    printed = [action.args[0] for action in actions if action.name == "print"]
    if failure := term.calls[-1].failure:
        printed += failure.printed
    return Failure(
        violation.kind,
        text,
        line=violation.line or method_line,
        sid=term.sid,
        hint=text.variant("{}.hint"),
        messages=(_trace(violation),),
        printed=tuple(printed[-_PRINTED_MAX:]),
    )


def _trace(violation: Violation) -> Messages:
    """List the term's last calls, each with the actions that it took."""
    term = violation.term
    lines = list(_trace_lines(violation))
    if len(lines) > _LINES_MAX:
        lines = [_literal("…"), *lines[-_LINES_MAX:]]
    params = {**term.start._asdict(), "sid": term.sid, "role": term.role}
    params["last_zxid"] = show(term.start.last_zxid)
    if term.calls[-1].failure:
        lines.append(Text("replication.call-failed"))
    heading = Text("replication.term", params)
    return Messages(heading, Text("replication.start-state", params), tuple(lines))


def _trace_lines(violation: Violation) -> Iterator[Text]:
    for call in violation.term.calls:
        if call.method == violation.term.role:
            yield _literal("__init__(lab)")
        else:
            yield _literal(_call_text(call.method, call.args))
        for action in call.actions:
            line = f"    lab.{_call_text(action.name, action.args)}"
            if action is violation.action:
                yield Text("replication.mistake", {"line": line})
                return
            if action.name != "print":
                yield _literal(line)


def _literal(line: str) -> Text:
    return Text("as-is", {"text": line})


def _call_text(name: str, args: tuple[object, ...]) -> str:
    return f"{name}({', '.join(map(_argument_text, args))})"


def _argument_text(value: object) -> str:
    match value:
        case Proposal():
            return f"txn {show(value.zxid)}"
        case int() if value > 0 and epoch_of(value):
            return show(value)
        case str():
            return f'"{value}"'
        case _:
            return str(value)
