"""Has a release's `labctl` run an election's programs, and break them."""

import json
import os
import re
import shlex
import sys
from pathlib import Path

from tests.released.trees import OldCli
from tools.harness import java

NAMES = ("A", "B", "C", "D", "J")
# With these variables, the stored commands name no path of this machine.
ENVIRONMENT = {
    "PATH": os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]]),
    "CLASSPATH": java.classpath(),
}
_PYTHON = "python3 tests/data/programs/election.py {connect} {name}"
_JAVA = "java tests/data/programs/Election.java {connect} {name}"
# Java's client registers its watches again when it reconnects; kazoo drops them.
_COMMANDS = (
    f"run A,B,C -- {_PYTHON}",
    f"run J -- {_JAVA}",
    f"run D -- {_PYTHON}",
    "disconnect client:J",
    "kill leader",
    "start down",
    "kill A",
    "expire client:C",
    "restart A",
    "stop D",
)


def record_programs(cli: OldCli, base_port: int, report: Path) -> None:
    """Leave a recording and a stopped lab, and what the release showed of the lab."""
    cli.environment = {**cli.environment, **ENVIRONMENT}
    try:
        _run_election(cli, base_port)
        cli.ok("down", "--yes")
        _run_election(cli, base_port)
    finally:
        for target in ("all", *NAMES):
            cli.run("kill", target)
    shown = {
        "programs": json.loads(cli.ok("status", "--json"))["programs"],
        "output": {
            name: printed_lines(cli.ok("logs", name, "-n", "1000")) for name in NAMES
        },
    }
    report.write_text(json.dumps(shown, indent=1) + "\n", encoding="utf-8")


def printed_lines(log: str) -> list[str]:
    """Return the election's own lines in the output of `logs`."""
    return re.findall(r"LEADER|WAITING FOR \w+|EXPIRED$", log, re.MULTILINE)


def _run_election(cli: OldCli, base_port: int) -> None:
    cli.ok("up", "--runtime", "process", "--base-port", str(base_port))
    for command in _COMMANDS:
        cli.ok(*shlex.split(command))
