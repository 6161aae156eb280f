"""Spellings of a command line that Typer would not accept by default."""

import shlex

import pytest

from labctl.base.errors import LabError
from labctl.core.execution.parser import parse


@pytest.mark.parametrize(
    ("line", "name", "value"),
    [
        ("clock 1 --for 5s -2h", "targets", ["1", "-2h"]),
        ("do a --node 1 b", "lines", ["a", "b"]),
        ("do -- --node -- x", "lines", ["--node", "--", "x"]),
        ("ex --lang zh start x --student -a", "student_name", "-a"),
        ("ex start x --student=--", "student_name", "--"),
        ("explain -Dzookeeper.x -verbose:gc", "term", ["-Dzookeeper.x", "-verbose:gc"]),
        ("-y logs -vfn5", "lines", 5),
        ("logs -n 1 --tail=2", "lines", 2),
        ("tree --diff=1 3 /a", "diff", ("1", "3")),
        ("up --impl 1=java --impl=2=java", "impl", ["1=java", "2=java"]),
        ("up --together --no-together", "together", False),
        ("ex predict ''", "answer", ""),
    ],
)
def test_command_line_value_is_parsed(line, name, value):
    assert parse(shlex.split(line)).values[name] == value


@pytest.mark.parametrize(
    ("line", "key"),
    [
        ("up --obs 1", "usage.no-option"),  # no abbreviations
        ("--nodes 3 up", "usage.no-option"),
        ("up -x", "usage.no-option"),
        ("tree --diff 1", "usage.needs-values"),
        ("tree --node", "usage.needs-value"),
        ("up --yes=1", "usage.no-value"),
        ("step 1 2", "usage.extra"),
    ],
)
def test_invalid_command_line_is_rejected(line, key):
    with pytest.raises(LabError) as caught:
        parse(line.split())
    assert caught.value.message.key.removesuffix(".near") == key


def test_rewritten_arguments_keep_their_order_with_the_command_first():
    invocation = parse(["--lab=a", "-y", "do", "x", "--node", "1", "--", "-z"])
    args = invocation.rewrite_args(lambda _param, value: value.upper(), without=["lab"])
    assert args == ["do", "-y", "X", "--node", "1", "--", "-Z"]
