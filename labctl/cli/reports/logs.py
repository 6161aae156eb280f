"""`labctl logs`: the logs of servers or of programs, merged in order of time."""

import heapq
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import itemgetter

from labctl.base.console.console import Console
from labctl.base.i18n.text import Text
from labctl.base.system import clock
from labctl.core.config.capabilities import HostProcesses, has
from labctl.core.files.program_log import KEEPER, LogLine, LogTail
from labctl.core.lab.open_lab import OpenLab
from labctl.core.lab.status import select_sids

_POLL_S = 0.05
# Our servers and Java's write the local time, with different separators.
_TIMESTAMP = re.compile(r"(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d)[,.](\d{3})")


def show_logs(lab: OpenLab, targets: list[str], *, last: int, follow: bool) -> None:
    """Print the last lines of the logs; with `follow`, tail them across restarts."""
    logs, tails = {}, {}
    are_processes = has(lab.topology.runtime, HostProcesses)
    try:
        for sid in select_sids(targets, lab.look()):
            if are_processes and lab.runtime.process_state(sid).started:
                lab.console.remark(Text("logs.elsewhere", {"sid": sid}))
            logs[sid], tails[sid] = lab.runtime.log(sid, last=last + 1 if last else 0)
        _print_logs(lab.console, {sid: lines[-last:] for sid, lines in logs.items()})
        if longer := tuple(sid for sid, lines in logs.items() if len(lines) > last):
            params = {"nodes": longer, "count": last, "more": max(1000, 10 * last)}
            lab.console.remark(Text("logs.cut", params))
        while follow and not lab.console.gone:
            _print_logs(lab.console, {sid: tail.read() for sid, tail in tails.items()})
            clock.sleep(_POLL_S)
    finally:
        for tail in tails.values():
            tail.close()


def show_program_logs(
    lab: OpenLab, names: Sequence[str], *, last: int, follow: bool
) -> None:
    """Print the last lines of both streams; with `follow`, also all later ones."""
    console = lab.console
    tails = {name: LogTail(lab.folder, name) for name in names}
    logs = {name: tail.read() for name, tail in tails.items()}
    ends = {name: lines[-last:] if last else [] for name, lines in logs.items()}
    _print_program_logs(console, ends)
    if longer := tuple(name for name, lines in logs.items() if 0 < last < len(lines)):
        params = {"nodes": longer, "count": last, "more": max(1000, 10 * last)}
        console.remark(Text("logs.cut", params))
    for name, lines in logs.items():
        if lines and last >= len(lines) and lines[0].stream != KEEPER:
            console.remark(Text("program.log.deleted", {"name": name}))
    while follow and not console.gone and lab.folder.exists():
        _print_program_logs(console, {name: it.read() for name, it in tails.items()})
        clock.sleep(_POLL_S)


def _print_program_logs(console: Console, logs: Mapping[str, list[LogLine]]) -> None:
    console.has_printed_data = True
    timed = ([(line.time, f"{name} | {line}") for line in logs[name]] for name in logs)
    for _, line in heapq.merge(*timed, key=itemgetter(0)):
        console.raw(line)
    console.pipe.flush()


def _print_logs(console: Console, logs: Mapping[int, Sequence[str]]) -> None:
    console.has_printed_data = True  # even if there is no line
    for line in merge_logs(logs):
        console.raw(line)
    console.pipe.flush()


def merge_logs(logs: Mapping[int, Sequence[str]]) -> list[str]:
    """Return the nodes' lines by time, each with its node's name before it."""
    timed = (_timed_lines(sid, lines) for sid, lines in logs.items())
    return [line for _, line in heapq.merge(*timed, key=itemgetter(0))]


def _timed_lines(sid: int, lines: Iterable[str]) -> Iterator[tuple[str, str]]:
    """Yield each line with its time; a stack trace has that of the line above it."""
    time = ""
    for line in lines:
        if match := _TIMESTAMP.match(line):
            time = " ".join(match.groups())
        yield time, f"n{sid} | {line}"
