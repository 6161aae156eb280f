"""Promises hold, waits end and repairs work, when they are carried out."""

import re
import subprocess
from functools import partial
from unittest.mock import patch

import pytest

from labctl.base.i18n.text import CATALOG, Text
from labctl.core.config.topology import PATIENT_SETTINGS
from labctl.core.events.verdict import absences
from labctl.core.events.verdict.ensemble import Ensemble
from labctl.core.events.verdict.findings import Backoff
from tests.labctl.core.forecasts import search, steps
from tests.labctl.core.forecasts.forecasts import CHECKS
from tests.labctl.core.forecasts.labs import RealLab
from tests.labctl.core.forecasts.repairs import REPAIRS, follow_advice
from tests.labctl.core.forecasts.sentences import find
from tests.support import config_edits as edits
from tests.support.messages import says
from tests.support.seeds import fresh_seeds

FORECAST_KEYS = (
    "waiting.",
    "why.repair.",
    "short.spare",
    "files.",
    "edit.lab-line",
)
FORECAST_WORDS = re.compile(r"can survive the|so ask again|writes hang")
# Sentences under those keys that leave nothing to carry out.
OF_THE_PRESENT = """
    waiting.both waiting.Uncounted waiting.ClientsHindered waiting.UnheardVotes
    waiting.Misconfigured waiting.Undecided files.disagree files.line files.no-line
    files.more files.other-id files.strangers files.c-stranger files.solo
    files.agree-now files.own-address files.members
""".split()
WHERE_TO_LOOK = """
    waiting.Hindered waiting.Unexplained short.spare.untried why.repair.files
    why.repair.connection why.repair.loop why.repair.code why.repair.failed-code
    why.repair.code.both
""".split()

WRONG_QUORUM_PORT = [partial(edits.move_quorum_port, sid=3, member=3), "restart 3"]
WRONG_ELECTION_PORT = [partial(edits.move_election_port, sid=3, member=1), "restart 3"]
# By the sentences that they bring about, the steps after `up`.
SITUATIONS = {
    "verdict.yes short.spare short.spare.none outcome.same": ["kill 1", "start 1"],
    "short.spare.cut-off": ["cut 1-2"],  # n1 and n3 could go on without the leader
    "why.repair.more": ["kill 1,2"],
    "why.repair.commands": ["partition 1 / 2 / 3"],
    "verdict.stalled waiting.SilentLeader": [
        partial(steps.set_everywhere, line="syncLimit=1", files=[1]),
        "restart 1; hold 2->*",
    ],
    "waiting.SilentLeader.one": ["cut 1-2; hold 2->3"],
    "waiting.SilentFollowers": ["hold *->2"],
    "waiting.SilentFollowers.one": ["kill 1", "hold 3->2"],
    "waiting.HeldWrites": ["hold *->2 --from ACK"],
    "waiting.BriefStall verdict.stalled.brief": ["hold *->2 --for 3s"],
    "waiting.BriefDelay": ["disk all --fsync-delay 2s --for 3s"],
    "short.spare.timed": ["pause 1 --for 30s"],
    "waiting.SlowWrites": ["disk all --fsync-delay 30s"],
    "waiting.LostWrites": ["cut 2->* --lose PROPOSAL --out-of-model"],
    "waiting.FullDisks": ["disk 1,3 --full"],
    "waiting.SlowCommits": ["disk all --fsync-delay 1s"],
    "waiting.SlowHandshakes": ["kill 1", "disk leader --fsync-delay 15s"],
    "waiting.Unconfirmed": ["cut 1-3; kill 1; start 1"],
    "waiting.Backoff why.repair.wait": [
        "cut 1-3 --lose vote --count 256 --out-of-model --for 40s;"
        " step 0; kill 2; go; wait 2s"
    ],
    "why.repair.go": ["step 0; kill 2"],
    "waiting.Standalone files.solo.next": [
        partial(edits.make_standalone, sid=1),
        "restart 1",
    ],
    "waiting.SecondEnsemble waiting.SlowCommits verdict.split-brain": [
        lambda folder: edits.append(folder, 1, "group.1=1:2:3", "weight.1=3"),
        "restart 1",
        "delay 2-3 600ms",
    ],
    "waiting.Abstentions": [  # it lasts until the leader's next half tick
        partial(steps.set_everywhere, line="tickTime=20000"),
        "restart all",
        partial(edits.make_observer, sid=1, member=1),
        "restart 1",
        "kill 3",
    ],
    "files.repair files.full-disk": [*WRONG_QUORUM_PORT, "disk 3 --full"],
    "files.repair.myid": [
        partial(steps.renumber, sid=3, server_id=7, files=[3]),
        "restart 3",
    ],
    "files.members.repair": [
        *(partial(edits.swap_peers, sid=sid) for sid in edits.SIDS),
        "restart all",
    ],
    "files.solo.next files.members.repair": [
        *(partial(edits.make_standalone, sid=sid) for sid in edits.SIDS),
        "restart all",
        "kill 1,3",
    ],
    "files.my-id-twice": [
        partial(edits.set_myid, sid=1, server_id=3),
        "restart all",
        partial(edits.set_myid, sid=2, server_id=3),
        "restart all",
        "wait 1s",
    ],
    "edit.lab-line.changed files.data-dir-twice files.finding": [
        partial(steps.copy_config, source=1, target=2),
        "restart 2",
    ],
    "edit.lab-line": [
        partial(edits.replace, sid=1, pattern=r"^quorumlab\.lab=.*\n", replacement=""),
        "restart 1",
    ],
    "edit.unapplied": [
        partial(steps.set_everywhere, line="snapCount=77"),
        "disk 2,3 --full",
    ],
}
ON_DOCKER = "why.repair.reconnect files.loopback"


