"""Imports what the commands of `labctl` would, for the processes of `forked`."""

from importlib import import_module

from labctl.base.i18n.text import CATALOG
from labctl.cli.commands import load

_MODULES = """
    cli.run core.execution.help core.execution.simulated cli.commands.attempts
    core.operations.up core.operations.down core.operations.kill_start
    core.operations.members core.operations.wait core.faults.link_faults core.clients.do
    cli.reports.status cli.reports.labs core.lab.recovery core.lab.runs
    core.runtimes.process core.runtimes.docker.containers core.simlab.simulation
    core.narration.summary core.narration.why classroom.student classroom.teacher
    classroom.assignments.assignment
"""

for name in _MODULES.split():
    import_module(f"labctl.{name}")
import_module("simulator.lab.pickling")
import_module("rich.table")
import_module("psutil")
load()
len(CATALOG)  # reads all of it
