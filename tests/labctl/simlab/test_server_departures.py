"""A stored command meets the server of its own release."""

import pytest

from labctl.execution.sandbox import Sandbox
from labctl.system import revision

STUCK_PROMOTION = (
    "up --dynamic --observers 1",
    "hold '1->*' --from ACK",
    "reconfig 4=voter",
)
DIGEST_IN_0_6_0 = "791239282954ea2f"


@pytest.mark.slow
@pytest.mark.parametrize(("revisions", "is_same"), [((2, 3), True), ((2, 3, 4), False)])
def test_stuck_promotion_replays_as_in_its_release(revisions, is_same):
    markers = "\n".join(revision.MARKERS[number] for number in revisions)
    with Sandbox(1) as box:
        for line in STUCK_PROMOTION:
            box.run(line, mute=True, stored_input=markers)
        assert (box.commands[-1].digest == DIGEST_IN_0_6_0) is is_same


@pytest.mark.slow
def test_stored_kill_does_not_wait_for_a_reconfig_in_flight():
    markers = "\n".join(revision.MARKERS[number] for number in (2, 3))
    lines = ("up --dynamic --patient", "pause 1", "reconfig 3=observer", "kill 1")
    with Sandbox(1) as box:
        for line in lines:
            box.run(line, mute=True, stored_input=markers)
        assert box.commands[-1].digest == "19e9e8dfd3944140"
