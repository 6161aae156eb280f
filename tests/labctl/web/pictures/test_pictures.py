"""Diagrams of two recordings: a first quorum, and an uncommitted tail lost by SNAP."""

import json
from itertools import pairwise
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from labctl.base.errors import LabError
from labctl.base.i18n.text import LANGUAGES
from labctl.cli.reports.export import TimeOptions, draw
from labctl.core.events.cluster_state import initial_state
from labctl.core.events.recording import Recording
from labctl.core.lab.runs import load
from labctl.core.narration.timeline import Timeline
from labctl.web.pictures import plain
from labctl.web.pictures.entries import Entries, Entry
from labctl.web.pictures.html import html
from labctl.web.pictures.messages import message_arrows
from labctl.web.pictures.spacetime import full_scope, layout
from labctl.web.pictures.svg import svg
from tests.support.messages import says

RECORDINGS_DIR = Path(__file__).parents[3] / "vectors" / "runs"
NAMES = ("pictures-quorum", "pictures-snap")


@pytest.fixture(params=NAMES)
def run(request: pytest.FixtureRequest) -> Recording:
    return load(RECORDINGS_DIR / f"{request.param}.jsonl.gz")


def test_delivered_arrows_point_downward_between_different_nodes(
    run: Recording,
) -> None:
    all_arrows = layout(run, full_scope(run)).arrows
    assert all_arrows
    for arrow in all_arrows:
        assert arrow.arrow.source != arrow.arrow.target
        assert len(arrow.arrow.label) <= 48
        if arrow.arrow.received:
            assert arrow.y2 > arrow.y1


def test_export_may_end_but_not_begin_after_the_run(run: Recording) -> None:
    def drawn(first: str = "", last: str = "", at: str = "") -> str:
        times = TimeOptions(first, last, at)
        return draw(run, times, "text", "en", real_time=False).content

    assert drawn(last="9999") == drawn()
    for option in ("first", "at"):
        with pytest.raises(LabError) as raised:
            drawn(**{option: "9999"})
        assert says(str(raised.value), "picture.late", moment="9999")


def test_layout_is_deterministic(run: Recording) -> None:
    assert layout(run, full_scope(run)) == layout(run, full_scope(run))


def test_commit_arrow_is_drawn_after_an_ack_arrow() -> None:
    all_arrows = message_arrows(load(RECORDINGS_DIR / "pictures-snap.jsonl.gz"))
    first = {
        kind: min(a.sent for a in all_arrows if a.kind == kind and a.zxids)
        for kind in ("PROPOSAL", "ACK", "COMMIT")
    }
    assert first["PROPOSAL"] < first["ACK"] < first["COMMIT"]


@pytest.mark.parametrize("lang", LANGUAGES)
def test_every_arrow_of_the_svg_has_a_title_and_a_description(
    run: Recording, lang: str
) -> None:
    svg_namespace = "{http://www.w3.org/2000/svg}"
    drawing = ET.fromstring(svg(layout(run, full_scope(run)), "<a & b>", lang))
    assert drawing.get("role") == "img"
    groups = [
        group
        for group in drawing.iter(f"{svg_namespace}g")
        if "arrow" in group.get("class", "").split()
    ]
    assert groups
    for group in groups:
        assert group.findtext(f"{svg_namespace}title")
        assert group.findtext(f"{svg_namespace}desc")


def test_uncommitted_tail_of_a_dead_leader_is_doomed_then_truncated() -> None:
    run = load(RECORDINGS_DIR / "pictures-snap.jsonl.gz")
    changes = [entry.get("changes", {}).get("logs", {}) for entry in entries(run)]
    logs = [change[2] for change in changes if 2 in change]
    assert any("doomed" in log for log in logs)
    assert "cut" in logs[-1]
    assert "doomed" not in logs[-1]


def entries(run: Recording) -> list[Entry]:
    builder = Entries(initial_state(run.voters, run.observers))
    return [builder.add(record) for record in run.records]


def test_timeline_entries_omit_the_scene_when_it_is_unchanged(run: Recording) -> None:
    all_entries = entries(run)
    assert len(all_entries) == len(run.records)
    assert sum("changes" not in entry for entry in all_entries) > len(all_entries) / 4


def test_entry_cause_matches_the_chain_shown_by_why(run: Recording) -> None:
    timeline = Timeline(run)
    for number, entry in enumerate(entries(run), start=1):
        chain = timeline.chain(number)
        assert entry.get("cause", 0) == (chain[-2] if len(chain) > 1 else 0)


def test_three_node_text_diagram_fits_a_terminal(run: Recording) -> None:
    lines = plain.columns(run, full_scope(run), "en").splitlines()
    assert max(map(len, lines)) <= 80


def test_mermaid_diagram_limits_the_number_of_arrows() -> None:
    run = load(RECORDINGS_DIR / "pictures-snap.jsonl.gz")
    lines = plain.to_mermaid(run, full_scope(run), "en").splitlines()
    assert lines[0] == "sequenceDiagram"
    count = len([line for line in lines if "->>" in line or "-x" in line])
    assert count <= plain.ARROWS_MAX


def test_asciicast_has_a_header_and_no_long_pauses(run: Recording) -> None:
    head, *events = map(
        json.loads, plain.to_asciicast(run, full_scope(run), "zh").splitlines()
    )
    assert head["version"] == 2
    times = [event[0] for event in events]
    assert max(b - a for a, b in pairwise(times)) <= 2.001


def test_exported_page_has_no_external_references(run: Recording) -> None:
    page = html(run, full_scope(run), "en")
    assert "<!--" not in page
    assert "https://" not in page
    assert page.count("http://") == page.count("http://www.w3.org/2000/svg")
