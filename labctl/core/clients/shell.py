"""`labctl sh`: run commands in one session, from a terminal or a pipe.

The client has its own event loop, so the session stays alive at the prompt.
"""

import contextlib
import sys
from collections.abc import Callable, Iterable, Iterator
from importlib import import_module

from labctl.base.errors import ASKED_FALSE, DONE, USAGE, LabError
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.base.system.inputs import set_input_encoding
from labctl.core.clients.client import Client
from labctl.core.clients.endpoints import (
    connect,
    nodes_by_port,
    nodes_to_try,
    run_and_record,
    timeouts_for,
)
from labctl.core.clients.grammar import help_texts, parse_command
from labctl.core.clients.history import EVENT_NAMES, Event
from labctl.core.clients.reply_output import print_line, print_shell_reply
from labctl.core.clients.stored_input import Input
from labctl.core.faults.client_targets import session_name
from labctl.core.files.home import home
from labctl.core.lab.open_lab import OpenLab
from node.wire.client import Err

_LINE_CHARS_MAX = 100_000_000  # a znode holds 1 MB by default
_SESSION_TIMEOUT_MS = 30_000


def shell(lab: OpenLab, node: str | None, source: Input) -> int:
    """Run commands until the input ends; exit 1 if any failed.

    A pipe also ends when the session expires, since its writer has not seen that.
    """
    sids = nodes_to_try(lab, node)
    interactive = sys.stdin.isatty() and lab.console.out.is_terminal
    with clock.current().runner() as run:
        timeout_ms = max(_SESSION_TIMEOUT_MS, timeouts_for(lab, sids).session_ms)
        client = run(connect(lab, sids, timeout_ms))
        client.on_event = lambda event: _print_event(lab, event)
        client.reports_expiry = True
        client.on_expired = lambda session: _print_expiry(lab, session)

        def server() -> int:
            return nodes_by_port(lab).get(client.endpoint, 0)

        if interactive:
            params = {"node": server(), "timeout": client.timeout_ms}
            lab.console.heading(Text("data.sh.hello", params))
        try:
            with _readline_history() if interactive else contextlib.nullcontext():
                lines = _prompt_lines(server) if interactive else _piped_lines()
                if source.stored is not None:
                    lines = iter(source.stored.split("\n"))
                is_piped = source.stored is None and not sys.stdin.isatty()
                errors = []
                for line in _commands(lines):
                    source.record(line)
                    errors.append(_run_line(lab, run, client, line))
                    if errors[-1] == Err.SESSION_EXPIRED and is_piped:
                        break
        finally:
            run(client.close_session())
    return ASKED_FALSE if any(errors) else DONE


def _run_line(lab: OpenLab, run: clock.Runner, client: Client, line: str) -> int:
    """Run one line, and return ZooKeeper's error code for it."""
    if line == "help":
        for text in help_texts():
            print_line(lab.console, text)
        return Err.OK
    try:
        command = parse_command(line)
        result = run(run_and_record(lab, client, command, "sh"))
    except LabError as error:
        lab.console.fail(error)
        return Err.BAD_ARGUMENTS
    print_shell_reply(lab, result)
    lab.console.pipe.flush()
    return int(result.call.err)


def _print_event(lab: OpenLab, event: Event) -> None:
    key = f"data.event.{EVENT_NAMES.get(event.kind, 'changed')}"
    print_line(lab.console, Text(key, {"path": event.path}))
    lab.console.pipe.flush()


def _print_expiry(lab: OpenLab, session: int) -> None:
    params = {"name": "sh", "id": session_name(session)}
    print_line(lab.console, Text("data.client.expired", params))


def _commands(lines: Iterable[str]) -> Iterator[str]:
    for line in map(str.strip, lines):
        if line in ("quit", "exit"):
            return
        if line and not line.startswith("#"):
            yield line


def _piped_lines() -> Iterator[str]:
    set_input_encoding(sys.stdin)
    try:
        while line := sys.stdin.readline(_LINE_CHARS_MAX + 1):
            if len(line) > _LINE_CHARS_MAX:
                raise LabError.of("sh.long-line", USAGE, limit=f"{_LINE_CHARS_MAX:,}")
            yield line
    except UnicodeError:
        raise LabError.of("usage.not-utf8", USAGE, what=Text("sh.input")) from None


def _prompt_lines(server: Callable[[], int]) -> Iterator[str]:
    """Yield typed lines; Ctrl-C drops a line, Ctrl-D exits."""
    while True:
        try:
            yield input(f"n{server()}> ")
        except KeyboardInterrupt:
            sys.stdout.write("\n")
        except EOFError:
            sys.stdout.write("\n")
            return


@contextlib.contextmanager
def _readline_history() -> Iterator[None]:
    """Load and save the input history, if the platform has readline."""
    try:
        readline = import_module("readline")
    except ImportError:
        yield
        return
    path = home() / "sh_history"
    with contextlib.suppress(OSError):
        readline.read_history_file(path)
    readline.set_history_length(1000)
    try:
        yield
    finally:
        with contextlib.suppress(OSError):
            readline.write_history_file(path)
