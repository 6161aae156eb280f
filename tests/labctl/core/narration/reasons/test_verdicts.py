"""A planted bug that clients can observe is reported as a client-visible violation."""

import json
import re
from pathlib import Path

import pytest

from labctl.base.errors import BROKEN
from labctl.base.i18n.text import text
from labctl.classroom.attempts import exhibit
from labctl.classroom.exercises import library
from labctl.core.events.lab_events import GuaranteeBroken
from labctl.core.execution.sandbox import Sandbox
from labctl.core.lab import runs
from labctl.core.narration.guarantees import guarantee_text, recorded_verdicts
from labctl.web.pictures.html import html
from labctl.web.pictures.spacetime import full_scope
from simulator.bugs.plant import BUGS
from tests.labctl.core.forecasts.sentences import find, pattern_of
from tests.labctl.core.narration.reasons.sequences import NO_BUG, check, harmless_bug
from tests.labctl.web.pictures.exported import entries_of
from tests.support.messages import says, wording
from tests.support.next_lines import NEXT_BLOCK

ROOT = Path(__file__).parents[5]
# docs/guides/simulation.md explains why these get no verdict from the monitor.
BUGS_CAUGHT_BY_SERVERS = (
    "stale-timer-elects",
    "old-ballots-count",
    "outstanding-left-out",
)
BUGS_STOPPED_BY_CHECKER = ("epoch-before-history",)
UNOBSERVED_BUGS = (*BUGS_CAUGHT_BY_SERVERS, *BUGS_STOPPED_BY_CHECKER)
QUORUM_HAD_IT = (
    "data.how.write",
    "data.how.leader",
    "data.how.forwarded",
)
GIVEAWAYS = (
    "GuaranteeBroken",
    "guarantee.line",
    "ElectionStarted.changed-rule",
    "QuorumRuleChanged",
    "VoteChanged.changed-rule",
    "changed-quorum",
    "deviation",
)


def read_violations():
    violations = {}
    content = Path(__file__).with_name("harms.txt").read_text(encoding="utf-8")
    for block in content.strip().split("\n\n")[1:]:
        heading, *commands = block.splitlines()
        bug, kind = heading.split(": ")
        violations[bug] = (kind, commands)
    return violations


VIOLATIONS_BY_BUG = read_violations()


def play(sandbox, bug, commands):
    """Run the commands in a lab with this planted bug; return their output."""
    first, *others = commands
    results = [sandbox.run(command) for command in (f"{first} --bug {bug}", *others)]
    return "".join(result.out for result in results)


def simulated_violations(bug, command):
    """Yield the final verdict of each schedule in which `labctl sim` finds the bug."""
    first_seed = int(command.partition("--seed ")[2] or 1)
    with Sandbox() as sandbox:
        for seed in range(first_seed, 200):
            result = sandbox.run(f"sim --bug {bug} --seed {seed} --brief")
            for line in re.findall(r"✗ (.*)", result.out):
                if said := find("sim.broken", line):
                    yield said["why"]


def test_every_planted_bug_is_observable_or_documented_as_unobservable():
    assert sorted([*VIOLATIONS_BY_BUG, *UNOBSERVED_BUGS]) == sorted(BUGS)
    for page in ("simulation.md", "simulation.zh.md"):
        guide_text = (ROOT / "docs" / "guides" / page).read_text(encoding="utf-8")
        assert [bug for bug in UNOBSERVED_BUGS if f"`{bug}`" not in guide_text] == []


@pytest.mark.full(in_system=["half-is-enough", "ack-before-sync"])
@pytest.mark.parametrize("bug", VIOLATIONS_BY_BUG)
def test_violation_is_reported_with_a_planted_bug_but_not_without(bug):
    kind, commands = VIOLATIONS_BY_BUG[bug]
    if commands[0].startswith("sim"):
        violations = simulated_violations(bug, commands[0])
        assert any(find(f"guarantee.{kind}", violation) for violation in violations)
        return
    with Sandbox() as sandbox:
        verdicts = pattern_of("guarantee.line").findall(play(sandbox, bug, commands))
    assert any(find(f"guarantee.{kind}", verdict) for verdict in verdicts)
    with harmless_bug(), Sandbox() as sandbox:
        play(sandbox, NO_BUG, commands)
        assert recorded_verdicts(sandbox.folder) == []
    assert check([f"{commands[0]} --bug {bug}", *commands[1:]]).findings == []


