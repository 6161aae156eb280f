"""Text formats of a recording: columns, a Mermaid diagram, tables, a terminal cast."""

import csv
import io
import json
import re

from rich.cells import cell_len, set_cell_size

from labctl.base.console.glyphs import escape_controls
from labctl.base.console.line import STORY
from labctl.base.i18n.text import Text, text
from labctl.core.events.recording import Recording
from labctl.core.narration.timeline import narrated
from labctl.web.pictures.client_lanes import CLIENT
from labctl.web.pictures.lane_text import lane_names, mark_text
from labctl.web.pictures.messages import NOTIFICATION, Arrow
from labctl.web.pictures.spacetime import Scope, layout
from labctl.web.pictures.thinning import notice
from node.events.events import encode

ARROWS_MAX = 60
_LANE_WIDTH = 23  # cells from lane to lane
_NARROW_LANE_WIDTH = 19  # with clients, so that one and three nodes fit in 80 cells
_MARGIN = 11  # cells before the first lane
_IDLE_MAX_S = 2.0
_MERMAID_SYNTAX = re.compile(r"[#;<>%]")


def columns(run: Recording, scope: Scope, lang: str) -> str:
    """Return one line per arrow or change of state, one column per client and node."""
    diagram = layout(run, scope)
    names = lane_names(diagram, lang)
    width = _NARROW_LANE_WIDTH if min(names, default=0) < 0 else _LANE_WIDTH
    lane_x = {lane: _MARGIN + column * width for column, lane in enumerate(names)}
    rows: list[tuple[int, int, int, str]] = []
    for item in diagram.arrows:
        arrow = item.arrow
        x = lane_x[arrow.source]
        ends = (x, lane_x[arrow.target] if arrow.target in lane_x else x + width)
        label = _arrow_label(arrow, lang)
        label += f" x{arrow.repeats}" if arrow.repeats > 1 else ""
        line = _line(lane_x, _arrow_text(ends, label, lost=not arrow.received))
        y = item.y2 if arrow.received else item.y1
        rows.append((y, item.y1, arrow.received or arrow.sent, line))
    for mark in diagram.marks:
        label = " ".join(mark_text(mark, lang))
        rows.append(
            (mark.y, mark.y, mark.number, _line(lane_x, (lane_x[mark.sid], label)))
        )
    start_ms = run.records[0].at_ms
    headings = (set_cell_size(name, width - 1) for name in names.values())
    head = " " * (_MARGIN - 1) + " ".join(headings)
    out = [head.rstrip()]
    latest = start_ms
    rows += [(y, y, 0, text(notice(count), lang)) for y, count in diagram.gaps]
    for *_, number, line in sorted(rows):
        if not number:
            out.append(line)
            continue
        latest = max(latest, run.records[number - 1].at_ms)
        elapsed = f"t+{(latest - start_ms) / 1000:.2f}"
        out.append(f"{elapsed:9}{line[9:]}".rstrip())
    return "\n".join(out) + "\n"


def _arrow_label(arrow: Arrow, lang: str) -> str:
    """Return a client's request, a vote's candidate, or else the message's type."""
    if arrow.kind != NOTIFICATION:
        return arrow.label if arrow.purpose == CLIENT else arrow.kind
    candidate = arrow.label.split()[1]
    key = "picture.vote.none" if candidate == "-" else "picture.vote"
    return text(Text(key, {"candidate": candidate}), lang)


def _line(lane_x: dict[int, int], piece: tuple[int, str]) -> str:
    cells = [" "] * (max(lane_x.values()) + _LANE_WIDTH)
    for x in lane_x.values():
        cells[x] = "│"
    x, label = piece
    cells[x : x + cell_len(label)] = [label]
    return "".join(cells)


def _arrow_text(ends: tuple[int, int], label: str, *, lost: bool) -> tuple[int, str]:
    """Return the start column and the text of an arrow in a text diagram."""
    left, right = sorted(ends)
    width = right - left - 1
    label = f" {label} "
    if cell_len(label.rstrip()) > width - 2:
        label = set_cell_size(label, width - 3) + "…"
    body = label.center(width - 1 - cell_len(label) + len(label), "─")
    points_right = ends[1] > ends[0]
    arrowhead = "✕" if lost else "▶" if points_right else "◀"
    return left + 1, body + arrowhead if points_right else arrowhead + body


