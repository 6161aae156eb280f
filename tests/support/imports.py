"""Find out what a command imports."""

import subprocess
import sys

from tools.harness.forked import ROOT

_PROGRAM = """
import atexit, sys
import typer
before = set(sys.modules)
atexit.register(lambda: print(*sys.modules, "|", *before, file=sys.stderr))
from labctl.__main__ import main
main()
"""


def imported_modules(words, env):
    """Return all the modules of a run of labctl, and how many it adds to Typer's.

    Typer's are not counted, because each Python divides its library differently.
    """
    process = subprocess.run(
        [sys.executable, "-c", _PROGRAM, *words],
        cwd=ROOT,
        env=env,
        capture_output=True,
        text=True,
        check=False,
    )
    assert process.returncode == 0, process.stderr
    modules, before = (set(part.split()) for part in process.stderr.split("|"))
    return modules, len(modules - before)