def test_every_promise_wait_and_repair_in_the_catalog_is_carried_out():
    forecasts = {
        key
        for key in CATALOG
        if key.startswith(FORECAST_KEYS) or FORECAST_WORDS.search(CATALOG[key][0])
    }
    checked = {*CHECKS, *REPAIRS}
    assert forecasts - checked == {*OF_THE_PRESENT, *WHERE_TO_LOOK}, (
        "give the sentence a check in forecasts.py or repairs.py"
    )
    others = [IN_FLIGHT, REMOVED, ON_DOCKER]
    situations = " ".join([*SITUATIONS, *NEWER_EPOCHS, *others]).split()
    assert checked == set(situations), "add the steps that bring the sentence about"


@pytest.mark.slow
@pytest.mark.full(in_system=["verdict.*", "why.*", "files.*", "waiting.Silent*"])
@pytest.mark.parametrize("keys", SITUATIONS, ids=lambda keys: keys.split()[0])
def test_sentence_comes_true(keys):
    assert search.carry_out(["up", *SITUATIONS[keys]]) >= set(keys.split())


IN_FLIGHT = "waiting.reconfig"
DEMOTION = ["up --dynamic --patient", "pause 1; reconfig 3=observer"]
PROMOTION = ["up --dynamic --patient --observers 1", "pause 3,4; reconfig 4=voter"]


@pytest.mark.slow
@pytest.mark.full(in_system=["demotion"])
@pytest.mark.parametrize(
    "lines",
    [
        pytest.param([*DEMOTION, "kill 1"], id="demotion"),
        pytest.param([*PROMOTION, "resume 4"], id="promotion"),
        pytest.param([*DEMOTION, "kill 1,3"], id="one-will-do"),
        pytest.param([*DEMOTION, "kill 2", "resume 1"], id="leader-lost"),
        pytest.param([*PROMOTION, "kill 3,4", "start 4"], id="observer-counts"),
        pytest.param([*PROMOTION, "resume 4", "kill 3"], id="new-epoch"),
    ],
)
def test_forecasts_hold_while_a_reconfig_is_in_flight(lines):
    with patch.dict(PATIENT_SETTINGS, syncLimit="40"):  # short enough to wait out
        assert IN_FLIGHT in search.carry_out(lines)


