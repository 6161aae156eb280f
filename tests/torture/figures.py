"""Collects the statistics of a torture run for its final summary table."""

import json
import os
import tempfile
from collections import Counter
from pathlib import Path
from typing import NamedTuple


class Figure(NamedTuple):
    """One row of the summary: an observed and a required value."""

    stage: str
    what: str
    seen: str | int  # numbers with the same name are summed
    requirement: str = ""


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
    """Add to a statistic that is summed across tests."""
    with sheet().open("a") as file:
        file.write(json.dumps(Figure(stage, metric, seen)) + "\n")


def take() -> list[Figure]:
    """Return all statistics, with counts summed, and clear their file."""
    path = sheet()
    lines = path.read_text().splitlines() if path.exists() else []
    path.unlink(missing_ok=True)
    totals: Counter[tuple[str, str]] = Counter()
    others = []
    for line in lines:
        figure = Figure(*json.loads(line))
        if isinstance(figure.seen, int):
            totals[figure.stage, figure.what] += figure.seen
        else:
            others.append(figure)
    return [Figure(*name, f"{total:,}") for name, total in totals.items()] + others


def table(figures: list[Figure]) -> list[str]:
    """Format the statistics as a text table."""
    rows = [("stage", "figure", "seen", "asked"), *figures]
    widths = [max(len(row[column]) for row in rows) for column in range(4)]
    return [
        "  ".join(
            cell.ljust(width) for cell, width in zip(row, widths, strict=True)
        ).rstrip()
        for row in rows
    ]
