"""The log layout is detected under any prefix, encoding or compression."""

import gzip
from pathlib import Path

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import USAGE, LabError
from labctl.diagnosis.logs.explain import explain_log
from labctl.diagnosis.logs.layout import layout_of, read_lines
from labctl.diagnosis.logs.merge import attribute_lines, merge_logs
from labctl.diagnosis.logs.patterns import guess_pattern
from labctl.diagnosis.logs.report import LineFilter, LogReport, named_layout, read_files
from tests.labctl.diagnosis.layouts import (
    ENCODERS,
    LINE_LAYOUTS,
    LINE_WRAPPERS,
    SAMPLE_LINE_KEYS,
    SAMPLE_LINES,
    layout_combinations,
    wrap_line,
)

LAYOUT_COMBINATIONS = dict(layout_combinations())
TIMESTAMP = "2024-02-11 08:20:00,101"


def keys(lines: list[str]) -> list[str | None]:
    reads = explain_log(merge_logs([attribute_lines(read_lines(lines))], ["log"]))
    return [entry.key or None for entry in reads]


@pytest.mark.parametrize("outer", LINE_WRAPPERS)
def test_every_prefix_and_layout_combination_is_parsed(outer: str) -> None:
    keys_by_layout = {
        inner: keys(LAYOUT_COMBINATIONS[f"{outer}/{inner}"]) for inner in LINE_LAYOUTS
    }
    assert keys_by_layout == {key: list(SAMPLE_LINE_KEYS) for key in LINE_LAYOUTS}


@pytest.mark.parametrize("outer", LINE_WRAPPERS)
def test_stack_trace_is_diagnosed_in_every_log_layout(outer: str) -> None:
    trace = (
        "java.io.EOFException",
        "\tat org.apache.zookeeper.server.persistence.FileHeader.deserialize(F.java:6)",
    )
    found = {}
    for inner, write in LINE_LAYOUTS.items():
        lines = [
            wrap_line(outer, line, 4) for line in (write(SAMPLE_LINES[-1]), *trace)
        ]
        reads = explain_log(attribute_lines(read_lines(lines)))
        found[inner] = [entry.verdict.how.key for entry in reads if entry.verdict]
    assert found == {key: ["cause.log-empty"] for key in LINE_LAYOUTS}


@pytest.mark.parametrize("is_gzipped", [False, True])
@pytest.mark.parametrize("encoding", ENCODERS)
def test_logs_are_read_in_any_encoding_and_with_gzip(
    tmp_path: Path, encoding: str, is_gzipped: bool
) -> None:
    found = {}
    for inner in LINE_LAYOUTS:
        data = ENCODERS[encoding](LAYOUT_COMBINATIONS[f"none/{inner}"])
        path = tmp_path / "zookeeper.log"
        path.write_bytes(gzip.compress(data) if is_gzipped else data)
        reads = read_files([str(path)])
        found[inner] = [entry.key for entry in reads if entry.key]
    assert found == {key: list(SAMPLE_LINE_KEYS) for key in LINE_LAYOUTS}


@pytest.mark.parametrize("write", ["%% {m}", "{l} :: {m}", "@{c} >> {m} <<", "({m})"])
def test_messages_are_recognized_in_an_unknown_layout(write: str) -> None:
    lines = [
        write.format(l=text.level, c=text.cls, m=text.message)
        for text in SAMPLE_LINES
        if text.message not in ("LOOKING", "FOLLOWING")
    ]
    assert keys(lines) == ["election", "open", "asks", "data.load"]


def test_log_layout_can_be_specified_explicitly() -> None:
    lines = [
        f"{s.cls}~{s.level}~{_timestamp_at(s.second)}~{s.message}" for s in SAMPLE_LINES
    ]
    layout = named_layout("%c~%p~%d~%m")
    findings = explain_log(attribute_lines(read_lines(lines, layout)))
    assert [finding.key for finding in findings if finding.key] == list(
        SAMPLE_LINE_KEYS
    )
    assert findings[0].line.at_ms is not None
    compose_kafka_layout = layout_of("compose,kafka")
    (line,) = read_lines(
        [f"zoo1 | [{TIMESTAMP}] INFO LOOKING (a.QuorumPeer)"], compose_kafka_layout
    )
    assert (line.cls, line.source) == ("QuorumPeer", "zoo1")


def _timestamp_at(second: int) -> str:
    return f"2024-02-11 08:20:{second:02},101"


@pytest.mark.parametrize("words", ["%q %m", "%d %p", "cafka"])
def test_invalid_layout_is_rejected(words: str) -> None:
    with pytest.raises(LabError) as raised:
        named_layout(words)
    assert raised.value.code == USAGE


@pytest.mark.parametrize(
    ("line", "pattern"),
    [
        ("2024-02-11 08:20:00,101 | INFO | [main] a.b.C: x y", "%d | %p | [%t] %c: %m"),
        ("[2024-02-11 08:20:00,101] x", "[%d] %m"),
        ("nothing at all", "%d %p [%t] %c - %m"),
    ],
)
def test_a_layout_is_guessed_from_a_line(line: str, pattern: str) -> None:
    assert guess_pattern(line) == pattern


def test_detected_layout_is_reported_in_one_line(
    capsys: pytest.CaptureFixture[str],
) -> None:
    lines = LAYOUT_COMBINATIONS["compose/kafka"]
    Console("en").render(
        LogReport(explain_log(attribute_lines(read_lines(lines))), LineFilter())
    )
    heading, layout, *_ = capsys.readouterr().out.splitlines()
    assert "6 log lines" in heading
    assert layout.split(maxsplit=1) == ["layout", "compose › kafka 6"]


def test_truncated_line_is_still_recognized() -> None:
    full_line = LAYOUT_COMBINATIONS["none/kafka"]
    assert keys(
        [full_line[0], f"[{TIMESTAMP}] ERROR Unable to load database on disk"]
    ) == [
        "looking",
        "data.load",
    ]


def test_layout_detection_attempts_are_limited_on_noise() -> None:
    """Measures speed by counting detection attempts, since timing is unreliable."""
    from labctl.diagnosis.logs import layout

    attempts = 0
    real_find = layout.find_layout

    def counting_find(text: str) -> layout.Layout | None:
        nonlocal attempts
        attempts += 1
        return real_find(text)

    patch = pytest.MonkeyPatch()
    patch.setattr(layout, "find_layout", counting_find)
    try:
        assert len(list(read_lines(f"noise {n}" for n in range(6000)))) == 6000
    finally:
        patch.undo()
    assert attempts <= layout._SAMPLE + layout._SEARCHES_MAX
