"""Judges a leader election by its output; README.md has the rules.

pytest test_election.py --zk-program "python3 election.py {connect} {name}"
"""

import pytest


def expect(candidate, role, because):
    """Wait for a candidate's next announcement, which must be this one."""
    __tracebackhide__ = True
    rule = f"{candidate.name} must print {role}, because {because}."
    printed = candidate.wait_for(r"^(LEADER|WAITING FOR \w+|EXPIRED)$", rule=rule)[0]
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
    a.kill()
    expect(b, "LEADER", "A has crashed, and its session has expired")


def test_a_crash_in_the_line_makes_no_second_leader(zookeeper_lab, zookeeper_program):
    a, b, c = start_candidates(zookeeper_lab, zookeeper_program)
    b.stop()
    expect(c, "WAITING FOR A", "B is gone, but A still leads")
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
