"""Generates command lines, and describes how the importable labctl parses them.

As a program it prints that many lines for each command, each with its outcome.
"""

import json
import random
import sys
from pathlib import Path

from labctl.base.errors import LabError
from labctl.cli.commands import load
from labctl.core.execution.declaration import all_commands
from labctl.core.execution.parser import parse
from labctl.core.execution.shared_options import SHARED_PARAMS

GOOD_VALUES = {
    int: ("1", "3", "2181"),
    float: ("0.5", "2", "30"),
    Path: ("a.yaml", "-", "a b/c"),
    str: ("2", "leader", "1,3", "5s", "json", "create /a 1", "1->2", "张三"),
}
SENTENCES = ("-x y", "--a b")  # arguments, though they begin like options
ODD_WORDS = (
    *("", " ", "-", "--", "-1", "-2h", "+30s", "-x", "-Dx=y", "--nope", "--nope=1"),
    *(*SENTENCES, "=", "a=b", "２", "１，３", "nan", "inf", "1e3", "1_0", "2m"),
    *("0", "99999999999", "-vy", "-yn5", "-ojson", "-o=json", "--help", "--version"),
)


def generate(command, rng):
    """Return a command line that is valid about half of the time."""

    def value(param):
        if rng.random() < 0.15:
            return rng.choice(ODD_WORDS)
        return rng.choice(param.choices or GOOD_VALUES[param.type])

    def option(param):
        flag = rng.choice(param.all_flags)
        values = [value(param) for _ in range(abs(param.count))]
        spelling = rng.random()
        if values and spelling < 0.25:
            joint = "=" if flag.startswith("--") else ""
            return [f"{flag}{joint}{values[0]}", *values[1:]]
        if spelling > 0.97:
            return rng.choice(([flag[:-1]], [f"{flag}=1"], [f"--no-{flag[2:]}"]))
        return [flag, *values]

    parts = []
    for param in command.params:
        if param.positional and rng.random() < 0.85:
            count = rng.randint(1, 3) if param.count < 0 else 1
            parts += [[value(param)] for _ in range(count)]
    options = [param for param in command.params if not param.positional]
    added = [option(rng.choice(options)) for _ in range(rng.randint(0, 3))]
    added += [[rng.choice(ODD_WORDS)]] * (rng.random() < 0.2)
    for part in added:
        parts.insert(rng.randint(0, len(parts)), part)
    parts[:0] = [[word] for word in command.name.split()]
    for _ in range(rng.randint(0, 2)):
        parts.insert(rng.randint(0, len(parts)), option(rng.choice(SHARED_PARAMS)))
    return [word for part in parts for word in part]


def mark(param, text):
    """Show which parameter owns a word."""
    return f"{param.name}<{text}>"


def outcome(args):
    """Return the exit code of an invalid line, or all that others read from it."""
    try:
        invocation = parse(args)
    except LabError as error:
        return {"exit code": error.code}
    values = {**vars(invocation.shared), **invocation.values}
    return {
        "command": invocation.name,
        "given options": sorted(invocation.given),
        "marked values": invocation.rewrite_args(mark),
        **{name: repr(value) for name, value in values.items()},
    }


if __name__ == "__main__":
    load()
    rng = random.Random(1)
    lines = []
    for name in sorted(all_commands()):
        lines += [generate(all_commands()[name], rng) for _ in range(int(sys.argv[1]))]
    json.dump([(args, outcome(args)) for args in lines], sys.stdout)
