"""The grader repeats a code check at the revision that the student ran."""

from collections import Counter

from labctl.system.revision import Departure, limited_to

RELEASED_DEPARTURES = {4: 4, 5: 1}  # how many each released revision has


def test_new_departure_is_not_filed_under_a_released_revision():
    counts = Counter(departure.revision for departure in Departure)
    del counts[max(RELEASED_DEPARTURES) + 1]
    assert counts == RELEASED_DEPARTURES


def test_limit_disables_only_later_departures():
    with limited_to(3):
        assert not Departure.JUDGES_VOTES.is_enabled()
    with limited_to(4):
        assert Departure.JUDGES_VOTES.is_enabled()
