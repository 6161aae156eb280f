"""The fields of each command's JSON output, from running it on a simulated lab."""

import json
import shlex
from collections.abc import Iterator
from contextlib import chdir
from functools import cache
from tempfile import TemporaryDirectory
from typing import Any

from labctl.core.execution.sandbox import Sandbox
from tools.harness.pages import ROOT
from tools.references.markdown import code, table

_HEADER = {"en": ("command", "fields"), "zh": ("命令", "字段")}
_AS_IN_STATUS = {"en": "as in `status`", "zh": "同 `status`"}
_CONFIG_PATH = shlex.quote(str(ROOT / "docs/doctor/zoo3.cfg"))
_LOG_PATH = shlex.quote(str(ROOT / "docs/logs/unconnected.log"))
# The keys of these objects are data, so the page shows a placeholder.
_KEY_BY_MAP = {"znodes": "PATH", "layout": "NAME"}
# Each command with sample arguments, in an order in which all have something to show.
SAMPLE_ARGS_BY_COMMAND = {
    "up": "",
    "do": "'create /a 1' 'get /a' 'ls /' 'stat /a'",
    "call": "'get /a'",
    "tree": "",
    "load": "--clients 2 --for 500ms",
    "check history": "",
    "sessions": "",
    "watches": "",
    "chaos": "--seed 3 --for 30s --dry-run",
    "status": "",
    "net": "",
    "fault ls": "",
    "why": "",
    "votes": "",
    "log": "",
    "ls": "",
    "explain": "zxid",
    "doctor": _CONFIG_PATH,
    "read": _LOG_PATH,
}


def parts(lang: str) -> dict[str, str]:
    rows = [
        [f"`{name}`", _format_by_parent(name, paths, lang)]
        for name, paths in sorted(fields().items())
    ]
    return {"fields": table(_HEADER[lang], rows)}


@cache
def fields() -> dict[str, list[tuple[str, str]]]:
    """Return each command's fields, as pairs of the enclosing object and the name."""
    found = {}
    with TemporaryDirectory() as folder, chdir(folder), Sandbox(seed=1) as box:
        for name, args in SAMPLE_ARGS_BY_COMMAND.items():
            if name == "sessions":
                box.run("do --async --hold 60s 'create -e /here 1'")
                box.run("delay 1-3 10ms")
            output = box.run(f"{name} {args} -o json").out
            assert output.startswith("{"), f"{name}: {output}"
            documents = map(json.loads, output.splitlines())
            paths = (
                path for document in documents for path in _field_paths(document, "")
            )
            found[name] = list(dict.fromkeys(paths))
    return found


def _field_paths(value: Any, parent: str) -> Iterator[tuple[str, str]]:
    if isinstance(value, list):
        for item in value:
            yield from _field_paths(item, f"{parent}[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            name = _KEY_BY_MAP.get(parent, "ID" if key.isdigit() else key)
            yield parent, name
            yield from _field_paths(item, f"{parent}.{name}".lstrip("."))


def _by_parent(paths: list[tuple[str, str]]) -> dict[str, list[str]]:
    groups: dict[str, list[str]] = {}
    for parent, name in paths:
        groups.setdefault(parent, []).append(name)
    return groups


def _format_by_parent(command: str, paths: list[tuple[str, str]], lang: str) -> str:
    """Format a command's fields; an object that `status` has too is listed there."""
    of_status = _by_parent(fields()["status"])
    lines = []
    for parent, names in _by_parent(paths).items():
        listed = code(names)
        if command != "status" and names == of_status.get(parent.rpartition(".")[2]):
            listed = _AS_IN_STATUS[lang]
        lines.append(f"**{parent}**: {listed}" if parent else listed)
    return "<br>".join(lines)
