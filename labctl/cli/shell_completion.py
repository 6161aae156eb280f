"""Connects our completion to bash, zsh, fish and PowerShell through typer."""

import os
import sys
from collections.abc import Sequence
from itertools import pairwise
from typing import Any, NamedTuple, NoReturn

import typer
from typer.core import TyperCommand

from labctl.core.execution.completion import complete

_BASH_BREAKS = ("=", ":")


class _Completion(NamedTuple):
    value: str
    help: str


class _AnyCommandLine(TyperCommand):
    """A command that accepts any arguments, leaving their parsing to labctl."""

    def get_params(self, ctx: Any) -> list[Any]:
        return []

    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        ctx.meta["args"] = list(args)
        return []

    def shell_complete(self, ctx: Any, incomplete: str) -> list[Any]:
        is_bash = os.environ.get("_LABCTL_COMPLETE") == "complete_bash"
        completer = _complete_in_bash if is_bash else complete
        completions = completer(ctx.meta["args"], incomplete)
        return [_Completion(*completion) for completion in completions.items()]


def _complete_in_bash(pieces: Sequence[str], last_piece: str) -> dict[str, str]:
    """Complete for bash, which splits a word at `=` and `:` and replaces the end."""
    words: list[str] = []
    for before, piece in pairwise(["", *pieces, last_piece]):
        if words and (piece in _BASH_BREAKS or (before in _BASH_BREAKS and piece)):
            words[-1] += piece
        else:
            words.append(piece)
    *args, prefix = words
    kept = prefix if last_piece in _BASH_BREAKS else prefix.removesuffix(last_piece)
    completions = complete(args, prefix)
    return {word.removeprefix(kept): about for word, about in completions.items()}


def run_typer(*, is_completing: bool) -> NoReturn:
    """Handle a completion request, `--install-completion` or `--show-completion`."""
    app = typer.Typer()
    app.command(cls=_AnyCommandLine if is_completing else None)(lambda: None)
    app(prog_name="labctl")
    sys.exit(0)
