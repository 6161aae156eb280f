"""Shows a check's report, as text or as JSON."""

from collections.abc import Iterator
from typing import Any

from labctl.assignments.report import Cost, Failure, Report, Status
from labctl.console.console import Console
from labctl.i18n.text import Text
from labctl.usercode.source import Source
from node.usercode.runner import printable


def lines(report: Report, source: Source) -> Iterator[Text]:
    """Yield the lines of the human-readable report."""
    yield from report.stage_lines
    if report.status is Status.EMPTY:
        yield Text("code.empty", {"file": source.filename})
    elif report.failure is None:
        key = "code.passed.headline" if report.headline else "code.passed"
        yield Text(key, {"names": report.written, "headline": report.headline})
        yield Text("code.tried", {"tried": report.search_summary})
        if report.cost:
            yield Text("code.cost", {"cost": report.cost.text})
        yield Text("code.no-proof")
        if report.next_step:
            yield Text("code.next", {"command": report.next_step})
    else:
        yield from _failure_lines(report.failure, source)


def _failure_lines(failure: Failure, source: Source) -> Iterator[Text]:
    yield Text("code.failed", {"summary": failure.summary})
    if failure.line:
        code = printable(source.line(failure.line))
        place = f"{source.filename}:{failure.line}"
        yield Text("code.line", {"place": place, "text": code})
    for number, step in enumerate(failure.steps, 1):
        key = "code.step.remark" if step.remark else "code.step"
        yield Text(
            key,
            {"number": f"{number:>2}", "action": step.action, "remark": step.remark},
        )
    for messages in failure.messages:
        key = "code.calls" if messages.are_calls else "code.messages"
        yield Text(key, {"heading": messages.heading})
        yield from (Text("code.message", {"text": line}) for line in messages.lines)
    if failure.note:
        yield Text("code.note", {"text": failure.note})
    if failure.call:
        place = f"{source.filename}:{failure.call.line}"
        yield Text("code.call", {"place": place, "text": failure.call.text})
    printed = failure.call.printed if failure.call else failure.printed
    for line in printed:
        yield Text("code.printed", {"text": line})
    if failure.hint:
        yield Text("code.hint", {"text": failure.hint})


def document(report: Report, console: Console) -> dict[str, Any]:
    """Return the report as a JSON object."""
    failure = report.failure
    details = None
    if failure is not None:
        details = {
            "kind": failure.kind,
            "summary": console.text(failure.summary),
            "commands": list(failure.commands),
            "confirmed": report.is_confirmed,
            "replaced": list(failure.replaced),
            "call": console.text(failure.call.text) if failure.call else None,
            "line": failure.call.line if failure.call else failure.line,
        }
    return {
        "v": 1,
        "status": report.status.value,
        "written": list(report.written),
        "stages": list(report.stages),
        "failure": details,
        "cost": _cost_document(report.cost) if report.cost else None,
    }


def _cost_document(cost: Cost) -> dict[str, Any]:
    return {
        "clients": cost.clients,
        "requests": cost.requests,
        "wakeups": cost.wakeups,
        "polls": cost.polls,
    }