def to_mermaid(run: Recording, scope: Scope, lang: str) -> str:
    """Return the run as a Mermaid sequence diagram."""
    diagram = layout(run, scope)
    arrivals = sorted(diagram.arrows, key=lambda placed: (placed.y2, placed.y1))
    out = ["sequenceDiagram"]
    for lane, name in lane_names(diagram, lang).items():
        alias = f" as {_mermaid_text(name)}" if lane < 0 else ""
        out.append(f"    participant {_mermaid_id(lane)}{alias}")
    rows = []
    for item in arrivals[:ARROWS_MAX]:
        arrow = item.arrow
        times = f" ×{arrow.repeats}" if arrow.repeats > 1 else ""
        if arrow.target is not None:
            link = "->>" if arrow.received else "-x"
            pair = f"{_mermaid_id(arrow.source)}{link}{_mermaid_id(arrow.target)}"
            label = _mermaid_text(arrow.label)
            rows.append((item.y2, item.y1, f"    {pair}: {label}{times}"))
    end = arrivals[ARROWS_MAX].y1 if len(arrivals) > ARROWS_MAX else diagram.height
    for mark in diagram.marks:
        if mark.y <= end:
            note = f"{_mermaid_id(mark.sid)}: {' '.join(mark_text(mark, lang))}"
            rows.append((mark.y, mark.y, f"    Note over {note}"))
    out += [line for *_, line in sorted(rows)]
    notes = [notice(sum(count for _, count in diagram.gaps))] if diagram.gaps else []
    if len(arrivals) > ARROWS_MAX:
        params = {"count": len(arrivals) - ARROWS_MAX}
        notes.insert(0, Text("picture.folded", params))
    first_lane = _mermaid_id(next(iter(diagram.lanes), 0))
    out += [f"    Note over {first_lane}: {text(note, lang)}" for note in notes]
    return "\n".join(out) + "\n"


def _mermaid_id(lane: int) -> str:
    return f"c{-lane}" if lane < 0 else f"n{lane}"


def _mermaid_text(label: str) -> str:
    """Escape a client's data, which Mermaid could take for its own syntax."""
    return _MERMAID_SYNTAX.sub(lambda char: f"#{ord(char[0])};", label)


def to_jsonl(run: Recording, scope: Scope, _lang: str) -> str:
    """Return the records, one JSON object per line."""
    part = run.records[scope.first - 1 : scope.last]
    return "".join(encode(record) + "\n" for record in part)


def table(run: Recording, scope: Scope, lang: str) -> str:
    """Return the narrated events as CSV, the header first."""
    out = io.StringIO()
    writer = csv.writer(out, lineterminator="\n")
    writer.writerow(["event", "seconds", "node", "kind", "level", "what", "why", "src"])
    start_ms = run.records[0].at_ms
    for number, record, line in narrated(run):
        if scope.first <= number <= scope.last:
            cause = text(line.why, lang) if line.why else ""
            stamp = f"{(record.at_ms - start_ms) / 1000:.3f}"
            kind = type(record.event).__name__
            summary = text(line.what, lang)
            name = f"e{number}"
            node = line.node or 0  # the lab's own, as in a record
            row = [name, stamp, node, kind, line.level, summary, cause, record.src]
            writer.writerow(row)
    return out.getvalue()


def to_asciicast(run: Recording, scope: Scope, lang: str) -> str:
    """Return the narration as an asciinema v2 recording, without long pauses."""
    header = {"version": 2, "width": 100, "height": 30, "title": run.name}
    out = [json.dumps(header)]
    playback_s = before = 0.0
    start_ms = run.records[0].at_ms
    for number, record, line in narrated(run):
        if line.level != STORY or not scope.first <= number <= scope.last:
            continue
        elapsed = (record.at_ms - start_ms) / 1000
        playback_s += min(_IDLE_MAX_S, elapsed - before)
        before = elapsed
        summary = escape_controls(text(line.what, lang))
        reason = escape_controls(text(line.why, lang)) if line.why else ""
        gap = " " * max(2, 34 - cell_len(summary))
        label = f"\x1b[2mt+{elapsed:<6.2f}\x1b[0m {line.who:3} {summary}"
        label += f"{gap}\x1b[2m{reason}\x1b[0m" if reason else ""
        out.append(
            json.dumps([round(playback_s, 3), "o", label + "\r\n"], ensure_ascii=False)
        )
    return "\n".join(out) + "\n"
