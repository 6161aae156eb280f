"""Runs the command line of this process, and exits with its code."""

import gc
import os
import sys
from contextlib import suppress
from typing import NoReturn

from labctl.base.console.streams import configure_stream
from labctl.base.errors import ENVIRONMENT, PIPE_ERRNOS
from labctl.base.i18n.text import Text, text
from labctl.cli.commands import load
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.execution.language import usable_language
from labctl.core.execution.pasted import repair

_COMPLETION_ENV = "_LABCTL_COMPLETE"  # the shell sets this variable when TAB is pressed
_COMPLETION_FLAGS = ("--install-completion", "--show-completion")


def run() -> NoReturn:
    """Run the command line and exit."""
    load()
    args = repair(sys.argv[1:])
    for stream in (sys.stdout, sys.stderr):
        configure_stream(stream)
    if _COMPLETION_ENV in os.environ or (args and args[0] in _COMPLETION_FLAGS):
        from labctl.cli.shell_completion import run_typer

        run_typer(is_completing=_COMPLETION_ENV in os.environ)
    caller = Caller(may_debug=True, environment=os.environ)
    _exit(run_command_line(args, caller).code)


def _exit(code: int) -> NoReturn:
    """Exit quietly, even if the output pipe was closed or its disk is full."""
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except OSError as error:
            if error.errno not in PIPE_ERRNOS and code != ENVIRONMENT:
                code = ENVIRONMENT
                _report_lost_output(error)
            os.dup2(os.open(os.devnull, os.O_WRONLY), stream.fileno())
    gc.freeze()  # Python's last collections would take 50 ms, and free nothing of use
    sys.exit(code)


def _report_lost_output(error: OSError) -> None:
    message = Text("disk.stdout", {"why": error.strerror})
    with suppress(OSError):  # standard error may go to the same full disk
        sys.stderr.write(f"{text(message, usable_language(''))}\n")
