"""`labctl up --replication` on a simulated lab."""

import json
import re
from pathlib import Path

import pytest

from labctl.base.errors import CONFLICT, DONE, ENVIRONMENT, TIMED_OUT, USAGE, LabError
from labctl.classroom.attempts.scripted_lab import parse_untrusted
from labctl.core.events.cluster_state import initial_state
from labctl.core.execution.sandbox import Sandbox
from labctl.web.pictures.entries import Entries
from node.events.service_events import ReplicationCodeLoaded, ReplicationCodeStep
from node.shell.server import Node
from tests.labctl.classroom.assignments.elections import EAGER
from tests.labctl.core.forecasts.sentences import find
from tests.labctl.core.narration.reasons.test_verdicts import QUORUM_HAD_IT
from tests.support.messages import pattern_of, says, wording
from tests.support.student_zab import FOLDER, ZAB, edited, line_of, source_of

UP = "up --replication mine.py"
ADVICE = "labctl code check mine.py"
WRITE = 'do -v --node 2 "create /a 1"'
HOLD = "hold 2->* --from PROPOSAL"
DEFERRED_WRITE = 'do --async --later --session-timeout 40s --node 2 "create /b 1"'
LONE_WRITE = (DEFERRED_WRITE, HOLD, "send", "kill 2", "heal --all", "start 2")
ZABS_REASONS = (
    r"a quorum had|from a quorum|disks? holds?|is durable|whole history|in sync with n"
    r"|never follow|one above|changed rule|majority (now has|has confirmed|has now)"
    r"|to its followers|must match|never committed|will remove|too few|too different"
)


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    save(ZAB)
    with Sandbox() as sandbox:
        yield sandbox


def save(source):
    Path("mine.py").write_text(source, encoding="utf-8")


def play(sandbox, *commands):
    results = [sandbox.run(command) for command in commands]
    assert {result.code for result in results} <= {DONE, TIMED_OUT}
    return "".join(result.out + result.err for result in results)


def picture(sandbox):
    entries = Entries(initial_state((1, 2, 3), ()))
    return [entries.add(record) for record in sandbox.records()]


def explanations(sandbox):
    questions = ("why", "why 2 -v", "log", "status", "replay -v", "export -f svg")
    return play(sandbox, *questions) + str(picture(sandbox))


def arrows(sandbox):
    messages = (m for entry in picture(sandbox) for m in entry.get("messages", ()))
    return [message.get("kind") for message in messages]


@pytest.mark.full
@pytest.mark.parametrize("part", ["election", "replication"])
def test_up_fails_if_a_server_ignores_the_file(sandbox, monkeypatch, part):
    """The server of an older image does so."""
    monkeypatch.setattr(Node, "_use_student_code", lambda _node: None)
    save(EAGER if part == "election" else ZAB)
    result = sandbox.run(f"up --{part} 2=mine.py")
    assert (result.code, sandbox.folder.exists()) == (ENVIRONMENT, False)
    assert says(result.err, "start.no-code", sid=2, file="mine.py")


@pytest.mark.full
def test_a_server_that_is_alone_has_no_election_to_report(sandbox):
    save(EAGER)
    play(sandbox, "up --election mine.py", "kill 1")
    config = sandbox.folder / "n1" / "zoo.cfg"
    config.write_text(re.sub(r"(?m)^server\..*\n", "", config.read_text()))
    result = sandbox.run("start 1")
    assert "STANDALONE" in sandbox.run("status --json").out
    assert not says(result.err, "start.no-code")


def test_right_file_replicates_and_raises_no_alarm(sandbox):
    Path("election.py").write_text(EAGER)
    story = play(sandbox, f"{UP} --election election.py", WRITE, *LONE_WRITE)
    assert "syncs n2 by TRUNC" in story
    assert "all serving nodes agree" in play(sandbox, "call ls /")
    assert not re.search(f"code check|{ZABS_REASONS}", story + explanations(sandbox))
    assert {"PROPOSAL", "ACK", "COMMIT"} <= {*arrows(sandbox)}


@pytest.mark.full(in_system=["serve-early", "no-trunc"])
@pytest.mark.parametrize("name", sorted(path.stem for path in FOLDER.glob("*/*.txt")))
def test_decisions_are_told_without_zabs_reasons(sandbox, name):
    save(source_of(name))
    commands = (UP, WRITE, *LONE_WRITE, "crash 1,2")
    story = "".join(sandbox.run(command).out for command in commands)
    assert not re.search(ZABS_REASONS, story + explanations(sandbox))


def test_built_in_servers_are_told_with_zabs_reasons(sandbox):
    story = play(sandbox, "up", WRITE, *LONE_WRITE) + explanations(sandbox)
    assert len({match[0] for match in re.finditer(ZABS_REASONS, story)}) >= 10


