"""The performance pages show the figures of bench/results.json."""

import json

import pytest

from bench import speed, warm_up
from tests.support.goldens import assert_matches_golden


def test_performance_pages_match_the_benchmark_results() -> None:
    pages = speed.pages(json.loads(speed.RESULTS.read_text()))
    for path, text in pages.items():
        assert_matches_golden(path, text)
        assert "<!-- make bench" in text
        assert "| --- | ---: |" in text


@pytest.mark.parametrize(
    ("samples", "shown"),
    [
        ([208.14, 229.23, 250.0], "230 (210–250)"),
        ([0.064, 3.04, 26_772], "3.0 (0.064–27,000)"),
        ([23.94, 23.97, 23.98], "24"),
    ],
)
def test_figures_are_rounded_to_two_digits(samples, shown):
    row = {"what": "set", "unit": "ms", "samples": [samples]}
    assert speed.line(row, ["CPython 3.14"]) == f"| set (ms) | {shown} |"


def test_each_interpreter_has_its_ratio_to_java():
    sides = ["CPython 3.14", "PyPy 3.11", "Java 3.9.5"]
    row = {"what": "set", "unit": "ops/s", "samples": [[30], [50], [20]]}
    assert speed.header(sides)[0].endswith("| ratio, CPython 3.14 | ratio, PyPy 3.11 |")
    assert speed.line(row, sides) == "| set (ops/s) ↑ | 30 | 50 | 20 | 1.5 | 2.5 |"


def test_warm_up_time_ends_with_the_first_nearly_steady_window():
    windows = [(100, 50), (400, 200), (950, 950), *[(1000, 1000)] * 3]
    assert warm_up.seconds_until_warm(windows) == 2 + 2 + 1


def test_part_of_other_servers_is_not_mixed_into_the_results(tmp_path, monkeypatch):
    stored = speed.RESULTS.read_text()
    monkeypatch.setattr(speed, "RESULTS", tmp_path / "results.json")
    monkeypatch.setattr(speed, "pages", lambda _results: {})
    speed.RESULTS.write_text(stored)
    life = json.loads(stored)["life"] | {"sides": ["CPython 3.11", "Java 3.4.0"]}
    with pytest.raises(SystemExit, match="nothing was stored"):
        speed.write({"life": life})
    assert speed.RESULTS.read_text() == stored


@pytest.mark.parametrize(
    ("rates", "minimum_s"),
    [
        ([100 * n for n in range(1, 21)], 0),
        ([*[100] * 8, *range(200, 2001, 200)], 10),  # a pause before the rise
    ],
)
def test_warm_up_lasts_until_the_rate_stops_rising(rates, minimum_s):
    rate_samples = iter(rates)
    assert (
        warm_up.steady_rate(lambda _count: next(rate_samples, 2000), 1, minimum_s)
        == 2000
    )
