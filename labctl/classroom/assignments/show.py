"""Shows a check's report, as text or as JSON."""

from collections.abc import Sequence
from typing import Any

from labctl.base.console.console import Console
from labctl.base.console.content import Content, Styled
from labctl.base.console.spans import SpanStream
from labctl.base.console.theme import NOTE, Mark
from labctl.base.console.wrap import cell_len
from labctl.base.i18n.text import Text
from labctl.base.usercode.source import Source
from labctl.classroom.assignments.report import Cost, Failure, Report, Status, Step
from node.usercode.runner import printable

_SHORT_STEP_CELLS = 30
_STEP_MARGIN_CELLS = 10  # the indent, the number, and the # before a remark


def as_text(report: Report, source: Source, lang: str) -> str:
    """Return the report as plain text for a page, which is read from the top."""
    out = SpanStream()  # unlike a StringIO, it has an encoding, which allows Chinese
    console = Console(lang, plain=True, out=out)
    print_result(console, report, source)
    print_story(console, report.failure)
    return out.getvalue().rstrip("\n")


def print_stages(console: Console, report: Report) -> None:
    """Print the checklist of the stages, if there are any."""
    console.gap()
    for index, name in enumerate(report.stage_names):
        params = {"number": index + 1, "name": name, "adds": name.variant("{}.adds")}
        if index == len(report.stages):
            console.item(Mark.BAD, Text("code.stage.failed", params))
        else:
            mark = Mark.GOOD if index < len(report.stages) else Mark.PENDING
            console.item(mark, Text("code.stage", params))


def print_result(console: Console, report: Report, source: Source) -> None:
    """Print the verdict; that of a failure has the student's line and a hint."""
    if report.status is Status.EMPTY:
        console.result(Mark.WARNING, Text("code.empty", {"file": source.filename}))
    elif report.failure:
        _print_failure(console, report.failure, source)
    else:
        _print_pass(console, report, source)


def _print_pass(console: Console, report: Report, source: Source) -> None:
    headline = report.headline or Text("code.passed", {"names": report.written})
    console.result(Mark.GOOD, headline)
    if report.search_summary:
        console.field("tried", report.search_summary)
    if report.cost:
        console.field("cost", report.cost.text)
    console.note(Text("code.no-proof"))
    for line in source.breakpoint_lines():
        console.warning(
            Text("code.breakpoint", {"file": source.filename, "line": line})
        )
    if report.next_step:
        console.suggest(Text("code.next.real", {"command": report.next_step}))


def _print_failure(console: Console, failure: Failure, source: Source) -> None:
    console.result(Mark.BAD, failure.summary)
    if failure.marked_line:
        console.print(f"{source.filename}:{failure.marked_line}")
        lines = source.excerpt(failure.marked_line)
        printable_lines = {number: printable(line) for number, line in lines.items()}
        console.listing(printable_lines, [failure.marked_line])
    if failure.call:
        console.field("call", failure.call.text)
    if failure.hint:
        console.suggest(failure.hint, label="hint")


def print_story(console: Console, failure: Failure | None) -> None:
    """Print the run, what the servers said in it, and what the code printed."""
    if failure is None:
        return
    if failure.steps:
        key = "code.steps" if failure.runs_on_servers else "recipes.steps"
        console.heading(Text("code.steps.file" if failure.server_code else key))
        _print_steps(console, failure.steps)
    if failure.note:
        console.gap()
        console.print(failure.note)
    for messages in failure.messages:
        console.heading(messages.heading)
        console.note(messages.start)
        for line in messages.lines:
            console.print(line)
    console.gap()
    for printed in failure.call.printed if failure.call else failure.printed:
        console.field("printed", printed)


def _print_steps(console: Console, steps: Sequence[Step]) -> None:
    """Print the numbered steps; a remark is beside its step, or else below it."""
    widths = [cell_len(console.text(step.action)) for step in steps]
    column = max((width for width in widths if width <= _SHORT_STEP_CELLS), default=0)
    rows: list[dict[str, Content]] = []
    for number, (step, width) in enumerate(zip(steps, widths, strict=True), 1):
        parts: list[Content] = [step.action]
        if step.remark:
            needed = max(column, width) + cell_len(console.text(step.remark))
            fits = needed + _STEP_MARGIN_CELLS <= console.screen.width
            space = " " * (column - width) if fits else "\n"
            parts += [space, Styled("  # ", NOTE), step.remark]
        rows.append({"number": str(number), "step": parts})
    console.table(rows, headings=False)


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
