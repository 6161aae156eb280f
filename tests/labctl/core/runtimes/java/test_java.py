"""Java servers in a lab, without a JVM: `--impl`, their logs, `compare`."""

import json
import re
from pathlib import Path

import pytest

from labctl.base.errors import LabError
from labctl.base.shipped import SHIPPED
from labctl.core.config.topology import LabSpec, from_json, plan, to_json
from labctl.core.execution.sandbox import Sandbox
from labctl.core.operations.compare import Difference, differences, read_script
from labctl.core.runtimes.java import distribution
from labctl.core.runtimes.java.choice import apply_choices, runtime_for
from labctl.core.runtimes.java.transcript import Transcript
from node.events import events

LAB = plan(LabSpec(3, 1), "default", "process", Path("lab"))


@pytest.fixture(autouse=True)
def release(tmp_path, monkeypatch):
    (tmp_path / "lib").mkdir()
    (tmp_path / "lib" / "zookeeper-3.9.4.jar").touch()
    monkeypatch.setenv("ZOOKEEPER_HOME", str(tmp_path))
    monkeypatch.setattr(distribution, "find_jvm", lambda: Path("java"))


@pytest.mark.parametrize(
    ("words", "java"),
    [
        ("java", (1, 2, 3, 4)),
        ("1,3=java", (1, 3)),
        ("observers=java", (4,)),
        ("java 2=python", (1, 3, 4)),
    ],
)
def test_impl_option_selects_the_java_nodes(words, java):
    assert apply_choices(LAB, words.split()).java == java


@pytest.mark.parametrize(
    "word", ["", "go", "9=java", "python:x", "java:", "java:./none", "java:zookeeper:3"]
)
def test_invalid_impl_option_is_refused(word):
    with pytest.raises(LabError):
        apply_choices(LAB, [word])


def test_impl_with_an_image_selects_the_docker_runtime():
    words = ("python", "java", "2=java:zookeeper:3.9")
    assert [runtime_for([word]) for word in words] == [None, "process", "docker"]


def test_impl_random_picks_the_same_java_node_when_repeated():
    topology = apply_choices(LAB, ["random=java"])
    assert len(topology.java) == 1
    assert all(apply_choices(topology, ["random=java"]) == topology for _ in range(20))


@pytest.mark.parametrize(("word", "version"), [("random=python", 1), ("2=java", 2)])
def test_lab_file_uses_version_2_only_with_java_nodes(word, version):
    topology = apply_choices(LAB, [word])
    text = to_json(topology)
    assert json.loads(text)["v"] == version
    assert ('"impl"' in text) == (version == 2)
    assert from_json(text).nodes == topology.nodes


def logged(name):
    """Return a log from Java ZooKeeper 3.8.0, in the lab's log layout."""
    text = (SHIPPED / "conf/exercises/logs" / name).read_text()
    text = text.replace("Starting quorum peer", "Reading configuration from: ")
    head = r"(?m)^(\S+) (\S+),(\d+) \[myid:\d\] - (\w+) +\[(.*):(\S+)@\d+\] - "
    return re.sub(head, r"\1T\2.\3+0100 [\5] \4 \6 - ", text).splitlines()


@pytest.mark.parametrize(
    ("name", "sid", "old", "reason"),
    [("ended-n3.log", 3, 2, "closed"), ("silent-n2.log", 2, 3, "silent")],
)
def test_java_log_of_a_failover_is_converted_to_events(name, sid, old, reason):
    records = Transcript(LAB, sid).read(logged(name))

    def events_of(kind):
        return [record.event for record in records if isinstance(record.event, kind)]

    assert [(e.state, e.leader, e.how) for e in events_of(events.ElectionDecided)] == [
        ("FOLLOWING", old, "join"),
        ("LEADING", sid, "vote"),
    ]
    assert [(e.leader, e.why) for e in events_of(events.LeaderLost)] == [(old, reason)]
    assert [e.sids for e in events_of(events.LeaderEstablished)] == [(1, sid)]
    incremental_transcript = Transcript(LAB, sid)
    assert [
        item for line in logged(name) for item in incremental_transcript.read([line])
    ] == records


@pytest.mark.parametrize(
    ("learner_last", "cuts"),
    [("0x100000006", [0x100000003]), ("0x100000002", []), ("0x200000000", [])],
)
def test_trunc_of_a_learner_that_is_ahead_needs_no_line_of_its_own(learner_last, cuts):
    transcript = Transcript(LAB, 3)
    transcript.read(logged("ended-n3.log"))
    line = (
        "2026-01-01T14:44:31.629+0000 [LearnerHandler-/127.0.0.1:57826] INFO"
        " LearnerHandler - Synchronizing with Learner sid: 2"
        " maxCommittedLog=0x100000003 minCommittedLog=0x100000001"
        f" lastProcessedZxid=0x200000000 peerLastZxid={learner_last}"
    )
    found = [record.event for record in transcript.read([line])]
    assert [e.truncate_to for e in found if isinstance(e, events.SyncPlanned)] == cuts


def test_java_digest_mismatch_is_converted_to_an_event():
    head = "2026-01-01T14:44:31.629+0000 [CommitProcessor:1] ERROR DataTree - "
    mismatch = [
        f"{head}First digest mismatch on txn: -720576380476,0,4294967300,17987,-10",
        ", 10000",
        ", expected digest is 2,8813719445",
        ", actual digest is 9224857412, ",
    ]
    transcript = Transcript(LAB, 3)
    transcript.read(logged("ended-n3.log"))
    records = [record for line in mismatch for record in transcript.read([line])]
    assert [record.event for record in records] == [
        events.TreeDiffers(0x100000004, 8813719445, 9224857412)
    ]


def test_compare_reports_a_znode_missing_from_one_ensemble():
    shared = {("answer", "1: ls /"): "OK"}
    outcomes = {"python": shared, "java": {**shared, ("tree", "n1 /a"): "OK"}}
    assert list(differences(outcomes)) == [
        Difference("tree", "n1 /a", {"python": None, "java": "OK"})
    ]


@pytest.mark.parametrize(
    ("content", "words"),
    [(b"ls /\n\nfly /", "script:3"), (b"# no", "no command"), (b"\xff", "script:1")],
)
def test_invalid_compare_script_is_refused(tmp_path, content, words):
    (tmp_path / "script").write_bytes(content)
    with pytest.raises(LabError, match=words):
        read_script(tmp_path / "script")


def test_single_check_operation_is_sent_as_a_multi():
    with Sandbox() as sandbox:
        sandbox.run("up")
        assert sandbox.run(["do", "check / 0"]).code == 0
        assert "BAD_VERSION" in sandbox.run(["do", "check / 5"]).out
