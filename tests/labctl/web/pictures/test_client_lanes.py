"""`labctl export` draws clients: requests, replies, watch events and sessions."""

from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from rich.cells import cell_len

from labctl.core.events.recording import Recording
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab.runs import load
from labctl.web.pictures import plain
from labctl.web.pictures.client_lanes import CLIENT, NAMED_LANES_MAX
from labctl.web.pictures.spacetime import Layout, Scope, full_scope, layout
from labctl.web.pictures.svg import svg

RECORDINGS_DIR = Path(__file__).parents[3] / "vectors" / "runs"


def record(*commands: str) -> Recording:
    with Sandbox(1) as box:
        for command in ("up", *commands):
            assert box.run(command).code in (0, 1, 6), command
        return Recording("run", box.records(), (1, 2, 3), ())


def draw(*commands: str) -> Layout:
    run = record(*commands)
    return layout(run, full_scope(run))


def client_rows(diagram: Layout) -> list[str]:
    """Return the clients' arrows and marks from top to bottom."""
    names = diagram.names
    rows = []
    for item in diagram.arrows:
        arrow = item.arrow
        if arrow.purpose == CLIENT:
            link = ">" if arrow.received else "x"
            route = f"{names[arrow.source]} {link} {names[arrow.target]}"
            rows.append((item.y1, f"{route} {arrow.label}"))
    rows += [(m.y, f"{names[m.sid]} {m.state}") for m in diagram.marks if m.sid < 0]
    return [row for _, row in sorted(rows, key=lambda row: row[0])]


def test_write_runs_from_its_request_through_the_commit_to_its_reply() -> None:
    diagram = draw("do --client A --node 1 'create /x 1'")
    assert list(diagram.names.values()) == ["A", "n1", "n2", "n3"]
    assert client_rows(diagram) == [
        "A > n1 create /x 1",
        "n1 > n2 REQUEST",
        "n1 > A ok",
    ]
    last_to_n1 = {
        item.arrow.kind: item for item in diagram.arrows if item.arrow.target == 1
    }
    request, forward, reply = (i for i in diagram.arrows if i.arrow.purpose == CLIENT)
    assert (request.y2, forward.y2) == (forward.y1, last_to_n1["PROPOSAL"].y1)
    assert last_to_n1["COMMIT"].y2 == reply.y1


def test_refused_write_is_forwarded_and_a_read_is_not() -> None:
    diagram = draw("do --client A --node 1 'create /x 1' 'create /x 2' 'get /x'")
    assert client_rows(diagram)[3:] == [
        "A > n1 create /x 2",
        "n1 > n2 REQUEST",
        "n1 > A NODE_EXISTS",
        "A > n1 get /x",
        'n1 > A "1"',
    ]


def test_expiry_ends_the_session_and_fires_the_other_clients_watch() -> None:
    diagram = draw(
        "do --client A --node 2 'create -e /master A'",
        "do --client B --node 3 'exists -w /master'",
        "cut client:A",
        "wait 15s",
        "heal --all",
        "wait 5s",
    )
    expired, event, _, refusal = client_rows(diagram)[4:]
    assert (expired, event) == ("A expired", "n3 > B /master deleted")
    assert refusal.endswith("> A SESSION_EXPIRED")
    a, b = (band for band in diagram.bands if band.kind == "session")
    assert a.top < b.top < a.bottom < b.bottom


@pytest.mark.parametrize(
    ("lost", "rows"),
    [
        ("request", ["A x n2 create /x", "A unanswered"]),
        ("reply", ["A > n2 create /x 1", "n2 x A ok", "A unanswered"]),
    ],
)
def test_lost_message_ends_in_a_cross(lost: str, rows: list[str]) -> None:
    diagram = draw(
        "do --client A --node 2 'ls /'",
        f"cut clients --lose {lost}",
        "do --client A 'create /x 1'",
    )
    assert [row for row in client_rows(diagram)[2:] if "reconnect" not in row] == rows


def test_unnamed_and_surplus_clients_share_one_lane() -> None:
    names = "ABCDEF"
    diagram = draw("do 'ls /'", *(f"do --client {name} 'ls /'" for name in names))
    assert list(diagram.names.values())[:-3] == [*names[:NAMED_LANES_MAX], ""]
    assert sum(row.startswith(" > ") for row in client_rows(diagram)) == 3


def test_part_without_clients_has_no_lane_for_them() -> None:
    run = record("do --client A 'ls /'")
    assert list(layout(run, Scope(1, 60)).names) == [1, 2, 3]


def test_clients_data_breaks_no_format() -> None:
    run = record(
        "do 'create /x \"<&;#数据数据\x01数据数据数据数据数据数据数据数据数据数据\"'"
    )
    scope = full_scope(run)
    ET.fromstring(svg(layout(run, scope), "title", "en"))
    assert "c1->>n1: create /x #60;&#59;#35;数据" in plain.to_mermaid(run, scope, "en")
    lines = plain.columns(run, scope, "zh").splitlines()
    assert {cell_len(line) for line in lines if "─" in line} == {69}


@pytest.mark.parametrize("name", sorted(p.name for p in RECORDINGS_DIR.glob("*.gz")))
def test_stored_recording_shows_each_reply_below_its_request(name: str) -> None:
    run = load(RECORDINGS_DIR / name)
    waiting: dict[int | None, int] = {}
    for item in sorted(layout(run, full_scope(run)).arrows, key=lambda item: item.y1):
        arrow = item.arrow
        if arrow.kind == "REQUEST":
            waiting[arrow.source] = waiting.get(arrow.source, 0) + 1
        elif arrow.kind == "REPLY":
            waiting[arrow.target] = waiting.get(arrow.target, 0) - 1
            assert waiting[arrow.target] >= 0
