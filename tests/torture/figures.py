"""Collects the statistics of a torture run for its final summary table."""

import json
import os
import tempfile
from collections import Counter
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

from simulator.bugs.plant import BUGS
from tests.simulator.reachable import ALWAYS_REACHED, RARELY_REACHED

PAIRS_LABEL = "packet and state pairs that must be reached"
# The minimum coverage that a full run must reach in order to pass.
MINIMUM_BY_METRIC = {
    ("simulator", "schedules without a broken promise"): 1_000,
    ("simulator", f"planted bugs found (of {len(BUGS)})"): len(BUGS),
    ("simulator", PAIRS_LABEL): len(ALWAYS_REACHED),
    ("disk", "images of a torn log judged"): 20_000,
    ("decoders", "mutated inputs read or refused"): 1_200_000,
    ("kill -9", "kills survived"): 40,
    ("partitions", "partitions survived"): 10,
    ("pauses", "SIGSTOPs survived"): 6,
    ("failing fsync", "ends by EIO survived"): 20,
}


class Figure(NamedTuple):
    """One row of the summary: a required and an observed value.

    Counted figures with the same name are summed; `minimum` is their minimum.
    """

    stage: str
    what: str
    seen: str
    requirement: str
    total: int = 0
    minimum: int = -1  # -1: not counted


def sheet() -> Path:
    """Return the JSON Lines file in which all pytest workers record figures."""
    name = os.environ.get("QUORUMLAB_FIGURES")
    if name is None:
        name = f"{tempfile.gettempdir()}/quorumlab-figures-{os.getpid()}.jsonl"
        os.environ["QUORUMLAB_FIGURES"] = name
    return Path(name)


def record_figure(
    stage: str, metric: str, seen: object, requirement: object = ""
) -> None:
    """Record a statistic for the torture run's summary."""
    with sheet().open("a") as file:
        file.write(
            json.dumps(Figure(stage, metric, str(seen), str(requirement))) + "\n"
        )


def count(stage: str, metric: str, seen: int = 1) -> None:
    """Add to a statistic that is summed across tests; see MINIMUM_BY_METRIC."""
    minimum = MINIMUM_BY_METRIC.get((stage, metric), 0)
    with sheet().open("a") as file:
        file.write(json.dumps(Figure(stage, metric, "", "", seen, minimum)) + "\n")


def record_coverage(batches: Iterable[Mapping[str, int]]) -> None:
    """Record the protocol coverage that some schedules reached."""
    counts = Counter(pair for batch in batches for pair in batch)
    with sheet().open("a") as file:
        file.write(json.dumps({"schedules": counts}) + "\n")


class RunStatistics(NamedTuple):
    """The figures and protocol coverage of a whole run."""

    figures: list[Figure]
    reached: Counter[str]  # pair -> in how many schedules


NO_STATISTICS = RunStatistics([], Counter())


def take() -> RunStatistics:
    """Return all statistics, with counts summed, and clear their file."""
    path = sheet()
    lines = path.read_text().splitlines() if path.exists() else []
    path.unlink(missing_ok=True)
    entries = [json.loads(line) for line in lines]
    figures = [Figure(*line) for line in entries if isinstance(line, list)]
    counts: Counter[str] = Counter()
    for line in entries:
        if isinstance(line, dict):
            counts.update(line["schedules"])
    if counts:
        minimum = MINIMUM_BY_METRIC["simulator", PAIRS_LABEL]
        reached_count = len(ALWAYS_REACHED & counts.keys())
        figures.append(Figure("simulator", PAIRS_LABEL, "", "", reached_count, minimum))
    return RunStatistics(sum_by_name(figures), counts)


def unreached_pairs(reached: Counter[str]) -> list[str]:
    """List the packet and state pairs never reached, and any unexpected ones."""
    messages = [
        f"never reached: {pair}" for pair in sorted(ALWAYS_REACHED - reached.keys())
    ]
    for pair, reason in RARELY_REACHED.items():
        if pair not in reached:
            messages.append(f"not reached this time: {pair} ({reason})")
    unknown = sorted(reached.keys() - ALWAYS_REACHED - RARELY_REACHED.keys())
    return messages + [f"reached, in no table: {pair}" for pair in unknown]


def sum_by_name(figures: Iterable[Figure]) -> list[Figure]:
    """Sum the counters that have the same name."""
    figures_by_key: dict[object, Figure] = {}
    for number, figure in enumerate(figures):
        key = number if figure.minimum < 0 else figure[:2]
        before = figures_by_key.get(key)
        figures_by_key[key] = _with_running_total(figure, before.total if before else 0)
    return sorted(figures_by_key.values(), key=lambda figure: figure.minimum < 0)


def _with_running_total(figure: Figure, before: int) -> Figure:
    if figure.minimum < 0:
        return figure
    total = figure.total + before
    expected = f">= {figure.minimum:,}" if figure.minimum else ""
    return figure._replace(seen=f"{total:,}", requirement=expected, total=total)


def below_minimum(figures: Iterable[Figure]) -> list[str]:
    """Return the counts that are missing or below their minimum."""
    done = {figure[:2]: figure for figure in figures if figure.minimum >= 0}
    return [
        f"{stage}: {what}: {done[stage, what].seen if (stage, what) in done else 0}"
        f" of {minimum:,}"
        for (stage, what), minimum in MINIMUM_BY_METRIC.items()
        if (stage, what) not in done or done[stage, what].total < minimum
    ]


def table(figures: list[Figure]) -> list[str]:
    """Format the statistics as a text table."""
    rows = [("stage", "figure", "seen", "asked"), *(row[:4] for row in figures)]
    widths = [max(len(row[column]) for row in rows) for column in range(4)]
    return [
        "  ".join(
            cell.ljust(width) for cell, width in zip(row, widths, strict=True)
        ).rstrip()
        for row in rows
    ]
