"""What a lab shows, counts, waits for and guards after its files were edited."""

import json
import re
from unittest.mock import patch

import pytest

from labctl.base.errors import ASKED_FALSE, CONFLICT, TIMED_OUT, USAGE
from labctl.core.events.lab_events import ConfigEdited, ConfigsCompared
from labctl.core.execution.sandbox import Sandbox
from node.events.events import NotificationReceived, UpToDate
from tests.labctl.cli.reports.test_verdict import last_scene
from tests.support import config_edits as edits
from tests.support.messages import pattern_of, says
from tests.support.seeds import fresh_seeds


@pytest.fixture
def box(monkeypatch):
    monkeypatch.setenv("COLUMNS", "300")
    with Sandbox(1) as new_box:
        new_box.run("up", mute=True)
        yield new_box


def said(box, line, code=0):
    result = box.run(line)
    assert result.code == code, result
    return " ".join((result.out + result.err).split())


def status(box):
    return json.loads(box.run("status --json").out)


def states(box):
    return [node["state"] for node in status(box)["nodes"]]


def events(box, kind):
    return [record.event for record in box.records() if isinstance(record.event, kind)]


def test_unedited_lab_records_and_prints_nothing_about_its_files(box):
    assert "zoo.cfg" not in said(box, "restart all") + said(box, "status")
    assert events(box, ConfigEdited | ConfigsCompared) == []


def test_edit_is_shown_by_config_then_by_one_start_and_without_its_password(box):
    edits.append(box.folder, 1, "snapCount=77", "ssl.keyStore.password=hunter2")
    assert re.search(
        r"changed since it started.* \+ snapCount=77", said(box, "config 1")
    )
    first = said(box, "restart 1")
    assert "n1's zoo.cfg has changed since its last start: + snapCount=77" in first
    (edit,) = events(box, ConfigEdited)
    assert "hunter2" not in first + repr(edit)
    assert "has changed" not in said(box, "restart 1") + said(box, "config 1")


def test_file_counts_only_once_its_server_has_restarted(box):
    edits.make_standalone(box.folder, 1)
    assert "quorum: yes (2/3 voters)" in said(box, "kill 3")
    assert "disagrees" not in said(box, "status")


def test_standalone_server_is_a_split_brain_in_every_view(box):
    edits.make_standalone(box.folder, 1)
    started = said(box, "restart 1")
    assert "n1/zoo.cfg: (no server.2) n2/zoo.cfg:10: server.2=127.0.0.1:2889" in started
    assert states(box) == ["STANDALONE", "LEADING", "FOLLOWING"]
    assert said(box, "why 1").startswith("✗ n1 is ! STANDALONE")
    assert "Standalone: n1." in said(box, "why")
    said(box, "do --node 1 'create /master A'")
    said(box, "do --node 2 'create /master B'")
    assert "n1 and the others commit separately" in said(box, "call 'get /master'")
    said(box, "kill 3")
    assert not status(box)["can_commit"]
    scene = last_scene(box)
    assert (scene["servers"][1]["state"], scene["quorum"]) == ("STANDALONE", False)


def test_leader_that_counts_on_an_observer_is_stalled(box):
    for sid in edits.SIDS:  # the leader steps down at its next half tick
        edits.replace(box.folder, sid, "^tickTime=.*", "tickTime=60000")
    said(box, "restart all")
    edits.make_observer(box.folder, 1, member=1)
    said(box, "restart 1")
    assert "quorum: stalled" in said(box, "kill 3")
    for line in ("status", "why"):
        assert "it needs an ACK from n1, whose own zoo.cfg says" in said(box, line)
    assert box.run("do --node 2 'create /x 1'").code == TIMED_OUT


def test_majority_is_counted_from_the_files_and_not_from_the_plan(box):
    said(box, "down --yes")
    said(box, "up --nodes 4")
    said(box, "stop all")
    for sid in (1, 2, 3):
        edits.drop_member(box.folder, sid, member=4)
    assert "disagrees" not in said(box, "start 1 2 3")
    assert "quorum: yes (2/3 voters)" in said(box, "kill 1")
    assert "2 of 3 votes" in said(box, "why")


def test_second_leader_with_a_majority_of_its_own_is_named(box):
    edits.append(box.folder, 1, "group.1=1:2:3", "weight.1=3")
    said(box, "restart 1")
    for line in ("status", "why"):
        assert "n1 commits writes of its own" in said(box, line)