@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "fault", "disk", "peers"),
    [
        ("zab", "disk 2 --fsync-delay 1s", "not-on-disk", "n1, n3"),
        ("zab", "hold 1->2 --from ACK", "on-disk", "n3"),
        ("commit-on-too-few", HOLD, "on-disk", ""),
    ],
)
def test_apply_is_told_with_what_the_fault_allowed(sandbox, name, fault, disk, peers):
    save(source_of(name))
    line = line_of("self.lab.apply(txn)", source_of(name))
    story = play(sandbox, UP, fault, WRITE)
    heard = "replication.heard" if peers else "replication.heard.none"
    acks = wording(heard, message="ACK", peers=peers)
    facts = wording("replication.disks", disk=wording(f"replication.{disk}"), acks=acks)
    step = wording("ReplicationCodeStep.apply", which="0x100000002")
    reason = wording("replication.facts", facts=facts, src_line=line)
    assert f"{step} {reason}" in " ".join(story.split())
    assert wording("caption.zab.apply.why", line=line, facts=facts) in str(
        picture(sandbox)
    )
    is_early = says(play(sandbox, "why"), "replication.early.apply")
    assert is_early == (name != "zab")


@pytest.mark.system
def test_early_ack_is_named_also_under_a_built_in_leader(sandbox):
    save(source_of("ack-before-fsync"))
    story = play(sandbox, "up --replication 1,3=mine.py", WRITE)
    ack = wording("ReplicationCodeStep.ACK", which="0x100000002", to="n2")
    assert f"n1 {ack} {wording('replication.not-on-disk')}" in " ".join(story.split())
    assert not any(says(story, key) for key in QUORUM_HAD_IT)
    assert says(play(sandbox, "log"), "replication.early.ack")


@pytest.mark.system
@pytest.mark.parametrize(
    ("name", "verdict", "evidence"),
    [
        ("commit-on-too-few", "guarantee.lost", "replication.lost"),
        ("no-trunc", "guarantee.diverged", "replication.stray"),
    ],
)
def test_harm_raises_the_alarm_everywhere(sandbox, name, verdict, evidence):
    save(source_of(name))
    story = play(sandbox, UP, *LONE_WRITE)
    for output in (story, *(play(sandbox, ask) for ask in ("status", "why", "log"))):
        assert says(output, verdict, path="/b")
        assert ADVICE in output
    assert says(play(sandbox, "why"), evidence, epoch=2, which="0x100000002")
    assert ADVICE in str([entry.get("changes") for entry in picture(sandbox)])


@pytest.mark.system
def test_proposal_that_was_never_sent_is_neither_told_nor_drawn(sandbox):
    save(source_of("never-proposes"))
    story = play(sandbox, UP, WRITE)
    assert ADVICE in story
    assert "PROPOSAL" not in story
    assert "PROPOSAL" not in arrows(sandbox)
    assert find("replication.unapplied", play(sandbox, "why"))["nodes"] == "n2"


@pytest.mark.system
def test_lab_that_never_serves_stays_up_until_the_file_is_corrected(sandbox):
    save(edited("self.is_majority(self.reported)", "False"))
    assert ADVICE in sandbox.run(UP).err
    assert says(play(sandbox, "why"), "loop.never-served")
    assert not re.search(f"{ZABS_REASONS}|never-served", play(sandbox, "replay -v"))
    save(ZAB)
    assert says(play(sandbox, "restart all"), "verdict.yes", have=3, voters=3)


APPLY = "self.lab.apply(txn)"
ACKLEADER = 'self.lab.send("ACKLEADER")'
UNACKED = "self.unacked.append(txn.zxid)"
FAILURES = {
    "exception": (APPLY, "1 / 0", "raised", "ZeroDivisionError"),
    "loop": (ACKLEADER, "while True: pass", "endless", "on_newleader"),
    "burst": (
        ACKLEADER,
        f"[{ACKLEADER} for _ in range(5000)]",
        "message-flood",
        "2,000",
    ),
    "bad message": (ACKLEADER, 'self.lab.send("ACK")', "raised", "ACK takes zxid"),
    "zxid for txn": (
        APPLY,
        "self.lab.apply(txn.zxid)",
        "raised",
        "must be a transaction",
    ),
    "applies twice": (APPLY, f"{APPLY}; {APPLY}", "apply-order", ""),
    "appends twice": (UNACKED, "self.lab.append(txn)", "append-order", ""),
    "no snapshot": (ACKLEADER, "self.lab.install_snapshot()", "no-snapshot", ""),
}


