"""Exports a recording as one HTML file that plays forwards and backwards."""

import base64
import json
import zlib
from typing import Any

from labctl.events.recording import Recording
from labctl.events.settled import blocked_links, settled
from labctl.i18n.text import LANGUAGES, Text, text
from labctl.narration.timeline import fold, last_record_before_down, start_state
from labctl.pictures.entries import Entries
from labctl.pictures.lane_text import lane_names
from labctl.pictures.page import page
from labctl.pictures.spacetime import EVENTS_MAX, Layout, Scope, for_phone, layout
from labctl.pictures.svg import pieces

Names = tuple[str, str]  # in English, in 简体中文


def html(
    run: Recording, scope: Scope, lang: str, at: int = 0, name: Names = ("", "")
) -> str:
    """Return the page for this part of a run, open at record `at`.

    With `at` 0, it opens at the last moment when the cluster was settled. `name` is an
    optional title in both languages.
    """
    last = min(scope.last, scope.first + EVENTS_MAX - 1)
    run = run._replace(records=run.records[:last])
    entries = Entries(start_state(run))
    timeline = [entries.add(record) for record in run.records]
    for entry in timeline[: scope.first - 1]:
        entry.pop("line", None)
        entry.pop("caption", None)
    document = {
        "name": run.name,
        "voters": run.voters,
        "observers": run.observers,
        "lang": lang,
        "at": at or opening_record_number(run),
        "entries": _compress_json(timeline),
        "subject": "clients" if entries.client_view.has_coordination else "servers",
        "rows": entries.rows.rows(),
        "diagram": _compress_json(diagram(layout(run, Scope(scope.first, last)), lang)),
    }
    title = text(Text("page.title", {"name": run.name}), lang)
    if name[0]:
        title = name[LANGUAGES.index(lang)]
        document["title"] = name
    return page("export", document, title)


def opening_record_number(run: Recording) -> int:
    """Return the last record before `down` at which the cluster was stable."""
    end = last_record_before_down(run)
    settled_numbers = [
        number
        for number, (_, state) in enumerate(fold(run), start=1)
        if number <= end and state.alive() and settled(state, blocked_links(state))
    ]
    return settled_numbers[-1] if settled_numbers else end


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
