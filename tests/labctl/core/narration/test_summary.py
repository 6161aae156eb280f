"""The default narration: one screen, every change of state, and the answer first."""

import io
import json
import re

import pytest
from rich.cells import cell_len

from labctl.base.console.console import Console
from labctl.base.console.line import PROTOCOL, STORY
from labctl.base.console.progress import print_progress
from labctl.base.console.screen import Screen
from labctl.base.errors import TIMED_OUT
from labctl.base.i18n.catalog import FOLDER
from labctl.base.i18n.progress import BuildDetail
from labctl.base.i18n.text import Text
from labctl.core.execution.sandbox import Sandbox
from tests.support.messages import says, wording


def outputs(*commands):
    with Sandbox() as sandbox:
        results = [sandbox.run(command) for command in commands]
    return [result.out + result.err for result in results]


def rows(output):
    """Return the narration's rows, without their times and padding."""
    lines = [line for line in output.splitlines() if line.lstrip().startswith("t+")]
    return [" ".join(line.split()[1:]) for line in lines]


@pytest.fixture
def terminal(monkeypatch):
    """Lay the output out for 80 columns; a pipe has no edge."""
    monkeypatch.setattr(Screen, "width", 80)


@pytest.mark.usefixtures("terminal")
@pytest.mark.parametrize(("size", "lang"), [(3, "en"), (5, "en"), (5, "zh")])
def test_first_commands_each_fit_80_by_24(size, lang):
    commands = (f"up --nodes {size}", "kill leader", "why")
    for output in outputs(*(f"{command} --lang {lang}" for command in commands)):
        lines = output.splitlines()
        assert max(map(cell_len, lines)) <= 80, output
        if size > 3 and "myid" in output:  # their ports may scroll away
            lines = lines[next(n for n, line in enumerate(lines) if " t+" in line) :]
        assert len(lines) <= 22, output  # and two prompts


def test_kill_shows_each_change_of_state_and_why_answers_first():
    _, killed, why, verbose, started = outputs(
        "up", "kill 2", "why", "why -v", "start 2 --detail story"
    )
    assert rows(killed) == [
        "n2 ✕ killed was the leader; no warning (SIGKILL)",
        "n1 n3 lost leader n2 connection closed; cannot serve",
        "n1 n3 ? LOOKING each votes for itself: 1 of 3, needs 2",
        "n1 votes for n3 equally new data, so the higher id (3) wins",
        "n3 ▲ LEADING 2 of 3 votes (n1, n3): a majority",
        "n1 ● FOLLOWING by its count, n3 has 2 of 3 votes",
        "n3 leads epoch 2 a new term of office; it serves clients",
    ]
    assert "one more failure stops the service" in killed
    assert [line.strip() for line in why.splitlines()[:3]] == [
        "✓ n3 leads because it won 2 of 3 votes (n1, n3): a majority.",
        "n3 beat n1: equally new data, so the higher id (3) wins.",
        "Not running during that election: n2.",
    ]
    assert ".py:" not in why
    assert "node/election/machine.py:" in verbose
    assert "is down" not in started


def test_merged_votes_give_each_loser_its_own_reason():
    *_, output = outputs(
        "up --nodes 5",
        "kill 1",
        "do --node 2 'create /a 1'",
        "kill all",
        "start 1,4,5 --together",
    )
    votes = [row for row in rows(output) if " for n5 " in row]
    assert sorted(votes) == [
        "n1 votes for n5 newer data wins: last write 0x100000003 > 0x0",
        "n4 votes for n5 equally new data, so the higher id (5) wins",
    ]


def test_plain_and_json_keep_one_event_to_a_line():
    _, plain, document = outputs("up", "kill 2 --plain", "start 2 -o json")
    assert len(re.findall(r"(?m)^t\+\S+ n\d lost its leader n2 ", plain)) == 2
    assert "n3 syncs n2 by DIFF" in json.loads(document)["output"]


@pytest.mark.system
def test_why_counts_the_voters_that_a_cut_off_server_reaches():
    *_, cut_off, _, mended = outputs(
        "up --nodes 5", "partition 3,5 / rest", "why 5", "heal 5-1", "why 5"
    )
    count = wording("why.reach.count", have=2, voters=5, reached="n3, n5", need=3)
    assert says(cut_off, "why.reach", sid=5, count=count)
    fault = {"fault": "f1", "what": "partition 3,5 / 1,2,4"}
    assert says(cut_off, "why.cut-off", sid=5, nodes="n1, n2, n4", **fault)
    answer = cut_off.partition(wording("short.why.chain"))[0]
    assert not says(answer, "short.VoteChanged.higher-id")
    assert not says(answer, "VoteChanged.higher-id")
    assert says(mended, "why.cut-off", sid=5, nodes="n2, n4")


