"""Checks a server's health from its `mntr` output, pasted into a file."""

import re
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress

from labctl.diagnosis.doctor.finding import Finding, consider, fix

_ROW_PATTERN = re.compile(r"^zk_(\w+)[ \t]+(\S{1,30})", re.MULTILINE)
_OPEN_FILES_RATIO_MAX = 0.9  # of the limit: from there on it is a matter of hours
_METRIC_THRESHOLDS = (
    ("m-waiting", "outstanding_requests", 100),
    ("m-latency", "avg_latency", 100),  # ms: ten times what a busy disk takes
    ("m-fsync", "fsync_threshold_exceed_count", 1),
)


def is_mntr_output(text: str) -> bool:
    """Return whether a text is `mntr` output."""
    return text.lstrip().startswith("zk_") and _ROW_PATTERN.search(text) is not None


def check_metrics(path: str, text: str) -> Iterator[Finding]:
    """Report the metrics that show a problem, each with its line."""
    value: dict[str, float] = defaultdict(float)
    where = {}
    for number, line in enumerate(text.splitlines(), 1):
        if row := _ROW_PATTERN.match(line):
            where[row[1]] = f"{path}:{number}"
            with suppress(ValueError):
                value[row[1]] = int(row[2]) if row[2].isdecimal() else float(row[2])
    files = value["open_file_descriptor_count"]
    limit = value["max_file_descriptor_count"]
    if files >= _OPEN_FILES_RATIO_MAX * limit > 0:
        line = where["open_file_descriptor_count"]
        yield fix("m-files", line, files=files, most=limit)
    name = "learners" if "learners" in where else "followers"
    synced = value["synced_followers"] + value["synced_observers"]
    if value[name] > synced >= 0:
        yield consider("m-behind", where[name], synced=f"{synced:g}", all=value[name])
    for key, metric, threshold in _METRIC_THRESHOLDS:
        if value[metric] >= threshold:
            yield consider(key, where[metric], count=value[metric], ms=value[metric])