@pytest.mark.system
def test_violation_appears_in_command_output_status_replay_and_html():
    english = wording("guarantee.lost", path="/b", nodes="n1")
    chinese_verdict = wording("guarantee.lost", "zh", path="/b", nodes="n1")
    with Sandbox() as sandbox:
        partition_output = play(sandbox, "half-is-enough", ["up", "partition 1 / rest"])
        two_leaders = wording("guarantee.two-leaders", nodes="n1, n2")
        assert says(partition_output, "guarantee.line", verdict=two_leaders)
        sandbox.precompute()
        sandbox.unload()  # the monitor must survive a snapshot
        output = sandbox.run("do --node 2 'create /b 1'").out
        last_line = NEXT_BLOCK.sub("", output).strip().splitlines()[-1]
        assert last_line.endswith(wording("guarantee.line", verdict=english))
        assert not says(output, "guarantee.two-leaders")
        assert not any(says(output, key) for key in QUORUM_HAD_IT)
        for command in ("status", "replay --brief"):
            assert english in sandbox.run(command).out
            assert chinese_verdict in sandbox.run(f"{command} --lang zh").out
        verdicts = json.loads(sandbox.run("status -o json").out)["verdicts"]
        assert [(v["kind"], v["path"]) for v in verdicts] == [
            ("two-leaders", None),
            ("lost", "/b"),
        ]
        assert english in sandbox.run("down --yes").out
        (path,) = sandbox.home.glob("runs/*")
        run = runs.load(path)
    page = str(entries_of(html(run, full_scope(run), "en")))
    assert english in page
    assert chinese_verdict in page


@pytest.mark.system
def test_conflicting_writes_are_reported_as_a_violation_until_undone():
    commands = ["up", "do 'create /a 1'", "partition 1 / rest"]
    commands += ["do --node 1 'set /a 2'", "do --node 2 'set /a 3'"]
    conflict_message = wording("guarantee.conflict", nodes="n1, n2", path="/a")
    with Sandbox() as sandbox:
        assert conflict_message in play(sandbox, "half-is-enough", commands)
        sandbox.run("undo")
        assert conflict_message not in sandbox.run("status").out
        assert conflict_message in sandbox.run(commands[-1]).out


@pytest.mark.system
def test_sim_reports_a_violation_that_no_client_observed():
    with Sandbox() as sandbox:
        result = sandbox.run("sim --nodes 4 --faults none --bug half-is-enough --brief")
    assert result.code == BROKEN
    assert f"✗ {wording('sim.broken', seed=1, why=wording('sim.rule'))}" in result.out
    assert re.search(rf"^ +{wording('label.check')} +\S", result.out, re.MULTILINE)


def test_every_kind_of_violation_has_a_message():
    sources = [path.read_text("utf-8") for path in ROOT.glob("simulator/monitor/*.py")]
    pattern = r'(?:Verdict\(|_report\(|kind = (?:"[\w-]+" if .* else )?)"([\w-]+)"'
    kinds = {*re.findall(pattern, "".join(sources)), "lost-update"}
    for kind in kinds:
        assert text(guarantee_text(GuaranteeBroken(kind, (1,))), "zh") != kind
    assert {kind for kind, _ in VIOLATIONS_BY_BUG.values()} <= kinds


@pytest.mark.system
def test_find_the_bug_exercise_hides_the_violation_and_the_changed_rule(tmp_path):
    counting_exercise, sessions = (
        library.find(f"bug-{name}") for name in ("counting", "sessions")
    )
    replays = {}
    *_, last_run = sessions.steps[0].simulated.values()
    for run in (*counting_exercise.steps[0].simulated.values(), last_run):
        parts = exhibit.simulated(run, 1)
        path = tmp_path / f"{run.bug}.jsonl.gz"
        runs.write(path, tuple(record for part in parts for record in part.records))
        with Sandbox() as sandbox:
            replays[run.bug] = sandbox.run(["replay", str(path)]).out
    for replay in replays.values():
        assert [key for key in GIVEAWAYS if says(replay, key)] == []
    count = wording("counted.bare", have=1, voters=3, sids="n2", need=1)
    assert f"{count}\n" in replays["half-is-enough"]
    count = wording("counted.bare", have=2, voters=3, sids="n1, n3", need=2)
    assert f"{count}\n" in replays["leads-too-early"]


@pytest.mark.slow
def test_why_command_still_shows_decided_votes_after_a_new_round():
    _, commands = VIOLATIONS_BY_BUG["leader-behind-follower"]
    steps = commands[1:]
    for step in (
        'hold "1->2"',
        'hold "4->2"',
        "wait 60s",
        'heal "1->2"',
        'heal "4->2"',
    ):
        steps.remove(step)
    assert check([f"{commands[0]} --bug leader-behind-follower", *steps]).findings == []
