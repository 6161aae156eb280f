"""The mutation of students' files finds a gap in a check."""

import pytest

from labctl.classroom.assignments.election.scenarios import SCENARIOS
from tests.labctl.classroom.assignments.elections import RIGHT
from tests.mutation.assignments import rules, staged
from tests.mutation.assignments.mutants import mutants_of
from tests.mutation.assignments.search import Fate, Search


def mutant_of(text, change):
    (mutant,) = (m for m in mutants_of(text) if m.change.endswith(change))
    return mutant.text


def test_each_mutant_changes_one_thing():
    mutants = mutants_of("def f(a, b):\n    return max(a, b) < 200")
    assert {mutant.text.partition("return ")[2] for mutant in mutants} == {
        "a < 200",
        "b < 200",
        "min(a, b) < 200",
        "max(a, b) <= 200",
    }


@pytest.mark.full
@pytest.mark.parametrize(
    ("change", "fate"),
    [
        ("count >= len(self.lab.voters) // 2", Fate.CAUGHT),
        ("(v.zxid, v.leader)", Fate.ESCAPED),
        ("self.round += 2", Fate.SURVIVED),
    ],
)
def test_only_a_wrong_election_escapes_a_check_of_the_first_stage(change, fate):
    right = RIGHT["backs-off"]
    subject = staged.ELECTION._replace(check_runs=SCENARIOS[:2])
    search = Search(subject, right, range(100, 120), {})
    assert search.judge(mutant_of(right, change), plays_max=20).fate is fate


@pytest.mark.system
def test_wrong_rule_escapes_an_empty_check():
    right = rules.SUBJECT.designs["reference"]
    search = Search(rules.SUBJECT._replace(check_runs=()), right, range(1), {})
    mutant = mutant_of(right, "2 // len(servers) > len(voters)")
    assert search.judge(mutant, plays_max=1).fate is Fate.ESCAPED


@pytest.mark.system
def test_run_is_skipped_only_if_the_mutant_would_make_the_same_calls():
    subject, right, run = staged.ELECTION, RIGHT["like-raft"], SCENARIOS[0]
    played = subject.play(right, run)
    for change, is_same in (("→ vote == self.mine", True), ("self.term = 1", False)):
        mutant = mutant_of(right, change)
        assert subject.repeats(mutant, played.calls) is is_same
        assert (subject.play(mutant, run) == played) is is_same