@pytest.mark.system(in_quick=["exception"])
@pytest.mark.parametrize("name", FAILURES)
def test_failure_stops_the_server_and_names_the_line(sandbox, name):
    old, new, key, detail = FAILURES[name]
    save(edited(old, new))
    place = f"mine.py:{line_of(old)}: "
    assert place in play(sandbox, UP) or place in play(sandbox, WRITE)
    for question in ("status", "why"):
        said = find("election.failed", play(sandbox, question))
        assert f"{said['place']}: " == place
        assert says(said["why"], f"code.{key}")
        assert detail in said["why"]
    assert place in play(sandbox, "logs -n 1")
    assert "verdict" not in play(sandbox, "status")


@pytest.mark.system
def test_endless_exchange_stops_a_server(sandbox):
    echo = 'self.commit(); self.lab.send(sid, "COMMIT", 0)'
    on_commit = "def on_commit(self, zxid):"
    answer = f'{on_commit}\n        self.lab.send("ACK", self.durable)'
    save(edited(on_commit, answer, edited("self.commit()", echo)))
    play(sandbox, UP, WRITE, "wait 5s")
    flood = pattern_of("code.message-flood", detail="2,000")
    assert re.search(rf"mine.py:\d+: {flood}", play(sandbox, "status"))


@pytest.mark.system
def test_leader_cannot_reuse_its_logs_zxids(sandbox):
    save(edited("max(self.reported.values()) + 1", "1").replace("!= -1", "!= -2"))
    assert says(play(sandbox, UP, WRITE, "kill 2"), "code.stale-epoch")


@pytest.mark.system
def test_failed_truncation_drops_the_later_actions_and_leads_to_a_snap(sandbox):
    cut = "self.lab.truncate(zxid + 9); self.lab.save_accepted_epoch(99)"
    save(edited("self.lab.truncate(zxid)", cut))
    story = play(sandbox, UP, *LONE_WRITE)
    assert says(story, "SyncPlanned", sid=2, mode="SNAP")
    assert says(play(sandbox, "status"), "verdict.yes", have=3, voters=3)


@pytest.mark.system
def test_sync_waits_for_a_follower_that_applies_late(sandbox):
    source = edited("[0].zxid <= zxid:", "[0].zxid <= min(zxid, self.durable):")
    source += (
        "\n\nclass Follower(Follower):\n"
        "    commit = 0\n"
        "    def on_commit(self, zxid): self.commit = zxid; super().on_commit(zxid)\n"
        "    def on_logged(self, z): super().on_logged(z); self.on_commit(self.commit)"
    )
    save(source)
    reader = "do --client reader --node 1"
    play(sandbox, UP, f'{reader} "ls /"', "disk 1 --fsync-delay 2s", WRITE)
    assert sandbox.run(f'{reader} "sync /" "get /a"').code == DONE


def test_only_the_named_nodes_run_the_file(sandbox):
    play(sandbox, "up --replication 1,3=mine.py")
    records = sandbox.records()
    assert [r.node for r in records if type(r.event) is ReplicationCodeLoaded] == [1, 3]
    assert sandbox.run(UP).code == CONFLICT
    assert not list(sandbox.folder.rglob("*.py"))
    assert json.loads((sandbox.folder / "lab.json").read_bytes())["v"] == 5


@pytest.mark.system
def test_checkpoint_and_replay_restore_the_students_objects(sandbox):
    save(edited("self.unacked = []", "self.unacked = []; self.odd = (n for n in ())"))
    play(sandbox, UP, "restart 2")
    sandbox.checkpoint(sandbox.folder)
    save("syntax error")
    first = play(sandbox, WRITE)
    play(sandbox, "undo")
    assert play(sandbox, WRITE) == first
    records = sandbox.records()
    assert any(isinstance(record.event, ReplicationCodeStep) for record in records)
    sandbox.unload()
    assert sandbox.run("wait 1s").err == ""
    assert sandbox.records()[: len(records)] == records


def test_submission_cannot_make_the_grader_run_a_file():
    with pytest.raises(LabError):
        parse_untrusted(["up", "--replication=mine.py"])


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--observers 1", "--replication needs plain voters"),
        ("--dynamic", "--replication needs plain voters"),
        ("--nodes 1", "at least two voters"),
        ("--bug half-is-enough", "--replication cannot be combined"),
        ("--replication absent.py", "labctl code new server-replication"),
        ("--replication typo.py", "Leader needs the method on_ack(self, sid, zxid)"),
        ("--election mine.py", "no class named Election"),
    ],
)
def test_unsupported_lab_is_refused_before_anything_starts(sandbox, options, message):
    Path("typo.py").write_text(edited("def on_ack(", "def on_acks("))
    result = sandbox.run(f"{UP} {options}")
    assert (result.code, result.out) == (USAGE, "")
    assert message in result.err
    assert not sandbox.folder.exists()


def test_forecast_about_slow_disks_does_not_vouch_for_the_code(sandbox):
    caveat = "mine.py may do otherwise"
    assert caveat not in play(sandbox, UP, "status")
    for command in ("disk all --fsync-delay 1s", "status", "why"):
        assert caveat in play(sandbox, command)