REMOVED = "files.removed"


@pytest.mark.slow
def test_removal_that_got_no_answer_can_be_finished():
    lines = "hold 3,4->* --from ACK; remove 1; heal --all; restart 1"
    assert REMOVED in search.carry_out(["up --dynamic --observers 1", lines], 708531496)


# n1 accepts an epoch, and the others then lose their disks.
LOSS = ["kill all", "heal --all", "wipe 2,3 --yes --out-of-model", "start 2,3"]
NEWER_EPOCHS = {
    "waiting.Looping why.repair.two-histories": ["restart 2", *LOSS],
    "why.repair.epoch": ["hold 3->1 --from NEWLEADER", "kill 2", *LOSS, "restart 3"],
}


@pytest.mark.slow
@pytest.mark.parametrize("keys", NEWER_EPOCHS, ids=lambda keys: keys.split()[-1])
def test_server_with_a_newer_accepted_epoch_joins_after_the_repair(keys):
    with search.simulated_lab() as lab:
        for line in ("up", *NEWER_EPOCHS[keys]):
            lab.run(line)
        assert lab.write()
        assert lab.run("start 1")[0] == 6
        assert search.try_on_copies(lab, lab.describe()) >= set(keys.split())


@pytest.mark.slow
@pytest.mark.full(in_system=["[0-1]"])
@pytest.mark.parametrize("seed", [*range(20), *fresh_seeds(300)])
def test_random_steps_on_the_simulator(seed):
    search.compare_with_harmless_fault(
        steps.draw(seed), steps.harmless_fault(seed), seed, tries_forecasts=True
    )


@pytest.mark.e2e
@pytest.mark.full
@pytest.mark.parametrize("seed", [0, *fresh_seeds(10)])
def test_random_steps_on_processes(cli, seed):
    up, *rest = steps.draw(seed)
    search.carry_out_in_place(RealLab(cli), [up, steps.harmless_fault(seed), *rest])


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["clock 1 +1s", "delay 1-2 1ms"])
def test_start_fails_alike_under_a_harmless_fault(fault):
    search.compare_with_harmless_fault(["up", *WRONG_ELECTION_PORT], fault)


@pytest.mark.slow
def test_repair_starts_the_voter_whose_weight_makes_a_quorum():
    def weigh(folder):
        for sid in edits.SIDS:
            edits.append(folder, sid, "group.1=1:2:3", "weight.1=2")

    tried = search.carry_out(["up", weigh, "restart all; kill 2,3"])
    assert "why.repair.commands" in tried


@pytest.mark.slow
def test_repair_heals_a_delay_that_would_defeat_its_election():
    faults = "partition 1 / rest; delay 2->* 1200ms; kill 2; kill 1"
    tried = search.carry_out(["up --observers 1", faults], 29494554)
    assert "why.repair.commands" in tried


@pytest.mark.slow
def test_delay_counts_against_the_timeout_of_its_receiver():
    edit = partial(steps.set_everywhere, line="syncLimit=1", files=[1, 3])
    lines = "restart 1; restart 3; delay 2->* 3s"
    tried = search.carry_out(["up", edit, lines, "kill 1"])
    assert {"waiting.SilentLeader", "why.repair.commands"} <= tried
    assert "outcome.same" not in tried


@pytest.mark.slow
def test_kill_waits_for_a_leader_that_counted_on_an_observer():
    edit = partial(edits.make_observer, sid=1, member=1)
    with search.simulated_lab() as lab:
        *_, (_, output) = search.play(lab, ["up", edit, "restart 1", "kill 3"])
        search.try_on_copies(lab, output)
    keys = ("outcome.none.own-counts", "outcome.none-agreed")
    assert any(find(key, output) for key in keys)


