"""The parts of a search that need no lab."""

import subprocess
import sys

import pytest

from labctl.base.system.processes import threads
from labctl.base.system.processes.rest import RestDetector
from labctl.testing.search import order
from labctl.testing.search.attempt import Outcome
from labctl.testing.turns.exclusion import Claim, Exclusion
from labctl.testing.turns.faults import parse_plan, show_plan
from labctl.testing.turns.run import Setup
from tools.harness.waiting import wait_for

# "A1 IN": A prints IN, and its latest reply came in session 1. "1": that session ends.
HISTORIES = {
    "in turn": ("A1 IN, A1 OUT, B2 IN", None),
    "at once": ("A1 IN, B2 IN", "A"),
    "another's end line": ("A1 IN, B2 OUT, B2 IN", "A"),
    "claim repeated": ("A1 IN, A1 IN", None),
    "holder expired": ("A1 IN, 1, B2 IN", None),
    "holder gone": ("A1 IN, A, B2 IN", None),
    "late claim of one whose turn it was": ("1, B2 IN, A1 IN", None),
    "late claim blocks nobody": ("1, A1 IN, B2 IN", None),
    "claim of an expired waiter": ("A1 IN, 2, B2 IN", "A"),
    "claim in a new session": ("1, B2 IN, A3 IN", "B"),
    "claims without any reply": ("A0 IN, B0 IN", "A"),
}


@pytest.mark.parametrize("history", HISTORIES)
def test_never_two(history):
    steps, expected = HISTORIES[history]
    exclusion, rival = Exclusion("IN", "OUT"), None
    for step in steps.split(", "):
        assert rival is None
        if step.isdigit():
            exclusion.end_sessions({int(step)})
        elif step.isalpha():
            exclusion.end_program(step)
        else:
            rival = exclusion.rival_of(Claim(step[0], int(step[1]), step[3:]))
    assert (rival and rival.program) == expected


def test_a_plan_reads_as_it_is_shown():
    words = "B:3:lose-reply,甲:wait12:crash"
    assert [fault.is_at_rest for fault in parse_plan(words)] == [False, True]
    assert show_plan(parse_plan(words)) == words


@pytest.mark.parametrize("words", ["B", "B:0:hold", "B:3:melt", "B:3:hold,"])
def test_a_mistyped_plan_is_refused(words):
    with pytest.raises(ValueError, match=r"^(B.*|)$"):
        parse_plan(words)


def test_pairs_begin_with_the_recovery_of_the_same_program():
    choices = parse_plan("B:1:hold,A:3:crash,A:3:expire,A:4:hold")
    single = Outcome(Setup(parse_plan("A:2:lose-reply")), False, choices=choices)
    seconds = tuple(second for _, second in order.pairs([single]))
    assert show_plan(seconds) == "A:3:expire,A:3:crash,A:4:hold,B:1:hold"


@pytest.mark.skipif(not threads.ARE_LISTED, reason="only Linux shows rest")
def test_a_launcher_is_not_at_rest_while_its_child_computes():
    code = "input(); print(flush=True)\nwhile True: pass"
    launcher = ["sh", "-c", '"$0" -c "$1"; true', sys.executable, code]
    pipe, detector = subprocess.PIPE, RestDetector()
    with subprocess.Popen(launcher, stdin=pipe, stdout=pipe, bufsize=0) as process:
        try:
            wait_for(lambda: detector.is_at_rest([process.pid]), "the wait for input")
            process.stdin.write(b"\n")
            process.stdout.readline()
            assert not any(detector.is_at_rest([process.pid]) for _ in range(50))
        finally:
            subprocess.run(["pkill", "-9", "-P", str(process.pid)], check=False)
