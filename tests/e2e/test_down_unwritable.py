"""`down` stops real servers when it can write nothing, and loses no recording."""

import pytest

from labctl.base.console.console import Console
from labctl.base.errors import ENVIRONMENT, LabError
from labctl.core.operations.down import down
from tests.support.failing_disk import FailingDisk
from tests.support.messages import says

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


def test_down_stops_the_servers_and_finishes_once_there_is_space(cli, monkeypatch):
    cli.up()
    monkeypatch.setenv("LABCTL_HOME", str(cli.home))
    disk = FailingDisk(cli.home, 0, stays_full=True)
    with disk.installed(), pytest.raises(LabError) as raised:
        down("default", Console("en"), sure=True)
    assert (raised.value.message.key, raised.value.code) == (
        "down.unsaved",
        ENVIRONMENT,
    )
    assert says(cli.run("status").stdout, "verdict.no", have=0, voters=3)
    cli.ok("down", "--yes")
    assert says(cli.ok("replay", "latest"), "LeaderEstablished", epoch=1)
