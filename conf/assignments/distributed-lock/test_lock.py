"""Judges a lock by its output; README.md has the rules.

pytest test_lock.py --zk-program "python3 lock.py {connect} {name}"
"""

from contextlib import suppress

import pytest

from labctl import LabError


def start_holder_and_waiter(lab, program):
    """Return A, which has the lock, and B, which waits for it."""
    a = lab.start_program("A", program)
    a.wait_for("^ENTER$", rule="A must print ENTER, because the lock is free.")
    b = lab.start_program("B", program)
    rule = "B must print WAITING, because A has the lock."
    if b.wait_for("^(ENTER|WAITING)$", rule=rule)[0] == "ENTER":
        pytest.fail(f"{rule}\nIt printed ENTER instead.")
    return a, b


def test_a_released_lock_goes_to_the_next(zookeeper_lab, zookeeper_program):
    a, b = start_holder_and_waiter(zookeeper_lab, zookeeper_program)
    a.send("")
    a.wait_for("^LEAVE$", rule="A must print LEAVE, because it has read a line.")
    b.wait_for("^ENTER$", rule="B must print ENTER, because A has left.")
    if not a.is_running:
        pytest.fail("A must keep running after it has released the lock.")


def test_a_crashed_holder_loses_the_lock(zookeeper_lab, zookeeper_program):
    a, b = start_holder_and_waiter(zookeeper_lab, zookeeper_program)
    a.kill(wait=False)
    with suppress(LabError):  # on a slow machine, the session has timed out by now
        a.expire()  # saves waiting for that
    b.wait_for("^ENTER$", rule="B must print ENTER, because A has crashed.")


# The lab runs this test again with each fault at each request, and then with pairs.
@pytest.mark.zk_search(pairs=10)
def test_search_all_get_the_lock_one_at_a_time(zookeeper_lab, zookeeper_program):
    lab = zookeeper_lab
    lab.do("create /lock")
    lab.never_two(since="^ENTER$", until="^LEAVE$")
    waiting = [lab.start_program(name, zookeeper_program) for name in "ABC"]

    def done_waiting():
        # The search may crash any program, which then never gets the lock.
        return [it for it in waiting if "ENTER" in it.lines or it.was_killed]

    while waiting:
        for program in lab.eventually(done_waiting, "Everybody must get the lock."):
            program.send("")
            waiting.remove(program)
