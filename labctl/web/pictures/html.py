"""Exports a recording as one HTML file that plays forwards and backwards."""

import base64
import json
import zlib
from typing import Any, NamedTuple

from labctl.base.i18n.text import LANGUAGES, Text, text
from labctl.core.events.recording import Recording
from labctl.core.events.settled import blocked_links, settled
from labctl.core.narration.timeline import fold, last_record_before_down, start_state
from labctl.web.pictures.entries import Entries, Entry, blank_entry
from labctl.web.pictures.lane_text import lane_names
from labctl.web.pictures.page import page
from labctl.web.pictures.spacetime import Layout, Scope, for_phone, layout
from labctl.web.pictures.svg import pieces
from labctl.web.pictures.thinning import notice, thin_for

Names = tuple[str, str]  # in English, in 简体中文


class Heading(NamedTuple):
    """What a page says above its picture, in place of the run's name."""

    title: Names
    failure: str = ""  # why a test has failed


def html(
    run: Recording, scope: Scope, lang: str, at: int = 0, heading: Heading | None = None
) -> str:
    """Return the page for this part of a run, open at record `at`.

    With `at` 0, it opens at the last moment when the cluster was settled.
    """
    run = run._replace(records=run.records[: scope.last])
    thinned = thin_for(run.records, *scope, at)
    entries = Entries(start_state(run))
    timeline: list[Entry] = []
    for records, left_out in thinned.steps():
        if left_out:
            last = entries.add_gap(records, left_out, notice(left_out))
            timeline += [blank_entry(last)] * (left_out - 1) + [last]
        else:
            timeline.append(entries.add(records[0]))
    for entry in timeline[: scope.first - 1]:
        entry.pop("line", None)
        entry.pop("caption", None)
    short_run = run._replace(records=tuple(thinned.records))
    document = {
        "name": run.name,
        "voters": run.voters,
        "observers": run.observers,
        "lang": lang,
        "at": at or [0, *thinned.numbers][opening_record_number(short_run)],
        "entries": _compress_json(timeline),
        "subject": "clients" if entries.client_view.has_coordination else "servers",
        "rows": entries.rows.rows(),
        "diagram": _compress_json(diagram(layout(run, scope, thinned=thinned), lang)),
    }
    title = text(Text("page.title", {"name": run.name}), lang)
    if heading:
        title = heading.title[LANGUAGES.index(lang)]
        document |= heading._asdict()
    return page("export", document, title)


def opening_record_number(run: Recording) -> int:
    """Return the last record before `down` at which the cluster was stable."""
    end = last_record_before_down(run)
    states = [state for _, state in fold(run)]
    for number in range(end, 0, -1):
        state = states[number - 1]
        if state.alive() and settled(state, blocked_links(state)):
            return number
    return end


def diagram(wide_layout: Layout, lang: str, before: int = 0) -> dict[str, Any]:
    """Return the space-time diagram in tiles; a browser draws only visible ones.

    `before` is the number of the record before the diagram's first.
    """
    narrow_layout = for_phone(wide_layout)
    return {
        "before": before,
        "height": wide_layout.height,
        "y": wide_layout.row_y,
        **_width_dependent_parts(wide_layout, lang),
        "narrow": narrow_layout and _width_dependent_parts(narrow_layout, lang),
    }


def _width_dependent_parts(wide_layout: Layout, lang: str) -> dict[str, Any]:
    names = lane_names(wide_layout, lang)
    return {
        "width": wide_layout.width,
        "lanes": [(names[lane], x) for lane, x in wide_layout.lanes.items()],
        "pieces": [tuple(piece) for piece in pieces(wide_layout, lang)],
    }


def _compress_json(data: object) -> str:
    """Return the data as compressed JSON in base64."""
    return base64.b64encode(zlib.compress(json.dumps(data).encode())).decode()
