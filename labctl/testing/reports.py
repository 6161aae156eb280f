"""Reports on a test's lab; they are made in the process that hosts it."""

from pathlib import Path

from labctl.cluster.lab import OpenLab
from labctl.cluster.runs import current_recording
from labctl.i18n.text import Text
from labctl.narration.client_timeline import client_timeline
from node.fault_events import ClientWrote

LINES_MAX = 200


def timeline(lab: OpenLab) -> str:
    """Return the latest sessions, writes, watches and faults, one to a line."""
    lines = list(client_timeline(current_recording(lab)))
    text = lab.console.text
    rows = []
    if len(lines) > LINES_MAX:
        rows.append(text(Text("testing.omitted", {"count": len(lines) - LINES_MAX})))
    for line in lines[-LINES_MAX:]:
        seconds = (line.at_ms - lines[0].at_ms) / 1000
        node = f"n{line.node}" if line.node else ""
        why = f" ({text(line.why)})" if line.why else ""
        rows.append(f"t+{seconds:<7.3f} {node:<3} {text(line.what)}{why}")
    return "\n".join(rows)


def write_count(lab: OpenLab) -> int:
    """Return how many writes clients have made."""
    return sum(
        isinstance(record.event, ClientWrote)
        for record in current_recording(lab).records
    )


def save_page(lab: OpenLab, path: str) -> None:
    """Write the page of the run."""
    from labctl.pictures.html import html
    from labctl.pictures.spacetime import Scope

    recording = current_recording(lab)
    page = html(recording, Scope(1, len(recording.records)), lab.console.page_lang, 0)
    Path(path).write_text(page, encoding="utf-8")
