"""`log` calls a write committed only when nothing can remove it any more."""

import json

import pytest

from labctl.core.events.log_comparison import NodeLog, advance_log
from labctl.core.execution.sandbox import Sandbox
from node.events.events import SyncReceived, TxnsCommitted, TxnsLogged, UpToDate


@pytest.fixture
def lab():
    """Five servers, led by n3, and a write to /b that waits for `send`."""
    with Sandbox() as box:
        run(box, "up --nodes 5 --patient", 'do "create /base 1"')
        run(box, 'do --async --later --node 3 --session-timeout 40s "create /b 1"')
        yield box


def run(box, *lines):
    for line in lines:
        box.run(line, mute=True)


def newest_write(box):
    return list(json.loads(box.run("log --json").out)["log"][-1]["nodes"].values())


@pytest.mark.system
def test_history_of_an_unfinished_takeover_is_not_committed(lab):
    restart = ("kill all", "heal --all")
    run(lab, 'hold "3->2,4,5" --from PROPOSAL', "send", *restart)
    run(lab, 'hold "5->*" --from NEWLEADER', "start 2 4 5", *restart)
    run(lab, 'hold "3->1" --from NEWLEADER', "start 1 2 3")
    assert newest_write(lab) == ["logged", "logged", "logged", None, None]
    run(lab, *restart, "start 1 4 5", "start 2 3")
    assert newest_write(lab) == ["cut", "cut", "cut", None, None]


def test_open_proposal_that_a_follower_gets_on_joining_is_not_committed(lab):
    run(lab, "kill 1", 'hold "3->2,4,5" --from PROPOSAL', "send", "start 1")
    assert newest_write(lab) == ["logged", None, "logged", None, None]
    run(lab, "heal --all")
    assert newest_write(lab) == ["committed"] * 5


def test_uptodate_commits_the_leaders_history_but_no_later_proposal():
    log = NodeLog(logged=((1, 2),))
    for event in (
        SyncReceived("DIFF", 3, 2),
        TxnsCommitted(3, 3, 1),
        TxnsLogged(3, 4, 2),
    ):
        log = advance_log(log, event)
    assert log.committed == ()
    assert advance_log(log, UpToDate(1, 2)).committed == ((1, 3),)
