"""Start a process that outlives us and ignores our terminal's Ctrl-C."""

import subprocess
import sys
from collections.abc import Mapping, Sequence
from typing import Any

from labctl.base.shipped import our_environment


def spawn(
    command: Sequence[str], environment: Mapping[str, str] | None = None, **options: Any
) -> subprocess.Popen[bytes]:
    """Start a detached process; its standard streams default to the null device."""
    program, *arguments = command
    variables = dict(environment or our_environment())
    for stream in ("stdin", "stdout", "stderr"):
        options.setdefault(stream, subprocess.DEVNULL)
    if sys.platform == "win32":
        options["creationflags"] = (
            subprocess.DETACHED_PROCESS | subprocess.CREATE_NEW_PROCESS_GROUP
        )
        if program == sys.executable and sys.prefix != sys.base_prefix:
            # A venv's python.exe only launches the real one, and pausing it would
            # pause nothing.  Skip it, as multiprocessing does.
            variables["__PYVENV_LAUNCHER__"] = program
            program = getattr(sys, "_base_executable", program)
    else:
        options["start_new_session"] = True
    return subprocess.Popen([program, *arguments], env=variables, **options)  # noqa: S603
