"""Every reason and closing line is true on real servers, under faults that overlap."""

import gc
import os
import shlex
from unittest.mock import patch

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import DONE
from labctl.base.system import clock
from labctl.core.execution.context import Caller
from labctl.core.execution.execute import run_command_line
from labctl.core.lab.open_lab import open_lab
from labctl.core.lab.runs import current_recording
from tests.labctl.core.narration.reasons.checker import Checker
from tests.labctl.core.narration.reasons.printed import Printed
from tools.harness.labs import Cli

pytestmark = [
    pytest.mark.slow,
    # Servers outlive the command that starts them; the fixture stops them.
    pytest.mark.filterwarnings("ignore:subprocess .* is still running:ResourceWarning"),
]

STORIES = {
    # A server restarts behind a partition, and then the other side loses its leader.
    "behind-a-partition": (
        3,
        "kill leader; start down; partition leader / rest; restart 3; kill 1;"
        " start down; heal --all",
    ),
    # A leader steps down and closes its connections, but keeps running.
    "leader-steps-down": (
        5,
        "partition 1 / rest; kill 4,5; start 4; pause leader; start down; heal --all",
    ),
}


@pytest.fixture(autouse=True)
def collected_processes():
    """Collect the servers' handles here, where their warning is expected."""
    yield
    gc.collect()


def check_on_real_servers(cli: Cli, runtime: str, story: str) -> Checker:
    """Run a story's commands in this process; return the checker of its recording."""
    size, commands = STORIES[story]
    up = f"up --nodes {size} --runtime {runtime} --base-port {cli.base_port}"
    command_end_times_ms = []
    with patch.dict(os.environ, cli.environment), Printed().capturing() as printed:
        for command in (up, *commands.split(";")):
            outcome = run_command_line(shlex.split(command), Caller())
            assert outcome.code == DONE, command
            command_end_times_ms.append(clock.now_ms())
        name = os.environ.get("LABCTL_LAB") or "default"
        recording = current_recording(open_lab(name, Console("en")))
    checker = Checker(recording, printed)
    checker.check(command_end_times_ms)
    return checker


@pytest.mark.full(in_system=["process-behind-*"])
@pytest.mark.long(in_full=["process-*", "docker-behind-*"])
@pytest.mark.parametrize("story", STORIES)
@pytest.mark.parametrize(
    "runtime", ["process", pytest.param("docker", marks=pytest.mark.docker)]
)
def test_no_explanation_is_false(cli: Cli, runtime: str, story: str) -> None:
    checker = check_on_real_servers(cli, runtime, story)
    assert checker.findings == []
    for source in ("narration", "summary", "closing", "why"):
        assert checker.checked_counts[source] >= 10, source
