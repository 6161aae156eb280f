"""Judges a leader election by its output; README.md has the rules.

pytest test_election.py --zk-program "python3 election.py {connect} {name}"
"""

import re
from contextlib import suppress

import pytest

from labctl import LabError

ROLE = r"^(LEADER|WAITING FOR \w+|EXPIRED)$"


def expect(candidate, role, because):
    """Wait for the next announcement, which must be this one."""
    __tracebackhide__ = True
    rule = f"{candidate.name} must print {role}, because {because}."
    printed = candidate.wait_for(ROLE, rule=rule)[0]
    if printed != role:
        pytest.fail(f"{rule}\nIt printed {printed} instead.")


def start_candidates(lab, program):
    """Return A, B and C, which have joined in this order."""
    a = lab.start_program("A", program)
    expect(a, "LEADER", "it is the only candidate")
    b = lab.start_program("B", program)
    expect(b, "WAITING FOR A", "A has joined before it")
    c = lab.start_program("C", program)
    expect(c, "WAITING FOR B", "B has joined just before it")
    return a, b, c


def test_the_next_in_line_replaces_a_crashed_leader(zookeeper_lab, zookeeper_program):
    a, b, _ = start_candidates(zookeeper_lab, zookeeper_program)
    a.kill(wait=False)
    with suppress(LabError):  # on a slow machine, the session has timed out by now
        a.expire()  # saves waiting for that
    expect(b, "LEADER", "A has crashed, and its session has expired")


def test_a_gap_in_the_line_makes_no_second_leader(zookeeper_lab, zookeeper_program):
    a, b, c = start_candidates(zookeeper_lab, zookeeper_program)
    b.expire()
    expect(c, "WAITING FOR A", "B has lost its place, but A still leads")
    a.expire()
    expect(c, "LEADER", "the session of A has expired")


def test_a_leader_whose_session_has_expired_joins_again(
    zookeeper_lab, zookeeper_program
):
    a, b, _ = start_candidates(zookeeper_lab, zookeeper_program)
    a.expire()
    expect(b, "LEADER", "the session of A has expired")
    expect(a, "EXPIRED", "it no longer leads, and ZooKeeper has told it so")
    expect(a, "WAITING FOR C", "it has to join again, at the end of the line")


def role_of(candidate):
    """Return the last announcement, if any."""
    return next((line for line in candidate.lines[::-1] if re.match(ROLE, line)), None)


# The lab runs this test again with each fault at each request, and then with pairs.
@pytest.mark.zk_search(pairs=10)
def test_search_one_leads_and_another_takes_over(zookeeper_lab, zookeeper_program):
    lab = zookeeper_lab
    lab.do("create /election")
    lab.never_two(since="^LEADER$", until=r"^(WAITING FOR \w+|EXPIRED)$")
    candidates = [lab.start_program(name, zookeeper_program) for name in "AB"]

    def sole_leader():
        leaders = [it for it in candidates if it.is_running and role_of(it) == "LEADER"]
        return leaders[0] if len(leaders) == 1 else None

    # The other candidate may still be joining when the leader crashes.
    lab.eventually(sole_leader, "Exactly one candidate must lead.").kill()
    lab.eventually(sole_leader, "The other candidate must replace a crashed leader.")
