"""Plays a learner's steps, and after each one carries out what the lab has said."""

import re
from contextlib import contextmanager
from itertools import takewhile

from labctl.base.i18n.text import CATALOG
from labctl.core.execution.sandbox import Sandbox
from labctl.core.files.home import environment
from tests.labctl.core.forecasts.forecasts import CHECKS
from tests.labctl.core.forecasts.labs import SimulatedLab
from tests.labctl.core.forecasts.repairs import REPAIRS, follow_advice, next_advice
from tests.labctl.core.forecasts.sentences import after_last, find, pattern_of

_VERDICTS = [
    key
    for key in CATALOG
    if key.startswith(("verdict.", "why.quorum", "why.no-quorum", "why.no-leader"))
]
_SERVERS_OUT = (
    "start.apart",
    "start.apart.hindered",
    "waiting.Backoff",
    "waiting.Hindered",
    "waiting.Misconfigured",
    "waiting.Undecided",
    "waiting.Unexplained",
)


@contextmanager
def simulated_lab(seed=1):
    with environment(COLUMNS="999"), Sandbox(seed) as box:
        yield SimulatedLab(box)


def play(lab, steps):
    """Yield each command's exit code after `up`, and all that the lab then says."""
    setup, *rest = steps
    up, *preparations = setup.split("; ")
    for line in (f"{up} {lab.up_options}", *preparations):
        assert lab.run(line)[0] == 0
    assert lab.write()
    for step in rest:
        if callable(step):
            step(lab.folder)
            lab.is_edited = True
        else:
            *_, (code, output) = map(lab.run, step.split("; "))
            # A restart may conclude halfway; only its last conclusion is a forecast.
            output = after_last("restart.unsettled", output) + lab.describe()
            yield code, re.sub(r"(?m)^ +t\+.*\n", "", output)  # rows tell of the past


def try_on_copies(lab, output):
    """Try each forecast and repair on a copy of the lab; return their keys."""
    tried = set()
    for key, judge in CHECKS.items():
        if said := find(key, output):
            with lab.trial():
                judge(lab, said)
            tried.add(key)
    if next_advice(output):
        with lab.trial():
            tried.update(follow_advice(lab, output))
    if said := find("why.repair.commands", output):  # a command's own advice
        with lab.trial():
            tried.update(follow_advice(lab, said[0]))
    return tried


def carry_out(steps, seed=1):
    """Return the keys of all sentences that these steps bring about, and that hold."""
    with simulated_lab(seed) as lab:
        return {
            key for _, output in play(lab, steps) for key in try_on_copies(lab, output)
        }


def carry_out_in_place(lab, steps):
    """Without copies: try the last forecasts while the lab repeats them; repair."""
    *_, (_, output) = play(lab, steps)
    refusal = output if find("edit.refused", output) else ""
    for key, judge in CHECKS.items():
        if said := find(key, output):
            judge(lab, said)
            output = lab.describe()
    if next_advice(refusal + output):
        follow_advice(lab, refusal + output)


def compare_with_harmless_fault(steps, fault, seed=1, *, tries_forecasts=False):
    """The control run has the fault too, for a moment, so that both run alike."""
    up, *rest = steps
    control = []
    with simulated_lab(seed) as lab:
        for code, output in play(lab, [f"{up}; {fault} --for 1ms", *rest]):
            control.append((code, _verdict_in(output)))
            if tries_forecasts:
                try_on_copies(lab, output)
    rest = takewhile(lambda step: step != "heal --all", rest)  # that ends the fault
    with simulated_lab(seed) as lab:
        disturbed = play(lab, [f"{up}; {fault}", *rest])
        for (code, output), expected in zip(disturbed, control, strict=False):
            assert code == expected[0], "exit codes"
            assert _verdict_in(output) == expected[1], "verdicts"


def _verdict_in(output):
    keys = [key for key in (*CHECKS, *REPAIRS) if find(key, output)]
    counts = [len(pattern_of(key).findall(output)) for key in _VERDICTS]
    return keys, counts, [pattern_of(key).findall(output) for key in _SERVERS_OUT]
