"""`python -m labctl.cli.ide`: the programs of .vscode/launch.json.

    sim COMMAND…         run a command on a new simulated lab, which is then discarded
    1|2|3 [BASE_PORT]    run this server of the lab `ide` in this process
    watch [BASE_PORT]    narrate that lab

Each prepares the lab that it needs, so they can be started in any order, or at once.
"""

import os
import re
import subprocess
import sys
from collections.abc import Sequence
from tempfile import TemporaryDirectory

from labctl.base.console.console import Console
from labctl.base.console.roles import Role
from labctl.base.console.streams import configure_stream
from labctl.base.errors import CONFLICT, USAGE, LabError
from labctl.base.shipped import our_environment, python
from labctl.cli.commands import load
from labctl.core.config.capabilities import HostProcesses, has
from labctl.core.execution.breakpoint_hook import ignoring_breakpoints
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import as_lab_error, run_command_line
from labctl.core.execution.language import usable_language
from labctl.core.files.home import home, lab_folder, make_home_private
from labctl.core.files.lock import locked, locked_in_turn

LAB = "ide"
_REAL_ARGS = re.compile(r"(?P<target>[123]|watch)(?: (?P<port>[0-9]{4,5}))?")
_LOCK_WAIT_S = 120


def main(args: Sequence[str]) -> int:
    """Run one launch configuration, and return its exit code."""
    load()
    for stream in (sys.stdout, sys.stderr):
        configure_stream(stream)
    if len(args) > 1 and args[0] == "sim":
        return _simulate(args[1:])
    console = Console(usable_language(""))
    try:
        match = _REAL_ARGS.fullmatch(" ".join(args))
        if match is None:
            raise LabError.of("ide.usage", USAGE)
        make_home_private()
        turn = locked_in_turn(home() / f".{LAB}.lock", "up", _LOCK_WAIT_S)
        with turn, ignoring_breakpoints():
            _create_lab(int(match["port"]) if match["port"] else None, console)
    except (LabError, OSError, SyntaxError) as error:
        lab_error = as_lab_error(error)
        console.fail(lab_error)
        return lab_error.code
    if match["target"] == "watch":
        return run_command_line(["watch"], Caller(LAB)).code
    _serve(int(match["target"]))
    return 0


def _simulate(command: Sequence[str]) -> int:
    with TemporaryDirectory(prefix="labctl-") as folder:
        os.environ.update(LABCTL_HOME=folder, LABCTL_RUNTIME="sim", LABCTL_LAB="")
        if command[0] != "up":
            # In another process, so that breakpoints do not stop in this election.
            up = subprocess.run(  # noqa: S603  (our own interpreter and module)
                python("-m", "labctl", "up", "--json"),
                env=our_environment(),
                stdout=subprocess.DEVNULL,
                check=False,
            )
            if up.returncode:
                return up.returncode
        caller = Caller(muted_roles=frozenset({Role.NEXT_STEP}), may_debug=True)
        return run_command_line(command, caller).code


def _create_lab(base_port: int | None, console: Console) -> None:
    """Write the files of three servers, unless they exist; start none of them."""
    from labctl.core.config import topology  # these import source that may not compile
    from labctl.core.files.ownership import check_free
    from labctl.core.lab.open_lab import OpenLab
    from labctl.core.operations.port_checks import check_ports_free
    from labctl.core.operations.prepare import prepare

    folder = lab_folder(LAB)
    if existing := topology.load(folder):
        if not has(existing.runtime, HostProcesses):
            raise LabError.of("ide.runtime", CONFLICT)
        return
    check_free(folder)
    spec = topology.LabSpec(base_port=base_port, settings=topology.PATIENT_SETTINGS)
    planned = topology.plan(spec, LAB, "process", folder)
    topology.check_ports(planned)
    check_ports_free(planned, planned.sids, "ide.port.hint")
    with locked(folder, "up"):
        prepare(OpenLab.at(planned, folder, console), (), fresh=True, together=False)


def _serve(sid: int) -> None:
    """Do what `python -m node zoo.cfg` does, with the lab's token and faults."""
    from labctl.core.config.fault_ledger import environment
    from node.__main__ import main as run_server

    folder = lab_folder(LAB)
    os.environ.update(environment(folder, sid))
    sys.argv = ["node", str(folder / f"n{sid}" / "zoo.cfg")]
    run_server()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
