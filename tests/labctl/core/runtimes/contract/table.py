"""Parses `table.txt`, runs its scenarios, and reports deviations from it."""

import json
import re
import shlex
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

from labctl.core.events.lab_events import LAB_EVENTS
from tests.support.messages import pattern_of
from tests.support.next_lines import NEXT_BLOCK

TABLE = Path(__file__).with_name("table.txt")
ELLIPSIS = "…"
LabctlRunner = Callable[
    [list[str], str], tuple[int, str]
]  # words, stdin -> code, output

# The servers' events that no race decides, and which of their fields count.
_COMPARED_FIELDS = {
    "NodeStarted": ("role",),
    "NodeStopped": ("exit_code",),
    "PowerLost": (),
    "LeaderEstablished": ("epoch",),
    "ServingClients": ("state", "epoch"),
    "SyncPlanned": ("sid", "mode"),
    "SessionExpired": (),
    "LinkFaultSet": ("to", "action"),
    "NodeFaultSet": ("action",),
    "SteppingChanged": ("on",),
}
_LAB_FIELDS = ("verb", "fault", "sid", "how", "why", "op", "path", "value")
# The ports that `up` lists differ by runtime; see test_generated_files.py.
_LAYOUT_PATTERN = re.compile(r"^  node +myid .*\n(?:.+\n)+", re.MULTILINE)
_PLACEHOLDER_BY_PATTERN = {
    r"^t\+\S+": "t+",
    f"^({pattern_of('connect')}|{pattern_of('sim.connect')}).*": "CONNECT",
    r"\b\d+(\.\d+)? (m?s)\b": r"# \2",
    r"0x[0-9a-f]{12,}": "SESSION",
    r":\d{4,5}\b": ":PORT",
    r" --lab [\w-]+": "",
    r"\blab (named )?(default|t\d+-\w+)": r"lab \1NAME",
}


class Row(NamedTuple):
    """One command and its expected outcome."""

    command: str
    code: int
    states: str
    events: str
    lines: list[str]
    gaps: str = ""  # what the recording lacks afterwards


def scenes() -> dict[str, list[Row]]:
    """Return the table's rows, grouped by scenario."""
    parts = re.split(r"^== (.+)\n", TABLE.read_text("utf-8"), flags=re.MULTILINE)
    return {
        name: [_parse_row(text) for text in f"\n{scene}".split("\n$ ")[1:]]
        for name, scene in zip(parts[1::2], parts[2::2], strict=True)
    }


def _parse_row(text: str) -> Row:
    command, *rest = text.strip().splitlines()
    fields = dict(line.split(": ", 1) for line in rest if not line.startswith(" "))
    lines = [line.strip() for line in rest if line.startswith(" ")]
    code = int(fields.get("exit", 0))
    return Row(command, code, fields.get("states", ""), fields.get("events", ""), lines)


def run_rows(rows: list[Row], labctl: LabctlRunner, scratch_dir: Path) -> Iterator[Row]:
    """Run the commands and yield their actual outcomes."""
    known_names: set[str] = set()
    for row in rows:
        line, _, stdin = row.command.partition(" <<< ")
        args = ["--detail", "story", *shlex.split(line)]  # the table lists every step
        code, output = labctl(args, stdin.replace("; ", "\n"))
        states = _node_states(labctl) if row.states else ""
        records = _export(labctl, scratch_dir)
        is_archived = known_names and not records
        all_records = _export(labctl, scratch_dir, "latest") if is_archived else records
        gaps = " · ".join(recording_gaps(all_records, known_names))
        events = sorted(_event(r) for r in records if r["id"] not in known_names)
        known_names |= {record["id"] for record in records}
        output = NEXT_BLOCK.sub("", _LAYOUT_PATTERN.sub("", output))
        lines = [_normalize(line) for line in output.splitlines() if line.strip()]
        summary = " · ".join(filter(None, events))
        yield Row(row.command, code, states, summary, lines, gaps)


def _export(labctl: LabctlRunner, scratch_dir: Path, *run: str) -> list[dict[str, Any]]:
    path = scratch_dir / "run.jsonl"
    path.write_text("")
    labctl(["export", *run, "--format", "jsonl", "-o", str(path)], "")
    return [json.loads(line) for line in path.read_text().splitlines()]


def recording_gaps(
    records: list[dict[str, Any]], earlier_ids: set[str]
) -> Iterator[str]:
    """Yield what shows a recording to be incomplete.

    It must keep all that it once had, and have each run's events once, from the first.
    """
    if lost := earlier_ids - {record["id"] for record in records}:
        yield f"lost {len(lost)} events, such as {min(lost)}"
    numbers: dict[str, list[int]] = {}
    for record in records:
        if record["event"] not in LAB_EVENTS:
            run = f"n{record['node']} {record['boot']}"
            numbers.setdefault(run, []).append(record["seq"])
    for run, found in numbers.items():
        if sorted(found) != list(range(1, len(found) + 1)):
            yield f"{run} has {len(found)} events, up to number {max(found)}"


def differences(expected: Row, actual: Row) -> Iterator[str]:
    """Yield each difference between a command's expected and actual outcome."""
    for name in ("code", "states", "events", "gaps"):
        if getattr(expected, name) not in (ELLIPSIS, getattr(actual, name)):
            yield f"{name}: {getattr(actual, name)!r}, not {getattr(expected, name)!r}"
    for pattern in expected.lines:
        if pattern != ELLIPSIS and not any(
            _matches_pattern(pattern, line) for line in actual.lines
        ):
            yield f"does not say: {pattern}"
    for line in actual.lines:
        if not line.startswith("t+") and not any(
            _matches_pattern(p, line) for p in expected.lines
        ):
            yield f"also says: {line}"


def _matches_pattern(pattern: str, line: str) -> bool:
    return bool(re.fullmatch(".*".join(map(re.escape, pattern.split(ELLIPSIS))), line))


def _normalize(line: str) -> str:
    line = " ".join(line.split())
    for pattern, name in _PLACEHOLDER_BY_PATTERN.items():
        line = re.sub(pattern, name, line)
    return line


def _node_states(labctl: LabctlRunner) -> str:
    status = json.loads(labctl(["status", "-o", "json"], "")[1])
    states = [node["state"] for node in status["nodes"]]
    return " ".join(states + [fault["id"] for fault in status["faults"]])


def _event(record: dict[str, object]) -> str:
    name = str(record["event"])
    if name in LAB_EVENTS:
        fields = [name, *filter(None, map(record.get, _LAB_FIELDS))]
    elif name in _COMPARED_FIELDS:
        fields = [
            f"n{record['node']}",
            name,
            *(record[key] for key in _COMPARED_FIELDS[name]),
        ]
    else:
        fields = []
    return " ".join(map(str, fields))
