"""Find out what a command imports."""

import subprocess
import sys

from tools.harness.forked import ROOT

_PROGRAM = """
import atexit, sys
atexit.register(lambda: print(*sys.modules, file=sys.stderr))
from labctl.__main__ import main
main()
"""


def imported_modules(words, env):
    """Return the modules that a run of labctl imports."""
    process = subprocess.run(
        [sys.executable, "-c", _PROGRAM, *words],
        cwd=ROOT,
        env=env,
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode == 0, process.stderr
    return set(process.stderr.split())
