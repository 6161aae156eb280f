"""Lists the fields of labctl's JSON output, in the form `status nodes[].state`."""

import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from tests.released.trees import ROOT

# Commands to run while the lab's servers are up.
LIVE_COMMANDS = (
    ("up", "--runtime", "process"),
    ("do", "create /json 1", "get /json", "ls /", "stat /json", "set /json 2"),
    ("do", "create -e -s /json/e- x", "multi 'set /json 3' 'check /json 2'"),
    ("call", "get /json"),
    ("status",),
    ("net",),
    ("fault", "ls"),
    ("tree",),
    ("tree", "--diff", "1", "2"),
    ("sessions",),
    ("watches",),
    ("load", "--clients", "2", "--for", "500ms"),
    ("recipe", "lock", "--clients", "2"),
    ("chaos", "--seed", "3", "--for", "30s", "--dry-run"),
    ("why",),
    ("step", "0"),
)
# Commands that also work while the servers are down.
COMMANDS_AFTER_DOWN = (
    ("ls",),
    ("status",),
    ("net",),
    ("fault", "ls"),
    ("votes",),
    ("log",),
    ("why",),
    ("why", "1"),
    ("explain",),
    ("explain", "zxid"),
    ("runs",),
    ("diff", "latest", "latest"),
    ("check", "history"),
    ("doctor", str(ROOT / "conf" / "zoo_sample1.cfg")),
)

RunCommand = Callable[..., str]  # the words of a command -> what it prints


def fields(
    run: RunCommand, commands: tuple[tuple[str, ...], ...], lab_state: str
) -> set[str]:
    """Run these commands; return the fields of their JSON output, by command."""
    found = set()
    for words in commands:
        for line in run(*words, "-o", "json").splitlines():
            command_name = " ".join(words[:2] if words[0] == "check" else words[:1])
            found |= {
                f"{lab_state} {command_name} {path}"
                for path in _field_paths(json.loads(line))
            }
    return found


def read_fields(run: RunCommand, log: Path) -> set[str]:
    """Return the output of `read` for a server's log."""
    return fields(run, (("read", str(log)),), "json")


def _field_paths(document: Any, path: str = "") -> Iterator[str]:
    """Yield the path of each value; data-dependent keys become `*`."""
    if isinstance(document, dict):
        for name, value in document.items():
            safe_name = name if name.isidentifier() else "*"
            field_path = f"{path}.{safe_name}" if path else safe_name
            yield field_path
            yield from _field_paths(value, field_path)
    elif isinstance(document, list):
        for value in document:
            yield from _field_paths(value, path + "[]")
