"""No order of messages, within small bounds, breaks a guarantee of election or Zab."""

import pytest

from simulator.bugs.plant import planted
from simulator.checkers.violation import Violation
from tests.simulator.exhaustive.search import Budget, Search
from tests.torture import figures

CRASH_BUDGET = Budget(writes=1, crashes=1)
RECOVERY_BUDGET = Budget(writes=1, crashes=1, restarts=1)
# The write is lost with its leader, survives it, or is made by the next leader.
FINAL_HISTORIES = {(), (0x100000001,), (0x200000001,)}


@pytest.mark.sim
@pytest.mark.smoke
def test_guarantees_hold_in_every_order_of_one_write_and_one_crash():
    assert Search(all_vote_orders=True).run(CRASH_BUDGET).histories == FINAL_HISTORIES


@pytest.mark.sim
def test_search_finds_a_lost_write_and_reports_the_trace():
    pattern = "PrimaryIntegrity: .* after: n3 write; n3 fsync; n3 crash"
    with planted("half-is-enough"), pytest.raises(Violation, match=pattern):
        Search(all_vote_orders=False).run(CRASH_BUDGET)


@pytest.mark.sim
def test_search_detects_lack_of_progress_after_a_crash():
    with planted("all-must-agree"):
        assert (
            Search(all_vote_orders=False).run(CRASH_BUDGET).histories < FINAL_HISTORIES
        )


@pytest.mark.torture
@pytest.mark.long
def test_guarantees_hold_in_every_order_of_a_write_crash_and_restart():
    outcome = Search(all_vote_orders=True).run(RECOVERY_BUDGET)
    assert outcome.histories >= FINAL_HISTORIES
    figures.count("simulator", "states searched exhaustively", outcome.states)
