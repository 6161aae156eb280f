"""The check of an election or a Zab reaches the ordinary situations of a long story."""

import pytest

from labctl.base.usercode.source import Source
from labctl.classroom.assignments.staged.random_run import FIRST_EVERYDAY_SEED
from tests.labctl.classroom.assignments import elections, replications
from tests.mutation.assignments.seeds import PLANS, play
from tests.mutation.assignments.situations import (
    CUT_SYNC,
    EVERYDAY,
    HIGHEST_FIRST,
    LONE_MINORITY,
    MISSED_END,
    OUTBID,
    RUNS_MIN,
    everyday_counts,
    situations_in,
)

# By situation: a file that does harm only there, and the property that it breaks.
WRONG = {
    MISSED_END: (
        replications.edited(
            "if shared == last_zxid:",
            "first = last_zxid and (epoch_of(last_zxid) + 1 << 32) + 1\n"
            "        if shared == last_zxid or known[:-1][:1] == [first]:",
        ),
        "proposal-skipped",
    ),
    CUT_SYNC: (
        replications.edited(
            "self.outstanding = []",
            "self.outstanding, self.sent = [], {}",
            "        known =",
            "        last_zxid = max(last_zxid, self.sent.get(sid, 0))\n"
            "        self.sent[sid] = lab.applied_zxid\n"
            "        known =",
        ),
        "history-incomplete",
    ),
    HIGHEST_FIRST: (
        replications.edited(
            "max(self.reported.values())",
            "max(self.lab.accepted_epoch, accepted_epoch)",
        ),
        "epoch-not-new",
    ),
    LONE_MINORITY: (
        elections.edited(
            'if name == "resend":',
            'if name == "give up":\n'
            "            self.ballots or self.settled or self.finish(self.mine)\n"
            '        elif name == "resend":',
            "self.mine =",
            'self.lab.set_timer("give up", 60_000); self.mine =',
        ),
        "no-majority",
    ),
    OUTBID: (
        elections.edited(
            "elif self.waiting and self.has_majority():",
            "elif self.agreed_round == self.round:",
            "self.waiting = True",
            "self.waiting, self.agreed_round = True, self.round",
        ),
        "no-majority",
    ),
}
TRACK_OF = {name: track for track, names in EVERYDAY.items() for name in names}


def new_runs(check):
    """Return the runs that earn points, and may take everyday steps."""
    runs = (run for run in check.scenarios() if (run.seed or 0) >= FIRST_EVERYDAY_SEED)
    return [run for run in runs if run.stage != check.stages[-1]]


@pytest.mark.slow
@pytest.mark.parametrize("track", EVERYDAY)
def test_chosen_seeds_reach_each_situation_several_times(track):
    check, text, _ = PLANS[track]
    played = (play(check, text, run) for run in new_runs(check))
    counts = everyday_counts([situations_in(run.calls, run.size) for run in played])
    assert {name for name in counts if counts[name] >= RUNS_MIN} == {*EVERYDAY[track]}


@pytest.mark.slow
@pytest.mark.parametrize("situation", WRONG)
def test_mistake_is_caught_in_its_situation(situation):
    check, *_ = PLANS[TRACK_OF[situation]]
    text, kind = WRONG[situation]
    runs = (check.runs.play(Source(text, "mine.py"), run) for run in new_runs(check))
    assert next(run.trial.harm for run in runs if run.trial.harm).kind == kind
