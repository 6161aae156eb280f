"""The exported page: one file that plays a recording forwards and back."""

import base64
import json
import zlib
from typing import Any

from labctl.events.recording import Recording
from labctl.events.settled import blocked_by, settled
from labctl.i18n.text import LANGUAGES, Text, text
from labctl.narration.timeline import fold, last_before_down, start_state
from labctl.pictures.entries import Entries
from labctl.pictures.log_rows import LogRows
from labctl.pictures.page import page
from labctl.pictures.spacetime import EVENTS_MAX, Layout, Scope, layout, narrowed
from labctl.pictures.svg import pieces

Names = tuple[str, str]  # in English, in 简体中文


def html(
    run: Recording, scope: Scope, lang: str, at: int = 0, name: Names = ("", "")
) -> str:
    """Return the page for this part of a run, open at record `at`.

    It begins in this language; 0 is the last moment at which all had settled.  `name`
    is what it is called in both languages, if not by the run's own name.
    """
    last = min(scope.last, scope.first + EVENTS_MAX - 1)
    cut = run._replace(records=run.records[:last])
    title = text(Text("page.title", {"name": run.name}), lang)
    document = _document(cut, Scope(scope.first, last), lang, at)
    if name[0]:
        title = name[LANGUAGES.index(lang)]
        document["title"] = name
    return page("export", document, title)


def _document(run: Recording, scope: Scope, lang: str, at: int) -> dict[str, Any]:
    entries = Entries(start_state(run))
    timeline = [entries.add(record) for record in run.records]
    for entry in timeline[: scope.first - 1]:
        entry.pop("line", None)
        entry.pop("caption", None)
    return {
        "name": run.name,
        "voters": run.voters,
        "observers": run.observers,
        "lang": lang,
        "at": at or opening_moment(run),
        "entries": _packed(timeline),
        "rows": rows(entries.rows),
        "diagram": _packed(diagram(layout(run, scope), lang)),
    }


def opening_moment(run: Recording) -> int:
    """Return the last record, before the lab's end, after which all had settled."""
    end = last_before_down(run)
    calm = [
        number
        for number, (_, world) in enumerate(fold(run), start=1)
        if number <= end and world.alive() and settled(world, blocked_by(world))
    ]
    return calm[-1] if calm else end


def rows(log: LogRows) -> list[tuple[int, str]]:
    """Return the last zxid and the label of each row of the log comparison."""
    return [(row.last, row.label) for row in log.rows()]


def diagram(drawn: Layout, lang: str, before: int = 0) -> dict[str, Any]:
    """Return the space-time diagram in pieces, so that a browser draws what is seen.

    `before` is the number of the record before the first one that it knows.
    """
    narrow = narrowed(drawn)
    return {
        "before": before,
        "height": drawn.height,
        "y": drawn.y_of,
        **_across(drawn, lang),
        "narrow": narrow and _across(narrow, lang),
    }


def _across(drawn: Layout, lang: str) -> dict[str, Any]:
    """Return the parts of a diagram that depend on its width."""
    return {
        "width": drawn.width,
        "lanes": drawn.lanes,
        "pieces": [tuple(piece) for piece in pieces(drawn, lang)],
    }


def _packed(data: object) -> str:
    """Compress what would be most of the file."""
    return base64.b64encode(zlib.compress(json.dumps(data).encode())).decode()
