"""Connects the table of departures with the simulated servers."""

from contextlib import AbstractContextManager

from labctl.system.revision import Departure
from simulator.bugs.bug import patched
from simulator.lab import earlier_server


def server_departures(*, has_student_rules: bool) -> AbstractContextManager[None]:
    """Make the servers behave as in the release that stored the running command."""

    def limits_answers() -> bool:
        # Under a student's rules, 0.6.0 limited them without storing the marker.
        return has_student_rules or Departure.LIMITS_ANSWERS.applies()

    return patched(
        [
            earlier_server.counts_own_vote(Departure.COUNTS_OWN_VOTE.applies),
            earlier_server.only_candidates_correct(Departure.QUIETS_OBSERVERS.applies),
            earlier_server.ends_exchanges(
                Departure.ENDS_EXCHANGES.applies, limits_answers=limits_answers
            ),
            earlier_server.finishes_promotions(Departure.FINISHES_PROMOTIONS.applies),
            earlier_server.admits_new_voters(Departure.ADMITS_NEW_VOTERS.applies),
            earlier_server.leaves_deposed_leader(Departure.LEAVES_DEPOSED.applies),
            earlier_server.defers_writes(Departure.DEFERS_WRITES.applies),
            earlier_server.activates_before_logging(Departure.ACTIVATES_FIRST.applies),
            earlier_server.counts_demoted_followers(Departure.COUNTS_DEMOTED.applies),
            earlier_server.hears_non_members(Departure.HEARS_NON_MEMBERS.applies),
        ]
    )