def test_wrong_port_is_blamed_without_a_long_wait(box):
    edits.move_election_port(box.folder, 3, member=1)
    for line in ("restart 3", "start 3"):  # the second has no news to record
        before_ms = box.now_ms
        assert "not serving: n3" in said(box, line, TIMED_OUT)
        assert box.now_ms - before_ms < 7000
        said(box, "kill 3")
    said(box, "start 3", TIMED_OUT)
    for line in ("status", "why 3"):
        output = said(box, line)
        assert "n3/zoo.cfg:9: server.1=127.0.0.1:2888:3908" in output
        assert "back-off" not in output
    edits.replace(box.folder, 3, ":3908", ":3888")
    for line in ("status", "up"):
        assert "says now: labctl restart 3" in said(box, line)
    assert "disagree" not in said(box, "restart 3") + said(box, "why")
    assert [event.odd for event in events(box, ConfigsCompared)] == [(3,), ()]


def test_server_is_called_back_at_the_port_that_it_announces(box):
    edits.move_election_port(box.folder, 1, member=1)
    assert "quorum: yes (3/3 voters)" in said(box, "restart 1")


def test_line_that_stops_a_server_is_not_recommended_to_the_others(box):
    edits.replace(box.folder, 1, "^tickTime=2000", "tickTime=2s")
    output = said(box, "restart 1", ASKED_FALSE)
    assert "n1/zoo.cfg:1: tickTime=2s" in output
    assert "every server" not in output


def test_clash_is_blamed_on_the_edited_file_also_after_its_server_has_exited(box):
    edits.move_port(box.folder, 1, "clientPort=", offset=1)
    for output in (said(box, "restart 1", ASKED_FALSE), said(box, "status")):
        assert "! n1/zoo.cfg:5: clientPort 2182" in output


def test_voter_that_all_files_list_but_the_lab_lacks_is_named(box):
    for sid in edits.SIDS:
        edits.add_members(box.folder, sid, count=1)
    said(box, "restart all")
    assert re.search(r"need 3\).* labctl start 1 a quorum needs 1", said(box, "kill 1"))
    assert "The files list server.4, which this lab" in said(box, "status")


def test_standalone_server_that_rejoins_with_its_own_writes_is_found(box):
    path = box.folder / "n1/zoo.cfg"
    original = path.read_text()
    edits.make_standalone(box.folder, 1)
    said(box, "do 'create /before 1'")
    said(box, "restart 1")
    assert "quorum had it" not in said(box, "do --node 1 'create /master A'")
    said(box, "do --node 2 'create /master B'")
    path.write_text(original)
    advice = re.search(r"labctl (tree --diff \w+ \w+)", said(box, "restart 1"))
    assert "/master" in box.run(advice[1]).out


def test_edited_files_are_blamed_even_if_they_are_the_majority(box):
    for sid in (1, 3):
        edits.add_members(box.folder, sid, count=1)
    box.run("restart 1,3")
    assert re.findall(r"(n\d)'s zoo.cfg, as it last read", said(box, "status")) == [
        "n1",
        "n3",
    ]


def test_servers_that_swap_their_ids_are_followed_by_their_nodes(box):
    edits.set_myid(box.folder, 1, 3)
    edits.set_myid(box.folder, 3, 1)
    assert "n1 has the id 3" in said(box, "restart all")
    assert "(2/3 voters) · leader n1" in said(box, "kill 2")
    assert (status(box)["leader"], status(box)["can_commit"]) == (1, True)
    assert said(box, "why 3").startswith("✓ n3 is ● FOLLOWING under n1")
    assert said(box, "why").startswith("✓ n1 leads")
    assert box.run("do --node 3 'create /x 1'").code == 0


def test_server_with_a_taken_id_exits_and_the_owner_is_not_narrated(box):
    edits.set_myid(box.folder, 1, 3)
    output = said(box, "restart 1", ASKED_FALSE)
    assert "n1 and n3 both have the id 3" in output
    assert "election port" in output
    assert not re.search(r"t\+\S+ n3 ", output)


def test_cut_to_a_server_that_exited_with_a_taken_id_spares_the_owner(box):
    edits.set_myid(box.folder, 2, 1)
    said(box, "restart 2", ASKED_FALSE)
    assert "leader n3" in said(box, "cut 3-2")
    said(box, "do --node 1 'create /x 1'")

    edits.set_myid(box.folder, 2, 2)
    box.run("start 2")
    assert states(box) == ["FOLLOWING", "LOOKING", "LEADING"]


