"""Connects our completion to bash, zsh, fish and PowerShell through typer."""

import sys
from typing import Any, NamedTuple, NoReturn

import typer
from typer.core import TyperCommand

from labctl.execution.completion import complete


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
        completions = complete(ctx.meta["args"], incomplete)
        return [_Completion(*completion) for completion in completions.items()]


def run_typer(*, is_completing: bool) -> NoReturn:
    """Handle a completion request, `--install-completion` or `--show-completion`."""
    app = typer.Typer()
    app.command(cls=_AnyCommandLine if is_completing else None)(lambda: None)
    app(prog_name="labctl")
    sys.exit(0)