def test_timeout_names_the_active_fault():
    with Sandbox() as sandbox:
        for command in ("up", "kill 1", "hold '1->*'"):
            sandbox.run(command)
        for command in ("start 1", "wait synced --timeout 1"):
            result = sandbox.run(command)
            assert result.code == TIMED_OUT
            assert "still active: f1 (hold); to end that: labctl heal f1" in result.err


def test_chinese_output_says_server_or_znode():
    typed_by_users = {FOLDER / "questions.txt", FOLDER / "situations.txt"}
    paths = set(FOLDER.glob("*.txt")) - typed_by_users
    lines = [line for path in paths for line in path.read_text("utf-8").splitlines()]
    texts = [line for line in lines if not line.startswith("~")]
    assert texts
    assert [text for text in texts if "节点" in text] == []


def build_steps():
    yield Text("docker.building", {"image": "lab"})
    yield BuildDetail("docker.step", {"step": "1/2 FROM"})
    yield BuildDetail("docker.built", {"image": "lab"})


@pytest.mark.parametrize(("level", "line_count"), [(STORY, 1), (PROTOCOL, 3)])
def test_image_build_is_one_line_unless_verbose(level, line_count):
    out = io.StringIO()
    print_progress(build_steps(), Console("en", level, out=out))
    assert len(out.getvalue().splitlines()) == line_count


def test_why_shows_the_data_that_the_election_compared():
    *_, why, verbose = outputs(
        *("up --nodes 5", "kill 5", "kill 3", "do 'create /apple 1'", "kill all"),
        *("start 1,3,5", "why", "why -v"),
    )
    assert "epoch 2 > 1" in why
    table = [" ".join(line.split()) for line in why.splitlines()[4:8]]
    assert table == [
        "voter its epoch its last zxid votes for",
        "n1 2 0x200000003 n1",
        "n3 1 0x0 n1",
        "n5 1 0x0 n1",
    ]
    assert "round  heard" in verbose


def test_heal_gives_the_real_cause_of_a_snap_and_no_outdated_vote():
    *_, healed = outputs(
        "up", "partition leader / rest", "do --node 1 'create /a 1'", "heal --all"
    )
    assert rows(healed)[1:] == [
        "n2 ● FOLLOWING a majority reports that n3 already leads",
        "n3 syncs n2 by SNAP its log is empty, so it gets all the data",
    ]


@pytest.mark.usefixtures("terminal")
@pytest.mark.parametrize("size", [5, 7])
def test_a_connection_string_has_a_line_of_its_own_to_be_copied_from(size):
    addresses = ",".join(f"127.0.0.1:{2181 + index}" for index in range(size))
    screen = io.StringIO()
    Console("en", out=screen).print(Text("connect", {"string": addresses}))
    _, line = screen.getvalue().splitlines()
    assert line.strip() == addresses


def test_a_timeout_that_seems_early_says_when_it_began():
    *_, output = outputs("up", "wait 700ms", "pause leader")
    assert float(re.search(r"noticed +n\d after ([\d.]+) s", output)[1]) < 10
    assert "counted from the last message" in output


def test_an_option_that_the_lab_lacks_is_reported_in_words():
    _, output = outputs("up", "up --base-port 26100 --observers 1")
    assert "--base-port: the lab was created without" in output
    assert "--observers: has 0, asked for 1" in output


def test_why_does_not_blame_a_repaired_outage_for_a_pause():
    *_, why = outputs("up", "kill 1,3", "start 1,3", "pause all", "why")
    chain = why.partition("How it came to this")[2]
    assert "paused" in chain
    assert "killed" not in chain


def test_vote_that_replaces_another_servers_names_that_server():
    *_, killed, healed = outputs(
        "up --nodes 5 --observers 1", "partition 3,6 / rest", "kill 1,2", "heal f1"
    )
    assert says(killed, "outcome.none-agreed", have=3, voters=5, need=3)
    assert [row for row in rows(healed) if row.startswith("n3 votes")] == [
        "n3 votes for n5 over n4: n5's vote is better: same epoch 2, same zxid 0x0,"
        " higher id"
    ]
