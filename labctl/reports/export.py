"""`labctl export`: draws a part of a recording in one of several formats."""

import re
from typing import NamedTuple

from labctl.console.glyphs import escape_controls
from labctl.errors import USAGE, LabError
from labctl.events.recording import Recording
from labctl.i18n.text import Text, text
from labctl.pictures import plain
from labctl.pictures.html import html
from labctl.pictures.spacetime import Scope, layout, scope_around
from labctl.pictures.svg import svg
from labctl.system.durations import parse_seconds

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


def draw(
    run: Recording, times: TimeOptions, file_format: str, lang: str, *, real_time: bool
) -> str:
    """Render the selected part of a recording in the given format."""
    first, last, at = times
    start = _event_number(run, first) if first else 1
    end = _event_number(run, last, is_end=True) if last else len(run.records)
    if start > end:
        raise LabError.of("picture.order", USAGE, first=first or "e1", last=last)
    scope = Scope(start, end)
    focus = _event_number(run, at) if at else 0  # 0: where everything has settled
    if file_format == "html":
        return html(run, scope, lang, focus)
    if at and (first or last):
        raise LabError.of("picture.at-alone", USAGE)
    if at:
        scope = Scope(*scope_around(run, focus))
    if file_format == "svg":
        title = text(Text("picture.title", {"run": run.name}), lang)
        return svg(layout(run, scope, real=real_time), title, lang)
    return escape_controls(_TEXT_WRITERS[file_format](run, scope, lang))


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
        return max(1, min(total, prior_count if is_end else prior_count + 1))
    raise LabError.of("picture.moment", USAGE, moment=moment, last=f"e{total}")
