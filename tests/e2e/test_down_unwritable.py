"""`down` stops real servers when it can write nothing, and loses no recording."""

import pytest

from labctl.console.console import Console
from labctl.errors import ENVIRONMENT, LabError
from labctl.operations.down import down
from tests.support.failing_disk import FailingDisk

pytestmark = [pytest.mark.e2e, pytest.mark.slow]


def test_down_stops_the_servers_and_finishes_once_there_is_space(cli, monkeypatch):
    cli.up()
    monkeypatch.setenv("LABCTL_HOME", str(cli.home))
    disk = FailingDisk(cli.home, 0, stays_full=True)
    with disk.installed(), pytest.raises(LabError, match="are stopped") as raised:
        down("default", Console("en"), sure=True)
    assert raised.value.code == ENVIRONMENT
    assert "0/3 voters" in cli.run("status").stdout
    cli.ok("down", "--yes")
    assert "leads epoch 1" in cli.ok("replay", "latest")
