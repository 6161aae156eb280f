"""A forecast is not made if a fault ends by itself in time to overturn it."""

from unittest.mock import patch

import pytest

from labctl.core.events.verdict import outlook
from tests.labctl.core.forecasts import search
from tests.labctl.core.forecasts.sentences import find
from tests.support.messages import says

SPARE = "short.spare.timed"
STALL = "waiting.BriefStall"
DELAY = "waiting.BriefDelay"


def carried_out_last(lines):
    """Return the keys that the last line brings about, and that hold."""
    with search.simulated_lab() as lab:
        *_, (_, output) = search.play(lab, lines)
        return search.try_on_copies(lab, output)


@pytest.mark.slow
def test_new_client_gets_a_session_once_a_paused_fast_voter_is_back():
    lines = ["up", "disk 3 --fsync-delay 30s", "pause leader --for 14s"]
    with search.simulated_lab() as lab:
        *_, (_, output) = search.play(lab, lines)
        assert (lab.nodes(state="PAUSED"), lab.status()["leader"]) == ({2}, 3)
        assert search.try_on_copies(lab, output) == {"verdict.yes", DELAY}
        assert lab.write()


@pytest.mark.slow
def test_service_survives_a_failure_just_before_a_pause_ends():
    lines = ["up --observers 1", "pause leader --for 14s", "restart 3"]
    with search.simulated_lab() as lab:
        *_, (_, output) = search.play(lab, lines)
        assert lab.nodes(state="PAUSED") == {2}
        assert search.try_on_copies(lab, output) == {"verdict.yes", SPARE}
        lab.run("kill 1")
        assert lab.write()


# A fault, the seconds of a short and of a long one, and the forecast of each.
FAULTS = [
    ("hold 2->*", 3, 40, STALL, "waiting.SilentLeader"),
    ("hold *->2", 3, 40, STALL, "waiting.SilentFollowers"),
    ("hold *->2 --from ACK", 3, 40, STALL, "waiting.HeldWrites"),
    ("delay 2->* 30s", 3, 40, STALL, "waiting.SilentLeader"),
    ("disk all --fsync-delay 30s", 3, 40, STALL, "waiting.SlowWrites"),
    ("disk all --fsync-delay 2s", 3, 40, DELAY, "waiting.SlowCommits"),
    ("delay 2->* 3s", 3, 40, DELAY, "waiting.SlowCommits"),
    ("kill 1; disk 2 --fsync-delay 15s", 9, 90, DELAY, "waiting.SlowHandshakes"),
]


@pytest.mark.slow
@pytest.mark.full(in_system=["delay *"])
@pytest.mark.parametrize("row", FAULTS, ids=lambda row: row[0])
def test_only_a_fault_that_lasts_gets_the_forecast(row):
    fault, short_s, long_s, brief, lasting = row
    keys = carried_out_last(["up", f"{fault} --for {short_s}s"])
    assert keys & {brief, lasting} == {brief}
    keys = carried_out_last(["up", f"{fault} --for {long_s}s"])
    assert keys & {brief, lasting} == {lasting}


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["pause 1", "cut 1-2", "partition 1 / rest"])
def test_voter_that_is_about_to_return_is_counted_on(fault):
    keys = carried_out_last(["up", f"{fault} --for 30s"])
    assert {key for key in keys if key.startswith("short.spare")} == {SPARE}


@pytest.mark.parametrize("fault", ["clock 1 +1s", "disk 3 --fsync-delay 2s"])
def test_fault_whose_end_changes_nothing_leaves_the_forecast(fault):
    with search.simulated_lab() as lab:
        lab.run("up")
        lab.run(f"{fault} --for 9s")
        assert find("short.spare.none", lab.run("kill 3")[1])
        lab.run("hold 1->2 --from ACK")
        assert len(lab.status()["faults"]) == 2
        assert find("waiting.HeldWrites", lab.describe())


@pytest.mark.parametrize("command", ["status", "why"])
def test_forecast_counts_the_time_since_the_last_event(command):
    with search.simulated_lab() as lab:
        lab.run("up")
        lab.run("hold *->2 --from ACK --for 40s")
        assert says(lab.run(command)[1], "waiting.HeldWrites")
        lab.run("wait 35s")
        assert says(lab.run(command)[1], STALL)


@pytest.mark.slow
def test_search_catches_a_fault_that_is_not_about_to_end():
    with (
        patch.object(outlook, "_TICK_S", 60),
        pytest.raises(AssertionError, match="not about to end"),
    ):
        carried_out_last(["up", "hold *->2 --for 40s"])
