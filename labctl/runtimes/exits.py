"""Explains why a server exited on its own."""

import re

from labctl.i18n.text import Text
from labctl.runtimes.base import Runtime

_EXIT_DISK = 10
_ROUTINE_LINE = re.compile(
    r"^\d{4}-\d\d-\d\d \S+ (\[\S*\] )?(- )?(WARN|INFO|DEBUG|TRACE)\b"
)
# A warning may end with a stack trace. A fatal error has a line of its own after that.
_TRACE_LINE = re.compile(r"java\.\w+\.|at [\w.$/]+\(|\.\.\. \d+ ")
_SOURCE_LINE = re.compile(r"node/\S+\.py:\d+: ")


def last_error(runtime: Runtime, sid: int) -> str:
    """Return the node's last output, or "" if that is a routine log line."""
    line = runtime.last_output(sid)
    return "" if _ROUTINE_LINE.match(line) or _TRACE_LINE.match(line) else line


def exit_cause(runtime: Runtime, sid: int) -> Text:
    """Return the cause of an exit; on a full disk, the server cannot log one."""
    if line := last_error(runtime, sid):
        return Text("as-is", {"text": line})
    if runtime.process_state(sid).exit_code == _EXIT_DISK:
        return Text("exit.disk")
    return Text("exit.unexplained")


def exception_hint(runtime: Runtime) -> Text | None:
    """Cite an exception that a server process has logged, if there is one."""
    if runtime.name == "process":
        for sid in runtime.topology.sids:
            if _SOURCE_LINE.match(line := runtime.last_output(sid)):
                return Text("source.raised", {"sid": sid, "why": line})
    return None