@pytest.mark.slow
def test_search_catches_a_promise_from_the_count_alone():
    def promise(lab, _views, _status):
        lab.console.print(Text("short.spare", {"spare": 1}))

    with (
        patch("labctl.core.lab.conclusion._print_spare_voters", promise),
        pytest.raises(AssertionError, match=r"failure of \(2,\) stops it"),
    ):
        search.carry_out(["up", *WRONG_QUORUM_PORT])


@pytest.mark.slow
def test_search_catches_a_warning_when_a_follower_is_to_spare():
    def warn(lab, _views, _status):
        lab.console.warning(Text("short.spare.cut-off"))

    with (
        patch("labctl.core.lab.conclusion._print_spare_voters", warn),
        pytest.raises(AssertionError, match="leads on without"),
    ):
        search.carry_out(["up --nodes 5", "cut 1-3"])


@pytest.mark.slow
def test_search_catches_a_wait_that_does_not_end():
    with (
        patch.object(absences, "misconfigured", return_value=Backoff((3,))),
        pytest.raises(AssertionError, match="still out"),
    ):
        search.carry_out(["up", *WRONG_ELECTION_PORT])


@pytest.mark.slow
def test_search_catches_a_repair_that_loses_a_write():
    advice = "labctl wipe all --yes --out-of-model, then labctl start all"
    commands = Text("as-is", {"text": advice})
    with (
        patch("labctl.core.narration.verdict._repair_commands", return_value=commands),
        pytest.raises(AssertionError, match="lacks a write"),
    ):
        search.carry_out(["up", "pause 1,3"])


@pytest.mark.slow
def test_search_catches_an_exit_code_that_any_fault_changes():
    def excuse_everybody(ensemble, _committer):
        return tuple(ensemble.servers) if ensemble.faults else ()

    with (
        patch.object(Ensemble, "cut_off", excuse_everybody),
        pytest.raises(AssertionError, match="exit codes"),
    ):
        search.compare_with_harmless_fault(["up", *WRONG_ELECTION_PORT], "clock 1 +1s")


@pytest.mark.docker
@pytest.mark.full
def test_repairs_that_only_containers_need(cli):
    cli.runtime = "docker"
    lab = RealLab(cli)
    cli.up()
    assert lab.write()
    network = f"quorumlab-{lab.folder.name}"
    for command in ("heal net-n1", "restart 1"):
        subprocess.run(
            ["docker", "network", "disconnect", network, f"{network}-1"], check=True
        )
        assert lab.run("wait n1=LOOKING --timeout 90s")[0] == 0
        code, output = lab.run(command)
        assert code == 0
        assert says(output, "verdict.yes", have=3, voters=3)
    for args in (["network", "disconnect", network], ["restart"], ["wait"]):
        subprocess.run(["docker", *args, f"{network}-1"], check=True)
    assert "zoo.cfg" not in lab.describe()
    followed = follow_advice(lab, lab.run("why")[1])
    for sid in edits.SIDS:
        edits.replace(lab.folder, sid, r"=n\d:", "=localhost:")
    output = lab.run("restart all")[1]
    assert not says(output, "doctor.port-twice")
    assert followed + follow_advice(lab, output) == ON_DOCKER.split()


@pytest.mark.slow
def test_leader_with_a_full_disk_is_not_said_to_commit_slowly():
    with search.simulated_lab() as lab:
        lab.run("up --nodes 5")
        assert find("waiting.SlowCommits", lab.run("delay leader->* 1200ms")[1])
        lab.run("disk leader --full")
        output = lab.describe()
    assert find("waiting.Uncounted", output)
    assert not find("waiting.SlowCommits", output)


@pytest.mark.slow
def test_advice_after_a_split_brain_leads_to_equal_data():
    def outweigh(folder):
        edits.append(folder, 2, "group.1=1:2:3", "weight.2=3")

    with search.simulated_lab() as lab:
        search.carry_out_in_place(lab, ["up", outweigh, "restart 2"])
        assert lab.names_on(2) == lab.names_on(3)
