"""Tests the comparison of documented transcripts with real output."""

import pytest

from tests.docs.excerpts import (
    matches,
    matches_real_run,
    updated_excerpt,
    with_wrong_numbers,
)
from tests.docs.running import lines_of

PRINTED_LINES = ["n1 starts", "n2 starts", "n2 leads epoch 1", "quorum: yes (2/3)"]


@pytest.mark.parametrize(
    ("shown", "expected"),
    [
        ([], True),
        (PRINTED_LINES, True),
        (["…", "n2 leads epoch 1", "…"], True),
        (["…", "n2 leads epoch 9", "…"], False),
        (PRINTED_LINES[:-1], False),
        (PRINTED_LINES[1:], False),
        ([*PRINTED_LINES, "…"], False),
        (["n1 starts", "n2 leads epoch 1", "…"], False),
        (["…", "n2 leads epoch 1", "…", "n2 starts", "…"], False),
    ],
)
def test_excerpt_must_mark_omitted_lines_and_keep_the_line_order(
    shown, expected
) -> None:
    assert matches(shown, PRINTED_LINES) is expected


def test_transcript_comparison_ignores_times_ports_sessions_and_order() -> None:
    shown_lines = ["t+0.10 n1 :2181 0x1000000041b0000", "t+0.20 n2 at zxid 0x100000002"]
    printed_lines = [
        "t+10.31 n2  at zxid 0x100000002",
        "t+10.40 n1 :24000 0x100008df12e0000",
    ]
    assert matches_real_run(shown_lines, printed_lines)
    assert not matches_real_run(shown_lines[:1], printed_lines)
    variants = list(with_wrong_numbers(shown_lines, real_run=True))
    assert len(variants) == 3  # n1, n2 and the zxid
    assert not any(matches_real_run(lines, printed_lines) for lines in variants)


def test_transcript_mutator_changes_each_number_in_turn() -> None:
    assert list(with_wrong_numbers(["n2 · 2/3 · epoch 1", "0x1f"])) == [
        ["n3 · 2/3 · epoch 1", "0x1f"],
        ["n2 · 3/3 · epoch 1", "0x1f"],
        ["n2 · 2/4 · epoch 1", "0x1f"],
        ["n2 · 2/3 · epoch 2", "0x1f"],
        ["n2 · 2/3 · epoch 1", "0x20"],
    ]


@pytest.mark.parametrize(
    ("shown", "expected"),
    [
        (["anything"], PRINTED_LINES),
        (["…", "n2 leads epoch 7", "…"], ["…", "n2 leads epoch 1", "…"]),
        (["…", "n2 starts", "quorum: yes (3/3)"], ["…", *PRINTED_LINES[1:]]),
        (["n1 starts", "…", "no such line", "…"], ["n1 starts", "…"]),
    ],
)
def test_regenerated_excerpt_keeps_its_omission_markers(shown, expected) -> None:
    assert updated_excerpt(shown, PRINTED_LINES) == expected


@pytest.mark.parametrize(
    ("shown", "expected"),
    [
        (
            ["n1 starts", "…", "n2 leads epoch 7", "…"],
            ["n1 starts", "", "n2 leads epoch 1", "…"],
        ),
        (["…", "", "n2 leads epoch 7", "", "…"], ["…", "n2 leads epoch 1", "…"]),
    ],
)
def test_regenerated_excerpt_has_blank_lines_only_between_its_lines(
    shown, expected
) -> None:
    printed = ["n1 starts", "", "n2 leads epoch 1", "", "Next  labctl why"]
    assert updated_excerpt(shown, printed) == expected


def test_source_line_of_an_event_is_masked_but_not_that_of_a_breakpoint(tmp_path):
    output = "e7  n2  SIGKILL  [node/server.py:276]\nBreakpoint 2 at node/server.py:276"
    assert lines_of(output, tmp_path) == [
        "e7  n2  SIGKILL  [node/server.py:…]",
        "Breakpoint 2 at node/server.py:276",
    ]