def test_clients_get_the_edited_port_and_the_plan_keeps_its_own(box):
    edits.move_port(box.folder, 1, "clientPort=")
    said(box, "restart 1")
    assert status(box)["connection"].startswith("127.0.0.1:2201,")
    said(box, "do --node 1 'create /x 1'")
    plan = json.loads((box.folder / "lab.json").read_text())
    assert plan["nodes"][0]["client"] == 2181


def test_timeout_that_is_named_is_that_of_the_server_that_waited(box):
    edits.replace(box.folder, 1, "^syncLimit=5", "syncLimit=2")
    said(box, "restart 1")
    assert "syncLimit × tickTime = 4 s" in said(box, "pause 2")


def test_follower_that_cannot_wait_for_a_ping_is_told_why(box):
    edits.replace(box.folder, 1, "^tickTime=2000", "tickTime=100")
    assert "gives up before the next ping" in said(box, "restart 1")
    waited = said(box, "wait 20s")
    assert int(re.search(r"n1 loops .* (\d+) more times", waited)[1]) > 10
    assert waited.count("lost leader") <= 2


def test_loop_is_told_once_and_counts_every_turn(box):
    edits.swap_peers(box.folder, 1)
    before = len(box.records())
    output = said(box, "restart 1", TIMED_OUT)
    turns = [r for r in box.records()[before:] if "ElectionStarted" in repr(r.event)]
    counted = int(re.search(r"(\d+) more times", output)[1])
    assert output.count("? LOOKING") == 2
    assert 2 + counted in (len(turns), len(turns) - 1)  # one may follow the command


def test_start_is_refused_without_the_lines_that_the_lab_needs(box):
    edits.replace(box.folder, 1, r"^quorumlab\.events=.*\n", "")
    assert "has lost the line quorumlab.events=" in said(box, "restart 1", USAGE)
    assert states(box)[0] == "FOLLOWING"


@pytest.mark.parametrize(
    ("edit", "wiped"),
    [
        (lambda folder: edits.make_standalone(folder, 1), 1),
        (lambda folder: edits.make_observer(folder, 1, member=1), 3),
    ],
    ids=["the only copy", "one of two that acknowledge"],
)
def test_wipe_counts_the_servers_that_really_hold_the_writes(box, edit, wiped):
    edit(box.folder)
    said(box, "restart 1")
    assert "may have forgotten" in said(box, f"wipe {wiped} --yes", CONFLICT)


@pytest.mark.parametrize("command", ["start 1,3", "up"])
def test_server_that_exits_does_not_keep_the_next_from_starting(box, command):
    said(box, "kill 1,3")
    edits.append(box.folder, 1, "initLimit=soon")
    assert "n1/zoo.cfg" in said(box, command, ASKED_FALSE)
    assert status(box)["can_commit"]


@pytest.mark.system
def test_restart_starts_its_server_although_the_others_have_not_settled(box):
    said(box, "hold 3->* --from NEWLEADER")
    assert says(box.run("restart 2").out, "restart.unsettled")
    assert states(box)[1] != "DOWN"


def test_restart_of_a_stopped_server_does_not_claim_to_skip_it(box):
    said(box, "kill 1")
    assert "nothing to do" not in said(box, "restart 1")
    assert states(box)[0] == "FOLLOWING"


def test_up_in_step_mode_leaves_its_servers_running(box):
    said(box, "kill 2,3")
    said(box, "step 0")
    said(box, "up")
    assert "DOWN" not in states(box)


def test_events_of_an_edit_do_not_change_the_digest_of_a_run():
    def digests():
        with Sandbox(1) as box:
            box.run("up", mute=True)
            edits.make_observer(box.folder, 1, member=1)
            box.run("restart 1", mute=True)
            return [entry.digest for entry in box.commands], events(box, ConfigEdited)

    recorded, found = digests()
    with patch("labctl.core.lab.next_start.note_starts", return_value=[]):
        assert digests() == (recorded, [])
    assert found


@pytest.mark.system
def test_follower_that_reaches_the_leader_under_a_wrong_id_counts_for_it(box):
    edits.swap_peers(box.folder, 1)
    box.run("restart 1")
    box.run("restart 3")
    said(box, "kill 3")
    assert states(box) == ["FOLLOWING", "LEADING", "DOWN"]
    assert events(box, UpToDate)[-1].leader == 3  # as n1 believes
    assert status(box)["can_commit"]
    assert re.match(f"✓ {pattern_of('short.why.leads', sid=2)}", said(box, "why"))
    said(box, "do --node 1 'create /w 1'")


