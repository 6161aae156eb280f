"""A command that waits says so, and notices a repair from another terminal."""

import pytest

from tests.support.messages import says, wording

pytestmark = pytest.mark.e2e


@pytest.mark.parametrize(
    "fault", [("pause", "leader"), ("partition", "2", "/", "rest")]
)
def test_long_wait_is_announced_and_ends_with_the_fault(cli, fault):
    cli.up("--patient")
    with cli.popen(*fault, "--for", "58s") as waiting:
        notice = waiting.stderr.readline()
        cli.ok("heal", "f1")
        output, _ = waiting.communicate()
    assert says(notice, "long-wait", what=wording("long-wait.settle"))
    assert waiting.returncode == 0
    assert says(output, "fault.healed-elsewhere") or says(
        output, "NodeResumed.elsewhere"
    )
