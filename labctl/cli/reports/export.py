"""`labctl export`: draws a part of a recording in one of several formats."""

import math
import re
from typing import NamedTuple

from labctl.base.console.glyphs import escape_controls
from labctl.base.errors import USAGE, LabError
from labctl.base.i18n.text import Text, text
from labctl.base.system.durations import parse_seconds
from labctl.core.events.recording import Recording
from labctl.web.pictures import plain
from labctl.web.pictures.html import html
from labctl.web.pictures.spacetime import Scope, layout, scope_around
from labctl.web.pictures.svg import svg
from labctl.web.pictures.thinning import EVENTS_MAX, thin_for

_DIAGRAMS = ("html", "svg", "mermaid", "text")
_TEXT_WRITERS = {
    "mermaid": plain.to_mermaid,
    "text": plain.columns,
    "csv": plain.table,
    "jsonl": plain.to_jsonl,
    "cast": plain.to_asciicast,
}


class TimeOptions(NamedTuple):
    """The `--from`, `--to` and `--at` values: seconds, an event (e118), or empty."""

    first: str
    last: str
    at: str


class Drawing(NamedTuple):
    """An export, and what to tell the user if it lacks events."""

    content: str
    omission: Text | None


def draw(
    run: Recording, times: TimeOptions, file_format: str, lang: str, *, real_time: bool
) -> Drawing:
    """Render the selected part of a recording in the given format."""
    first, last, at = times
    start = _event_number(run, first) if first else 1
    end = _event_number(run, last, is_end=True) if last else len(run.records)
    if start > end:
        raise LabError.of("picture.order", USAGE, first=first or "e1", last=last)
    scope = Scope(start, end)
    focus = _event_number(run, at) if at else 0  # 0: where everything has settled
    if at and file_format != "html":
        if first or last:
            raise LabError.of("picture.at-alone", USAGE)
        scope = Scope(*scope_around(run, focus))
    if file_format == "html":
        content = html(run, scope, lang, focus)
    elif file_format == "svg":
        title = text(Text("picture.title", {"run": run.name}), lang)
        content = svg(layout(run, scope, real=real_time), title, lang)
    else:
        content = escape_controls(_TEXT_WRITERS[file_format](run, scope, lang))
    is_diagram = file_format in _DIAGRAMS
    return Drawing(content, _omission(run, scope, focus) if is_diagram else None)


def _omission(run: Recording, scope: Scope, focus: int) -> Text | None:
    count = thin_for(run.records, *scope, focus).left_out(*scope)
    params = {
        "count": count,
        "total": scope.last - scope.first + 1,
        "limit": EVENTS_MAX,
    }
    return Text("picture.thinned", params) if count else None


def _event_number(run: Recording, moment: str, *, is_end: bool = False) -> int:
    """Convert a time or an event label like `e12` to the number of an event."""
    total = len(run.records)
    if event := re.fullmatch(r"e(\d+)", moment):
        if 1 <= int(event[1]) <= total:
            return int(event[1])
    elif re.fullmatch(r"\d+(\.\d+)?(ms|s|m|h)?", moment):
        offset_s = float(moment) if moment[-1].isdigit() else parse_seconds(moment)
        moment_ms = run.records[0].at_ms + offset_s * 1000
        prior_count = sum(record.at_ms < moment_ms for record in run.records)
        if is_end:
            return max(1, prior_count)
        if prior_count < total:
            return prior_count + 1
        length_s = math.floor(run.records[-1].at_ms - run.records[0].at_ms) / 1000
        raise LabError.of("picture.late", USAGE, moment=moment, seconds=length_s)
    raise LabError.of("picture.moment", USAGE, moment=moment, last=f"e{total}")
