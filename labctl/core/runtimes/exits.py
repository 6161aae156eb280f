"""Explains why a server exited on its own."""

import re

from labctl.base.i18n.text import Text
from labctl.core.config.starts import last_start, read_starts
from labctl.core.runtimes.base import Runtime

EXIT_REFUSED = 2  # the server cannot start with its settings or its folders
_EXIT_DISK = 10
_ROUTINE_LINE = re.compile(
    r"^\d{4}-\d\d-\d\d \S+ (\[\S*\] )?(- )?(WARN|INFO|DEBUG|TRACE)\b"
)
# A warning may end with a stack trace. A fatal error has a line of its own after that.
_TRACE_LINE = re.compile(r"java\.\w+\.|at [\w.$/]+\(|\.\.\. \d+ ")


def last_error(runtime: Runtime, sid: int) -> str:
    """Return the node's last output, or "" if that is a routine log line."""
    line = runtime.last_output(sid)
    if _ROUTINE_LINE.match(line) or _TRACE_LINE.match(line):
        return ""
    start = last_start(runtime.node_folder(sid))
    if start and start.files.source:  # a container's zoo.cfg is repaired in this copy
        inside = start.files.configs[0].path.partition(":")[2]
        return line.replace(inside, str(start.files.source))
    return line


def failed_after_edit(runtime: Runtime, sid: int) -> bool:
    """Return whether a stopped node has edited files, and nothing else ended it."""
    if len(read_starts(runtime.node_folder(sid))) < 2:
        return False
    run = runtime.process_state(sid)
    if run.is_disconnected or run.exit_code == _EXIT_DISK:
        return False
    return bool(last_error(runtime, sid))


def exit_cause(runtime: Runtime, sid: int) -> Text:
    """Return the cause of an exit; on a full disk, the server cannot log one."""
    if line := last_error(runtime, sid):
        return Text("as-is", {"text": line})
    if runtime.process_state(sid).exit_code == _EXIT_DISK:
        return Text("exit.disk")
    return Text("exit.unexplained")


def exception_hint(runtime: Runtime) -> Text | None:
    """Cite an exception that a server has printed, if there is one."""
    from labctl.base.system.server_source import summarize_traceback

    for sid in runtime.topology.sids:
        if why := summarize_traceback(runtime.recent_errors(sid)):
            return Text("source.raised", {"sid": sid, "why": why})
    return None
