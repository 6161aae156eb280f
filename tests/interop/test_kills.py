"""Kills a server every three seconds in a mixed Java and Python ensemble."""

import re

import pytest

from tests.interop.workload import servers, under_load
from tests.support.messages import wording
from tools.harness.kazoos import connected, written_numbers

pytestmark = [pytest.mark.interop, pytest.mark.slow]


def has_logged_twice(log):
    """Whether Java 3.8.0 asked for transactions that its own log already held.

    No leader can prevent that: see docs/guides/apache-zookeeper.md.  The function fails
    if Java was resent a transaction that it had reported having, which would be the
    leader's fault.
    """
    claimed_zxid = 0
    is_repeated = False
    for vote, repeated_zxid in re.findall(
        r"proposed zxid=(\w+)|Current zxid (\d+) is <=", log
    ):
        if vote:
            claimed_zxid = int(vote, 16)
        else:
            assert int(repeated_zxid) > claimed_zxid, "it was sent what it said it had"
            is_repeated = True
    return is_repeated


def wipe_and_resync(cli, load, sid):
    """Check that a server lacks no write, then wipe and resync it as documented."""
    acknowledged = set(load.acknowledged)
    with connected(cli.status()["nodes"][sid - 1]["client"]) as client:
        assert written_numbers(client) >= acknowledged
    cli.ok("stop", str(sid))
    cli.ok("wipe", str(sid), "--yes")
    cli.ok("start", str(sid))


@pytest.mark.full
@pytest.mark.long(in_full=["30"])
@pytest.mark.parametrize("duration_s", [30, 120])
def test_random_kills_lose_no_writes(cli, duration_s):
    cli.up("--nodes", "5", "--observers", "2", "--impl", "2,4,6=java", "--together")
    assert servers(cli) == ["python", "java"] * 3 + ["python"]
    plan = ("--faults", "kill", "--every", "3s", "--for", f"{duration_s}s")
    with under_load(cli) as load:
        story = cli.ok("chaos", "--seed", "7", "--detail=story", *plan)
        for sid in (2, 4):
            (log,) = cli.home.glob(f"labs/*/n{sid}/node.log")
            if has_logged_twice(log.read_text()):
                wipe_and_resync(cli, load, sid)
    assert story.count(wording("NodeEnded.killed")) == duration_s // 3