@pytest.mark.system
def test_server_and_one_that_it_takes_for_an_observer_stop_answering_each_other(box):
    for sid in (2, 3):
        edits.make_observer(box.folder, sid, member=1)
        box.run(f"restart {sid}")
    said(box, "kill 3")
    said(box, "wait 10s")
    assert states(box) == ["LOOKING", "LOOKING", "DOWN"]
    before = len(events(box, NotificationReceived))
    said(box, "wait 60s")
    assert 0 < len(events(box, NotificationReceived)) - before < 500


@pytest.mark.system(in_quick=["0"])
@pytest.mark.parametrize("seed", [*range(4), *fresh_seeds(60)])
def test_status_why_and_a_write_agree_after_random_edits(box, seed, tmp_path):
    case = edits.draw(seed)
    for sid, edit in case.edits.items():
        edit(box.folder, sid)
        assert box.run(f"restart {sid}").code in (0, ASKED_FALSE, TIMED_OUT)
    said(box, f"kill {case.victim}")
    assert len(events(box, NotificationReceived)) < 2000  # no endless exchange
    said(box, f"export -o {tmp_path / 'run.html'}")
    now = status(box)
    (answer,) = json.loads(box.run("why --json").out)["answers"]
    assert answer["state"].startswith("quorum: yes") == now["can_commit"]
    for node in filter(lambda node: node["serving"], now["nodes"]):
        has_committed = box.run(f"do --node {node['id']} 'create -s /w 1'").code == 0
        assert has_committed == (now["can_commit"] or node["state"] == "STANDALONE")


def restart_with_timing(box, key, value):
    path = box.folder / "n1/zoo.cfg"
    path.write_text(re.sub(rf"{key}=\d+", f"{key}={value}", path.read_text()))
    return box.run("restart 1")


@pytest.mark.parametrize(
    ("sync_limit", "lines"),
    [
        (2, ["delay 1-2 4500ms", "kill 3", "wait 21s"]),
        (6, ["partition 1 / rest", "restart 1", "wait 70s"]),
    ],
    ids=["leader-without-followers", "backoff"],
)
def test_heal_awaits_servers_whose_files_differ_only_in_timing(box, sync_limit, lines):
    restart_with_timing(box, "syncLimit", sync_limit)
    for line in lines:
        box.run(line)
    assert "disagree" not in said(box, "heal --all")
    assert states(box)[0] == "FOLLOWING"
    assert f"syncLimit={sync_limit}" in said(box, "status")


def test_edited_timing_is_not_blamed_for_an_election_backoff(box):
    restart_with_timing(box, "syncLimit", 6)
    for line in ("cut 1->3", "restart 1"):
        box.run(line)
    assert states(box)[0] == "LOOKING"
    for line in ("status", "why"):
        assert "Not serving: n1. n1 started with files" not in said(box, line)


def test_restart_does_not_await_a_server_whose_timeout_is_below_a_delay(box):
    box.run("delay 1-2 2500ms")
    result = restart_with_timing(box, "syncLimit", 1)
    assert (result.code, "but without n1" in result.out) == (0, True), result


def test_heal_awaits_a_server_that_was_looping_on_its_init_limit(box):
    box.run("delay 1-2 1500ms")
    restart_with_timing(box, "initLimit", 1)
    assert "syncLimit" not in said(box, "kill 3")
    assert "quorum: yes" in said(box, "heal --all")


def test_edited_timing_shares_no_blame_with_a_wrong_port(box):
    restart_with_timing(box, "syncLimit", 6)
    path = box.folder / "n3/zoo.cfg"
    path.write_text(path.read_text().replace(":2889:", ":2999:"))
    box.run("restart 3")
    for line in ("status", "why"):
        assert "Not serving: n3. n3 started with files" in said(box, line)


@pytest.mark.system
def test_loop_on_an_edited_timeout_is_named_and_does_not_fail_a_kill(box):
    box.run("delay 1-2 15ms")
    assert restart_with_timing(box, "tickTime", 1).code == TIMED_OUT
    assert says(said(box, "status"), "loop.silent")
    said(box, "kill 3")
