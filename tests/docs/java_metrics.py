"""Reads metrics.yaml, which says whether we support each Java ZooKeeper metric."""

import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path

import yaml

METRICS_TABLE = yaml.safe_load(
    Path(__file__).with_name("metrics.yaml").read_text("utf-8")
)
OUR_METRICS: dict[str, list[str]] = METRICS_TABLE["ours"]
MISSING_PATTERNS = [
    pattern for row in METRICS_TABLE["missing"] for pattern in row["names"].split()
]
STATISTIC_PREFIX = re.compile(r"(avg|min|max|cnt|sum|p\d+)_(?=.)")
PER_NAMESPACE_SUFFIX = "_per_namespace"


def metric_of(name: str, names: Iterable[str]) -> str:
    """Return the metric behind an `mntr` key, which may add a prefix such as avg_."""
    if (
        STATISTIC_PREFIX.match(name)
        and f"cnt_{STATISTIC_PREFIX.sub('', name, count=1)}" in names
    ):
        name = STATISTIC_PREFIX.sub("", name, count=1)
    if name.endswith(PER_NAMESPACE_SUFFIX) and "_quota_" in name:
        return name[name.index("quota_") :]  # without the namespace prefix
    return name


def unexplained_metrics(names: Iterable[str]) -> set[str]:
    """Return the metric names that metrics.yaml does not list."""
    known_names = {name.removeprefix("zk_") for name in names}
    metrics = {metric_of(name, known_names) for name in known_names}
    return {
        name
        for name in metrics - OUR_METRICS.keys()
        if not any(fnmatchcase(name, pattern) for pattern in MISSING_PATTERNS)
    }


def page(language: int) -> Iterator[str]:
    """Yield the lines of docs/reference/metrics.md; 0 is English, 1 is Chinese."""
    yield from (TITLE[language], "", METRICS_TABLE["intro"][language])
    yield from (TABLE_HEADERS[language], "| --- | --- |")
    for name, meaning in OUR_METRICS.items():
        yield f"| `{name}` | {meaning[language]} |"
    yield from ("", METRICS_TABLE["outro"][language])


TITLE = (
    "# Metrics\n\n*[简体中文](metrics.zh.md)*",
    "# 指标\n\n*[English](metrics.md)*",
)
TABLE_HEADERS = ("| metric | meaning |", "| 指标 | 含义 |")
