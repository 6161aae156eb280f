"""Imports what the commands of `labctl` would, for the processes of `forked`."""

from importlib import import_module

from labctl.commands import load
from labctl.i18n.text import CATALOG

_MODULES = """
    cli.run execution.help execution.simulated commands.attempts
    operations.up operations.down operations.kill_start operations.members
    operations.wait faults.link_faults clients.do reports.status reports.labs
    lab.recovery lab.runs runtimes.process runtimes.docker.containers
    simlab.simulation narration.summary narration.why
    classroom.student classroom.teacher assignments.assignment
"""

for name in _MODULES.split():
    import_module(f"labctl.{name}")
import_module("simulator.lab.pickling")
import_module("rich.table")
import_module("psutil")
load()
len(CATALOG)  # reads all of it
