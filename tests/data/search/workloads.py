"""The searched tests for the programs of this folder. NAMES says which copies run."""

import os

import pytest

NAMES = os.environ.get("NAMES", "ABC")
pytestmark = pytest.mark.zk_search(pairs=int(os.environ.get("PAIRS", "20")))


def showing(line, programs):
    return [it for it in programs if it.is_running and it.lines[-1:] == [line]]


def all_done(programs):
    return all(it.was_killed or "DONE" in it.lines for it in programs)


def test_lock(zookeeper_lab, zookeeper_program):
    lab = zookeeper_lab
    lab.never_two(since="ENTER", until="LEAVE")
    programs = [lab.start_program(name, zookeeper_program) for name in NAMES]
    while not all_done(programs):
        lab.eventually(
            lambda: showing("ENTER", programs) or all_done(programs),
            "Everybody must get the lock.",
        )
        for holder in showing("ENTER", programs):
            holder.send("")


def test_election(zookeeper_lab, zookeeper_program):
    lab = zookeeper_lab
    lab.do("create /election")
    lab.never_two(since="LEADER", until="FOLLOWER")
    programs = [lab.start_program(name, zookeeper_program) for name in NAMES]
    while any(it.is_running for it in programs):
        lab.eventually(
            lambda: len(showing("LEADER", programs)) == 1, "Exactly one must lead."
        )
        showing("LEADER", programs)[0].kill()


def test_counter(zookeeper_lab, zookeeper_program):
    lab = zookeeper_lab
    lab.do("create /count 0")
    programs = [lab.start_program(name, zookeeper_program) for name in "AB"]
    lab.eventually(lambda: all_done(programs), "Every increment must end.")
    count = int(lab.do("get /count")[0].value)
    done_count = sum("DONE" in it.lines for it in programs)
    assert done_count <= count <= len(programs), "Each increment must count once."
